package core

import "github.com/entente-sync/entente/crdt"

// codeRecordOversize is the code of the hold of a record whose changes exceed one transaction.
const codeRecordOversize = "record.oversize"

// OversizeFallback returns the event to process instead of one whose step exceeded a transaction,
// or nil if there is none. The fallback affects only the oversize record, so that all others keep
// syncing.
func OversizeFallback(ev Event) Event {
	switch e := ev.(type) {
	case Observed:
		return ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, oversize: true}
	case MergeCommand:
		if !e.oversize {
			e.oversize = true
			return e
		}
	case Written:
		if e.Record != nil {
			e.Record = nil // the record is read in a separate step
			return e
		}
	}
	return nil
}

// holdOversize holds a record until a later read fits in a transaction.
func (t *step) holdOversize(e *ReadFailed, id crdt.RecordID, linked bool) error {
	if !linked {
		id = t.recordID(e.System, e.Key)
	}
	if h, _, err := t.loadHold(e.System, id, ""); err != nil || h.Code == BrakeRestored.Code() {
		return err // keep that hold and its resolution
	}
	return t.openHold(Hold{
		System: e.System, Record: id, Key: e.Key, Code: codeRecordOversize, Outgoing: true,
		Message: "more changed in its fields at once than the agent can store in one step; nothing travels from it or to it",
	})
}
