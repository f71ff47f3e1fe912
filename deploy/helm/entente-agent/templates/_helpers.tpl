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

{{/*
"values" if the chart's values provide the agent's files, which are then read-only. Otherwise "volume":
the pod runs "entente up", and the console writes the files to the pod's volume.
*/}}
{{- define "entente-agent.filesFrom" -}}
{{- ternary "volume" "values" (empty .Values.credentials.existingSecret) -}}
{{- end -}}

{{/*
Writes a container's environment variable for each key in the mapping .node. Such a variable overrides
the key in agent.yaml. .prefix is the start of the names.
*/}}
{{- define "entente-agent.overrides" -}}
{{- range $key, $value := .node -}}
  {{- $name := printf "%s_%s" $.prefix (upper $key) -}}
  {{- if kindIs "map" $value -}}
    {{- include "entente-agent.overrides" (dict "node" $value "prefix" $name) -}}
  {{- else -}}
    {{- if kindIs "slice" $value -}}
      {{- if contains "," (join "" $value) -}}
        {{- fail (printf "an item of the list %q in config has a comma, which the variable %s cannot hold; remove the section, and enter it in the console's settings" $key $name) -}}
      {{- end -}}
      {{- $value = join "," $value -}}
    {{- else if not (kindIs "string" $value) -}}
      {{- $value = toJson $value -}}
    {{- end -}}
    {{- /* Kubernetes would expand $(NAME). */ -}}
    {{- printf "- {name: %s, value: %s}\n" $name ($value | replace "$" "$$" | toJson) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
