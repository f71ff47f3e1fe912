package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// duplicate is a local record that a late create made although the retry had succeeded. It is never
// linked or shared.
type duplicate struct {
	// Create is the write that made it.
	Create *plan.Intent
	// CreatedMillis distinguishes it from a later record with the same key.
	CreatedMillis int64
	// Deleted is set once the agent has deleted it. It is not deleted a second time.
	Deleted bool
}

var duplicates = table.Convert(table.Duplicates,
	func(d *duplicate) *agentv1.Duplicate {
		return &agentv1.Duplicate{Create: intents.Encode(d.Create), CreatedMillis: d.CreatedMillis, Deleted: d.Deleted}
	},
	func(d *table.Decoder, m *agentv1.Duplicate) *duplicate {
		if m.Create == nil {
			d.Fail("a duplicate without its write")
			return nil
		}
		return &duplicate{Create: intents.Decode(d, m.Create), CreatedMillis: m.CreatedMillis, Deleted: m.Deleted}
	})

// HandleKnownDuplicate handles an unlinked record that is a known duplicate, and reports whether it is one.
func HandleKnownDuplicate(t *txn.Txn, rc *record.Context) (bool, error) {
	d, err := duplicates.At(rc.System, string(rc.Rec.Key)).Load(t.Tx)
	switch {
	case err != nil:
		return false, err
	case d == nil:
		return false, nil
	case rc.Rec.Deleted:
		return true, waits.CloseHold(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), "")
	case d.CreatedMillis != model.Millis(rc.Rec.Created):
		return false, duplicates.At(rc.System, string(rc.Rec.Key)).Delete(t.Tx)
	}
	return true, removeDuplicate(t, rc, d)
}

// CloseDuplicateHold closes the hold of a duplicate that a read did not find, and reports whether key is one.
func CloseDuplicateHold(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	d, err := duplicates.At(system, string(key)).Load(t.Tx)
	if err != nil || d == nil {
		return false, err
	}
	return true, waits.CloseHold(t, system, t.RecordID(system, key), "")
}

// removeDuplicate deletes a duplicate record, or opens a hold if that is impossible or could
// destroy a user's work.
func removeDuplicate(t *txn.Txn, rc *record.Context, d *duplicate) error {
	id := t.RecordID(rc.System, rc.Rec.Key)
	if in, err := intents.Load(t, rc.System, id); err != nil || in != nil {
		return err
	}
	if _, held, err := waits.LoadHold(t, rc.System, id, ""); err != nil || held {
		return err
	}
	sh, err := t.LoadShadow(rc.System, d.Create.Record)
	if err != nil {
		return err
	}
	reason := ""
	switch {
	case !rc.Sys.Capabilities.Deletes:
		reason = "the connector cannot delete records"
	case d.Deleted:
		reason = "it is still there after the agent deleted it"
	case sh == nil || sh.State().IsDetached() || sh.Created == d.CreatedMillis && mayHaveMoved(rc.Rec):
		reason = "it may be the only copy here"
	case editedByUser(rc, d.Create):
		reason = "a user has worked on it"
	}
	if reason != "" {
		return entries.HoldDuplicate(t, rc.System, id, rc.Rec.Key, "record", reason)
	}
	w := connectors.Write{Kind: connectors.WriteDelete, Key: rc.Rec.Key}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	return intents.StartWrite(t, rc.System, rc.Attempts, &plan.Intent{Kind: w.Kind, Record: id, Key: w.Key, Revision: rc.Rec.Revision}, w)
}

// mayHaveMoved reports whether rec may have had another key. A move keeps the time of the create, but counts as an update.
func mayHaveMoved(rec *connectors.Record) bool {
	return rec.Created.IsZero() || !rec.Updated.Equal(rec.Created)
}

// editedByUser reports whether a record has content that neither create nor an automation put there.
func editedByUser(rc *record.Context, create *plan.Intent) bool {
	user := func(a connectors.Actor) bool { return !a.Self && !a.Automation }
	for _, entries := range rc.Rec.Children {
		if slices.ContainsFunc(entries, func(e connectors.Entry) bool { return user(e.Author) }) {
			return true
		}
	}
	if slices.ContainsFunc(rc.Rec.History, func(c connectors.Change) bool { return user(c.Actor) }) {
		return true
	}
	if c := &rc.Sys.Capabilities; c.History && c.HistoryFields == nil {
		return false
	}
	return rc.Rec.Updated.After(rc.Rec.Created) && (mismatches(rc, create) > 0 || len(rc.Rec.History) == 0)
}

// HandleDuplicateDeleted handles the result of a write that removeDuplicate started.
func HandleDuplicateDeleted(t *txn.Txn, e event.Written, in *plan.Intent) error {
	if err := intents.Delete(t, e.System, in); err != nil {
		return err
	}
	if err := waits.InvalidateRead(t, e.System, in.Key); err != nil {
		return err
	}
	if e.Fault == nil {
		d, err := duplicates.At(e.System, string(in.Key)).Load(t.Tx)
		if err != nil || d == nil {
			return err
		}
		d.Deleted = true
		return duplicates.At(e.System, string(in.Key)).Put(t.Tx, d)
	}
	if c := e.Fault.Class; c == connectors.ClassInvalid || c == connectors.ClassDenied {
		return entries.HoldDuplicate(t, e.System, in.Record, in.Key, "record", "the system refused the delete: "+e.Fault.Message)
	}
	return waits.RetryLater(t, e.System, model.KeyItem(in.Key), in.Attempts, e.Fault.RetryAfter)
}

// HoldPossibleDuplicate keeps a new record of the agent's account from being shared if a create of
// the agent may have made it. id is the record's ID for holds.
func HoldPossibleDuplicate(t *txn.Txn, rc *record.Context, id crdt.RecordID) (held bool, err error) {
	if !rc.Rec.CreatedBy.Self {
		return false, nil
	}
	creates, err := unconfirmedCreates(t, rc)
	if err != nil {
		return false, err
	}
	suspect := slices.ContainsFunc(creates, func(in *plan.Intent) bool { return !record.UnconfirmedExpired(t, rc, in) })
	if !rc.Sys.Capabilities.Correlation {
		open, err := intents.List(t.Tx, rc.System)
		if err != nil {
			return false, err
		}
		suspect = suspect || slices.ContainsFunc(open, func(in *plan.Intent) bool { return in.Kind == connectors.WriteCreate && in.Ambiguous() })
	} else if named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation); ok {
		sh, err := t.LoadShadow(rc.System, named)
		if err != nil {
			return false, err
		}
		suspect = sh != nil && sh.Created != model.Millis(rc.Rec.Created) // a moved record keeps its time
	}
	return waits.HoldUnrecognized(t, model.Hold{
		System: rc.System, Record: id, Key: rc.Rec.Key, Number: rc.Rec.Number,
		Message: "the agent's account created this record, and it may duplicate one that is synced already; it is not shared",
	}, suspect)
}
