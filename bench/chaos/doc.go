// Package chaos tests the hub under process, disk and network faults. It runs three nodes as
// processes of the real binary, with publishers and subscribers that record everything they send
// and receive in a ledger.
//
// Each round runs a workload under faults chosen by a seed, ends the faults, waits until all ops
// are acknowledged and all subscribers have caught up, and runs the checks of package ledger. Use
// "make e2e SUITE=crash" to run it. docs/develop/testing.md describes what it covers.
package chaos
