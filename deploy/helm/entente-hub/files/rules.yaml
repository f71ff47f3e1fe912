# Alerts for Entente hubs. docs/operate/monitoring.md has a section for each.
#
# Each node decides its own list of problems, which `entente hub status` prints. The first group forwards that
# list. The second has what a process cannot report about itself.
#
# The nodes of one hub are the targets that have the same labels cluster, namespace and job. The
# first two are optional. If Prometheus scrapes several hubs, they must differ in one of the three.
#
# The target of entente up is both a hub and an agent, and that agent repeats most problems of its hub. So that one
# cause fires one alert, these rules leave out what entente-agent.rules.yaml reports for the same target.
groups:
  - name: entente-hub-problems
    rules:
      # A node that is cut off cannot know that the others have a leader. That leader reports it as a warning.
      - alert: EntenteHubCritical
        expr: |
          max by (cluster, namespace, job, code, subject) (
            (
              entente_problem{role="hub", severity="critical", code!="leader.none"}
              or entente_problem{role="hub", severity="critical"} unless on (cluster, namespace, job) entente_hub_raft_is_leader == 1
            )
            unless on (cluster, namespace, job, instance, code, severity) entente_problem{role="agent"}
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The hub reports a critical problem.
          description: >-
            {{ $labels.job }} reports {{ $labels.code }}{{ with $labels.subject }} for {{ . }}{{ end }}.
            `entente hub status` shows the cause and the remedy.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententehubcritical

      - alert: EntenteHubWarning
        expr: |
          max by (cluster, namespace, job, code, subject) (
            entente_problem{role="hub", severity="warning"}
            unless on (cluster, namespace, job, instance, code, severity) entente_problem{role="agent"}
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The hub reports a problem that needs attention.
          description: >-
            {{ $labels.job }} reports {{ $labels.code }}{{ with $labels.subject }} for {{ . }}{{ end }}.
            `entente hub status` shows the cause and the remedy.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententehubwarning

  - name: entente-hub-nodes
    rules:
      # A target that has disappeared counts for an hour: it may have been retired, or be a pod that cannot
      # be scheduled. The job name is used only for a hub that was not scraped successfully within a day.
      - alert: EntenteHubNotScraped
        expr: |
          (
            group by (cluster, namespace, job) (
              (
                last_over_time(entente_hub_ready[1h])
                or last_over_time(entente_hub_ready[1d]) and on (cluster, namespace, job, instance) up == 0
              )
              unless on (cluster, namespace, job, instance) last_over_time(entente_agent_info[1d])
            )
            or group by (cluster, namespace, job) (up{job=~".*entente-hub.*"} == 0)
          )
          unless group by (cluster, namespace, job) (entente_hub_ready)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No node of the hub can be scraped.
          description: >-
            Prometheus gets no metrics from any node of {{ $labels.job }}. The hub may be down, and its other alerts
            cannot fire.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententehubnotscraped

      # Each restart resets the wait of the other alerts. The second condition is for a supervisor that
      # waits for minutes between attempts.
      - alert: EntenteHubRestartLoop
        expr: |
          (
            changes(process_start_time_seconds[15m]) >= 4
            or changes(process_start_time_seconds[20m]) >= 2 and avg_over_time(up[10m]) < 0.5
          )
          and on (cluster, namespace, job, instance) last_over_time(entente_hub_ready[20m])
          unless on (cluster, namespace, job, instance) last_over_time(entente_agent_info[20m])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A node keeps restarting.
          description: >-
            Node {{ $labels.instance }} has restarted {{ $value }} times within minutes. Read the end of its log.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententehubrestartloop

      # The problems of such a node fire no alert. If it is down, the leader reports that instead.
      - alert: EntenteHubMembersDown
        expr: |
          count by (cluster, namespace, job) (entente_hub_raft_is_leader)
          < max by (cluster, namespace, job) (entente_hub_raft_voters)
          unless on (cluster, namespace, job) entente_problem{role="hub", code="member.no_response"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A voting node of the hub cannot be scraped.
          description: >-
            Only {{ $value }} of the voting nodes of {{ $labels.job }} can be scraped. `entente hub members` names the
            others.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententehubmembersdown

      # The short window ends the alert after a bulk load, and the offset ignores a new node.
      - alert: EntenteHubDiskFillingUp
        expr: |
          predict_linear(entente_hub_disk_free_bytes[6h], 2 * 86400) < 0
          and predict_linear(entente_hub_disk_free_bytes[1h], 2 * 86400) < 0
          and entente_hub_disk_free_bytes offset 6h > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A node's disk will be full within two days.
          description: >-
            At the rate of the last six hours, the data volume of {{ $labels.instance }} will be full within two days.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententehubdiskfillingup
