package main

func agentBoard() board {
	return board{
		uid: "entente-agent", title: "Entente / Agent",
		description: "Whether a site's systems sync with its partners, how fast, and what needs an administrator.",
		variables: []variable{
			{label: "namespace", title: "Namespace", selector: `entente_agent_info`},
			{label: "job", title: "Job", selector: `entente_agent_info{namespace=~"$namespace"}`},
			{label: "site", title: "Site", selector: `entente_agent_info{namespace=~"$namespace", job=~"$job"}`, single: true},
			{label: "instance", title: "Instance", selector: `entente_agent_info{namespace=~"$namespace", job=~"$job", site=~"$site"}`, listed: true},
			{label: "pact", title: "Pact", selector: `entente_agent_outbox_ops{SCOPE}`},
		},
		rows: []row{agentOverview, agentLag, agentTraffic, agentAvailability, agentAttention, agentAPI, agentBulk, agentProcess},
	}
}

var agentOverview = row{"Is it syncing?", []panel{
	{
		title: "Hub", description: "Whether every agent of the site is connected to the hub.",
		unit: "none", colors: below(1, "red"), texts: map[string]string{"0": "Disconnected", "1": "Connected"},
		queries: []query{{"Hub", `min(entente_agent_hub_connected{SCOPE})`}},
	},
	{
		title: "Critical problems", description: "Reasons why changes do not sync, by code. entente status --details shows the cause and the remedy.",
		unit: "none", colors: above(1, "red"),
		queries: []query{{"{{code}}", `sum by (code) (entente_problem{SCOPE, role="agent", severity="critical"}) or on () 0 * max(entente_agent_info{SCOPE})`}},
	},
	{
		title: "Warnings", description: "Problems that need an administrator, such as holds, brakes and pauses, by code.",
		unit: "none", colors: above(1, "orange"),
		queries: []query{{"{{code}}", `sum by (code) (entente_problem{SCOPE, role="agent", severity="warning"}) or on () 0 * max(entente_agent_info{SCOPE})`}},
	},
	{
		title: "Partners not syncing", description: "Partners whose agent is offline or reports that it cannot sync. Unknown while the hub is unreachable.",
		unit: "none", colors: above(1, "red"),
		queries: []query{{"Partners", `sum(1 - min by (partner) (entente_agent_partner_syncing{SCOPE, pact=~"$pact"}))`}},
	},
	{
		title: "Longest wait", description: "Age of the oldest change that waits to be sent to the hub or written to a system.",
		unit: "s", colors: append(above(60, "orange"), from(600, "red")),
		queries: []query{{"Wait", `max(entente_agent_pending_oldest_age_seconds{SCOPE, pact=~"$pact"} or entente_agent_outbox_oldest_age_seconds{SCOPE, pact=~"$pact"})`}},
	},
	{
		title: "Holds", description: "Fields and records that do not sync until an administrator acts. See entente inbox.",
		unit: "none", colors: above(1, "orange"),
		queries: []query{{"Holds", `sum(entente_agent_holds{SCOPE, pact=~"$pact"}) or 0 * max(entente_agent_info{SCOPE})`}},
	},
}}

var agentLag = row{"Lag", []panel{
	{
		title: "Sync lag", description: "Time from an edit in the source system to the confirmed write in this one. Backfills do not count.",
		unit: "s", colors: above(300, "red"), noValue: "No edits",
		queries: []query{
			{"{{system}} median", `histogram_quantile(0.5, sum by (system, le) (rate(entente_agent_sync_lag_seconds_bucket{SCOPE, pact=~"$pact"}[$__rate_interval])))`},
			{"{{system}} 90th percentile", `histogram_quantile(0.9, sum by (system, le) (rate(entente_agent_sync_lag_seconds_bucket{SCOPE, pact=~"$pact"}[$__rate_interval])))`},
		},
	},
	{
		title: "Oldest waiting change", description: "How long the oldest change has waited in each direction. Unlike the sync lag, it grows while nothing arrives.",
		unit: "s", colors: above(600, "red"),
		queries: []query{
			{"to {{system}}", `max by (system) (entente_agent_pending_oldest_age_seconds{SCOPE, pact=~"$pact"})`},
			{"to the hub ({{pact}})", `max by (pact) (entente_agent_outbox_oldest_age_seconds{SCOPE, pact=~"$pact"})`},
		},
	},
	{
		title: "Time since the last poll", description: "It should stay near the connection's poll or idle_poll. Write-only systems are not polled.",
		unit: "s", colors: above(1800, "red"),
		queries: []query{{"{{system}}", `time() - max by (system) (entente_agent_last_poll_timestamp_seconds{SCOPE, pact=~"$pact"})`}},
	},
}}

