package run

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/store"
)

func TestSlowCheckOfTheStoreIsReported(t *testing.T) {
	g := newGate()
	err := awaitCheck(t.Context(), g, slog.New(slog.DiscardHandler), 0, func(context.Context) error {
		for path, want := range map[string]int{"/healthz": 200, "/readyz": 503, "/admin": 503} {
			w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, path, nil)
			r.Header.Set("Content-Type", "application/json")
			g.serve(w, r, func(b *backend) http.Handler {
				if path == "/admin" {
					return b.admin
				}
				return b.monitor
			})
			if body := w.Body.String(); w.Code != want || !strings.Contains(body, "checking its store") && !strings.Contains(body, admin.CodeStoreChecking) {
				t.Errorf("%s: %d %s", path, w.Code, body)
			}
		}
		return store.ErrDamaged
	})
	if open, _ := g.state(); open || !errors.Is(err, store.ErrDamaged) {
		t.Errorf("got %v; the gate is open: %v", err, open)
	}
}
