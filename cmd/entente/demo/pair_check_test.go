package demo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// pairCheck is one check of a ticketPair in progress.
type pairCheck struct {
	*ticketPair
	expected []*expectedTicket
	// created are the tickets of the create step, by the side that created them.
	created [2]*expectedTicket
}

// check edits tickets as a user on both sides. After each edit it waits until both
// systems show exactly the expected tickets, fields and comments. The ticketPair must be
// running, and must not be used otherwise. It returns the names of the skipped steps.
func (p *ticketPair) check(t *testing.T) (skipped []string) {
	t.Helper()
	return runSteps(t, &pairCheck{ticketPair: p, expected: p.seeded()}, []step[*pairCheck]{
		{"initial sync", (*pairCheck).initialSync},
		{"webhook registration", (*pairCheck).awaitRegistration},
		{"create", (*pairCheck).createTickets},
		{"concurrent edits", (*pairCheck).editConcurrently},
		{"status", (*pairCheck).changeStatus},
		{"labels", (*pairCheck).changeLabels},
		{"comments", (*pairCheck).addComments},
		{"internal comments", (*pairCheck).addInternalComments},
		{"partner links", (*pairCheck).checkLinks},
		{"webhook delivery", (*pairCheck).awaitDeliveries},
		{"no echo", (*pairCheck).checkNoEcho},
		{"idle", (*pairCheck).checkQuiet},
	})
}

// converge waits until both systems show the expected tickets and the agents are idle.
func (c *pairCheck) converge(ctx context.Context) error {
	return await(ctx, func() error {
		if err := c.checkNoHolds(ctx); err != nil {
			return err
		}
		if err := c.compare(c.expected); err != nil {
			return err
		}
		return c.checkIdle(ctx)
	})
}

// editAndConverge makes an edit on one or both sides and waits for its result.
func (c *pairCheck) editAndConverge(ctx context.Context, t *expectedTicket, edits [2]fieldMap) error {
	if err := c.edit(t, edits); err != nil {
		return err
	}
	return c.converge(ctx)
}

func (c *pairCheck) initialSync(ctx context.Context) (string, error) {
	return fmt.Sprintf("%d existing tickets and their comments are on both sides", len(c.expected)), c.converge(ctx)
}

func (c *pairCheck) createTickets(ctx context.Context) (string, error) {
	for side, site := range sites {
		t, err := c.create(side, fieldMap{
			"title": "Created at " + string(site), "description": "Größe < 5 MB & rising", "labels": "bug,ui",
			"priority": "urgent",
		})
		if err != nil {
			return "", err
		}
		c.created[side], c.expected = t, append(c.expected, t)
	}
	return "a new ticket of each side has one copy on the other", c.converge(ctx)
}

func (c *pairCheck) editConcurrently(ctx context.Context) (string, error) {
	if err := c.edit(c.created[0], [2]fieldMap{{"title": "Renamed at acme", "priority": "low"}, {"description": "Described at globex"}}); err != nil {
		return "", err
	}
	err := c.editAndConverge(ctx, c.created[1], [2]fieldMap{{"description": ""}, {"title": "Renamed at globex"}})
	return "both sides edited different fields of a ticket at once, and all edits survived", err
}

func (c *pairCheck) changeStatus(ctx context.Context) (string, error) {
	// Each side starts one ticket, which the other closes and the first reopens.
	for turn, status := range []string{"in_progress", "done", "open"} {
		for i, t := range c.created {
			var edits [2]fieldMap
			// Also change the title, which shows that the edit arrived even if the other system
			// maps the new status to open.
			edits[(i+turn)%2] = fieldMap{"status": status, "title": fmt.Sprintf("Ticket of %s, now %s", sites[i], status)}
			if err := c.edit(t, edits); err != nil {
				return "", err
			}
		}
		if err := c.converge(ctx); err != nil {
			return "", err
		}
	}
	return "tickets were started, closed, reopened and assigned from both sides", c.assign(ctx)
}

