{{- /* The checks whose errors need a remedy, which values.schema.json cannot give. */ -}}
{{- $v := .Values -}}
{{- $filesFrom := include "entente-agent.filesFrom" . -}}
{{- if not $v.site -}}
  {{- fail "site is not set; use your company's short name, as in --set site=acme, or the site in your hub's token; partners see it, and it cannot be changed later" -}}
{{- end -}}
{{- /* lookup finds nothing in "helm template". */ -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "entente-agent.name" .) -}}
{{- if and $running (ne $filesFrom (dig "metadata" "annotations" "entente/files-from" "values" $running)) -}}
  {{- fail "credentials.existingSecret was added or removed, so the pod would start another agent without your syncs; undo that, or install a release with another name" -}}
{{- end -}}
{{- if eq $filesFrom "values" -}}
  {{- range $key, $value := dict "hubToken" $v.hubToken.existingSecret "backups" (or $v.backups.existingClaim $v.backups.restoreWithSecret) "partners.service" $v.partners.service.enabled -}}
    {{- if $value -}}
      {{- fail (printf "%s is for an agent that is set up in the console; remove either it or credentials.existingSecret" $key) -}}
    {{- end -}}
  {{- end -}}
  {{- if not (dig "hub" "addresses" list $v.config) -}}
    {{- fail "config.hub.addresses is empty; copy the addresses from the agent.yaml that \"entente agent init\" wrote" -}}
  {{- end -}}
  {{- range $name, $_ := $v.config.hubs -}}
    {{- if not (get $v.credentials.hubs $name) -}}
      {{- fail (printf "credentials.hubs.%[1]s is not set; run \"entente agent join TOKEN --name %[1]s\", then \"kubectl create secret generic NAME --from-file=data/hubs/%[1]s/credentials\", and set it to NAME" $name) -}}
    {{- end -}}
  {{- end -}}
  {{- if not $v.config.connections -}}
    {{- fail "config.connections is empty; add the connection to your system, as in the example in values.yaml; to use the console instead, replace credentials with hubToken" -}}
  {{- end -}}
{{- else -}}
  {{- range $key, $value := dict "agentName" (ne $v.agentName "main") "bindings" $v.bindings "config.connections" $v.config.connections "config.systems" $v.config.systems "config.hubs" $v.config.hubs "credentials.hubs" $v.credentials.hubs -}}
    {{- if $value -}}
      {{- fail (printf "credentials.existingSecret is not set; run \"entente agent init TOKEN\", then \"kubectl create secret generic NAME --from-file=data/credentials\", and set it to NAME; to use the console instead, remove %s" $key) -}}
    {{- end -}}
  {{- end -}}
  {{- if and (dig "hub" "addresses" list $v.config) (not $v.hubToken.existingSecret) -}}
    {{- fail "config.hub.addresses names a hub that the agent cannot join; set hubToken.existingSecret or credentials.existingSecret, or remove the addresses to run a hub in the pod" -}}
  {{- end -}}
  {{- if and $v.partners.service.enabled $v.hubToken.existingSecret -}}
    {{- fail "partners.service.enabled has no hub, because the agent uses the hub of hubToken; remove it, and let partners reach that hub" -}}
  {{- end -}}
  {{- if and $v.backups.restoreWithSecret (not $v.backups.existingClaim) -}}
    {{- fail "backups.restoreWithSecret has nothing to restore; set backups.existingClaim to the claim with the backups" -}}
  {{- end -}}
  {{- if and $v.webhooks.enabled (not $v.webhooks.publicURL) (not $v.webhooks.ingress.enabled) -}}
    {{- fail "webhooks.publicURL is not set; use the base URL at which your systems reach the agent, or enable webhooks.ingress" -}}
  {{- end -}}
{{- end -}}
{{- if gt (int $v.replicas) 1 -}}
  {{- fail "replicas is more than 1, but an agent runs as one pod; remove it, and let Kubernetes restart the agent; a restart loses nothing" -}}
{{- end -}}
{{- range $name, $connection := $v.config.connections -}}
  {{- if and $connection.webhook (not $connection.webhook.relay) (not $v.webhooks.enabled) -}}
    {{- fail (printf "config.connections.%s.webhook has no listener; set webhooks.enabled=true, or relay: true in it" $name) -}}
  {{- end -}}
{{- end -}}
{{- if and $v.webhooks.ingress.enabled (not $v.webhooks.enabled) -}}
  {{- fail "webhooks.ingress.enabled has no listener; set webhooks.enabled=true" -}}
{{- end -}}
{{- if and $v.webhooks.ingress.enabled (not $v.webhooks.ingress.host) -}}
  {{- fail "webhooks.ingress.host is not set; use the DNS name at which vendors reach the Ingress" -}}
{{- end -}}
{{- if and $v.console.ingress.enabled (not $v.console.service.enabled) -}}
  {{- fail "console.ingress.enabled has no Service; set console.service.enabled=true" -}}
{{- end -}}
{{- if $v.console.service.enabled -}}
  {{- $console := $v.config.console | default dict -}}
  {{- if not (and (regexMatch "^:[0-9]+$" ($console.listen | default "")) $console.url (or $console.behind_proxy $console.tls)) -}}
    {{- fail "console.service.enabled has no listener; set config.console to {listen: \":7490\", url: \"https://HOST\", behind_proxy: true}" -}}
  {{- end -}}
{{- end -}}
{{- if contains "@" $v.proxy.url -}}
  {{- fail "proxy.url contains credentials; remove it, and set HTTPS_PROXY from a Secret in extraEnv" -}}
{{- end -}}
{{- range $name, $text := $v.bindings -}}
  {{- if not (has (fromYaml $text).kind (list "Binding" "People" "Pact" "BindingTest")) -}}
    {{- fail (printf "bindings.%s is not the YAML text of a binding, people table or pact; check the file with \"entente config lint\", and use --set-file bindings.%s=FILE" $name $name) -}}
  {{- end -}}
{{- end -}}
{{- range $key, $kind := dict "serviceMonitor" "ServiceMonitor" "prometheusRule" "PrometheusRule" -}}
  {{- if and (get $v.metrics $key).enabled (not ($.Capabilities.APIVersions.Has (printf "monitoring.coreos.com/v1/%s" $kind))) -}}
    {{- fail (printf "metrics.%s.enabled needs the Prometheus Operator; install it, or for helm template add --api-versions monitoring.coreos.com/v1/%s" $key $kind) -}}
  {{- end -}}
{{- end -}}
