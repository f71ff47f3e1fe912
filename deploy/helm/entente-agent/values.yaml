# The settings of the chart entente-agent. See docs/operate/kubernetes.md.
#
# Only site is required. You then connect systems and set up syncs in the console, which keeps them on
# the pod's volume. To provide the agent's files as values instead, set credentials, config and bindings.
#
# No value is a secret. Where the agent expects a file, write a reference to an object in the
# release's namespace, which the chart mounts:
#
#   {secretName: NAME, key: KEY}
#   {configMapName: NAME, key: KEY}    only for certificates

# Your company's short name, such as acme. Partners see it, and it cannot be changed later. If you join
# an existing hub, it is the site in that hub's token.
site: ""

# For an agent that is set up in the console: hubToken, backups and partners.

hubToken:
  # A Secret with a token of an existing hub, under the key "token". Only the first start reads it.
  # By default, the pod runs a hub of its own.
  existingSecret: ""

backups:
  # A PersistentVolumeClaim for the encrypted backups. By default, they are on the agent's own volume.
  existingClaim: ""
  # Restores that claim's backups to an empty volume. It names a Secret with the recovery file, under the
  # key "recovery". Remove it right after the restore.
  restoreWithSecret: ""

# A Service through which the partners that you invite reach the pod's own hub. Enter its address under
# "Public address" in the console's settings. It must pass on TCP, and must not terminate TLS.
partners:
  service:
    enabled: false
    type: LoadBalancer
    port: 7443
    annotations: {}

# For an agent whose files come from these values: agentName, credentials and bindings.

# The agent's name, as in the hub's token.
agentName: main

credentials:
  # The Secret with the files that "entente agent init" wrote to data/credentials. With it, the console
  # cannot change systems or syncs. An upgrade cannot add or remove it.
  existingSecret: ""
  # For each hub in config.hubs, the Secret with the files that "entente agent join" wrote to
  # data/hubs/NAME/credentials, as in {east: acme-east}. A change restarts the pod.
  hubs: {}

# The text of each binding, by name: --set-file bindings.jira=acme-jira.yaml. People tables and pact
# files go here too. Each becomes /etc/entente/bindings/NAME.yaml. A change needs no restart.
bindings: {}

# For both kinds of agents: all other values.

# The keys of agent.yaml; see docs/reference/configuration.md. The chart sets metadata, dir, credentials,
# admin, metrics, bindings and webhooks.
#
# With credentials.existingSecret, hub.addresses and one connection are required. A change needs no
# restart, unless it changes console, or adds or removes a reference.
#
# Without it, these keys override the console's settings, and a change restarts the pod. connections,
# systems and hubs are not allowed, and console.listen is 127.0.0.1:7490 by default.
config: {}
#  console: {listen: "127.0.0.1:7490"}    # for kubectl port-forward; see docs/manual/01-start.md
#  hub:
#    addresses: [hub.example:7443]
#  connections:
#    jira:
#      connector: jira
#      url: https://jira.acme.example
#      auth:
#        method: token
#        secret_file: {secretName: jira, key: token}
#      options: {deployment: datacenter}
#      ca: {configMapName: acme-ca, key: ca.crt}
#      allow_private: true

trustedCAs:
  # A ConfigMap with the PEM certificates of private CAs. The agent trusts them for all systems, besides
  # the public CAs. After a change of its content, restart the pod.
  existingConfigMap: ""

# 1, or 0 to stop the agent. Kubernetes restarts an agent that fails, and a restart loses nothing.
replicas: 1

image:
  # Build the image with "make image", and push it to your registry.
  repository: entente
  # The default is the chart's appVersion.
  tag: ""
  # Such as sha256:0123...; takes precedence over tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Replaces the name of the objects, which is RELEASE-entente-agent, or RELEASE if that contains "agent".
fullnameOverride: ""

log:
  level: info
  format: json

# An HTTP proxy for the hub, the systems and notifications. For one that needs a password, use
# config.hub.proxy, or set HTTPS_PROXY from a Secret in extraEnv.
proxy:
  url: ""
  noProxy: []

# The agent's volume. Kubernetes does not let an upgrade change these settings.
persistence:
  size: 5Gi
  # The default is the cluster's default class.
  storageClass: ""

# The listener for the webhooks of the connections, and its Service; see docs/manual/15-notifications-and-webhooks.md.
webhooks:
  enabled: false
  # The base URL at which vendors reach the agent. The default is https:// and ingress.host.
  publicURL: ""
  service:
    type: ClusterIP
    annotations: {}
  ingress:
    enabled: false
    className: ""
    host: ""
    # The Secret with the host's certificate. The default is the controller's certificate.
    tlsSecret: ""
    annotations: {}

# A Service and an Ingress for the console; see docs/manual/01-start.md. They need
#   config.console: {listen: ":7490", url: "https://HOST", behind_proxy: true}
console:
  service:
    enabled: false
    annotations: {}
  # Its host is that of config.console.url.
  ingress:
    enabled: false
    className: ""
    # The Secret with the host's certificate. The default is the controller's certificate.
    tlsSecret: ""
    annotations: {}

# These three need the Prometheus Operator and Grafana's dashboard sidecar. Use labels to match
# their selectors.
metrics:
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  prometheusRule:
    # The rules cover all agents that a Prometheus scrapes, so enable them in one release only.
    enabled: false
    labels: {}
  dashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"

networkPolicy:
  enabled: true
  # The peers that may connect to each port, as in a NetworkPolicy. An empty list allows all.
  metricsFrom: [{namespaceSelector: {}}]
  webhooksFrom: []
  consoleFrom: []
  partnersFrom: []
  # Egress rules for the hub, the systems and the proxy. DNS is added. An empty list allows all.
  egress: []

affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

resources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 1Gi}

# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# The time that the agent gets to finish its writes in progress.
terminationGracePeriodSeconds: 60
podAnnotations: {}
podLabels: {}
# To encrypt the keys on the volume, set AGENT_KEY from a Secret here, and config.encryption_key_from to
# env:AGENT_KEY; see docs/operate/agent.md.
extraEnv: []
