//go:build servers

package provider

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

// ticket is a customer's expected copy of an issue.
type ticket struct {
	title, status string
	comments      []string
}

// scenario edits issues in Jira and tracks each customer's expected copies.
type scenario struct {
	*fixture
	issues map[*customer][]connectors.Key
	copies map[*customer]map[connectors.Key]*ticket
	// allowed lists all texts that a customer may have received at any time.
	allowed map[*customer][]string
}

func TestTwentyCustomers(t *testing.T) {
	s := &scenario{start(t), map[*customer][]connectors.Key{}, map[*customer]map[connectors.Key]*ticket{}, map[*customer][]string{}}
	s.write(connectors.Write{Kind: connectors.WriteCreate, Fields: values{"summary": value.Text("the provider's own issue")}})
	for _, c := range s.customers {
		s.copies[c] = map[connectors.Key]*ticket{}
		s.create(c, "outage at "+c.name)
		s.create(c, "invoice of "+c.name)
	}
	s.await("create", s.checkCopies)

	for _, c := range s.customers {
		key := s.issues[c][0]
		s.edit(c, key, "outage at "+c.name+", fixed", values{"status": value.Text("Done")})
		s.copies[c][key].status = "done"
		s.sim.Use(func(t simkit.Tracker) { s.check(t.(simkit.NoteTaker).Note(key, "internal remark about "+c.name)) })
		s.comment(c, key, "reply to "+c.name)
	}
	s.await("edit and comment", s.checkCopies)

	// Customers 0, 4, 8 and 12 are selected by match and the others by JQL.
	for _, pair := range [][2]int{{1, 2}, {3, 4}, {8, 9}, {12, 0}} {
		s.move(s.customers[pair[0]], s.customers[pair[1]])
	}
	s.await("move", func() error { return errors.Join(s.checkCopies(), s.checkHolds()) })

	inJira := s.jiraTickets()
	s.editAtCustomer(s.customers[5])
	s.editAtCustomer(s.customers[16])

	// These comments arrive after any earlier change that could leak.
	for _, c := range s.customers {
		s.comment(c, s.issues[c][0], "last reply to "+c.name)
	}
	s.await("last comments", func() error { return errors.Join(s.checkCopies(), s.checkIdle()) })
	s.checkNothingFlowedBack(inJira)

	c := s.customers[5]
	s.edit(c, s.issues[c][0], "the provider's title for "+c.name, values{})
	s.await("the provider's edit after the customer's", s.checkCopies)
	s.checkNoLeaks()
	s.check(s.checkHolds())
	s.checkSharedQuota()
}

func (s *scenario) write(w connectors.Write) connectors.Key {
	s.Helper()
	var result connectors.WriteResult
	s.await("write to Jira", func() error {
		// All accounts share the simulator's burst limits.
		if result = connectors.WriteOne(s.ctx, s.engineer, w); connectors.ClassOf(result.Err) == connectors.ClassThrottled {
			return result.Err
		}
		return nil
	})
	s.check(result.Err)
	return result.Key
}

func (c *customer) component() value.Value { return connectors.SetOf([]string{c.name}) }

func (s *scenario) create(c *customer, title string) {
	key := s.write(connectors.Write{Kind: connectors.WriteCreate, Fields: values{"summary": value.Text(title), "components": c.component()}})
	s.issues[c], s.allowed[c] = append(s.issues[c], key), append(s.allowed[c], title)
	s.copies[c][key] = &ticket{title: title, status: "open"}
}

// edit changes the title of a customer's issue, together with other fields.
func (s *scenario) edit(c *customer, key connectors.Key, title string, fields values) {
	fields["summary"] = value.Text(title)
	s.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields})
	s.copies[c][key].title, s.allowed[c] = title, append(s.allowed[c], title)
}

func (s *scenario) comment(c *customer, key connectors.Key, text string) {
	s.sim.Use(func(t simkit.Tracker) { s.check(t.Comment(key, text)) })
	s.copies[c][key].comments, s.allowed[c] = append(s.copies[c][key].comments, text), append(s.allowed[c], text)
}

// move gives a customer's second issue to another customer, with a new title in the same
// edit. The first customer keeps the old copy and gets nothing further.
func (s *scenario) move(from, to *customer) {
	key := s.issues[from][1]
	s.copies[to][key] = &ticket{status: "open"}
	s.edit(to, key, "moved to "+to.name, values{"components": to.component()})
	s.comment(to, key, "welcome, "+to.name)
	// A webhook notifies all bindings of the project about the issue.
	s.check(s.provider.Hint("jira", []connectors.Hint{{Partition: jirasim.Project, Key: key}}))
}

// editAtCustomer edits a copy, comments on it and creates a ticket, and waits until the
// customer's agent has read both records. The edit stays in the customer's system.
func (s *scenario) editAtCustomer(c *customer) {
	const text = "written by the customer"
	s.allowed[c] = append(s.allowed[c], text)
	records, copied := c.records(), s.copies[c][s.issues[c][0]]
	key := records[slices.IndexFunc(records, func(r connectors.Record) bool { return r.Fields["title"].AsText() == copied.title })].Key
	copied.title = text
	c.system.ResetCounts()
	_, err := c.system.AddComment(customerUser, key, text, false, time.Time{})
	s.check(err)
	c.system.Create(customerUser, values{"title": value.Text(text)}, time.Time{})
	s.check(c.system.Edit(customerUser, key, values{"title": value.Text(text)}, time.Time{}))
	s.await("edit at a customer", func() error {
		if n := c.system.Counts().Calls[memory.CallRead]; n < 2 {
			return fmt.Errorf("the agent has read %d records", n)
		}
		return s.checkIdle()
	})
}

