package agents

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/bench/e2e/pair"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Kind is a kind of violation.
type Kind string

// Kinds of violations.
const (
	Duplicate Kind = "duplicate"
	Loss      Kind = "loss"
	Differs   Kind = "difference"
	Restless  Kind = "restless"
)

// Violation is one thing that is not as people left it.
type Violation struct {
	Kind Kind
	What string
}

// census is what stands in both systems, and what the agents report besides.
type census struct {
	sides    map[string][]pair.Ticket // by site
	reported map[string]bool          // marks that a conflict record keeps
	held     map[heldAt]bool
}

func sites() []string { return []string{pair.Acme, pair.Globex} }

// heldAt is a field of the pact that waits for a person.
type heldAt struct{ site, key, field string }

// take counts everything, and looks closely at the records that closely picks.
func take(ctx context.Context, p *pair.Pair, closely func(title string) bool) (*census, error) {
	c := &census{sides: map[string][]pair.Ticket{}, reported: map[string]bool{}, held: map[heldAt]bool{}}
	for _, site := range sites() {
		list := p.Issues
		if site == pair.Globex {
			list = p.Tickets
		}
		all, err := list(ctx, false)
		if err != nil {
			return nil, err
		}
		for i := range all {
			if closely(all[i].Title) {
				if err := p.Look(ctx, site, &all[i]); err != nil {
					return nil, err
				}
			}
		}
		c.sides[site] = all
		conflicts, err := p.Agent(site).Conflicts(ctx, &adminv1.ListConflictsRequest{IncludeResolved: true})
		if err != nil {
			return nil, err
		}
		for _, lost := range conflicts {
			if lost.Loser.Value != nil {
				c.reported[marked.FindString(lost.Loser.Value.Text)] = true
			}
		}
		holds, err := p.Agent(site).Holds(ctx, nil)
		if err != nil {
			return nil, err
		}
		for _, h := range holds {
			c.held[heldAt{site, h.Key, h.Field}] = true
		}
	}
	return c, nil
}

// judge holds what stands against what people did. Comments and edits are asked
// only of the records that closely picks.
func (b *book) judge(c *census, closely func(title string) bool) []Violation {
	var out []Violation
	say := func(k Kind, format string, args ...any) {
		out = append(out, Violation{k, fmt.Sprintf(format, args...)})
	}
	for _, site := range sites() {
		count := map[string]int{}
		for _, t := range c.sides[site] {
			count[t.Title]++
		}
		for _, r := range b.records {
			switch n := count[r.title]; {
			case n == 0:
				say(Loss, "%s has no %q", site, r.title)
			case n > 1:
				say(Duplicate, "%s has %q %d times", site, r.title, n)
			}
			delete(count, r.title)
		}
		for title, n := range count {
			say(Duplicate, "%s has %d %q, which nobody made", site, n, title)
		}
	}
	if len(out) > 0 {
		return out // the rest would say the same again
	}
	for _, m := range b.comments {
		if !closely(m.title) {
			continue
		}
		for _, site := range sites() {
			want, n := 1, mentions(c.sides[site], m)
			if m.internal && site != m.site {
				want = 0
			}
			switch {
			case n < want:
				say(Loss, "comment %s of %s is not at %s", m.mark, m.site, site)
			case n > want:
				say(Duplicate, "comment %s of %s (internal %v) is %d times at %s", m.mark, m.site, m.internal, n, site)
			}
		}
	}
	kept := c.kept(closely)
	for _, e := range b.edits {
		if closely(e.title) && !kept[e.mark] {
			say(Loss, "edit %s of %q at %s is neither there nor seen nor reported", e.mark, e.title, e.site)
		}
	}
	if d := pair.Difference(c.free(pair.Acme), c.free(pair.Globex)); d != "" {
		say(Differs, "%s", d)
	}
	return out
}

// mentions counts a comment in a side's records.
func mentions(side []pair.Ticket, c comment) (n int) {
	for _, t := range side {
		for _, body := range slices.Concat(t.Comments, t.Internal) {
			n += strings.Count(body, c.mark)
		}
	}
	return n
}

// kept returns the marks of the edits that are there, are reported, or were
// before the eyes of somebody whose own edit is kept.
func (c *census) kept(closely func(title string) bool) map[string]bool {
	out := map[string]bool{}
	for mark := range c.reported {
		out[mark] = true
	}
	var replaced []pair.Replaced
	for _, side := range c.sides {
		for _, t := range side {
			out[marked.FindString(t.Description)] = true
			if closely(t.Title) {
				replaced = append(replaced, t.Replaced...)
			}
		}
	}
	for more := true; more; {
		more = false
		for _, r := range replaced {
			seen := marked.FindString(r.Old)
			if out[marked.FindString(r.New)] && !out[seen] {
				out[seen], more = true, true
			}
		}
	}
	return out
}

// free is a side without the fields that are held at either site.
func (c *census) free(site string) []pair.Ticket {
	held := map[string]map[string]bool{} // by title, field
	for _, at := range sites() {
		for _, t := range c.sides[at] {
			for _, field := range []string{"description", "status", "priority"} {
				if c.held[heldAt{at, t.Key, field}] {
					if held[t.Title] == nil {
						held[t.Title] = map[string]bool{}
					}
					held[t.Title][field] = true
				}
			}
		}
	}
	out := slices.Clone(c.sides[site])
	for i := range out {
		t := &out[i]
		for field, v := range map[string]*string{"description": &t.Description, "status": &t.Status, "priority": &t.Priority} {
			if held[t.Title][field] {
				*v = ""
			}
		}
	}
	return out
}
