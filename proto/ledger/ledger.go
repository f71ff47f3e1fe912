// Package ledger implements the signed record of a pact: its versions, the proposals and invitations
// for the next version, and its encryption keys.
//
// The hub stores each pact's [Ledger] and passes its entries on. Hub and agents check an entry with
// the same method, [Ledger.Apply], so an agent relies only on signatures and never on the hub. The
// other methods that return an [Entry] only create it; it takes effect when it is applied.
//
// The versions form a hash chain. Each lists the public keys of the members' agents, and needs the
// consent described at [Ledger.Missing]. An agent's key is listed only in a version that the agent
// itself has signed, so a chain that lists it is one that it has agreed to.
//
// The package uses no clock or I/O. Callers provide the secrets; only HPKE draws random bytes.
//
// Within proto, it may import entente/... and platform/lists.
package ledger

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/entente-sync/entente/crdt"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Limits of a ledger.
const (
	// MaxEntryBytes limits an encoded entry, so that it fits in one entry of the hub's log.
	MaxEntryBytes = 224 << 10
	// MaxAgents limits the agents of all members together.
	MaxAgents = 256
	// MaxTextBytes limits a comment or a reason.
	MaxTextBytes = 1024
	// MaxSiteBytes limits the versions and keys that one site adds. It can always leave.
	MaxSiteBytes = 4 << 20
	// MaxPending limits the proposals of one site, and likewise its invitations. A further one
	// replaces the oldest.
	MaxPending = 8

	maxBodyBytes = MaxEntryBytes - 64<<10 // leaves room for a signature of every member
)

// Errors, to be matched with errors.Is. The text of each is its error code.
var (
	// ErrMalformed means that an entry cannot be decoded or breaks a rule of the format.
	ErrMalformed = errors.New("ledger.malformed")
	// ErrSignature means that a signature is invalid, or that its signer has no right to the entry.
	ErrSignature = errors.New("ledger.signature")
	// ErrSuccession means that a version replaces a site's keys without that site's OfflineKey.
	ErrSuccession = errors.New("ledger.succession")
	// ErrStale means that an entry refers to something that is not current or not in the ledger.
	ErrStale = errors.New("ledger.stale")
	// ErrFork means that the members have signed two different versions with the same number.
	ErrFork = errors.New("ledger.fork")
	// ErrRejected means that a proposal was rejected or withdrawn.
	ErrRejected = errors.New("ledger.rejected")
	// ErrEnded means that the pact has ended, and ErrNotEnded that it has not.
	ErrEnded    = errors.New("ledger.ended")
	ErrNotEnded = errors.New("ledger.not_ended")
	// ErrFull means that a site has reached MaxSiteBytes.
	ErrFull = errors.New("ledger.full")
)

var allErrors = []error{ErrMalformed, ErrSignature, ErrSuccession, ErrStale, ErrFork, ErrRejected, ErrEnded, ErrNotEnded, ErrFull}

// Explain returns the code of an error from Apply, and its text without the code.
func Explain(err error) (code, message string) {
	code = allErrors[max(0, slices.IndexFunc(allErrors, func(e error) bool { return errors.Is(err, e) }))].Error()
	return code, strings.Replace(err.Error(), code+": ", "", 1)
}

// ErrorOf returns the error of Apply that has the given code, or nil.
func ErrorOf(code string) error {
	return lists.FindBy(allErrors, error.Error, code)
}

// Entry is an encoded entente.pact.v1.Entry.
type Entry []byte

// Ledger is the verified state of one pact's entries. It is immutable, as is everything that it
// refers to. Create one with New or Load.
type Ledger struct {
	Name crdt.Pact
	// Versions are the versions that took effect, oldest first. The last one is active.
	Versions []*Version
	// Proposals and Invitations are for the next version, oldest first. They are dropped when a
	// version takes effect.
	Proposals   []*Version
	Invitations []*Invitation
	// Keys are the encryption keys in the order of their creation, after the key of record IDs.
	Keys []*Key
	// Erasure is set once a site has asked the hub to erase the ended pact.
	Erasure *Statement

	siteBytes map[crdt.Site]int
}

