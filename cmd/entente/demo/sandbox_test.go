package demo

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// startDemo runs a SandboxDemo until the test ends.
func startDemo(t *testing.T, poll time.Duration) *SandboxDemo {
	t.Helper()
	return startDemoWith(t, Config{Poll: poll})
}

func startDemoWith(t *testing.T, cfg Config) *SandboxDemo {
	t.Helper()
	cfg.Dir, cfg.Sockets = filepath.Join(t.TempDir(), "state"), socketDir(t)
	demo, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- demo.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := errors.Join(<-done, demo.Close()); err != nil {
			t.Error(err)
		}
	})
	return demo
}

// socketDir returns a directory with a path short enough for sockets, unlike t.TempDir.
func socketDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "e-*")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return filepath.Join(dir, "s")
}

func TestCheck(t *testing.T) {
	t.Parallel()
	report := startDemo(t, 0).Check(t.Context())
	if !report.OK {
		b, _ := json.MarshalIndent(report, "", "  ")
		t.Fatalf("%s", b)
	}
	for _, s := range report.Steps {
		t.Logf("%5d ms  %s: %s", s.Millis, s.Name, s.Detail)
	}
}

// Without running agents nothing syncs, and the report names the missing tickets.
func TestCheckFindsAnAgentThatIsDown(t *testing.T) {
	t.Parallel()
	demo, err := Open(t.Context(), Config{Sockets: socketDir(t)})
	if err != nil {
		t.Fatal(err)
	}
	var report Report
	for limit := 200 * time.Millisecond; limit < stepTimeout; limit *= 2 { // until one poll fits in the limit
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		report = demo.Check(ctx) // Run was not called
		cancel()
		if strings.Contains(report.Steps[0].Detail, "tickets, want") {
			break
		}
	}
	if report.OK || len(report.Steps) != 1 || !strings.Contains(report.Steps[0].Detail, "has 10 tickets, want 20") {
		t.Errorf("report %+v", report)
	}
	if err := demo.Close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(demo.Dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the temporary directory is still there: %v", err)
	}
}

func TestMetricsAndHealth(t *testing.T) {
	t.Parallel()
	demo := startDemo(t, 0)
	c := &checker{demo: demo, users: []*user{newUser(demo.Sides[0]), newUser(demo.Sides[1])}, deleted: map[string]keyPair{}}
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	if _, err := c.backfill(ctx); err != nil {
		t.Fatal(err)
	}
	if err := c.waitIdle(ctx); err != nil {
		t.Fatal(err)
	}
	metrics := get(t, demo.Metrics)
	for _, want := range []string{`entente_agent_linked_records{pact="tickets",process="acme",system="tracker"} 20`, `process="globex"`, "entente_hub_raft_is_leader 1"} {
		if !strings.Contains(metrics, want) {
			t.Errorf("metrics lack %s", want)
		}
	}
	base := strings.TrimSuffix(demo.Metrics, "/metrics")
	for _, path := range []string{"/hub/healthz", "/hub/readyz", "/acme/healthz", "/acme/readyz", "/globex/readyz"} {
		if err := c.waitUntil(ctx, func() string {
			if got := get(t, base+path); got != "ok\n" {
				return path + ": " + got
			}
			return ""
		}); err != nil {
			t.Error(err)
		}
	}
}

func get(t *testing.T, url string) string {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestOpenRejectsUsedDirectories(t *testing.T) {
	t.Parallel()
	full := t.TempDir()
	if err := os.WriteFile(filepath.Join(full, "x"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(t.Context(), Config{Dir: full, Sockets: socketDir(t)}); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("a directory with a file: %v", err)
	}
	demo := startDemo(t, 0)
	if !demo.WaitForAgents(t.Context()) {
		t.Fatal("the agents did not start")
	}
	if _, err := Open(t.Context(), Config{Sockets: demo.cfg.Sockets}); !errors.Is(err, ErrRunning) {
		t.Errorf("the same sockets: %v", err)
	}
}

func TestCommentDiff(t *testing.T) {
	t.Parallel()
	person := func(name, body string, internal bool) comment {
		c := comment{Body: body, Internal: internal}
		c.Author.Name = name
		return c
	}
	from := ticket{Comments: []comment{person(ana, "hello", false), person(ana, "secret", true)}}
	good := person(syncAccount, ana+" (acme):\n\nhello", false)
	for name, c := range map[string]struct {
		there []comment
		want  string
	}{
		"good":       {[]comment{person(kim, "own", false), good}, ""},
		"missing":    {nil, "appears 0 times"},
		"twice":      {[]comment{good, good}, "appears 2 times"},
		"no byline":  {[]comment{person(syncAccount, "hello", false)}, "byline"},
		"wrong name": {[]comment{person(syncAccount, "ben (acme):\n\nhello", false)}, "byline"},
		"internal":   {[]comment{good, person(syncAccount, "ana:\n\nsecret", false)}, "internal"},
		"extra":      {[]comment{good, person(syncAccount, "ana:\n\nother", false)}, "2 copied comments, want 1"},
	} {
		if got := commentDiff(from, ticket{Comments: c.there}); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestSystemDiff(t *testing.T) {
	t.Parallel()
	here := ticket{Key: "1", Fields: map[string]text{"title": "t", "status": "New", "priority": "Low"}}
	peer := ticket{Key: "7", Fields: map[string]text{"subject": "t", "status": "open", "priority": "4"}}
	other := ticket{Key: "8", Fields: map[string]text{"subject": "t", "status": "solved", "priority": "4"}}
	deleted := ticket{Key: "9", Fields: peer.Fields, Deleted: true}
	for name, c := range map[string]struct {
		there []ticket
		want  string
	}{
		"good":     {[]ticket{peer, deleted}, ""},
		"no copy":  {[]ticket{deleted}, "Globex has no ticket"},
		"twice":    {[]ticket{peer, other}, "twice"},
		"differs":  {[]ticket{other}, `status: "new" at Acme, "resolved" at Globex`},
		"unmapped": {[]ticket{{Key: "7", Fields: map[string]text{"subject": "t", "status": "odd", "priority": "4"}}}, "unmapped: odd"},
	} {
		demo := &SandboxDemo{Sides: []*Side{{company: acme()}, {company: globex()}}}
		k := &checker{demo: demo, users: []*user{{tickets: map[string]ticket{"1": here}}, {tickets: map[string]ticket{}}}}
		for _, there := range c.there {
			k.users[1].tickets[there.Key] = there
		}
		if got := k.systemDiff(); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
