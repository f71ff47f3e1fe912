# A Prometheus configuration for one hub and its agents. Replace the targets with the addresses
# in the metrics key of each hub.yaml and agent.yaml. See docs/operate/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - entente-hub.rules.yaml
  - entente-agent.rules.yaml

scrape_configs:
  # List every node. Give each further hub a job of its own, such as entente-hub-staging.
  - job_name: entente-hub
    static_configs:
      - targets: ["127.0.0.1:9443"]

  # List every agent.
  - job_name: entente-agent
    static_configs:
      - targets: ["127.0.0.1:9444"]

# To send notifications, name your Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
