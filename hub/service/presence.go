package service

import (
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// certificateMemory is how long after an agent's last report its certificate is still reported.
const certificateMemory = time.Minute

// PresenceReport is one call of an agent.
type PresenceReport struct {
	Agent identity.Agent
	// Expiry is the end of the validity of the agent's certificate.
	Expiry time.Time
	// Pacts must have only pacts that the agent may read.
	Pacts []PactPresence
}

// PactPresence is the part of a Report about one pact.
type PactPresence struct {
	Name    crdt.Pact
	Members []crdt.Site
	Syncing bool
}

// Presence holds the reports of one term of a leader. The zero value is ready for use. It is safe for
// concurrent use.
type Presence struct {
	mu           sync.Mutex
	term         time.Time
	pacts        map[crdt.Pact]*pactActivity
	certificates map[identity.Agent]certificate
	// outdated has the level that each member needs whose handshake this node has refused. It outlasts a term, because any node
	// answers handshakes.
	outdated map[member]ledger.Level
}

type member struct {
	pact crdt.Pact
	site crdt.Site
}

// RecordOutdated notes that an agent of a member is too old for a pact. That holds until the member reports the pact.
func (t *Presence) RecordOutdated(pact crdt.Pact, site crdt.Site, needed ledger.Level) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.outdated == nil {
		t.outdated = map[member]ledger.Level{}
	}
	t.outdated[member{pact, site}] = needed
}

type pactActivity struct {
	first         time.Time
	seen, syncing map[crdt.Site]time.Time
}

type certificate struct{ expiry, reported time.Time }

// Record stores a report, and returns the activity of the other members of its pacts. term is when
// this node's leadership began. Reports of earlier terms are dropped, because another leader may have
// had newer ones.
func (t *Presence) Record(r PresenceReport, term, now time.Time) (partners []*wire.Presence) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pacts == nil || term.After(t.term) {
		t.term, t.pacts, t.certificates = term, map[crdt.Pact]*pactActivity{}, map[identity.Agent]certificate{}
	}
	t.certificates[r.Agent] = certificate{r.Expiry, now}
	age := func(at time.Time) int64 {
		if at.IsZero() {
			return wire.Never
		}
		return max(now.Sub(at).Milliseconds(), 0)
	}
	for _, p := range r.Pacts {
		a := t.pacts[p.Name]
		if a == nil {
			a = &pactActivity{now, map[crdt.Site]time.Time{}, map[crdt.Site]time.Time{}}
			t.pacts[p.Name] = a
		}
		a.seen[r.Agent.Site] = now
		delete(t.outdated, member{p.Name, r.Agent.Site})
		if p.Syncing {
			a.syncing[r.Agent.Site] = now
		}
		for _, site := range p.Members {
			if site != r.Agent.Site {
				partners = append(partners, &wire.Presence{
					Pact: string(p.Name), Site: string(site), ObservedMs: age(a.first), SeenMs: age(a.seen[site]), SyncingMs: age(a.syncing[site]),
					NeededLevel: uint32(t.outdated[member{p.Name, site}]),
				})
			}
		}
	}
	return partners
}

// Expiries returns, for each site, the earliest expiry among the certificates of the agents that
// have reported in the last minute.
func (t *Presence) Expiries(now time.Time) map[crdt.Site]time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	earliest := map[crdt.Site]time.Time{}
	for agent, c := range t.certificates {
		if old, ok := earliest[agent.Site]; now.Sub(c.reported) <= certificateMemory && (!ok || c.expiry.Before(old)) {
			earliest[agent.Site] = c.expiry
		}
	}
	return earliest
}

// LastReports returns the time of each agent's last report.
func (t *Presence) LastReports() map[identity.Agent]time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	last := make(map[identity.Agent]time.Time, len(t.certificates))
	for agent, c := range t.certificates {
		last[agent] = c.reported
	}
	return last
}
