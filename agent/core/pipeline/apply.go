package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file applies the actions that a stage has planned. It starts at apply, and most of it passes each action on to the package
// that owns the changed table. plan/actions.go explains each action. A run is the way of one record through the stages, with the
// facts that are loaded for it.

// maxRecent is the number of recently changed records that a system keeps for plan.RecheckSoon.
const maxRecent = 8

// apply calls a stage, and makes the changes that the stage has planned. No other function changes the store on behalf of the rules.
func apply(r *run, stage func()) error {
	actions, edited, err := r.Plan(stage)
	if err != nil || len(actions) == 0 {
		return err
	}
	// The stage's ops enter the outbox first. They are already sealed with their sequence numbers, so an op that another action
	// adds must come after them.
	for _, a := range actions {
		if emit, ok := a.(plan.Emit); ok {
			if err := r.t.AppendOp(emit.Sealed); err != nil {
				return err
			}
		}
	}

	for _, a := range actions {
		if err := applyAction(r, a); err != nil {
			return err
		}
	}
	// The stage has estimated how much it writes. The transaction's count, which limits the size of a step, is raised to that
	// estimate.
	r.t.SpendBytes(max(0, r.SpentBytes-r.t.Spent()))
	// The facts about these records are now outdated, and are loaded again before the next stage.
	r.stale = append(append(r.stale, edited...), r.ID)
	if r.Shadow != nil {
		r.Shadow, err = r.t.LoadShadow(r.System, r.ID)
	}
	return err
}

