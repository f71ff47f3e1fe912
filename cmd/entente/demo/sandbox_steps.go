package demo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// syncAccount is the name under which an agent writes to a sandbox.
const syncAccount = sandbox.Account

func steps() []step[*checker] {
	return []step[*checker]{
		{"backfill", (*checker).backfill},
		{"create", (*checker).create},
		{"edit different fields at once", (*checker).editDifferent},
		{"edit the same field at once", (*checker).editSame},
		{"comment", (*checker).comments},
		{"delete refused by the pact", (*checker).deleteRefused},
		{"value without a mapping", (*checker).unmapped},
		{"idle", (*checker).checkQuiet},
	}
}

// backfill checks that the initial tickets are on both sides.
func (c *checker) backfill(ctx context.Context) (string, error) {
	want := 2 * seedsPerSide
	err := c.waitUntil(ctx, func() string {
		for side, u := range c.users {
			if n := len(u.liveTickets()); n != want {
				return fmt.Sprintf("%s has %d tickets, want %d", c.demo.Sides[side].name, n, want)
			}
		}
		return c.systemDiff()
	})
	return fmt.Sprintf("%d tickets with fields and comments are equal on both sides", want), err
}

// create checks that a new ticket on either side is copied with all fields.
func (c *checker) create(ctx context.Context) (string, error) {
	out, err := c.createAndWait(ctx, 0, fieldMap{
		"title": "check: made at Acme", "description": "first line\nsecond line",
		"status": "In Progress", "priority": "High", "assignee": ben,
	})
	if err != nil {
		return "", err
	}
	if got := c.fieldsAt(out, 1); got["status"] != "in_progress" || got["priority"] != "high" || got["assignee"] != ben {
		return "", fmt.Errorf("the copy has unexpected values: %v", got)
	}
	back, err := c.createAndWait(ctx, 1, fieldMap{"subject": "check: made at Globex", "priority": "4", "status": "on-hold"})
	return fmt.Sprintf("tracker %s is desk %s, desk %s is tracker %s", out[0], out[1], back[1], back[0]), err
}

// editDifferent checks that concurrent edits of different fields both survive.
func (c *checker) editDifferent(ctx context.Context) (string, error) {
	p, err := c.createAndWait(ctx, 0, fieldMap{"title": "check: two fields"})
	if err != nil {
		return "", err
	}
	err = c.editBoth(ctx, p, [2]fieldMap{{"status": "Resolved"}, {"details": "as Globex found it"}})
	if err != nil {
		return "", err
	}
	err = c.waitUntil(ctx, func() string {
		for side := range c.users {
			if at := c.fieldsAt(p, side); at["status"] != "resolved" || at["description"] != "as Globex found it" {
				return fmt.Sprintf("%s shows %v", c.demo.Sides[side].name, at)
			}
		}
		return ""
	})
	return "status of Acme and description of Globex are on both sides", err
}

// sameFieldTries limits the attempts to provoke a conflict. There is none if one edit syncs before
// the other is made.
const sameFieldTries = 3

// editSame checks that concurrent edits of one field converge, and that the losing value is kept in
// a conflict.
func (c *checker) editSame(ctx context.Context) (string, error) {
	p, err := c.createAndWait(ctx, 0, fieldMap{"title": "check: one field"})
	if err != nil {
		return "", err
	}
	for try := range sameFieldTries {
		titles := [2]string{fmt.Sprintf("Acme says %d", try), fmt.Sprintf("Globex says %d", try)}
		err := c.editBoth(ctx, p, [2]fieldMap{{"title": titles[0]}, {"subject": titles[1]}})
		if err != nil {
			return "", err
		}
		if err := c.waitUntil(ctx, func() string { return c.fieldDiff(p) }); err != nil {
			return "", err
		}
		bounded, cancel := context.WithTimeout(ctx, stepTimeout/sameFieldTries/2)
		var winner string
		err = c.waitUntil(bounded, func() string {
			if problem := c.fieldDiff(p); problem != "" {
				return problem
			}
			winner = c.fieldsAt(p, 0)["title"]
			for side, title := range titles {
				if winner == title {
					return c.findConflict(ctx, titles[1-side])
				}
			}
			return fmt.Sprintf("both show %q, which is neither of the two edits", winner)
		})
		cancel()
		if err == nil {
			return fmt.Sprintf("both show %q; the other text is in an open conflict record", winner), nil
		}
		if problem := c.fieldDiff(p); problem != "" || ctx.Err() != nil {
			return "", err
		}
	}
	return "", errors.New("both sides are equal, but no conflict record keeps the other text")
}

// findConflict returns "" if the first agent has an open conflict with the given losing
// value, and a description of the problem otherwise.
func (c *checker) findConflict(ctx context.Context, losingValue string) string {
	open, err := c.demo.Sides[0].Admin().Conflicts(ctx, &adminv1.ListConflictsRequest{})
	if err != nil {
		return err.Error()
	}
	for _, conflict := range open {
		if conflict.Loser.GetValue().GetText() == losingValue {
			return ""
		}
	}
	return fmt.Sprintf("no open conflict record keeps %q", losingValue)
}

