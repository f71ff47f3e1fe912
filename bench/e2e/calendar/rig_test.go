//go:build servers || long

// Package calendar tests the sync of a real Radicale with a real Xandikos through a hub and two agents.
package calendar_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
)

// side is a calendar, and the proxy through which a sync tool reaches it.
type side struct {
	*caldavtest.Calendar
	proxy *caldavtest.Proxy
	token string // replaces the password, if the proxy needs one
}

func newSide(s *caldavtest.Server, name string) side { return side{s.NewCalendar(name), s.Proxy(), ""} }

// startAgents syncs two calendars with the built-in pact and the ready binding.
func startAgents(t *testing.T, poll time.Duration, rate float64, sides ...side) *rig.Rig {
	t.Helper()
	_, p, err := builtin.Pact("event", "event", "acme", "globex")
	must(t, err)
	var systems []rig.System
	for _, s := range sides {
		auth := s.Auth()
		if s.token != "" {
			auth = connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(s.token)}
		}
		systems = append(systems, rig.System{
			Connector: "caldav", URL: s.proxy.URL, Auth: auth, Scope: map[string]string{"calendar": s.Path}, Poll: poll, Rate: rate,
		})
	}
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	r, err := rig.StartPact(t.Context(), t.TempDir(), log, p, systems)
	must(t, err)
	t.Cleanup(func() { must(t, r.Close()) })
	return r
}

func await(t *testing.T, limit time.Duration, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	must(t, rig.Await(ctx, check))
}

// contains returns an error unless text has all parts, and none of those that start with "!".
func contains(text string, parts ...string) error {
	for _, part := range parts {
		if want, absent := strings.CutPrefix(part, "!"); strings.Contains(text, want) == absent {
			return fmt.Errorf("want %q in:\n%s", part, text)
		}
	}
	return nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