// applyAction makes the change that one action stands for. Package plan documents each action.
//
//nolint:cyclop,funlen,gocyclo // one case for each action
func applyAction(r *run, action plan.Action) error {
	t, system, id := r.t, r.System, r.ID
	switch a := action.(type) {
	case plan.Task:
		return applyTask(r, a)
	case plan.Emit:
		return record.Publish(t, system, a.Op, &a.Sealed.Op)
	case plan.EmitAfter:
		return record.EmitAfter(t, system, a.Op)
	case plan.SetShadow:
		return withShadow(r, id, func(sh *shadow.Record) error { return setShadow(r, sh, a.Shadow) })
	case plan.SetLoop:
		return fields.SetLoop(t, system, id, a.Field, a.Loop)
	case plan.SetDefended:
		return fields.SetDefended(t, system, id, a.Field, a.Edit)
	case plan.NoteRejected:
		return record.NoteRejected(t, r.Pact, id, a.FoundMillis)
	case plan.KeepOverwritten:
		// A follower only receives another record's status and comments. That is why its edit was not shared.
		if r.Shadow.IsFollower() {
			a.Reason = shadow.UnsharedFollower
		}
		return fields.KeepOverwritten(t, r.Context, &fields.Overwritten{KeepOverwritten: a})

	case plan.OpenHold:
		return waits.OpenHold(t, a.Hold)
	case plan.Refuse:
		return waits.Refuse(t, a.Hold, a.Cause)
	case plan.Release:
		return release(t, a.Hold)
	case plan.RetryIfChanged:
		return waits.ReleaseIfChanged(t, system, id, a.State, r.OpenWrite() != nil)
	case plan.RetryAlike:
		return waits.HintAfterWrite(t, system, a.Intent)
	case plan.CloseHold:
		return waits.CloseHold(t, system, a.Record, a.Field)
	case plan.Decide:
		return waits.Decide(t, system, a.Record, a.Decision)
	case plan.CountChange:
		return countChange(r, a.Brake, id)
	case plan.NoteMigrated:
		return waits.NoteMigrated(t, system, a)
	case plan.Wait:
		return waits.Wait(t, a)
	case plan.DropTombstone:
		return waits.DropTombstone(t, system, a.Key)
	case plan.EndBackoff:
		return waits.ResetBackoff(t, system, a.Item)
	case plan.Await:
		return refs.Await(t, a.Until, a.Referrer)
	case plan.ReadAt:
		return waits.Schedule(t, system, a)
	case plan.AwaitListing:
		return links.AwaitListing(t, a)
	case plan.RequestTarget:
		return refs.Request(t, a)
	case plan.AwaitHub:
		return fields.AwaitHub(t, r.KeyOf(id, ""), a.Op)
	case plan.AwaitDecision:
		return links.AwaitDecision(t, system, a.Kind, a.Item)

	case plan.StartWrite:
		if a.Deltas {
			return intents.StartDeltas(t, system, a.Intent)
		}
		return intents.StartWrite(t, system, a.Intent, a.Write, a.Unguarded)
	case plan.AddWrite:
		a.Intent.Attempts = r.Attempts
		if err := intents.Add(t, system, a.Intent); err != nil || !a.InDoubt {
			return err
		}
		return intents.MarkInDoubt(t, system, a.Intent)
	case plan.RepeatWrite:
		return intents.Repeat(t, system, a.Intent)
	case plan.LookUp:
		return intents.LookUp(t, system, a.Intent)
	case plan.SaveWrite:
		return intents.Save(t, system, a.Intent)
	case plan.DoubtWrite:
		return intents.MarkInDoubt(t, system, a.Intent)
	case plan.CloseWrite:
		return intents.Delete(t, system, a.Intent)
	case plan.SuspendWrite:
		return intents.Suspend(t, system, a.Intent)
	case plan.SaveUnconfirmed:
		return intents.SaveUnconfirmed(t, system, a.Intent)
	case plan.DropUnconfirmed:
		return intents.DeleteUnconfirmed(t, system, a.Intent)
	case plan.SetSearch:
		return waits.SetSearch(t, system, a.Record, a.Search)
	case plan.ClaimUniqueValues:
		return refs.ClaimUniqueValues(t, system, a.Intent)
	case plan.SetDuplicate:
		return putOrDelete(t, intents.DuplicateRow(system, r.Rec.Key), a.Duplicate)

	case plan.Link:
		sh, err := links.Link(t, system, a.Shadow.ID, a.Shadow.Key, a.Shadow.Generation)
		if err != nil {
			return err
		}
		r.Shadow = sh // the stage's further actions concern the linked record
		return setShadow(r, sh, a.Shadow)
	case plan.LinkCreated:
		return links.LinkCreated(t, system, a)
	case plan.InheritLink:
		return withShadow(r, id, func(old *shadow.Record) error { return links.InheritLink(t, r.Context, old, a.Recreated) })
	case plan.ReportAbsent:
		return links.ReportAbsent(t, system, id, a.Absence)
	case plan.SetSurvivor:
		return links.SetSurvivor(t, system, id, a.Record)
	case plan.TakeLink:
		return links.TakeLink(t, r.Context, a.Peer, a.Shadow)
	case plan.PublishLink:
		return links.EmitLinkValue(t, system, id, a.Value)
	case plan.Unlink:
		return withShadow(r, a.Record, func(sh *shadow.Record) error {
			if a.Reason == "" {
				return links.Revoke(t, system, sh)
			}
			return links.ReleaseRow(t, system, sh, a.Reason)
		})
	case plan.Unfollow:
		return withShadow(r, id, func(sh *shadow.Record) error { return links.Unfollow(t, system, sh, a.Reason) })
	case plan.Exclude:
		return shadow.MarkUnlinked(t.Tx, system, a.Record, r.Rec.Key)
	case plan.DropLeftovers:
		_, err := shadow.DropLeftoverEntries(t.Tx, system, a.Record)
		return err
	case plan.MarkUnshared:
		return record.MarkUnshared(t, system, a.Record)
	case plan.Merge:
		// The IDs are sorted, so that the result does not depend on which of the two records has started the merge.
		pair := []crdt.RecordID{id, a.With}
		slices.SortFunc(pair, model.CompareIDs)
		return links.SetMerged(t, r.Pact, pair[1], pair[0], true)
	case plan.IndexUnlinked:
		return links.IndexUnlinked(t, r.Context, a.OutOfScope)
	case plan.IndexReferrer:
		return refs.AddReferrer(t, a.Target, a.Referrer)
	case plan.AwaitAdoption:
		return links.AwaitAdoption(t, r.Context, a.Former)
	case plan.AddErasedCopy:
		return erasure.AddCopy(t, r.Context, a.Erased)
	case plan.SaveCopy:
		return erasure.SaveCopy(t, a)
	case plan.CloseCopy:
		return erasure.CloseCopy(t, a)
	case plan.ForgetExisting:
		return links.ForgetExisting(t, system, a.Key)

	case plan.PutEntryLink:
		return shadow.PutEntryLink(t.Tx, system, a.Parent, &a.Link)
	case plan.UnlinkEntry:
		return shadow.UnlinkEntry(t.Tx, system, id, &a.Link)
	case plan.AddChild:
		return localfeed.AddChild(t.Tx, r.Pact.Name, id, a.Child)
	case plan.SetFileSum:
		return putOrDelete(t, FileSumRow(system, a.File), a.Sum)
	case plan.Transfer:
		return waits.EnqueueNow(t, table.TransferQueue(system), a.Item)
	case plan.ForgetFetched:
		return FetchedRow(system, a.Child).Delete(t.Tx)
	case plan.DiscoverMerge:
		return links.DiscoverMerge(t, system, a.Shadow)
	case plan.AddCommand:
		return addCommand(t, r.Context, a.Note, a.Position)

	case plan.Notify:
		t.AddEffect(a.Notice)
	case plan.Journal:
		t.AddJournalLine(r.Pact.Name, a.Record, a.Line)
	default:
		return fmt.Errorf("agent core: unknown action %T", action)
	}
	return nil
}

