package main

func hubBoard() board {
	return board{
		uid: "entente-hub", title: "Entente / Hub",
		description: "Whether an Entente hub accepts and delivers changes, and the health of its nodes.",
		variables: []variable{
			{label: "namespace", title: "Namespace", selector: `entente_hub_ready`},
			{label: "job", title: "Hub", selector: `entente_hub_ready{namespace=~"$namespace"}`, single: true},
			{label: "instance", title: "Node", selector: `entente_hub_ready{namespace=~"$namespace", job=~"$job"}`, listed: true},
			{label: "pact", title: "Pact", selector: `entente_hub_pact_head_offset{SCOPE}`},
			{label: "site", title: "Site", selector: `entente_hub_agents_connected{SCOPE}`},
		},
		rows: []row{hubOverview, hubTraffic, hubDelivery, hubConsensus, hubStorage, hubUpkeep},
	}
}

// The values that describe the whole hub ignore the selection of nodes.
var hubOverview = row{"Is it syncing?", []panel{
	{
		title: "Accepts changes", description: "Whether the hub has a leader. Without one, changes wait at the agents.",
		unit: "none", colors: below(1, "red"), texts: map[string]string{"0": "No", "1": "Yes"},
		queries: []query{{"{{namespace}}", `max by (namespace) (entente_hub_raft_is_leader{namespace=~"$namespace", job=~"$job"})`}},
	},
	{
		title: "Problems", description: "Warnings and critical problems that the nodes report. entente hub status lists them with their remedies.",
		unit: "none", colors: above(1, "red"),
		queries: []query{{"Problems", `count(group by (namespace, code, subject) (entente_problem{namespace=~"$namespace", job=~"$job", role="hub", severity!="info"})) or ` +
			`0 * max(entente_hub_ready{namespace=~"$namespace", job=~"$job"})`}},
	},
	{
		title: "Nodes that may fail", description: "How many more nodes can fail before the hub rejects changes. Always 0 with one or two nodes.",
		unit: "none", colors: below(1, "orange"),
		queries: []query{{"{{namespace}}", `min by (namespace) (entente_hub_raft_failure_tolerance{namespace=~"$namespace", job=~"$job"})`}},
	},
	{
		title: "Sites offline", description: "Members of active pacts that have no agent connected to any node.",
		unit: "none", colors: above(1, "red"),
		queries: []query{{"Sites", `sum(sum by (namespace, site) (entente_hub_agents_connected{namespace=~"$namespace", job=~"$job", site=~"$site"}) == bool 0)`}},
	},
	{
		title: "Delivery lag", description: "How long the slowest connected agent has been behind its feed.",
		unit: "s", colors: append(above(60, "orange"), from(300, "red")),
		queries: []query{{"Lag", `max(entente_hub_feed_lag_seconds{SCOPE, pact=~"$pact", site=~"$site"})`}},
	},
	{
		title: "Ops", description: "Ops that agents publish. An op is one change of a record.",
		unit:    "ops",
		queries: []query{{"Ops", `sum(rate(entente_hub_ops_total{SCOPE}[$__rate_interval]))`}},
	},
}}

var hubTraffic = row{"Traffic", []panel{
	{
		title: "Published ops", description: "Ops that agents publish, by outcome and by the reason for a rejection.",
		unit:    "ops",
		queries: []query{{"{{outcome}} {{reason}}", `sum by (outcome, reason) (rate(entente_hub_ops_total{SCOPE}[$__rate_interval]))`}},
	},
	{
		title: "Feed growth", description: "Entries appended to each pact's feed per second.",
		unit:    "ops",
		queries: []query{{"{{pact}}", `max by (pact) (clamp_min(deriv(entente_hub_pact_head_offset{SCOPE, pact=~"$pact"}[$__rate_interval]), 0))`}},
	},
	{
		title: "Attachments", description: "Attachment bytes that the nodes relay between agents.",
		unit:    "Bps",
		queries: []query{{"{{instance}}", `rate(entente_hub_attachment_bytes_total{SCOPE}[$__rate_interval])`}},
	},
}}

