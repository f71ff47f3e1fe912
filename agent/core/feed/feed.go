package feed

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file handles the changes that arrive from the hub. HandleFeedBatch stores each register of a batch in the local feed
// (receiveRegister). processRegister then decides which work the register causes. For example, a partner's new priority for a
// ticket queues that ticket in each system whose shadow has an older version.
//
// The feed also returns this agent's own ops, which are called echoes here.
//
// A merge register names the record that a duplicate was merged into. To offer a record is to have this step either start its write
// or queue it.

// HandleFeedBatch stores a batch's registers in the local feed, enqueues the affected records, and
// advances the feed cursor.
func HandleFeedBatch(t *txn.Txn, e event.FeedBatch) error {
	f, err := localfeed.GetFeed(t.Tx, e.Pact)
	if err != nil || f.Epoch != e.Cursor.Epoch || f.Reseed.Active {
		return err // another epoch, or a batch during a reseed
	}
	if err := reports.NoteBatch(t, &e, &f); err != nil {
		return err
	}
	if e.Cursor.Offset < f.Offset {
		return nil // a duplicate
	}
	if err := dropUnverified(t, &e); err != nil {
		return err
	}
	if e.Entries, err = dropRetired(t, &e, &f); err != nil {
		return err
	}
	// Another copy of this agent has emitted ops under this very incarnation, so this copy stops.
	if cloned, err := hasClonedOps(t, &e); err != nil {
		return err
	} else if cloned {
		return markSuperseded(t, t.Self.Incarnation)
	}
	if err := detectForgottenOps(t, &e, &f); err != nil {
		return err
	}
	if err := receiveWithinLimit(t, &e, &f); err != nil {
		return err
	}
	f.Offset, f.Head = e.Cursor.Offset, max(e.Head, e.Cursor.Offset)
	f.MaxHead = max(f.MaxHead, f.Head)
	f.CaughtUp = f.CaughtUp || f.Offset >= f.Head
	if f.Offset >= f.Head {
		// The feed omits replaced versions, so the local feed is known to be complete only at the head.
		f.CompleteThrough = f.Offset
		advanceKeyCutoff(t, e.Pact, &f)
	}
	if e.Lineage != nil {
		f.Lineage = e.Lineage
	}
	if err := localfeed.PutFeed(t.Tx, e.Pact, f); err != nil {
		return err
	}
	if err := trimOutbox(t, &f, e.Pact); err != nil {
		return err
	}
	if err := acquireLease(t, e.Pact, &f); err != nil {
		return err
	}
	if err := erasure.Advance(t, e.Pact, &f); err != nil {
		return err
	}
	if err := AdvanceDisclosure(t, e.Pact, &f); err != nil {
		return err
	}
	return reports.AdvanceAttestations(t, e.Pact, &f)
}

// receiveRegister stores one register from the feed and enqueues the work that the register may cause. caughtUp is true if the
// feed had been read to its head before this batch.
func receiveRegister(t *txn.Txn, r *crdt.Register, to *localfeed.Receiver, caughtUp bool) error {
	key := &r.Op.Key
	received, err := txn.ReceivedRecord(t, key)
	if err != nil {
		return err
	}
	if key.Field.IsErasure() || received.Erased() {
		return receiveErased(t, received, r, to)
	}
	// old is the previous version of a merge register. It may be an op in the outbox, because this agent applies its own merge
	// when it emits the op.
	var old crdt.OpID
	if key.Field == crdt.FieldMergedInto {
		if old, err = txn.DesiredID(t, *key); err != nil {
			return err
		}
	}
	if err := endReplacedKeyWait(t, r); err != nil {
		return err
	}
	var stored crdt.Register
	changed, err := putReceived(t, to, received, r, &stored)
	if err != nil {
		return err
	}
	applied, err := isAppliedEcho(t, r)
	if err != nil {
		return err
	}
	// stored is now the previous version. After an applied echo, the shadows have r's version, and need no origin of the previous
	// version.
	if changed && !applied && !stored.IsZero() {
		if err := saveReplacedOrigin(t, &stored); err != nil {
			return err
		}
	}
	if changed && caughtUp && !key.IsAttestation() {
		journalReceived(t, r)
	}
	// The versions of a feed that is read for the first time are no changes. Those that an agent reads after a pause are.
	if changed && (caughtUp || !stored.IsZero()) {
		if err := record.KeepReplacedByReceived(t, &r.Op, &stored); err != nil {
			return err
		}
	}
	p := t.Config.View(key.Pact, key.Type)
	if key.Field.IsConflict() && changed {
		return fields.ReceiveConflict(t, r)
	}
	if p == nil || key.Field.IsConflict() {
		return nil
	}
	if key.Record == crdt.LeaseRecord() && key.Type == p.Whole().Record {
		return receiveLease(t, r)
	}
	// This register says that a system is sharing its existing records. It causes no work here, because the scheduler reads it.
	if _, _, load := key.Field.LoadOf(); load {
		return nil
	}
	if err := processForLaterMembers(t, p, r, caughtUp); err != nil {
		return err
	}
	if !applied && t.LacksKey(r) {
		return awaitKey(t, p, r, caughtUp)
	}
	return processRegister(t, p, r, arrival{
		changed: changed, caughtUp: caughtUp, undeleted: isUndelete(&stored, r), unseen: changed && old != r.Op.ID(), applied: applied,
	})
}

