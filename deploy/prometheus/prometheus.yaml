# A Prometheus configuration for entente up. Replace the target with the address in the key metrics of agent.yaml.
# See docs/operate/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - entente-hub.rules.yaml
  - entente-agent.rules.yaml

scrape_configs:
  # One target has the metrics of the agent and of its hub. Give each further installation a job of its own, such as
  # entente-up-staging.
  - job_name: entente-up
    static_configs:
      - targets: ["127.0.0.1:9444"]

  # For a separate hub and its agents, use these jobs instead. List every node, and give each further hub a job of its
  # own, such as entente-hub-staging.
  # - job_name: entente-hub
  #   static_configs:
  #     - targets: ["hub1.example:9443", "hub2.example:9443", "hub3.example:9443"]
  # - job_name: entente-agent
  #   static_configs:
  #     - targets: ["agent1.example:9444"]

# To send notifications, name your Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