// Statement is an entry with a single signature.
type Statement struct {
	Signature
	Entry Entry
}

// New returns the empty ledger of a pact.
func New(name crdt.Pact) *Ledger { return &Ledger{Name: name} }

// Load builds a ledger from the result of Entries.
func Load(name crdt.Pact, entries []Entry) (*Ledger, error) { return New(name).Apply(entries...) }

// Active returns the active version, or nil if there is none yet.
func (l *Ledger) Active() *Version {
	if len(l.Versions) == 0 {
		return nil
	}
	return l.Versions[len(l.Versions)-1]
}

// activeHash returns the hash of the active version, or zero.
func (l *Ledger) activeHash() Hash {
	if v := l.Active(); v != nil {
		return v.Hash
	}
	return Hash{}
}

// Ended reports whether the active version has ended the pact.
func (l *Ledger) Ended() bool { return l.Active() != nil && l.Active().Pact.Ended() }

// HasListed reports whether any version has listed key. Its agent has then signed that version, and
// can trust the ledger.
func (l *Ledger) HasListed(key PublicKey) bool {
	return slices.ContainsFunc(l.Versions, func(v *Version) bool { return v.Lists(key) })
}

// versionIndex returns the index of a version in l.Versions, or -1.
func (l *Ledger) versionIndex(hash Hash) int {
	return slices.IndexFunc(l.Versions, func(v *Version) bool { return v.Hash == hash })
}

// Apply returns the ledger with the entries added, or l itself if it has them all. If one entry is
// refused, none is added. No input causes a panic. Apply does not retain the entries' memory.
func (l *Ledger) Apply(entries ...Entry) (*Ledger, error) {
	for _, e := range entries {
		next, err := l.apply(e)
		if err != nil {
			return nil, fmt.Errorf("pact %s: %w", l.Name, err)
		}
		l = next
	}
	return l, nil
}

func (l *Ledger) apply(e Entry) (*Ledger, error) {
	if len(e) > MaxEntryBytes {
		return nil, fmt.Errorf("%w: entry of %d bytes, limit %d", ErrMalformed, len(e), MaxEntryBytes)
	}
	var m pactv1.Entry
	if err := unmarshal(e, &m); err != nil {
		return nil, err
	}
	if m.GetVersion() != nil {
		return l.applyVersion(&m)
	}
	return l.applyStatement(&m)
}

// Summary describes an entry, for the hub's rules about who may add it.
type Summary struct {
	// Signers are those whose signature of the entry is not in the ledger yet.
	Signers []PublicKey
	// IsKey is set for a new key or a grant.
	IsKey bool
}

// Summarize describes an entry that Apply would add to l. It does not verify the entry.
func (l *Ledger) Summarize(e Entry) (s Summary) {
	var m pactv1.Entry
	var body pactv1.Statement
	if unmarshal(e, &m) != nil || unmarshal(m.GetStatement(), &body) != nil {
		return s
	}
	s.IsKey = body.GetNewKey() != nil || body.GetGrant() != nil
	proposal := l.Proposal(hashOf("version", m.GetVersion()))
	for _, signature := range m.Signatures {
		if k, err := decodePublicKey(signature.GetSigner()); err == nil && (proposal == nil || !proposal.SignedBy(k)) {
			s.Signers = append(s.Signers, k)
		}
	}
	return s
}

