package txn

import (
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"hash"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Identity is the agent-wide state in the store.
type Identity struct {
	Seed [32]byte
	// seedHash is stored in place of a Seed that comes from the configuration, and is otherwise zero.
	seedHash    [16]byte
	Incarnation uint64
	// Generation is 1 in a new store, and increases whenever the store turns out to be stale or
	// rebuilt.
	Generation uint64
	// AheadMillis is how far the agent's clock was ahead of the hub's when the hub refused a stamp.
	// It is 0 if that never happened.
	AheadMillis int64
	NextIntent  model.IntentID

	// Leased is the incarnation under which this copy emitted its lease. It is reset to 0 when the
	// store is opened or found to be stale.
	Leased uint64
	// Superseded is the incarnation of the copy that has taken over, or 0.
	Superseded uint64
	// LeaseRefused is the incarnation whose lease the hub refused. It does not try again.
	LeaseRefused uint64
}

// IsRecovered reports whether the store was ever restored from a backup or rebuilt.
func (id Identity) IsRecovered() bool { return id.Generation > 1 }

// LoadIdentity reads Self from the store. known is false before the first Opened.
func (t *Txn) LoadIdentity() (known bool, err error) {
	t.Self, known, err = identityRow.Get(t.Tx)
	if t.Self.seedHash != [16]byte{} {
		if hashSeed(t.Config.Seed) != t.Self.seedHash {
			return known, ErrSeed
		}
		t.Self.Seed = t.Config.Seed
	}
	return known, err
}

// SaveIdentity stores Self.
func (t *Txn) SaveIdentity() error {
	id := t.Self
	if id.Seed != [32]byte{} && id.Seed == t.Config.Seed {
		id.Seed, id.seedHash = [32]byte{}, hashSeed(id.Seed)
	}
	return identityRow.Put(t.Tx, id)
}

// ErrSeed means that the store was created with another seed than that of the configuration.
var ErrSeed = errors.New("agent core: the store belongs to another seed")

func hashSeed(seed [32]byte) [16]byte {
	sum := sha256.Sum256(seed[:])
	return [16]byte(sum[:])
}

// FitsSeed reports whether the store is new or was created with seed. Zero fits a store that keeps its seed.
func FitsSeed(tx store.Tx, seed [32]byte) (bool, error) {
	id, known, err := identityRow.Get(tx)
	if id.seedHash != [16]byte{} {
		return id.seedHash == hashSeed(seed), err
	}
	return !known || seed == [32]byte{} || seed == id.Seed, err
}

// Incarnation returns the incarnation of new ops, or 0 before the first Opened.
func Incarnation(tx store.Tx) (uint64, error) {
	id, err := identityRow.Load(tx)
	return id.Incarnation, err
}

// Author returns the author of the ops that the agent emits now.
func (t *Txn) Author() crdt.Author {
	return crdt.Author{Site: t.Config.Site, Agent: t.Config.Agent, Incarnation: t.Self.Incarnation}
}

// nonceBits is the number of low bits of an incarnation that are chosen at random when the store is
// opened.
const nonceBits = 16

// IncarnationAt returns the least incarnation that an agent starts at a time in Unix milliseconds.
func IncarnationAt(millis int64) uint64 { return uint64(max(millis/1000, 0)) << nonceBits }

// IncarnationMillis returns the earliest time at which an incarnation can have started, to the second.
func IncarnationMillis(incarnation uint64) int64 { return int64(incarnation>>nonceBits) * 1000 }

// StartIncarnation moves to the smallest incarnation that ends in nonce, exceeds both the current
// one and known, and whose high bits are at least the Unix time. Copies of one store with different
// nonces therefore never use the same incarnation, regardless of their clocks.
func (t *Txn) StartIncarnation(known uint64, nonce uint16) error {
	least := max(t.Self.Incarnation+1, known+1, IncarnationAt(t.Now))
	t.Self.Incarnation = least + uint64(nonce-uint16(least))
	return t.SaveIdentity()
}

// RenewIncarnation starts an incarnation above known, with the same nonce.
func (t *Txn) RenewIncarnation(known uint64) error {
	return t.StartIncarnation(known, uint16(t.Self.Incarnation))
}

// RecoveryKey returns the secret from which a lost store can be rebuilt. Passed as Opened.Recovery,
// it lets a new store open the links that this one published. ok is false before the first Opened.
// key is zero if it comes from model.Config.Seed.
func RecoveryKey(tx store.Tx) (key [32]byte, ok bool, err error) {
	id, ok, err := identityRow.Get(tx)
	return id.Seed, ok, err
}

// derivedIDs caches what a step derives repeatedly for one record.
type derivedIDs struct {
	seed [32]byte
	mac  hash.Hash // keyed with seed, or nil

	// The last call of RecordID.
	system string
	key    connectors.Key
	record crdt.RecordID

	// The last call of correlationCipher.
	correlated  *pact.Pact
	correlation cipher.Block

	// The last call of NaturalID.
	pact    *pact.Pact
	values  []value.Value
	natural crdt.RecordID
	hasher  *crdt.IDHasher
}

// DeriveFromSeed returns 32 pseudorandom bytes that depend only on the agent's seed and the
// arguments.
func (t *Txn) DeriveFromSeed(purpose string, parts ...string) []byte {
	if t.ids.mac == nil || t.ids.seed != t.Self.Seed {
		t.linkKey = nil
		t.ids = derivedIDs{seed: t.Self.Seed, mac: hmac.New(sha256.New, t.Self.Seed[:])}
	}
	t.ids.mac.Reset()
	t.ids.mac.Write(table.Join(0, append(append(make([]string, 0, 6), purpose), parts...)...))
	return t.ids.mac.Sum(nil)
}

// deriveForPact is DeriveFromSeed for a result that also depends on a pact's ID, so that it means nothing
// in another pact, even a later one with the same name.
func deriveForPact(t *Txn, purpose string, name crdt.Pact, parts ...string) []byte {
	id := t.Config.Keyring.PactID(name)
	return t.DeriveFromSeed(purpose, append(append(make([]string, 0, 6), string(name), string(id[:])), parts...)...)
}

// DeriveID returns an ID that depends on the agent's seed, a system, its pact and the other arguments.
func DeriveID(t *Txn, purpose, system string, key connectors.Key, entry string) crdt.RecordID {
	var name crdt.Pact
	if b := t.Config.Systems[system].Binding; b != nil {
		name = b.Pact()
	}
	erased, err := ErasedRecordOf(t, system, key)
	if t.Fail(err); !erased.IsZero() { // the key's earlier IDs have tombstones
		purpose += " after " + erased.String()
	}
	return crdt.RecordID(deriveForPact(t, purpose, name, system, string(key), entry)[:16])
}

// RecordID derives a record ID from a local key. It is the same after a restart and in every copy
// of the store, but differs between pacts.
func (t *Txn) RecordID(system string, key connectors.Key) crdt.RecordID {
	if c := &t.ids; c.record.IsZero() || c.seed != t.Self.Seed || c.system != system || c.key != key {
		id := DeriveID(t, "record", system, key, "")
		c.system, c.key, c.record = system, key, id
	}
	return t.ids.record
}

// NaturalID returns [crdt.IDKey.NaturalID] for a record of type p.Record. values must not be modified
// afterward.
func (t *Txn) NaturalID(p *pact.Pact, values []value.Value) crdt.RecordID {
	if c := &t.ids; c.pact != p || !slices.EqualFunc(c.values, values, value.Value.Equal) {
		if c.pact != p {
			c.hasher = t.Config.Keyring.IDKey(p.Name).NewHasher()
		}
		c.pact, c.values = p, values
		if p.PrimaryKey { // the texts in a list are not trimmed
			values = []value.Value{value.List(values...)}
		}
		c.natural = c.hasher.NaturalID(p.Name, p.Record, values)
	}
	return t.ids.natural
}

// EntryID derives the ID of the child record for a local entry. The ID belongs to this site.
func (t *Txn) EntryID(system string, key connectors.Key, collection connectors.Collection, entry string) crdt.RecordID {
	purpose := string(collection)
	if collection == connectors.Comments {
		purpose = "comment"
	}
	return crdt.EntryID(t.Config.Site, DeriveID(t, purpose, system, key, entry))
}

// LinkKey returns the cipher that seals link registers.
func (t *Txn) LinkKey() *keyring.LinkCipher {
	if t.linkKey == nil || t.ids.seed != t.Self.Seed {
		t.linkKey = t.Config.Keyring.LinkCipher(keyring.LinkKey(t.DeriveFromSeed("link")))
	}
	return t.linkKey
}

// SupersededBy returns the incarnation of the copy that has taken over, or 0 if this copy is
// active.
func SupersededBy(tx store.Tx) (uint64, error) {
	id, err := identityRow.Load(tx)
	return id.Superseded, err
}

// IsOwnAuthor reports whether a is any incarnation of this agent.
func (t *Txn) IsOwnAuthor(a crdt.Author) bool {
	return a.Site == t.Config.Site && a.Agent == t.Config.Agent
}

var identityRow = table.Convert(table.Identity, encodeIdentity, decodeIdentity).Buffered().At()

func encodeIdentity(id Identity) *agentv1.Identity {
	seed := id.Seed[:]
	if id.seedHash != [16]byte{} {
		seed = id.seedHash[:]
	}
	return &agentv1.Identity{
		Seed: seed, Incarnation: id.Incarnation, Generation: id.Generation, AheadMillis: id.AheadMillis,
		NextIntent: uint64(id.NextIntent), Leased: id.Leased, Superseded: id.Superseded, LeaseRefused: id.LeaseRefused,
	}
}

func decodeIdentity(d *table.Decoder, m *agentv1.Identity) Identity {
	id := Identity{
		Incarnation: m.Incarnation, Generation: m.Generation, AheadMillis: m.AheadMillis,
		NextIntent: model.IntentID(m.NextIntent), Leased: m.Leased, Superseded: m.Superseded, LeaseRefused: m.LeaseRefused,
	}
	if len(m.Seed) == len(id.seedHash) {
		id.seedHash = [16]byte(m.Seed)
	} else {
		d.Fixed(id.Seed[:], m.Seed)
	}
	return id
}

// Agent describes the agent for package plan.
func (t *Txn) Agent() plan.Agent {
	return plan.Agent{
		Author: t.Author(), NowMillis: t.Now, AheadMillis: t.Self.AheadMillis, StartedMillis: IncarnationMillis(t.Self.Incarnation),
		Generation: t.Self.Generation,
	}
}
