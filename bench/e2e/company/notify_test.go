//go:build servers

package company_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/webhook"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// slackChannel is an incoming webhook that rejects every first attempt.
type slackChannel struct {
	mu       sync.Mutex
	attempts int
	texts    []string
}

func (c *slackChannel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var message struct{ Text string }
	if c.attempts++; c.attempts%2 == 1 || json.NewDecoder(r.Body).Decode(&message) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	c.texts = append(c.texts, message.Text)
}

func (c *slackChannel) messages() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.texts)
}

func TestNotifications(t *testing.T) {
	dir, err := os.MkdirTemp("", "notify") // a socket's path must be short
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	var status atomic.Int32
	status.Store(http.StatusBadRequest)
	system := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) })
	socket := filepath.Join(dir, "admin.sock")
	acme, globex := startSink(t, webhook.Spec(), webhookEnv(), nil, system, socket)
	for i := range 20 {
		acme.CreateTicket(fmt.Sprint("private title ", i))
	}
	rig.Until(t, "20 holds", func() bool { return globex.Status().Holds == 20 })

	channel := &slackChannel{}
	server := httptest.NewServer(channel)
	defer server.Close()
	start := func() (stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		var group sync.WaitGroup
		group.Go(func() {
			notify.Run(ctx, notify.Config{
				Agent: "globex/main", Socket: socket, Dir: dir, Interval: 20 * time.Millisecond,
				Destinations: map[string]notify.Sender{"slack": notify.Slack{URL: connectors.NewSecret(server.URL)}},
			})
		})
		return func() { cancel(); group.Wait() }
	}
	var want []string
	expect := func(text string) {
		t.Helper()
		want = append(want, text)
		rig.Until(t, text, func() bool { return len(channel.messages()) >= len(want) })
		got := channel.messages()
		if !slices.EqualFunc(got, want, strings.Contains) || strings.Contains(fmt.Sprint(got), "private") {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	stop := start()
	defer func() { stop() }()
	expect("warning: Tracker refused to create 20 tickets")
	rig.Until(t, "the delivery is stored", func() bool {
		stored, _ := os.ReadFile(filepath.Join(dir, "notifications-slack.json"))
		return strings.Contains(string(stored), "reported")
	})
	stop()
	globex.Stop()
	stop = start()
	globex.Run()

	status.Store(http.StatusOK)
	if _, err := globex.Admin().ResolveItems(t.Context(), "create.refused", &adminv1.ResolveInboxItemRequest{Action: admin.Retry}); err != nil {
		t.Fatal(err)
	}
	expect("cleared: Tracker refused")
	rig.Until(t, "20 writes", func() bool { return globex.Status().Systems[0].Written >= 20 })

	status.Store(http.StatusUnauthorized)
	acme.Retitle("private title 1", "private edit")
	expect("critical: Tracker no longer accepts")
	status.Store(http.StatusOK)
	expect("cleared: Tracker no longer accepts")
}
