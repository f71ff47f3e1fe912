package ledger

import (
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
)

// OfflineKey is the secret that lets new keys take the place of a site's keys: an Ed25519 seed
// (RFC 8032). It must be random, and an agent never stores it.
type OfflineKey [ed25519.SeedSize]byte

// Format hides the key from every fmt verb.
func (OfflineKey) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "offline key ***") }

// Succession ties an agent's keys to an OfflineKey. It is public. Keys with the zero Succession can
// never be replaced.
type Succession struct {
	// Offline is the public half of the OfflineKey.
	Offline [ed25519.PublicKeySize]byte
	// Generation is higher in each replacement, so that stolen keys cannot come back.
	Generation uint64
	// Proof is the OfflineKey's signature of the agent's public keys and Generation.
	Proof [ed25519.SignatureSize]byte
}

// Certify returns the Succession of the keys that NewIdentity derives from seed.
func (o OfflineKey) Certify(seed [32]byte, generation uint64) Succession {
	private, k := ed25519.NewKeyFromSeed(o[:]), NewIdentity("", "", seed).public
	k.Succession = Succession{Offline: [32]byte(private.Public().(ed25519.PublicKey)), Generation: generation}
	k.Succession.Proof = [64]byte(ed25519.Sign(private, k.certified()))
	return k.Succession
}

// WithSuccession returns a copy of id whose public keys, and so its fingerprint, include s.
func (id *Identity) WithSuccession(s Succession) *Identity {
	next := *id
	next.public.Succession = s
	return &next
}

// encode returns the fields in order, with Generation in big-endian, or nil for the zero value.
func (s Succession) encode() []byte {
	if s == (Succession{}) {
		return nil
	}
	return slices.Concat(s.Offline[:], binary.BigEndian.AppendUint64(nil, s.Generation), s.Proof[:])
}

func decodeSuccession(b []byte) (s Succession, ok bool) {
	if len(b) == 0 {
		return s, true
	}
	n, err := binary.Decode(b, binary.BigEndian, &s)
	return s, err == nil && n == len(b) && s.Offline != [32]byte{}
}

// certified returns the message that Succession.Proof signs.
func (k PublicKey) certified() []byte {
	h := hashOf("succession", k.Signing[:], k.Wrapping[:], binary.BigEndian.AppendUint64(nil, k.Succession.Generation))
	return h[:]
}

// Succeeds reports whether the offline key of old has certified k as later keys of the same site.
func (k PublicKey) Succeeds(old PublicKey) bool {
	s := k.Succession
	return k.Site == old.Site && s.Offline == old.Succession.Offline && s.Generation > old.Succession.Generation &&
		ed25519.Verify(s.Offline[:], k.certified(), s.Proof[:])
}

// CheckAgents returns an error that wraps ErrSuccession unless the version after v may list these agents.
// v is nil before the first version.
//
// A site's name belongs for good to its owner: the agent with which it first joined the pact, or the
// latest one that succeeds it. The owner is listed whenever the site is a member. Neither the partners
// nor a thief of an agent's keys can therefore take the name over, also not in several steps.
func (v *Version) CheckAgents(agents []PublicKey) error {
	_, err := ownersAfter(v, agents)
	return err
}

// ownersAfter returns the owners of all present and former members once a version with these agents
// follows prev, which may be nil. A site that is founded with several agents has several owners.
func ownersAfter(prev *Version, agents []PublicKey) ([]PublicKey, error) {
	if prev == nil {
		return agents, nil
	}
	owners := prev.owners
	for _, k := range without(agents, prev.Lists) {
		if !hasSite(prev.owners, k.Site) {
			owners = with(owners, k)
		} else if slices.ContainsFunc(owners, k.Succeeds) {
			owners = with(without(owners, func(o PublicKey) bool { return o.Site == k.Site }), k)
		}
	}
	listed := without(agents, func(k PublicKey) bool { return !slices.Contains(owners, k) })
	for _, k := range agents {
		switch {
		case slices.Contains(listed, k), hasSite(listed, k.Site) && prev.Pact.IsMember(k.Site):
		case prev.Lists(k):
			return nil, fmt.Errorf("%w: the agent with which site %s joined must stay in the pact, until keys from its recovery key replace it", ErrSuccession, k.Site)
		default:
			return nil, fmt.Errorf("%w: the name %s belongs to other keys, and those of %s were not made from their recovery key with "+
				"entente agent init --rekey; without that key, join as a new member with another site name", ErrSuccession, k.Site, k.Name())
		}
	}
	return owners, nil
}

func hasSite(keys []PublicKey, site crdt.Site) bool {
	return slices.ContainsFunc(keys, func(k PublicKey) bool { return k.Site == site })
}

// Inherit returns the ledger in which id has replaced all agents of a pact whose only member is its own
// site, and holds the keys of former, which the active version must list. In other pacts, a partner
// invites id and grants the keys. The errors are those of Apply.
func (id *Identity) Inherit(l *Ledger, former *Identity, nowMillis int64) (*Ledger, error) {
	d := l.Draft(l.Active().Pact)
	d.Agents = []PublicKey{id.public}
	v := unsignedVersion(l.versionMessage(id, d, nowMillis))
	v.Signatures = []Signature{former.sign(v.Hash, nowMillis)}
	next, err := l.Apply(v.Accept(id, nowMillis))
	if err != nil {
		return nil, err
	}
	var grants []Entry
	for _, k := range l.Keys {
		secret, ok := l.Unwrap(former, k)
		if !ok {
			continue
		}
		m, err := l.wrap(secret, k.IsIDKey, d.Agents)
		if err != nil {
			return nil, err
		}
		grants = append(grants, next.statement(id, nowMillis, &pactv1.Statement{Kind: &pactv1.Statement_Grant{Grant: m}}))
	}
	return next.Apply(grants...)
}
