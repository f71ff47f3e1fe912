# Values that enable every optional object of the hub chart.
replicas: 5
ca: {existingSecret: hub-ca}
publicAddresses: ["hub.example:443", "wss://ws.example/entente"]
service: {type: LoadBalancer, port: 443, annotations: {example.com/internal: "true"}, loadBalancerSourceRanges: [192.0.2.0/24]}
ingress: {enabled: true, className: nginx, webSocketHost: ws.example, webhookHost: hooks.example, tlsSecret: public}
backup:
  enabled: true
  plain: true
  s3: {bucket: backups, prefix: hub, region: eu-west-1, endpoint: "https://s3.example", pathStyle: true, existingSecret: hub-s3}
config:
  limits: {ops_per_second: 2000000}
metrics:
  serviceMonitor: {enabled: true, labels: {release: prometheus}}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
networkPolicy:
  agentsFrom: [{ipBlock: {cidr: 192.0.2.0/24}}]
antiAffinity: preferred
imagePullSecrets: [{name: registry}]
nodeSelector: {disk: ssd}
tolerations: [{key: dedicated, operator: Exists}]
podLabels: {team: integration}
podAnnotations: {example.com/owner: integration}
extraEnv: [{name: TZ, value: UTC}]
extraVolumes: [{name: scratch, emptyDir: {}}]
extraVolumeMounts: [{name: scratch, mountPath: /scratch}]
