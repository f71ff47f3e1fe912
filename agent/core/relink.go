package core

import (
	"cmp"
	"errors"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
)

// restoreLink makes this store's links what a link register of its own says: it may be lost or old.
func (s *step) restoreLink(system string, at crdt.Key) error {
	r, err := s.desiredRegister(at)
	if err != nil || r.Op.Author == s.author() {
		return err
	}
	sh, err := s.loadShadow(system, at.Record)
	if err != nil {
		return err
	}
	v, err := seal.Open(s.linkKey(), &r.Op)
	if err != nil { // of a leaver, or by a store that was lost, and its key with it: see bring and enter
		if known, err := s.isRecognizableOutOfScope(system, &r); err != nil || known || sh != nil {
			return err
		}
		return s.updateSystemState(system, func(st *systemState) { st.LinksUnreadable = true })
	}
	key, unlinked := parseLinkValue(v)
	switch {
	case key == "":
		return nil
	case sh == nil:
	case !unlinked && (sh.Key == key || len(s.pactOf(system).Key) > 0): // one that moved inherits the shadow: see succeed
		return nil
	default:
		if ended, err := s.endStaleLink(system, sh); err != nil || !ended {
			return err
		}
	}
	if free, err := s.vacateKey(system, key, &r); err != nil || !free {
		return err
	}
	if unlinked {
		return s.markUnlinked(system, at.Record, key)
	}
	if sh, err = s.linkRecord(system, at.Record, key, 0); err != nil {
		return err
	}
	return errors.Join(shadow.ReattachEntries(s.tx, system, sh), s.tx.Delete(unlinkedKey(system, key)), s.enqueueNow(system, keyItem(key)))
}

// vacateKey takes a local key from the record that has it by an older word than r, and reports
// whether it is free. What became of that record follows in the feed.
func (s *step) vacateKey(system string, key connectors.Key, r *crdt.Register) (bool, error) {
	at := r.Op.Key
	id, taken, err := s.recordByKey(system, key)
	if err != nil || !taken {
		return true, err
	}
	at.Record = id
	has, err := s.desiredRegister(at)
	if err != nil || cmp.Or(cmp.Compare(has.Op.Author.Incarnation, r.Op.Author.Incarnation), cmp.Compare(has.Op.Seq, r.Op.Seq)) > 0 {
		return false, err
	}
	sh, err := s.loadShadow(system, id)
	if err != nil {
		return false, err
	}
	return s.endStaleLink(system, sh)
}

// endStaleLink ends a link that ended in a time which this store forgot, unless its write is under way.
func (s *step) endStaleLink(system string, sh *shadow.Record) (bool, error) {
	in, err := s.loadIntent(system, sh.ID)
	if err != nil || in != nil && in.awaitsDriver() { // an old store writes nothing before it has read the feed
		return false, err
	}
	if in != nil {
		err = s.deleteIntent(system, in)
	}
	return true, errors.Join(err, s.unlinkKeepingEntries(system, sh))
}
