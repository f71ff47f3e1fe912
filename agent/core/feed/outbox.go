package feed

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/hlc"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles the hub's answers to the ops that the agent has published, starting in HandleAcked. An accepted op stays in
// the outbox until the feed covers it, which means that the feed has delivered the op or a version that replaces it. A refused op
// is dropped from the outbox. The agent then reissues its value as a new op, or holds the edit for an operator.
//
// An entry here is an op in the outbox. The clock correction, AheadMillis, is subtracted from the agent's clock for stamps, because
// the hub refuses a stamp in its future ("stamp.future"). The hub also refuses a stamp that is not above the op's base
// ("stamp.base"), an ID that another op has ("seq.reused"), and an op of an incarnation that a newer one has replaced
// ("author.superseded").

// calibrateClock lowers the stored clock correction when the agent's clock is less far ahead of the
// hub's than before. Otherwise edits would be backdated forever. hubMillis is the hub's clock, or 0
// if unknown.
func calibrateClock(t *txn.Txn, hubMillis int64) error {
	if ahead := max(t.Now-hubMillis, 0); hubMillis > 0 && ahead < t.Self.AheadMillis {
		t.Self.AheadMillis = ahead
		return t.SaveIdentity()
	}
	return nil
}

// HandleAcked applies the hub's results for published ops.
func HandleAcked(t *txn.Txn, e event.Acked) error {
	f, err := localfeed.GetFeed(t.Tx, e.Pact)
	if err != nil || f.Epoch != e.Epoch {
		return err
	}
	if err := calibrateClock(t, e.HubMillis); err != nil {
		return err
	}
	o, err := t.Outbox(e.Pact)
	if err != nil {
		return err
	}
	for i := range e.Results {
		result := &e.Results[i]
		entry, found, err := o.PeekSent(result.Op, result.Sent)
		switch {
		case err != nil || !found:
		case result.Outcome == event.OutcomeApplied:
			err = handleAppliedOp(t, o, &entry, result.Offset)
		case result.Outcome == event.OutcomeRefused:
			var refused outbox.Entry
			if refused, _, err = outbox.Find(t.Tx, e.Pact, result.Op); err == nil {
				err = handleRefusedOp(t, refused, result.Reason, e.HubMillis)
			}
		// The hub has neither applied nor refused the op, so send the outbox again from its first op.
		default:
			t.RequestPublish(e.Pact, true)
		}
		if err != nil {
			return err
		}
	}
	if err := trimOutbox(t, &f, e.Pact); err != nil {
		return err
	}
	// Deleted records are erased after some time. That is checked here, because it needs the hub's clock.
	return erasure.Expire(t, e.Pact, &f, e.HubMillis)
}

// handleAppliedOp marks the outbox entry e as accepted by the hub at the given offset.
func handleAppliedOp(t *txn.Txn, o *outbox.Outbox, e *outbox.Entry, offset crdt.Offset) error {
	if op := &e.Op; !e.Acked && !model.IsBookkeeping(op) {
		t.AddJournalLine(op.Key.Pact, op.Key.Record, journal.Line{Kind: journal.Accepted, Field: op.Key.Field, Op: op.ID(), Stamp: op.Stamp})
	}
	if err := fields.WakeAwaitingRecord(t, e); err != nil {
		return err
	}
	return o.Ack(e.Position, offset)
}

