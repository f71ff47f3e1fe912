# Alerts for Entente agents, including entente up. docs/operate/monitoring.md has a section for each.
#
# An agent decides its own problems and their severities, so one rule covers everything that it can notice.
# The others are about what a process cannot report itself. An agent is identified by the labels cluster,
# namespace, job, site and agent, so it may come back at another address.
groups:
  - name: entente-agent-problems
    rules:
      # The alert has the severity of the problem. last_over_time keeps a failed scrape from restarting the wait.
      - alert: EntenteAgentProblem
        expr: last_over_time(entente_problem{role="agent", severity!="info"}[1m])
        for: 90s
        annotations:
          summary: An agent reports a problem.
          description: >-
            Agent {{ $labels.instance }} reports {{ $labels.code }}{{ with $labels.subject }} for {{ . }}{{ end }}.
            `entente status --details` shows the cause and the remedy.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententeagentproblem

  - name: entente-agent-process
    rules:
      # A target that has disappeared counts for an hour: it may have been retired, or be a pod that cannot
      # be scheduled. The job name is used only for a target that was not scraped successfully within a day.
      - alert: EntenteAgentNotScraped
        expr: |
          (
            group by (cluster, namespace, job, site, agent) (
              last_over_time(entente_agent_info[1h])
              or last_over_time(entente_agent_info[1d]) and on (cluster, namespace, job, instance) up == 0
            )
            unless group by (cluster, namespace, job, site, agent) (entente_agent_info)
          ) or (
            up{job=~".*entente-(agent|up).*"} == 0
            unless on (cluster, namespace, job, instance) last_over_time(entente_agent_info[1d])
          )
        for: 4m
        labels:
          severity: critical
        annotations:
          summary: An agent cannot be scraped.
          description: >-
            Prometheus gets no metrics from agent {{ or $labels.instance (print $labels.site "/" $labels.agent) }}. It
            may be down, and its other alerts cannot fire.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententeagentnotscraped

      # Each restart resets the wait of the other alerts. The second condition is for a supervisor that
      # waits for minutes between attempts.
      - alert: EntenteAgentRestartLoop
        expr: |
          (
            changes(process_start_time_seconds[15m]) >= 4
            or changes(process_start_time_seconds[20m]) >= 2 and avg_over_time(up[10m]) < 0.5
          )
          and on (cluster, namespace, job, instance) last_over_time(entente_agent_info[20m])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: An agent keeps restarting.
          description: >-
            Agent {{ $labels.instance }} has restarted {{ $value }} times within minutes. Read the end of its log.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententeagentrestartloop

      - alert: EntenteAgentUnresponsive
        expr: entente_agent_status_stale == 1
        for: 4m
        labels:
          severity: critical
        annotations:
          summary: The agent runs but does not report its state.
          description: >-
            Agent {{ $labels.instance }} has not reported its state for four minutes. Its other metrics are outdated.
          runbook_url: https://github.com/entente-sync/entente/blob/main/docs/operate/monitoring.md#ententeagentunresponsive
