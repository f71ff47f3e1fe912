apiVersion: entente/v1
kind: Agent
metadata: {site: acme, name: main}
dir: /var/lib/entente/agent
hub:
  addresses: ["hub1:7443", "hub2:7443", "hub3:7443"]
metrics: ":9444"
# Plain HTTP, because compose.yaml publishes this port only on the host's loopback address.
console: {listen: ":7490", url: "http://127.0.0.1:7811", behind_proxy: true}
bindings: [bindings]
connections:
  tracker:
    connector: jira
    url: http://acme-tracker:8080
    auth: {method: basic, username: sync@example.com, secret_file: /etc/entente/agent/simulator-token}
    allow_private: true
    poll: 1s
    idle_poll: 1s
