package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// loopRounds is the round in which a sync loop is held. In a sync loop, the automations of two
// systems keep reacting to each other's changes of a field.
const loopRounds = 10

var noDelay [2]time.Duration

// runSyncLoop makes each system react to every write of a field with an edit, delay after the
// read-back. It returns the number of rounds until the writes stopped.
func runSyncLoop(w *world, field string, delay [2]time.Duration, rounds int, react func(side int, current string) string) int {
	writesSeen := map[*site]int{}
	for round := range rounds {
		reacted := false
		for _, side := range []int{1, 0} {
			w.runUntilIdle()
			s := w.sites[side]
			if n := s.sys.Counts().Kinds[connectors.WriteUpdate]; n > writesSeen[s] {
				key := s.sys.Keys()[0]
				rec, _ := s.sys.Get(key)
				w.now += delay[side].Milliseconds()
				s.edit(key, field, react(side, rec.Fields[field].AsText()))
				writesSeen[s], reacted = n, true
			}
		}
		if !reacted {
			return round
		}
	}
	return rounds
}

func TestSyncLoopsAreStopped(t *testing.T) {
	t.Parallel()
	const endless = 15 // more than loopRounds: the exchange is never stopped
	count := 0
	newText := func(int, string) string { count++; return fmt.Sprint("text ", count*count) }
	status := func(side int, _ string) string { return []string{"open", "done"}[side] }
	for name, c := range map[string]struct {
		field  string
		delay  [2]time.Duration
		react  func(side int, current string) string
		rounds int
	}{
		"each adds its footer": {"description", noDelay, func(side int, s string) string { return s + []string{" -- a", " -- g"}[side] }, loopRounds},
		"each changes the case": {"description", noDelay, func(side int, s string) string {
			return []string{strings.ToLower(s), strings.ToUpper(s)}[side]
		}, loopRounds},
		"each sets its own status": {"status", noDelay, status, loopRounds},
		"each writes a new text":   {"description", noDelay, newText, loopRounds},
		"one reacts slowly":        {"description", [2]time.Duration{5 * time.Minute}, newText, loopRounds},
		"users react slowly":       {"status", [2]time.Duration{2 * time.Minute, 2 * time.Minute}, status, endless},
		"one user replies rarely":  {"description", [2]time.Duration{11 * time.Minute}, newText, endless},
	} {
		for _, history := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", history ", history), func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = history })
				acme.edit(a, c.field, "open")
				if got := runSyncLoop(w, c.field, c.delay, endless, c.react); got != c.rounds {
					t.Fatalf("%d rounds, want %d", got, c.rounds)
				}
				if h := globex.holds()[c.field]; (h.Code == "brake.sync_loop") != (c.rounds != endless) {
					t.Errorf("hold = %+v", h)
				}
				acme.edit(a, "title", "fire")
				w.runUntilIdle()
				globex.wantField(b, "title", "fire")
			})
		}
	}
}

// The edit at which a sync loop was stopped is neither released by time nor lost.
func TestSyncLoopHoldWaitsForAnOperator(t *testing.T) {
	t.Parallel()
	for _, action := range []string{"release", "skip", "edit"} {
		t.Run(action, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = false })
			acme.edit(a, "description", "x")
			runSyncLoop(w, "description", noDelay, loopRounds+2, func(side int, s string) string { return s + []string{"a", "g"}[side] })
			w.now += 24 * time.Hour.Milliseconds()
			globex.edit(b, "title", "a day later")
			globex.restart()
			w.runUntilIdle()
			synced := "x" + strings.Repeat("ga", loopRounds-1)
			acme.wantField(a, "description", synced)
			h, want := globex.holds()["description"], ""
			switch action {
			case "release":
				want = synced + "g"
				globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
			case "skip":
				want = synced
				globex.discardBrake(model.BrakeSyncLoop)
			case "edit":
				want = "by hand"
				globex.edit(b, "description", want)
			}
			w.runUntilIdle()
			acme.wantField(a, "description", want)
			if held := globex.holds(); len(held) > 0 {
				t.Errorf("held: %v", held)
			}
		})
	}
}

func TestRevertedLoopValueCanBeSetLater(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "open")
	runSyncLoop(w, "status", noDelay, 15, func(side int, _ string) string { return []string{"open", "done"}[side] })
	globex.edit(b, "status", "open")
	w.runUntilIdle()
	if h := globex.holds(); len(h) > 0 {
		t.Fatalf("holds after reverting the edit: %v", h)
	}
	w.now += 7 * 24 * time.Hour.Milliseconds()
	globex.edit(b, "status", "done")
	w.runUntilIdle()
	acme.wantField(a, "status", "done")
}
