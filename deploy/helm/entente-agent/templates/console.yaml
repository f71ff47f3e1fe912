{{- $name := include "entente-agent.name" . -}}
{{- with .Values.console }}
{{- if .service.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-console
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" $ | nindent 4 }}
  {{- with .service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # The console matters most while an agent is not ready.
  publishNotReadyAddresses: true
  selector: {{- include "entente-agent.selector" $ | nindent 4 }}
  ports:
    - {name: console, port: {{ include "entente-agent.consolePort" $ }}, targetPort: console}
{{- end }}
{{- if .ingress.enabled }}
{{- $host := (dig "console" "url" "" $.Values.config | urlParse).hostname }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}-console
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
    - hosts: [{{ quote $host }}]
      {{- with .ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name }}-console, port: {name: console}}
{{- end }}
{{- end }}
