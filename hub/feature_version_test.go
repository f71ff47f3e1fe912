//go:build servers

package hub_test

import (
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/state/command"
)

// During a rolling upgrade the cluster stays at the feature version of its oldest member.
func TestFeatureVersionWaitsForOldestMember(t *testing.T) {
	const next = command.CurrentFeatureVersion + 1
	var upgraded atomic.Bool
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) {
		if filepath.Base(cfg.Dir) != "n3" || upgraded.Load() {
			hub.SetFeatureVersion(cfg, next)
		}
	})
	awaitMembers(t, c, "every member to announce itself", allAnnounced)
	if got := hub.ClusterFeatureVersion(c.Leader().Hub()); got != command.CurrentFeatureVersion {
		t.Fatalf("feature version with an old member = %d, want %d", got, command.CurrentFeatureVersion)
	}
	upgraded.Store(true)
	n3 := c.Nodes()[2]
	if err := n3.Stop(); err != nil {
		t.Fatal(err)
	}
	c.Restart(n3)
	hubtest.Eventually(t, "the cluster to use the next feature version", func() bool {
		return hub.ClusterFeatureVersion(c.Leader().Hub()) == next
	})
}