const customerUser = "user@customer.example"

// records returns the records that the agent created in a customer's system.
func (c *customer) records() (records []connectors.Record) {
	for _, key := range c.system.Keys() {
		if rec, ok := c.system.Get(key); ok && rec.CreatedBy.Ref() != customerUser {
			records = append(records, rec)
		}
	}
	return records
}

// checkCopies returns an error unless each customer has exactly the expected tickets.
func (s *scenario) checkCopies() error {
	for _, c := range s.customers {
		var got, want []ticket
		for _, rec := range c.records() {
			t := ticket{title: rec.Fields["title"].AsText(), status: rec.Fields["status"].AsText()}
			for _, e := range rec.Comments() {
				// The agent's notes to the customer's own users are internal.
				if !e.Internal && e.Author.Ref() != customerUser {
					t.comments = append(t.comments, rig.WithoutByline(e.Body))
				}
			}
			got = append(got, t)
		}
		for _, t := range s.copies[c] {
			want = append(want, *t)
		}
		byTitle := func(a, b ticket) int { return strings.Compare(a.title, b.title) }
		slices.SortFunc(got, byTitle)
		if slices.SortFunc(want, byTitle); !reflect.DeepEqual(got, want) {
			return fmt.Errorf("%s has %q, want %q", c.name, got, want)
		}
	}
	return nil
}

// checkHolds expects a hold for each issue that left a JQL scope, because that is indistinguishable
// from an issue hidden from the account. An issue that leaves a match is detached instead.
func (s *scenario) checkHolds() error {
	holds, err := s.provider.Admin().Holds(context.Background(), nil)
	s.check(err)
	var got []string
	for _, h := range holds {
		got = append(got, fmt.Sprint(h.System, " ", h.Code))
	}
	slices.Sort(got)
	if want := []string{"customer-01 record.not_found", "customer-03 record.not_found"}; !slices.Equal(got, want) {
		return fmt.Errorf("the provider has the holds %q, want %q", got, want)
	}
	return nil
}

// checkNoLeaks searches the customers' title histories and comments for other parties' texts.
func (s *scenario) checkNoLeaks() {
	for _, c := range s.customers {
		for _, rec := range c.records() {
			for _, change := range rec.History {
				for _, v := range []value.Value{change.Old, change.New} {
					if change.Field == "title" && !v.IsNull() && !slices.Contains(s.allowed[c], v.AsText()) {
						s.Errorf("%s once had the title %s", c.name, v)
					}
				}
			}
			for _, e := range rec.Comments() {
				namesOther := func(other *customer) bool { return other != c && strings.Contains(e.Body, other.name) }
				if strings.Contains(e.Body, "internal remark") || slices.ContainsFunc(s.customers, namesOther) {
					s.Errorf("%s has the comment %q", c.name, e.Body)
				}
			}
		}
	}
}

func (s *scenario) jiraTickets() (tickets []simkit.Ticket) {
	s.sim.Use(func(t simkit.Tracker) { tickets = t.Tickets() })
	return tickets
}

func (s *scenario) checkNothingFlowedBack(before []simkit.Ticket) {
	after := s.jiraTickets()
	if len(after) != len(before) {
		s.Fatalf("Jira has %d issues, want %d", len(after), len(before))
	}
	for i, t := range after {
		if !reflect.DeepEqual(t.Fields, before[i].Fields) {
			s.Errorf("%s changed from %v to %v", t.Number, before[i].Fields, t.Fields)
		}
		for _, comment := range t.Comments {
			if comment.Author != "Alice Archer" {
				s.Errorf("%s has the comment %+v", t.Number, comment)
			}
		}
	}
}

// checkSharedQuota verifies that the agent tracks one quota, which covers the calls of
// all 20 bindings.
func (s *scenario) checkSharedQuota() {
	var window time.Time
	var charged int64
	s.await("quota", func() error {
		if now := quotaWindow(); !now.Equal(window) {
			s.mu.Lock()
			window, charged = now, s.charged[now]
			s.mu.Unlock()
		}
		status, err := s.provider.Admin().Status(context.Background())
		s.check(err)
		if len(status.Connections) != 1 || len(status.Systems) != customerCount {
			s.Fatalf("the provider has %d connections and %d systems", len(status.Connections), len(status.Systems))
		}
		if q := status.Connections[0].Quota; q == nil || q.Limit != hourlyQuota || q.Limit-q.Remaining < charged {
			return fmt.Errorf("the agent reports the quota %+v, but Jira has charged %d calls", q, charged)
		}
		return nil
	})
	// The bindings also share the connection's cache.
	if n := s.sim.Counts().ByPattern["GET /rest/api/3/myself"]; n >= customerCount {
		s.Errorf("the agent's own account was read %d times", n)
	}
	s.Logf("%d calls by the agent; all calls by endpoint: %v", charged, s.sim.Counts().ByPattern)
}
