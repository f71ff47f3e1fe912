package core

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Cursor returns the position from which to subscribe to a pact's feed.
func Cursor(tx store.Tx, name crdt.Pact) (crdt.Position, error) {
	f, err := inbox.GetFeed(tx, name)
	return f.Cursor(), err
}

// feedCaughtUp reports whether the feed was read up to the last known head. Only then can an
// unknown record of the agent's account be treated as new, because the store may be stale without
// any sign of it.
func (t *step) feedCaughtUp(name crdt.Pact) (bool, error) {
	f, err := inbox.GetFeed(t.tx, name)
	return f.Offset >= f.Head, err
}

// handleOpened starts a new incarnation and recovers the work that was in flight.
func (t *step) handleOpened(e Opened) error {
	restartMillis := t.now
	if t.self.Incarnation == 0 {
		restartMillis = 0
		t.self.Seed, t.self.Generation = e.Entropy, 1
		if e.Recovery != [32]byte{} {
			t.self.Seed, t.self.Generation = e.Recovery, 2
		}
	}
	if t.self.Superseded != 0 && !e.TakeOver {
		return fmt.Errorf("%w: its incarnation is %d", ErrSuperseded, t.self.Superseded)
	}
	supersededBy := t.self.Superseded
	t.self.Leased, t.self.Superseded = 0, 0
	nonce := binary.BigEndian.Uint16(e.Entropy[:])
	if err := errors.Join(t.startIncarnation(supersededBy, nonce), t.rebuildAlertCounts()); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(t.cfg.Pacts)) {
		f, err := inbox.GetFeed(t.tx, name)
		if err != nil {
			return err
		}
		f.Head = inbox.HeadUnknown
		f.RestartMillis = restartMillis
		if err := t.reindexIfKeyChanged(t.cfg.Pacts[name], &f); err != nil {
			return err
		}
		if err := inbox.PutFeed(t.tx, name, f); err != nil {
			return err
		}
	}
	for _, system := range slices.Sorted(maps.Keys(t.cfg.Systems)) {
		if err := t.noteConnected(system, restartMillis == 0 && t.self.Generation > 1); err != nil {
			return err
		}
		if err := t.requeueJobReads(system); err != nil {
			return err
		}
		if err := errors.Join(t.requeueIssued(system), t.requeueIssued(transferQueue(system)), shadow.InitCount(t.tx, system)); err != nil {
			return err
		}
		open, err := t.listIntents(system)
		if err != nil {
			return err
		}
		for _, in := range open {
			if in.deletesDuplicate() {
				err = t.deleteIntent(system, in) // the next read deletes it again if it still exists
			} else if in.awaitsDriver() {
				err = t.markInDoubt(system, in)
			}
			if err == nil {
				err = t.enqueueNow(system, t.itemOfIntent(in))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// itemOfIntent returns the work item that determines the outcome of a write.
func (t *step) itemOfIntent(in *intent) workItem {
	if in.Key == "" {
		return recordItem(in.Record)
	}
	return keyItem(in.Key)
}

func (t *step) handleHandshake(e Handshake) error {
	if err := t.calibrateClock(e.HubMillis); err != nil {
		return err
	}
	f, err := inbox.GetFeed(t.tx, e.Pact)
	if err != nil {
		return err
	}
	var known uint64 // the newest incarnation that the hub has seen
	for _, a := range e.Authors {
		known = max(known, a.Author.Incarnation)
	}
	stale, err := t.hubHasUnknownOps(e, f.HandledIncarnation)
	if err != nil {
		return err
	}
	if stale && t.isSupersededBy(known, &f) {
		return t.markSuperseded(known)
	}
	first := !f.HeadKnown()
	renewed, newEpoch := stale, f.Epoch != e.Epoch
	switch {
	case newEpoch:
		if f.Epoch != 0 {
			t.addEffect(Notice{Kind: NoticeNewEpoch, Pact: e.Pact})
		}
		renewed = f.Epoch != 0
		if f = feedForNewEpoch(&f, &e); !renewed && t.self.Generation > 1 {
			f.RestoreHead = max(e.Head, 1) // the lost store may have created records without publishing their links
		}
	case stale:
		// Read the feed from the start. Nothing may be captured while the store is older than the
		// ops that this agent has published.
		f.Offset, f.CaughtUp = 0, false
	}
	if stale {
		t.self.Leased = 0 // the lease was based on stale state; acquire it again
		f.HandledIncarnation = known
		if err := t.markStoreStale(e.Pact, &f, e.Head); err != nil {
			return err
		}
	}
	if renewed || stale {
		if err := t.renewIncarnation(known); err != nil {
			return err
		}
	}
	if newEpoch {
		if err := t.reopenOutbox(e); err != nil {
			return err
		}
	}
	if first {
		f.FirstHead = e.Head
	}
	f.Head, f.Lineage = e.Head, e.Lineage
	f.CaughtUp = f.CaughtUp || f.Offset >= f.Head && !f.Reseed.Active
	t.requestPublish(e.Pact, true)
	return errors.Join(inbox.PutFeed(t.tx, e.Pact, f), t.acquireLease(e.Pact, &f))
}

// reopenOutbox prepares the outbox for a hub with a new epoch. Pending ops are published again
// unchanged, continuing from the seqs at the end of the reseed. The exception is a gap left by a
// refused op that this hub never saw. Nothing can fill it, so all ops after it are reissued under
// the new incarnation.
func (t *step) reopenOutbox(e Handshake) error {
	all, err := outbox.List(t.tx, e.Pact)
	if err != nil {
		return err
	}
	seen := map[crdt.Author]crdt.Seq{}
	for _, a := range e.Authors {
		seen[a.Author] = a.Seen
	}
	gap := len(all)
	for i := 1; i < len(all); i++ {
		before := all[i].After
		if before != all[i-1].Op.ID() && seen[before.Author] < before.Seq {
			gap = i
			break
		}
	}
	renamed := map[crdt.OpID]crdt.OpID{}
	for _, entry := range all[gap:] {
		op, base := entry.Op, entry.Base()
		if to, ok := renamed[base.Pred]; ok {
			base.Pred = to
		}
		if err := t.dropFromOutbox(entry); err != nil {
			return err
		}
		if counter, _, share := op.Key.Field.ShareOf(); share {
			// Another member may reseed this delta, so reissuing it could count it twice.
			if err := t.resetCounterShadows(op.Key, counter); err != nil {
				return err
			}
			continue
		}
		reissued, err := t.reissueOp(op, base, op.Stamp)
		if err != nil {
			return err
		}
		renamed[op.ID()] = reissued.ID
		if err := t.replaceVersion(op.Key, op.ID(), reissued); err != nil {
			return err
		}
	}
	return outbox.ResetAcks(t.tx, e.Pact)
}

func (t *step) handleFeedBatch(e FeedBatch) error {
	f, err := inbox.GetFeed(t.tx, e.Pact)
	if err != nil || f.Epoch != e.Cursor.Epoch || e.Cursor.Offset < f.Offset || f.Reseed.Active {
		return err // another epoch, a duplicate, or a batch during a reseed
	}
	if cloned, err := t.hasClonedOps(&e); err != nil {
		return err
	} else if cloned {
		return t.markSuperseded(t.self.Incarnation)
	}
	if err := t.detectForgottenOps(&e, &f); err != nil {
		return err
	}
	for i := range e.Entries {
		r := &e.Entries[i]
		if r.Op.Key.Pact != e.Pact {
			continue // a correct hub never sends this
		}
		if err := t.receiveRegister(r, f.CaughtUp); err != nil {
			return err
		}
	}
	f.Offset, f.Head = e.Cursor.Offset, max(e.Head, e.Cursor.Offset)
	f.CaughtUp = f.CaughtUp || f.Offset >= f.Head
	if f.Offset >= f.Head {
		f.CompleteThrough = f.Offset
	}
	if e.Lineage != nil {
		f.Lineage = e.Lineage
	}
	if err := inbox.PutFeed(t.tx, e.Pact, f); err != nil {
		return err
	}
	return errors.Join(t.trimOutbox(&f, e.Pact), t.acquireLease(e.Pact, &f))
}

// receiveRegister stores one register from the feed and enqueues the work that it may cause.
// caughtUp means that the feed had been read to its head before.
func (t *step) receiveRegister(r *crdt.Register, caughtUp bool) error {
	key := r.Op.Key
	undeleted, err := t.isUndelete(r)
	if err != nil {
		return err
	}
	var old crdt.Register // this agent's own merge was applied when it was emitted
	if key.Field == crdt.FieldMergedInto {
		if old, err = t.desiredRegister(key); err != nil {
			return err
		}
	}
	changed, err := inbox.Put(t.tx, r)
	if err != nil {
		return err
	}
	if changed && caughtUp {
		t.journalReceived(r)
	}
	p := t.cfg.Pacts[key.Pact]
	if key.Field.IsConflict() && changed {
		return t.receiveConflict(r)
	}
	if p == nil || key.Field.IsConflict() {
		return nil
	}
	if key.Type != p.Record {
		return t.receiveChild(p, r)
	}
	if changed || !caughtUp {
		if err := t.indexNaturalKey(p, r); err != nil {
			return err
		}
	}
	if key.Record == crdt.LeaseRecord() {
		return t.receiveLease(r)
	}
	if isAbsence(key.Field) {
		return t.receiveAbsence(key)
	}
	if site, system, ok := key.Field.LinkOf(); ok {
		if _, bound := t.cfg.Systems[system]; !bound || site != t.cfg.Site {
			return nil
		}
		return t.restoreLink(system, key)
	}
	if _, owned := key.Field.Owner(); owned {
		return nil // numbers, cutoffs and hold reports change nothing in a system
	}
	if key.Field == crdt.FieldMergedInto {
		return t.syncMergeState(p, key.Record, changed && old.Op.ID() != r.Op.ID())
	}
	if target, _, err := t.mergeTargetOf(p, key.Record); err != nil {
		return err
	} else if !target.IsZero() { // the author had not seen the merge
		return t.copyToMergeTarget(p, key.Record, target, false)
	}
	for _, system := range t.systemsOf(key.Pact) {
		if undeleted && changed {
			if err := t.unlinkIfDetached(system, key.Record); err != nil {
				return err
			}
		}
		if err := t.enqueueIfOutdated(system, r, changed); err != nil {
			return err
		}
	}
	return nil
}

// isUndelete reports whether r marks a record as live that the inbox has as deleted.
func (t *step) isUndelete(r *crdt.Register) (bool, error) {
	if r.Op.Key.Field != crdt.FieldLifecycle {
		return false, nil
	}
	old, err := inbox.Register(t.tx, r.Op.Key)
	if err != nil || old.IsZero() {
		return false, err
	}
	before, err := crdt.DecodeLifecycle(old.Op.Value)
	if err != nil || !before.Deleted {
		return false, nil
	}
	now, err := crdt.DecodeLifecycle(r.Op.Value)
	return err == nil && !now.Deleted, nil
}

// unlinkIfDetached drops the link of an undeleted record whose local copy was deleted, so that the
// record is created again.
func (t *step) unlinkIfDetached(system string, id crdt.RecordID) error {
	sh, err := t.loadShadow(system, id)
	if err != nil || sh == nil || !sh.Detached {
		return err
	}
	return t.unlinkRecord(system, sh)
}

// receiveChild indexes a child record. Once it is complete, receiveChild enqueues its parent in
// each system whose copy is missing or outdated.
func (t *step) receiveChild(p *pact.Pact, r *crdt.Register) error {
	content, err := inbox.Register(t.tx, r.Op.Key.Sibling(pact.FieldEntry))
	if err != nil {
		return err
	}
	parent, ok := entryParent(p, &content)
	if !ok {
		return nil
	}
	key := r.Op.Key
	if err := inbox.AddChild(t.tx, key.Pact, parent, key.Record); err != nil {
		return err
	}
	life, err := inbox.Register(t.tx, key.Sibling(crdt.FieldLifecycle))
	if err != nil || life.IsZero() {
		return err
	}
	for _, system := range t.systemsOf(key.Pact) {
		parent, err := t.survivorOf(system, parent)
		if err != nil {
			return err
		}
		sh, err := t.loadShadow(system, parent)
		if err != nil {
			return err
		}
		if sh == nil {
			continue // the entry is written after its parent is created
		}
		if changed, err := t.childNeedsSync(system, parent, &content, &life); err != nil {
			return err
		} else if !changed {
			continue
		}
		if err := t.enqueueNow(system, keyItem(sh.Key)); err != nil {
			return err
		}
	}
	return nil
}

// entryParent returns the parent of an entry register. It reports false if the register is
// unwritten or violates the pact.
func entryParent(p *pact.Pact, r *crdt.Register) (crdt.RecordID, bool) {
	if r.IsZero() || p.CheckFeedOp(&r.Op) != "" {
		return crdt.RecordID{}, false
	}
	v, err := crdt.OpenPlain(r.Op.Value)
	if err != nil {
		return crdt.RecordID{}, false
	}
	b, _ := v.Get("parent")
	if len(b.AsBytes()) != len(crdt.RecordID{}) {
		return crdt.RecordID{}, false
	}
	return crdt.RecordID(b.AsBytes()), true
}

// enqueueIfOutdated enqueues a record in a system unless its shadow already has the version in r. A
// changed register also closes the hold of a rejected create.
func (t *step) enqueueIfOutdated(system string, r *crdt.Register, changed bool) error {
	key := r.Op.Key
	sh, err := t.loadShadow(system, key.Record)
	if err != nil {
		return err
	}
	if sh == nil {
		life, err := t.desiredRegister(key.Sibling(crdt.FieldLifecycle))
		if err != nil || life.IsZero() {
			return err // the record is incomplete
		}
		if h, ok, err := t.loadHold(system, key.Record, ""); err != nil {
			return err
		} else if ok && changed && h.Code == codeCreateRefused {
			if err := t.closeHold(system, key.Record, ""); err != nil {
				return err
			}
		}
		ageMillis := t.now - t.self.AheadMillis - life.Op.Stamp.Millis()
		return t.enqueueItem(system, recordItem(key.Record), t.now, ageMillis < maxFreshAge.Milliseconds(), causeOther)
	}
	f, observed := sh.Fields[key.Field]
	if observed && f.Version.ID == r.Op.ID() {
		if f.Version.Origin == r.Origin {
			return nil
		}
		f.Version.Origin = r.Origin
		sh.Fields[key.Field] = f
		t.markShadowDirty(system, sh)
		return t.enqueueIfConflicted(system, sh, key)
	}
	if key.Field == crdt.FieldLifecycle && sh.Scope == shadow.InScope {
		if held, err := t.lifecycleNeedsRead(system, r); err != nil || !held {
			return err
		}
	}
	if key.Field != crdt.FieldLifecycle && sh.Scope != shadow.InScope {
		return nil
	}
	return t.enqueueNow(system, keyItem(sh.Key))
}

// lifecycleNeedsRead reports whether a lifecycle register requires action on a linked record: it is
// a delete, or it may end the record's hold.
func (t *step) lifecycleNeedsRead(system string, r *crdt.Register) (bool, error) {
	if l, err := crdt.DecodeLifecycle(r.Op.Value); err != nil || l.Deleted {
		return true, nil
	}
	_, held, err := t.loadHold(system, r.Op.Key.Record, "")
	return held, err
}

// Desired returns the join of a register's version in the feed and this agent's pending ops. own
// reports whether there are pending ops. r is zero if the register is unwritten.
func Desired(tx store.Tx, key crdt.Key) (r crdt.Register, own bool, err error) {
	if r, err = inbox.Register(tx, key); err != nil {
		return r, false, err
	}
	pending, err := outbox.Pending(tx, key)
	for i := range pending {
		local := crdt.NewRegister(pending[i].Op, crdt.Position{})
		r = *crdt.Join(&r, &local)
	}
	return r, len(pending) > 0, err
}
