package pacts

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// replica is this agent's state of one pact. Its methods do no I/O. Once the service has published a
// replica, it is immutable; a change is made to a clone.
type replica struct {
	name crdt.Pact
	id   *ledger.Identity
	self ledger.PublicKey
	now  int64 // Unix milliseconds at the time of the change

	// chain has the trusted versions and keys, and no proposals or invitations. It only grows.
	chain *ledger.Ledger
	record

	// view has the valid entries that the pact's hub shows. Anybody may have signed its versions.
	view    *ledger.Ledger
	hasView bool  // the hub has been asked since the process started
	viewErr error // the first entry of the hub that is invalid or contradicts chain

	stored    []byte       // the content of the file
	damage    error        // set until the damaged file is replaced
	unlogged  []auditEvent // written to the audit log once the file is
	saveErr   error
	uploadErr error
	keyErr    error

	// The remaining fields are set by derive.
	state     adminv1.PactState
	notices   []notice
	keys      *keyring.Pact // nil unless the pact may sync
	keysChain *ledger.Ledger
	// secrets caches unwrapped keys by ID. All clones share it, under Service.mu.
	secrets map[string][32]byte
}

func newReplica(name crdt.Pact, id *ledger.Identity) *replica {
	r := &replica{name: name, id: id, chain: ledger.New(name), view: ledger.New(name), secrets: map[string][32]byte{}}
	if id != nil {
		r.self = id.Public()
	}
	return r
}

func (r *replica) clone(now time.Time) *replica {
	c := *r
	c.now = now.UnixMilli()
	c.Invitations, c.Withdrawn, c.Revoked = slices.Clone(r.Invitations), slices.Clone(r.Withdrawn), slices.Clone(r.Revoked)
	c.Reports, c.Audited, c.unlogged = slices.Clone(r.Reports), slices.Clone(r.Audited), slices.Clone(r.unlogged)
	return &c
}

// applyValid returns l with those entries that are valid, and the error of the first that is not.
func applyValid(l *ledger.Ledger, entries []ledger.Entry) (_ *ledger.Ledger, first error) {
	for _, e := range entries {
		if next, err := l.Apply(e); err != nil {
			first = cmp.Or(first, err)
		} else {
			l = next
		}
	}
	return l, first
}

func activeHash(l *ledger.Ledger) ledger.Hash {
	if v := l.Active(); v != nil {
		return v.Hash
	}
	return ledger.Hash{}
}

func hasVersion(l *ledger.Ledger, hash ledger.Hash) bool {
	return slices.ContainsFunc(l.Versions, func(v *ledger.Version) bool { return v.Hash == hash })
}

// isListed reports whether the active version lists this agent.
func (r *replica) isListed() bool { return r.chain.Active() != nil && r.chain.Active().Lists(r.self) }

// takesPart reports whether this agent is in a pact that has not ended.
func (r *replica) takesPart() bool { return r.isListed() && !r.chain.Ended() }

// isOver reports whether this agent has been in the pact, and no longer takes part.
func (r *replica) isOver() bool { return r.chain.Active() != nil && !r.takesPart() }

// isInStep reports whether the hub shows the same active version as the chain has, so that its
// proposals and invitations are for the next one.
func (r *replica) isInStep() bool { return activeHash(r.view) == activeHash(r.chain) }

// current returns the chain with the hub's proposals and invitations, if this agent takes part.
func (r *replica) current() *ledger.Ledger {
	l := *r.chain
	if r.takesPart() && r.isInStep() {
		l.Proposals, l.Invitations = r.view.Proposals, r.view.Invitations
	}
	return &l
}

// setView records what the hub shows, and adds its versions and keys to the chain. invalid is the error
// of an entry that view had to leave out.
func (r *replica) setView(view *ledger.Ledger, invalid error) {
	r.view, r.hasView, r.viewErr = view, true, invalid
	if r.chain.Active() == nil && !view.HasListed(r.self) {
		return
	}
	old := r.chain
	next, err := applyValid(old, view.Lacking(old))
	r.viewErr = cmp.Or(err, invalid)
	r.advance(next)
	for _, k := range next.Keys {
		if k.Creator() == r.self && old.Key(k.ID) == nil { // created before this agent was rebuilt
			for _, key := range next.LeftOut(k) {
				r.revoke(key, audit.ByAgent, "it was revoked before Entente was rebuilt")
			}
		}
	}
}

// acknowledge records entries that a hub has accepted, so that nothing waits for the next view.
func (r *replica) acknowledge(l *link, entries []ledger.Entry) {
	if r.Hub != l.name && isHomeless(r) {
		l.adopt(r)
	}
	if r.Hub != l.name { // the hub was renamed meanwhile, or the name belongs to a pact on another hub
		return
	}
	view, _ := applyValid(r.view, entries) // the view may be ahead or behind; the next one is complete
	r.setView(view, r.viewErr)
}

// advance replaces the chain with a longer one.
func (r *replica) advance(next *ledger.Ledger) {
	old := r.chain
	r.chain = next
	r.auditChain(old)
	renewInvitations(r, old)
}

