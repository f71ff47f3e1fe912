package pacts

import (
	"crypto/rand"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/proto/ledger"
)

// keyLifetime is the age at which the agent replaces its key.
const keyLifetime = 90 * 24 * time.Hour

func randomSecret() (secret [32]byte) {
	_, _ = rand.Read(secret[:]) // never fails
	return secret
}

// ensureKey creates a key for an encrypted pact if this agent's key is missing, too old, older than a
// member, or known to a former member or agent.
func (r *replica) ensureKey() error {
	if r.chain.Active().Pact.Unencrypted {
		return nil
	}
	if k := r.chain.CurrentKey(r.self, r.Revoked); k != nil && r.now-k.CreatedMillis() < keyLifetime.Milliseconds() {
		return nil
	}
	return r.createKey()
}

// createKey replaces this agent's key. The new key is used at once, whether or not the hub has it.
func (r *replica) createKey() error {
	e, err := r.chain.NewKey(r.id, randomSecret(), r.Revoked, r.now)
	if err != nil {
		return err
	}
	next, err := r.chain.Apply(e)
	if err != nil {
		return err
	}
	r.advance(next)
	return nil
}

// grantKeys gives older keys to the agents that lack them.
func (r *replica) grantKeys() error {
	grants, err := r.chain.Grants(r.id, r.Revoked, r.now)
	if err != nil {
		return err
	}
	next, err := r.chain.Apply(grants...)
	if err != nil {
		return err
	}
	if r.advance(next); len(grants) > 0 {
		r.log(audit.ByAgent, "sync keys granted", "", "keys", len(grants), "version", next.Active().Pact.Version)
	}
	return nil
}

func (r *replica) secret(k *ledger.Key) ([32]byte, bool) {
	secret, ok := r.secrets[k.ID]
	if !ok {
		if secret, ok = r.chain.Unwrap(r.id, k); ok {
			r.secrets[k.ID] = secret
		}
	}
	return secret, ok
}

// loadKeys sets r.keys, to nil if the ID key or this agent's own key is missing. It keeps the
// pointer if nothing has changed.
func (r *replica) loadKeys() {
	keys := &keyring.Pact{
		Terms: r.chain.Active().Pact, Site: r.self.Site, ID: r.chain.Versions[0].Hash, Signer: r.id.SigningKey(),
		Versions: map[uint32][32]byte{}, Hub: r.Hub,
		Joined: map[crdt.Site]uint32{}, KeyVersions: map[string]uint32{},
	}
	idKey, complete := r.secret(r.chain.Keys[0])
	if !keys.Terms.Unencrypted {
		if k := r.chain.CurrentKey(r.self, r.Revoked); k != nil {
			keys.Current = k.ID
		} else {
			complete = false
		}
	}
	if !complete {
		r.keys = nil
		return
	}
	if r.keys != nil && r.keysChain == r.chain && r.keys.Hub == r.Hub && r.keys.Current == keys.Current {
		return
	}
	for _, k := range r.chain.Keys[1:] {
		if secret, ok := r.secret(k); ok {
			keys.Keys = append(keys.Keys, seal.Key{ID: k.ID, Secret: secret})
		}
		keys.KeyVersions[k.ID] = k.CreatedIn(r.chain)
		if k.Creator() == r.self && !k.IsExposed(r.chain, r.Revoked) {
			keys.Unexposed = append(keys.Unexposed, k.ID)
		}
	}
	for _, site := range keys.Terms.Members {
		keys.Joined[site] = ledger.JoinedIn(r.chain.Versions, site)
	}
	for _, v := range r.chain.Versions {
		keys.Versions[v.Pact.Version] = v.Hash
	}
	keys.IDKey, keys.Authors = idKey, authors(r.chain)
	r.keys, r.keysChain = keys, r.chain
}

// authors returns an Author for each run of consecutive versions that list an agent's key.
func authors(l *ledger.Ledger) (all []keyring.Author) {
	open := map[ledger.PublicKey]int{} // index into all
	for _, v := range l.Versions {
		for key, i := range open {
			if !v.Lists(key) {
				all[i].Until = v.Pact.Version
				delete(open, key)
			}
		}
		for _, key := range v.Agents {
			if _, ok := open[key]; !ok {
				open[key] = len(all)
				all = append(all, keyring.Author{Site: key.Site, Agent: key.Agent, Key: key.Signing[:], From: v.Pact.Version})
			}
		}
	}
	return all
}
