# Values of the hub chart. docs/operate/kubernetes.md has the procedures.

# Number of nodes: 1, 3, 5 or 7. Three keep working when one fails, and five when two fail.
replicas: 3
# To lower replicas, first remove the last nodes from the hub. Then set this to the new number.
# "helm rollback" skips this check, so never roll back to a revision with fewer replicas.
confirmScaleDown: 0
# Upgrade although only a bare majority of the pods is ready. The hub then stops while a pod restarts.
confirmDegraded: false

ca:
  # Required. Name of a Secret with the files that "entente hub cert init" writes: ca.crt, issuer.pem and hub.id.
  existingSecret: ""

image:
  # No image is published. Build it, and push it to your own registry.
  repository: entente
  # Default: the chart's appVersion.
  tag: ""
  # Such as sha256:0123...; takes precedence over tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Replaces the name of the objects, which is RELEASE-entente-hub, or RELEASE if that contains "hub".
fullnameOverride: ""
clusterDomain: cluster.local

# Addresses for the tokens of agents: HOST:PORT of the load balancer, or a wss:// URL.
# Default: the Ingress if it has a WebSocket host, or else the Service, which works only inside the cluster.
publicAddresses: []

# The Service to which agents connect.
service:
  type: ClusterIP
  port: 7443
  annotations: {}
  # For type LoadBalancer: the networks that may connect.
  loadBalancerSourceRanges: []

ingress:
  enabled: false
  className: ""
  annotations: {}
  # Agents connect to wss://HOST/entente.
  webSocketHost: ""
  # Enables the webhook relay at https://HOST/.
  webhookHost: ""
  # Secret with a certificate for the hosts. Default: the Ingress controller's certificate.
  tlsSecret: ""

persistence:
  # To change size or storageClass later, see "Grow the volumes" in docs/operate/kubernetes.md.
  size: 20Gi
  # Default: the cluster's default class. Use SSDs, because each write waits for the disk.
  storageClass: ""
  # What happens to the volumes at "helm uninstall": Retain or Delete.
  whenDeleted: Retain

# Scheduled backups, which the leader writes. Set either existingClaim or s3.bucket.
backup:
  enabled: false
  # From 1m to 744h.
  every: 24h
  # Number of backups to keep; 0 keeps all. Backups from before a restore or recovery are never deleted.
  keep: 14
  # age public keys for which backups are encrypted. Without any, set plain.
  recipients: []
  plain: false
  # A PersistentVolumeClaim that all pods can mount (ReadWriteMany).
  existingClaim: ""
  s3:
    bucket: ""
    prefix: ""
    region: ""
    # URL of an S3-compatible service. Default: AWS.
    endpoint: ""
    pathStyle: false
    # Secret with the keys access-key and secret-key.
    existingSecret: ""

# Stops all nodes, and runs one command on a node's volume as a Job. For a restore or a recovery.
maintenance:
  # Arguments of entente, such as [hub, recover, --dry-run].
  args: []
  # Number of the pod whose volume is used.
  node: 0
  # Create that volume, after you have deleted the old ones.
  createVolume: false
  # Wait for input from "kubectl attach".
  stdin: false
  # A Secret to mount at /etc/entente/maintenance, such as the key that decrypts a backup.
  existingSecret: ""

# Further settings of hub.yaml, such as {limits: {ops_per_second: 50000}}. "entente config schema hub" lists them.
config: {}

log:
  level: info
  format: json

metrics:
  # These two need the Prometheus Operator.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
  # A ConfigMap for Grafana's dashboard sidecar.
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}

# Only the hub's pods may connect to the node port. The lists contain NetworkPolicy peers.
networkPolicy:
  enabled: true
  # Who may connect to the ports for agents, WebSockets and webhooks. Default: everybody.
  agentsFrom: []
  # Who may read the metrics. Default: all pods in the cluster.
  metricsFrom: [{namespaceSelector: {}}]

# Allows only as many evictions as the hub survives. A single node gets no budget, which would block drains.
podDisruptionBudget:
  enabled: true

# "required" never puts two pods on one machine; "preferred" suits a test cluster. Ignored if affinity is set.
antiAffinity: required
affinity: {}
# Default: spread the pods over zones where possible.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""

# A CPU limit would delay heartbeats.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

# Time for a node to load its data, before it is restarted.
startupTimeoutSeconds: 600
# Time for Services to stop sending new connections to a pod, before it gets SIGTERM.
preStopSeconds: 5
# Includes preStopSeconds, the transfer of leadership, and the last checkpoint.
terminationGracePeriodSeconds: 60

# The defaults meet the Pod Security Standard "restricted".
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

podAnnotations: {}
podLabels: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
