# Run with: promtool test rules entente-hub.test.yaml
#
# Each check lists all alerts that fire at its time, so that an unexpected alert fails it too.
rule_files: [entente-hub.rules.yaml]
evaluation_interval: 1m

tests:
  # The targets of hub a disappear, hub b keeps one node, and entente-hub never responds.
  - name: EntenteHubNotScraped
    interval: 1m
    input_series:
      - series: entente_hub_ready{job="a", instance="n1"}
        values: 1x4 stale
      - series: entente_hub_ready{job="b", instance="n1"}
        values: 1x4 stale
      - series: entente_hub_ready{job="b", instance="n2"}
        values: 1x15
      - series: up{job="entente-hub", instance="n1"}
        values: _x5 0x10
      - series: up{job="unrelated", instance="x"}
        values: 0x15
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="EntenteHubNotScraped", job="a"}', value: 1}
          - {labels: '{alertname="EntenteHubNotScraped", job="entente-hub"}', value: 1}

  - name: a retired hub stops alerting, and a dead one does not
    interval: 1m
    input_series:
      - series: entente_hub_ready{job="retired", instance="n1"}
        values: 1 stale
      - series: up{job="retired", instance="n1"}
        values: 1 stale
      - series: entente_hub_ready{job="dead", instance="n1"}
        values: 1 stale
      - series: up{job="dead", instance="n1"}
        values: 1 0x70
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 62m
        exp_samples:
          - {labels: '{alertname="EntenteHubNotScraped", job="dead"}', value: 1}

  # Three restarts by an administrator are no loop, and neither is one long reboot.
  - name: EntenteHubRestartLoop
    interval: 1m
    input_series:
      - series: up{job="j", instance="loop"}
        values: 1 0 1 0 1 0 1 0 1 0 1 0 1 0
      - series: process_start_time_seconds{job="j", instance="loop"}
        values: 1 stale 2 stale 3 stale 4 stale 5 stale 6 stale 7 stale
      - series: entente_hub_ready{job="j", instance="loop"}
        values: 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale
      - series: up{job="j", instance="backoff"}
        values: 1 0x2 1 0x2 1 0x2 1 0
      - series: process_start_time_seconds{job="j", instance="backoff"}
        values: 1 stale _x2 2 stale _x2 3 stale _x2 4 stale
      - series: entente_hub_ready{job="j", instance="backoff"}
        values: 1 stale _x2 1 stale _x2 1 stale _x2 1 stale
      - series: up{job="j", instance="reconfigured"}
        values: 1x13
      - series: process_start_time_seconds{job="j", instance="reconfigured"}
        values: 1x1 2x1 3x1 4x7
      - series: entente_hub_ready{job="j", instance="reconfigured"}
        values: 1x13
      - series: up{job="j", instance="rebooted"}
        values: 1 0x6 1x5
      - series: process_start_time_seconds{job="j", instance="rebooted"}
        values: 1 stale _x6 2x5
      - series: entente_hub_ready{job="j", instance="rebooted"}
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
          - {labels: '{alertname="EntenteHubRestartLoop", job="j", instance="loop"}', value: 1}
          - {labels: '{alertname="EntenteHubRestartLoop", job="j", instance="backoff"}', value: 1}
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="EntenteHubRestartLoop", job="j", instance="loop"}', value: 1}
          - {labels: '{alertname="EntenteHubRestartLoop", job="j", instance="backoff"}', value: 1}

  # The leader of another hub does not hide the problem.
  # Hub a has no leader, hub b has a node that is cut off, and hub c has a full disk. d is an agent.
  - name: EntenteHubCritical
    interval: 1m
    input_series:
      - series: entente_problem{job="a", instance="n1", role="hub", code="leader.none", severity="critical", subject="n1"}
        values: 1x5 stale
      - series: entente_hub_raft_is_leader{job="a", instance="n1"}
        values: 0x5 1x5
      - series: entente_problem{job="b", instance="n1", role="hub", code="leader.none", severity="critical", subject="n1"}
        values: 1x10
      - series: entente_hub_raft_is_leader{job="b", instance="n2"}
        values: 1x10
      - series: entente_problem{job="c", instance="n1", role="hub", code="hub.disk_low", severity="critical", subject="n1"}
        values: 1x5 stale
      - series: entente_hub_raft_is_leader{job="c", instance="n1"}
        values: 1x10
      - series: entente_problem{job="d", instance="a1", role="agent", code="agent.disk_full", severity="critical"}
        values: 1x10
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="EntenteHubCritical", job="a", code="leader.none", subject="n1"}', value: 1}
          - {labels: '{alertname="EntenteHubCritical", job="c", code="hub.disk_low", subject="n1"}', value: 1}
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: []

  # The leadership moves from n1 to n2, which goes on reporting the site. Info fires nothing.
  - name: EntenteHubWarning
    interval: 1m
    input_series:
      - series: entente_problem{job="a", instance="n1", role="hub", code="site.offline", severity="warning", subject="acme"}
        values: 1x4 stale
      - series: entente_problem{job="a", instance="n2", role="hub", code="site.offline", severity="warning", subject="acme"}
        values: _x5 1x15
      - series: entente_problem{job="a", instance="n2", role="hub", code="backup.unscheduled", severity="info"}
        values: 1x20
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="EntenteHubWarning", job="a", code="site.offline", subject="acme"}', value: 1}

  # In hub c, the leader reports the missing node itself.
  - name: EntenteHubMembersDown
    interval: 1m
    input_series:
      - series: entente_hub_raft_is_leader{job="a", instance="n1"}
        values: 1x20
      - series: entente_hub_raft_is_leader{job="a", instance="n2"}
        values: 0x20
      - series: entente_hub_raft_is_leader{job="a", instance="n3"}
        values: 0 0 stale
      - series: entente_hub_raft_voters{job="a", instance="n1"}
        values: 3x20
      - series: entente_hub_raft_is_leader{job="b", instance="n1"}
        values: 1x20
      - series: entente_hub_raft_is_leader{job="c", instance="n1"}
        values: 1x20
      - series: entente_hub_raft_voters{job="c", instance="n1"}
        values: 2x20
      - series: entente_problem{job="c", instance="n1", role="hub", code="member.no_response", severity="warning", subject="n2"}
        values: _x5 1x15
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="EntenteHubMembersDown", job="a"}', value: 1}

  - name: EntenteHubDiskFillingUp
    interval: 1m
    input_series:
      - series: entente_hub_disk_free_bytes{job="a", instance="n1"}
        values: 2000-1x430
      - series: entente_hub_disk_free_bytes{job="b", instance="n1"}
        values: 2000x300 2000-30x30 1100x100
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 6h
        exp_samples: []
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 425m
        exp_samples:
          - {labels: '{alertname="EntenteHubDiskFillingUp", job="a", instance="n1"}', value: 1}

  - name: a rolling restart
    interval: 1m
    input_series:
      - series: up{job="entente-hub", instance="n1"}
        values: 1x9 0 0 1x28
      - series: process_start_time_seconds{job="entente-hub", instance="n1"}
        values: 1x9 stale _ 720x28
      - series: entente_hub_ready{job="entente-hub", instance="n1"}
        values: 1x9 stale _ 0 1x27
      - series: entente_hub_raft_is_leader{job="entente-hub", instance="n1"}
        values: 1x9 stale _ 0 0x4 1x22
      - series: entente_hub_raft_voters{job="entente-hub", instance="n1"}
        values: 3x9 stale _ 3 3x27
      - series: up{job="entente-hub", instance="n2"}
        values: 1x13 0 0 1x24
      - series: entente_hub_ready{job="entente-hub", instance="n2"}
        values: 1x13 stale _ 0 1x23
      - series: entente_hub_raft_is_leader{job="entente-hub", instance="n2"}
        values: 0x9 1x3 stale _ 0 0x24
      - series: entente_hub_raft_voters{job="entente-hub", instance="n2"}
        values: 3x13 stale _ 3 3x23
      - series: up{job="entente-hub", instance="n3"}
        values: 1x17 0 0 1x20
      - series: entente_hub_ready{job="entente-hub", instance="n3"}
        values: 1x17 stale _ 0 1x19
      - series: entente_hub_raft_is_leader{job="entente-hub", instance="n3"}
        values: 0x13 1x3 stale _ 0 0x20
      - series: entente_hub_raft_voters{job="entente-hub", instance="n3"}
        values: 3x17 stale _ 3 3x19
      - series: entente_problem{job="entente-hub", instance="n2", role="hub", code="member.no_response", severity="warning", subject="n1"}
        values: _x10 1 1 stale
      - series: entente_problem{job="entente-hub", instance="n1", role="hub", code="leader.none", severity="critical", subject="n1"}
        values: _x12 1 stale
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertstate="firing"}[1d])
        eval_time: 40m
        exp_samples: []

  - name: a fresh start, an initial load, and an idle hub
    interval: 1m
    input_series:
      - series: up{job="entente-hub", instance="n1"}
        values: 0 0 1x88
      - series: entente_hub_ready{job="entente-hub", instance="n1"}
        values: _ _ 0 1x87
      - series: entente_hub_raft_is_leader{job="entente-hub", instance="n1"}
        values: _ _ 0 1x87
      - series: entente_hub_raft_voters{job="entente-hub", instance="n1"}
        values: _ _ 1x88
      - series: entente_hub_disk_free_bytes{job="entente-hub", instance="n1"}
        values: _ _ 9000-100x30 6000x57
      - series: entente_problem{job="entente-hub", instance="n1", role="hub", code="leader.none", severity="critical", subject="n1"}
        values: _ _ 1 stale
      - series: entente_problem{job="entente-hub", instance="n1", role="hub", code="site.offline", severity="warning", subject="acme"}
        values: _x4 1 1 stale
      - series: entente_problem{job="entente-hub", instance="n1", role="hub", code="site.behind", severity="info", subject="acme"}
        values: _x11 1x25 stale
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertstate="firing"}[1d])
        eval_time: 90m
        exp_samples: []
