package agent

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/badgertest"
)

// closedAgent returns the configuration of an agent that has a store and a recovery key.
func closedAgent(t *testing.T) Config {
	t.Helper()
	c := newConfig(t, &hub{}, newDesk())
	c.Recovery.Seed = [32]byte{1}
	openAndClose(t, c)
	return c
}

func openAndClose(t *testing.T, c Config) {
	t.Helper()
	a, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
}

func movedStores(c Config) []string {
	moved, _ := filepath.Glob(filepath.Join(c.Dir, "store.damaged-*"))
	return moved
}

func TestDamagedStoreIsMovedAside(t *testing.T) {
	t.Parallel()
	write := func(content []byte) func(string) error {
		return func(path string) error { return os.WriteFile(path, content, 0o600) }
	}
	truncate := func(path string) error { return os.Truncate(path, 5) }
	garbage := write(bytes.Repeat([]byte("garbage!"), 100))
	for name, c := range map[string]struct {
		file   string
		damage func(path string) error
	}{
		"missing table":      {"db/000001.sst", os.Remove},
		"truncated table":    {"db/000001.sst", truncate},
		"corrupt manifest":   {"db/MANIFEST", garbage},
		"truncated manifest": {"db/MANIFEST", truncate},
		"corrupt format":     {"FORMAT", garbage},
		"missing format":     {"FORMAT", os.Remove},
	} {
		t.Run(name, func(t *testing.T) {
			config := closedAgent(t)
			if err := c.damage(filepath.Join(config.Dir, "store", c.file)); err != nil {
				t.Fatal(err)
			}
			var log bytes.Buffer
			config.Log = slog.New(slog.NewTextHandler(&log, nil))
			openAndClose(t, config)
			moved := movedStores(config)
			if len(moved) != 1 || !strings.Contains(log.String(), filepath.Base(moved[0])) {
				t.Errorf("moved to %v; log: %s", moved, &log)
			}
		})
	}
}

// A rebuild costs extra calls and applies heuristics, which a new agent must not do.
func TestOnlyAnEmptyStoreAfterTheFirstIsARebuild(t *testing.T) {
	t.Parallel()
	c := newConfig(t, &hub{}, newDesk())
	c.Recovery = credentials.NewRecovery()
	if err := credentials.SetUnused(c.Dir, true); err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{false, true} {
		c.Metrics = prometheus.NewRegistry()
		a := start(t, c)
		a.waitUntilIdle(0)
		err := a.agent.store.View(func(tx store.Tx) error {
			step := txn.New(tx, a.agent.engine.Core(), 1)
			if _, err := step.LoadIdentity(); err != nil {
				return err
			}
			if step.Self.IsRecovered() != want || step.Self.Seed != c.Recovery.Seed {
				t.Errorf("IsRecovered() = %v, want %v; or the store has another seed", step.Self.IsRecovered(), want)
			}
			return nil
		})
		a.stop()
		if err := errors.Join(err, os.RemoveAll(datadir.Store(c.Dir))); err != nil {
			t.Fatal(err)
		}
		c.Dial = newConfig(t, &hub{}, newDesk()).Dial // a hub that does not reveal the loss
	}
}

func TestStoreInUseIsNotMovedAside(t *testing.T) {
	c := closedAgent(t)
	a, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	if _, err := Open(c); err == nil || len(movedStores(c)) > 0 {
		t.Errorf("second Open: %v; moved to %v", err, movedStores(c))
	}
}

func TestDamagedStoreWithoutRecoveryKeyFailsToOpen(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	a, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(a.Close(), os.Remove(filepath.Join(c.Dir, "store", "db", "000001.sst"))); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(c); !errors.Is(err, datadir.ErrDamaged) || !strings.Contains(err.Error(), "recovery key") {
		t.Errorf("got %v", err)
	}
}

// agentWithDamageInAnOldFile returns a closed agent. Open verifies only the newest files of the store. Damage in another file is found by the check that precedes the first step.
func agentWithDamageInAnOldFile(t *testing.T) Config {
	t.Helper()
	c := closedAgent(t)
	s, err := store.Open(datadir.Store(c.Dir))
	if err != nil {
		t.Fatal(err)
	}
	for i := range byte(16) { // behind all rows that the agent reads
		if err := s.Update(func(tx store.Tx) error {
			return tx.Set([]byte{0xfe, i}, append(fmt.Appendf(nil, "<row %d>", i), make([]byte, 700<<10)...))
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	tables := filepath.Join(datadir.Store(c.Dir), "db")
	badgertest.Compact(t, tables)
	badgertest.FlipBit(t, tables, "<row 12>")
	c.Metrics = prometheus.NewRegistry()
	openAndClose(t, c)
	if moved := movedStores(c); len(moved) != 0 {
		t.Fatal("Open has found the damage, so the test is ineffective")
	}

	c.Metrics = prometheus.NewRegistry()
	return c
}

func TestAgentTakesNoStepBeforeItsStoreIsChecked(t *testing.T) {
	t.Parallel()
	a, err := Open(agentWithDamageInAnOldFile(t))
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(a.Run(t.Context()), a.Close())
	if steps, _ := a.engine.Progress(); steps != 0 || !errors.Is(err, datadir.ErrDamaged) {
		t.Errorf("got %v after %d steps", err, steps)
	}
}

func TestStoreWithDamageInAnOldFileIsReplacedWithoutARestart(t *testing.T) {
	t.Parallel()
	c := agentWithDamageInAnOldFile(t)
	a := supervise(t, NewSupervisor(SupervisorConfig{Setup: Setup{Config: c}, Pacts: fixedPacts(c.Pacts)}), c.AdminSocket)
	if len(movedStores(c)) != 1 {
		t.Error("the agent has connected to the hub with a damaged store")
	}
	a.waitUntilIdle(0)
}
