package plan

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"hash"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file has [Env], with the agent's identity and the lookups in its configuration. It also derives record IDs and correlation
// keys from the agent's secret seed, so that they are the same after a restart or a lost store.

// Env is what a step knows without the store: the configuration, the time and the agent's identity. It is not safe for
// concurrent use.
type Env struct {
	Config *model.Config
	Now    int64 // the event's time, in Unix milliseconds
	Self   Identity

	// Caches.
	ids         derivedIDs
	linkKey     *keyring.LinkCipher
	readable    readableValue
	withoutRefs *pact.Pact // the last pact in which MappedRefs has found no reference
	bound       struct {   // the last result of SystemsOf
		pact    crdt.Pact
		systems []string
	}
	typed struct { // the last result of SystemsFor
		pact    crdt.Pact
		record  crdt.Type
		systems []string
	}
	view struct { // the last result of PactOf
		system string
		pact   *pact.Pact
	}
	referenced Referenced // the last result of Referenced
	positioned struct {   // the last result of KeepsPosition
		system string
		keeps  bool
	}
}

// Identity is the agent-wide state in the store.
type Identity struct {
	// Seed is the agent's secret, from which it derives record IDs, correlation keys and the key of its link registers.
	Seed [32]byte
	// SeedHash is stored in place of a Seed that comes from the configuration, and is otherwise zero.
	SeedHash [16]byte
	// Incarnation identifies this run of the agent. Its high bits are the time of the start; see [IncarnationAt].
	Incarnation uint64
	// Generation is 1 in a new store, and increases whenever the store turns out to be stale or
	// rebuilt.
	Generation uint64
	// AheadMillis is how far the agent's clock was ahead of the hub's when the hub refused a stamp.
	// It is 0 if that never happened.
	AheadMillis int64
	// NextIntent is the ID for the agent's next write.
	NextIntent model.IntentID

	// Leased is the incarnation under which this copy of the agent emitted its lease. It is reset to 0 when the store is opened
	// or found to be stale.
	Leased uint64
	// Superseded is the incarnation of another copy of the agent that has taken over, or 0.
	Superseded uint64
	// LeaseRefused is the incarnation whose lease the hub refused. That incarnation emits no further lease.
	LeaseRefused uint64
}

// IsRecovered reports whether the store was ever restored from a backup or rebuilt.
func (id Identity) IsRecovered() bool { return id.Generation > 1 }