var agentTraffic = row{"Traffic", []panel{
	{
		title: "Ops", description: "Changes that the hub has acknowledged, and changes of other agents that were received.",
		unit: "ops",
		queries: []query{
			{"sent in {{pact}}", `sum by (pact) (rate(entente_agent_ops_sent_total{SCOPE, pact=~"$pact"}[$__rate_interval]))`},
			{"received in {{pact}}", `sum by (pact) (rate(entente_agent_ops_received_total{SCOPE, pact=~"$pact"}[$__rate_interval]))`},
		},
	},
	{
		title: "Events", description: "Captured edits, shared and created records, confirmed writes and other events in each system.",
		unit:    "ops",
		queries: []query{{"{{system}} {{kind}}", `sum by (system, kind) (rate(entente_agent_events_total{SCOPE, pact=~"$pact"}[$__rate_interval]))`}},
	},
	{
		title: "Queues", description: "Work that waits: records to read, writes to confirm, and ops for the hub.",
		unit: "short",
		queries: []query{
			{"reads of {{system}}", `sum by (system) (entente_agent_reads_waiting{SCOPE, pact=~"$pact"})`},
			{"writes to {{system}}", `sum by (system) (entente_agent_writes_waiting{SCOPE, pact=~"$pact"})`},
			{"outbox of {{pact}}", `sum by (pact) (entente_agent_outbox_ops{SCOPE, pact=~"$pact"})`},
		},
	},
}}

var agentAvailability = row{"Availability", []panel{
	{
		title: "Systems", description: "Whether each system responds, is paused, or rejects the credentials. 1 means yes.",
		unit: "none",
		queries: []query{
			{"{{system}} up", `min by (system) (entente_agent_system_up{SCOPE, pact=~"$pact"})`},
			{"{{system}} paused", `max by (system) (entente_agent_system_paused{SCOPE, pact=~"$pact"})`},
			{"{{connection}} rejects credentials", `max by (connection) (entente_agent_connection_auth_failed{SCOPE})`},
		},
	},
	{
		title: "Partners", description: "Whether each partner's agent is connected to the hub, and whether it can sync. 1 means yes.",
		unit: "none",
		queries: []query{
			{"{{partner}} connected", `min by (partner) (entente_agent_partner_connected{SCOPE, pact=~"$pact"})`},
			{"{{partner}} syncing", `min by (partner) (entente_agent_partner_syncing{SCOPE, pact=~"$pact"})`},
		},
	},
	{
		title: "Hub connection", description: "Whether the agent is connected to the hub. 1 means yes.",
		unit: "none",
		queries: []query{
			{"{{instance}} connected", `entente_agent_hub_connected{SCOPE}`},
		},
	},
}}

