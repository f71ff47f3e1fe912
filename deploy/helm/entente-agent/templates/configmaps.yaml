{{- if eq (include "entente-agent.filesFrom" .) "values" -}}
{{- $config := deepCopy .Values.config -}}
{{- include "entente-agent.resolve" (dict "node" $config "files" dict) -}}
{{- range $hub, $entry := $config.hubs -}}
  {{- $_ := set $entry "credentials" (printf "/etc/entente/hubs/%s" $hub) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "entente-agent.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" . | nindent 4 }}
data:
  agent.yaml: |
    {{- include "entente-agent.fixedConfig" . | nindent 4 }}
    {{- if .Values.webhooks.enabled }}
    webhooks:
      listen: ":8080"
      {{- with include "entente-agent.publicURL" . }}
      public_url: {{ quote . }}
      {{- end }}
    {{- end }}
    {{- toYaml $config | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "entente-agent.name" . }}-bindings
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" . | nindent 4 }}
{{- with .Values.bindings }}
data:
  {{- range $name, $text := . }}
  {{ $name }}.yaml: {{ toJson $text }}
  {{- end }}
{{- end }}
{{- end }}