// complete returns r with its digest and its opened value, which the driver may have left out; see event.FeedBatch.
func complete(t *txn.Txn, r *crdt.Register) *crdt.Register {
	if r.Digest != (crdt.Digest{}) && (r.Op.Opened != nil || keyring.KeyID(&r.Op) == "") {
		return r
	}
	r = new(crdt.NewRegister(r.Op, r.Origin))
	r.Op.Opened = t.Config.Keyring.Opened(&r.Op)
	return r
}

// putReceived stores r with [localfeed.Receiver.Put], which copies the previous version to old. If r is the echo of an op in the
// outbox, putReceived passes that op's position in the outbox. changed is true if r has replaced the version in the local feed.
func putReceived(t *txn.Txn, to *localfeed.Receiver, received localfeed.Record, r, old *crdt.Register) (changed bool, err error) {
	var position uint64
	if t.IsOwnAuthor(r.Op.Author) {
		o, err := t.Outbox(r.Op.Key.Pact)
		if err != nil {
			return false, err
		}
		e, err := o.Peek(r.Op.ID())
		if err != nil {
			return false, err
		}
		if e != nil && isSameSignedOp(&e.Op, &r.Op) {
			position = e.Position
		}
	}
	return to.Put(received, r, old, position)
}

// isSameSignedOp reports whether two ops have the same key, stamp, signature and value.
func isSameSignedOp(a, b *crdt.Op) bool {
	return a.Key == b.Key && a.Stamp == b.Stamp && bytes.Equal(a.Batch.Signature(), b.Batch.Signature()) && bytes.Equal(a.Value, b.Value)
}

// receiveErased takes the place of receiveRegister for the registers that concern an erasure: the tombstone that erases a record,
// the sites' reports about that erasure, and any register of a record that is already erased.
func receiveErased(t *txn.Txn, received localfeed.Record, r *crdt.Register, to *localfeed.Receiver) error {
	key, before := r.Op.Key, received.Erased()
	if p := t.Config.Pacts[key.Pact]; key.Field.IsErasure() && (p == nil || p.CheckFeedOp(&r.Op) != "") {
		return DropReceivedOp(t, key.Pact, &r.Op, model.CodeOpWithdrawnRight, "the sync does not allow it")
	}
	if err := endReplacedKeyWait(t, r); err != nil {
		return err
	}
	changed, err := putReceived(t, to, received, r, new(crdt.Register))
	if err != nil || !received.Erased() {
		return err
	}
	if !changed {
		return nil
	}
	if err := links.EnqueueFollowers(t, key); err != nil {
		return err
	}
	return erasure.Receive(t, r, !before)
}

// isAppliedEcho reports whether r is this agent's own op, and all systems already had its version when the op was emitted. Such
// an echo needs no write. Any step that has changed a shadow since then has also queued the necessary work.
func isAppliedEcho(t *txn.Txn, r *crdt.Register) (bool, error) {
	if f := r.Op.Key.Field; r.Op.Author != t.Author() || f.Reserved() && f != crdt.FieldLifecycle {
		return false, nil
	}
	o, err := t.Outbox(r.Op.Key.Pact)
	if err != nil {
		return false, err
	}
	return o.IsApplied(&r.Op)
}

