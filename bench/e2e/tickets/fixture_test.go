//go:build servers

package tickets_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// fixture is two simulators and the rig that syncs them.
type fixture struct {
	t       *testing.T
	ctx     context.Context //nolint:containedctx // the deadline of the test
	sims    [2]*simkit.Server
	systems [2]rig.System // may be changed before start
	rig     *rig.Rig
}

// newFixture starts the simulators, but not the rig.
func newFixture(t *testing.T, first, second simkit.Definition, poll time.Duration) *fixture {
	ctx, cancel := context.WithTimeout(t.Context(), 2*rig.Timeout)
	t.Cleanup(cancel)
	s := &fixture{t: t, ctx: ctx}
	for i, d := range []simkit.Definition{first, second} {
		s.sims[i] = simkit.New(d, simkit.Config{Quota: -1})
		t.Cleanup(s.sims[i].Close)
		server := httptest.NewServer(s.sims[i])
		t.Cleanup(server.Close)
		s.systems[i] = rig.Simulated(d, server.URL, poll)
	}
	return s
}

func (s *fixture) start() {
	var err error
	s.rig, err = rig.Start(s.ctx, s.t.TempDir(), slog.New(slog.DiscardHandler), s.systems)
	s.must(err)
	s.t.Cleanup(func() { s.must(s.rig.Close()) })
}

func (s *fixture) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// create adds a ticket with one comment.
func (s *fixture) create(side int, title string) {
	s.sims[side].Use(func(tracker simkit.Tracker) {
		key, err := tracker.Create(map[string]string{"title": title})
		s.must(err)
		s.must(tracker.Comment(key, fmt.Sprint("Old comment as side ", side, " shows it")))
	})
}

func (s *fixture) tickets(side int) (all []simkit.Ticket) {
	s.sims[side].Use(func(tracker simkit.Tracker) { all = tracker.Tickets() })
	return all
}
