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

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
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

// syncRecord takes one read through the five stages. link is the link that a create has just made, if any. A stage that leaves the
// record without a link is the last.
func syncRecord(r *run, link stages.NewLink) {
	if r.Shadow == nil {
		if link = runStage(r, identify, loadIdentify(r)); !r.isLinked() {
			return
		}
	}
	confirmed := runStage(r, stages.Confirm, loadConfirm(r, link))
	if !r.isLinked() || confirmed.Mode == stages.Ignored {
		return
	}
	captured := runStage(r, stages.Capture, loadCapture(r, &confirmed, link.Existing))
	if !r.isLinked() || !captured.Continues {
		return
	}
	writable := runStage(r, stages.Resolve, loadResolve(r, &confirmed, &captured))
	if r.isLinked() {
		runRule(r, stages.Write, loadWrite(r, &confirmed, &captured, writable))
	}
}

// A run is the way of one record through some stages. It keeps the facts that several stages read, so that they are loaded once.
type run struct {
	*plan.Planner
	t    *txn.Txn
	read *connectors.Record // the record as the system returned it, or nil

	fields  plan.FieldFacts
	entries plan.EntryFacts
	// linkedKey and entriesKey are the local keys for which the facts of a linked record and of its entries were loaded.
	linkedKey, entriesKey connectors.Key
	loadedEntries         map[crdt.RecordID]bool
	stale                 []crdt.RecordID // the records whose facts the last stage has changed

	held bool  // a stage had a bug, and its record is held
	err  error // the first error; no stage runs after it
}

// newRun begins the run of the record id in a system.
func newRun(t *txn.Txn, system string, id crdt.RecordID) *run {
	return runIn(t, &plan.Context{System: system, Sys: t.Config.Systems[system], Pact: t.PactOf(system)}, id)
}

// runIn begins the run of the record id in the context rc.
func runIn(t *txn.Txn, rc *plan.Context, id crdt.RecordID) *run {
	facts := plan.Facts{ID: id, DryRun: txn.IsDryRun(t), Preview: t.IsPreview()}
	r := &run{Planner: &plan.Planner{Env: &t.Env, Context: rc, Facts: facts}, t: t, read: rc.Rec}
	r.fields.EntryLinks = &r.entries.Links
	return r
}

// check keeps the first error.
func (r *run) check(err error) {
	if r.err == nil {
		r.err = err
	}
}

// isLinked reports whether the last stage has succeeded, and has left the record with a link.
func (r *run) isLinked() bool { return r.err == nil && !r.held && r.Shadow != nil }

// beginStage brings the facts that all stages read up to date, and returns the planners for the next stage. confirmed is the result of
// [stages.Confirm], or nil before that stage.
func (r *run) beginStage(confirmed *stages.Confirmed) *stages.Planners {
	for _, id := range slices.Compact(r.stale) {
		reload(r, id)
	}
	r.stale = nil
	loadSystem(r)
	if confirmed == nil {
		confirmed = &stages.Confirmed{}
	}
	return stages.NewPlanners(r.Planner, &r.fields, &r.entries, confirmed)
}

// runStage calls a stage with its input, applies the stage's actions, and returns its result. It does nothing if loading the input
// has failed.
func runStage[In, Out any](r *run, stage func(In) Out, in In) (out Out) {
	runRule(r, func(in In) { out = stage(in) }, in)
	return out
}

// runRule is runStage for a rule that has no result.
func runRule[In any](r *run, rule func(In), in In) {
	if r.err != nil {
		return
	}
	rule(in)
	if r.err = apply(r); errors.Is(r.err, plan.ErrFact) {
		r.held, r.err = true, holdForBug(r, r.err)
	}
}

// identify is [stages.Identify], and leaves a shadow in the planner only if the record is linked then.
func identify(p *stages.IdentifyInput) stages.NewLink {
	link := stages.Identify(p)
	if !link.Linked {
		p.Shadow = nil
	} else if p.Shadow == nil { // an action makes the link
		p.Shadow = &shadow.Record{ID: p.ID}
	}
	return link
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
	return ingest(r, stages.NewLink{})
}

