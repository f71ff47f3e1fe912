package keyring

import (
	"bytes"
	"errors"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// A site gets no key from before it joined a pact. Earlier members give it the seal.ValueKey of each
// current value instead, in the record's crdt.ValueKeysField registers. The value of such a register is
// a byte string of disclosures.

// DisclosureBytes is the length of a disclosure: the nonce of an envelope, followed by its key.
const DisclosureBytes = seal.NonceBytes + len(seal.ValueKey{})

// A ValueKeySource returns the ops in the crdt.ValueKeysField registers of a record. Its argument has no field.
type ValueKeySource func(record crdt.Key) ([]crdt.Op, error)

// WithValueKeys returns a keyring that also opens the values whose keys source has. It is safe for
// concurrent use if source is.
func (k *Keyring) WithValueKeys(source ValueKeySource) *Keyring {
	if k == nil {
		return nil
	}
	return &Keyring{pacts: k.pacts, valueKeys: source}
}

// Joins returns the versions in which this site and the newest member joined a pact. Neither is greater
// than 1 if the pact has only its founders, or is not encrypted.
func (k *Keyring) Joins(name crdt.Pact) (own, last uint32) {
	p := k.keysOf(name)
	if p.lastJoin <= 1 || p.Terms.Unencrypted {
		return 0, 0
	}
	return p.Joined[p.Site], p.lastJoin
}

// PredatesMember reports whether op is sealed with a key from before the newest member joined.
func (k *Keyring) PredatesMember(op *crdt.Op) bool {
	_, last := k.Joins(op.Key.Pact)
	if last <= 1 {
		return false
	}
	version, known := k.pacts[op.Key.Pact].KeyVersions[KeyID(op)]
	return known && version < last
}

// IsWithheld reports whether op is sealed with a key that this site will never get, because it joined later.
func (k *Keyring) IsWithheld(op *crdt.Op) bool {
	own, _ := k.Joins(op.Key.Pact)
	return own > 1 && k.pacts[op.Key.Pact].isWithheld(KeyID(op))
}

func (p *Pact) isWithheld(id string) bool {
	version, known := p.KeyVersions[id]
	return known && version < p.Joined[p.Site] && p.ciphers[id].Cipher == nil
}

// WithheldKeyIDs returns the IDs of the keys of a pact that this site will never get, sorted.
func (k *Keyring) WithheldKeyIDs(name crdt.Pact) (ids []string) {
	if own, _ := k.Joins(name); own <= 1 {
		return nil
	}
	for id := range k.pacts[name].KeyVersions {
		if k.pacts[name].isWithheld(id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// isDisclosable reports whether later members may get the value of op while that is current.
func (p *Pact) isDisclosable(op *crdt.Op) bool {
	return !op.Key.Field.IsValueKeys() && p.Terms.CheckFeedOp(op) == ""
}

// openDisclosed opens an op that IsWithheld. It skips wrong keys, so no member can spoil another's disclosure.
func (k *Keyring) openDisclosed(op *crdt.Op) (v value.Value, key seal.ValueKey, err error) {
	if !k.pacts[op.Key.Pact].isDisclosable(op) {
		return v, key, ErrNotReader
	}
	if k.valueKeys == nil {
		return v, key, ErrKeyMissing
	}
	registers, err := k.valueKeys(op.Key.Sibling(""))
	if err != nil {
		return v, key, err
	}
	nonce := seal.Nonce(op.Value)
	for i := range registers {
		all, _ := k.open(&registers[i]) // its key may be missing or withheld
		for d := range slices.Chunk(all.AsBytes(), DisclosureBytes) {
			if len(d) < DisclosureBytes || !bytes.Equal(d[:seal.NonceBytes], nonce) {
				continue
			}
			key = seal.ValueKey(d[seal.NonceBytes:])
			if v, err = key.Open(op); !errors.Is(err, seal.ErrForged) {
				return v, key, err
			}
			break // one attempt for each register
		}
	}
	return v, key, ErrKeyMissing
}

// Disclose returns the disclosure of op's value. It returns nil if this agent cannot open op, or if no
// member that joined after this site needs it. The caller must check that op is current and
// that its record is shared.
//
// sharing is the op that has marked the record as live, and agent is this agent's name. Only the author of that
// op can check that the record still exists, so the others disclose only if it has left. Any member
// can write such an op, so they do not for values from before its site's first membership.
func (k *Keyring) Disclose(op, sharing *crdt.Op, agent crdt.AgentName) []byte {
	if !k.PredatesMember(op) {
		return nil
	}
	p, id := k.pacts[op.Key.Pact], KeyID(op)
	version := p.KeyVersions[id]
	needed := slices.ContainsFunc(p.Terms.Members, func(site crdt.Site) bool {
		return p.Joined[site] > max(version, p.Joined[p.Site])
	})
	if by := sharing.Author; by.Site != p.Site || by.Agent != agent {
		left := !p.Terms.IsMember(by.Site) || p.Joined[by.Site] > sharing.PactVersion || k.IsFormerAgent(p.Terms.Name, by.Site, by.Agent)
		older := slices.ContainsFunc(p.Authors, func(a Author) bool { return a.Site == by.Site && a.From <= version })
		needed = needed && older && left
	}
	if !needed || !p.isDisclosable(op) {
		return nil
	}
	var key seal.ValueKey
	c, err := k.cipherFor(op, []byte(id))
	switch {
	case err == nil:
		key, err = c.ValueKey(op)
	case errors.Is(err, ErrKeyMissing):
		_, key, err = k.openDisclosed(op)
	}
	if err != nil {
		return nil
	}
	return slices.Concat(seal.Nonce(op.Value), key[:])
}

// SealAsOf is like Seal, but leaves out the members that joined after the given version of the pact. If
// this agent has no unexposed key for exactly the other members, it uses the current one.
func (k *Keyring) SealAsOf(op *crdt.Op, v value.Value, version uint32) ([]byte, error) {
	envelope, err := k.Seal(op, v)
	if err != nil {
		return nil, err
	}
	if _, last := k.Joins(op.Key.Pact); last <= version || k.isPlain(op.Key) {
		return envelope, nil
	}
	p := k.pacts[op.Key.Pact]
	for _, id := range slices.Backward(p.Unexposed) {
		if c, ok := p.ciphers[id]; ok && !p.hasJoinBetween(version, p.KeyVersions[id]) {
			return c.Seal(op, v), nil
		}
	}
	return envelope, nil
}

func (p *Pact) hasJoinBetween(a, b uint32) bool {
	for _, joined := range p.Joined {
		if (joined <= a) != (joined <= b) {
			return true
		}
	}
	return false
}
