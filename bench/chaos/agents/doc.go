// Package agents tests agent processes against real systems under faults. Simulated users work in a
// Redmine and a Request Tracker while the hub and both agents are killed, paused and disconnected,
// and while the systems reject calls, hang, or lose the responses to writes.
//
// After each round all faults end and the systems' content is checked: every record and comment
// exists once, and every edit is current, was seen by the user who replaced it, or is in a conflict
// record.
package agents