// reconcile derives what follows from the chain, the view, the revocations and the time.
func (r *replica) reconcile(revocations []wire.Revocation) {
	r.dismiss(func(p report) bool { return r.now-p.AtMillis > reportLifetime.Milliseconds() && !p.Step.Ends })
	if r.viewErr != nil && !r.isEmpty() {
		e := wire.LedgerError(r.viewErr)
		if errors.Is(r.viewErr, crdt.ErrNewer) || errors.Is(r.viewErr, pact.ErrNewer) {
			r.raise(string(e.Reason), "", "the hub shows a proposal or key that a newer version of Entente has written, and it is ignored; upgrade Entente")
		} else {
			r.raise(string(e.Reason), "", "the hub shows an entry that is invalid or contradicts the stored versions, and it is ignored (%s); "+
				"compare the sync's members and keys with your partners, and tell the hub's operator", e.Message)
		}
	}
	if r.takesPart() {
		for _, key := range r.chain.Active().Agents {
			if isCovered(revocations, key) {
				r.revoke(key, audit.ByHub, "")
			}
		}
	}
	if r.Reply != nil && hasVersion(r.chain, r.Reply.Hash) {
		r.Reply = nil
	}
	r.settleRemoval()
	r.settleInvitations()
	if r.keyErr = nil; r.takesPart() && !r.Removal.suspends() && !r.joinedByWithdrawnReply() {
		r.keyErr = cmp.Or(r.ensureKey(), r.grantKeys())
	}
	r.auditPending()
}

// inherit replaces this agent's former keys in a pact that has no partner who could invite the new ones.
func inherit(r *replica, former []*ledger.Identity) {
	active, l := r.view.Active(), r.chain
	if l.Active() == nil {
		l = r.view.Permanent()
	}
	if active == nil || active.Hash != activeHash(l) || len(active.Pact.Members) > 1 || l.Ended() {
		return
	}
	for _, old := range former {
		if !active.Lists(old.Public()) || !r.self.Succeeds(old.Public()) {
			continue
		}
		if next, err := r.id.Inherit(l, old, r.now); err != nil {
			r.report(codeKeys, "former", "Entente's new keys cannot replace its former ones: %v", err)
		} else {
			r.advance(next)
		}
		return
	}
}

func isCovered(revocations []wire.Revocation, key ledger.PublicKey) bool {
	return slices.ContainsFunc(revocations, func(r wire.Revocation) bool { return r.Covers(key) })
}

// revoke stops giving keys to another agent.
func (r *replica) revoke(key ledger.PublicKey, by, reason string) {
	if key != r.self && !slices.Contains(r.Revoked, key) {
		r.Revoked = append(r.Revoked, key)
		r.log(by, "installation revoked", reason, "agent", key.Name(), "fingerprint", key.Fingerprint())
	}
}

// joinedByWithdrawnReply reports whether this agent is listed only because the members completed a
// reply that it had withdrawn. A signature cannot be taken back, but the pact must not start.
func (r *replica) joinedByWithdrawnReply() bool {
	var joined ledger.Hash
	for _, v := range slices.Backward(r.chain.Versions) {
		if !v.Lists(r.self) {
			break
		}
		joined = v.Hash
	}
	return slices.Contains(r.Withdrawn, joined)
}

// derive sets the state, the keys and the notices.
func (r *replica) derive() {
	if r.state = r.membership(); r.state != adminv1.PactState_PACT_STATE_ACTIVE {
		r.keys = nil
	} else if r.loadKeys(); r.keys == nil {
		r.state = adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS
	}
	r.notices = r.findNotices()
}

// membership returns the state of the pact, without regard to keys. It is unspecified if the pact
// does not concern this agent.
func (r *replica) membership() adminv1.PactState {
	switch shown := r.view.Active(); {
	case r.chain.Erasure != nil:
		return adminv1.PactState_PACT_STATE_ERASED
	case r.Reply != nil:
		return adminv1.PactState_PACT_STATE_PENDING
	case r.chain.Active() == nil && len(r.Invitations) > 0:
		return adminv1.PactState_PACT_STATE_INVITED
	case r.chain.Active() == nil && (shown == nil || !shown.Pact.IsMember(r.self.Site) || r.view.Ended()):
		return adminv1.PactState_PACT_STATE_UNSPECIFIED
	case !r.chain.HasListed(r.self):
		return adminv1.PactState_PACT_STATE_NOT_LISTED
	case !r.isListed() && r.hasLeft(), r.Removal != nil && r.Removal.covers(r.self), r.joinedByWithdrawnReply():
		return adminv1.PactState_PACT_STATE_LEFT
	case !r.isListed():
		return adminv1.PactState_PACT_STATE_REMOVED
	case r.chain.Ended():
		return adminv1.PactState_PACT_STATE_ENDED
	case r.Removal.suspends(), r.saveErr != nil:
		return adminv1.PactState_PACT_STATE_SUSPENDED
	}
	return adminv1.PactState_PACT_STATE_ACTIVE
}

// hasLeft reports whether this agent's own site has left, as opposed to being removed.
func (r *replica) hasLeft() bool {
	for i := len(r.chain.Versions) - 1; i > 0; i-- {
		if v := r.chain.Versions[i]; r.chain.Versions[i-1].Lists(r.self) {
			return hasLeft(r.chain.Versions[i-1], v, r.self.Site)
		}
	}
	return false
}

// hasLeft reports whether site has itself signed the version v, in which it is no longer a member.
func hasLeft(previous, v *ledger.Version, site crdt.Site) bool {
	return !v.Pact.IsMember(site) && slices.ContainsFunc(previous.AgentsOf(site), v.SignedBy)
}

// except returns the elements of all that are not in some.
func except[T comparable](all, some []T) []T {
	return lists.Without(all, func(v T) bool { return slices.Contains(some, v) })
}
