package sim

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/identity"
)

// Every run is encrypted and signed. In runs with Plan.KeyDelay, agents rotate the pact's key at
// random times, and the others receive the new key later, often after ops that were sealed with it.

// maxRotations limits the key rotations of one run.
const maxRotations = 8

// newKeyring returns the keyring of a site's agent that has the keys of the given number of
// rotations.
func (w *world) newKeyring(site crdt.Site, rotations int) *keyring.Keyring {
	return keyring.New(keyringtest.FromLedger(w.config.Ledger, identity.Agent{Site: site, Name: agentName}, rotations))
}

// open returns the value of an op for the oracle, which has every key.
func (w *world) open(op crdt.Op) (value.Value, error) { return w.keys.Open(&op) }

// haveEqualValues reports whether two ops can be opened and have the same value.
func (w *world) haveEqualValues(a, b *crdt.Op) bool {
	first, errFirst := w.open(*a)
	second, errSecond := w.open(*b)
	return errFirst == nil && errSecond == nil && first.Equal(second)
}

// setKeys gives the agent the keys of the given number of rotations.
func (a *agent) setKeys(rotations int) {
	a.rotations, a.cfg.Keyring = rotations, a.w.newKeyring(a.site(), rotations)
}

// exchangeKeys occasionally lets the agent rotate the key, or receive the keys that it lacks.
func (a *agent) exchangeKeys() {
	w := a.w
	switch {
	case w.faultOccurs(w.plan.KeyDelay > 0 && w.rotations < maxRotations, 120):
		w.rotations++
		w.tracef("%s creates key %d", a.site(), w.rotations)
		a.receiveKeys()
	case w.faultOccurs(a.rotations < w.rotations, w.plan.KeyDelay):
		a.receiveKeys()
	}
}

// receiveKeys gives the agent all keys, as Agent.SetKeyring does.
func (a *agent) receiveKeys() {
	if a.rotations == a.w.rotations {
		return
	}
	a.w.tracef("%s has the keys up to %d", a.site(), a.w.rotations)
	a.setKeys(a.w.rotations)
	a.step(event.Woken{NowMillis: a.clock()})
}

// checkSealed checks that an op is encrypted, and that its value contains no secret.
func (w *world) checkSealed(op *crdt.Op) {
	if op.Key.Pact != w.config.Pact.Name || op.Key.Field == crdt.FieldLifecycle || keyring.HasLinkKey(op) {
		return
	}
	v, err := w.open(*op) // refuses a plain value
	if err != nil {
		w.fail("privacy", []string{shortID(op.Key.Record)}, "%s on %s is not sealed correctly: %v", op.ID(), op.Key, err)
	}
	w.checkNoSecrets(v.Canonical())
}
