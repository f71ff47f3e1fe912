# Run with: promtool test rules entente-up.test.yaml
#
# One target of entente up has the metrics of an agent and of a hub. Each cause must fire exactly one alert.
rule_files: [entente-agent.rules.yaml, entente-hub.rules.yaml]
evaluation_interval: 1m

tests:
  # The agent repeats the first two problems of its hub, but not the others.
  - name: problems of the hub
    interval: 15s
    input_series:
      - series: entente_problem{job="j", instance="a", role="hub", code="disk.full", severity="critical", subject="n1"}
        values: 1x60
      - series: entente_problem{job="j", instance="a", role="agent", code="disk.full", severity="critical"}
        values: 1x60
      - series: entente_problem{job="j", instance="a", role="hub", code="backup.overdue", severity="warning", subject="n1"}
        values: 1x60
      - series: entente_problem{job="j", instance="a", role="agent", code="backup.overdue", severity="warning"}
        values: 1x60
      - series: entente_problem{job="j", instance="a", role="hub", code="site.offline", severity="warning", subject="globex"}
        values: 1x60
      - series: entente_problem{job="j", instance="a", role="hub", code="leader.stalled", severity="critical", subject="n1"}
        values: 1x60
    promql_expr_test:
      - expr: sum by (alertname, code) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EntenteAgentProblem", code="disk.full"}', value: 1}
          - {labels: '{alertname="EntenteAgentProblem", code="backup.overdue"}', value: 1}
          - {labels: '{alertname="EntenteHubWarning", code="site.offline"}', value: 1}
          - {labels: '{alertname="EntenteHubCritical", code="leader.stalled"}', value: 1}

  - name: one process stops, and another never responds
    interval: 1m
    input_series:
      - series: up{job="entente-up", instance="a"}
        values: 1 0x15
      - series: entente_agent_info{job="entente-up", instance="a", site="acme", agent="main"}
        values: 1 stale
      - series: entente_hub_ready{job="entente-up", instance="a"}
        values: 1 stale
      - series: up{job="entente-up-staging", instance="b"}
        values: 0x15
    promql_expr_test:
      - expr: sum by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EntenteAgentNotScraped", job="entente-up"}', value: 1}
          - {labels: '{alertname="EntenteAgentNotScraped", job="entente-up-staging"}', value: 1}

  - name: the process keeps restarting
    interval: 1m
    input_series:
      - series: up{job="j", instance="a"}
        values: 1x12
      - series: process_start_time_seconds{job="j", instance="a"}
        values: 1+1x12
      - series: entente_agent_info{job="j", instance="a", site="acme", agent="main"}
        values: 1x12
      - series: entente_hub_ready{job="j", instance="a"}
        values: 1x12
    promql_expr_test:
      - expr: sum by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="EntenteAgentRestartLoop"}', value: 1}