// comments checks that a public comment is copied once, with a byline, and that an internal one is
// not copied.
func (c *checker) comments(ctx context.Context) (string, error) {
	p, err := c.createAndWait(ctx, 1, fieldMap{"subject": "check: comments"})
	if err != nil {
		return "", err
	}
	for side, u := range c.users {
		name := c.demo.Sides[side].name
		err := errors.Join(
			u.comment(ctx, p[side], "internal at "+name, true),
			u.comment(ctx, p[side], "public at "+name, false))
		if err != nil {
			return "", err
		}
	}
	err = c.waitUntil(ctx, func() string {
		a, b := c.users[0].tickets[p[0]], c.users[1].tickets[p[1]]
		if problem := commentDiff(a, b); problem != "" {
			return problem
		}
		return commentDiff(b, a)
	})
	return "one public comment each way, with byline; the internal ones were not copied", err
}

// deleteRefused checks that a deletion that the pact does not allow opens a hold and leaves the
// other side's copy.
func (c *checker) deleteRefused(ctx context.Context) (string, error) {
	const title = "check: deleted at Acme"
	p, err := c.createAndWait(ctx, 0, fieldMap{"title": title})
	if err != nil {
		return "", err
	}
	c.deleted[title] = p
	if err := c.users[0].remove(ctx, p[0]); err != nil {
		return "", err
	}
	held, err := c.waitForHold(ctx, 0, p[0], "", "record.deleted_here")
	if err != nil {
		return "", err
	}
	// The last step checks again that Globex still has the ticket.
	return fmt.Sprintf("Globex keeps it; Acme's hold: %s", held.Message), c.waitUntil(ctx, c.systemDiff)
}

// unmapped checks that an unmapped value holds only its own field, and that the field syncs again
// once the value is corrected.
func (c *checker) unmapped(ctx context.Context) (string, error) {
	p, err := c.createAndWait(ctx, 0, fieldMap{"title": "check: unmapped", "priority": "Low"})
	if err != nil {
		return "", err
	}
	if err := c.users[0].edit(ctx, p[0], fieldMap{"priority": "Urgent", "status": "On Hold"}); err != nil {
		return "", err
	}
	held, err := c.waitForHold(ctx, 0, p[0], "priority", "value.unmapped")
	if err != nil {
		return "", err
	}
	err = c.waitUntil(ctx, func() string {
		if at := c.fieldsAt(p, 1); at["status"] != "on_hold" || at["priority"] != "low" {
			return fmt.Sprintf("Globex shows %v", at)
		}
		return ""
	})
	if err != nil {
		return "", err
	}
	if err := c.users[0].edit(ctx, p[0], fieldMap{"priority": "High"}); err != nil {
		return "", err
	}
	err = c.waitUntil(ctx, func() string {
		if holds, err := c.holds(ctx, 0, p[0]); err != nil || len(holds) > 0 {
			return fmt.Sprintf("%d holds, %v", len(holds), err)
		}
		return c.fieldDiff(p)
	})
	return fmt.Sprintf("the status synced while the priority was held (%s); the corrected priority synced too", held.Message), err
}

// checkQuiet checks that the systems are equal, that the agents write nothing while nobody edits,
// and that no earlier write was an echo.
func (c *checker) checkQuiet(ctx context.Context) (string, error) {
	if err := c.waitUntil(ctx, c.systemDiff); err != nil {
		return "", err
	}
	if err := c.waitIdle(ctx); err != nil {
		return "", err
	}
	before := c.writes()
	timer := time.NewTimer(quietPeriod)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case <-timer.C:
	}
	if after := c.writes(); after != before {
		return "", fmt.Errorf("writes while idle: %v became %v within %s", before, after, quietPeriod)
	}
	for _, s := range c.demo.Sides {
		if redundant := s.Sandbox.System().Counts().NoOps; len(redundant) > 0 {
			return "", fmt.Errorf("%d writes to %s changed nothing: echoes", total(redundant), s.name)
		}
	}
	if err := c.waitUntil(ctx, c.systemDiff); err != nil {
		return "", err
	}
	return fmt.Sprintf("no write within %s, no echo and no duplicate in %d + %d writes", quietPeriod, before[0], before[1]), nil
}

// waitIdle waits until both agents have no pending work.
func (c *checker) waitIdle(ctx context.Context) error {
	return await(ctx, func() error { return c.demo.checkIdle(ctx) })
}

// writes returns the number of writes that each system has received from its agent.
func (c *checker) writes() (n [2]int) {
	for i, s := range c.demo.Sides {
		n[i] = s.Sandbox.System().Counts().Writes()
	}
	return n
}

func total(m map[connectors.Key]int) (n int) {
	for _, k := range m {
		n += k
	}
	return n
}
