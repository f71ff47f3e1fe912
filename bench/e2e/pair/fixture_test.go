//go:build servers && long

package pair_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

// fixture is a pair that several subtests share.
type fixture struct {
	*pair.Pair
	ctx context.Context
}

// newFixture starts both systems without any tickets.
func newFixture(t *testing.T, timeout time.Duration) fixture {
	ctx, p := pair.StartForTest(t, filepath.Join("..", "..", ".."), 0, timeout)
	return fixture{p, ctx}
}

func (p fixture) createIssue(t *testing.T, title string) string {
	t.Helper()
	key, err := p.Redmine.Create(p.ctx, p.Redmine.Human, map[string]any{"subject": title})
	must(t, err)
	return key
}

// synced waits until the agents are idle, and returns both sides of the ticket with the title.
func (p fixture) synced(t *testing.T, title string) (acme, globex pair.Ticket) {
	t.Helper()
	return p.findSynced(t, title, func(ticket pair.Ticket) bool { return ticket.Title == title })
}

// syncedContaining is like synced, for a title that contains word.
func (p fixture) syncedContaining(t *testing.T, word string) (acme, globex pair.Ticket) {
	t.Helper()
	return p.findSynced(t, word, func(ticket pair.Ticket) bool { return strings.Contains(ticket.Title, word) })
}

func (p fixture) findSynced(t *testing.T, name string, match func(pair.Ticket) bool) (acme, globex pair.Ticket) {
	t.Helper()
	waitIdle(p.ctx, t, p.Pair)
	issues, err := p.Issues(p.ctx, false)
	must(t, err)
	tickets, err := p.Tickets(p.ctx, false)
	must(t, err)
	i, j := slices.IndexFunc(issues, match), slices.IndexFunc(tickets, match)
	if i < 0 || j < 0 {
		t.Fatalf("%q is missing: acme has %+v, globex %+v", name, issues, tickets)
	}
	must(t, p.LoadHistory(p.ctx, pair.Acme, &issues[i]))
	must(t, p.LoadHistory(p.ctx, pair.Globex, &tickets[j]))
	return issues[i], tickets[j]
}
