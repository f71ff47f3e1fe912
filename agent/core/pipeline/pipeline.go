// Package pipeline takes a record through the stages. It is the only way from the store to the rules and back. The files load*.go
// load the facts before a stage, and apply.go applies the actions that the stage has planned. Start reading at syncRecord.
//
// The package owns the tables FileSums, FetchedFiles and Commands. A command is a note such as /link that staff have written in a
// ticket. This package stores commands, and package agent/driver/notes runs and answers them. A command's row stays afterward, so
// that the command does not run again if somebody deletes the answer.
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
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// syncRecord takes one read through the five stages. link describes the link that a create has just made, and is otherwise zero.
// syncRecord stops after any stage that leaves the record without a link.
func syncRecord(r *run, link stages.NewLink) {
	if r.Shadow == nil {
		if link = identify(r); !r.isLinked() {
			return
		}
	}
	confirmed := runStage(r, stages.Confirm, loadConfirm(r, link))
	// Confirm answers Ignored if no later stage may run for this read.
	if !r.isLinked() || confirmed.Mode == stages.Ignored {
		return
	}
	r.View = confirmed.View // the later stages and their loaders see the record as Confirm has prepared it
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
	// linkedKey and entriesKey are the local keys for which loadLink and loadEntryLinks have loaded their facts. The facts are
	// loaded again if the link gets another key.
	linkedKey, entriesKey connectors.Key
	loadedEntries         map[crdt.RecordID]bool // the entries whose facts are loaded
	stale                 []crdt.RecordID        // the records whose facts the last stage has changed

	// arrivedMillis is since when the table has had a row that is now deleted. Capture replaces that time in the shadow.
	arrivedMillis int64
	// keyChanged is true if that row has only got another primary key, so that its table has not lost it.
	keyChanged bool

	// held is true if a stage has asked for a fact that was not loaded. Its actions were discarded, and the record is held.
	held bool
	// err is the first error. No stage runs after it.
	err error
}

// newRun begins the run of the record id in a system.
func newRun(t *txn.Txn, system string, id crdt.RecordID) *run {
	return runIn(t, record.NewContext(t, system), id)
}

// runIn begins the run of the record id in the context rc.
func runIn(t *txn.Txn, rc *plan.Context, id crdt.RecordID) *run {
	facts := plan.Facts{ID: id, DryRun: txn.IsDryRun(t), Preview: t.IsPreview()}
	r := &run{Planner: &plan.Planner{Env: &t.Env, Context: rc, Facts: facts}, t: t, read: rc.Rec}
	r.fields.EntryLinks = &r.entries.Links
	return r
}

// check stores err as the run's error, unless the run has an error already.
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

// runRule is runStage for a rule that has no result. If the rule has asked for a fact that was not loaded, runRule holds the
// record instead of applying the actions.
func runRule[In any](r *run, rule func(In), in In) {
	if r.err != nil {
		return
	}
	if r.err = apply(r, func() { rule(in) }); errors.Is(r.err, plan.ErrFact) {
		r.held, r.err = true, holdForBug(r, r.err)
	}
}

// identify runs the Identify stage. If the stage links the record, the run continues with the ID and the shadow of that link.
func identify(r *run) (link stages.NewLink) {
	runRule(r, func(in *stages.IdentifyInput) {
		link = stages.Identify(in)
		// Most actions are applied to r.ID, so it must name the linked record before they are applied.
		r.ID = cmp.Or(link.ID, r.ID)
	}, loadIdentify(r))
	if !link.ID.IsZero() {
		r.Shadow = get(r.t.LoadShadow(r.System, link.ID))(r)
	}
	return link
}

// NewContext returns the context for a read of a record, without its shadow.
func NewContext(t *txn.Txn, system string, rec *connectors.Record, read plan.ReadInfo) *plan.Context {
	rc := record.NewContext(t, system)
	setRead(t, rc, rec, read)
	return rc
}

// setRead puts a read into rc, in the form in which the rules expect it. It moves the agent's notes and the staff's commands out of
// the comments, because those never sync. An internal note that begins with the word CommentMark, by which staff address the other
// side, becomes an ordinary comment. It adapts the binding to the record. It also loads what other syncs have written to the
// record, and whether a shared parent brings the record into scope.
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
	// The agent remembers which values other syncs have written to the record. A value that a user has replaced since is forgotten.
	t.Fail(record.ForgetReplacedValues(t, r.Context))
	return ingest(r, stages.NewLink{})
}

// ingest syncs the read in the context of r. It begins a new run, so that the facts about the record are fresh. r.ID may be zero.
// If it is the ID that the record is linked to, ingest saves the lookup by local key. link is as for syncRecord.
func ingest(r *run, link stages.NewLink) (err error) {
	t, rc, id := r.t, r.Context, r.ID
	// The record's pair key may show that a restore has lost a change of its link.
	handLink, ready, err := links.RestorePair(t, rc.System, rc.Rec)
	if err != nil {
		return err
	}
	if !ready {
		return waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	if rc.Shadow = nil; !id.IsZero() {
		if rc.Shadow, err = t.LoadShadow(rc.System, id); err != nil {
			return err
		}
	}
	// The ID is zero, or is not linked to this local record, so the link is looked up by the local key.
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
	// The facts about the system are still valid, and are carried over to the new run.
	system := r.SystemFacts
	r = runIn(t, rc, id)
	r.SystemFacts, r.HandLink = system, handLink
	if syncRecord(r, link); r.err != nil {
		return r.err
	}
	if r.isLinked() {
		if err := links.NotePair(t, rc.System, rc.Rec, r.Shadow); err != nil {
			return err
		}
	}
	// If subtasks follow their parent into and out of scope, this read may have to queue the record's subtasks.
	return refs.FollowParents(t, rc.System, rc.Rec)
}

// WriteFromShadow tries to update the shared record id's local record without reading it; see [stages.WriteFromShadow]. started
// is false if the record needs a read first, or is not linked to key.
func WriteFromShadow(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) (started bool, err error) {
	err = Run(t, system, id, func(p *plan.FieldPlanner) {
		started = p.Shadow != nil && p.Shadow.Key == key && stages.WriteFromShadow(p)
	})
	return started, err
}

// Run calls a rule for the shared record id without a read, and applies the rule's actions. The rule gets the facts about the
// record, and about its link if it has a link. The rule is not called if the system has no active pact.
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

// runEntryRule calls load to load the facts about entries, and then runs the rule.
func runEntryRule(r *run, load func(*run), rule func(*entries.Planner)) error {
	if r.Pact == nil {
		return nil
	}
	p := r.beginStage(nil)
	loadLink(r)
	// The rules for entries need a shadow, so an unlinked record gets an empty shadow.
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

// InspectUnlinked is like InspectLinked for a record without a link. Of [plan.LocalFacts], the rule gets only Excluded, Selected
// and Awaited.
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
	_, _, err := r.Plan(func() { rule(in) })
	return err
}