// saveReplacedOrigin is called when a newer version has replaced the version old in the local feed. If this agent wrote old, it
// copies old's origin to the shadows that still have that version, because the local feed can no longer supply the origin. See
// [plan.Registers.WithOrigin].
func saveReplacedOrigin(t *txn.Txn, old *crdt.Register) error {
	key := old.Op.Key
	if old.Origin.IsZero() || key.Field.Reserved() || !t.IsOwnAuthor(old.Op.Author) {
		return nil
	}
	for _, system := range t.SystemsForKey(key) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh != nil {
			saveOrigin(t, system, sh, old)
		}
	}
	return nil
}

// saveOrigin stores the origin of r in the shadow sh, if the shadow has r's version. It reports whether the shadow has changed.
func saveOrigin(t *txn.Txn, system string, sh *shadow.Record, r *crdt.Register) bool {
	f := sh.Fields.Get(r.Op.Key.Field)
	if f.Version.ID != r.Op.ID() || f.Version.Origin == r.Origin {
		return false
	}
	f.Version.Origin = r.Origin
	sh.Fields.Set(r.Op.Key.Field, f)
	t.MarkShadowDirty(system, sh)
	return true
}

// arrival describes how a register came to be processed.
type arrival struct {
	// changed is true if the register has replaced the version in the local feed.
	changed bool
	// unseen is true if the register has changed, and is not a merge that this agent has already applied from its outbox.
	unseen bool
	// undeleted is true if the register marks a deleted record as live again.
	undeleted bool
	// applied is true if the register is an echo whose version all systems already have.
	applied bool
	// caughtUp is true if the feed had been read to its head before the register arrived.
	caughtUp bool
}

// processRegister enqueues the work that a stored register may cause. It also adds the record to the indexes by natural key and by
// identifiers, through which a local record finds its shared record. p is the pact's view for the register's type.
func processRegister(t *txn.Txn, p *pact.Pact, r *crdt.Register, a arrival) error {
	key := r.Op.Key
	if key.Type != p.Record {
		return receiveChild(t, p, r, a)
	}
	if a.changed || !a.caughtUp {
		received := func(key crdt.Key) (crdt.Register, error) { return txn.ReceivedRegister(t, key) }
		if err := links.IndexNaturalKey(t, p, key, received); err != nil {
			return err
		}
		if err := links.IndexIdentifiers(t, p, key.Record, key.Field); err != nil {
			return err
		}
	}
	// An owned register is one that only one site writes; see processOwnedRegister.
	_, owned := key.Field.Owner()
	// Readers are the records whose binding expressions read this record, for example through a reference.
	if a.changed && (!owned || key.Field.IsUnshared()) {
		if err := refs.WakeReaders(t, key); err != nil {
			return err
		}
	}
	if a.changed && key.Field.Reserved() {
		// If this agent has deleted the record, schedule the time at which the deleted record is erased.
		if err := erasure.NoteDeletion(t, r); err != nil {
			return err
		}
	}
	// In this register, a system reports what it could not apply, which includes redacted text that it still has.
	if _, _, held := key.Field.HeldOf(); held {
		return reports.ReceiveKept(t, p, r)
	}
	if owned {
		return processOwnedRegister(t, r, a)
	}
	if key.Field == crdt.FieldMergedInto {
		return links.SyncMergeState(t, p, key.Record, a.unseen)
	}
	if target, _, err := t.MergeTargetOf(p, key.Record); err != nil {
		return err
	} else if !target.IsZero() {
		// The record was merged into target, and the author of this edit had not seen the merge.
		return links.CopyToMergeTarget(t, p, key.Record, target, false)
	}
	if a.changed && plan.IsFollowed(p, key.Field) {
		if err := links.EnqueueFollowers(t, key); err != nil {
			return err
		}
	}
	if a.changed {
		if err := enqueueSameAddress(t, r); err != nil {
			return err
		}
	}
	if a.applied && !a.undeleted {
		// The echo adds only the version's origin, and only the policy of an open conflict waits for that origin.
		if open, err := localfeed.ConflictsOf(t.Tx, key); err != nil || len(open) == 0 {
			return err
		}
	}
	for _, system := range t.SystemsForKey(key) {
		if a.undeleted && a.changed {
			if err := links.UnlinkIfDetached(t, system, key.Record); err != nil {
				return err
			}
		}
		if err := enqueueIfOutdated(t, system, r, a); err != nil {
			return err
		}
	}
	return nil
}

