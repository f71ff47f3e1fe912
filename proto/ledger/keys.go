package ledger

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hpke"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Each agent encrypts with a key that it has created itself. Rotation therefore needs no agreement
// and no other agent, and no member can choose who reads another member's ops.

const wrapBytes = 32 + 32 + 16 // encapsulated key, secret, tag

// Key is the public record of a secret key.
type Key struct {
	// ID is the name of the key in the envelopes of values: 12 characters derived from the secret.
	ID string
	// IsIDKey is true for the key of record IDs and set elements, which never rotates. All other keys
	// encrypt values.
	IsIDKey bool
	// Grants are the statements that wrap the key for its recipients. The first one created it.
	Grants []*Grant

	commitment Hash
	created    int // index of the version under which the key was created
}

// Grant gives a key to some agents.
type Grant struct {
	Statement
	wraps map[Fingerprint][]byte
}

// Key returns the key with the given ID, or nil.
func (l *Ledger) Key(id string) *Key {
	if i := l.keyIndex(id); i >= 0 {
		return l.Keys[i]
	}
	return nil
}

func (l *Ledger) keyIndex(id string) int {
	return slices.IndexFunc(l.Keys, func(k *Key) bool { return k.ID == id })
}

// Creator returns the agent that created the key. It is zero for the key of record IDs.
func (k *Key) Creator() PublicKey { return k.Grants[0].Signer }

// CreatedMillis returns when the key was created, according to its creator.
func (k *Key) CreatedMillis() int64 { return k.Grants[0].AtMillis }

// IsGrantedTo reports whether the key is wrapped for an agent.
func (k *Key) IsGrantedTo(agent PublicKey) bool {
	fingerprint := agent.Fingerprint()
	return slices.ContainsFunc(k.Grants, func(g *Grant) bool { return g.wraps[fingerprint] != nil })
}

func (k *Key) hasGrant(e Entry) bool {
	return slices.ContainsFunc(k.Grants, func(g *Grant) bool { return bytes.Equal(g.Entry, e) })
}

// JoinedIn returns the version since which site has been a member without interruption, or 0 if it is
// not a member. The site gets no key that was created under an earlier version, except the ID key.
func JoinedIn(versions []*Version, site crdt.Site) (version uint32) {
	for _, v := range slices.Backward(versions) {
		if !v.Pact.IsMember(site) {
			break
		}
		version = v.Pact.Version
	}
	return version
}

// CreatedIn returns the version under which k was created.
func (k *Key) CreatedIn(l *Ledger) uint32 { return l.Versions[k.created].Pact.Version }

// predates reports whether k is withheld from a member, because that joined later.
func (k *Key) predates(l *Ledger, member crdt.Site) bool {
	return !k.IsIDKey && k.CreatedIn(l) < JoinedIn(l.Versions, member)
}

// CurrentKey returns the key with which agent may encrypt new values, or nil if it must
// first create one with NewKey. That is the case once its newest key IsExposed, or a site has joined.
func (l *Ledger) CurrentKey(agent PublicKey, revoked []PublicKey) *Key {
	var newest *Key
	for _, k := range l.Keys {
		if !k.IsIDKey && k.Creator() == agent && (newest == nil || k.created > newest.created || k.created == newest.created && k.CreatedMillis() >= newest.CreatedMillis()) {
			newest = k
		}
	}
	if newest == nil || newest.IsExposed(l, revoked) ||
		slices.ContainsFunc(l.Active().Pact.Members, func(site crdt.Site) bool { return newest.predates(l, site) }) {
		return nil
	}
	return newest
}

// IsExposed reports whether any agent that could have k has left the pact, or is among the revoked ones.
func (k *Key) IsExposed(l *Ledger, revoked []PublicKey) bool {
	// The hub could hide a grant, so every agent that was listed since k was created counts as having it.
	for _, v := range l.Versions[k.created:] {
		if slices.ContainsFunc(v.Agents, func(r PublicKey) bool { return !l.Active().Lists(r) }) {
			return true
		}
	}
	return slices.ContainsFunc(revoked, k.IsGrantedTo)
}