var hubDelivery = row{"Delivery to agents", []panel{
	{
		title: "Connected agents", description: "Agents of each site that read a feed.",
		unit:    "none",
		queries: []query{{"{{site}}", `sum by (site) (entente_hub_agents_connected{SCOPE, site=~"$site"})`}},
	},
	{
		title: "Lag", description: "How long each site has been behind a feed. The agent dashboard shows the lag up to the write into the system.",
		unit: "s", colors: above(300, "red"),
		queries: []query{{"{{pact}} to {{site}}", `max by (pact, site) (entente_hub_feed_lag_seconds{SCOPE, pact=~"$pact", site=~"$site"})`}},
	},
	{
		title: "Backlog", description: "Feed entries that were not yet sent to a connected site.",
		unit:    "short",
		queries: []query{{"{{pact}} to {{site}}", `max by (pact, site) (entente_hub_feed_lag_offsets{SCOPE, pact=~"$pact", site=~"$site"})`}},
	},
}}

var hubConsensus = row{"Replication", []panel{
	{
		title: "Leader", description: "1 for the node that is the leader. Frequent changes point to slow disks or a bad network.",
		unit:    "none",
		queries: []query{{"{{instance}}", `entente_hub_raft_is_leader{SCOPE}`}},
	},
	{
		title: "Commit latency", description: "Time from proposing a log entry to applying it. It includes the disks of a majority.",
		unit: "s", colors: above(1, "red"),
		queries: []query{
			{"median", `histogram_quantile(0.5, sum by (le) (rate(entente_hub_raft_commit_seconds_bucket{SCOPE}[$__rate_interval])))`},
			{"99th percentile", `histogram_quantile(0.99, sum by (le) (rate(entente_hub_raft_commit_seconds_bucket{SCOPE}[$__rate_interval])))`},
		},
	},
	{
		title: "Disk sync latency", description: "99th percentile of the time to write and sync log entries.",
		unit: "s", colors: above(0.5, "red"),
		queries: []query{{"{{instance}}", `histogram_quantile(0.99, rate(entente_hub_fsync_seconds_bucket{SCOPE}[$__rate_interval]))`}},
	},
	{
		title: "Entries behind", description: "Committed log entries that a node has not applied yet.",
		unit:    "short",
		queries: []query{{"{{instance}}", `clamp_min(max by (namespace) (entente_hub_raft_commit_index{namespace=~"$namespace", job=~"$job"}) - on (namespace) group_right () entente_hub_raft_applied_index{SCOPE}, 0)`}},
	},
}}

var hubStorage = row{"Storage", []panel{
	{
		title: "Data directory", description: "Size of each node's files.",
		unit:    "bytes",
		queries: []query{{"{{instance}}", `entente_hub_data_directory_bytes{SCOPE}`}},
	},
	{
		title: "Free disk space", description: "Free space on each node's data volume.",
		unit:    "bytes",
		queries: []query{{"{{instance}}", `entente_hub_disk_free_bytes{SCOPE}`}},
	},
	{
		title: "Storage limit used", description: "Share of the pact's limit that each site stores. At 100%, the hub refuses the site's changes.",
		unit: "percentunit", colors: above(0.9, "orange"),
		queries: []query{{"{{site}} in {{pact}}", `max by (pact, site) (entente_hub_stored_bytes{SCOPE, pact=~"$pact", site=~"$site"} / (entente_hub_stored_limit_bytes{SCOPE} > 0))`}},
	},
}}

var hubUpkeep = row{"Backups and resources", []panel{
	{
		title: "Age of the newest backup", description: "Time since a scheduled backup was verified. It should stay below the interval.",
		unit: "s", noValue: "No scheduled backup",
		queries: []query{
			{"age", `time() - max(entente_hub_backup_last_success_timestamp_seconds{SCOPE})`},
			{"interval", `max(entente_hub_backup_interval_seconds{SCOPE})`},
		},
	},
	{
		title: "CPU", description: "Cores that each node uses.",
		unit:    "short",
		queries: []query{{"{{instance}}", `rate(process_cpu_seconds_total{SCOPE}[$__rate_interval])`}},
	},
	{
		title: "Memory", description: "Resident memory of each node.",
		unit:    "bytes",
		queries: []query{{"{{instance}}", `process_resident_memory_bytes{SCOPE}`}},
	},
}}