// processOwnedRegister is the part of processRegister for a register that only one site writes. Examples are a link register, a
// record's number in a system, and an absence register, which reports that a system no longer has the record.
func processOwnedRegister(t *txn.Txn, r *crdt.Register, a arrival) error {
	key := r.Op.Key
	if site, system, ok := key.Field.LinkOf(); ok {
		// A null link says that the record has left the scope of that system.
		if model.IsNullLink(t.Config.Keyring, r) {
			if err := waits.EnqueueIfHeld(t, key, model.CodeKeyOutOfScope); err != nil {
				return err
			}
		}
		if site != t.Config.Site {
			return links.WakeByLink(t, key)
		}
		// Only a link that an earlier incarnation made for one of this agent's systems is restored.
		if r.Op.Author == t.Author() || !slices.Contains(t.SystemsForKey(key), system) {
			return nil
		}
		return links.RestoreLink(t, system, key)
	}
	// A record that no longer syncs has no differences, so a sweep's or a verification's finding about the record may be over.
	if key.Field.IsUnshared() || links.IsAbsence(key.Field) {
		for _, system := range t.SystemsForKey(key) {
			if err := scan.RecheckRecord(t, system, key.Record); err != nil {
				return err
			}
		}
	}
	if key.Field.IsUnshared() {
		return receiveUnshared(t, r, a)
	}
	if links.IsAbsence(key.Field) {
		return links.ReceiveAbsence(t, key)
	}
	// An existing record that could not be matched may have lacked only this number.
	if _, _, numbers := key.Field.NumberOf(); numbers && a.changed {
		if err := waits.EnqueueIfHeld(t, key, model.CodeExistingUnmatched); err != nil {
			return err
		}
	}
	if a.changed || !a.caughtUp {
		return reports.IndexNumber(t, r)
	}
	return nil // an unchanged register needs no work
}