// NewKey returns the entry that makes secret, which must be random, id's current key. It is wrapped
// for all agents except the revoked ones. The ledger must have an active version.
func (l *Ledger) NewKey(id *Identity, secret [32]byte, revoked []PublicKey, nowMillis int64) (Entry, error) {
	for _, k := range l.Keys { // the new key must count as the newest even if the clock went back
		if k.Creator() == id.public {
			nowMillis = max(nowMillis, k.CreatedMillis()+1)
		}
	}
	m, err := l.wrap(secret, false, without(l.Active().Agents, func(k PublicKey) bool { return slices.Contains(revoked, k) }))
	if err != nil {
		return nil, err
	}
	return l.statement(id, nowMillis, &pactv1.Statement{Kind: &pactv1.Statement_NewKey{NewKey: m}}), nil
}

// Grants returns the entries with which id gives older keys to the agents that were added after
// those keys were created, except the revoked ones and those of sites that joined later; see JoinedIn.
// Any holder grants a key that an agent lacks. Its creator does so in any case, because another holder's
// wrap might be invalid, and also for the agents that it had left out and that are no longer revoked.
func (l *Ledger) Grants(id *Identity, revoked []PublicKey, nowMillis int64) (out []Entry, err error) {
	if l.Active() == nil || l.Ended() || !l.Active().Lists(id.public) {
		return nil, nil
	}
	for _, k := range l.Keys {
		recipients := without(l.Active().Agents, func(r PublicKey) bool {
			return slices.Contains(revoked, r) || !l.owesGrant(id.public, k, r)
		})
		if len(recipients) == 0 {
			continue
		}
		secret, ok := l.Unwrap(id, k)
		if !ok {
			continue
		}
		m, err := l.wrap(secret, k.IsIDKey, recipients)
		if err != nil {
			return nil, err
		}
		out = append(out, l.statement(id, nowMillis, &pactv1.Statement{Kind: &pactv1.Statement_Grant{Grant: m}}))
	}
	return out, nil
}

func (l *Ledger) owesGrant(holder PublicKey, k *Key, reader PublicKey) bool {
	if reader == holder || k.predates(l, reader.Site) {
		return false
	}
	if k.Creator() != holder && l.Versions[k.created].Lists(reader) {
		return false // if the creator left this reader out as revoked, only the creator can undo that
	}
	fingerprint := reader.Fingerprint()
	return !slices.ContainsFunc(k.Grants, func(g *Grant) bool {
		return g.wraps[fingerprint] != nil && (g.Signer == holder || k.Creator() != holder)
	})
}

// LeftOut returns the agents that were listed when k was created, but that its creator has not
// given it to, because it regards them as revoked.
func (l *Ledger) LeftOut(k *Key) []PublicKey {
	return without(l.Versions[k.created].Agents, func(r PublicKey) bool {
		fingerprint := r.Fingerprint()
		return slices.ContainsFunc(k.Grants, func(g *Grant) bool { return g.Signer == k.Creator() && g.wraps[fingerprint] != nil })
	})
}

// Unwrap returns the secret of k. ok is false if no grant has a valid wrap for id.
func (l *Ledger) Unwrap(id *Identity, k *Key) (secret [32]byte, ok bool) {
	private, err := hpke.NewDHKEMPrivateKey(id.wrapping)
	if err != nil {
		return secret, false
	}
	fingerprint := id.public.Fingerprint()
	for _, g := range k.Grants {
		if g.wraps[fingerprint] == nil {
			continue
		}
		for _, info := range [][]byte{l.wrapInfo(k.commitment, k.IsIDKey), wrapInfoV02(l.Name, k.commitment, k.IsIDKey)} {
			b, err := hpke.Open(private, hpke.HKDFSHA256(), hpke.AES256GCM(), info, g.wraps[fingerprint])
			if err == nil && len(b) == len(secret) && hashOf("key commitment", b) == k.commitment {
				return [32]byte(b), true
			}
		}
	}
	return secret, false
}

// wrapInfo binds a wrap to its pact, its key and the key's purpose, so that no member can have a key
// that encrypts values unwrapped and granted as the ID key, which later members get too.
func (l *Ledger) wrapInfo(commitment Hash, isIDKey bool) []byte {
	purpose := "values"
	if isIDKey {
		purpose = "ids"
	}
	info := hashOf("key wrap", []byte(l.Name), commitment[:], []byte(purpose))
	return info[:]
}