func (l *Ledger) applyStatement(m *pactv1.Entry) (*Ledger, error) {
	var body pactv1.Statement
	if err := unmarshal(m.GetStatement(), &body); err != nil {
		return nil, err
	}
	var version Hash
	if len(m.Signatures) != 1 || len(m.ReplyMac) > 0 || body.Pact != string(l.Name) || !copyOptional(version[:], body.Version) {
		return nil, fmt.Errorf("%w: not a statement about this pact", ErrMalformed)
	}
	signature, err := verifySignature(hashOf("statement", m.GetStatement()), m.Signatures[0])
	if err != nil {
		return nil, err
	}
	s := Statement{Signature: signature, Entry: statementEntry(m.GetStatement(), signature)}
	switch kind := body.Kind.(type) {
	case *pactv1.Statement_NewKey:
		return l.applyKey(s, version, kind.NewKey, true)
	case *pactv1.Statement_Grant:
		return l.applyKey(s, version, kind.Grant, false)
	}
	if version != l.activeHash() {
		return nil, fmt.Errorf("%w: the statement refers to a version that is not active", ErrStale)
	}
	switch kind := body.Kind.(type) {
	case *pactv1.Statement_Invitation:
		return l.applyInvitation(s, kind.Invitation)
	case *pactv1.Statement_Rejection:
		return l.applyRejection(s, kind.Rejection)
	case *pactv1.Statement_Erasure:
		return l.applyErasure(s)
	}
	return nil, fmt.Errorf("%w: empty statement", ErrMalformed)
}

// Erase returns the request to erase an ended pact at the hub. Any agent that was listed when the
// pact ended may sign it.
func (l *Ledger) Erase(id *Identity, nowMillis int64) Entry {
	return l.statement(id, nowMillis, &pactv1.Statement{Kind: &pactv1.Statement_Erasure{Erasure: &pactv1.Erasure{}}})
}

func (l *Ledger) applyErasure(s Statement) (*Ledger, error) {
	switch {
	case !l.Ended():
		return nil, fmt.Errorf("%w: the pact is still in use", ErrNotEnded)
	case !l.Versions[len(l.Versions)-2].Lists(s.Signer): // the first version has no former members
		return nil, fmt.Errorf("%w: %s was not in the pact when it ended", ErrSignature, s.Signer.Name())
	case l.Erasure != nil:
		return l, nil
	}
	next := *l
	next.Erasure, next.Keys = &s, nil
	return &next, nil
}

// statement signs body as a statement about the active version.
func (l *Ledger) statement(id *Identity, nowMillis int64, body *pactv1.Statement) Entry {
	body.Pact = string(l.Name)
	if v := l.Active(); v != nil {
		body.Version = v.Hash[:]
	}
	b := marshal(body)
	return statementEntry(b, id.sign(hashOf("statement", b), nowMillis))
}

func statementEntry(body []byte, s Signature) Entry {
	return marshal(&pactv1.Entry{Body: &pactv1.Entry_Statement{Statement: body}, Signatures: []*pactv1.Signature{s.message()}})
}

// charge adds n bytes to the usage of a site. l must be a copy that is not in use yet.
func (l *Ledger) charge(site crdt.Site, n int) error {
	if l.siteBytes[site]+n > MaxSiteBytes {
		return fmt.Errorf("%w: the versions and keys of site %s exceed %d bytes", ErrFull, site, MaxSiteBytes)
	}
	usage := map[crdt.Site]int{}
	maps.Copy(usage, l.siteBytes)
	usage[site] += n
	l.siteBytes = usage
	return nil
}

// Entries returns the entries from which Load builds an equal ledger.
func (l *Ledger) Entries() []Entry {
	out := l.Lacking(New(l.Name))
	for _, inv := range l.Invitations {
		out = append(out, inv.Entry)
	}
	for _, v := range l.Proposals {
		out = append(out, v.Entry())
		if v.Rejection != nil {
			out = append(out, v.Rejection.Entry)
		}
	}
	return out
}

// Permanent returns the ledger without its proposals and invitations.
func (l *Ledger) Permanent() *Ledger {
	out := *l
	out.Proposals, out.Invitations = nil, nil
	return &out
}