// assign gives the tickets to the only person who has an account at both companies. It starts them first,
// because some systems start a ticket when it is assigned or answered.
func (c *pairCheck) assign(ctx context.Context) error {
	starter := 0
	if terms := c.sides[0].terms; terms.Local("status", "in_progress") == terms.Local("status", "open") {
		starter = 1
	}
	for side, t := range c.created {
		var start, assign [2]fieldMap
		start[starter], assign[side] = fieldMap{"status": "in_progress"}, fieldMap{"assignee": simkit.Contractor.Email}
		for _, edits := range [][2]fieldMap{start, assign} {
			if err := c.editAndConverge(ctx, t, edits); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *pairCheck) changeLabels(ctx context.Context) (string, error) {
	for _, s := range c.sides {
		if !s.binds("labels") {
			return fmt.Sprintf("%s has no labels", s), errSkipped
		}
	}
	t := c.created[0]
	if err := c.edit(t, [2]fieldMap{{"labels": "bug,good first issue"}, {"labels": "bug,ui,help wanted"}}); err != nil {
		return "", err
	}
	// Some systems allow no space in a label. It is then shared in the spelling of the side that added it.
	t.fields["labels"] = "bug," + c.sides[0].terms.Local("labels", "good first issue") + "," + c.sides[1].terms.Local("labels", "help wanted")
	return "two concurrent additions and a removal were merged", c.converge(ctx)
}

func (c *pairCheck) addComments(ctx context.Context) (string, error) {
	for _, t := range c.created {
		for side, site := range sites {
			if err := c.comment(side, t, "Written at "+string(site)); err != nil {
				return "", err
			}
		}
	}
	return "comments of each side appear once on the other, with a byline", c.converge(ctx)
}

// ticketAt returns one side's copy of a ticket.
func (c *pairCheck) ticketAt(side int, t *expectedTicket) (found simkit.Ticket) {
	c.sides[side].server.Use(func(tracker simkit.Tracker) {
		all := tracker.Tickets()
		if i := slices.IndexFunc(all, func(s simkit.Ticket) bool { return s.Key == t.keys[side] }); i >= 0 {
			found = all[i]
		}
	})
	return found
}

func (c *pairCheck) addInternalComments(ctx context.Context) (string, error) {
	t, added := c.created[0], 0
	for side, s := range c.sides {
		var err error
		s.server.Use(func(tracker simkit.Tracker) {
			if notes, ok := tracker.(simkit.NoteTaker); ok {
				added++
				err = notes.Note(t.keys[side], "Only for "+s.Site)
			}
		})
		if err != nil {
			return "", err
		}
		// Once this later comment has arrived, the agent has also seen the internal one.
		if err := c.comment(side, t, "For everyone, from "+s.Site); err != nil {
			return "", err
		}
	}
	if err := c.converge(ctx); err != nil {
		return "", err
	}
	if added == 0 {
		return "neither system has internal comments", errSkipped
	}
	for side, s := range c.sides {
		for _, comment := range c.ticketAt(1-side, t).Comments {
			if strings.Contains(comment.Text, "Only for "+s.Site) {
				return "", fmt.Errorf("an internal comment of %s was copied", s)
			}
		}
	}
	return fmt.Sprintf("%d of 2 systems have internal comments, and none was copied", added), nil
}

// checkLinks waits until each system that can do so privately shows the partner's numbers.
func (c *pairCheck) checkLinks(ctx context.Context) (string, error) {
	capable := 0
	for side, s := range c.sides {
		object := c.agents[side].Initial.Config.Systems[0].Object
		_, native := object.(connectors.Linker)
		if !native && !object.Capabilities().Collections[connectors.Comments].Internal {
			continue
		}
		capable++
		for _, t := range c.expected {
			number := strings.TrimPrefix(c.ticketAt(1-side, t).Number, "#")
			err := await(ctx, func() error {
				own := c.ticketAt(side, t)
				if slices.ContainsFunc(own.Links, func(l simkit.Link) bool { return strings.Contains(l.Title, number) }) ||
					slices.ContainsFunc(own.Comments, func(n simkit.Comment) bool { return n.Internal && strings.Contains(n.Text, number) }) {
					return nil
				}
				return fmt.Errorf("%s, ticket %s: the partner's number %s is not shown", s, own.Number, number)
			})
			if err != nil {
				return "", err
			}
		}
	}
	if capable == 0 {
		return "neither system has links or internal comments", errSkipped
	}
	return fmt.Sprintf("%d of 2 systems have links or internal comments, and show the partner's number on each ticket", capable), c.converge(ctx)
}

// awaitWebhooks waits until check accepts each connection that receives webhooks. It
// returns the result of a step, whose detail is format with the number of those connections.
func (c *pairCheck) awaitWebhooks(ctx context.Context, format string, check func(*company, *adminv1.WebhookStatus) error) (string, error) {
	n := 0
	err := await(ctx, func() error {
		statuses, err := c.statuses(ctx)
		if err != nil {
			return err
		}
		n = 0
		for side, status := range statuses {
			if hooks := status.Connections[0].Webhooks; hooks != nil {
				n++
				if err := check(c.sides[side], hooks); err != nil {
					return fmt.Errorf("%s: %w", c.sides[side], err)
				}
			}
		}
		return nil
	})
	if err == nil && n == 0 {
		return "neither system has an API for webhooks", errSkipped
	}
	return fmt.Sprintf(format, n), err
}

func (c *pairCheck) awaitRegistration(ctx context.Context) (string, error) {
	const detail = "%d of 2 systems have an API for webhooks, and an administrator or the agent created one"
	return c.awaitWebhooks(ctx, detail, func(s *company, hooks *adminv1.WebhookStatus) error {
		if !s.manualWebhook && (len(hooks.Registrations) == 0 || hooks.Registrations[0].State != adminv1.WebhookRegistration_STATE_REGISTERED) {
			return fmt.Errorf("the webhook is not registered: %+v", hooks.Registrations)
		}
		return nil
	})
}

func (c *pairCheck) awaitDeliveries(ctx context.Context) (string, error) {
	const detail = "%d agents received signed webhooks and rejected none"
	return c.awaitWebhooks(ctx, detail, func(_ *company, hooks *adminv1.WebhookStatus) error {
		if hooks.Accepted == 0 || hooks.LastRejection != nil {
			return fmt.Errorf("%d webhooks accepted, rejected: %v", hooks.Accepted, hooks.Rejected)
		}
		return nil
	})
}

// checkNoEcho counts writes, because the systems would look the same if an edit were written back to its origin.
func (c *pairCheck) checkNoEcho(ctx context.Context) (string, error) {
	for side, s := range c.sides {
		before := countCalls(c.sides, simkit.KindWrite)
		var edits [2]fieldMap
		edits[side] = fieldMap{"title": "Last edit at " + s.Site}
		if err := c.editAndConverge(ctx, c.created[0], edits); err != nil {
			return "", err
		}
		if after := countCalls(c.sides, simkit.KindWrite); after[side] != before[side] || after[1-side] != before[1-side]+1 {
			return "", fmt.Errorf("an edit at %s changed the counts of writes from %v to %v", s, before, after)
		}
	}
	return "an edit causes one write at the other side, and none at its own", nil
}

func (c *pairCheck) checkQuiet(ctx context.Context) (string, error) {
	return checkQuiet(ctx, c.sides, c.converge)
}

// checkQuiet checks that the agents keep polling but write nothing while nobody edits.
func checkQuiet(ctx context.Context, sides [2]*company, converge func(context.Context) error) (string, error) {
	before := countCalls(sides, simkit.KindWrite)
	if !retry.Sleep(ctx, quietPeriod) {
		return "", ctx.Err()
	}
	if err := converge(ctx); err != nil {
		return "", err
	}
	if after := countCalls(sides, simkit.KindWrite); after != before {
		return "", fmt.Errorf("writes while idle: the counts grew from %v to %v", before, after)
	}
	return fmt.Sprintf("no duplicates, no holds, and no write within %s after %d + %d writes", quietPeriod, before[0], before[1]), nil
}

// countCalls returns the number of API calls of one kind that each simulator received.
func countCalls(sides [2]*company, kind simkit.Kind) (n [2]int) {
	for side, s := range sides {
		n[side] = s.server.Counts().ByKind[kind]
	}
	return n
}