func (l *Ledger) wrap(secret [32]byte, isIDKey bool, recipients []PublicKey) (*pactv1.Key, error) {
	commitment := hashOf("key commitment", secret[:])
	m := &pactv1.Key{Commitment: commitment[:], IsIdKey: isIDKey}
	for _, r := range recipients {
		public, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(r.Wrapping[:])
		if err != nil {
			return nil, fmt.Errorf("wrap a key for %s: %w", r.Name(), err)
		}
		ciphertext, err := hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES256GCM(), l.wrapInfo(commitment, isIDKey), secret[:])
		if err != nil {
			return nil, fmt.Errorf("wrap a key for %s: %w", r.Name(), err)
		}
		fingerprint := r.Fingerprint()
		m.Wraps = append(m.Wraps, &pactv1.Wrap{Recipient: fingerprint[:], Ciphertext: ciphertext})
	}
	return m, nil
}

// lowOrderPoints are the encodings of the X25519 points of low order, without the top bit, which
// X25519 ignores. See https://cr.yp.to/ecdh.html#validate.
var lowOrderPoints = []string{
	"0000000000000000000000000000000000000000000000000000000000000000",
	"0100000000000000000000000000000000000000000000000000000000000000",
	"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
	"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
	"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
}

// isUsableWrappingKey rejects the X25519 points of low order. Nothing can be wrapped for one, so a
// member could otherwise block every rotation. A trial exchange would cost more than a signature.
func isUsableWrappingKey(key [32]byte) bool {
	key[31] &= 0x7f
	return !slices.Contains(lowOrderPoints, hex.EncodeToString(key[:]))
}

// decodeKey returns a key whose only grant is s.
func decodeKey(s Statement, m *pactv1.Key) (*Key, error) {
	g := &Grant{Statement: s, wraps: map[Fingerprint][]byte{}}
	k := &Key{IsIDKey: m.IsIdKey, Grants: []*Grant{g}}
	if !copyExact(k.commitment[:], m.Commitment) {
		return nil, fmt.Errorf("%w: commitment of a key", ErrMalformed)
	}
	k.ID = base64.RawURLEncoding.EncodeToString(k.commitment[:9])
	for _, w := range m.Wraps {
		var recipient Fingerprint
		if !copyExact(recipient[:], w.Recipient) || len(w.Ciphertext) != wrapBytes {
			return nil, fmt.Errorf("%w: wrap of key %s", ErrMalformed, k.ID)
		}
		g.wraps[recipient] = w.Ciphertext
	}
	return k, nil
}

// applyKey adds a new key or a grant. Its version need not be the active one, so that the order in
// which keys and versions arrive does not matter.
func (l *Ledger) applyKey(s Statement, version Hash, m *pactv1.Key, isNew bool) (*Ledger, error) {
	if l.Erasure != nil {
		return l, nil
	}
	k, err := decodeKey(s, m)
	if err != nil {
		return nil, err
	}
	i := l.keyIndex(k.ID)
	if i >= 0 && l.Keys[i].hasGrant(s.Entry) {
		return l, nil
	}
	if k.created = l.versionIndex(version); k.created < 0 || !isNew && i < 0 {
		return nil, fmt.Errorf("%w: key %s or its version is unknown", ErrStale, k.ID)
	}
	if err := checkGrant(l.Versions[k.created], k); err != nil {
		return nil, err
	}
	next := *l
	switch {
	case isNew && i < 0 && !k.IsIDKey:
		next.Keys = with(l.Keys, k)
	case !isNew && l.Keys[i].commitment == k.commitment && l.Keys[i].IsIDKey == k.IsIDKey:
		granted := *l.Keys[i]
		granted.Grants = with(granted.Grants, k.Grants[0])
		next.Keys = replacing(l.Keys, i, &granted)
	default:
		return nil, fmt.Errorf("%w: key %s conflicts with an earlier key", ErrMalformed, k.ID)
	}
	if err := next.charge(s.Signer.Site, len(s.Entry)); err != nil {
		return nil, err
	}
	return &next, nil
}

// checkGrant returns an error unless the signer and all recipients of k's only grant are agents
// that v lists.
func checkGrant(v *Version, k *Key) error {
	if !v.Lists(k.Creator()) || len(lists.Filter(v.Agents, k.IsGrantedTo)) != len(k.Grants[0].wraps) {
		return fmt.Errorf("%w: key %s is from or for an agent that may not read it", ErrSignature, k.ID)
	}
	return nil
}
