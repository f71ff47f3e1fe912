package creates

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// duplicate is a local record that a late create made although the retry had succeeded. It
// is never linked or exported.
type duplicate struct {
	// Create is the write that made it.
	Create *intents.Intent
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
		return &duplicate{Create: intents.Decode(d, m.Create), CreatedMillis: m.CreatedMillis, Deleted: m.Deleted}
	})

// Mismatches counts the fields of a create that the record did not start with, ignoring
// differences that a system's normalization can cause.
func Mismatches(rc *record.Context, create *intents.Intent) (n int) {
	for f, w := range create.Fields {
		if f.IsPart() {
			continue // systems spell the elements of sets in their own way
		}
		locals := slices.Collect(maps.Keys(w.Writes))
		observed, complete := model.TupleOf(rc.Rec.Fields, locals)
		if !complete || !fields.Equivalent(rc, f, model.InitialValues(rc.Rec.History, locals, observed), w.Writes) {
			n++
		}
	}
	return n
}

// ClosestCreate returns the first of the creates among writes that has the fewest
// mismatches with the record, or nil if there is no create.
func ClosestCreate(rc *record.Context, writes []*intents.Intent) (closest *intents.Intent) {
	for _, in := range writes {
		if in.Kind == connectors.WriteCreate && (closest == nil || Mismatches(rc, in) < Mismatches(rc, closest)) {
			closest = in
		}
	}
	return closest
}

// unconfirmedCreates returns the unconfirmed creates that may have made an unlinked record.
func unconfirmedCreates(t *txn.Txn, rc *record.Context) (creates []*intents.Intent, err error) {
	if !rc.Rec.CreatedBy.Self {
		return nil, nil
	}
	if !rc.Sys.Capabilities.Correlation {
		creates, err = intents.AllUnconfirmed(t, rc.System)
	} else if id, invalid := crdt.ParseRecordID(rc.Rec.Correlation); invalid == nil {
		creates, err = intents.UnconfirmedWrites(t, rc.System, id)
	}
	return slices.DeleteFunc(creates, func(in *intents.Intent) bool { return in.Kind != connectors.WriteCreate }), err
}

// MatchLateCreate looks for an unconfirmed create that made an unlinked record. open is the
// open create that may have made it, or nil. The result is the open create to link the record
// to, or nil; done means that the record needs nothing else in this step.
func MatchLateCreate(t *txn.Txn, rc *record.Context, open *intents.Intent) (own *intents.Intent, done bool, err error) {
	creates, err := unconfirmedCreates(t, rc)
	if err != nil {
		return nil, false, err
	}
	late := ClosestCreate(rc, creates)
	switch {
	case late == nil, open != nil && (open.Record == late.Record || Mismatches(rc, open) <= Mismatches(rc, late)):
		return open, false, nil
	case !rc.Sys.Capabilities.Correlation && Mismatches(rc, late) > 0:
		return nil, false, nil // HoldPossibleDuplicate keeps it here
	}
	sh, err := t.LoadShadow(rc.System, late.Record)
	if err != nil {
		return nil, false, err
	}
	link, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: late.Record, Field: crdt.LinkField(t.Config.Site, rc.System)})
	if err != nil {
		return nil, false, err
	}
	retry, err := intents.Load(t, rc.System, late.Record)
	if err != nil {
		return nil, false, err
	}
	switch {
	case sh == nil && retry != nil && retry.AwaitsDriver():
		return nil, true, queue.EnqueueAt(t, rc.System, queue.KeyItem(rc.Rec.Key), t.Now+t.Config.MinRetryDelay().Milliseconds())
	case sh == nil && retry != nil:
		return retry, false, nil
	case sh != nil && sh.Created == model.Millis(rc.Rec.Created) && len(rc.Pact.Key) > 0:
		return nil, false, nil // the linked record itself, moved to another key
	}
	if err := record.DropUnconfirmed(t, rc, late); err != nil {
		return nil, false, err
	}
	if sh == nil && link.IsZero() { // no retry has succeeded
		return late, false, intents.Add(t, rc.System, late)
	}
	d := &duplicate{Create: late, CreatedMillis: model.Millis(rc.Rec.Created)}
	if err := duplicates.At(rc.System, string(rc.Rec.Key)).Put(t.Tx, d); err != nil {
		return nil, false, err
	}
	record.ReportLateWrite(t, rc, late.Record, "", "a late create made the duplicate "+string(rc.Rec.Key))
	return nil, true, removeDuplicate(t, rc, d)
}

