// Package pipeline takes a record through the stages. It is the only way from the store to the rules and back: load.go and its
// siblings load the facts before a stage, and apply.go applies the actions that the stage returns. Start reading at syncRecord.
//
// The package owns the tables FileSums, FetchedFiles and Commands. A command's row stays when its task is done, so that deleting the
// answer does not run it again; package agent/driver/notes runs the tasks.
//
// Within agent, it may import store/..., effect, entries, erasure, event, fields, intents, lifecycle, links, model, notemark, plan, record,
// refs, stages, txn and waits.
package pipeline

import (
	"cmp"
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// syncRecord takes one read through the five stages. A stage that leaves the record without a link is the last.
func syncRecord(r *run) {
	if r.Shadow == nil && !r.stage(loadLocal, identify) {
		return
	}
	if !r.stage(loadLinked, stages.Confirm) || r.Mode == plan.Ignored {
		return
	}
	if !r.stage(loadChanges, stages.Capture) || r.Mode != plan.Synced {
		return
	}
	if r.stage(loadDeletion, stages.Resolve) {
		r.stage(loadForeignKeys, stages.Write)
	}
}

// A run is the way of one record through some stages.
type run struct {
	*plan.Planner
	t    *txn.Txn
	read *connectors.Record // as the system returned it, or nil
	// linkedKey and entriesKey are the local keys for which the facts of a linked record and of its entries were loaded.
	linkedKey, entriesKey connectors.Key
	loadedEntries         map[crdt.RecordID]bool
	stale                 []crdt.RecordID // the records whose facts the last stage has changed
	err                   error           // the first; no stage runs after it
}

// newRun begins the run of the record id in a system. Call end after its last stage.
func newRun(t *txn.Txn, system string, id crdt.RecordID) *run {
	r := &run{Planner: t.Planner, t: t}
	if t.Planner = nil; r.Planner == nil {
		r.Planner = &plan.Planner{Env: &t.Env, Context: new(plan.Context)}
	}
	before := r.Before[:0]
	*r.Context = plan.Context{}
	r.System, r.Sys, r.Pact, r.Before = system, t.Config.Systems[system], t.PactOf(system), before
	r.restart(id)
	return r
}

// restart forgets all but the context.
func (r *run) restart(id crdt.RecordID) {
	*r = run{Planner: r.Planner, t: r.t, read: r.Rec}
	r.Reset(id)
	r.DryRun, r.Preview = txn.IsDryRun(r.t), r.t.IsPreview()
}

// end releases the planner, and returns the first error.
func (r *run) end() error {
	r.t.Planner = r.Planner
	return r.err
}

// check keeps the first error.
func (r *run) check(err error) {
	if r.err == nil {
		r.err = err
	}
}

// stage loads facts, runs the rules, and applies their actions. It reports whether the record is linked then.
func (r *run) stage(load func(*run), rules func(*plan.Planner)) (linked bool) {
	if r.inspect(load, rules); r.err != nil {
		return false
	}
	if r.err = apply(r); errors.Is(r.err, plan.ErrFact) {
		r.err = holdForBug(r, r.err)
		return false
	}
	return r.err == nil && r.Shadow != nil
}

// inspect is stage without applying the actions.
func (r *run) inspect(load func(*run), rules func(*plan.Planner)) {
	if r.err != nil {
		return
	}
	for _, id := range slices.Compact(r.stale) {
		reload(r, id)
	}
	r.stale = r.stale[:0]
	loadSystem(r)
	if load(r); r.err == nil {
		rules(r.Planner)
	}
}

// identify is [stages.Identify], and leaves a shadow in the planner only if the record is linked then.
func identify(p *plan.Planner) {
	if !stages.Identify(p) {
		p.Shadow = nil
	} else if p.Shadow == nil { // an action makes the link
		p.Shadow = &shadow.Record{ID: p.ID}
	}
}

// NewContext returns the context for a read of a record, without its shadow.
func NewContext(t *txn.Txn, system string, rec *connectors.Record, read plan.ReadInfo) *plan.Context {
	rc := record.NewContext(t, system)
	setRead(t, rc, rec, read)
	return rc
}

func setRead(t *txn.Txn, rc *plan.Context, rec *connectors.Record, read plan.ReadInfo) {
	rec = plan.SeparateNotes(notemark.ReleaseMarked(rec, rc.Sys.CommentMark), rc.Sys.Addressees)
	rc.Sys.Binding = model.ForRecord(rc.Sys.Binding, rec)
	rc.Rec, rc.ReadInfo = rc.Sys.Binding.WithNumberAndURL(rec), read
	t.Fail(record.LoadOrigin(t, rc))
	following, _, err := refs.FollowingOf(t, rc.System, rec.Fields)
	t.Fail(err)
	rc.FollowsParent = following.IsShared && !rec.Restricted
}

// IngestRecord processes a record that was read from a system, whether linked or not.
func IngestRecord(t *txn.Txn, system string, rec *connectors.Record, read plan.ReadInfo) error {
	r := newRun(t, system, crdt.RecordID{})
	setRead(t, r.Context, rec, read)
	t.Fail(record.ForgetReplacedValues(t, r.Context))
	return ingest(r)
}

// ingest syncs the read of r, and ends r. If the record is linked to r.ID, that saves the lookup of the link.
func ingest(r *run) (err error) {
	t, rc, id := r.t, r.Context, r.ID
	if rc.Shadow = nil; !id.IsZero() {
		if rc.Shadow, err = t.LoadShadow(rc.System, id); err != nil {
			return err
		}
	}
	if rc.Shadow == nil || rc.Shadow.Key != rc.Rec.Key {
		var linked bool
		id, linked, err = t.RecordByKey(rc.System, rc.Rec.Key)
		if rc.Shadow = nil; err == nil && linked {
			rc.Shadow, err = t.LoadShadow(rc.System, id)
		}
	}
	if err != nil {
		return err
	}
	system := r.SystemFacts
	r.restart(id)
	r.SystemFacts = system
	syncRecord(r)
	if r.err == nil {
		r.check(refs.FollowParents(t, rc.System, rc.Rec))
	}
	return r.end()
}

// WriteFromShadow returns the result of [stages.WriteFromShadow] for the record id, if that is linked to key.
func WriteFromShadow(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) (started bool, err error) {
	err = Run(t, system, id, func(p *plan.Planner) { started = p.Shadow != nil && p.Shadow.Key == key && stages.WriteFromShadow(p) })
	return started, err
}

// Run applies the actions of a rule for a shared record that was not read. The rule has the facts about the record and its link, if any.
// It does not run if the system has no active pact.
func Run(t *txn.Txn, system string, id crdt.RecordID, rule func(*plan.Planner)) error {
	return runStage(newRun(t, system, id), loadLink, rule)
}

// RunWithEntries is like Run, and adds the facts about the record's entries. An unlinked record gets an empty shadow.
func RunWithEntries(t *txn.Txn, system string, id crdt.RecordID, rule func(*plan.Planner)) error {
	return runStage(newRun(t, system, id), func(r *run) {
		loadLink(r)
		r.Shadow = cmp.Or(r.Shadow, &shadow.Record{ID: id})
		loadEntries(r)
	}, rule)
}

// RunForEntry is like RunWithEntries for one entry.
func RunForEntry(t *txn.Txn, system string, id, child crdt.RecordID, rule func(*plan.Planner)) error {
	return runStage(newRun(t, system, id), func(r *run) {
		loadLink(r)
		r.Shadow = cmp.Or(r.Shadow, &shadow.Record{ID: id})
		loadEntryLinks(r)
		loadEntry(r, child)
	}, rule)
}

// RunCreate is like Run for a rule that may create the record. attempts counts earlier failures.
func RunCreate(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, rule func(*plan.Planner)) error {
	r := runOfKey(t, system, id, "")
	r.Attempts = attempts
	return runStage(r, loadShared, rule)
}

// runStage runs the only stage of r.
func runStage(r *run, load func(*run), rule func(*plan.Planner)) error {
	if r.Pact != nil {
		r.stage(load, rule)
	}
	return r.end()
}

// Inspect calls a rule with the facts about the read in rc, and discards its actions.
func Inspect(t *txn.Txn, rc plan.Context, rule func(*plan.Planner)) error {
	r := newRun(t, rc.System, crdt.RecordID{})
	*r.Context, r.read = rc, rc.Rec // r is not ended, because the next run would reuse memory of rc
	if rc.Shadow == nil {
		r.inspect(loadSelection, rule)
	} else {
		r.ID = rc.Shadow.ID
		r.inspect(loadLinked, rule)
	}
	_, _, err := r.Finish()
	return cmp.Or(r.err, err)
}
