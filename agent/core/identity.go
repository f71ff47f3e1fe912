package core

import (
	"crypto/hmac"
	"crypto/sha256"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
)

const tableIdentity = 'a' // -> identity

// Version 2 added the lease fields.
const identityVersion = 2

// identity is the agent-wide state in the store.
type identity struct {
	Seed        [32]byte
	Incarnation uint64
	// Generation increases whenever the store turns out to be stale or rebuilt.
	Generation uint64
	// AheadMillis is how far the agent's clock was ahead of the hub's when the hub refused a stamp.
	// It is 0 if that never happened.
	AheadMillis int64
	NextIntent  IntentID

	// Leased is the incarnation under which this copy emitted its lease. It is reset to 0 when the
	// store is opened or found to be stale.
	Leased uint64
	// Superseded is the incarnation of the copy that has taken over, or 0.
	Superseded uint64
	// LeaseRefused is the incarnation whose lease the hub refused. It does not try again.
	LeaseRefused uint64
}

func (t *step) loadIdentity() (known bool, err error) {
	b, ok, err := t.tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return false, err
	}
	t.self, err = decodeIdentity(b)
	return true, err
}

func (t *step) saveIdentity() error {
	return t.tx.Set(pack.Key(tableIdentity), encodeIdentity(&t.self))
}

func encodeIdentity(id *identity) []byte {
	w := pack.NewWriter(identityVersion)
	w.String(string(id.Seed[:]))
	w.Uint(id.Incarnation)
	w.Uint(id.Generation)
	w.Int(id.AheadMillis)
	w.Uint(uint64(id.NextIntent))
	w.Uint(id.Leased)
	w.Uint(id.Superseded)
	w.Uint(id.LeaseRefused)
	return w.Bytes()
}

func decodeIdentity(b []byte) (identity, error) {
	r := pack.NewReader(b, identityVersion)
	var id identity
	copy(id.Seed[:], r.String())
	id.Incarnation = r.Uint()
	id.Generation = r.Uint()
	id.AheadMillis = r.Int()
	id.NextIntent = IntentID(r.Uint())
	if len(b) > 0 && b[0] > 1 { // added in version 2
		id.Leased, id.Superseded, id.LeaseRefused = r.Uint(), r.Uint(), r.Uint()
	}
	return id, r.Close("agent identity")
}

// Incarnation returns the incarnation of new ops, or 0 before the first Opened.
func Incarnation(tx store.Tx) (uint64, error) {
	b, ok, err := tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return 0, err
	}
	id, err := decodeIdentity(b)
	return id.Incarnation, err
}

func (t *step) author() crdt.Author {
	return crdt.Author{Site: t.cfg.Site, Agent: t.cfg.Agent, Incarnation: t.self.Incarnation}
}

// nonceBits is the number of low bits of an incarnation that are chosen at random when the store is
// opened.
const nonceBits = 16

// startIncarnation moves to the smallest incarnation that ends in nonce, exceeds both the current
// one and known, and whose high bits are at least the Unix time. Copies of one store with different
// nonces therefore never use the same incarnation, regardless of their clocks.
func (t *step) startIncarnation(known uint64, nonce uint16) error {
	least := max(t.self.Incarnation+1, known+1, uint64(max(t.now/1000, 0))<<nonceBits)
	t.self.Incarnation = least + uint64(nonce-uint16(least))
	return t.saveIdentity()
}

// renewIncarnation starts an incarnation above known, with the same nonce.
func (t *step) renewIncarnation(known uint64) error {
	return t.startIncarnation(known, uint16(t.self.Incarnation))
}

// RecoveryKey returns the secret from which a lost store can be rebuilt. Passed as Opened.Recovery,
// it lets a new store open the links that this one published. ok is false before the first Opened.
func RecoveryKey(tx store.Tx) (key [32]byte, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return key, false, err
	}
	id, err := decodeIdentity(b)
	return id.Seed, err == nil, err
}

func (t *step) deriveFromSeed(purpose string, parts ...string) []byte {
	mac := hmac.New(sha256.New, t.self.Seed[:])
	mac.Write(pack.Key(0, append([]string{purpose}, parts...)...))
	return mac.Sum(nil)
}

// recordID derives a record ID from a local key. It is the same after a restart and in every copy
// of the store.
func (t *step) recordID(system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(t.deriveFromSeed("record", system, string(key))[:16])
}

// entryID derives the ID of the child record for a local entry.
func (t *step) entryID(system string, key connectors.Key, collection connectors.Collection, entry string) crdt.RecordID {
	purpose := string(collection)
	if collection == connectors.Comments {
		purpose = "comment"
	}
	return crdt.RecordID(t.deriveFromSeed(purpose, system, string(key), entry)[:16])
}

// linkKey returns the key that seals link registers.
func (t *step) linkKey() seal.Key {
	return seal.Key{ID: "link", Secret: [32]byte(t.deriveFromSeed("link"))}
}
