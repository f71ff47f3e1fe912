package service

import (
	"sync"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// Limits on the streams that one agent may have open on a node, across all its connections. Each
// stream may buffer several MiB. Half-open streams count until keepalive detects them, so the
// limits leave room for their replacements.
const (
	maxPublishStreams = 16
	maxSubscriptions  = wire.MaxPacts + 64
	maxHistoryCalls   = 16
	maxBlobWatches    = 4
	maxBlobPuts       = 16
	maxBlobGets       = 8
	maxLedgerWatches  = 8
	maxPresenceCalls  = 4
)

// streams counts the open streams of each agent. It is safe for concurrent use.
type streams struct {
	max int

	mu   sync.Mutex
	open map[identity.Agent]int // never 0
}

func newStreams(limit int) *streams {
	return &streams{max: limit, open: map[identity.Agent]int{}}
}

// acquire counts a stream until release is called, or fails if the agent is at the limit.
func (s *streams) acquire(agent identity.Agent) (release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[agent] >= s.max {
		return nil, wire.Errorf(wire.ReasonHubBusy, "agent %s has %d open streams of this kind, limit %d", agent, s.open[agent], s.max)
	}
	s.open[agent]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.open[agent]--; s.open[agent] == 0 {
			delete(s.open, agent)
		}
	}, nil
}

// sites returns the number of agents per site that have an open stream.
func (s *streams) sites() map[crdt.Site]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[crdt.Site]int{}
	for agent := range s.open {
		out[agent.Site]++
	}
	return out
}
