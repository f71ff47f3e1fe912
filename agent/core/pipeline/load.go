package pipeline

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file loads the facts for the stages of a linked record: loadConfirm, loadCapture, loadResolve and loadWrite each return
// one stage's input. Facts stay in the run from stage to stage, and reload refreshes the facts that actions have changed. A
// loader returns no error. It leaves the first error in the run, and the stage is then skipped.

// get lets a loader use the result of a call that can fail as an expression. get(load())(r) returns the loaded value, and leaves
// the error in r.
func get[T any](v T, err error) func(*run) T {
	return func(r *run) T {
		r.check(err)
		return v
	}
}

// loadSystem loads the facts about the system and the step.
func loadSystem(r *run) {
	t := r.t
	r.NextSeq, r.SpentBytes = get(record.NextSeq(t, r.Pact.Name))(r), t.Spent()
	if r.State != nil {
		// The facts below are loaded once. State is the object that the store caches, so it stays current, and no action changes
		// the other facts.
		return
	}
	r.State, r.Times = get(waits.LoadSystemState(t.Tx, r.System))(r), get(intents.LoadBackfillTimes(t, r.System))(r)
	r.Feed, r.KeyWaits = get(localfeed.GetFeed(t.Tx, r.Pact.Name))(r), get(localfeed.CountKeyWaits(t.Tx, r.Pact.Name))(r)
	if r.Sys.Capabilities.Table {
		// Recovery is the position that a table keeps in its own database.
		r.Recovery = get(record.LoadRecovery(t, r.System))(r)
	}
	// If two agents of this site use the same system name, the agent without links must stop. Only then is the count needed.
	if r.err == nil && r.State.OtherAgent != "" {
		r.LinkCount, _, r.err = shadow.Count(t.Tx, r.System)
	}
	r.Allowed.ChangeOut, r.Allowed.ChangeIn = r.allowance(model.BrakeChangeOut), r.allowance(model.BrakeChangeIn)
	// If the brake lets no edit pass, a statement that has changed most rows may be the cause. MassEdited has its columns.
	if r.Allowed.ChangeOut == 0 {
		r.MassEdited = get(waits.MassEditedFields(t, r.System))(r)
	}
}

// allowance returns the number of changes that a brake still lets pass.
func (r *run) allowance(kind model.BrakeKind) uint64 {
	return get(waits.BrakeRemaining(r.t, r.System, kind))(r)
}

// loadHolds loads the holds and the open write that the store has under an ID, unless they are loaded.
func loadHolds(r *run, id crdt.RecordID) *plan.Record {
	known, added := r.AddRecord(id)
	if added {
		known.Holds, known.Write = get(waits.LoadHolds(r.t.Tx, r.System, id))(r), clone(get(intents.Load(r.t, r.System, id))(r))
	}
	return known
}

// clone returns a copy of an intent, which the rules may change.
func clone(in *plan.Intent) *plan.Intent {
	if in == nil {
		return nil
	}
	own := *in
	own.Fields = own.Fields.Clone()
	return &own
}

// loadRecord loads all facts about a shared record of the system's type, unless they are loaded: its holds, its open and
// unconfirmed writes, its registers and its shadow.
func loadRecord(r *run, id crdt.RecordID) *plan.Record {
	known := loadHolds(r, id)
	if loadRegisters(r, known, r.KeyOf(id, "")) {
		known.Shadow, known.Unconfirmed = get(r.t.LoadShadow(r.System, id))(r), get(intents.UnconfirmedWrites(r.t, r.System, id))(r)
	}
	return known
}

// loadRegisters adds the registers of key's record to known. added is false if known already had the registers for that record
// type.
func loadRegisters(r *run, known *plan.Record, key crdt.Key) (added bool) {
	if slices.ContainsFunc(known.Registers, func(all plan.Registers) bool { return all.Key.Type == key.Type }) {
		return false
	}
	known.Registers = append(known.Registers, registersOf(r, key))
	return true
}

// registersOf returns the registers of key's record. Appending to their Pending does not change the step's cache.
func registersOf(r *run, key crdt.Key) plan.Registers {
	all := get(r.t.Registers(key))(r)
	all.Pending = slices.Clip(all.Pending)
	return all
}

