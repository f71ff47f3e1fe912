//go:build servers

package tickets_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func TestChangesArriveAfterTheSystemsClockIsSetBack(t *testing.T) {
	for _, name := range []string{"jira-datacenter", "servicenow", "servicedeskplus", "github", "salesforce"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := simulators.Lookup(name)
			var ahead atomic.Int64
			s := newFixture(t, d, jirasim.Cloud(), 100*time.Millisecond)
			s.sims[0].Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
			s.start()
			arrives := func(title string) {
				t.Helper()
				s.create(0, title)
				s.must(rig.Await(s.ctx, func() error {
					if !slices.ContainsFunc(s.tickets(1), func(t simkit.Ticket) bool { return t.Fields["title"] == title }) {
						return fmt.Errorf("%q has not arrived", title)
					}
					return s.rig.CheckIdle()
				}))
			}
			ahead.Store(int64(20 * time.Minute))
			arrives("while the clock is fast")
			ahead.Store(0)
			arrives("after the correction")
			arrives("later")
		})
	}
}
