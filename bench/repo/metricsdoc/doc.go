// Package metricsdoc generates docs/reference/metrics.md from the collectors of the hub, the agent and
// the connectors, and lints their metrics. It has only tests; run them with -update to write the page.
package metricsdoc