// reload replaces the facts about an ID after actions have changed them.
func reload(r *run, id crdt.RecordID) {
	known, t := r.Records[id], r.t
	if known == nil {
		return
	}
	known.Holds, known.Write = get(waits.LoadHolds(t.Tx, r.System, id))(r), clone(get(intents.Load(t, r.System, id))(r))
	for i := range known.Registers {
		if known.Registers[i] = registersOf(r, known.Registers[i].Key); known.Registers[i].Key.Type == r.Pact.Record {
			known.Shadow, known.Unconfirmed = get(t.LoadShadow(r.System, id))(r), get(intents.UnconfirmedWrites(t, r.System, id))(r)
		}
	}
}

// loadErasedAs loads the erased record whose copy last had the local key, if there is such a record. The IDs that are derived
// from the key depend on it.
func loadErasedAs(r *run, key connectors.Key) {
	if erased := get(txn.ErasedRecordOf(r.t, r.System, key))(r); !erased.IsZero() {
		plan.SetInMap(&r.ErasedAs, key, erased)
	}
}

// loadLink loads the facts about the record r.ID that need no read. It sets r.Shadow, which is nil if the record has no link.
func loadLink(r *run) {
	if r.Shadow = loadRecord(r, r.ID).Shadow; r.Shadow == nil {
		return
	}
	loadConflicts(r)
	loadCounterparts(r)
	// The facts below are loaded once for each local key.
	if r.linkedKey == r.Shadow.Key {
		return
	}
	t, system := r.t, r.System
	r.linkedKey = r.Shadow.Key
	loadRecord(r, r.Shadow.Shared())
	loadErasedAs(r, r.Shadow.Key)
	r.Suspended = get(intents.LoadSuspended(t, system, r.ID))(r)
	// Defended has the local edits that the agent defends if they lose a conflict, and Loops has the counts by which it detects
	// fields that change back and forth without end.
	r.fields.Defended, r.fields.Loops = get(fields.LoadAllDefended(t, system, r.ID))(r), get(fields.LoadLoops(t, system, r.ID))(r)
}

// loadConflicts loads the record's open conflicts.
func loadConflicts(r *run) {
	key := r.KeyOf(r.ID, "")
	// The record's registers show whether it has any conflict, which saves two lookups for most records.
	if r.Conflicts, r.fields.Lost = nil, nil; r.Registers(key).Received.Fields(crdt.Field.IsConflict) != nil {
		r.Conflicts, r.fields.Lost = get(localfeed.ConflictsOf(r.t.Tx, key))(r), get(fields.LoadLost(r.t, r.Pact, key))(r)
	}
}

// loadConfirm loads the input of the Confirm stage, for a linked record that was read.
func loadConfirm(r *run, link stages.NewLink) *stages.ConfirmInput {
	in := &stages.ConfirmInput{Planners: r.beginStage(nil), NewLink: link}
	if loadLink(r); r.Shadow == nil {
		r.check(fmt.Errorf("%w: record %s has a link but no shadow", table.ErrCorrupt, r.ID))
		return in
	}
	r.SetShadow(r.Shadow)
	// Leftover is true if entry links remain from an earlier link of the record.
	in.Leftover = get(shadow.HasLeftoverEntries(r.t.Tx, r.System, r.ID))(r)
	// A sibling syncs the same local records as another record type of this pact, and a neighbor syncs them in another pact.
	r.fields.HasSibling = slices.ContainsFunc(slices.Concat(r.Sys.Siblings, r.Sys.NeighborNames()), func(system string) bool {
		sh := get(r.t.ShadowByKey(system, r.Rec.Key))(r)
		return sh != nil && !sh.State().IsPaused()
	})
	if mayBeUpserted(r) {
		in.Owner = loadOwnership(r)
	}
	// The table has gone back in time, so this row may be an earlier row with the same primary key.
	if r.State.GetRestore() != nil && !r.Rec.Deleted {
		in.KeyUsedBefore = get(links.WasKeyUsedBefore(r.t, r.Context))(r)
	}
	// The targets of references are loaded again, because they may include the record itself, which has just been linked.
	r.fields.Targets = nil
	loadContent(r, in.Planners)
	return in
}

