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

// identityVersion 2 knows of other copies of the agent.
const identityVersion = 2

// identity is what makes this store this agent.
type identity struct {
	Seed        [32]byte
	Incarnation uint64
	// Generation grows whenever this store turns out to be an older copy of itself.
	Generation uint64
	// AheadMillis is how far our clock was ahead of the hub's when it refused a
	// stamp; 0 while nobody complained.
	AheadMillis int64
	NextIntent  IntentID

	// Leased is the incarnation under which this copy has said that it is the one that
	// works; 0: not since it was opened, or found to be old.
	Leased uint64
	// Superseded is the incarnation of the copy that has taken over; 0 for none.
	Superseded uint64
	// LeaseRefused is the incarnation whose claim the hub refused: it claims no more.
	LeaseRefused uint64
}

func (s *step) loadIdentity() (known bool, err error) {
	b, ok, err := s.tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return false, err
	}
	s.self, err = decodeIdentity(b)
	return true, err
}

func (s *step) saveIdentity() error {
	return s.tx.Set(pack.Key(tableIdentity), encodeIdentity(&s.self))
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
	if len(b) > 0 && b[0] > 1 { // version 1 did not know
		id.Leased, id.Superseded, id.LeaseRefused = r.Uint(), r.Uint(), r.Uint()
	}
	return id, r.Close("agent identity")
}

// Incarnation returns the incarnation that new ops are made under, 0 before
// Opened.
func Incarnation(tx store.Tx) (uint64, error) {
	b, ok, err := tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return 0, err
	}
	id, err := decodeIdentity(b)
	return id.Incarnation, err
}

func (s *step) author() crdt.Author {
	return crdt.Author{Site: s.cfg.Site, Agent: s.cfg.Agent, Incarnation: s.self.Incarnation}
}

// nonceBits of an incarnation, its lowest, are drawn when the store is opened.
const nonceBits = 16

// startIncarnation takes the least incarnation that ends in chance and is above this one, above
// known, and at least the time in seconds. So copies of one store that drew differently
// never take the same, whatever their clocks say and whatever they hear of.
func (s *step) startIncarnation(known uint64, nonce uint16) error {
	least := max(s.self.Incarnation+1, known+1, uint64(max(s.now/1000, 0))<<nonceBits)
	s.self.Incarnation = least + uint64(nonce-uint16(least))
	return s.saveIdentity()
}

// renewIncarnation takes a new incarnation above known, with the chance of this life.
func (s *step) renewIncarnation(known uint64) error {
	return s.startIncarnation(known, uint16(s.self.Incarnation))
}

// RecoveryKey returns the secret from which a lost store is rebuilt: given to a new
// agent as Opened.Recovery, it reads the links that this one has told the hub. ok is
// false before Opened.
func RecoveryKey(tx store.Tx) (key [32]byte, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return key, false, err
	}
	id, err := decodeIdentity(b)
	return id.Seed, err == nil, err
}

func (s *step) deriveFromSeed(purpose string, parts ...string) []byte {
	mac := hmac.New(sha256.New, s.self.Seed[:])
	mac.Write(pack.Key(0, append([]string{purpose}, parts...)...))
	return mac.Sum(nil)
}

// recordID names the record that a local key becomes, the same after every
// restart and on every copy of this store.
func (s *step) recordID(system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(s.deriveFromSeed("record", system, string(key))[:16])
}

// entryID names the child record that an entry of a local log becomes.
func (s *step) entryID(system string, key connectors.Key, collection connectors.Collection, entry string) crdt.RecordID {
	purpose := string(collection)
	if collection == connectors.Comments {
		purpose = "comment"
	}
	return crdt.RecordID(s.deriveFromSeed(purpose, system, string(key), entry)[:16])
}

// linkKey seals the registers that tie records to local keys.
func (s *step) linkKey() seal.Key {
	return seal.Key{ID: "link", Secret: [32]byte(s.deriveFromSeed("link"))}
}
