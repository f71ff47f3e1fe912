// Package keyringtest builds keyrings for tests and simulations. The keys are derived from the names
// of the pact and the agents, so they are reproducible and not secret.
//
// Within agent, it may import keyring.
package keyringtest

import (
	"crypto/ed25519"
	"fmt"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

// Keys returns the keys of the agent self in the pact p, whose agents are given. rotations is the
// number of keys that the pact has had before its current one.
func Keys(p *pact.Pact, self identity.Agent, agents []identity.Agent, rotations int) keyring.Pact {
	keys := keyring.Pact{
		Terms: p, Site: self.Site, ID: ledgertest.Secret("id", p.Name), Versions: map[uint32][32]byte{}, IDKey: ledgertest.Secret("id key", p.Name),
		Signer: Signer(self),
	}
	for version := uint32(1); version <= p.Version; version++ {
		keys.Versions[version] = ledgertest.Secret("version", p.Name, version)
	}
	for _, a := range agents {
		keys.Authors = append(keys.Authors, keyring.Author{Site: a.Site, Agent: a.Name, Key: Signer(a).Public().(ed25519.PublicKey), From: 1})
	}
	for n := range rotations + 1 {
		key := seal.Key{ID: fmt.Sprintf("%.6x", ledgertest.Secret("key id", p.Name, n)), Secret: ledgertest.Secret("key", p.Name, n)}
		keys.Keys, keys.Current = append(keys.Keys, key), key.ID
	}
	return keys
}

// FromLedger is like Keys for the active version of a ledger from package ledgertest. A hub that has
// the ledger can verify the agent's signatures. The ledger must list the same agents in all versions.
func FromLedger(l *ledger.Ledger, self identity.Agent, rotations int) keyring.Pact {
	keys := Keys(l.Active().Pact, self, nil, rotations)
	keys.ID, keys.Signer = l.Versions[0].Hash, ledgertest.Identity(self.Site, self.Name).SigningKey()
	for _, v := range l.Versions {
		keys.Versions[v.Pact.Version] = v.Hash
	}
	for _, key := range l.Active().Agents {
		keys.Authors = append(keys.Authors, keyring.Author{Site: key.Site, Agent: key.Agent, Key: key.Signing[:], From: 1})
	}
	return keys
}

// Signer returns the signing key of an agent.
func Signer(a identity.Agent) ed25519.PrivateKey {
	seed := ledgertest.Secret("signer", a)
	return ed25519.NewKeyFromSeed(seed[:])
}