// mayBeUpserted reports whether the system may have answered the open create with a record that existed before. Some APIs update
// the record that has the same unique value, instead of creating a record.
func mayBeUpserted(r *run) bool {
	in := r.OpenWrite()
	// A record that the agent has created is exempt from the binding's condition. That is the risk if the record is not really new.
	if !r.Shadow.Exempt || in == nil || in.Kind != connectors.WriteCreate || r.Rec.Created.IsZero() {
		return false
	}
	return r.Rec.Created.UnixMilli() < in.CalledMillis+r.ClockAhead.Milliseconds()
}

// loadContent loads the facts about a linked record's entries, the targets of its references, and the inputs of its derived
// fields.
func loadContent(r *run, p *stages.Planners) {
	loadEntries(r)
	r.check(refs.LoadTargets(r.t, p.Fields, r.read))
	if r.Shadow != nil {
		loadInputs(r, r.Shadow.Shared())
	}
}

// loadInputs loads the values of the shared record id that the expressions of derived fields read.
func loadInputs(r *run, id crdt.RecordID) {
	if len(r.Sys.Derived) == 0 {
		return
	}
	r.fields.Inputs = map[crdt.Field]model.Inputs{}
	for _, f := range lists.SortedKeys(r.Sys.Derived) {
		r.fields.Inputs[f] = get(record.LoadInputs(r.t, r.Pact, id, r.Shadow.IsFollower(), r.Sys.Derived[f]))(r)
	}
}

// loadCapture loads the input of the Capture stage. existing is true if the record has just been linked, and is older than the sync.
func loadCapture(r *run, confirmed *stages.Confirmed, existing bool) *stages.CaptureInput {
	in := &stages.CaptureInput{Planners: r.beginStage(confirmed), Confirmed: confirmed}
	loadLink(r)
	loadContent(r, in.Planners)
	loadFollowUpOf(r)
	// Deleted comments and files count toward the same brake as deleted records.
	if confirmed.Mode == stages.Deleted {
		r.arrivedMillis = plan.Existence(r.Shadow).AtMillis
		r.Allowed.DeleteOut = get(waits.DeleteAllowance(r.t, r.System, r.arrivedMillis))(r)
		if r.keyChanged = r.Config.GuardsDeletes(r.System) && get(links.HasChangedKey(r.t, r.System, r.ID))(r); r.keyChanged {
			r.Allowed.DeleteOut = max(r.Allowed.DeleteOut, 1)
		}
	} else if len(r.Sys.Binding.Collections()) > 0 {
		r.Allowed.DeleteOut = r.allowance(model.BrakeDeleteOut)
	}
	if confirmed.Mode != stages.Synced {
		loadUnsubscribes(r)
	}
	if confirmed.Mode == stages.Synced {
		in.NewTarget = loadNewTarget(r, r.ID, existing)
	} else if confirmed.Mode == stages.Deleted {
		in.Deletion = loadLocalDeletion(r)
	}
	return in
}

// loadUnsubscribes loads what [plan.ExchangeUnsubscribes] remembers about a linked record.
func loadUnsubscribes(r *run) {
	if len(plan.ConsentFields(r.Context)) > 0 {
		loadHolds(r, r.LocalID())
	}
}

// loadLocalDeletion loads the facts about a linked record that was deleted in its system.
func loadLocalDeletion(r *run) (d plan.LocalDeletion) {
	d.Replacement = get(refs.FindReplacement(r.t, r.System, r.Pact, r.ID))(r)
	d.Sends = get(record.SendsDelete(r.t, r.Context))(r)
	if r.Sys.Capabilities.File {
		d.Doubtful = get(waits.IsDeletionDoubtful(r.t, r.System, r.Rec.Key))(r)
	}
	// The deletion is waiting, because the record may have moved. Listed says whether a poll has been processed that would show the
	// new key.
	if h, _ := r.Hold(r.ID, ""); h.Code == model.CodeMaybeMoved {
		d.Listed = get(waits.PollListingProcessed(r.t, r.System, h.SinceMillis+lifecycle.MoveWait(&r.Sys.Capabilities).Milliseconds()))(r)
	}
	d.WholeDeleted = !d.Sends && isWholeDeleted(r)
	return d
}

