package txn

import (
	"crypto/sha256"
	"errors"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file stores the agent's identity, Txn.Self, which includes its incarnation and its seed. The seed is the secret from
// which the agent derives record IDs, and with which a lost store is rebuilt. If the configuration supplies the seed, the store
// keeps only a hash of it.

// LoadIdentity reads Self from the store. known is false before the first Opened. It returns [ErrSeed] if the configuration's
// seed does not match the stored hash.
func (t *Txn) LoadIdentity() (known bool, err error) {
	t.Self, known, err = identityRow.Get(t.Tx)
	if t.Self.SeedHash != [16]byte{} {
		if hashSeed(t.Config.Seed) != t.Self.SeedHash {
			return known, ErrSeed
		}
		t.Self.Seed = t.Config.Seed
	}
	return known, err
}

// SaveIdentity stores Self. If the configuration has the seed, it stores only a hash of the seed.
func (t *Txn) SaveIdentity() error {
	id := t.Self
	if id.Seed != [32]byte{} && id.Seed == t.Config.Seed {
		if id.SeedHash == [16]byte{} { // otherwise LoadIdentity has checked it
			id.SeedHash = hashSeed(id.Seed)
		}
		id.Seed = [32]byte{}
	}
	return identityRow.Put(t.Tx, id)
}

// ErrSeed means that the store was created with a seed other than the configuration's.
var ErrSeed = errors.New("agent core: the store belongs to another seed")

func hashSeed(seed [32]byte) [16]byte {
	sum := sha256.Sum256(seed[:])
	return [16]byte(sum[:])
}

// FitsSeed reports whether the store is new or was created with seed. A zero seed fits any store that keeps its own seed.
func FitsSeed(tx store.Tx, seed [32]byte) (bool, error) {
	id, known, err := identityRow.Get(tx)
	if id.SeedHash != [16]byte{} {
		return id.SeedHash == hashSeed(seed), err
	}
	return !known || seed == [32]byte{} || seed == id.Seed, err
}

// Incarnation returns the incarnation of new ops, or 0 before the first Opened.
func Incarnation(tx store.Tx) (uint64, error) {
	id, err := identityRow.Load(tx)
	return id.Incarnation, err
}

// StartIncarnation starts a new incarnation. Its number is the smallest that meets three conditions: it exceeds both the current
// incarnation and the argument known (another incarnation that the agent has heard of, or 0), its high bits are at least the Unix
// time, and its low 16 bits are nonce. Copies of one store with different nonces therefore never use the same incarnation,
// regardless of their clocks.
func (t *Txn) StartIncarnation(known uint64, nonce uint16) error {
	least := max(t.Self.Incarnation+1, known+1, plan.IncarnationAt(t.Now))
	// The subtraction wraps around, and gives the distance to the next number whose low 16 bits are nonce.
	t.Self.Incarnation = least + uint64(nonce-uint16(least))
	return t.SaveIdentity()
}

// RenewIncarnation starts an incarnation above known, with the same nonce.
func (t *Txn) RenewIncarnation(known uint64) error {
	return t.StartIncarnation(known, uint16(t.Self.Incarnation))
}

// RecoveryKey returns the seed, from which a lost store can be rebuilt. Passed as Opened.Recovery, it lets a new store decrypt
// the links that this store has published. ok is false before the first Opened. key is zero if the seed comes from
// model.Config.Seed, because the store then has only a hash.
func RecoveryKey(tx store.Tx) (key [32]byte, ok bool, err error) {
	id, ok, err := identityRow.Get(tx)
	return id.Seed, ok, err
}

// DeriveID derives an ID for the given purpose from the seed and a local key; see [plan.Env.DeriveID]. The ID changes when a
// record with that key is erased, because the key's earlier IDs have tombstones.
func DeriveID(t *Txn, purpose, system string, key connectors.Key, entry string) crdt.RecordID {
	return t.DeriveID(purpose, system, key, entry, t.erasedAs(system, key))
}

// RecordID derives the ID under which a local record is shared from its key; see [plan.Env.DeriveRecordID].
func (t *Txn) RecordID(system string, key connectors.Key) crdt.RecordID {
	return t.DeriveRecordID(system, key, t.erasedAs(system, key))
}

// EntryID derives the ID of a local comment, worklog or attachment; see [plan.Env.DeriveEntryID].
func (t *Txn) EntryID(system string, key connectors.Key, collection connectors.Collection, entry string) crdt.RecordID {
	return t.DeriveEntryID(system, key, collection, entry, t.erasedAs(system, key))
}

// SupersededBy returns the incarnation of another copy of this agent that has taken over, or 0 if this copy is active.
func SupersededBy(tx store.Tx) (uint64, error) {
	id, err := identityRow.Load(tx)
	return id.Superseded, err
}

var identityRow = table.Convert(table.Identity, encodeIdentity, decodeIdentity).Buffered().At()

func encodeIdentity(id plan.Identity) *agentv1.Identity {
	seed := id.Seed[:]
	if id.SeedHash != [16]byte{} {
		seed = id.SeedHash[:]
	}
	return &agentv1.Identity{
		Seed: seed, Incarnation: id.Incarnation, Generation: id.Generation, AheadMillis: id.AheadMillis,
		NextIntent: uint64(id.NextIntent), Leased: id.Leased, Superseded: id.Superseded, LeaseRefused: id.LeaseRefused,
	}
}

func decodeIdentity(d *table.Decoder, m *agentv1.Identity) plan.Identity {
	id := plan.Identity{
		Incarnation: m.Incarnation, Generation: m.Generation, AheadMillis: m.AheadMillis,
		NextIntent: model.IntentID(m.NextIntent), Leased: m.Leased, Superseded: m.Superseded, LeaseRefused: m.LeaseRefused,
	}
	// One stored field has either the seed or its hash. The length tells which.
	if len(m.Seed) == len(id.SeedHash) {
		id.SeedHash = [16]byte(m.Seed)
	} else {
		d.Fixed(id.Seed[:], m.Seed)
	}
	return id
}
