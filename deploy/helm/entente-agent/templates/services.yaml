{{- $name := include "entente-agent.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" . | nindent 4 }}
    app.kubernetes.io/component: metrics
spec:
  clusterIP: None
  # The metrics matter most while an agent is not ready.
  publishNotReadyAddresses: true
  selector: {{- include "entente-agent.selector" . | nindent 4 }}
  ports:
    - {name: metrics, port: 9444, targetPort: metrics}
{{- with .Values.webhooks }}
{{- if .enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-webhooks
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" $ | nindent 4 }}
  {{- with .service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .service.type }}
  # A problem with one system must not stop the webhooks of the others.
  publishNotReadyAddresses: true
  selector: {{- include "entente-agent.selector" $ | nindent 4 }}
  ports:
    - {name: webhooks, port: 80, targetPort: webhooks}
{{- end }}
{{- if .ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}-webhooks
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" $ | nindent 4 }}
  {{- with .ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .ingress.host }}]
      {{- with .ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote .ingress.host }}
      http:
        paths:
          - path: /webhooks
            pathType: Prefix
            backend:
              service: {name: {{ $name }}-webhooks, port: {name: webhooks}}
{{- end }}
{{- end }}
{{- with .Values.partners.service }}
{{- if .enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-partners
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" $ | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .type }}
  # A problem with one system must not keep partners from the hub.
  publishNotReadyAddresses: true
  selector: {{- include "entente-agent.selector" $ | nindent 4 }}
  ports:
    - {name: partners, port: {{ .port }}, targetPort: partners}
{{- end }}
{{- end }}
