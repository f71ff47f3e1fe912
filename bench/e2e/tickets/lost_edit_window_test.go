//go:build long

package tickets_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const roundTrip = 100 * time.Millisecond

// windowMeter delays the calls to a simulator by roundTrip, and measures the time from the
// last read of a record to its update, as the simulator sees them.
type windowMeter struct {
	sim *simkit.Server

	mu       sync.Mutex
	lastRead map[string]time.Time // by path
	windows  []time.Duration
	// afterRead, if set, is called once after the next read of a record.
	afterRead func(connectors.Key)
}

func (m *windowMeter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	time.Sleep(roundTrip / 2)
	m.mu.Lock()
	m.sim.ServeHTTP(w, r) // the response is buffered until the handler returns
	isRecord, _ := path.Match("/api/v3/requests/[0-9]*", r.URL.Path)
	if isRecord && r.Method == http.MethodPut {
		m.windows = append(m.windows, time.Since(m.lastRead[r.URL.Path]))
	} else if isRecord {
		m.lastRead[r.URL.Path] = time.Now()
		if edit := m.afterRead; edit != nil {
			m.afterRead = nil
			edit(connectors.Key(path.Base(r.URL.Path)))
		}
	}
	m.mu.Unlock()
	time.Sleep(roundTrip / 2)
}

// TestLostEditWindow measures the time that is named under "Edits during a write" in docs/limitations.md.
func TestLostEditWindow(t *testing.T) {
	const tickets = 20
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	d := servicedeskplussim.OnPremises()
	source, target := simkit.New(d, simkit.Config{Quota: -1}), simkit.New(d, simkit.Config{Quota: -1})
	meter := &windowMeter{sim: target, lastRead: map[string]time.Time{}}
	var systems [2]rig.System
	for i, h := range []http.Handler{source, meter} {
		server := httptest.NewServer(h)
		t.Cleanup(server.Close)
		systems[i] = rig.Simulated(d, server.URL, 50*time.Millisecond)
	}
	systems[1].Poll = time.Hour
	r, err := rig.Start(ctx, t.TempDir(), slog.New(slog.DiscardHandler), systems)
	must(err)
	t.Cleanup(func() { must(r.Close()) })

	titles := func(s *simkit.Server) (all []string) {
		s.Use(func(tracker simkit.Tracker) {
			for _, ticket := range tracker.Tickets() {
				all = append(all, ticket.Fields["title"])
			}
		})
		slices.Sort(all)
		return all
	}
	converge := func() {
		must(rig.Await(ctx, func() error {
			if a, b := titles(source), titles(target); !slices.Equal(a, b) {
				return fmt.Errorf("the titles are %q and %q", a, b)
			}
			return r.CheckIdle()
		}))
	}
	keys := make([]connectors.Key, tickets)
	for i := range keys {
		source.Use(func(tracker simkit.Tracker) {
			keys[i], err = tracker.Create(map[string]string{"title": fmt.Sprint("New ", i)})
		})
		must(err)
	}
	converge()
	rename := func(s *simkit.Server, key connectors.Key, title string) {
		s.Use(func(tracker simkit.Tracker) {
			if err := tracker.Edit(key, map[string]string{"title": title}); err != nil {
				t.Error(err)
			}
		})
	}
	measure := func(name string, rate float64, oneByOne bool) {
		r.Agents[1].Rate = rate
		must(r.Agents[1].Restart())
		converge()
		meter.mu.Lock()
		meter.windows = nil
		meter.mu.Unlock()
		for i, key := range keys {
			if rename(source, key, fmt.Sprint(name, " ", i)); oneByOne {
				converge()
			}
		}
		converge()
		meter.mu.Lock()
		defer meter.mu.Unlock()
		slices.Sort(meter.windows)
		median, longest := meter.windows[len(meter.windows)/2], slices.Max(meter.windows)
		t.Logf("%s: %d updates; median %s (%.2f round trips), longest %s (%.2f)", name, len(meter.windows),
			median.Round(time.Millisecond), float64(median)/float64(roundTrip), longest.Round(time.Millisecond), float64(longest)/float64(roundTrip))
	}
	measure("one edit at a time", 0, true)
	measure("a burst", 0, false)
	measure("a burst at 5 calls a second", 5, false)

	// At one call a second, the write waits long after the read that it was planned from.
	r.Agents[1].Rate = 1
	must(r.Agents[1].Restart())
	converge()
	const later = "Edited during the wait"
	meter.mu.Lock()
	meter.afterRead = func(key connectors.Key) { rename(target, key, later) }
	meter.mu.Unlock()
	rename(source, keys[0], "Edited first")
	converge()
	if !slices.Contains(titles(target), later) {
		t.Error("the write replaced a later edit")
	}
}
