{{- $name := include "entente-agent.name" . -}}
{{- $hubs := .Values.config.hubs | default dict | keys | sortAlpha -}}
{{- $files := dict -}}
{{- include "entente-agent.resolve" (dict "node" (deepCopy .Values.config) "files" $files) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "entente-agent.labels" . | nindent 4 }}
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
          args: [agent, run]
          env:
            - {name: ENTENTE_CONFIG, value: /etc/entente/agent/agent.yaml}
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
            - {name: config, mountPath: /etc/entente/agent, readOnly: true}
            - {name: bindings, mountPath: /etc/entente/bindings, readOnly: true}
            - {name: credentials, mountPath: /etc/entente/credentials, readOnly: true}
            {{- range $i, $hub := $hubs }}
            - {name: hub-{{ $i }}, mountPath: /etc/entente/hubs/{{ $hub }}, readOnly: true}
            {{- end }}
            {{- if $files }}
            - {name: files, mountPath: /etc/entente/files, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: bindings
          configMap: {name: {{ $name }}-bindings}
        - name: credentials
          secret: {secretName: {{ .Values.credentials.existingSecret | quote }}, defaultMode: 288} # 0440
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