// isWholeDeleted reports whether the record is a part of a product that was deleted in its system; see model.OffSale.
func isWholeDeleted(r *run) bool {
	if r.Sys.OffSale == nil {
		return false
	}
	field, ok := r.Pact.Field(r.Sys.OffSale.Whole)
	if !ok {
		return false
	}
	ref, _, err := record.SharedValue(r.t, r.KeyOf(r.ID, field.Name))
	system, id := r.Sys.Targets[r.Pact.Target(field)], plan.RecordIDOf(ref)
	if r.check(err); system == "" || id.IsZero() {
		return false
	}
	sh, holds := get(r.t.LoadShadow(system, id))(r), get(waits.LoadHolds(r.t.Tx, system, id))(r)
	return sh != nil && sh.State().IsDetached() || slices.ContainsFunc(holds.Open, func(h *model.Hold) bool {
		return slices.Contains([]string{model.CodeMaybeMoved, model.CodeNotFound, model.BrakeDeleteOut.Code()}, h.Code)
	})
}

// loadNewTarget returns the target of a new foreign key that the row must wait for, or nil; see [links.NewTarget]. id is the ID
// under which the row has its holds. existing is true if the row is older than the sync.
func loadNewTarget(r *run, id crdt.RecordID, existing bool) *plan.Dependency {
	if r.DryRun || !links.HasPointers(r.t, r.System) { // a dry run has only this record
		return nil
	}
	h, _ := r.Hold(id, "")
	return get(links.NewTarget(r.t, r.Context, &h, existing))(r)
}

// loadResolve loads the input of the Resolve stage.
func loadResolve(r *run, confirmed *stages.Confirmed, captured *stages.Captured) *stages.ResolveInput {
	in := &stages.ResolveInput{Planners: r.beginStage(confirmed), Confirmed: confirmed, Captured: captured}
	loadLink(r)
	loadContent(r, in.Planners)
	if life := r.Life(r.ID); life.IsZero() || !plan.IsDeleted(&life) {
		return in
	}
	if r.Allowed.DeleteIn = r.allowance(model.BrakeDeleteIn); !r.Sys.OnDelete.Delete {
		return in
	}
	d := &in.Deletion
	var err error
	d.Successor, d.AwaitsSuccessor, err = links.AwaitedSuccessor(r.t, r.System, r.ID)
	r.check(err)
	// If other records block the delete, the agent may first update the row: to free the unique values that waiting creates have
	// claimed, or to clear its foreign keys to rows that are deleted too.
	if d.Referrers = loadReferrers(r); r.HoldCode(r.ID) == model.CodeReferenced {
		d.Claimed, d.DeadTargets = get(refs.ClaimedValues(r.t, r.Context))(r), get(links.DeadTargets(r.t, r.Context))(r)
	}
	return in
}

// loadReferrers looks for a synced record that refers to the record, and so delays its delete.
func loadReferrers(r *run) plan.Referrers {
	first, unchecked, err := refs.FindReferrer(r.t, r.Context)
	r.check(err)
	return plan.Referrers{First: first, Unchecked: unchecked}
}

// loadWrite loads the input of the Write stage.
func loadWrite(r *run, confirmed *stages.Confirmed, captured *stages.Captured, writable bool) *stages.WriteInput {
	in := &stages.WriteInput{Planners: r.beginStage(confirmed), Confirmed: confirmed, Captured: captured, Writable: writable}
	loadLink(r)
	if loadContent(r, in.Planners); writable && links.HasPointers(r.t, r.System) && !r.Shadow.IsFollower() {
		in.ForeignKeys = get(links.OutdatedKeyTargets(r.t, r.Context))(r)
	}
	loadRestored(r, in.Fields)
	return in
}

// loadCounterparts loads the record's shadows in the agent's other systems. It does nothing for a row, or in a sync with a
// partner.
func loadCounterparts(r *run) {
	if r.Sys.Capabilities.Table || len(r.Pact.Members) > 1 {
		return
	}
	r.fields.Counterparts = map[string]*shadow.Record{}
	for _, system := range r.t.SystemsFor(r.Pact.Name, r.Pact.Record) {
		if sh := get(r.t.LoadShadow(system, r.ID))(r); sh != nil && system != r.System {
			r.fields.Counterparts[system] = sh
		}
	}
}

// loadByKey loads the shared record that a local key is linked to, and returns its ID and its shadow. Both are zero if the key
// has no link.
func loadByKey(r *run, key connectors.Key) (id crdt.RecordID, sh *shadow.Record) {
	id, linked, err := r.t.RecordByKey(r.System, key)
	if r.check(err); linked {
		sh = loadRecord(r, id).Shadow
	}
	return id, sh
}
