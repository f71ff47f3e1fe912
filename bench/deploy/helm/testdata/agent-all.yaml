# Added to agent.yaml, this enables every part of the agent chart.
credentials: {hubs: {east: acme-east}}
config:
  spool_bytes: 2147483648
  hubs: {east: {addresses: ["east.example:7443"]}}
  hub:
    proxy: {url: "http://proxy.example:3128", username: acme, password_file: {secretName: proxy, key: password}}
    websocket_ca: {configMapName: acme-ca, key: ca.crt}
  connections:
    jira:
      connector: jira
      url: https://jira.acme.example
      auth:
        method: token
        secret_file: {secretName: jira, key: token}
      webhook:
        secret_file: {secretName: jira, key: webhook}
      ca: {configMapName: acme-ca, key: ca.crt}
bindings:
  tracker: |
    apiVersion: entente/v1
    kind: Binding
    metadata: {name: tracker}
    pact: ticket@1
    system: {name: tracker, connector: jira, scope: {project: OPS}}
    fields: {title: summary}
proxy: {url: "http://proxy.example:3128", noProxy: [.acme.example]}
persistence: {storageClass: fast}
webhooks:
  enabled: true
  service: {annotations: {example.com/a: b}}
  ingress: {enabled: true, className: nginx, host: entente.acme.example, tlsSecret: public, annotations: {example.com/a: b}}
metrics:
  serviceMonitor: {enabled: true, labels: {release: monitoring}}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
networkPolicy:
  webhooksFrom: [{ipBlock: {cidr: 192.0.2.0/24}}]
  egress: [{ports: [{port: 3128, protocol: TCP}]}]
imagePullSecrets: [{name: registry}]
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: dedicated, operator: Exists}]
podLabels: {team: support}
podAnnotations: {example.com/a: b}
extraEnv: [{name: TZ, value: Europe/Berlin}]