var agentAttention = row{"Holds and conflicts", []panel{
	{
		title: "Holds by cause", description: "Holds that need an administrator. entente explain CODE describes a cause.",
		unit: "short", noValue: "No holds",
		queries: []query{{"{{code}} in {{pact}}", `sum by (pact, code) (entente_agent_holds_by_code{SCOPE, pact=~"$pact"})`}},
	},
	{
		title: "Conflicts", description: "Concurrent edits of one field. The losing values are kept; see entente inbox.",
		unit: "short",
		queries: []query{
			{"open in {{pact}}", `max by (pact) (entente_agent_conflicts_open{SCOPE, pact=~"$pact"})`},
			{"new within an hour in {{pact}}", `max by (pact) (increase(entente_agent_conflicts_total{SCOPE, pact=~"$pact"}[1h]))`},
		},
	},
	{
		title: "Feed alarms", description: "Findings that the hub withholds changes or shows members different histories. It should be 0.",
		unit: "none", colors: above(1, "red"),
		queries: []query{{"{{pact}}", `max by (pact) (entente_agent_feed_alarms{SCOPE, pact=~"$pact"})`}},
	},
}}

var agentAPI = row{"APIs of the systems", []panel{
	{
		title: "API requests", description: "HTTP requests by outcome: ok, or the class of the error.",
		unit:    "reqps",
		queries: []query{{"{{connection}} {{class}}", `sum by (connection, class) (rate(entente_connector_requests_total{SCOPE}[$__rate_interval]))`}},
	},
	{
		title: "API latency", description: "90th percentile of the time from a request to the end of its response.",
		unit:    "s",
		queries: []query{{"{{connection}} {{verb}}", `histogram_quantile(0.9, sum by (connection, verb, le) (rate(entente_connector_request_seconds_bucket{SCOPE}[$__rate_interval])))`}},
	},
	{
		title: "API quota left", description: "As last reported by the system. Sweeps stop at 40%, and backfills at 20%.",
		unit: "percentunit", colors: below(0.1, "red"), noValue: "No quota reported",
		queries: []query{{"{{connection}} {{bucket}}", `min by (connection, bucket) (entente_connector_quota_remaining{SCOPE} / entente_connector_quota_limit{SCOPE})`}},
	},
	{
		title: "Time spent waiting for rate limits", description: "Seconds of waiting per second, which is the average number of requests that wait.",
		unit: "short", noValue: "No waiting",
		queries: []query{{"{{connection}}", `sum by (connection) (rate(entente_connector_rate_limit_wait_seconds_total{SCOPE}[$__rate_interval]))`}},
	},
}}

var agentBulk = row{"Records", []panel{
	{
		title: "Backfill", description: "Records of each system's latest backfill or resync that are done or waiting.",
		unit:    "short",
		queries: []query{{"{{system}} {{state}}", `sum by (system, state) (entente_agent_backfill_records{SCOPE, pact=~"$pact"})`}},
	},
	{
		title: "Linked records", description: "Shared records that have a copy in the system.",
		unit:    "short",
		queries: []query{{"{{system}}", `sum by (system) (entente_agent_linked_records{SCOPE, pact=~"$pact"})`}},
	},
	{
		title: "Stored data", description: "Size of each member's current values in this agent's store.",
		unit:    "bytes",
		queries: []query{{"{{site}} in {{pact}}", `max by (pact, site) (entente_agent_member_stored_bytes{SCOPE, pact=~"$pact"})`}},
	},
}}

var agentProcess = row{"Process", []panel{
	{
		title: "Certificate validity", description: "Time until the agent's certificate expires. It is renewed when eight hours are left.",
		unit: "s", colors: below(4*3600, "red"),
		queries: []query{{"{{instance}}", `entente_agent_certificate_expiry_timestamp_seconds{SCOPE, certificate="agent"} - time()`}},
	},
	{
		title: "Clock offset", description: "How far each system's clock is ahead of the agent's.",
		unit:    "s",
		queries: []query{{"{{connection}}", `avg by (connection) (entente_connector_clock_offset_seconds{SCOPE})`}},
	},
	{
		title: "CPU", description: "Cores that each agent uses.",
		unit:    "short",
		queries: []query{{"{{instance}}", `rate(process_cpu_seconds_total{SCOPE}[$__rate_interval])`}},
	},
	{
		title: "Memory", description: "Resident memory of each agent.",
		unit:    "bytes",
		queries: []query{{"{{instance}}", `process_resident_memory_bytes{SCOPE}`}},
	},
}}
