package model

// A scan walks all records of a system in the background. A backfill shares existing records, a resync reads the linked records
// again, and a rebind applies a changed binding. A sweep and a verification compare the records with the pact, but only the sweep
// syncs them. A plan previews a binding that is not active yet.

import agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"

// ScanKind selects the records that a scan visits, and what it does with them. Package scan describes the kinds.
type ScanKind = agentv1.Scan_Kind

// Kinds of scans. Backfill, Resync and Rebind are called jobs.
const (
	Backfill     = agentv1.Scan_KIND_BACKFILL
	Resync       = agentv1.Scan_KIND_RESYNC
	Rebind       = agentv1.Scan_KIND_REBIND
	Verification = agentv1.Scan_KIND_VERIFY
	Plan         = agentv1.Scan_KIND_PLAN
	Sweep        = agentv1.Scan_KIND_SWEEP
)

// ScanState is the state of a scan.
type ScanState = agentv1.Scan_State

// States of scans.
const (
	ScanRunning  = agentv1.Scan_STATE_RUNNING
	ScanPaused   = agentv1.Scan_STATE_PAUSED
	ScanDone     = agentv1.Scan_STATE_DONE
	ScanCanceled = agentv1.Scan_STATE_CANCELED
	ScanFailed   = agentv1.Scan_STATE_FAILED
)

// ScanSlot holds one scan of a system at a time. The scans of different slots do not interrupt each other.
type ScanSlot string

// The slots of a system.
const (
	JobSlot    ScanSlot = "job"
	VerifySlot ScanSlot = "verify"
	PlanSlot   ScanSlot = "plan"
	SweepSlot  ScanSlot = "sweep"
)

// ScanID names a scan in the calls that the driver makes for it, and in their results.
type ScanID struct {
	Slot          ScanSlot
	StartedMillis int64
}
