package state

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Quotas of one site. They affect the result of Apply, so they must be the same on every replica.
const (
	// MaxSitePacts limits the ledgers that a site creates, including those of erased pacts.
	MaxSitePacts = 256
	// MaxSiteLedgerBytes limits what a site adds to one ledger, and MaxSiteTotalLedgerBytes what it
	// adds to all. It can always leave a pact.
	MaxSiteLedgerBytes      = 8 << 20
	MaxSiteTotalLedgerBytes = 32 << 20
)

// rejected returns the result of a command that err has refused.
func rejected(err *wire.Error) CommandResult {
	return CommandResult{Reason: err.Reason, Message: err.Message}
}

// Registry is the part of the state that decides about ledgers, at one log index. It is immutable,
// and comparable: two values are equal if nothing has changed.
type Registry struct {
	Hub        command.HubID
	Epoch      crdt.Epoch
	Ledgers    *Ledgers
	Membership *Membership
}

// Registry returns the current ledgers and revocations.
func (m *Machine) Registry() Registry {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return Registry{m.hub, m.epoch, m.ledgers, m.membership}
}

// CheckAppend returns what applying c at the given log time would do: change the ledger, do nothing,
// or refuse. The leader calls it to keep useless commands out of the log.
func (r Registry) CheckAppend(c *command.AppendLedger, nowMillis int64) (changes bool, refused *wire.Error) {
	next, refused := r.append(c, nowMillis)
	return next != nil, refused
}

// append returns the state of c's ledger after c, or nil if c is refused or adds nothing.
func (r Registry) append(c *command.AppendLedger, nowMillis int64) (*LedgerState, *wire.Error) {
	if r.Membership.IsRevoked(c.Site, c.Agent) {
		return nil, wire.Errorf(wire.ReasonAgentRevoked, "agent %s/%s is revoked", c.Site, c.Agent)
	}
	stored := r.Ledgers.Get(c.Pact)
	old := stored.withoutExpired(nowMillis)
	if old == nil {
		old = &LedgerState{Ledger: ledger.New(c.Pact), creator: c.Site}
	}
	next, refused := r.applyEntries(old, c, nowMillis)
	uninvited := r.Membership.IsGuest(c.Site) && old.ViewOf(c.Site) == nil
	if uninvited && (refused != nil || len(c.Entries) == 0 || !r.hasHost(next.Ledger)) { // the same if the name is taken, which would reveal other sites
		refused = wire.Errorf(wire.ReasonQuotaLedger, "site %s joined this hub by an invitation, and has none to pact %s; "+
			"let the hub's owner invite it, or found the pact at a hub of your own", c.Site, c.Pact)
	}
	switch {
	case refused == nil && next.Ledger == old.Ledger:
		return nil, nil
	case refused == nil:
		return r.charge(old, next, c.Site)
	case stored != nil && slices.ContainsFunc(stored.Invitations, func(inv *ledger.Invitation) bool {
		return inv.Site == c.Site && inv.ExpiresMillis <= nowMillis && !isMember(stored.Ledger, c.Site)
	}):
		return nil, wire.Errorf(wire.ReasonInviteExpired, "the invitation to pact %s has expired", c.Pact)
	case old.bytes > 0 && old.ViewOf(c.Site) == nil && !uninvited: // the details are none of its business
		return nil, wire.Errorf(wire.ReasonPactNotMember, "the name %s belongs to a pact of other sites, and site %s has no open invitation to it", c.Pact, c.Site)
	}
	return nil, refused
}

// hasHost reports whether an agent that is no guest has founded l. A guest may then upload l to a hub that has lost it.
func (r Registry) hasHost(l *ledger.Ledger) bool {
	return len(l.Versions) > 0 && slices.ContainsFunc(l.Versions[0].Signatures, func(s ledger.Signature) bool {
		a, _ := r.Membership.Agent(s.Signer.Site, s.Signer.Agent)
		return a.EnrolledMillis != 0 && !a.Guest && !r.Membership.IsReplaced(s.Signer)
	})
}

