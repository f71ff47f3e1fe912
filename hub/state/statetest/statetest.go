// Package statetest builds the commands that give a hub's state a pact, for tests and simulations.
//
// Within hub, it may import command and state.
package statetest

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

// Agent is the name of each member's agent, unless Found is given others.
const Agent crdt.AgentName = "main"

// Found returns the command that makes p the first version of a pact. Each member has the named
// agents, or else one named Agent. The command is the same in every run.
func Found(p *pact.Pact, agents ...crdt.AgentName) *command.AppendLedger {
	if len(agents) == 0 {
		agents = []crdt.AgentName{Agent}
	}
	return Upload(ledgertest.FoundWithoutKeys(p, agents...))
}

// Activate returns the command that makes p the next version of its pact in m, or the first.
func Activate(m *state.Machine, p *pact.Pact) *command.AppendLedger {
	if s := m.Registry().Ledgers.Get(p.Name); s != nil {
		next := ledgertest.Next(s.Ledger, p)
		c := Upload(next)
		c.Entries = next.Lacking(s.Ledger)
		return c
	}
	return Found(p)
}

// Upload returns the command with which a member uploads l, which must fit in one command.
func Upload(l *ledger.Ledger) *command.AppendLedger {
	key := l.Active().Agents[0]
	return &command.AppendLedger{Site: key.Site, Agent: key.Agent, Pact: l.Name, Entries: l.Entries()}
}

// Registers verifies the state, and returns the current versions of all pacts in feed order.
func Registers(m *state.Machine) (all []*state.StoredRegister, err error) {
	if err := m.Export(nil); err != nil {
		return nil, err
	}
	for _, name := range m.Pacts() {
		for batch := (state.FeedBatch{Head: 1}); batch.Cursor.Offset < batch.Head; {
			if batch, err = m.Feed(name, batch.Cursor, 1024, 1<<20); err != nil {
				return nil, err
			}
			all = append(all, batch.Registers()...)
		}
	}
	return all, nil
}
