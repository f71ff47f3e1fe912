package core

import (
	"cmp"
	"errors"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
)

// restoreLink updates the store's links from one of this agent's link registers, since the store
// may be new or stale.
func (t *step) restoreLink(system string, at crdt.Key) error {
	r, err := t.desiredRegister(at)
	if err != nil || r.Op.Author == t.author() {
		return err
	}
	sh, err := t.loadShadow(system, at.Record)
	if err != nil {
		return err
	}
	v, err := seal.Open(t.linkKey(), &r.Op)
	if err != nil { // out of scope, or sealed with the key of a lost store
		if known, err := t.isRecognizableOutOfScope(system, &r); err != nil || known || sh != nil {
			return err
		}
		return t.updateSystemState(system, func(st *systemState) { st.LinksUnreadable = true })
	}
	key, unlinked := parseLinkValue(v)
	switch {
	case key == "":
		return nil
	case sh == nil:
	case !unlinked && (sh.Key == key || len(t.pactOf(system).Key) > 0): // a moved record inherits the shadow; see inheritLink
		return nil
	default:
		if ended, err := t.endStaleLink(system, sh); err != nil || !ended {
			return err
		}
	}
	if free, err := t.vacateKey(system, key, &r); err != nil || !free {
		return err
	}
	if unlinked {
		return t.markUnlinked(system, at.Record, key)
	}
	if sh, err = t.linkRecord(system, at.Record, key, 0); err != nil {
		return err
	}
	return errors.Join(shadow.ReattachEntries(t.tx, system, sh), t.tx.Delete(unlinkedKey(system, key)), t.enqueueNow(system, keyItem(key)))
}

// vacateKey unlinks a local key from its record if that link is older than r, and reports whether
// the key is free. The feed delivers that record's new link later.
func (t *step) vacateKey(system string, key connectors.Key, r *crdt.Register) (bool, error) {
	at := r.Op.Key
	id, taken, err := t.recordByKey(system, key)
	if err != nil || !taken {
		return true, err
	}
	at.Record = id
	has, err := t.desiredRegister(at)
	if err != nil || cmp.Or(cmp.Compare(has.Op.Author.Incarnation, r.Op.Author.Incarnation), cmp.Compare(has.Op.Seq, r.Op.Seq)) > 0 {
		return false, err
	}
	sh, err := t.loadShadow(system, id)
	if err != nil {
		return false, err
	}
	return t.endStaleLink(system, sh)
}

// endStaleLink deletes a link whose removal this store has forgotten. It reports false, and does
// nothing, while a write of the record is in flight.
func (t *step) endStaleLink(system string, sh *shadow.Record) (bool, error) {
	in, err := t.loadIntent(system, sh.ID)
	if err != nil || in != nil && in.awaitsDriver() { // a stale store writes nothing before it has read the feed
		return false, err
	}
	if in != nil {
		err = t.deleteIntent(system, in)
	}
	return true, errors.Join(err, t.unlinkKeepingEntries(system, sh))
}
