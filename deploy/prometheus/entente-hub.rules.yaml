# Alerts of a hub. Tests check that Prometheus reads them, that each metric and label exists and that each alert has a runbook.
groups:
  - name: entente-hub
    rules:
      - alert: HubNoLeader
        expr: "max(entente_hub_raft_is_leader) == 0 or absent(entente_hub_raft_is_leader)"
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of the hub leads, so nothing is taken."
          description: "next: start the nodes that are down; two of three must run and reach each other"
          runbook_url: docs/runbooks-hub.md#hubnoleader
      - alert: HubMembersDown
        expr: "count(entente_hub_raft_is_leader) < max(entente_hub_raft_voters)"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A voting node of the hub is not scraped."
          description: "next: look at the node's process and log, and start it"
          runbook_url: docs/runbooks-hub.md#hubmembersdown
      - alert: HubInsufficientMembers
        expr: "count(entente_hub_raft_is_leader) <= max(entente_hub_raft_voters) / 2 or absent(entente_hub_raft_is_leader)"
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Half of the hub's voting nodes or more are down."
          description: "next: start nodes until a majority runs"
          runbook_url: docs/runbooks-hub.md#hubinsufficientmembers
      - alert: HubLeaderFlapping
        expr: "changes(entente_hub_raft_term[15m]) > 4"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The hub elects leaders again and again."
          description: "next: look for slow disks and a cut network between the nodes"
          runbook_url: docs/runbooks-hub.md#hubleaderflapping
      - alert: HubCommitSlow
        expr: "histogram_quantile(0.99, sum(rate(entente_hub_raft_commit_seconds_bucket[5m])) by (le)) > 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One commit in a hundred takes longer than a second."
          description: "next: look at the slowest majority of disks, and at the load"
          runbook_url: docs/runbooks-hub.md#hubcommitslow
      - alert: HubFsyncSlow
        expr: "histogram_quantile(0.99, sum(rate(entente_hub_fsync_seconds_bucket[5m])) by (le, instance)) > 0.5"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One write in a hundred to a node's log takes longer than half a second."
          description: "next: look what else writes to that disk, and at its health"
          runbook_url: docs/runbooks-hub.md#hubfsyncslow
      - alert: HubStalled
        expr: "max(entente_hub_raft_stalled_seconds) > 10"
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The leader commits nothing though work waits."
          description: "next: hand leadership over with `entente hub transfer`, then look at the node's disk"
          runbook_url: docs/runbooks-hub.md#hubstalled
      - alert: HubStoreGrowth
        expr: "predict_linear(entente_hub_store_bytes[6h], 7 * 86400) > 4 * entente_hub_store_bytes"
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At this rate the node's directory is four times as large in a week."
          description: "next: look which pact grows, and make room"
          runbook_url: docs/runbooks-hub.md#hubstoregrowth
      - alert: HubBackupStale
        expr: "time() - max(entente_hub_backup_last_success_timestamp_seconds) > 2 * max(entente_hub_backup_interval_seconds) and max(entente_hub_backup_interval_seconds) > 0"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Two scheduled backups in a row were not made."
          description: "next: read the leader's log for `the scheduled backup failed`, and save one by hand"
          runbook_url: docs/runbooks-hub.md#hubbackupstale
      - alert: HubDiverged
        expr: "increase(entente_hub_digest_mismatches_total[15m]) > 0 or max(entente_hub_disputed) > 0"
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "Nodes of the hub hold different states."
          description: "next: keep the disks of the node that stopped itself, and replace it"
          runbook_url: docs/runbooks-hub.md#hubdiverged
      - alert: HubDiskLow
        expr: "max by (instance) (entente_hub_disk_space_level) > 0"
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "A node's disk is almost full."
          description: "next: make room on its volume; the node goes on by itself"
          runbook_url: docs/runbooks-hub.md#hubdisklow
      - alert: HubDiskStalled
        expr: "max by (instance) (entente_hub_disk_stalled) > 0"
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "A node's disk does not answer."
          description: "next: look at the disk; a node that waits too long stops itself"
          runbook_url: docs/runbooks-hub.md#hubdiskstalled
      - alert: AgentDown
        expr: "sum by (site) (entente_hub_agents_connected) == 0"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No agent of a member reads from the hub."
          description: "next: ask that member to look at `entente status` of its agent"
          runbook_url: docs/runbooks-hub.md#agentdown
      - alert: PactLagHigh
        expr: "max by (pact, site) (entente_lag_seconds) > 300"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A subscriber of a pact has not been sent for five minutes what others wrote."
          description: "next: ask the members of that pact to look at `entente status` of their agents; a newcomer that reads everything for the first time ends by itself"
          runbook_url: docs/runbooks-hub.md#pactlaghigh
      - alert: PactStalled
        expr: 'entente_lag_seconds{pact!="other"} > 900 and changes((entente_hub_pact_head_offset - ignoring (site) group_right () entente_lag_offsets)[15m:1m]) == 0'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A subscriber of a pact has taken nothing of what waits for it for a quarter of an hour."
          description: "next: ask the members of that pact to run `entente doctor` beside their agents"
          runbook_url: docs/runbooks-hub.md#pactstalled
      - alert: CertExpiring
        expr: "entente_cert_expiry_timestamp_seconds - time() < 30 * 86400"
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A certificate of the hub, or of an agent that is connected to it, ends within 30 days."
          description: "next: role node: issue a new one with `entente hub cert node`, and put it in the place of the old files; role agent: tell that member to issue a new one with `entente hub cert agent`; role authority: plan a new one for every node and agent"
          runbook_url: docs/runbooks-hub.md#certexpiring
