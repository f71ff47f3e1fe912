package admission

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// acceptanceTTL is how long a site's acceptance of a pact version counts. Its agent repeats the
// acceptance at each handshake until the version is active.
const acceptanceTTL = 24 * time.Hour

// acceptances tracks which sites have accepted pact versions that are not yet active. It is not
// replicated; agents repeat their acceptance to a new leader.
type acceptances struct {
	mu    sync.Mutex
	pacts map[crdt.Pact]map[crdt.Site]acceptance
	sites map[crdt.Site]int // number of pending acceptances per site
}

type acceptance struct {
	document [sha256.Size]byte
	at       time.Time
}

func newAcceptances() acceptances {
	return acceptances{pacts: map[crdt.Pact]map[crdt.Site]acceptance{}, sites: map[crdt.Site]int{}}
}

// add records an acceptance. It returns false if the site has too many unexpired ones.
func (a *acceptances) add(name crdt.Pact, site crdt.Site, document []byte, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	bySite := a.pacts[name]
	if _, known := bySite[site]; !known {
		if a.sites[site] >= wire.MaxPacts && !a.expire(site, now) {
			return false
		}
		bySite = a.pacts[name] // expire may have deleted the map
		a.sites[site]++
	}
	if bySite == nil {
		bySite = map[crdt.Site]acceptance{}
		a.pacts[name] = bySite
	}
	bySite[site] = acceptance{sha256.Sum256(document), now}
	return true
}

// expire drops the expired acceptances of a site and reports whether there were any.
func (a *acceptances) expire(site crdt.Site, now time.Time) (dropped bool) {
	for name, bySite := range a.pacts {
		if got, ok := bySite[site]; ok && now.Sub(got.at) > acceptanceTTL {
			a.drop(name, site)
			dropped = true
		}
	}
	return dropped
}

// drop deletes an acceptance, which must exist.
func (a *acceptances) drop(name crdt.Pact, site crdt.Site) {
	if delete(a.pacts[name], site); len(a.pacts[name]) == 0 {
		delete(a.pacts, name)
	}
	if a.sites[site]--; a.sites[site] == 0 {
		delete(a.sites, site)
	}
}

// missing returns the members that have not accepted document, in the given order.
func (a *acceptances) missing(name crdt.Pact, document []byte, members []crdt.Site, now time.Time) []crdt.Site {
	a.mu.Lock()
	defer a.mu.Unlock()
	want := sha256.Sum256(document)
	var out []crdt.Site
	for _, site := range members {
		if got := a.pacts[name][site]; got.document != want || now.Sub(got.at) > acceptanceTTL {
			out = append(out, site)
		}
	}
	return out
}

// dropPact deletes all acceptances of a pact.
func (a *acceptances) dropPact(name crdt.Pact) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for site := range a.pacts[name] {
		a.drop(name, site)
	}
}

// dropDocument deletes the acceptances of one document and keeps those of other versions.
func (a *acceptances) dropDocument(name crdt.Pact, document []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	hash := sha256.Sum256(document)
	for site, got := range a.pacts[name] {
		if got.document == hash {
			a.drop(name, site)
		}
	}
}

// AcceptPact records that the caller's site has accepted a pact document, and activates the
// document once every member has. Only the leader serves it.
func (a *Admission) AcceptPact(ctx context.Context, agent identity.Agent, document []byte) (wire.Acceptance, error) {
	next, err := pact.Decode(document)
	switch {
	case errors.Is(err, pact.ErrNewer):
		return wire.Acceptance{}, wire.Errorf(wire.ReasonVersionNewer, "%w", err)
	case err != nil:
		return wire.Acceptance{}, wire.Errorf(wire.ReasonPactInvalid, "%w", err)
	case !next.IsMember(agent.Site):
		return wire.Acceptance{}, wire.Errorf(wire.ReasonPactNotMember, "site %s is not a member of pact %s", agent.Site, next.Name)
	case a.cfg.Log.Leader() != a.cfg.Self:
		return wire.Acceptance{}, a.redirect()
	}
	members := slices.Clone(next.Members)
	if active, err := a.cfg.State.Pact(next.Name); err == nil {
		switch {
		case slices.Equal(active.Document, document):
			a.accepted.dropDocument(next.Name, document)
			return wire.Acceptance{Version: next.Version}, nil
		case active.Pact.Version >= next.Version:
			return wire.Acceptance{}, wire.Errorf(wire.ReasonPactVersion,
				"pact %s: version %d is active, so version %d cannot be accepted", next.Name, active.Pact.Version, next.Version)
		}
		members = append(members, active.Pact.Members...)
	}
	slices.Sort(members)
	members = slices.Compact(members)
	if !a.accepted.add(next.Name, agent.Site, document, a.cfg.Now()) {
		return wire.Acceptance{}, wire.Errorf(wire.ReasonQuotaPacts, "site %s already has %d pending pact acceptances", agent.Site, wire.MaxPacts)
	}
	if missing := a.accepted.missing(next.Name, document, members, a.cfg.Now()); len(missing) > 0 {
		return wire.Acceptance{Version: a.activeVersion(next.Name), Missing: missing}, nil
	}
	return a.activate(ctx, next, &command.AcceptPact{Sites: members, Document: document})
}

func (a *Admission) activeVersion(name crdt.Pact) uint32 {
	if active, err := a.cfg.State.Pact(name); err == nil {
		return active.Pact.Version
	}
	return 0
}

// activate proposes a document that all members have accepted, and waits for the result.
func (a *Admission) activate(ctx context.Context, p *pact.Pact, c *command.AcceptPact) (wire.Acceptance, error) {
	wait, err := a.cfg.Log.ProposeAsync(c)
	switch {
	case errors.Is(err, replica.ErrUnsupportedCommand):
		outdated := wire.Errorf(wire.ReasonMemberOutdated, "pact %s version %d: %w", p.Name, p.Version, err)
		outdated.RetryAfter = retryUpgrade
		return wire.Acceptance{}, outdated
	case err != nil:
		return wire.Acceptance{}, a.redirect()
	}
	result, err := wait(ctx)
	if err != nil {
		return wire.Acceptance{}, wire.Errorf(wire.ReasonLeaderLost, "pact %s: %w", p.Name, err)
	}
	if result.Reason != "" {
		return wire.Acceptance{}, wire.Errorf(wire.Reason(result.Reason), "pact %s version %d", p.Name, p.Version)
	}
	a.accepted.dropPact(p.Name)
	return wire.Acceptance{Version: result.Version}, nil
}

// redirect returns the error that sends a caller to the leader, or asks it to retry if there is
// none.
func (a *Admission) redirect() *wire.Error {
	leader := a.cfg.Log.Leader()
	if address := a.cfg.AgentAddress(leader); leader != a.cfg.Self && address != "" {
		err := wire.Errorf(wire.ReasonLeaderMoved, "node %s is the leader", leader)
		err.Leader = address
		return err
	}
	err := wire.Errorf(wire.ReasonLeaderNone, "node %s has no connection to a leader", a.cfg.Self)
	err.RetryAfter = retryLeader
	return err
}
