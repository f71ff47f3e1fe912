package links

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file recovers links after the agent's store was lost or restored from a backup. The feed delivers the link registers
// that earlier runs of the agent wrote, and [RestoreLink] makes the store agree with each register.
//
// A link register may also say that an operator has unlinked the local key, which is then not linked again automatically.

// RestoreLink updates the store's links from the system's link register, whose key is at, because the store may be new or
// stale. It ignores a register that the current run has written. If another agent of this site has written the register, it
// only notes that agent's name.
func RestoreLink(t *txn.Txn, system string, at crdt.Key) error {
	r, err := t.DesiredRegister(at)
	if err != nil || r.Op.Author == t.Author() {
		return err
	}
	sh, err := t.LoadShadow(system, at.Record)
	if err != nil {
		return err
	}
	if t.IsOfOtherAgent(&r) {
		return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.OtherAgent = string(r.Op.Author.Agent) })
	}
	link, readable := t.OpenLink(&r)
	key, unlinked := link.Key, link.Unlinked
	// Only a register that is readable or null shows that the link is not exempt.
	if sh != nil && sh.Exempt && !link.Exempt && (readable || model.IsNullLink(t.Config.Keyring, &r)) {
		// The record's exemption from the binding's match ended during the time that the store has lost.
		sh.Exempt = false
		t.MarkShadowDirty(system, sh)
	}
	// The register is null because the record is out of scope, or it is sealed with the key of a lost store.
	if !readable {
		if known, err := isRecognizableOutOfScope(t, system, &r); err != nil || known || sh != nil {
			return err
		}
		// A local record has a link that the agent cannot restore or recognize.
		return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.LinksUnreadable = true })
	}
	switch {
	// The register names no local record, so there is no link to restore.
	case key == "":
		return nil
	case sh == nil:
	// The link is unchanged, or the record has a natural key. In the second case, the local record with the new key inherits
	// the shadow when it is read; see InheritLink.
	case !unlinked && (sh.Key == key || len(t.PactOf(system).Key) > 0):
		return nil
	default:
		// The store's link is outdated: the record was unlinked, or linked to another key.
		if ended, err := endStaleLink(t, system, sh); err != nil || !ended {
			return err
		}
	}
	if free, err := vacateKey(t, system, key, &r); err != nil || !free {
		return err
	}
	if unlinked {
		return shadow.MarkUnlinked(t.Tx, system, at.Record, key)
	}
	// Generation 0 says that the shadow's fields have yet to be recovered.
	if sh, err = Link(t, system, at.Record, key, 0); err != nil {
		return err
	}
	if link.Exempt {
		Exempt(t, system, sh)
	}
	if err := Follow(t, system, sh, link.Follows); err != nil {
		return err
	}
	if err := shadow.ReattachEntries(t.Tx, system, sh); err != nil {
		return err
	}
	if err := shadow.UnmarkUnlinked(t.Tx, system, key); err != nil {
		return err
	}
	return waits.EnqueueKey(t, system, key)
}

// vacateKey frees the local key that the link register r names, and reports whether the key is free. If the store links the key
// to another shared record, it ends that link, unless the other record's link register is newer than r. The feed delivers the
// other record's new link later.
func vacateKey(t *txn.Txn, system string, key connectors.Key, r *crdt.Register) (bool, error) {
	at := r.Op.Key
	id, taken, err := t.RecordByKey(system, key)
	if err != nil || !taken {
		return true, err
	}
	at.Record = id
	current, err := t.DesiredRegister(at)
	// This agent has written both registers, so the incarnation and then the sequence number give their order.
	if err != nil || cmp.Or(cmp.Compare(current.Op.Author.Incarnation, r.Op.Author.Incarnation), cmp.Compare(current.Op.Seq, r.Op.Seq)) > 0 {
		return false, err
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return false, err
	}
	return endStaleLink(t, system, sh)
}

// endStaleLink deletes a link that was removed during the time that a restored store has lost. It
// reports false, and does nothing, while a write of the record is in flight.
func endStaleLink(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	in, err := intents.Load(t, system, sh.ID)
	// A write in flight is not expected here, because a stale store writes nothing before it has read the feed.
	if err != nil || in != nil && in.AwaitsDriver() {
		return false, err
	}
	if in != nil {
		if err := intents.Delete(t, system, in); err != nil {
			return false, err
		}
	}
	return true, UnlinkKeepingEntries(t, system, sh)
}

// isRecognizableOutOfScope reports whether the link register r belongs to an out-of-scope record that a rebuilt store can
// recognize when the record comes back into scope. That is possible if the system has correlation keys, or if this agent shared
// the record.
func isRecognizableOutOfScope(t *txn.Txn, system string, r *crdt.Register) (bool, error) {
	if !model.IsNullLink(t.Config.Keyring, r) {
		return false, nil
	}
	life, err := t.DesiredRegister(r.Op.Key.Sibling(crdt.FieldLifecycle))
	return t.Config.Systems[system].Capabilities.Correlation || t.IsOwnAuthor(life.Op.Author), err
}

// IsRebuildingElsewhere reports whether a system of this agent other than system has yet to read the shared record id again after
// the store was lost or restored. A record that is paused or held does not count, because its read may never succeed.
func IsRebuildingElsewhere(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	if !t.Self.IsRecovered() {
		return false, nil
	}
	for _, other := range sameType(t, system) {
		sh, err := t.LoadShadow(other, id)
		if err != nil {
			return false, err
		}
		if other == system || sh == nil || sh.State() != shadow.Synced || sh.Generation >= t.Self.Generation {
			continue
		}
		if _, held, err := waits.LoadHold(t, other, id, ""); err != nil || !held {
			return true, err
		}
	}
	return false, nil
}
