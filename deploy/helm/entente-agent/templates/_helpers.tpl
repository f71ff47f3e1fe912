{{/* The name of the objects. A StatefulSet's name may have 52 characters. */}}
{{- define "entente-agent.name" -}}
{{- .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-entente-agent" .Release.Name) (contains "agent" .Release.Name)) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "entente-agent.selector" -}}
app.kubernetes.io/name: entente-agent
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "entente-agent.labels" -}}
{{ include "entente-agent.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/*
Replaces each reference in the mapping .node with the path of its file, and records it in the
dictionary .files, as files.KIND.NAME.KEY.
*/}}
{{- define "entente-agent.resolve" -}}
{{- range $key, $value := .node -}}
  {{- if kindIs "map" $value -}}
    {{- if and (kindIs "string" $value.key) (or $value.secretName $value.configMapName) -}}
      {{- $kind := ternary "secret" "configMap" (hasKey $value "secretName") -}}
      {{- $name := $value.secretName | default $value.configMapName -}}
      {{- $_ := merge $.files (dict $kind (dict $name (dict $value.key true))) -}}
      {{- $_ := set $.node $key (printf "/etc/entente/files/%s/%s/%s" $kind $name $value.key) -}}
    {{- else -}}
      {{- include "entente-agent.resolve" (dict "node" $value "files" $.files) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The keys of agent.yaml that cannot change while the agent runs. */}}
{{- define "entente-agent.fixedConfig" -}}
apiVersion: entente/v1
kind: Agent
metadata: {site: {{ .Values.site | quote }}, name: {{ .Values.agentName | quote }}}
dir: /var/lib/entente/agent
credentials: /etc/entente/credentials
metrics: ":9444"
bindings: [/etc/entente/bindings]
{{- end -}}

{{- define "entente-agent.publicURL" -}}
{{- with .Values.webhooks -}}
{{- .publicURL | default (ternary (printf "https://%s" .ingress.host) "" .ingress.enabled) -}}
{{- end -}}
{{- end -}}

{{- define "entente-agent.consolePort" -}}
{{- dig "console" "listen" "" .Values.config | splitList ":" | last -}}
{{- end -}}
