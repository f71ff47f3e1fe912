//go:build servers

package hub_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/wire"
)

// readyz requests /readyz like a load balancer.
func readyz(h *hub.Hub) (int, string) {
	w := httptest.NewRecorder()
	h.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))
	return w.Code, w.Body.String()
}

func reasonOf(h *hub.Hub) wire.Reason {
	var e *wire.Error
	if errors.As(h.Readyz(), &e) {
		return e.Reason
	}
	return ""
}

// A node that is shutting down is not ready.
func TestReadyDraining(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 1, tickets(), nil)
	h := c.Leader().Hub()
	hubtest.Eventually(t, "readiness", func() bool { return h.Readyz() == nil })
	if err := c.Leader().Stop(); err != nil {
		t.Fatal(err)
	}
	if reason := reasonOf(h); reason != wire.ReasonHubDraining {
		t.Errorf("after Stop: %q, %v", reason, h.Readyz())
	}
	if code, body := readyz(h); code != http.StatusServiceUnavailable || !strings.Contains(body, "n1 is shutting down") {
		t.Errorf("/readyz: %d %s", code, body)
	}
}

// An isolated follower is not ready but healthy. It becomes ready again when a majority is back.
func TestIsolatedFollowerIsNotReady(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	leader := c.Leader()
	var follower *hubtest.Node
	for _, n := range c.Nodes() {
		if n != leader {
			follower = n
		}
	}
	h := follower.Hub()
	hubtest.Eventually(t, "a follower that is ready", func() bool { return h.Readyz() == nil })
	for _, n := range c.Nodes() {
		if n != follower {
			n.Kill()
		}
	}
	hubtest.Eventually(t, "the isolated follower to report no leader", func() bool { return reasonOf(h) == wire.ReasonLeaderNone })
	if code, _ := readyz(h); code != http.StatusServiceUnavailable || h.Healthz() != nil {
		t.Errorf("/readyz: %d, healthy: %v", code, h.Healthz())
	}
	c.Restart(leader)
	hubtest.Eventually(t, "readiness once a majority is back", func() bool { return h.Readyz() == nil })
}

// A follower that was down while the log was truncated catches up from a snapshot and then becomes
// ready.
func TestReadyAfterSnapshot(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) {
		cfg.Sizes.TrailingLog, cfg.Sizes.Segment = 1, 8<<10 // small segments, because the log is truncated by whole files
	})
	p := newPublisher(c, acme)
	leader := c.Leader()
	lagging := c.Nodes()[0]
	if lagging == leader {
		lagging = c.Nodes()[1]
	}
	if err := lagging.Stop(); err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		if err := p.publish(t.Context(), crdt.Seq(1+10*i), 10); err != nil {
			t.Fatal(err)
		}
	}
	awaitEqualDigests(t, c)
	for _, n := range c.Nodes() {
		if n != lagging {
			if err := n.Hub().Backup(t.Context(), io.Discard); err != nil { // forces a checkpoint
				t.Fatal(err)
			}
		}
	}
	checkpoint := c.Leader().Hub().Status().Checkpoint
	c.Restart(lagging)
	hubtest.Eventually(t, "the snapshot to be installed", func() bool { return lagging.Hub().Status().Checkpoint >= checkpoint })
	hubtest.Eventually(t, "readiness", func() bool { return lagging.Hub().Readyz() == nil })
	awaitEqualDigests(t, c)
	if code, body := readyz(lagging.Hub()); code != http.StatusOK {
		t.Errorf("/readyz: %d %s", code, body)
	}
	if got := gauge(t, lagging.Hub(), "entente_hub_registers"); got != 200 {
		t.Errorf("%v registers of 200", got)
	}
}