// Lacking returns the permanent entries of l that other lacks, in an order in which they can be
// applied. An agent uploads them to a hub that was restored from a backup.
func (l *Ledger) Lacking(other *Ledger) (out []Entry) {
	for _, v := range l.Versions {
		if other.versionIndex(v.Hash) < 0 {
			out = append(out, v.Entry())
		}
	}
	for _, k := range l.Keys {
		theirs := other.Key(k.ID)
		for _, g := range k.Grants {
			// The first grant of the ID key has no entry, because it is part of the first version.
			if g.Entry != nil && other.Erasure == nil && (theirs == nil || !theirs.hasGrant(g.Entry)) {
				out = append(out, g.Entry)
			}
		}
	}
	if l.Erasure != nil && other.Erasure == nil {
		out = append(out, l.Erasure.Entry)
	}
	return out
}

// ViewOf returns the part of the ledger that the hub shows to a site, or nil. A member sees
// everything. An invited site sees the versions, and the invitations and proposals that concern it.
// A former member sees the versions up to its removal.
func (l *Ledger) ViewOf(site crdt.Site) *Ledger {
	if v := l.Active(); v != nil && v.Pact.IsMember(site) {
		return l
	}
	view := &Ledger{Name: l.Name, Versions: l.Versions, Erasure: l.Erasure}
	for _, inv := range l.Invitations {
		if inv.Site == site || inv.Signer.Site == site {
			view.Invitations = append(view.Invitations, inv)
		}
	}
	for _, v := range l.Proposals {
		if v.Pact.IsMember(site) && (l.IsEndorsed(v) || view.Invitation(v.Invitation) != nil) {
			view.Proposals = append(view.Proposals, v)
		}
	}
	if len(view.Invitations)+len(view.Proposals) > 0 {
		return view
	}
	for i := len(l.Versions) - 1; i > 0; i-- {
		if l.Versions[i-1].Pact.IsMember(site) {
			if view.Versions = l.Versions[:i+1]; i+1 < len(l.Versions) {
				view.Erasure = nil
			}
			return view
		}
	}
	return nil
}

// with returns a new slice that has the elements of s, followed by v.
func with[T any](s []T, v T) []T { return append(slices.Clip(s), v) }

// without returns a new slice that has the elements of s for which drop returns false.
func without[T any](s []T, drop func(T) bool) []T { return slices.DeleteFunc(slices.Clone(s), drop) }

// replacing returns a copy of s with v at index i.
func replacing[T any](s []T, i int, v T) []T { return slices.Replace(slices.Clone(s), i, i+1, v) }

// withinLimit returns s without the oldest element that matches, if more than MaxPending do.
func withinLimit[T any](s []T, matches func(T) bool) []T {
	if len(s)-len(without(s, matches)) <= MaxPending {
		return s
	}
	i := slices.IndexFunc(s, matches)
	return slices.Delete(slices.Clone(s), i, i+1)
}

// marshal encodes m. It fails only for text that is not UTF-8, and then returns bytes that Apply
// refuses.
func marshal(m proto.Message) []byte {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return []byte{0}
	}
	return b
}

// unmarshal decodes b into m, which does not alias it.
func unmarshal(b []byte, m proto.Message) error {
	if err := proto.Unmarshal(b, m); err != nil {
		return fmt.Errorf("%w: not an encoded %s", ErrMalformed, m.ProtoReflect().Descriptor().Name())
	}
	if convertKeyV02(m); hasUnknownFields(m.ProtoReflect()) {
		return fmt.Errorf("%w: %w", ErrMalformed, crdt.ErrNewer)
	}
	return nil
}

func hasUnknownFields(m protoreflect.Message) bool {
	found := len(m.GetUnknown()) > 0
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case field.Message() == nil:
		case field.IsList():
			for i := range v.List().Len() {
				found = found || hasUnknownFields(v.List().Get(i).Message())
			}
		default:
			found = found || hasUnknownFields(v.Message())
		}
		return !found
	})
	return found
}