// trimOutbox removes the acknowledged ops that the feed has covered. Until the feed has been read to its head, it stops at an op
// that is not in the local feed. The version that replaced the op may still lie ahead in the feed, and if the hub were lost now,
// the agent would have neither the op nor that version.
func trimOutbox(t *txn.Txn, f *localfeed.Feed, name crdt.Pact) error {
	complete := f.Offset >= max(f.Head, f.MaxHead)
	more, err := txn.TrimOutbox(t, name, f.Offset, func(e *outbox.Entry) (bool, error) {
		stored, err := txn.ReceivedRecord(t, &e.Op.Key)
		if err != nil {
			return false, err
		}
		id := e.Op.ID()
		if current, stamp, err := stored.Version(&e.Op.Key); err != nil {
			return false, err
		} else if current == id && stamp == e.Op.Stamp {
			return true, fields.WakeAwaitingRecord(t, e)
		}
		var r crdt.Register
		if err := stored.Register(&e.Op.Key, &r); err != nil {
			return false, err
		}
		// The op counts as received if the local feed has the op itself, or its author's next edit on top of it.
		if received := r.Op.ID() == id || r.Op.Author == id.Author && r.Op.Base.Pred == id; !received && !complete {
			return false, nil
		}
		if err := fields.WakeAwaitingRecord(t, e); err != nil {
			return false, err
		}
		return true, reports.CheckCovered(t, &e.Op, &r)
	})
	if more {
		t.WakeAt(t.Now)
	}
	return err
}

// HandleWoken continues the trimming of outboxes that did not fit in earlier steps, prunes the logs, and emits the
// value keys and attestations that are due.
func HandleWoken(t *txn.Txn) error {
	for _, name := range lists.SortedKeys(t.Config.Pacts) {
		f, err := localfeed.GetFeed(t.Tx, name)
		if err == nil && f.CaughtUp {
			err = trimOutbox(t, &f, name)
		}
		if err != nil {
			return err
		}
		if err := erasure.Advance(t, name, &f); err != nil {
			return err
		}
		if err := AdvanceDisclosure(t, name, &f); err != nil {
			return err
		}
		if err := reports.HandleWoken(t, name, &f); err != nil {
			return err
		}
		if f.Reseed.Active { // pruning would move its position
			continue
		}
		if more, err := outbox.PruneLog(t.Tx, name); err != nil {
			return err
		} else if more {
			t.WakeAt(t.Now)
		}
	}
	return nil
}

// handleRefusedOp handles an op that the hub has refused. An op that exceeds the site's quota stays in the outbox. Any other op
// is dropped.
//
// If a later op in the outbox is based on the dropped op, the later op takes over the dropped op's base. Otherwise the value is
// reissued if a new op may pass, as when only the stamp was at fault. If that is impossible, the edit is held for an operator.
func handleRefusedOp(t *txn.Txn, e outbox.Entry, reason string, hubMillis int64) error {
	const superseded = "author.superseded"
	key, id := e.Op.Key, e.Op.ID()
	if reason == superseded && e.Op.Author == t.Author() {
		return markSuperseded(t, t.Self.Incarnation+1)
	}
	if key.IsAttestation() {
		return dropRefusedAttestation(t, e, reason, hubMillis)
	}
	if key.Record == crdt.LeaseRecord() {
		return dropRefusedLease(t, e, reason)
	}
	if quota.IsLimit(reason) {
		return nil // the op waits in the outbox, and the driver sends it again when the site has room
	}
	// CodeFreed means that the op was refused for a limit, and that the site has room again. That needs no notice.
	if reason != quota.CodeFreed {
		t.AddEffect(effect.Notice{Kind: effect.NoticeRefused, Pact: key.Pact, Record: key.Record, Field: key.Field, Code: reason})
	}
	t.AddJournalLine(key.Pact, key.Record, journal.Line{Kind: journal.Refused, Field: key.Field, Op: id, Stamp: e.Op.Stamp, Code: reason})
	pending, err := outbox.Pending(t.Tx, key)
	if err != nil {
		return err
	}
	if err := dropFromOutbox(t, e); err != nil {
		return err
	}
	base := e.Base()
	onBase := shadow.Version{ID: base.Pred, Origin: base.Origin}
	if cur, err := t.DesiredRegister(key); err != nil {
		return err
	} else if cur.Op.ID() == base.Pred {
		onBase.Stamp = cur.Op.Stamp
	}
	for _, later := range pending {
		if later.Base().Pred == id {
			o, err := t.Outbox(key.Pact)
			if err != nil {
				return err
			}
			if err := o.Rebase(later.Position, base); err != nil {
				return err
			}
			return fields.ReplaceVersion(t, key, id, onBase)
		}
	}
	// keyReplaced is true if the op names a version of the pact that does not list the agent's current signing key.
	keyReplaced := reason == pact.ReasonVersion && e.Op.PactVersion < t.Config.Keyring.ListedSince(key.Pact, e.Op.Author)
	badStamp := reason == "stamp.future" || reason == "stamp.base"
	badID := reason == "seq.reused" || reason == superseded
	if badStamp || badID || keyReplaced || reason == quota.CodeFreed {
		reissued, ok, err := restampOp(t, e, reason, hubMillis)
		if err != nil {
			return err
		}
		if ok {
			return fields.ReplaceVersion(t, key, id, reissued)
		}
	}
	return holdDroppedOp(t, &e.Op, onBase, reason, "the hub refused this change")
}