// applyTask is applyAction for an action without arguments.
//
//nolint:cyclop,funlen,gocyclo // one case for each task
func applyTask(r *run, task plan.Task) error {
	t, system, id := r.t, r.System, r.ID
	switch task {
	case plan.WakeOtherSystems:
		return waits.EnqueueInOtherSystems(t, system, r.Pact, id)
	case plan.DropSuspended:
		return intents.DropSuspended(t, system, id)
	case plan.InvalidateRead:
		return waits.InvalidateRead(t, system, r.Rec.Key)
	case plan.RecheckSoon:
		return recheckSoon(r)

	case plan.PublishPlainLink:
		return withLink(r, links.Emit)
	case plan.EnsureLink:
		return withLink(r, links.EmitIfMissing)
	case plan.PublishNullLink:
		return links.EmitNullLink(t, system, r.Shadow.ID)

	case plan.ForgetMerge:
		return links.ForgetMerge(t, system, id)
	case plan.StopSyncing:
		return links.StopSyncing(t, system, id)
	case plan.ResumeSyncing:
		return links.OpenAbsenceHolds(t, system, id)
	case plan.FinishMerge:
		if err := links.ResumeMergeCopy(t, r.Pact, id); err != nil {
			return err
		}
		return withLink(r, links.RevisitLinked)

	case plan.IndexShared:
		return links.IndexShared(t, r.Context)
	case plan.IndexReferences:
		return cmp.Or(links.WakeForeignKeys(t, r.Context), refs.WakeReferrers(t, system, r.Shadow), refs.IndexTargets(t, r.Context))
	case plan.UnindexUnlinked:
		return links.ForgetUnlinked(t, system, r.Rec.Key)
	case plan.ForgetUnlinked:
		return forgetUnlinked(t, system, r.Rec.Key)
	case plan.ForgetTarget:
		return refs.ForgetTarget(t, system, r.Rec.Key)
	case plan.RewriteReferrers:
		if r.Rec == nil { // an operator's command has no read
			return refs.RewriteReferrers(t, plan.LocalPlace(system, r.Shadow.Key))
		}
		return refs.RewriteReferrers(t, plan.LocalPlace(system, r.Rec.Key))
	case plan.RereadParts:
		return refs.RereadParts(t, plan.LocalPlace(system, r.Rec.Key))
	case plan.ReleaseKey:
		return links.ReleasePrimaryKey(t, system, id)
	case plan.OfferUniqueValues:
		return refs.OfferUniqueValues(t, r.Context)
	case plan.WithdrawOffers:
		return refs.WithdrawUniqueValues(t, system, id)
	case plan.FinishAdoption:
		return withLink(r, links.FinishAdoption)
	case plan.KeepUnlinked:
		return links.EmitUnlink(t, system, links.UnlinkMarkerID(t, system, r.Rec.Key), r.Rec.Key)
	case plan.SeekOriginals:
		return links.SetSeeking(t, system, true)
	case plan.NoteFormerRow:
		return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.HasFormerRows = true })

	case plan.AskAboutRestore:
		return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.Restore.Ask = true })

	case plan.AnnounceExisting:
		return links.Announce(t, system)
	case plan.CopyExisting:
		return links.CopyExisting(t, system)
	case plan.IndexExisting:
		return links.IndexExisting(t, r.Context)
	case plan.SettleExisting:
		return links.SettleExisting(t, system, id)
	case plan.EraseAgain:
		_, err := erasure.Resume(t, r.KeyOf(id, ""))
		return err
	}
	return fmt.Errorf("agent core: unknown task %d", task)
}

