package operator

import (
	"cmp"
	"fmt"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file handles the commands that decide which local record belongs to which shared record: link, unlink, pair, exclude and
// share.
//
// A shared record has one ordinary link in a system, but may also have followers there. A follower is a further local record that
// receives only the shared record's status and some of its comments, like a second customer's ticket about the same bug. A
// follower's shadow is stored under a placeholder ID.
//
// An unlinked mark is a note that a local record must not be shared, and is unrelated to the glossary's mark.

// HandleLink links a local record to a shared record, or unlinks the two if e.Unlink is set. If e.Follow is set, the local record
// becomes a follower.
func HandleLink(t *txn.Txn, e event.LinkCommand) (r effect.CommandResult, err error) {
	p := t.PactOf(e.System)
	if p == nil {
		return effect.RefuseUnknownSystem(), nil
	}
	id := e.Record
	if e.Follow != "" {
		id = links.FollowerID(t, e.System, e.Key, e.Record)
	}
	sh, err := t.LoadShadow(e.System, id)
	if err != nil {
		return r, err
	}
	in, err := intents.Load(t, e.System, id)
	if err != nil {
		return r, err
	}
	if in != nil {
		return effect.RefuseForNow(effect.RefusedWriteOpen, "a write to the record is in progress; try again shortly"), nil
	}
	if e.Unlink {
		return applyUnlink(t, e, sh)
	}
	if t.Config.Systems[e.System].Role == model.RoleBusy {
		return effect.Refuse(effect.RefusedBusyCopy, "a busy copy cannot be linked to an event of this calendar, because it would rename and delete that event"), nil
	}
	if message, err := otherAgent(t, e.System, e.Record); err != nil {
		return r, err
	} else if message != "" {
		return effect.Refuse(effect.RefusedOtherAgent, message), nil
	}
	life, err := t.Life(p, e.Record)
	if err != nil {
		return r, err
	}
	_, taken, err := t.RecordByKey(e.System, e.Key)
	if err != nil {
		return r, err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	switch {
	case life.IsZero() || lifeErr != nil:
		return effect.Refuse(effect.RefusedNoRecord, "the sync has no such record"), nil
	case l.Deleted:
		return effect.Refuse(effect.RefusedRecordDeleted, "the record is deleted in the sync"), nil
	case sh != nil && sh.Key == e.Key:
		return effect.CommandResult{AlreadyDone: true}, nil
	case sh != nil:
		return effect.Refuse(effect.RefusedAlreadyLinked, "the record is already linked to "+cmp.Or(sh.Number, string(sh.Key))+"; unlink it first, or add a follower"), nil
	case taken:
		return effect.Refuse(effect.RefusedAlreadyLinked, "the record that you have named already syncs with another record; unlink it first, or merge the two records"), nil
	}
	if e.Follow != "" {
		if r, err = checkFollower(t, e); err != nil || r.Refusal.Code != "" {
			return r, err
		}
	}
	return r, makeLink(t, e, id)
}

// maxFollowers limits the followers of a record in one system, because one step enqueues them all.
const maxFollowers = 500

// checkFollower refuses a new follower if the shared record was merged, and so will not change any more, or if it already has
// maxFollowers followers. Otherwise it returns the zero result.
func checkFollower(t *txn.Txn, e event.LinkCommand) (r effect.CommandResult, err error) {
	p := t.PactOf(e.System)
	if target, _, err := t.MergeTargetOf(p, e.Record); err != nil {
		return r, err
	} else if !target.IsZero() {
		return effect.Refuse(effect.RefusedMergeState, "the record was merged into "+target.String()), nil
	}
	all, err := shadow.Followers(t.Tx, e.System, e.Record)
	if err == nil && len(all) >= maxFollowers {
		r = effect.Refuse(effect.RefusedAlreadyLinked, fmt.Sprintf("the record has %d followers, which is the limit; unlink some that are closed", len(all)))
	}
	return r, err
}

// makeLink links e.Key to id, which is e.Record or the placeholder of a follower. A record with an ordinary link is made exempt:
// it syncs even if it does not match the binding.
func makeLink(t *txn.Txn, e event.LinkCommand, id crdt.RecordID) error {
	sh, err := links.Link(t, e.System, id, e.Key, t.Self.Generation)
	if err != nil {
		return err
	}
	note := "linked to " + string(e.Key)
	if e.Follow != "" {
		note = "followed by " + string(e.Key)
		err = links.Follow(t, e.System, sh, shadow.Followed{Record: e.Record, System: e.Follow})
	} else {
		links.Exempt(t, e.System, sh)
		err = keepOwnTexts(t, e, sh)
	}
	if err != nil {
		return err
	}
	// Neither record need wait any longer to be matched with the records that existed before the sync.
	if err := links.SettleExisting(t, e.System, id); err != nil {
		return err
	}
	if err := links.ForgetExisting(t, e.System, e.Key); err != nil {
		return err
	}
	t.AddJournalLine(t.PactOf(e.System).Name, e.Record, journal.Line{Kind: journal.Linked, System: e.System, Note: note})
	// If the same two records were linked before, their entries get their links back, and are not copied again.
	if err := shadow.ReattachEntries(t.Tx, e.System, sh); err != nil {
		return err
	}
	// The operator's link overrides an earlier erasure or unlink, either of which keeps the local record from syncing.
	if err := erasure.Release(t, e.System, e.Key); err != nil {
		return err
	}
	if err := readmit(t, e.System, e.Key); err != nil {
		return err
	}
	if err := links.Emit(t, e.System, sh); err != nil {
		return err
	}
	return waits.EnqueueKey(t, e.System, e.Key)
}

// keepOwnTexts prepares the new shadow sh for a link between two records that are not copies of each other, such as a ticket and
// an existing bug. It fills the shadow from e.Local, so that no initial sync takes place. Each side then keeps its texts until
// they are edited, and the pact decides the other single values. In an initial sync, the newer ticket would overwrite the title,
// the description and the status of the bug.
func keepOwnTexts(t *txn.Txn, e event.LinkCommand, sh *shadow.Record) error {
	p, b := t.PactOf(e.System), t.BindingOf(e.System)
	for _, f := range b.Fields() {
		field, known := p.Field(f)
		observed, complete := model.TupleOf(e.Local, b.Locals(f))
		isSingleValue := known && !field.Type.IsSet() && field.Type != pact.TypeCounter
		if !isSingleValue || !complete || b.UsesNumberOrURL(f) {
			continue
		}
		r, err := t.DesiredRegister(plan.RegisterKey(p, sh.ID, f))
		if err != nil {
			return err
		}
		if v, ok := txn.ReadableValue(t, p, &r); !ok || v.IsNull() || !b.Receives(f) {
			continue
		}
		// The shadow gets the local value, so that it is no edit. A text also gets the pact's current version, so that it needs no
		// write. Any other field gets no version, and is therefore overwritten. Unshared notes why the local value was never sent.
		kept := shadow.Field{Observed: shadow.ValuesOf(observed), Unshared: shadow.UnsharedDefault}
		if plan.IsText(p, f) {
			kept.Unshared = shadow.UnsharedInitial
			if kept.Version, err = t.ShadowVersionOf(&r); err != nil {
				return err
			}
		}
		sh.Fields.Set(f, kept)
	}
	return nil
}

// applyUnlink unlinks a shared record from its local record. sh is the link's shadow, or nil if there is no link. For a ticket
// that is not a follower, the other sites are told that the link has ended.
func applyUnlink(t *txn.Txn, e event.LinkCommand, sh *shadow.Record) (r effect.CommandResult, err error) {
	if sh == nil || e.Key != "" && sh.Key != e.Key {
		return effect.Refuse(effect.RefusedNotLinked, "the two records are not linked"), nil
	}
	if err := links.NoteUnlink(t, e.System, sh); err != nil {
		return r, err
	}
	// If the record came from this system, no further copy of it is created. Existing copies stay.
	if err := record.MarkUnshared(t, e.System, e.Record); err != nil {
		return r, err
	}
	key := sh.Key
	t.AddJournalLine(t.PactOf(e.System).Name, e.Record, journal.Line{Kind: journal.Unlinked, System: e.System, Note: "unlinked from " + string(key)})
	t.AddJournalLine(t.PactOf(e.System).Name, e.Record, journal.Line{Kind: journal.FormerNumber, System: e.System, Note: cmp.Or(sh.Number, string(key))})
	if err := links.UnlinkKeepingEntries(t, e.System, sh); err != nil {
		return r, err
	}
	if err := waits.CloseHoldOfKey(t, e.System, key); err != nil {
		return r, err
	}
	if err := links.EmitUnlink(t, e.System, e.Record, key); err != nil {
		return r, err
	}
	if sys := t.Config.Systems[e.System]; sys.HasTickets() && !sh.IsFollower() {
		absence := plan.RegisterKey(t.PactOf(e.System), e.Record, crdt.AbsenceField(t.Config.Site, e.System))
		if err := record.SetRegister(t, e.System, absence, model.Ending{AtMillis: t.Now}.Value()); err != nil {
			return r, err
		}
	}
	return r, scan.RecheckKey(t, e.System, key)
}

// HandlePair links two records that another tool has kept in sync. It works like HandleLink, but also sets a cutoff, which
// excludes the existing comments, worklogs and attachments from syncing, because the other tool has copied them already.
func HandlePair(t *txn.Txn, e event.PairCommand) error {
	if e.OtherSystem != "" {
		return adoptPair(t, e)
	}
	result, err := HandleLink(t, event.LinkCommand{NowMillis: e.NowMillis, System: e.System, Record: e.Record, Key: e.Key, Follow: e.Follow})
	if err != nil {
		return err
	}
	t.AddEffect(result)
	if result != (effect.CommandResult{}) {
		return nil
	}
	if _, paused, err := scan.GetPause(t.Tx, e.System); err != nil {
		return err
	} else if paused {
		// The operator links all copies before resuming the system, so the records that are left unlinked are to be copied.
		if err := links.CopyUnlinked(t, e.System); err != nil {
			return err
		}
	}
	// A follower needs no cutoff. Only an agent makes followers, so the entries that were copied to the follower can be
	// recognized.
	if e.Follow != "" {
		return pipeline.RunWithEntries(t, e.System, links.FollowerID(t, e.System, e.Key, e.Record), func(p *entries.Planner) {
			entries.Adopt(p, &shadow.Former{EndedMillis: t.Now})
		})
	}
	return pipeline.RunWithEntries(t, e.System, e.Record, func(p *entries.Planner) {
		entries.SetCutoff(p, cmp.Or(e.SinceMillis, t.Now))
	})
}

// adoptPair pairs two local records that are both in systems of this agent, and that are both unlinked. It stores a former link
// for each record, as if an earlier sync had linked the two. The next read of each record adopts that link.
//
// Former links are stored under the system's Lineage, which identifies the system's place in a sync.
func adoptPair(t *txn.Txn, e event.PairCommand) error {
	sides := [2]struct {
		system string
		key    connectors.Key
	}{{e.OtherSystem, e.OtherKey}, {e.System, e.Key}}
	for _, side := range sides {
		if t.PactOf(side.system) == nil {
			t.AddEffect(effect.RefuseUnknownSystem())
			return nil
		}
		if _, linked, err := t.RecordByKey(side.system, side.key); err != nil || linked {
			t.AddEffect(effect.Refuse(effect.RefusedAlreadyLinked, "the record in "+side.system+" is already linked to another; unlink it first"))
			return err
		}
	}
	f := shadow.Former{Record: e.Record, State: shadow.FormerSynced, CutoffMillis: e.SinceMillis, EndedMillis: cmp.Or(e.SinceMillis, t.Now)}
	// Entries that an agent has copied can be recognized. Entries that another tool has copied cannot, and need a cutoff.
	if !e.ByAgent && e.Follow == "" {
		f.CutoffMillis = f.EndedMillis
	}
	for _, side := range sides {
		// The record in e.System counts as the copy, which syncs even if it does not match the binding. The other record comes
		// first in sides, so it is stored without these fields, and counts as the original.
		if side.system == e.System {
			f.Copy, f.Exempt, f.Follows = true, true, e.Follow
		} else if paired, err := t.Config.Systems[side.system].Lineage.ByKey(side.key).Load(t.Tx); err != nil {
			return err
		} else if e.Follow != "" && paired.Record == e.Record && paired.State == shadow.FormerSynced {
			continue // the followed record was paired earlier, and keeps the cutoff of that pairing
		}
		if err := t.Config.Systems[side.system].Lineage.Put(t.Tx, side.key, f); err != nil {
			return err
		}
		// Index the local record under the shared record's ID, so that the agent finds it instead of creating a copy.
		if err := shadow.PutUnlinked(t.Tx, side.system, e.Record, shadow.Unlinked{Key: side.key}); err != nil {
			return err
		}
		if err := readmit(t, side.system, side.key); err != nil {
			return err
		}
	}
	t.AddEffect(effect.CommandResult{})
	return waits.EnqueueKey(t, e.OtherSystem, e.OtherKey)
}

// HandleExclude marks a local record as unlinked, so that it is not shared. It does nothing to a record that is linked.
func HandleExclude(t *txn.Txn, e event.ExcludeCommand) error {
	if t.PactOf(e.System) == nil {
		t.AddEffect(effect.RefuseUnknownSystem())
		return nil
	}
	if message, err := otherAgent(t, e.System, e.Record); err != nil {
		return err
	} else if message != "" {
		t.AddEffect(effect.Refuse(effect.RefusedOtherAgent, message))
		return nil
	}
	_, linked, err := t.RecordByKey(e.System, e.Key)
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: linked})
	if linked {
		return nil
	}
	if e.Problem != "" {
		h := model.Hold{System: e.System, Record: t.RecordID(e.System, e.Key), Key: e.Key, Number: e.Number, Outgoing: true}
		h.Code, h.Message = model.CodePairFailed, e.Problem
		if err := waits.OpenHold(t, h); err != nil {
			return err
		}
	}
	sh, err := t.LoadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	in, err := intents.Load(t, e.System, e.Record)
	if err != nil {
		return err
	}
	// The unlinked mark goes into the link register of e.Record. If there is no such record, or a link or an open write uses its
	// register, a placeholder record takes the unlinked mark.
	if e.Record.IsZero() || sh != nil || in != nil {
		e.Record = links.UnlinkMarkerID(t, e.System, e.Key)
	}
	return links.EmitUnlink(t, e.System, e.Record, e.Key)
}

