{{- $name := include "entente-agent.name" . -}}
{{- $hubs := .Values.config.hubs | default dict | keys | sortAlpha -}}
{{- $files := dict -}}
{{- $config := deepCopy .Values.config -}}
{{- include "entente-agent.resolve" (dict "node" $config "files" $files) -}}
{{- $fromValues := eq (include "entente-agent.filesFrom" .) "values" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" . | nindent 4 }}
  annotations:
    entente/files-from: {{ include "entente-agent.filesFrom" . }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  # With OrderedReady, an upgrade would not replace a pod that is not ready, for example while its system is down.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "entente-agent.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "entente-agent.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        # The agent reloads the other settings and the bindings by itself.
        checksum/fixed-config: {{ print (include "entente-agent.fixedConfig" .) (toJson .Values.config.console) | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "affinity" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      containers:
        - name: agent
          image: "{{ .Values.image.repository }}{{ with .Values.image.digest }}@{{ . }}{{ else }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ end }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if $fromValues }}
          args: [agent, run]
          env:
            - {name: ENTENTE_CONFIG, value: /etc/entente/agent/agent.yaml}
          {{- else }}
          args:
            {{- if .Values.backups.restoreWithSecret }}
            - restore
            - /var/lib/entente/backups
            - --recovery-key-file=/etc/entente/restore/recovery
            {{- else }}
            - up
            - {{ printf "--site=%s" .Values.site | quote }}
            {{- if .Values.hubToken.existingSecret }}
            - --token-file=/etc/entente/hub-token/token
            {{- end }}
            {{- end }}
            - --dir=/var/lib/entente
            - --hub-port=7443
            # A service prints no login link, with which any reader of the log could sign in.
            - --service={{ $name }}
          env:
            - {name: ENTENTE_CONFIG, value: /var/lib/entente/agent.yaml}
            # A restore needs a temporary directory, and /tmp is read-only.
            - {name: TMPDIR, value: /var/lib/entente}
            {{- $_ := merge $config (dict "metrics" ":9444" "console" (dict "listen" "127.0.0.1:7490")) }}
            {{- if .Values.webhooks.enabled }}
            {{- $_ := set $config "webhooks" (dict "listen" ":8080" "public_url" (include "entente-agent.publicURL" .)) }}
            {{- end }}
            {{- include "entente-agent.overrides" (dict "node" $config "prefix" "ENTENTE") | trim | nindent 12 }}
          {{- end }}
            {{- if .Values.trustedCAs.existingConfigMap }}
            # The image's public CAs are in a file, which is read besides this directory.
            - {name: SSL_CERT_DIR, value: /etc/entente/trusted-cas}
            {{- end }}
            - {name: ENTENTE_LOG_LEVEL, value: {{ .Values.log.level }}}
            - {name: ENTENTE_LOG_FORMAT, value: {{ .Values.log.format }}}
            {{- with .Values.proxy.url }}
            - {name: HTTPS_PROXY, value: {{ quote . }}}
            - {name: HTTP_PROXY, value: {{ quote . }}}
            {{- end }}
            {{- with .Values.proxy.noProxy }}
            - {name: NO_PROXY, value: {{ join "," . | quote }}}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 9444}
            {{- if .Values.webhooks.enabled }}
            - {name: webhooks, containerPort: 8080}
            {{- end }}
            {{- if .Values.console.service.enabled }}
            - {name: console, containerPort: {{ include "entente-agent.consolePort" . }}}
            {{- end }}
            {{- if .Values.partners.service.enabled }}
            - {name: partners, containerPort: 7443}
            {{- end }}
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/entente}
            {{- if $fromValues }}
            - {name: config, mountPath: /etc/entente/agent, readOnly: true}
            - {name: bindings, mountPath: /etc/entente/bindings, readOnly: true}
            - {name: credentials, mountPath: /etc/entente/credentials, readOnly: true}
            {{- end }}
            {{- if .Values.backups.existingClaim }}
            - {name: backups, mountPath: /var/lib/entente/backups}
            {{- end }}
            {{- if .Values.backups.restoreWithSecret }}
            - {name: restore, mountPath: /etc/entente/restore, readOnly: true}
            {{- end }}
            {{- if .Values.hubToken.existingSecret }}
            - {name: hub-token, mountPath: /etc/entente/hub-token, readOnly: true}
            {{- end }}
            {{- if .Values.trustedCAs.existingConfigMap }}
            - {name: trusted-cas, mountPath: /etc/entente/trusted-cas, readOnly: true}
            {{- end }}
            {{- range $i, $hub := $hubs }}
            - {name: hub-{{ $i }}, mountPath: /etc/entente/hubs/{{ $hub }}, readOnly: true}
            {{- end }}
            {{- if $files }}
            - {name: files, mountPath: /etc/entente/files, readOnly: true}
            {{- end }}
      {{- if or $fromValues $files .Values.backups.existingClaim .Values.hubToken.existingSecret .Values.trustedCAs.existingConfigMap }}
      volumes:
      {{- end }}
        {{- if $fromValues }}
        - name: config
          configMap: {name: {{ $name }}}
        - name: bindings
          configMap: {name: {{ $name }}-bindings}
        - name: credentials
          secret: {secretName: {{ .Values.credentials.existingSecret | quote }}, defaultMode: 288} # 0440
        {{- end }}
        {{- with .Values.backups.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.backups.restoreWithSecret }}
        - name: restore
          secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440
        {{- end }}
        {{- with .Values.hubToken.existingSecret }}
        # Only the first start reads the token, so the Secret can then be deleted.
        - name: hub-token
          secret: {secretName: {{ quote . }}, optional: true, defaultMode: 288} # 0440
        {{- end }}
        {{- with .Values.trustedCAs.existingConfigMap }}
        - name: trusted-cas
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- range $i, $hub := $hubs }}
        - name: hub-{{ $i }}
          secret: {secretName: {{ get $.Values.credentials.hubs $hub | quote }}, defaultMode: 288} # 0440
        {{- end }}
        {{- if $files }}
        - name: files
          projected:
            defaultMode: 288 # 0440
            sources:
              {{- range $kind, $objects := $files }}
              {{- range $object, $keys := $objects }}
              - {{ $kind }}:
                  name: {{ quote $object }}
                  items:
                    {{- range $key, $_ := $keys }}
                    - {key: {{ quote $key }}, path: {{ printf "%s/%s/%s" $kind $object $key | quote }}}
                    {{- end }}
              {{- end }}
              {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
