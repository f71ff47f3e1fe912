package pipeline

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file handles the calls to a system that end without a plain read of a record: a failed read, a write, and the lookup of a
// create. Each exported function loads the facts for the function of the same name in package stages, and applies its actions.
//
// A tombstone here means that the system has listed a local record as deleted.

// ReadFailed runs [stages.ReadFailed]. id is the shared record, or zero if the local record is not linked. work is the state that
// the record's item in the queue had when the read ended.
func ReadFailed(t *txn.Txn, e *event.ReadFailed, id crdt.RecordID, work waits.WorkState) error {
	r := runOfKey(t, e.System, id, e.Key)
	if r.Pact == nil {
		return nil
	}
	p := &stages.CallInput{Planners: r.beginStage(nil)}
	p.Call = loadCall(r, &e.Fault, work)
	if id.IsZero() {
		loadErasedAs(r, e.Key)
		loadHolds(r, r.LocalID())
		p.Call.Copy = loadCopy(r)
	} else if loadLink(r); e.Fault.Class == connectors.ClassNotFound && r.err == nil {
		// A linked record that is not found may live on as an unlinked record with the same natural key, its replacement.
		p.Call.Replacement, r.err = refs.FindReplacement(t, r.System, r.Pact, id)
		p.Call.WholeDeleted = isWholeDeleted(r)
		loadUnsubscribes(r)
	}
	runRule(r, func(p *stages.CallInput) { stages.ReadFailed(p, e) }, p)
	return r.err
}

// WriteEnded runs [stages.WriteEnded] for an open write, the intent in. If the driver has read the record back after the write,
// that read then passes the stages.
func WriteEnded(t *txn.Txn, e *event.Written, in *plan.Intent) error {
	key := in.Key
	if in.Kind == connectors.WriteCreate && e.Fault == nil {
		key = e.Receipt.Key
	}
	var r *run
	// The read-back is used only if it is of the record that was written.
	if e.Record != nil && key != "" && e.Record.Key == key {
		r = newRun(t, e.System, in.Record)
		setRead(t, r.Context, e.Record, plan.ReadInfo{ClockAhead: e.ClockAhead})
		r.read = r.Rec
	} else {
		e.Record, r = nil, runOfKey(t, e.System, in.Record, key)
	}
	out := runStage(r, func(p *stages.CallInput) stages.WriteOutcome { return stages.WriteEnded(p, e) }, loadWriteEnded(r, in, e.Fault))
	if r.err != nil || !out.ReadBack {
		return r.err
	}
	r.Attempts = out.Attempts
	return ingest(r, out.NewLink)
}

// loadWriteEnded loads the facts about a write that has ended, the intent in. fault is nil if the write has succeeded. Most
// successful writes need hardly any facts.
func loadWriteEnded(r *run, in *plan.Intent, fault *model.Fault) *stages.CallInput {
	p := &stages.CallInput{Planners: r.beginStage(nil)}
	switch {
	// These writes need the facts about the record here: a failed write, a delete, and the write of a person's opt-out to an unlinked
	// record.
	case fault != nil || in.Kind == connectors.WriteDelete || in.UnsubscribesUnlinked():
		work, _, err := waits.LoadWork(r.t, r.System, plan.WorkItem(in))
		r.check(err)
		loadLink(r)
		p.Call = loadCall(r, fault, work)
		p.Call.Refusal, p.Call.Copy = loadRefusal(r, in, fault), loadCopy(r)
		if in = r.Record(r.ID).Write; r.err == nil && in.IsEntryWrite() {
			r.Shadow = cmp.Or(r.Shadow, &shadow.Record{ID: r.ID})
			loadEntryLinks(r)
			loadWrittenEntries(r, in)
		}
	case in.Kind == connectors.WriteCreate:
		// Relinks is true if the record's link register is written already, so that the record has had a link here before.
		p.Call.Relinks = !get(txn.DesiredID(r.t, r.KeyOf(r.ID, crdt.LinkField(r.Config.Site, r.System))))(r).IsZero()
	}
	p.Call.Write = in
	return p
}

// Found runs [stages.Found] for the result of looking up an open create, the intent in.
func Found(t *txn.Txn, e *event.Found, in *plan.Intent) error {
	r := runOfKey(t, e.System, in.Record, "")
	if r.Pact == nil {
		return nil
	}
	r.Attempts = in.Attempts
	p := &stages.CallInput{Planners: r.beginStage(nil)}
	// The holds of the zero ID have the last failed search for the fields that make the system refuse a create.
	loadHolds(r, crdt.RecordID{})
	var shared *plan.SharedFacts
	if loadRecord(r, r.ID); e.Fault == nil {
		shared = loadShared(r, p.Planners)
	}
	p.Call.Refusal = loadRefusal(r, in, e.Fault)
	for _, key := range e.Keys {
		id, _ := loadByKey(r, key)
		p.Call.Found = append(p.Call.Found, plan.FoundRecord{
			Key: key, Linked: id, Excluded: get(shadow.IsMarkedUnlinked(t.Tx, r.System, key))(r), Tombstone: get(waits.HasTombstone(t, r.System, key))(r),
		})
	}
	runRule(r, func(p *stages.CallInput) { stages.Found(p, shared, e.Fault) }, p)
	return r.err
}

// runOfKey is newRun for a local record that was not read, so that only its key is known. key is "" if there is no local record
// yet.
func runOfKey(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) *run {
	r := newRun(t, system, id)
	r.Rec = &connectors.Record{Key: key}
	r.read = r.Rec
	return r
}

// loadCall loads the facts about a read or write that has ended. fault may be nil.
func loadCall(r *run, fault *model.Fault, work waits.WorkState) plan.CallFacts {
	// With NotesEnds, the hold of a missing record is quiet while the brake for deletes allows it. That brake also limits how many
	// missing products are taken off sale.
	if fault != nil && fault.Class == connectors.ClassNotFound && (r.Sys.NotesEnds || r.Sys.OffSale != nil) {
		r.Allowed.DeleteOut = r.allowance(model.BrakeDeleteOut)
	}
	t, key := r.t, r.Rec.Key
	call := plan.CallFacts{
		Reading: work.Issued, Requeued: work.Requeue, Attempts: work.Attempts, Cause: work.Cause,
		Tombstone: get(waits.HasTombstone(t, r.System, key))(r), IsTarget: refs.IsTarget(t, r.System),
	}
	call.Duplicate = get(intents.DuplicateRow(r.System, key).Load(t.Tx))(r)
	if fault != nil && fault.MergedInto != "" {
		call.MergedInto, _ = loadByKey(r, fault.MergedInto)
	}
	return call
}

// loadRefusal loads the facts that may explain why a create, the intent in, has failed. The result is zero for any other write, and
// if fault is nil.
func loadRefusal(r *run, in *plan.Intent, fault *model.Fault) (facts plan.RefusedReferences) {
	if in.Kind != connectors.WriteCreate || fault == nil {
		return facts
	}
	// The holds of the zero ID have the last failed search for the fields that make the system refuse a create.
	loadHolds(r, crdt.RecordID{})
	r.check(links.ExplainRefusal(r.t, r.System, in, &facts))
	r.check(refs.ExplainRefusal(r.t, r.System, in, fault.Field, &facts))
	return facts
}