// SwapLateCreate handles a record that was linked to the open create in, but that an earlier
// attempt with other values made. The two attempts exchange their fields.
func SwapLateCreate(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	late := ClosestCreate(rc, append([]*intents.Intent{in}, rc.Unconfirmed...))
	if late == in || in.Receipt.Key != "" {
		return nil
	}
	in.Fields, late.Fields, late.SinceMillis = late.Fields, in.Fields, t.Now
	return intents.SaveUnconfirmed(t, rc.System, late)
}

// HandleKnownDuplicate handles an unlinked record that is a known duplicate, and reports whether it is one.
func HandleKnownDuplicate(t *txn.Txn, rc *record.Context) (bool, error) {
	d, err := duplicates.At(rc.System, string(rc.Rec.Key)).Load(t.Tx)
	switch {
	case err != nil:
		return false, err
	case d == nil:
		return false, nil
	case rc.Rec.Deleted:
		return true, holds.Close(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), "")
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
	return true, holds.Close(t, system, t.RecordID(system, key), "")
}

// removeDuplicate deletes a duplicate record, or opens a hold if that is impossible or could
// destroy a user's work.
func removeDuplicate(t *txn.Txn, rc *record.Context, d *duplicate) error {
	id := t.RecordID(rc.System, rc.Rec.Key)
	if in, err := intents.Load(t, rc.System, id); err != nil || in != nil {
		return err
	}
	if _, held, err := holds.Load(t, rc.System, id, ""); err != nil || held {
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
	case sh == nil || sh.State().IsDetached() || sh.Created == d.CreatedMillis:
		reason = "it may be the only copy here"
	case editedByUser(rc, d.Create):
		reason = "a user has worked on it"
	}
	if reason != "" {
		return children.HoldDuplicate(t, rc.System, id, rc.Rec.Key, "record", reason)
	}
	w := connectors.Write{Kind: connectors.WriteDelete, Key: rc.Rec.Key}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	return intents.StartWrite(t, rc.System, &intents.Intent{Kind: w.Kind, Record: id, Key: w.Key, Revision: rc.Rec.Revision}, w)
}

// editedByUser reports whether a record has content that neither create nor an automation put there.
func editedByUser(rc *record.Context, create *intents.Intent) bool {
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
	return rc.Rec.Updated.After(rc.Rec.Created) && (Mismatches(rc, create) > 0 || len(rc.Rec.History) == 0)
}

// HandleDuplicateDeleted handles the result of a write that removeDuplicate started.
func HandleDuplicateDeleted(t *txn.Txn, e event.Written, in *intents.Intent) error {
	if err := errors.Join(intents.Delete(t, e.System, in), queue.InvalidateRead(t, e.System, in.Key)); err != nil {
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
		return children.HoldDuplicate(t, e.System, in.Record, in.Key, "record", "the system refused the delete: "+e.Fault.Message)
	}
	return queue.RetryLater(t, e.System, queue.KeyItem(in.Key), in.Attempts, e.Fault.RetryAfter)
}

// HoldPossibleDuplicate keeps a new record of the agent's account from being exported if a
// create of the agent may have made it. id is the record's id for holds.
func HoldPossibleDuplicate(t *txn.Txn, rc *record.Context, id crdt.RecordID) (held bool, err error) {
	if !rc.Rec.CreatedBy.Self {
		return false, nil
	}
	creates, err := unconfirmedCreates(t, rc)
	if err != nil {
		return false, err
	}
	suspect := slices.ContainsFunc(creates, func(in *intents.Intent) bool { return !record.UnconfirmedExpired(t, rc, in) })
	if !rc.Sys.Capabilities.Correlation {
		open, err := intents.List(t.Tx, rc.System)
		if err != nil {
			return false, err
		}
		suspect = suspect || slices.ContainsFunc(open, func(in *intents.Intent) bool { return in.Kind == connectors.WriteCreate && in.Ambiguous() })
	} else if named, invalid := crdt.ParseRecordID(rc.Rec.Correlation); invalid == nil {
		sh, err := t.LoadShadow(rc.System, named)
		if err != nil {
			return false, err
		}
		suspect = sh != nil && sh.Created != model.Millis(rc.Rec.Created) // a moved record keeps its time
	}
	return brakes.HoldUnrecognized(t, holds.Hold{
		System: rc.System, Record: id, Key: rc.Rec.Key, Number: rc.Rec.Number,
		Message: "the agent's account created this record, and it may duplicate one that is synced already; it is not exported",
	}, suspect)
}