// ingest syncs the read in the context of r, with fresh facts. If the record is linked to r.ID, that saves the lookup of the link.
// link is as for syncRecord.
func ingest(r *run, link stages.NewLink) (err error) {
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
	r = runIn(t, rc, id)
	r.SystemFacts = system
	if syncRecord(r, link); r.err != nil {
		return r.err
	}
	return refs.FollowParents(t, rc.System, rc.Rec)
}

// WriteFromShadow returns the result of [stages.WriteFromShadow] for the record id, if that is linked to key.
func WriteFromShadow(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) (started bool, err error) {
	err = Run(t, system, id, func(p *plan.FieldPlanner) {
		started = p.Shadow != nil && p.Shadow.Key == key && stages.WriteFromShadow(p)
	})
	return started, err
}

// Run applies the actions of a rule for a shared record that was not read. The rule has the facts about the record and its link, if any.
// It does not run if the system has no active pact.
func Run(t *txn.Txn, system string, id crdt.RecordID, rule func(*plan.FieldPlanner)) error {
	r := newRun(t, system, id)
	if r.Pact == nil {
		return nil
	}
	p := r.beginStage(nil)
	loadLink(r)
	runRule(r, rule, p.Fields)
	return r.err
}

// RunWithEntries is like Run for a rule about the record's entries. An unlinked record gets an empty shadow.
func RunWithEntries(t *txn.Txn, system string, id crdt.RecordID, rule func(*entries.Planner)) error {
	return runEntryRule(newRun(t, system, id), loadEntries, rule)
}

// RunForEntry is like RunWithEntries, but loads only the entry child.
func RunForEntry(t *txn.Txn, system string, id, child crdt.RecordID, rule func(*entries.Planner)) error {
	return runEntryRule(newRun(t, system, id), func(r *run) {
		loadEntryLinks(r)
		loadEntry(r, child)
	}, rule)
}

func runEntryRule(r *run, load func(*run), rule func(*entries.Planner)) error {
	if r.Pact == nil {
		return nil
	}
	p := r.beginStage(nil)
	loadLink(r)
	r.Shadow = cmp.Or(r.Shadow, &shadow.Record{ID: r.ID})
	load(r)
	runRule(r, rule, p.Entries)
	return r.err
}

// RunCreate is like Run for a rule that may create the record. attempts counts earlier failures.
func RunCreate(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, rule func(*lifecycle.CreateInput)) error {
	r := runOfKey(t, system, id, "")
	if r.Pact == nil {
		return nil
	}
	r.Attempts = attempts
	p := r.beginStage(nil)
	runRule(r, rule, &lifecycle.CreateInput{Planner: r.Planner, Fields: p.Fields, Shared: loadShared(r, p)})
	return r.err
}

// InspectLinked calls a rule with the facts about the read of a linked record in rc, and discards the rule's actions.
func InspectLinked(t *txn.Txn, rc plan.Context, rule func(*stages.Planners)) error {
	r := runIn(t, &rc, rc.Shadow.ID)
	return inspect(r, rule, loadConfirm(r, stages.NewLink{}).Planners)
}

// InspectUnlinked is like InspectLinked for a record without a link. Of its local facts, the rule gets only the requests to share or
// exclude it.
func InspectUnlinked(t *txn.Txn, rc plan.Context, rule func(*stages.IdentifyInput)) error {
	r := runIn(t, &rc, crdt.RecordID{})
	in := &stages.IdentifyInput{Planners: r.beginStage(nil)}
	loadSelection(r, &in.Local)
	return inspect(r, rule, in)
}

// inspect is runRule without applying the actions.
func inspect[In any](r *run, rule func(In), in In) error {
	if r.err != nil {
		return r.err
	}
	rule(in)
	_, _, err := r.Finish()
	return err
}
