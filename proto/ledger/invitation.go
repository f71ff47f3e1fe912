package ledger

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Errors about invitation codes. The text of each is its error code.
var (
	// ErrCode means that a text is not an invitation code.
	ErrCode = errors.New("token.malformed")
	// ErrInviter means that an invitation was not signed by the key that its code names.
	ErrInviter = errors.New("invite.wrong_key")
)

// InvitationID identifies an invitation at the hub. It is a hash of the code's secret.
type InvitationID [16]byte

// Code is the text that the inviter gives to the invited site, outside the hub. It lets each of the
// two confirm the other's key.
type Code struct {
	// Inviter is the start of the inviter's fingerprint.
	Inviter [16]byte
	// Secret is random, and authenticates the reply.
	Secret [16]byte
}

const (
	codePrefix   = "entente-invite-"
	codeAlphabet = "abcdefghijklmnopqrstuvwxyz234567"
)

// NewCode returns the code for an invitation by inviter. secret must be random.
func NewCode(inviter PublicKey, secret [16]byte) Code {
	fingerprint := inviter.Fingerprint()
	return Code{Inviter: [16]byte(fingerprint[:]), Secret: secret}
}

// Text returns the code as one word of 71 characters, with a checksum against typing errors.
func (c Code) Text() string {
	sum := hashOf("invitation code", c.Inviter[:], c.Secret[:])
	return codePrefix + base32.NewEncoding(codeAlphabet).EncodeToString(slices.Concat(c.Inviter[:], c.Secret[:], sum[:3]))
}

// Format hides the secret from every fmt verb.
func (c Code) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, codePrefix+"***") }

// IsCode reports whether s starts like the result of Code.Text.
func IsCode(s string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(s)), codePrefix)
}

// ParseCode parses the result of Code.Text. It ignores case and white space.
func ParseCode(s string) (Code, error) {
	s = strings.ToLower(strings.Join(strings.Fields(s), ""))
	b, _ := base32.NewEncoding(codeAlphabet).DecodeString(strings.TrimPrefix(s, codePrefix))
	var c Code
	if len(b) > len(c.Inviter)+len(c.Secret) {
		c = Code{Inviter: [16]byte(b), Secret: [16]byte(b[16:])}
	}
	if c.Text() != s {
		return Code{}, fmt.Errorf("%w: the invitation code is incomplete or mistyped", ErrCode)
	}
	return c, nil
}

// ID returns the ID of the code's invitation.
func (c Code) ID() InvitationID {
	sum := hashOf("invitation id", c.Secret[:])
	return InvitationID(sum[:])
}

// Authenticates reports whether the proposal v was made by a holder of the code.
func (c Code) Authenticates(v *Version) bool { return hmac.Equal(v.replyMAC, c.mac(v.Hash)) }

func (c Code) mac(version Hash) []byte {
	mac := hmac.New(sha256.New, c.Secret[:])
	mac.Write([]byte("entente invitation reply 1\x00"))
	mac.Write(version[:])
	return mac.Sum(nil)
}

// Invitation offers the next version of a pact to an agent whose keys are not known yet: that of a
// new member, a further agent of a member, or the replacement of a member's agents.
type Invitation struct {
	Statement
	ID   InvitationID
	Site crdt.Site // of the invited agent
	// Pact and Agents are those of the next version, except for the invited agent.
	Pact          *pact.Pact
	Agents        []PublicKey
	ExpiresMillis int64
	Template      string // as in Draft

	document []byte // as in Version
	isV02    bool   // as in Version
}

// Invite returns an invitation to join d as an agent of site, which must be a member of d.Pact. For
// a new pact, d.Agents must be id's key alone.
func (l *Ledger) Invite(id *Identity, code Code, d Draft, site crdt.Site, nowMillis, expiresMillis int64) Entry {
	invitationID := code.ID()
	m := &pactv1.Invitation{
		Id: invitationID[:], Site: string(site), Document: d.Pact.Encode(), Agents: agentMessages(d.Agents), ExpiresMs: expiresMillis,
		Template: d.Template,
	}
	return l.statement(id, nowMillis, &pactv1.Statement{Kind: &pactv1.Statement_Invitation{Invitation: m}})
}

// Invitation returns the open invitation with the given ID, or nil.
func (l *Ledger) Invitation(id InvitationID) *Invitation {
	return lists.Find(l.Invitations, func(inv *Invitation) bool { return inv.ID == id })
}

// InvitationFor returns the invitation of a code. It returns ErrStale if that is not open, and
// ErrInviter if another key has signed it. The caller must check the expiry.
func (l *Ledger) InvitationFor(code Code) (*Invitation, error) {
	inv := l.Invitation(code.ID())
	if inv == nil {
		return nil, fmt.Errorf("%w: the invitation was used or canceled, or the pact has changed", ErrStale)
	}
	if NewCode(inv.Signer, code.Secret) != code {
		return nil, fmt.Errorf("%w: the invitation at the hub is not signed by the key in the code", ErrInviter)
	}
	return inv, nil
}

