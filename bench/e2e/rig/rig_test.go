//go:build integration

package rig_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/jira/jirasim"
	"github.com/entente-sync/entente/connectors/kit/simkit"
)

// Jira Cloud returns a written description as different JSON, and its history cannot show who wrote
// it. The agent must not mistake that for a sync loop.
func TestRepeatedDescriptionEditsOpenNoHold(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var sims [2]*simkit.Server
	var systems [2]rig.System
	for i := range sims {
		d := jirasim.Cloud()
		sims[i] = simkit.New(d, simkit.Config{Quota: -1})
		t.Cleanup(sims[i].Close)
		server := httptest.NewServer(sims[i])
		t.Cleanup(server.Close)
		systems[i] = rig.System{Connector: d.Connector, URL: server.URL, Auth: d.SyncAuth, Options: d.Options, Scope: d.Scope, Poll: 20 * time.Millisecond}
	}
	r, err := rig.Start(ctx, t.TempDir(), slog.New(slog.DiscardHandler), systems)
	must(err)
	t.Cleanup(func() { must(r.Close()) })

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
