// Package ledgertest builds ledgers for tests. The agents' keys are derived from their names, so they
// are reproducible and not secret.
//
// Within proto, it may import ledger.
package ledgertest

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/ledger"
)

// Agent is the name of each member's only agent.
const Agent crdt.AgentName = "a1"

// Secret returns 32 bytes that depend only on the arguments.
func Secret(parts ...any) [32]byte { return sha256.Sum256(fmt.Appendln(nil, parts...)) }

// Identity returns the keys of an agent.
func Identity(site crdt.Site, agent crdt.AgentName) *ledger.Identity {
	return Rekeyed(site, agent, 0)
}

// Rekeyed returns the keys of an agent after its offline key has replaced them n times.
func Rekeyed(site crdt.Site, agent crdt.AgentName, n uint64) *ledger.Identity {
	seed, offline := Secret("identity", site, agent, n), ledger.OfflineKey(Secret("offline", site, agent))
	return ledger.NewIdentity(site, agent, seed).WithSuccession(offline.Certify(seed, n))
}

// Found returns the ledger in which p is the first version. Each member has the named agents, or
// else one named Agent. It panics if p is invalid.
func Found(p *pact.Pact, agents ...crdt.AgentName) *ledger.Ledger {
	return found(p, Secret("id key", p.Name), agents)
}

// FoundWithoutKeys is like Found, but wraps no key, so that its entries are the same in every run.
func FoundWithoutKeys(p *pact.Pact, agents ...crdt.AgentName) *ledger.Ledger {
	return found(p, [32]byte{}, agents)
}

func found(p *pact.Pact, idKey [32]byte, names []crdt.AgentName) *ledger.Ledger {
	if len(names) == 0 {
		names = []crdt.AgentName{Agent}
	}
	var agents []*ledger.Identity
	for _, site := range p.Members {
		for _, name := range names {
			agents = append(agents, Identity(site, name))
		}
	}
	return must(ledger.New(p.Name).Apply(must(ledger.Found(p, idKey, 1, agents...))))
}

// Next returns l with a further version that has the given terms and is signed by all old and new
// members. It panics if the terms cannot follow the active version.
func Next(l *ledger.Ledger, terms *pact.Pact) *ledger.Ledger {
	d, signers := l.Draft(terms), slices.Clone(l.Active().Pact.Members)
	name := l.Active().Agents[0].Agent // every member has an agent of this name
	for _, site := range terms.Members {
		if !slices.Contains(signers, site) {
			d.Agents, signers = append(d.Agents, Identity(site, name).Public()), append(signers, site)
		}
	}
	next := must(l.Apply(l.Propose(Identity(signers[0], name), d, 1)))
	for _, site := range signers[1:] {
		if len(next.Versions) == len(l.Versions) {
			next = must(next.Apply(next.Proposals[len(next.Proposals)-1].Accept(Identity(site, name), 1)))
		}
	}
	return next
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