// receiveUnshared handles the register that says whether a record is still shared. It offers the record to each system that lacks
// it. A system that is linked to the record may replace a copy that was deleted.
func receiveUnshared(t *txn.Txn, r *crdt.Register, a arrival) error {
	key := r.Op.Key
	for _, system := range t.SystemsForKey(key) {
		sh, err := t.LoadShadow(system, key.Record)
		switch {
		case err != nil:
		case sh == nil:
			err = enqueueIfOutdated(t, system, r, a)
		case a.changed && key.Type == t.PactOf(system).Record:
			err = links.ReceiveRenewal(t, system, sh, r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isUndelete reports whether r marks a record as live, while old, the previous version in the local feed, marks it as deleted.
func isUndelete(old, r *crdt.Register) bool {
	return r.Op.Key.Field == crdt.FieldLifecycle && !old.IsZero() && plan.IsValidDelete(old) && !plan.IsDeleted(r)
}

// receiveChild handles a register of an entry, such as a comment, and lists it among its parent's entries. Once the entry's
// content and lifecycle have both arrived, receiveChild enqueues the parent in each system whose copy of the entry is missing or
// outdated.
func receiveChild(t *txn.Txn, p *pact.Pact, r *crdt.Register, a arrival) error {
	content, err := localfeed.Register(t.Tx, r.Op.Key.Sibling(pact.FieldEntry))
	if err != nil {
		return err
	}
	if r.Op.Key.Field == pact.FieldEntry {
		if err := holdIfUnreadable(t, p, &content); err != nil {
			return err
		}
	}
	parent, ok := entries.EntryParent(txn.Keys(t), p, &content)
	if !ok {
		return nil
	}
	key := r.Op.Key
	if err := localfeed.AddChild(t.Tx, key.Pact, parent, key.Record); err != nil {
		return err
	}
	// If the parent is erased, the entry comes from a site that had not seen the erasure, and is removed too.
	if erased, err := erasure.Resume(t, plan.RegisterKey(p, parent, "")); err != nil || erased {
		return err
	}
	life, err := localfeed.Register(t.Tx, key.Sibling(crdt.FieldLifecycle))
	if err != nil || life.IsZero() {
		return err
	}
	if a.changed {
		if err := links.EnqueueFollowers(t, plan.RegisterKey(p, parent, "")); err != nil {
			return err
		}
	}
	for _, system := range t.SystemsForKey(key) {
		// If the parent was merged into another record, that record gets the entry.
		parent, err := links.SurvivorOf(t, system, parent)
		if err != nil {
			return err
		}
		sh, err := t.LoadShadow(system, parent)
		if err != nil {
			return err
		}
		// If the system lacks the parent, the entry is written after the parent is created. A follower's shadow has a
		// placeholder ID, which is not the parent of any entry.
		if sh == nil || sh.IsFollower() {
			continue
		}
		// A copy report says that a system's copy of the entry still has content that the author has withdrawn.
		if entries.IsCopyReport(key.Field) {
			if err := pipeline.RunForEntry(t, system, sh.ID, key.Record, func(p *entries.Planner) { entries.ReceiveCopyReport(p, key) }); err != nil {
				return err
			}
			continue
		}
		if changed, err := needsSync(t, system, parent, &content, &life); err != nil {
			return err
		} else if !changed {
			continue
		}
		if err := noticeQueued(t, system, r, parent, a); err != nil {
			return err
		}
		if err := waits.EnqueueKey(t, system, sh.Key); err != nil {
			return err
		}
	}
	return nil
}

// enqueueIfOutdated enqueues a record in a system, unless the record's shadow already has the version in r. If the system has
// refused to create the record, a changed register makes the agent try again.
//
// A paused link (restricted, out of scope or deleted elsewhere) is enqueued only for its lifecycle, and for a possible redaction.
func enqueueIfOutdated(t *txn.Txn, system string, r *crdt.Register, a arrival) error {
	key := r.Op.Key
	sh, err := t.LoadShadow(system, key.Record)
	if err != nil {
		return err
	}
	if sh == nil {
		if life, err := txn.DesiredID(t, key.Sibling(crdt.FieldLifecycle)); err != nil || life.IsZero() {
			return err // the record is incomplete
		}
		life, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
		if err != nil {
			return err
		}
		if h, ok, err := waits.LoadHold(t, system, key.Record, ""); err != nil {
			return err
		} else if ok && a.changed && h.IsRefusedCreate() {
			if _, err := waits.Release(t, h); err != nil {
				return err
			}
		}
		// A fresh record was shared recently, and is created ahead of the older records that wait in the queue.
		fresh := t.IsFresh(life.Op.Stamp)
		if fresh && key.Field == crdt.FieldLifecycle {
			if err := noticeQueued(t, system, r, crdt.RecordID{}, a); err != nil {
				return err
			}
		}
		t.Offer(txn.Offer{System: system, Record: key.Record, Fresh: fresh})
		return nil
	}
	// The shadow has this version, so only the version's origin can be new. An open conflict may be waiting for that origin.
	if f, observed := sh.Fields.Lookup(key.Field); observed && f.Version.ID == r.Op.ID() {
		if !saveOrigin(t, system, sh, r) {
			return nil
		}
		return fields.EnqueueIfConflicted(t, system, sh, key)
	}
	if !a.changed && sh.State().IsDetached() { // the feed is repeated, as in a new epoch
		life, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
		if err != nil {
			return err
		}
		if !life.IsZero() && plan.IsDeleted(&life) {
			return nil // deleted here and in the pact; a listing reports the record if a user restores it
		}
	}
	if key.Field == crdt.FieldLifecycle && !sh.State().IsPaused() {
		if needed, err := wakeForLifecycle(t, system, sh.Key, r); err != nil || !needed {
			return err
		}
	}
	if key.Field != crdt.FieldLifecycle && sh.State().IsPaused() {
		// The new text may be a redaction, which concerns even a record that no longer syncs.
		if a.changed && !sh.State().IsDetached() && stages.IsWithdrawable(t.PactOf(system), key.Field) {
			return waits.EnqueueKey(t, system, sh.Key)
		}
		return nil
	}
	if err := noticeQueued(t, system, r, crdt.RecordID{}, a); err != nil {
		return err
	}
	if key.Field.Reserved() || key.Field.IsPart() {
		return waits.EnqueueKey(t, system, sh.Key)
	}
	t.Offer(txn.Offer{System: system, Record: key.Record, Key: sh.Key})
	return nil
}

// noticeQueued emits the notice that a system has to apply r. It does so only for a new version that arrives live, and not for a
// version that the agent reads while it catches up or that comes from an earlier epoch. parent is zero unless r belongs to an
// entry.
func noticeQueued(t *txn.Txn, system string, r *crdt.Register, parent crdt.RecordID, a arrival) error {
	if !a.changed || !a.caughtUp {
		return nil
	}
	key := r.Op.Key
	f, err := localfeed.GetFeed(t.Tx, key.Pact)
	if err != nil || r.Origin.Epoch != f.Epoch {
		return err
	}
	// Convert the stamp to the agent's clock, which is AheadMillis ahead of the hub's.
	edited := r.Op.Stamp.Millis() + t.Self.AheadMillis
	if txn.RankOf(t, r) == plan.RankYields {
		edited = t.Now // its stamp is not the time of the edit; see plan.Op.SetStamp
	}
	t.AddEffect(effect.Notice{
		Kind: effect.NoticeQueued, System: system, Pact: key.Pact, Record: key.Record, Parent: parent, Field: key.Field,
		EditedMillis: edited, FirstVersion: r.Op.Base.Pred == crdt.OpID{},
	})
	return nil
}

// wakeForLifecycle reports whether the lifecycle in r requires action on a linked record. That is the case if r is a delete, or
// if the record has a hold that r may end.
//
// wakeForLifecycle then also ends a backoff that r makes pointless. The record may be backing off because the system did not
// return it, or because references have blocked an earlier delete that r replaces.
func wakeForLifecycle(t *txn.Txn, system string, key connectors.Key, r *crdt.Register) (needed bool, err error) {
	h, held, err := waits.LoadHold(t, system, r.Op.Key.Record, "")
	switch {
	case err != nil:
		return false, err
	case !held && !plan.IsDeleted(r):
		return false, nil
	case h.Code == model.CodeReferenced && h.Version != r.Op.ID():
		return true, waits.ResetBackoff(t, system, model.KeyItem(key))
	}
	return true, waits.WakeMissing(t, system, key)
}

// journalReceived adds a journal line for a new version in the feed, and a notice for a new
// conflict. It is not called before the feed has first caught up; the hub's history covers those versions.
func journalReceived(t *txn.Txn, r *crdt.Register) {
	key := &r.Op.Key
	if of, ok := key.Field.ConflictOf(); ok {
		l, err := crdt.DecodeConflict(&r.Op)
		if err != nil {
			return
		}
		line := journal.Line{Kind: journal.Conflicted, Field: of, Op: l.Loser.ID(), Base: l.Winner.ID, Stamp: l.Loser.Stamp, Evidence: l.Loser.Evidence}
		if l.State == crdt.ConflictResolved {
			line.Kind, line.Base = journal.Resolved, l.Resolver.ID
		} else {
			t.AddEffect(effect.Notice{Kind: effect.NoticeConflict, Pact: key.Pact, Record: key.Record, Field: of})
		}
		t.AddJournalLine(key.Pact, key.Record, line)
		return
	}
	if t.IsOwnAuthor(r.Op.Author) {
		return // journaled when it was emitted
	}
	site, system, link := key.Field.LinkOf()
	if link && model.IsNullLink(t.Config.Keyring, r) {
		t.AddJournalLine(key.Pact, key.Record, journal.Line{
			Kind: journal.LeftScope, Code: "record.out_of_scope", Note: "at " + string(site) + ", in system " + system + ": edits no longer sync to or from that system",
		})
		return
	}
	if model.IsBookkeeping(&r.Op) {
		return
	}
	t.AddJournalLine(key.Pact, key.Record, journal.Line{
		Kind: journal.Received, System: system, Field: key.Field, Op: r.Op.ID(), Base: r.Op.Base.Pred, Stamp: r.Op.Stamp,
		Evidence: r.Op.Evidence, Binding: r.Op.Binding,
	})
}

// HandleRereadFeed resets the feed cursor of a pact to the start.
func HandleRereadFeed(t *txn.Txn, e event.RereadFeed) error {
	f, err := localfeed.GetFeed(t.Tx, e.Pact)
	if err != nil || f.Epoch == 0 || f.Reseed.Active {
		return err // the cursor is at the start already
	}
	f.Offset, f.CaughtUp = 0, false
	return localfeed.PutFeed(t.Tx, e.Pact, f)
}

// enqueueSameAddress queues the records that only share an address with the record of r. They get an unsubscribe, and may have an
// unsubscribe for a new shared record.
func enqueueSameAddress(t *txn.Txn, r *crdt.Register) error {
	key := r.Op.Key
	if key.Field != crdt.FieldLifecycle && txn.RankOf(t, r) != plan.RankPrevails {
		return nil
	}
	for _, system := range t.SystemsForKey(key) {
		if err := links.EnqueueSameAddress(t, system, key.Record); err != nil {
			return err
		}
	}
	return nil
}
