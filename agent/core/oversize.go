package core

import "github.com/entente-sync/entente/crdt"

// codeRecordOversize is the code of the hold of a record whose changes no transaction takes.
const codeRecordOversize = "record.oversize"

// OversizeFallback returns the event that takes the place of one whose step alone was too much for a
// transaction, so that one record waits and not all; nil if there is none.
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
			e.Record = nil // it is read by itself
			return e
		}
	}
	return nil
}

// holdOversize holds a record until it is read for another reason, and fits.
func (s *step) holdOversize(e *ReadFailed, id crdt.RecordID, linked bool) error {
	if !linked {
		id = s.recordID(e.System, e.Key)
	}
	if h, _, err := s.loadHold(e.System, id, ""); err != nil || h.Code == BrakeRestored.Code() {
		return err // that hold stays, with a person's word on it
	}
	return s.openHold(Hold{
		System: e.System, Record: id, Key: e.Key, Code: codeRecordOversize, Outgoing: true,
		Message: "more changed in its fields at once than the agent can store in one step; nothing travels from it or to it",
	})
}
