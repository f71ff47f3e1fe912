// Package agents proves whole agents on real systems: people work in a Redmine and
// in a Request Tracker while the hub and both agents are killed, paused and cut
// off, and while the systems refuse, hang, or answer so late that nobody hears
// that a write happened. After every round all is healed, and the systems
// themselves are asked what stands there: every record and every comment once,
// and of every edit that it is there, was seen by whoever replaced it, or is
// reported.
package agents