// holdDroppedOp holds the edit behind an op that will not be published, in the system where the edit was made. It resets the
// shadows that have the op's version to onBase, the version on which the edit was made.
func holdDroppedOp(t *txn.Txn, op *crdt.Op, onBase shadow.Version, code, message string) error {
	for _, system := range t.SystemsForKey(op.Key) {
		sh, err := t.LoadShadow(system, op.Key.Record)
		if err != nil {
			return err
		}
		// merge is true if op combines an edit of this system with a concurrent edit. The edit is then this system's, whichever
		// version the shadow has.
		merge, err := fields.IsMergeOf(t, system, op)
		if err != nil {
			return err
		}
		if sh != nil && sh.Field(op.Key.Field).Version.ID != op.ID() && !merge && !op.Key.Field.Reserved() {
			continue // another system made the edit
		}
		if code == pact.ReasonField && !op.Key.Field.Reserved() && (sh == nil || t.IsUnbound(system, op.Key.Field)) {
			continue // the field was removed while the op was on its way
		}
		if err := waits.OpenHold(t, model.Hold{
			System: system, Record: op.Key.Record, Field: model.VisibleField(op.Key.Field), Code: code,
			Message: message, Outgoing: true, Version: op.ID(),
		}); err != nil {
			return err
		}
		if code == "stamp.future" && sh != nil {
			if err := captureAgain(t, system, sh, op.Key.Field); err != nil {
				return err
			}
		}
	}
	return fields.ReplaceVersion(t, op.Key, op.ID(), onBase)
}

// captureAgain makes a later read capture a field's value as an edit once more. It is for a refusal that time alone may end, such
// as a stamp in the future.
func captureAgain(t *txn.Txn, system string, sh *shadow.Record, field crdt.Field) error {
	if sh.Fields.Has(field) {
		sh.Fields.Edit(field).Observed = ""
		t.MarkShadowDirty(system, sh)
	}
	return waits.RetryLater(t, system, model.KeyItem(sh.Key), 0, time.Minute, "the hub has refused an edit for now")
}

// dropRefusedAttestation drops an attestation that the hub refused. If only its stamp or ID was at fault, another attestation
// follows. Otherwise the next attestation waits for a change of the pact's state.
func dropRefusedAttestation(t *txn.Txn, e outbox.Entry, reason string, hubMillis int64) error {
	if err := dropFromOutbox(t, e); err != nil {
		return err
	}
	if !slices.Contains([]string{"stamp.future", "stamp.base", "seq.reused", "author.superseded"}, reason) {
		return nil
	}
	if err := correctFastClock(t, hubMillis); err != nil {
		return err
	}
	return reports.Resend(t, e.Op.Key.Pact)
}

// correctFastClock raises the stored clock correction to how far the agent's clock is ahead of the
// hub's. hubMillis is the hub's clock, or 0 if unknown.
func correctFastClock(t *txn.Txn, hubMillis int64) error {
	if ahead := t.Now - hubMillis; hubMillis > 0 && ahead > t.Self.AheadMillis {
		t.Self.AheadMillis = ahead
		return t.SaveIdentity()
	}
	return nil
}