// applyEntries returns a copy of old with c's entries, and with its derived fields out of date.
func (r Registry) applyEntries(old *LedgerState, c *command.AppendLedger, nowMillis int64) (*LedgerState, *wire.Error) {
	next := *old
	var changes []ledgerChange
	for _, e := range c.Entries {
		before := next.Ledger
		after, err := before.Apply(e)
		if err != nil {
			return nil, wire.LedgerError(err)
		}
		if after == before {
			continue
		}
		switch first := after.Active(); {
		case before.Active() != nil:
		case first != nil && len(first.Pact.Members) == 1 && len(before.Invitations) > 0:
			return nil, wire.Errorf(wire.ReasonPactNotMember, "the name %s belongs to a pact with an open invitation", c.Pact)
		case first == nil && len(before.Invitations) == 0:
			next.invitedIn = r.Epoch
		case first != nil && before.InvitationOf(first) == nil:
			next.invitedIn = 0
		}
		next.Ledger = after
		changes = append(changes, ledgerChange{before.Summarize(e), before, after})
	}
	if next.WithoutExpired(nowMillis) != next.Ledger {
		return nil, wire.Errorf(wire.ReasonInviteExpired, "the invitation to pact %s has already expired by the hub's clock; check this machine's clock", c.Pact)
	}
	fromMember := isMember(old.Ledger, c.Site) || isMember(next.Ledger, c.Site)
	for _, change := range changes {
		if refused := r.checkSigners(change, c.Site, fromMember, next.invitedIn != r.Epoch); refused != nil {
			return nil, refused
		}
	}
	next.Erased = next.Erased || next.Erasure != nil
	return &next, nil
}

// ledgerChange is an entry that has changed a ledger.
type ledgerChange struct {
	ledger.Summary
	before, after *ledger.Ledger
}

// checkSigners applies the rules that the hub adds to those of the ledger. restored means that the
// hub may have lost entries of this ledger.
func (r Registry) checkSigners(c ledgerChange, caller crdt.Site, fromMember, restored bool) *wire.Error {
	activates := len(c.after.Versions) > len(c.before.Versions)
	isErasure := c.after.Erasure != c.before.Erasure
	if restored && fromMember && (activates || isErasure || c.IsKey) {
		return nil // the signers may have left or been revoked since they signed
	}
	for _, signer := range c.Signers {
		switch {
		case r.Membership.IsRevoked(signer.Site, signer.Agent), r.Membership.IsReplaced(signer):
			return wire.Errorf(wire.ReasonLedgerSignature, "pact %s: agent %s is revoked", c.after.Name, signer.Name())
		case c.IsKey && !c.before.Active().Lists(signer):
			return wire.Errorf(wire.ReasonLedgerSignature, "pact %s: agent %s is no longer in the pact", c.after.Name, signer.Name())
		case restored && (activates || isErasure):
			// A site that joined late uploads the earlier versions first, possibly in several calls.
		case signer.Site != caller && !fromMember:
			return wire.Errorf(wire.ReasonPactNotMember, "site %s is not a member of pact %s, so it cannot pass on entries of %s", caller, c.after.Name, signer.Name())
		}
	}
	return nil
}

func isMember(l *ledger.Ledger, site crdt.Site) bool {
	return l.Active() != nil && l.Active().Pact.IsMember(site)
}

// charge counts the growth from old to next against the quotas of site, and finishes next.
func (r Registry) charge(old, next *LedgerState, site crdt.Site) (*LedgerState, *wire.Error) {
	entries := next.Entries()
	growth := entryBytes(entries) - old.bytes
	next.charges = map[crdt.Site]int{}
	maps.Copy(next.charges, old.charges)
	next.charges[site] = max(0, next.charges[site]+growth)
	next.finish(entries)
	pacts, total := 1, next.charges[site]
	for name, s := range r.Ledgers.byName {
		if name != next.Name {
			total += s.charges[site]
			if s.creator == site {
				pacts++
			}
		}
	}
	leaves := isMember(old.Ledger, site) && !isMember(next.Ledger, site) && len(next.Versions) == len(old.Versions)+1
	switch {
	case old.bytes == 0 && pacts > MaxSitePacts:
		return nil, wire.Errorf(wire.ReasonQuotaLedger, "site %s has created %d pacts, which is the limit", site, MaxSitePacts)
	case growth <= 0, old.bytes > 0 && (leaves || next.Erased && !old.Erased):
	case next.charges[site] > MaxSiteLedgerBytes:
		return nil, wire.Errorf(wire.ReasonQuotaLedger, "site %s would exceed %d bytes in the ledger of pact %s", site, MaxSiteLedgerBytes, next.Name)
	case total > MaxSiteTotalLedgerBytes:
		return nil, wire.Errorf(wire.ReasonQuotaLedger, "site %s would exceed %d bytes in all ledgers", site, MaxSiteTotalLedgerBytes)
	}
	return next, nil
}

// withoutExpired returns s without its expired invitations, or nil if nothing is left. s may be nil.
func (s *LedgerState) withoutExpired(nowMillis int64) *LedgerState {
	if s == nil || nowMillis < s.expiry {
		return s
	}
	next := *s
	next.Ledger = s.WithoutExpired(nowMillis)
	if next.finish(next.Entries()); next.bytes == 0 {
		return nil
	}
	return &next
}

