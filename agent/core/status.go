package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// SystemStatus counts what one system waits for.
type SystemStatus struct {
	Linked int // records tied to a local key
	// Detached of these have a local record that is deleted, left the binding's match,
	// or was dealt with after a delete elsewhere: nothing travels.
	Detached int
	Reads    int // records to look at, now or later
	Intents  int // writes that are not settled
	InDoubt  int // of these, writes that may have happened
	Files    int // contents of attachments to be read or fetched
}

// SourceCursor is where the listing of a system goes on.
func SourceCursor(tx store.Tx, system string) (connectors.Cursor, error) {
	st, err := loadSystemState(tx, system)
	return st.Cursor, err
}

// StatusOf counts what a system waits for. It reads the open writes, and three rows.
func StatusOf(tx store.Tx, system string) (st SystemStatus, err error) {
	if st.Linked, st.Detached, err = shadow.Count(tx, system); err != nil {
		return st, err
	}
	files, err := loadSystemState(tx, transferQueue(system))
	if err != nil {
		return st, err
	}
	records, err := loadSystemState(tx, system)
	if err != nil {
		return st, err
	}
	st.Files, st.Reads = files.Items, records.Items
	err = tx.Scan(pack.Key(tableIntent, system), nil, func(_, b []byte) error {
		in, err := decodeIntent(b)
		if err != nil {
			return err
		}
		st.Intents++
		if in.State == stateInDoubt || in.State == stateLookingUp {
			st.InDoubt++
		}
		return nil
	})
	return st, err
}
