// Package health decides the list of problems of a hub node. The status command, the console, doctor,
// /healthz, /readyz, the errors for agents and the metric entente_problem only render that list.
//
// The rules are pure: the node collects Facts, and Evaluate applies the rules. Each node reports its own
// state, and the leader also reports on the other nodes, the backups and the sites. Merge combines the
// lists of all nodes.
//
// Within hub, it may import backup/..., replica/..., state/... and service.
//
// # Metrics
//
// The package defines the Prometheus metrics of a hub node.
//
// Create a Metrics with NewMetrics before the node's components, pass its Observe methods to
// them as callbacks, and call Register once they exist. Label values are constants,
// reason codes, or the names of active pacts and their members. They never come from
// a request, so a client cannot create series.
package health
