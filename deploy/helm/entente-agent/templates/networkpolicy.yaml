{{- with .Values.networkPolicy }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "entente-agent.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "entente-agent.selector" $ | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: metrics, protocol: TCP}]
      {{- with .metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if $.Values.webhooks.enabled }}
    - ports: [{port: webhooks, protocol: TCP}]
      {{- with .webhooksFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if $.Values.console.service.enabled }}
    - ports: [{port: console, protocol: TCP}]
      {{- with .consoleFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if $.Values.partners.service.enabled }}
    - ports: [{port: partners, protocol: TCP}]
      {{- with .partnersFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
  egress:
    {{- with .egress }}
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}
{{- end }}
