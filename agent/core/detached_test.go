package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// An agent reads its feed again after a hub was restored. That must not queue
// reads of deleted records, which are retried if the system does not find them.
func TestRepeatedFeedDoesNotReadDeletedRecords(t *testing.T) {
	t.Parallel()
	for name, repeat := range map[string]func(w *world){
		"new epoch": func(w *world) { w.restoreHub(w.hub.clone()) },
		"same epoch": func(w *world) {
			for _, s := range w.sites {
				s.step(event.RereadFeed{NowMillis: s.clock(), Pact: "ops"})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, _, a, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = false })
			allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
			acme.edit(a, "title", "edited") // amends the shadow digests
			w.runUntilIdle()
			w.must(acme.sys.Delete(a))
			w.runUntilIdle()
			for _, s := range w.sites {
				s.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
			}
			repeat(w)
			w.runSeconds(10)
			for _, s := range w.sites {
				if n := s.status().Reads; n != 0 {
					t.Errorf("%s has %d queued reads", s.name, n)
				}
			}
		})
	}
}
