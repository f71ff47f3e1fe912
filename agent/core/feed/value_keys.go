package feed

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file handles received registers in a pact that a site has joined later. That site stores all registers, so its
// attestations agree with the attestations of the other sites. But the keys from before it joined are withheld from it. It can
// open an earlier register only with a value key, the key of that single value, which an earlier member discloses
// (disclosure.go).
//
// Value keys come only for the records that are still shared, so only such a record waits for them.
//
// Keyring.Joins returns the pact versions in which this site and the newest member joined, which are at most 1 for a founder.

// processForLaterMembers does the work that a stored register causes if any site has joined the pact after its founding. A site
// that joined earlier may have to disclose the register's value key. A site that joined later may have received value keys, or
// may have to wait for them. p is the pact's view for the type of r.
func processForLaterMembers(t *txn.Txn, p *pact.Pact, r *crdt.Register, caughtUp bool) error {
	joined, last := t.Config.Keyring.Joins(p.Name)
	if last <= 1 {
		return nil
	}
	key := r.Op.Key
	if err := noteForDisclosure(t, p, r); err != nil {
		return err
	}
	if joined <= 1 {
		return nil
	}
	if key.Field.IsValueKeys() {
		if err := processDisclosed(t, p, key); err != nil {
			return err
		}
	}
	// Only a record waits, and not an entry such as a comment. A link register is private to its author, and is never disclosed.
	if key.Type != p.Record || key.Field.IsPrivate() {
		return nil
	}
	return updateDisclosureWait(t, p, r, caughtUp)
}

// processDisclosed is called when value keys have arrived for key's record. It processes each register of the record whose
// ordinary key is withheld, and that can be opened now.
func processDisclosed(t *txn.Txn, p *pact.Pact, key crdt.Key) error {
	// Drop the transaction's cache of value keys, which lacks the new keys.
	txn.ForgetValueKeys(t)
	registers, err := localfeed.OfRecord(t.Tx, key)
	if err != nil {
		return err
	}
	for i := range registers {
		r := &registers[i]
		if !t.Config.Keyring.IsWithheld(&r.Op) {
			continue
		}
		if _, unreadable := t.Open(&r.Op); unreadable != nil {
			continue
		}
		if err := noteForDisclosure(t, p, r); err != nil {
			return err
		}
		if err := processOpened(t, p, r, arrival{changed: true}); err != nil {
			return err
		}
	}
	return nil
}

// updateDisclosureWait is called when the register r has arrived. It makes r's record wait while the record lacks value keys, and
// ends that wait otherwise. caughtUp is true if the feed had been read to its head before r arrived.
func updateDisclosureWait(t *txn.Txn, p *pact.Pact, r *crdt.Register, caughtUp bool) error {
	key := r.Op.Key.Sibling(crdt.FieldLifecycle)
	waits, err := localfeed.AwaitsDisclosure(t.Tx, key)
	if err != nil {
		return err
	}
	// An ordinary value without a key cannot end a wait, and a readable value cannot start a wait.
	if !r.Op.Key.Field.Reserved() && waits == t.LacksKey(r) {
		return nil // r cannot change the result
	}
	lacks, err := lacksValueKeys(t, p, key)
	if err != nil {
		return err
	}
	if !lacks {
		return localfeed.DeleteKeyWait(t.Tx, key, localfeed.DisclosureKeyID)
	}
	// The kind says which work depends on the wait. If the pact has a natural key, the undisclosed values may be part of it.
	w := localfeed.KeyWait{Register: key, KeyID: localfeed.DisclosureKeyID, Kind: localfeed.WaitOther, SinceMillis: t.Now}
	switch {
	case caughtUp:
		w.Kind = localfeed.WaitLive
	case len(p.Key) > 0:
		w.Kind = localfeed.WaitNaturalKey
	}
	return localfeed.AddKeyWait(t.Tx, w)
}

// lacksValueKeys reports whether key's record is still shared, and has a value whose key is not disclosed yet.
func lacksValueKeys(t *txn.Txn, p *pact.Pact, key crdt.Key) (bool, error) {
	sharing, err := SharingOp(t, p, key)
	if err != nil {
		return false, err
	}
	if sharing == nil {
		return false, nil
	}
	registers, err := localfeed.OfRecord(t.Tx, key)
	return slices.ContainsFunc(registers, func(r crdt.Register) bool {
		return t.AffectsSync(r.Op.Key.Field) && t.Config.Keyring.IsWithheld(&r.Op) && t.LacksKey(&r)
	}), err
}
