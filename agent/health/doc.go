// Package health decides an agent's list of problems. It is the only place that has thresholds and
// severities: status, exit codes, Nagios output, console, notifications and metrics render its result.
//
// Problems is a pure function. To report something new, add the fact to AgentStatus or Facts, add a
// rule to the file of its subject, a row to the table test, and the code to codes.txt.
//
// A person can dismiss a problem that is only news or advice, such as a partner's rejection. [Dismissals] remembers that,
// and Problems then leaves the problem out, so that it leaves every surface at once.
//
// Within agent, it may import admin/..., binding/..., core/..., driver/... and store/....
//
// # Lag
//
// The package measures how long changes take to reach one system.
//
// A [Lag] follows the core's notices: a record waits from the arrival of a change until a write
// is confirmed. Many changes need no write, or are held, so [Lag.Check] also compares the waiting
// records with the store. The tracker keeps its state in memory, and syncing never depends on it.
//
// # Activity
//
// [Activity] counts the changes of each system by the hour, for the console's chart.
//
// Counting touches only memory. The counts are saved to a file of their own once a minute and when the
// agent stops. Syncing never depends on them, so a file that cannot be read or written is only logged.
package health
