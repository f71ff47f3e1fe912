{{- with .Values.maintenance }}
{{- if .args }}
{{- $pod := printf "%s-%v" (include "hub.name" $) .node }}
{{- if .createVolume }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "hub.selector" $ | nindent 4 }}
  annotations:
    # The StatefulSet uses this claim after the maintenance.
    helm.sh/resource-policy: keep
spec: {{- include "hub.claim" $ | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so each revision has its own.
  name: {{ include "hub.name" $ }}-maintenance-{{ $.Release.Revision }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "hub.labels" $ | nindent 4 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        {{- include "hub.instance" $ | nindent 8 }}
        app.kubernetes.io/component: maintenance
    spec:
      {{- include "hub.pod" $ | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: maintenance
          {{- include "hub.container" $ | nindent 10 }}
          args: {{ toJson .args }}
          stdin: {{ .stdin }}
          stdinOnce: {{ .stdin }}
          env:
            - {name: ENTENTE_CLUSTER_NAME, value: {{ $pod }}}
            {{- /* A restore builds the state in a temporary directory, and /tmp is read-only. */}}
            - {name: TMPDIR, value: /var/lib/entente}
            {{- include "hub.env" $ | nindent 12 }}
          resources: {{ toJson $.Values.resources }}
          volumeMounts:
            {{- include "hub.volumeMounts" $ | nindent 12 }}
            {{- if .existingSecret }}
            - {name: maintenance, mountPath: /etc/entente/maintenance, readOnly: true}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $pod }}}
        {{- include "hub.volumes" $ | nindent 8 }}
        {{- with .existingSecret }}
        - name: maintenance
          secret: {secretName: {{ quote . }}, defaultMode: 288}
        {{- end }}
{{- end }}
{{- end }}
