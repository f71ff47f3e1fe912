// Package keyring holds an agent's keys for its pacts. It is the only place where values are
// encrypted or decrypted, and where ops are signed or verified.
//
// A [Keyring] is immutable. When a key or a pact changes, package agent/pacts builds a new one from
// the pacts' ledgers. The package is deterministic: it uses no clock, randomness or I/O.
//
// It imports nothing else of agent.
package keyring

import (
	"crypto/ed25519"
	"fmt"
	"sync/atomic"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/seal"
)

// Pact holds the keys of one pact.
type Pact struct {
	// Terms is the active version.
	Terms *pact.Pact
	// Site is this agent's site.
	Site crdt.Site
	// ID is the hash of the pact's first version, which distinguishes pacts with the same name.
	ID [32]byte
	// Versions holds the hash of each version up to the active one, by number.
	Versions map[uint32][32]byte
	// Hub is this agent's name for the hub that serves Terms, or "" for its first hub.
	Hub string

	// IDKey is the key of the hashes that form record IDs and the names of set elements. It never
	// changes.
	IDKey crdt.IDKey
	// Keys are all encryption keys that this agent holds.
	Keys []seal.Key
	// Current is the ID of the key for new ops, or "" if there is none.
	Current string
	// Unexposed has the IDs of this agent's own keys that no former member or agent can have, oldest first.
	Unexposed []string
	// KeyVersions maps the ID of each key in the ledger, held or not, to the version under which it was created.
	KeyVersions map[string]uint32
	// Joined maps each member to the version in which it joined. It gets no key of an earlier one.
	Joined map[crdt.Site]uint32

	// Signer is this agent's signing key.
	Signer ed25519.PrivateKey
	// Authors are the signing keys of the current and former agents of all members.
	Authors []Author

	ciphers  map[string]keyCipher // of Keys, by ID
	lastJoin uint32               // the greatest version in Joined
	retired  bool                 // see Keyring.WithKeysOf
}

// Format hides the keys from every fmt verb.
func (p Pact) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "pact keys ***") }

// Author is the signing key of one agent, and the pact versions under which it may sign ops.
type Author struct {
	Site  crdt.Site
	Agent crdt.AgentName
	Key   ed25519.PublicKey
	// From is the first version that lists the key. Until is the first later version that does not,
	// or 0 if the active version lists it.
	From, Until uint32
}

// Keyring holds the keys of all pacts of one agent. It is safe for concurrent use. With a nil
// Keyring, ops are neither encrypted nor signed.
type Keyring struct {
	pacts     map[crdt.Pact]*Pact
	lastLink  atomic.Pointer[LinkCipher] // a cache
	valueKeys ValueKeySource             // or nil
}

// New returns a keyring for the given pacts, which must not be modified afterward.
func New(pacts ...Pact) *Keyring {
	k := &Keyring{pacts: make(map[crdt.Pact]*Pact, len(pacts))}
	for i := range pacts {
		p := &pacts[i]
		p.ciphers = newCiphers(p.Keys)
		for _, version := range p.Joined {
			p.lastJoin = max(p.lastJoin, version)
		}
		k.pacts[p.Terms.Name] = p
	}
	return k
}

// noKeys is never modified.
var noKeys Pact

// keysOf returns the keys of a pact. They are zero if k is nil or does not have the pact.
func (k *Keyring) keysOf(name crdt.Pact) *Pact {
	if k != nil {
		if p := k.pacts[name]; p != nil {
			return p
		}
	}
	return &noKeys
}

// PactID returns Pact.ID, or zero if the keyring does not have the pact.
func (k *Keyring) PactID(name crdt.Pact) [32]byte {
	return k.keysOf(name).ID
}

// PartnerKeys returns the signing keys of the other sites' current agents in a pact. Unlike a site's name, they identify a partner.
func (k *Keyring) PartnerKeys(name crdt.Pact) (keys []string) {
	p := k.keysOf(name)
	for _, a := range p.Authors {
		if a.Until == 0 && a.Site != p.Site {
			keys = append(keys, string(a.Key))
		}
	}
	return keys
}

// Hubs returns Pact.Hub of each pact that is not on the first hub.
func (k *Keyring) Hubs() map[crdt.Pact]string {
	hubs := map[crdt.Pact]string{}
	if k != nil {
		for name, p := range k.pacts {
			if p.Hub != "" {
				hubs[name] = p.Hub
			}
		}
	}
	return hubs
}

// WithKeysOf returns a keyring for the pact versions of k that seals only with the current keys of
// next, which may have later versions. If next lacks a pact, or has no current key for it,
// Seal returns ErrRetired for that pact. Everything that k opens can still be opened.
func (k *Keyring) WithKeysOf(next *Keyring) *Keyring {
	if k == nil || next == nil {
		return k
	}
	out := &Keyring{pacts: make(map[crdt.Pact]*Pact, len(k.pacts))}
	for name, old := range k.pacts {
		p, n := *old, next.pacts[name]
		if p.retired = n == nil || !p.canSealWith(n); !p.retired {
			p.Keys, p.Current, p.ciphers = n.Keys, n.Current, n.ciphers // a ledger never loses a key
			p.Unexposed, p.KeyVersions = n.Unexposed, n.KeyVersions
			p.Joined, p.lastJoin = n.Joined, n.lastJoin
		}
		out.pacts[name] = &p
	}
	return out
}

// canSealWith reports whether next is for the same pact as p, and has a current key if and only if p has one.
func (p *Pact) canSealWith(next *Pact) bool {
	return p.ID == next.ID && p.Terms.Unencrypted == next.Terms.Unencrypted && (p.Current == "") == (next.Current == "")
}
