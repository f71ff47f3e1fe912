//go:build servers

package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/pact"
)

const (
	randomEdits  = 60 // per user
	randomSeed   = 7
	maxEditPause = 20 * time.Millisecond
)

// TestConcurrentEditsConverge makes random concurrent edits on both sides. The systems must end up
// equal, with each public comment copied once, and the agents must then stop writing.
func TestConcurrentEditsConverge(t *testing.T) {
	t.Parallel()
	p := startPair(t, Config{Poll: 20 * time.Millisecond, editPact: func(p *pact.Pact) {
		for i := range p.Fields { // no operator resolves conflicts here
			p.Fields[i].Conflict = pact.PolicyNewest
		}
	}}, "jira", "jira-datacenter")
	ctx, cancel := context.WithTimeout(t.Context(), 2*stepTimeout)
	defer cancel()
	c := &randomCheck{pairCheck: pairCheck{ticketPair: p, expected: p.seeded()}}
	must(t, c.converge(ctx))
	seeded := slices.Clone(c.expected)
	var users errgroup.Group
	for user := range 4 {
		users.Go(func() error { return c.editRandomly(user, seeded) })
	}
	must(t, users.Wait())

	// Either edit of a field may win, so Globex is compared with Acme.
	converge := func(ctx context.Context) error {
		return await(ctx, func() error {
			for _, ticket := range seeded {
				c.adoptFields(ticket)
			}
			return errors.Join(c.checkNoHolds(ctx), c.compare(c.expected), c.checkIdle(ctx))
		})
	}
	must(t, converge(ctx))
	detail, err := checkQuiet(ctx, p.sides, converge)
	must(t, err)
	t.Log(detail)
}

// randomValues are the pact's values of the fields that are edited at random.
var randomValues = map[string][]string{
	"status":   {"open", "in_progress", "done"},
	"priority": {"low", "normal", "high", "urgent"},
	"assignee": {simkit.Contractor.Email, ""},
}

// randomCheck is a pairCheck with several users at once.
type randomCheck struct {
	pairCheck
	mu sync.Mutex // guards the expected tickets
}

// editRandomly makes one user's edits. Users 0 and 1 work at Acme.
func (c *randomCheck) editRandomly(user int, tickets []*expectedTicket) error {
	random := rand.New(rand.NewPCG(randomSeed, uint64(user)))
	for i := range randomEdits {
		text := fmt.Sprintf("(edit %d-%d)", user, i)
		if err := c.editOnce(random, user/2, tickets[random.IntN(len(tickets))], text); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
		time.Sleep(time.Duration(random.Int64N(int64(maxEditPause)))) // lets the agents sync between edits
	}
	return nil
}

func (c *randomCheck) editOnce(random *rand.Rand, side int, ticket *expectedTicket, text string) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var edits [2]fieldMap
	set := func(fields ...string) {
		edits[side] = fieldMap{}
		for _, name := range fields {
			edits[side][name] = randomValues[name][random.IntN(len(randomValues[name]))]
		}
	}
	switch random.IntN(12) {
	case 0:
		created, err := c.create(side, fieldMap{"title": text})
		c.expected = append(c.expected, created)
		return err
	case 1:
		return c.comment(side, ticket, text)
	case 2:
		c.sides[side].server.Use(func(tracker simkit.Tracker) { err = tracker.(simkit.NoteTaker).Note(ticket.keys[side], text) })
		return err
	case 3, 4:
		edits[side] = fieldMap{"description": text}
	case 5:
		set("assignee")
	case 6:
		set("status", "priority")
	case 7, 8:
		set("status")
	default:
		set("priority")
	}
	return c.edit(ticket, edits)
}

// adoptFields expects the values that Acme shows in the fields that are edited at random.
func (c *randomCheck) adoptFields(ticket *expectedTicket) {
	shown := c.ticketAt(0, ticket).Fields
	ticket.fields["description"] = shown["description"]
	for name, values := range randomValues {
		for _, v := range values {
			if c.sides[0].terms.Local(name, v) == shown[name] {
				ticket.fields[name] = v
			}
		}
	}
}
