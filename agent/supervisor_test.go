package agent

import (
	"context"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// checkPausesWhileFull runs a supervisor whose disk is full at the start and again later.
// setFull fills or frees the disk.
func checkPausesWhileFull(t *testing.T, c Config, desk *memory.System, setFull func(bool)) {
	t.Helper()
	c.SpaceCheckInterval = 5 * time.Millisecond
	supervisor := NewSupervisor(SupervisorConfig{Setup: Setup{Config: c}, Pacts: fixedPacts(c.Pacts)})
	get := func(path string) (int, string) {
		w := httptest.NewRecorder()
		supervisor.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		return w.Code, w.Body.String()
	}
	client := admin.NewClient(c.AdminSocket)
	awaitPause := func() {
		t.Helper()
		eventually(t, "the pause", func() bool {
			s, err := client.Status(t.Context())
			return err == nil && s.DiskFull && !s.Ready && strings.Contains(s.Problems[0].Message, "the volume of "+c.Dir+" is full")
		})
	}

	setFull(true)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- supervisor.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("run: %v", err)
		}
	}()
	for round := 1; round <= 2; round++ {
		awaitPause()
		desk.Create("ana", titled("printer"), time.Time{})
		if code, body := get("/readyz"); code != 503 || !strings.Contains(body, admin.CodeDiskFull) {
			t.Errorf("/readyz: %d %s", code, body)
		}
		if code, _ := get("/healthz"); code != 200 {
			t.Errorf("/healthz: %d", code)
		}
		if _, body := get("/metrics"); !strings.Contains(body, `entente_problem{code="agent.disk_full",role="agent",severity="critical"`) {
			t.Errorf("/metrics: %s", body)
		}
		if _, err := client.Holds(t.Context(), nil); err == nil || !strings.Contains(err.Error(), admin.CodeDiskFull) {
			t.Errorf("holds during the pause: %v", err)
		}

		setFull(false)
		eventually(t, "all tickets to be sent", func() bool {
			s, err := client.Status(t.Context())
			return err == nil && s.Ready && s.Systems[0].Linked == uint32(2*round-1) && s.Pacts[0].Outbox == 0
		})
		if _, body := get("/metrics"); strings.Contains(body, admin.CodeDiskFull) {
			t.Errorf("/metrics: %s", body)
		}
		desk.Create("ana", titled("lamp"), time.Time{})
		if round == 1 {
			setFull(true)
		}
	}
}

func TestFullDiskPausesTheAgentUntilThereIsSpace(t *testing.T) {
	desk := newDesk()
	c := newConfig(t, &hub{}, desk)
	var full atomic.Bool
	c.Space = func(string) (free, total int64, err error) {
		if full.Load() {
			return 0, 1 << 30, nil
		}
		return 1 << 30, 1 << 30, nil
	}
	checkPausesWhileFull(t, c, desk, full.Store)
}
