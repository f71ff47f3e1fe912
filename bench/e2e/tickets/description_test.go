//go:build servers

package tickets_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Jira Cloud returns a written description as different JSON, and its history cannot show who wrote
// it. The agent must not mistake that for a sync loop.
func TestRepeatedDescriptionEditsOpenNoHold(t *testing.T) {
	s := newFixture(t, jirasim.Cloud(), jirasim.Cloud(), 20*time.Millisecond)
	s.start()
	ctx, r, sims, must := s.ctx, s.rig, s.sims, s.must

	var err error
	var key connectors.Key
	sims[0].Use(func(tracker simkit.Tracker) { key, err = tracker.Create(map[string]string{"title": "Printer"}) })
	must(err)
	for version := range 5 {
		text := fmt.Sprint("Version ", version)
		sims[0].Use(func(tracker simkit.Tracker) { err = tracker.Edit(key, map[string]string{"description": text}) })
		must(err)
		must(rig.Await(ctx, func() error {
			var copies []simkit.Ticket
			sims[1].Use(func(tracker simkit.Tracker) { copies = tracker.Tickets() })
			if err := r.CheckIdle(); err != nil {
				return err
			}
			if len(copies) != 1 || copies[0].Fields["description"] != text {
				return fmt.Errorf("the copies are %v, want one with %q", copies, text)
			}
			return nil
		}))
	}
}