// holdForBug holds a record whose stage was discarded because of a bug, and retries the record later. Failing the step instead
// would stop all records, and would do so again after each restart.
func holdForBug(r *run, cause error) error {
	h := model.Hold{System: r.System, Record: r.ID, Code: model.CodeRecordBug, Message: "the record is not synced: " + cause.Error()}
	if r.read != nil && r.read.Key != "" {
		// An unlinked record has its holds under the ID that follows from its local key.
		if h.Key = r.read.Key; r.linkedKey == "" {
			h.Record = r.t.RecordID(r.System, h.Key)
		}
	}
	_, held, err := waits.LoadHold(r.t, r.System, h.Record, "")
	if err == nil && !held {
		// An existing hold is not replaced, because a later read may not find its cause again.
		err = waits.OpenHold(r.t, h)
	}
	return cmp.Or(err, waits.RetryLater(r.t, r.System, r.Item(), r.Attempts, time.Minute, h.Message))
}

// withShadow calls apply with the stored shadow of a record, if it is still linked.
func withShadow(r *run, id crdt.RecordID, apply func(*shadow.Record) error) error {
	sh, err := r.t.LoadShadow(r.System, id)
	if err != nil || sh == nil {
		return err
	}
	return apply(sh)
}

// withLink is withShadow for the planner's own record.
func withLink(r *run, apply func(*txn.Txn, string, *shadow.Record) error) error {
	return withShadow(r, r.ID, func(sh *shadow.Record) error { return apply(r.t, r.System, sh) })
}

// setShadow changes a stored shadow in place, because the step's cache and its callers share it.
func setShadow(r *run, stored, next *shadow.Record) error {
	record.KeepReplacedLocals(r.t, r.Context, stored, next)
	*stored = *next
	r.t.MarkShadowDirty(r.System, stored)
	return r.t.Err()
}

// release applies a [plan.Release] to the hold as it is stored.
func release(t *txn.Txn, planned model.Hold) error {
	h, _, err := waits.LoadHold(t, planned.System, planned.Record, planned.Field)
	if err == nil {
		h.Refusal.RetryMillis = min(h.Refusal.RetryMillis, planned.Refusal.RetryMillis)
		_, err = waits.Release(t, h)
	}
	return err
}

// putOrDelete stores value in row, or deletes the row if value is nil.
func putOrDelete[R any](t *txn.Txn, row table.Row[*R], value *R) error {
	if value == nil {
		return row.Delete(t.Tx)
	}
	return row.Put(t.Tx, value)
}

// recheckSoon puts the record first in the system's list of records to read again. Users often correct a comment soon after posting
// it, and some systems do not list such a record as changed. In any other system, the function does nothing.
func recheckSoon(r *run) error {
	if !r.Sys.Capabilities.UnlistedEntryChanges {
		return nil
	}
	return waits.UpdateSystemState(r.t, r.System, func(st *waits.SystemState) {
		st.Recheck = cmp.Or(st.Recheck, new(agentv1.Recheck))
		others := slices.DeleteFunc(st.Recheck.Recent, func(other string) bool { return other == string(r.Rec.Key) })
		st.Recheck.Recent = append([]string{string(r.Rec.Key)}, others[:min(len(others), maxRecent-1)]...)
	})
}

// forgetUnlinked closes the holds and waits of an unlinked record that is deleted, missing or out of scope.
func forgetUnlinked(t *txn.Txn, system string, key connectors.Key) error {
	if err := links.ForgetExisting(t, system, key); err != nil {
		return err
	}
	h, _, err := waits.LoadHold(t, system, t.RecordID(system, key), "")
	// Only three holds end here: that of a record whose key belongs to another record, that of a record which waits for the target
	// of a reference, and that of a new row in a replaced table.
	if err != nil || h.Code != model.CodeKeyCollision && h.Code != model.CodeRefWaiting && h.Code != model.BrakeRestored.Code() {
		return err
	}
	if err := waits.CloseHold(t, system, h.Record, ""); err != nil || !t.PactOf(system).PrimaryKey {
		return err
	}
	// Unlinked rows are indexed by their primary keys, so that no second row with such a key is created. natural is the record ID
	// that follows from this row's primary key.
	natural, indexed, err := shadow.NaturalIDOfUnlinked(t.Tx, system, key)
	if err != nil || !indexed {
		return err
	}
	// Wake the shared record that has waited for this row's primary key. That record then wakes any other waiting records.
	if _, err := refs.WakeByID(t, system, natural); err != nil {
		return err
	}
	return links.ForgetUnlinked(t, system, key)
}

// countChange counts a change of the record id toward a brake.
func countChange(r *run, kind model.BrakeKind, id crdt.RecordID) error {
	switch {
	case kind != model.BrakeDeleteOut:
		return waits.CountForBrake(r.t, r.System, kind)
	case r.keyChanged:
		return nil
	}
	return waits.CountDelete(r.t, r.System, id, r.arrivedMillis)
}