func (l *Ledger) applyInvitation(s Statement, m *pactv1.Invitation) (*Ledger, error) {
	inv := &Invitation{Statement: s, Site: crdt.Site(m.Site), ExpiresMillis: m.ExpiresMs, Template: m.Template}
	var err error
	if inv.Pact, inv.document, inv.isV02, err = decodeDocument(m.Document); err != nil {
		return nil, err
	}
	if inv.Agents, err = decodeAgents(m.Agents); err != nil {
		return nil, err
	}
	if !copyExact(inv.ID[:], m.Id) || inv.ID == (InvitationID{}) || !inv.Pact.IsMember(inv.Site) {
		return nil, fmt.Errorf("%w: the invitation's ID or site", ErrMalformed)
	}
	active := l.Active()
	if err := l.checkSuccessor(active, inv.Pact, inv.Agents, inv.Site); err != nil {
		return nil, err
	}
	if old := l.Invitation(inv.ID); old != nil && bytes.Equal(old.Entry, s.Entry) {
		return l, nil
	} else if old != nil {
		return nil, fmt.Errorf("%w: the invitation's ID is in use", ErrMalformed)
	}
	if s.Signer.Site != inv.Site && hasSite(inv.Agents, inv.Site) {
		return nil, fmt.Errorf("%w: only site %s itself can invite a further agent of its own; to replace its keys, use --replace", ErrSignature, inv.Site)
	}
	if !l.mayInvite(inv) {
		return nil, fmt.Errorf("%w: %s is not in the pact, whose name may be taken", ErrSignature, s.Signer.Name())
	}
	return l.withInvitations(withinLimit(with(l.Invitations, inv), func(o *Invitation) bool { return o.Signer.Site == s.Signer.Site })), nil
}

// mayInvite reports whether the signer of inv is a member or, for a new pact, its only founder.
func (l *Ledger) mayInvite(inv *Invitation) bool {
	if active := l.Active(); active != nil {
		return active.Lists(inv.Signer)
	}
	return slices.Equal(inv.Agents, []PublicKey{inv.Signer}) && (len(l.Invitations) == 0 || l.Invitations[0].Signer.Site == inv.Signer.Site)
}

// withInvitations returns l with other invitations, and without the proposals that depended on a
// removed one.
func (l *Ledger) withInvitations(invitations []*Invitation) *Ledger {
	next := *l
	next.Invitations = invitations
	next.Proposals = without(l.Proposals, func(v *Version) bool { return !next.IsEndorsed(v) && next.InvitationOf(v) == nil })
	return &next
}

// WithoutExpired returns the ledger without the invitations that have expired at the given time, and
// without the replies to them that no member has signed. It returns l itself if there are none.
func (l *Ledger) WithoutExpired(nowMillis int64) *Ledger {
	open := without(l.Invitations, func(inv *Invitation) bool { return inv.ExpiresMillis <= nowMillis })
	if len(open) == len(l.Invitations) {
		return l
	}
	return l.withInvitations(open)
}

// Cancel returns the cancellation of an invitation by id's site.
func (l *Ledger) Cancel(id *Identity, invitation InvitationID, nowMillis int64) Entry {
	return l.rejection(id, invitation[:], "", nowMillis)
}

func (l *Ledger) applyCancellation(s Statement, id InvitationID) (*Ledger, error) {
	inv := l.Invitation(id)
	if inv == nil {
		return l, nil
	}
	if sameSite := l.Active() != nil && l.Active().Lists(s.Signer) && s.Signer.Site == inv.Signer.Site; !sameSite && s.Signer != inv.Signer {
		return nil, fmt.Errorf("%w: only site %s can cancel its invitation", ErrSignature, inv.Signer.Site)
	}
	return l.withInvitations(without(l.Invitations, func(o *Invitation) bool { return o == inv })), nil
}

// Reply returns the version that accepts the invitation of code, signed by id. If the pact is new,
// idKey becomes its key of record IDs, so it must be secret and random. Errors are as for
// InvitationFor.
func (l *Ledger) Reply(id *Identity, code Code, idKey [32]byte, nowMillis int64) (Entry, error) {
	inv, err := l.InvitationFor(code)
	if err != nil {
		return nil, err
	}
	if inv.Site != id.public.Site {
		return nil, fmt.Errorf("%w: the invitation is for site %s", ErrSignature, inv.Site)
	}
	d := Draft{Pact: inv.Pact, Agents: with(inv.Agents, id.public)}
	m := l.versionMessage(id, d, nowMillis)
	m.Invitation = inv.ID[:]
	if l.Active() == nil {
		if m.IdKey, err = l.wrap(idKey, true, d.Agents); err != nil {
			return nil, err
		}
	}
	v := unsignedVersion(m)
	v.replyMAC = code.mac(v.Hash)
	return v.Accept(id, nowMillis), nil
}

// InvitationOf returns the open invitation that the proposal v accepts, or nil. v must have exactly
// the invitation's terms and agents, and one more agent of the invited site that has signed it.
func (l *Ledger) InvitationOf(v *Version) *Invitation {
	inv := l.Invitation(v.Invitation)
	if inv == nil || v.Proposer != inv.Site || !bytes.Equal(v.Document, inv.document) || len(v.Agents) != len(inv.Agents)+1 {
		return nil
	}
	if key, ok := inv.Invited(v); !ok || key.Site != inv.Site || !v.SignedBy(key) {
		return nil
	}
	return inv
}

// Invited returns the only agent that the reply v has besides those of the invitation.
func (inv *Invitation) Invited(v *Version) (key PublicKey, ok bool) {
	added := without(v.Agents, func(k PublicKey) bool { return slices.Contains(inv.Agents, k) })
	if len(added) != 1 {
		return PublicKey{}, false
	}
	return added[0], true
}
