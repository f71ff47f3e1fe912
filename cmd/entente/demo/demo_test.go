package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Without running agents nothing syncs, and the check names the missing tickets.
func TestCheckFindsAnAgentThatIsDown(t *testing.T) {
	t.Parallel()
	d, err := Open(t.Context(), Config{Sockets: socketDir(t)}, [2]string{"jira", "servicenow"})
	must(t, err)
	p := &ticketPair{d}
	if err := p.compare(p.seeded()); err == nil || !strings.Contains(err.Error(), "has 2 tickets, want 4") {
		t.Errorf("compare = %v", err)
	}
	if p.checkIdle(t.Context()) == nil {
		t.Error("agents that do not run count as idle")
	}
	must(t, p.Close())
	if _, err := os.Stat(p.Dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the temporary directory is still there: %v", err)
	}
}

func TestMetricsAndHealth(t *testing.T) {
	t.Parallel()
	p := startPair(t, Config{}, "jira", "servicenow")
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	must(t, (&pairCheck{ticketPair: p, expected: p.seeded()}).converge(ctx))
	metrics := get(t, p.Metrics)
	for _, want := range []string{`entente_agent_linked_records{pact="ticket",process="acme",system="jira"} 4`, `process="globex"`, "entente_hub_raft_is_leader 1"} {
		if !strings.Contains(metrics, want) {
			t.Errorf("metrics lack %s", want)
		}
	}
	base := strings.TrimSuffix(p.Metrics, "/metrics")
	for _, path := range []string{"/hub/healthz", "/hub/readyz", "/acme/healthz", "/acme/readyz", "/globex/readyz"} {
		must(t, await(ctx, func() error {
			if got := get(t, base+path); got != "ok\n" {
				return fmt.Errorf("%s: %s", path, got)
			}
			return nil
		}))
	}
}

func TestOpenRejectsUsedDirectories(t *testing.T) {
	t.Parallel()
	full, names := t.TempDir(), [2]string{"jira", "servicenow"}
	must(t, os.WriteFile(filepath.Join(full, "x"), nil, 0o600))
	if _, err := Open(t.Context(), Config{Dir: full, Sockets: socketDir(t)}, names); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("a directory with a file: %v", err)
	}
	p := startPair(t, Config{Unpaired: true}, names[0], names[1])
	if !p.WaitForAgents(t.Context()) {
		t.Fatal("the agents did not start")
	}
	if _, err := Open(t.Context(), Config{Sockets: p.cfg.Sockets}, names); !errors.Is(err, ErrRunning) {
		t.Errorf("the same sockets: %v", err)
	}
}