// readmit lets a local record sync again that was unlinked or excluded.
func readmit(t *txn.Txn, system string, key connectors.Key) error {
	if err := waits.CloseHoldWithCode(t, system, t.RecordID(system, key), model.CodePairFailed); err != nil {
		return err
	}
	return links.ClearUnlink(t, system, key)
}

// HandleSyncRequested selects a local record for sharing and enqueues its read.
func HandleSyncRequested(t *txn.Txn, e event.SyncRequested) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	if e.ShareUnlinked {
		if err := shareAgain(t, e.System, e.Key); err != nil {
			return err
		}
	}
	if e.ShareErased {
		if err := erasure.Release(t, e.System, e.Key); err != nil {
			return err
		}
	}
	// Store both that a person has asked for this particular record, and that the record is selected, as a backfill would select
	// it.
	if err := record.ShareByName(t, e.System, e.Key); err != nil {
		return err
	}
	if err := shadow.Select(t.Tx, e.System, e.Key); err != nil {
		return err
	}
	return waits.EnqueueNamed(t, e.System, e.Key, "", model.CauseOther)
}

// shareAgain lets a local record be shared although it was unlinked. If the record is linked and syncing instead, shareAgain asks
// the other systems to replace their copies if those were deleted.
func shareAgain(t *txn.Txn, system string, key connectors.Key) error {
	sh, err := t.ShadowByKey(system, key)
	switch {
	case err != nil:
		return err
	case sh == nil:
		return readmit(t, system, key)
	case sh.State() != shadow.Synced:
		return nil
	}
	return links.RenewSharing(t, system, sh)
}

// otherAgent returns a message for the operator if the record must not be linked, because another agent of this site uses the
// same system name. Otherwise it returns "". See [lifecycle.OtherAgent].
func otherAgent(t *txn.Txn, system string, id crdt.RecordID) (message string, err error) {
	err = pipeline.Run(t, system, id, func(p *plan.FieldPlanner) { message = lifecycle.OtherAgent(p.Planner, id) })
	return message, err
}
