//go:build servers

package pair_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

func TestBackfillAndEditsOnBothSides(t *testing.T) {
	seeds := 50 // issues that exist before the first agent starts
	if testing.Short() {
		seeds = 12
	}
	ctx, p := pair.StartForTest(t, filepath.Join("..", "..", ".."), seeds, 8*time.Minute)
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))
	waitIdle(ctx, t, p)
	acme, globex := readBoth(ctx, t, p)
	if len(acme) != seeds || len(globex) != seeds {
		t.Fatalf("after the backfill acme has %d, globex %d, want %d", len(acme), len(globex), seeds)
	}
	requireEqual(t, acme, globex)
	requireNoCanary(t, globex)
	if n := pair.Writes(acme); n != 0 {
		t.Errorf("the backfill wrote %d times to its own source", n)
	}

	edits := editOnBothSides(ctx, t, p, acme, globex)
	waitIdle(ctx, t, p)
	before := pair.Writes(acme, globex)
	acme, globex = readBoth(ctx, t, p)
	requireEqual(t, acme, globex)
	requireNoCanary(t, globex)
	checkEdits(t, acme, globex)
	if n := pair.Writes(acme, globex) - before; n > edits {
		t.Errorf("%d edits made %d writes", edits, n)
	}

	// Idle agents must not write, not even one echo.
	quiet := pair.Writes(acme, globex)
	time.Sleep(5 * time.Second)
	acme, globex = readBoth(ctx, t, p)
	if n := pair.Writes(acme, globex); n != quiet {
		t.Errorf("%d writes at rest", n-quiet)
	}
	for _, name := range []string{pair.Acme, pair.Globex, pair.Hub} {
		if err := p.Processes[name].Stop(15 * time.Second); err != nil {
			t.Errorf("%s did not stop gracefully: %v", name, err)
		}
	}
}

// editOnBothSides makes user edits on both sides and returns the maximum number of writes that they
// may cause.
func editOnBothSides(ctx context.Context, t *testing.T, p *pair.Pair, acme, globex []pair.Ticket) int {
	t.Helper()
	issue := func(n int) string { return find(t, acme, n).Key }
	ticket := func(n int) string { return find(t, globex, n).Key }
	redmineUser, rtUser := p.Redmine.Human, p.RT.Human
	for _, edit := range []func() error{
		// Concurrent edits of different fields.
		func() error {
			return p.Redmine.Edit(ctx, redmineUser, issue(1), map[string]any{"description": "Acme knows more now."})
		},
		func() error { return p.RT.Edit(ctx, rtUser, ticket(1), map[string]any{"Status": "stalled"}) },
		// Concurrent edits of the same field.
		func() error { return p.Redmine.Edit(ctx, redmineUser, issue(2), map[string]any{"priority_id": 3}) },
		func() error { return p.RT.Edit(ctx, rtUser, ticket(2), map[string]any{"Priority": 0}) },
		// A status change in each direction.
		func() error { return p.Redmine.Edit(ctx, redmineUser, issue(3), map[string]any{"status_id": 3}) },
		func() error { return p.RT.Edit(ctx, rtUser, ticket(4), map[string]any{"Status": "open"}) },
		// Multi-line and internal comments in each direction.
		func() error { return p.Redmine.Comment(ctx, redmineUser, issue(5), "From Acme,\nwith love.", false) },
		func() error { return p.Redmine.Comment(ctx, redmineUser, issue(5), pair.PrivateNote, true) },
		func() error { return p.RT.Comment(ctx, rtUser, ticket(6), "From Globex,\nfor you.", false) },
		func() error { return p.RT.Comment(ctx, rtUser, ticket(6), "internal to Globex", true) },
		// A new ticket at Globex.
		func() error {
			_, err := p.RT.Create(ctx, rtUser, map[string]any{
				"Subject": "[G-01] VPN", "Status": "open",
				"Content": "made in RT", "ContentType": "text/plain",
			})
			return err
		},
	} {
		must(t, edit())
	}
	return 11
}

func checkEdits(t *testing.T, acme, globex []pair.Ticket) {
	t.Helper()
	one := find(t, globex, 1)
	if one.Description != "Acme knows more now." || one.Status != "waiting" {
		t.Errorf("edits of different fields did not both survive: %+v", one)
	}
	if got := find(t, globex, 3).Status; got != "resolved" {
		t.Errorf("status from acme: %s", got)
	}
	if got := find(t, acme, 4).Status; got != "in_progress" {
		t.Errorf("status from globex: %s", got)
	}
	if got := find(t, acme, 2).Priority; got != "high" && got != "low" {
		t.Errorf("priority after a conflict is %s, want high or low", got)
	}
	for _, c := range []struct {
		ticket pair.Ticket
		want   string
	}{{find(t, globex, 5), "From Acme,\nwith love."}, {find(t, acme, 6), "From Globex,\nfor you."}} {
		n := 0
		for _, body := range c.ticket.Comments {
			if strings.Contains(body, c.want) {
				n++
			}
		}
		if n != 1 {
			t.Errorf("comment %q appears %d times in %s", c.want, n, c.ticket.Title)
		}
	}
	if slices.ContainsFunc(acme, func(t pair.Ticket) bool {
		return slices.ContainsFunc(append(t.Comments, t.Internal...), func(s string) bool { return strings.Contains(s, "internal to Globex") })
	}) {
		t.Error("an internal comment of globex reached acme")
	}
	if !slices.ContainsFunc(acme, func(t pair.Ticket) bool { return t.Title == "[G-01] VPN" && t.Description == "made in RT" }) {
		t.Error("globex's new ticket did not reach acme")
	}
}

func waitIdle(ctx context.Context, t *testing.T, p *pair.Pair) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	must(t, p.WaitIdle(ctx))
}

func readBoth(ctx context.Context, t *testing.T, p *pair.Pair) (acme, globex []pair.Ticket) {
	t.Helper()
	acme, err := p.Issues(ctx, true)
	must(t, err)
	globex, err = p.Tickets(ctx, true)
	must(t, err)
	return acme, globex
}

func requireEqual(t *testing.T, acme, globex []pair.Ticket) {
	t.Helper()
	if d := pair.Difference(acme, globex); d != "" {
		t.Fatalf("the two sides differ:\n%s", d)
	}
}

// requireNoCanary checks that none of Acme's private texts reached Globex.
func requireNoCanary(t *testing.T, globex []pair.Ticket) {
	t.Helper()
	if strings.Contains(fmt.Sprint(globex), "CANARY") {
		t.Error("a private note of acme reached globex")
	}
}

func find(t *testing.T, side []pair.Ticket, n int) pair.Ticket {
	t.Helper()
	prefix := fmt.Sprintf("[A-%02d]", n)
	for _, one := range side {
		if strings.HasPrefix(one.Title, prefix) {
			return one
		}
	}
	t.Fatalf("no ticket %s", prefix)
	return pair.Ticket{}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
