package txn

import (
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
)

// A site that joins a pact may get records that are older than its membership. Another member then discloses value keys, which
// decrypt the values of one record, in a register of that record. This file adds those keys to the agent's keyring.

// disclosedKeys caches the value keys of the record that a step has decrypted last.
type disclosedKeys struct {
	keyring *keyring.Keyring
	record  crdt.Key
	ops     []crdt.Op
}

// Keys returns the keyring, together with the value keys in the local feed. Use it to open the registers of
// records, which may be older than this site's membership.
func Keys(t *Txn) *keyring.Keyring {
	if t.disclosed.keyring == nil {
		t.disclosed.keyring = t.Config.Keyring.WithValueKeys(func(record crdt.Key) (_ []crdt.Op, err error) {
			if t.disclosed.record != record {
				t.disclosed.record = record
				t.disclosed.ops, err = valueKeysOf(t.Tx, record)
				t.Fail(err)
			}
			return t.disclosed.ops, err
		})
	}
	return t.disclosed.keyring
}

// ForgetValueKeys must be called after a [crdt.ValueKeysField] has changed in the local feed.
func ForgetValueKeys(t *Txn) { t.disclosed.record = crdt.Key{} }

// StoredKeys is like [Keys] outside a step. The result is safe for concurrent use.
func StoredKeys(s store.Store, keys *keyring.Keyring) *keyring.Keyring {
	return keys.WithValueKeys(func(record crdt.Key) ([]crdt.Op, error) {
		return store.Read(s, func(tx store.Tx) ([]crdt.Op, error) { return valueKeysOf(tx, record) })
	})
}

func valueKeysOf(tx store.Tx, record crdt.Key) ([]crdt.Op, error) {
	names, err := localfeed.FieldsOf(tx, record, crdt.Field.IsValueKeys)
	if err != nil {
		return nil, err
	}
	ops := make([]crdt.Op, len(names))
	for i, name := range names {
		r, err := localfeed.Register(tx, record.Sibling(name))
		if err != nil {
			return nil, err
		}
		ops[i] = r.Op
	}
	return ops, nil
}
