package refs

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file finds ambiguous targets of references. A target is ambiguous if it has a rival: a second local record with the same
// natural key, such as a second contact with the same e-mail address.

// rivalOf returns the key of a second local record in scope that has the natural key of the linked record id, or "". Which of
// the two local records got the link depends on the order in which they were read, so no reference resolves to either record.
func rivalOf(t *txn.Txn, system string, id crdt.RecordID) (connectors.Key, error) {
	p := t.PactOf(system)
	if len(p.Key) == 0 || !shadow.MayHaveUnlinked(t.Tx) {
		return "", nil
	}
	if sh, err := t.LoadShadow(system, id); err != nil || sh == nil {
		return "", err
	}
	return FindReplacement(t, system, p, id)
}

// FindReplacement returns an unlinked local record in scope that has the natural key of the shared record id, or "". It uses
// the index of unlinked records by the hash of their natural key.
func FindReplacement(t *txn.Txn, system string, p *pact.Pact, id crdt.RecordID) (connectors.Key, error) {
	values, ok, err := record.KeyValues(t, p, id, t.DesiredRegister)
	if err != nil || !ok {
		return "", err
	}
	unlinked, err := shadow.ListUnlinked(t.Tx, system, t.NaturalID(p, values))
	if err != nil {
		return "", err
	}
	for _, u := range unlinked {
		if !u.OutOfScope {
			return u.Key, nil
		}
	}
	return "", nil
}

// whyAmbiguous returns the end of a sentence that explains why target is ambiguous, or "" if target has no rival.
func whyAmbiguous(t *txn.Txn, target plan.Place) (string, error) {
	var id crdt.RecordID
	var err error
	if target.IsShared() {
		id = target.ID()
	} else if id, _, err = t.RecordByKey(target.System, target.Item.Key()); err != nil || id.IsZero() {
		return "", err
	}
	rival, err := rivalOf(t, target.System, id)
	if err != nil || rival == "" {
		return "", err
	}
	return "is ambiguous: local record " + string(rival) + " has the same natural key; change the key of one of the two", nil
}