// derivedIDs caches what a step derives repeatedly for one record.
type derivedIDs struct {
	seed [32]byte
	mac  hash.Hash // keyed with seed, or nil

	// The last call of DeriveRecordID.
	system string
	key    connectors.Key
	erased crdt.RecordID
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

// Author returns the author of the ops that the agent emits now.
func (e *Env) Author() crdt.Author {
	return crdt.Author{Site: e.Config.Site, Agent: e.Config.Agent, Incarnation: e.Self.Incarnation}
}

// IsOwnAuthor reports whether a is any incarnation of this agent.
func (e *Env) IsOwnAuthor(a crdt.Author) bool {
	return a.Site == e.Config.Site && a.Agent == e.Config.Agent
}

// nonceBits is the number of low bits of an incarnation that are chosen at random when the store is
// opened.
const nonceBits = 16

// IncarnationAt returns the least incarnation that an agent starts at a time in Unix milliseconds.
func IncarnationAt(millis int64) uint64 { return uint64(max(millis/1000, 0)) << nonceBits }

// IncarnationMillis returns the earliest time at which an incarnation can have started, to the second.
func IncarnationMillis(incarnation uint64) int64 { return int64(incarnation>>nonceBits) * 1000 }

// SystemsOf returns the names of the systems bound to a pact, sorted. The result must not be modified.
func (e *Env) SystemsOf(name crdt.Pact) []string {
	if e.bound.pact != name {
		e.bound.pact, e.bound.systems = name, nil
		for system, sys := range e.Config.Systems {
			if sys.Binding.Pact() == name {
				e.bound.systems = append(e.bound.systems, system)
			}
		}
		slices.Sort(e.bound.systems)
	}
	return slices.Clip(e.bound.systems)
}

// SystemsFor returns the names of the systems that sync records of type typ, or the parents of child
// records of that type, sorted. The result must not be modified.
func (e *Env) SystemsFor(name crdt.Pact, typ crdt.Type) []string {
	p := e.Config.Pacts[name]
	if p == nil || len(p.Related) == 0 {
		return e.SystemsOf(name)
	}
	// The type of a child record is its parent's type, a dot and a further name.
	parent, _, _ := strings.Cut(string(typ), ".")
	if c, record := &e.typed, cmp.Or(crdt.Type(parent), p.Record); c.pact != name || c.record != record {
		c.pact, c.record, c.systems = name, record, nil
		for system, sys := range e.Config.Systems {
			if cmp.Or(sys.Record, p.Record) == record && sys.Binding.Pact() == name {
				c.systems = append(c.systems, system)
			}
		}
		slices.Sort(c.systems)
	}
	return slices.Clip(e.typed.systems)
}

// SystemsForKey is [Env.SystemsFor] for the pact and type of key.
func (e *Env) SystemsForKey(key crdt.Key) []string { return e.SystemsFor(key.Pact, key.Type) }

// PactOf returns the view of a system's pact. It returns nil if the system is not configured or this
// site has not accepted its pact. The configuration may change between steps, so that can happen while
// one of the system's calls is in flight.
func (e *Env) PactOf(system string) *pact.Pact {
	if e.view.system != system {
		e.view.system, e.view.pact = system, e.Config.PactOf(system)
	}
	return e.view.pact
}

// BindingOf returns the configured binding of a system, or nil. Unlike the binding in a [Context], it is not adapted to a record.
func (e *Env) BindingOf(system string) model.Binding { return e.Config.Systems[system].Binding }

// Referenced says whether synced records may refer to the records of a system.
type Referenced struct {
	system string
	// ByRef is true if any system has references to these records; see model.System.Targets.
	ByRef bool
	// ByKey is true if any system has foreign keys to these records; see model.System.KeyTargets.
	ByKey bool
}

// Referenced returns whether records may refer to the records of a system, which must have a pact. The result is cached, because
// each row needs it and there may be hundreds of systems.
func (e *Env) Referenced(system string) Referenced {
	if c := &e.referenced; c.system != system {
		*c = Referenced{system: system}
		record := e.PactOf(system).Record
		for _, other := range e.Config.Systems { // order does not matter
			c.ByRef, c.ByKey = c.ByRef || other.Targets[record] == system, c.ByKey || other.KeyTargets[record] == system
		}
	}
	return e.referenced
}

// KeepsPosition reports whether a system recovers from a position in its database, and so publishes no shadow digests. That
// requires a database with a log. A position says nothing about sets, counters and entries, so the binding must map none of
// these. Nor does it show what was written to the same rows through another system, so the system must have no neighbors (the
// same records in other pacts), siblings (as other record types) or peers (other projects of the same binding).
func (e *Env) KeepsPosition(system string) bool {
	if c := &e.positioned; c.system != system {
		sys, p := e.Config.Systems[system], e.PactOf(system)
		c.system = system
		c.keeps = sys.Capabilities.Log && p != nil && len(sys.Neighbors)+len(sys.Siblings)+len(sys.Peers)+len(sys.Binding.Collections()) == 0 &&
			!slices.ContainsFunc(sys.Binding.Fields(), func(name crdt.Field) bool {
				f, ok := p.Field(name)
				return ok && f.Type.IsSet() || model.IsCounter(p, name)
			})
	}
	return e.positioned.keeps
}

// DeriveFromSeed returns 32 pseudorandom bytes that depend only on the agent's seed and the
// arguments.
func (e *Env) DeriveFromSeed(purpose string, parts ...string) []byte {
	if e.ids.mac == nil || e.ids.seed != e.Self.Seed {
		e.linkKey = nil
		e.ids = derivedIDs{seed: e.Self.Seed, mac: hmac.New(sha256.New, e.Self.Seed[:])}
	}
	input := protowire.AppendString(make([]byte, 1, 128), purpose) // record IDs depend on this encoding
	for _, part := range parts {
		input = protowire.AppendString(input, part)
	}
	e.ids.mac.Reset()
	e.ids.mac.Write(input)
	return e.ids.mac.Sum(nil)
}

// deriveForPact is DeriveFromSeed for a result that also depends on a pact's ID, so that it means nothing
// in another pact, even a later one with the same name.
func deriveForPact(e *Env, purpose string, name crdt.Pact, parts ...string) []byte {
	id := e.Config.Keyring.PactID(name)
	return e.DeriveFromSeed(purpose, append(append(make([]string, 0, 6), string(name), string(id[:])), parts...)...)
}

// NaturalID returns the record ID that follows from the values of a natural key, for a record of type p.Record. It is a hash
// under the pact's ID key, so every site gets the same ID; see [crdt.IDKey.NaturalID]. values must not be modified afterward.
func (e *Env) NaturalID(p *pact.Pact, values []value.Value) crdt.RecordID {
	if c := &e.ids; c.pact != p || !slices.EqualFunc(c.values, values, value.Value.Equal) {
		if c.pact != p {
			c.hasher = e.Config.Keyring.IDKey(p.Name).NewHasher()
		}
		c.pact, c.values = p, values
		if p.PrimaryKey { // the texts in a list are not trimmed
			values = []value.Value{value.List(values...)}
		}
		c.natural = c.hasher.NaturalID(p.Name, p.Record, values)
	}
	return e.ids.natural
}

// LinkKey returns the cipher that seals link registers.
func (e *Env) LinkKey() *keyring.LinkCipher {
	if e.linkKey == nil || e.ids.seed != e.Self.Seed {
		e.linkKey = e.Config.Keyring.LinkCipher(keyring.LinkKey(e.DeriveFromSeed("link")))
	}
	return e.linkKey
}

// DeriveID returns an ID that depends on the agent's seed, a system, its pact and the other arguments. erased is the last erased
// record whose copy had the same local key, or zero. A new record with that key needs another ID, because the key's earlier IDs
// have tombstones.
func (e *Env) DeriveID(purpose, system string, key connectors.Key, entry string, erased crdt.RecordID) crdt.RecordID {
	var name crdt.Pact
	if b := e.BindingOf(system); b != nil {
		name = b.Pact()
	}
	if !erased.IsZero() {
		purpose += " after " + erased.String()
	}
	return crdt.RecordID(deriveForPact(e, purpose, name, system, string(key), entry)[:16])
}

// DeriveRecordID derives a record ID from a local key. It is the same after a restart and in every copy of the store, but
// differs between pacts. erased is as for DeriveID.
func (e *Env) DeriveRecordID(system string, key connectors.Key, erased crdt.RecordID) crdt.RecordID {
	if c := &e.ids; c.record.IsZero() || c.seed != e.Self.Seed || c.system != system || c.key != key || c.erased != erased {
		id := e.DeriveID("record", system, key, "", erased)
		c.system, c.key, c.erased, c.record = system, key, erased, id
	}
	return e.ids.record
}

// DeriveEntryID is like DeriveRecordID for the child record of a local entry. The ID belongs to this site.
func (e *Env) DeriveEntryID(system string, key connectors.Key, collection connectors.Collection, entry string, erased crdt.RecordID) crdt.RecordID {
	purpose := string(collection)
	if collection == connectors.Comments {
		purpose = "comment"
	}
	return crdt.EntryID(e.Config.Site, e.DeriveID(purpose, system, key, entry, erased))
}

// A correlation key is a record ID, encrypted as one AES block with a key that derives from the agent's
// seed, the pact and the record type. A partner chooses record IDs, but cannot find the ID that gives
// the correlation key of another pact's record. Unlike a hash, the key can be reversed, so a rebuilt
// store needs no index to recognize its copies.

// Correlation returns the correlation key, 32 hex digits, for the local copy of a record of type p.Record
// or of one of its entries.
func (e *Env) Correlation(p *pact.Pact, id crdt.RecordID) string {
	correlationCipher(e, p).Encrypt(id[:], id[:])
	return id.String()
}

// CorrelatedID reverses Correlation. ok is false if key is malformed. The key of another agent, pact or
// record type gives an ID that no partner can predict.
func (e *Env) CorrelatedID(p *pact.Pact, key string) (id crdt.RecordID, ok bool) {
	if key == "" { // most records have no correlation key
		return id, false
	}
	id, err := crdt.ParseRecordID(key)
	if err != nil || id.IsZero() {
		return id, false
	}
	correlationCipher(e, p).Decrypt(id[:], id[:])
	return id, true
}

// correlationCipher returns the cipher that turns the record IDs of p into correlation keys.
func correlationCipher(e *Env, p *pact.Pact) cipher.Block {
	if c := &e.ids; c.correlated != p || c.seed != e.Self.Seed {
		block, _ := aes.NewCipher(deriveForPact(e, "correlation", p.Name, string(p.Record))) // fails only for other key sizes
		c.correlated, c.correlation = p, block
	}
	return e.ids.correlation
}

// MaxFreshAge is the age up to which a record from the feed counts as fresh.
const MaxFreshAge = time.Hour

// IsFresh reports whether a shared record is queued ahead of bulk work such as a backfill, so that a new ticket does not wait.
// life is the stamp of its lifecycle register. Stamps are on the hub's clock, so the agent's time is converted.
func (e *Env) IsFresh(life crdt.Stamp) bool {
	return e.Now-e.Self.AheadMillis-life.Millis() < MaxFreshAge.Milliseconds()
}

// IsGuarded reports whether a system takes part in the decision whether existing records are copied or linked. That decision is
// needed if the record type has no natural key, so that nothing shows which records exist on both sides.
func (e *Env) IsGuarded(system string) bool {
	return e.Config.Systems[system].OnExisting != "" && len(e.PactOf(system).Key) == 0
}
