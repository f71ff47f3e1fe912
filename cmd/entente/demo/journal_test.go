package demo

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestSystemKeepsItsTickets(t *testing.T) {
	const token = "canary-token"
	o := SystemOptions{Address: "127.0.0.1:0", Token: connectors.NewSecret(token), DataFile: filepath.Join(t.TempDir(), "tickets")}
	// session starts the system, creates a ticket for each token, and returns all tickets.
	session := func(tokens ...string) string {
		s, err := OpenSystem("acme", o)
		if err != nil {
			t.Fatal(err)
		}
		call := func(method, path, token string) string {
			r, w := httptest.NewRequest(method, "/api/v1/"+path, strings.NewReader(`{"fields": {"title": "Printer"}}`)), httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer "+token)
			s.handler.ServeHTTP(w, r)
			return w.Body.String()
		}
		for _, token := range tokens {
			call(http.MethodPost, "tickets", token)
		}
		tickets, _, _ := strings.Cut(call(http.MethodGet, "scan?expand=true&limit=10", token), `"next"`) // cursors differ
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := s.Run(ctx); err != nil {
			t.Fatal(err)
		}
		return tickets
	}
	before := session(token, "wrong", token)
	data, err := os.ReadFile(o.DataFile)
	if err != nil || strings.Contains(string(data), token) {
		t.Fatalf("the file has the token, or cannot be read: %v", err)
	}
	if err := os.WriteFile(o.DataFile, append(data, `{"Time":`...), 0o600); err != nil { // as after a crash
		t.Fatal(err)
	}
	if after := session(); after != before || strings.Count(after, "Printer") != 2 {
		t.Errorf("before the restart: %s\nafter: %s", before, after)
	}
	session(token)
	if got := session(); strings.Count(got, "Printer") != 3 {
		t.Errorf("want three tickets: %s", got)
	}
	if err := os.WriteFile(o.DataFile, []byte("another file"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenSystem("acme", o); err == nil {
		t.Error("another file was accepted")
	}
}
