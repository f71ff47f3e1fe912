package core

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// SystemStatus counts the links and the pending work of one system.
type SystemStatus struct {
	Linked int // linked records
	// Detached counts the linked records that do not sync because they were deleted locally or
	// elsewhere, or are out of scope.
	Detached int
	Reads    int // queued reads and creates
	Intents  int // unconfirmed writes
	InDoubt  int // intents with an ambiguous result
	Files    int // attachments queued for reading or fetching
}

// SourceCursor returns the cursor at which a system's next listing starts.
func SourceCursor(tx store.Tx, system string) (connectors.Cursor, error) {
	st, err := queue.LoadSystemState(tx, system)
	return st.Cursor, err
}

// StatusOf returns the status of a system. It reads the open intents and three other rows.
func StatusOf(tx store.Tx, system string) (st SystemStatus, err error) {
	if st.Linked, st.Detached, err = shadow.Count(tx, system); err != nil {
		return st, err
	}
	files, err := queue.LoadSystemState(tx, queue.TransferQueue(system))
	if err != nil {
		return st, err
	}
	records, err := queue.LoadSystemState(tx, system)
	if err != nil {
		return st, err
	}
	st.Files, st.Reads = int(files.Items), int(records.Items)
	open, err := intents.List(tx, system)
	st.Intents = len(open)
	for _, in := range open {
		if in.State == intents.StateInDoubt || in.State == intents.StateLookingUp {
			st.InDoubt++
		}
	}
	return st, err
}