func (m *Machine) appendLedger(c *command.AppendLedger, nowMillis int64, res *Result) CommandResult {
	isNew := m.ledgers.Get(c.Pact) == nil
	switch _, err := crdt.ParsePact(string(c.Pact)); {
	case m.hub.IsZero():
		return CommandResult{Reason: wire.ReasonHubReadonly}
	case err != nil:
		return rejected(wire.Errorf(wire.ReasonLedgerMalformed, "%v", err))
	case isNew && len(m.ledgers.byName) >= MaxPacts:
		return rejected(wire.Errorf(wire.ReasonQuotaPacts, "the hub has %d pacts, which is the limit", MaxPacts))
	}
	next, refused := Registry{m.hub, m.epoch, m.ledgers, m.membership}.append(c, nowMillis)
	if refused != nil {
		return rejected(refused)
	}
	if next != nil {
		m.setLedger(c.Pact, next, res)
	}
	return CommandResult{}
}

// expiring returns the sorted ledgers with an invitation that has expired at the given log time.
func (ls *Ledgers) expiring(nowMillis int64) (out []*LedgerState) {
	if nowMillis < ls.expiry {
		return nil
	}
	for _, name := range ls.Names() {
		if s := ls.Get(name); s.expiry <= nowMillis {
			out = append(out, s)
		}
	}
	return out
}

// setLedger stores a ledger, and installs its active version or erases the pact. A ledger that is
// nil or empty is deleted, which frees its name.
func (m *Machine) setLedger(name crdt.Pact, s *LedgerState, res *Result) {
	if s != nil && s.bytes == 0 {
		s = nil
	}
	m.ledgers = m.ledgers.with(name, s)
	m.dirty.ledgers = append(m.dirty.ledgers, name)
	switch p := m.pacts[name]; {
	case s == nil || s.Active() == nil, s.Erased && p == nil:
	case s.Erased:
		m.configureHistory(p, 0)
		delete(m.pacts, name)
		res.Advanced = append(res.Advanced, name)
	default:
		if p == nil || p.ledger.Active() != s.Active() {
			m.installPact(s.Active().Pact, res)
		}
		m.pacts[name].ledger = s.Ledger
	}
}

// CanErase reports whether the operator may erase a pact: it has ended, or every agent that could
// change it is revoked.
func (r Registry) CanErase(s *LedgerState) bool {
	var agents []ledger.PublicKey
	if v := s.Active(); v != nil {
		agents = v.Agents
	} else {
		for _, inv := range s.Invitations {
			agents = append(agents, inv.Signer)
		}
	}
	return s.Ended() || !slices.ContainsFunc(agents, func(k ledger.PublicKey) bool { return !r.Membership.IsRevoked(k.Site, k.Agent) })
}

// erase returns the state of a ledger after the operator has erased its pact. That is nil if the
// ledger had only invitations.
func (r Registry) erase(name crdt.Pact) (*LedgerState, wire.Reason) {
	s := r.Ledgers.Get(name)
	switch {
	case s == nil:
		return nil, wire.ReasonPactUnknown
	case s.Erased:
		return s, ""
	case !r.CanErase(s):
		return nil, wire.ReasonLedgerNotEnded
	case s.Active() == nil:
		return nil, ""
	}
	next := *s
	next.Erased = true
	next.finish(next.Entries())
	return &next, ""
}

// PactReader is the part of a Machine that Authorize needs.
type PactReader interface {
	Pact(name crdt.Pact) (PactInfo, error)
}

// Authorize returns a pact if an agent may read it. To publish, the pact must also not have ended.
func Authorize(pacts PactReader, name crdt.Pact, site crdt.Site, agent crdt.AgentName) (PactInfo, *wire.Error) {
	info, err := pacts.Pact(name)
	switch {
	case errors.Is(err, ErrPactErased):
		return info, wire.Errorf(wire.ReasonPactErased, "pact %s has been erased", name)
	case err != nil:
		return info, wire.Errorf(wire.ReasonPactUnknown, "pact %s", name)
	case !info.Pact.IsMember(site):
		return info, wire.Errorf(wire.ReasonPactNotMember, "site %s is not a member of pact %s", site, name)
	case !listsAgent(info.Ledger, site, agent):
		return info, wire.Errorf(wire.ReasonPactNotListed, "version %d of pact %s does not list agent %s/%s; it needs an invitation from a member",
			info.Pact.Version, name, site, agent)
	}
	return info, nil
}

// listsAgent reports whether the active version lists an agent by name.
func listsAgent(l *ledger.Ledger, site crdt.Site, agent crdt.AgentName) bool {
	return slices.ContainsFunc(l.Active().Agents, func(k ledger.PublicKey) bool { return k.Site == site && k.Agent == agent })
}
