// Package disk monitors the volume that holds a hub node's data directory.
//
// A Volume tracks the free space; writers ask it before they write. A Watchdog
// detects writes that hang; writers wrap each blocking write in Begin. The owner
// calls Volume.Refresh and Watchdog.Tick periodically and acts on the results.
//
// It imports nothing else of hub.
package disk

// Subdirectories of a node's data directory.
const (
	LogDir       = "log"
	StateDir     = "state"
	SnapshotsDir = "snapshots"
)
