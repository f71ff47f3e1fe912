# Run with: promtool test rules entente-agent.test.yaml
#
# Each check lists all alerts that fire at its time, so that an unexpected alert fails it too.
rule_files: [entente-agent.rules.yaml]
evaluation_interval: 1m

tests:
  - name: EntenteAgentProblem
    interval: 15s
    input_series:
      - series: entente_problem{job="j", instance="a", role="agent", code="system.unavailable", severity="critical", subject="s"}
        values: 1 1 1 stale 1x20
      - series: entente_problem{job="j", instance="a", role="agent", code="config.rejected", severity="warning"}
        values: 1x20
      - series: entente_problem{job="j", instance="a", role="agent", code="feed.behind", severity="info", subject="p"}
        values: 1x20
      - series: entente_problem{job="j", instance="brief", role="agent", code="system.paused", severity="warning", subject="s"}
        values: 1 stale
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: sum without (alertstate, role, job) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="EntenteAgentProblem", instance="a", code="system.unavailable", severity="critical", subject="s"}', value: 1}
          - {labels: '{alertname="EntenteAgentProblem", instance="a", code="config.rejected", severity="warning"}', value: 1}

  # The target of acme disappears, globex comes back at another address, and one target never responds.
  - name: EntenteAgentNotScraped
    interval: 1m
    input_series:
      - series: entente_agent_info{job="j", instance="a", site="acme", agent="main"}
        values: 1 stale
      - series: entente_agent_info{job="j", instance="b1", site="globex", agent="main"}
        values: 1 stale
      - series: entente_agent_info{job="j", instance="b2", site="globex", agent="main"}
        values: _ _ 1x10
      - series: up{job="entente-agent", instance="never"}
        values: _ 0x10
      - series: up{job="unrelated", instance="x"}
        values: 0x10
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="EntenteAgentNotScraped", job="j", site="acme", agent="main"}', value: 1}
          - {labels: '{alertname="EntenteAgentNotScraped", job="entente-agent", instance="never"}', value: 1}

  - name: a retired agent stops alerting, and a dead one does not
    interval: 1m
    input_series:
      - series: entente_agent_info{job="j", instance="a", site="retired", agent="main"}
        values: 1 stale
      - series: up{job="j", instance="a"}
        values: 1 stale
      - series: entente_agent_info{job="j", instance="b", site="dead", agent="main"}
        values: 1 stale
      - series: up{job="j", instance="b"}
        values: 1 0x70
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 62m
        exp_samples:
          - {labels: '{alertname="EntenteAgentNotScraped", job="j", site="dead", agent="main"}', value: 1}

  # Three restarts by an administrator are no loop, and neither is one long reboot.
  - name: EntenteAgentRestartLoop
    interval: 1m
    input_series:
      - series: up{job="j", instance="loop"}
        values: 1 0 1 0 1 0 1 0 1 0 1 0 1 0
      - series: process_start_time_seconds{job="j", instance="loop"}
        values: 1 stale 2 stale 3 stale 4 stale 5 stale 6 stale 7 stale
      - series: entente_agent_info{job="j", instance="loop", site="loop", agent="main"}
        values: 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale
      - series: up{job="j", instance="backoff"}
        values: 1 0x2 1 0x2 1 0x2 1 0
      - series: process_start_time_seconds{job="j", instance="backoff"}
        values: 1 stale _x2 2 stale _x2 3 stale _x2 4 stale
      - series: entente_agent_info{job="j", instance="backoff", site="backoff", agent="main"}
        values: 1 stale _x2 1 stale _x2 1 stale _x2 1 stale
      - series: up{job="j", instance="reconfigured"}
        values: 1x13
      - series: process_start_time_seconds{job="j", instance="reconfigured"}
        values: 1x1 2x1 3x1 4x7
      - series: entente_agent_info{job="j", instance="reconfigured", site="reconfigured", agent="main"}
        values: 1x13
      - series: up{job="j", instance="rebooted"}
        values: 1 0x6 1x5
      - series: process_start_time_seconds{job="j", instance="rebooted"}
        values: 1 stale _x6 2x5
      - series: entente_agent_info{job="j", instance="rebooted", site="rebooted", agent="main"}
        values: 1 stale _x6 1x5
      - series: up{job="j", instance="unrelated"}
        values: 1x13
      - series: process_start_time_seconds{job="j", instance="unrelated"}
        values: 1 2 3 4 5 6 7 8 9 10 11 12 13 14
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="EntenteAgentRestartLoop", job="j", instance="loop"}', value: 1}
          - {labels: '{alertname="EntenteAgentRestartLoop", job="j", instance="backoff"}', value: 1}
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="EntenteAgentRestartLoop", job="j", instance="loop"}', value: 1}
          - {labels: '{alertname="EntenteAgentRestartLoop", job="j", instance="backoff"}', value: 1}

  - name: EntenteAgentUnresponsive
    interval: 1m
    input_series:
      - series: entente_agent_status_stale{job="j", instance="a"}
        values: 1x20
      - series: entente_agent_status_stale{job="j", instance="b"}
        values: 0x20
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="EntenteAgentUnresponsive", job="j", instance="a"}', value: 1}

  - name: a restart of three minutes
    interval: 1m
    input_series:
      - series: up{job="j", instance="a"}
        values: 1x9 0 0 0 1x26
      - series: process_start_time_seconds{job="j", instance="a"}
        values: 1x9 stale _ _ 780x26
      - series: entente_agent_info{job="j", instance="a", site="acme", agent="main"}
        values: 1x9 stale _ _ 1x26
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertstate="firing"}[1d])
        eval_time: 39m
        exp_samples: []

  - name: a fresh start
    interval: 1m
    input_series:
      - series: up{job="entente-agent", instance="a"}
        values: 0 0 1x148
      - series: entente_agent_info{job="entente-agent", instance="a", site="acme", agent="main"}
        values: _ _ 1x148
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertstate="firing"}[1d])
        eval_time: 150m
        exp_samples: []