// restampOp reissues a refused op with a stamp that is above the op's base and not later than the hub's clock. It returns the new
// op's version. The boolean is false if the op was not reissued, because a retry is pointless or impossible.
func restampOp(t *txn.Txn, e outbox.Entry, reason string, hubMillis int64) (shadow.Version, bool, error) {
	if err := correctFastClock(t, hubMillis); err != nil {
		return shadow.Version{}, false, err
	}
	above, err := baseStampBound(t, &e)
	if err != nil {
		return shadow.Version{}, false, err
	}
	now := t.Now - t.Self.AheadMillis
	stamp, err := hlc.Next(e.Op.Stamp.Millis(), now, above)
	if err != nil {
		return shadow.Version{}, false, nil
	}
	if stamp == e.Op.Stamp && (reason == "stamp.future" || reason == "stamp.base") {
		// The same stamp is worth retrying only if the base is a pending op whose own refusal is
		// still to come. That op will have been restamped by the next refusal.
		if pending, err := outbox.Pending(t.Tx, e.Op.Key); err != nil || len(pending) == 0 {
			return shadow.Version{}, false, err
		}
	}
	return reissueOp(t, e.Op, e.Base(), stamp)
}

// baseStampBound returns an upper bound for the stamps of the versions that the author of an op had
// seen.
func baseStampBound(t *txn.Txn, e *outbox.Entry) (crdt.Stamp, error) {
	base := e.Base()
	cur, err := t.DesiredRegister(e.Op.Key)
	if err != nil {
		return 0, err
	}
	if saw, err := t.BaseCovers(base, &cur); err != nil || saw {
		return cur.Op.Stamp, err
	}
	if base.Pred.IsZero() {
		return 0, nil
	}
	if own, ok, err := outbox.Find(t.Tx, e.Op.Key.Pact, base.Pred); err != nil || ok {
		return own.Op.Stamp, err
	}
	// The base's stamp is not stored. It is below the op's stamp, and not above the stamp of the version in the local feed, which
	// has replaced the base.
	received, err := localfeed.Register(t.Tx, e.Op.Key)
	return min(received.Op.Stamp, e.Op.Stamp-1), err
}

// reissueOp appends a copy of a dropped op to the outbox, under the current incarnation. A sealed value is bound to its op, so
// the value is opened and sealed again. ok is false if that is impossible, as when the agent has no current key.
func reissueOp(t *txn.Txn, old crdt.Op, base crdt.Base, stamp crdt.Stamp) (version shadow.Version, ok bool, err error) {
	// A link register is sealed with the agent's private link key, and not with a key of the pact.
	private, open := keyring.HasLinkKey(&old), t.Open
	if private {
		open = t.LinkKey().Open
	}
	v, unreadable := open(&old)
	if unreadable != nil {
		return version, false, nil
	}
	op := old
	op.Stamp, op.Base = stamp, base
	// Each incarnation writes only its own share of a counter, so the delta of an earlier incarnation moves to the current share.
	if counter, author, share := old.Key.Field.ShareOf(); share && author != t.Author() {
		if op, v, ok, err = fields.MoveToOwnShare(t, old, counter, stamp); err != nil || !ok {
			return version, false, err
		}
	}
	if t.CheckSeal(op.Key, v, private) != nil {
		return version, false, nil
	}
	op.Author, op.Seq = t.Author(), 0
	op.PactVersion = max(op.PactVersion, t.Config.Keyring.ListedSince(op.Key.Pact, op.Author)) // this agent may have a new key
	if err := record.AppendOp(t, &op, v, private); err != nil {
		return version, false, err
	}
	t.RequestPublish(op.Key.Pact, false)
	return plan.OwnVersion(&op), true, nil
}

// dropFromOutbox removes an op that will never appear in the feed.
func dropFromOutbox(t *txn.Txn, e outbox.Entry) error {
	if err := txn.DropOp(t, &e); err != nil {
		return err
	}
	return fields.WakeAwaitingRecord(t, &e)
}
