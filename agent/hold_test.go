package agent

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func retryHolds(filter *adminv1.HoldFilter) *adminv1.ResolveHoldsRequest {
	return &adminv1.ResolveHoldsRequest{Action: adminv1.HoldAction_HOLD_ACTION_RETRY, Filter: filter}
}

func TestHoldsAreFoundByNumber(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		match  string
		linked uint32
	}{
		"linked record":   {"", 1},
		"unlinked record": {"match: int(it.title) > 0\n", 0}, // the title is not an integer
	} {
		t.Run(name, func(t *testing.T) {
			desk := newDesk()
			c := newConfig(t, &hub{}, desk)
			c.Systems[0].Binding = loadBinding(t, bindingText+test.match, c.Pacts[0])
			desk.Create("ana", titled(strings.Repeat("x", 256)), time.Time{}) // too long for the pact
			a := start(t, c)
			a.waitFor("a hold", func(s *adminv1.AgentStatus) bool { return s.Holds == 1 && s.Systems[0].Linked == test.linked })
			for _, name := range []string{"1", "T-1", "t-1", "desk:T-1"} {
				holds, err := a.Holds(t.Context(), &adminv1.HoldFilter{Record: name})
				if err != nil || len(holds) != 1 || admin.RecordName(holds[0]) != "T-1" {
					t.Errorf("holds of %s = %v, %v; want one of T-1", name, holds, err)
				}
			}
		})
	}
}

// A retry must not close the hold of a merged record that still exists, because no read
// would open it again.
func TestRetryKeepsHoldOfMergedRecord(t *testing.T) {
	desk := newDesk()
	a := startWithDuplicates(t, desk)
	a.applyLink(&adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_MERGE, Record: "1", Other: "2"})
	var holds []*adminv1.Hold
	isHeld := func() bool {
		var err error
		if holds, err = a.Holds(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		return len(holds) > 0
	}
	eventually(t, "the hold of the merge source", isHeld)
	wantCode(t, "record.merged")(a.ResolveHolds(t.Context(), retryHolds(nil)))
	if !isHeld() {
		t.Fatal("the retry closed the hold")
	}
	if err := desk.Delete(connectors.Key(holds[0].Key)); err != nil {
		t.Fatal(err)
	}
	if resp, err := a.ResolveHolds(t.Context(), retryHolds(nil)); err != nil || resp.Resolved != 1 || isHeld() {
		t.Errorf("retry after the delete = %v, %v; holds = %v", resp, err, holds)
	}
}

func TestRetryOfUnreadableLinksNeedsRecord(t *testing.T) {
	desk := newDesk()
	c := newConfig(t, &hub{}, desk)
	key := string(desk.Create("ana", titled("printer"), time.Time{}))
	a := start(t, c)
	a.waitUntilIdle(1)
	a.stop()
	c.Dir = t.TempDir() // a new store without the recovery key
	a = start(t, c)
	unreadable := &adminv1.HoldFilter{Code: "link.unreadable"}
	eventually(t, "the record's hold", func() bool {
		holds, err := a.Holds(t.Context(), unreadable)
		return err == nil && slices.ContainsFunc(holds, func(h *adminv1.Hold) bool { return h.Key == key })
	})
	wantCode(t, "link.unreadable")(a.ResolveHolds(t.Context(), retryHolds(unreadable)))
	if _, err := a.ResolveHolds(t.Context(), retryHolds(&adminv1.HoldFilter{Record: key})); err != nil {
		t.Errorf("retry of one record: %v", err)
	}
}

// The default is more than a page, and more than a batch of resolutions.
var manyHolds = flag.Int("holds", 1200, "the number of holds in TestManyHolds, a multiple of 200")

// With -v, the log has the time of each call.
func TestManyHolds(t *testing.T) {
	t.Parallel()
	total := *manyHolds
	a := start(t, newConfig(t, &hub{}, newDesk()))
	a.waitUntilIdle(0)
	for from := 0; from < total; from += 200 {
		err := a.agent.store.Update(func(tx store.Tx) (err error) {
			step := txn.New(tx, &model.Config{}, 1000)
			for i := from; i < from+200 && err == nil; i++ {
				err = waits.OpenHold(step, model.Hold{
					System: "desk", Record: crdt.RecordID{1, byte(i >> 8), byte(i)}, Field: "title", Code: "system.invalid", Outgoing: i%4 == 0,
				})
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	timed := func(name string, call func() (any, error)) {
		t.Helper()
		began := time.Now()
		if _, err := call(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		t.Log(name, time.Since(began))
	}
	resolve := func(action adminv1.HoldAction, filter *adminv1.HoldFilter, want int) {
		t.Helper()
		timed(action.String(), func() (any, error) {
			resp, err := a.ResolveAllHolds(t.Context(), &adminv1.ResolveHoldsRequest{Action: action, Filter: filter})
			if err == nil && int(resp.Resolved) != want {
				t.Errorf("%v resolved %d holds, want %d", action, resp.Resolved, want)
			}
			return resp, err
		})
	}
	resolve(adminv1.HoldAction_HOLD_ACTION_ACK, &adminv1.HoldFilter{Outgoing: new(false)}, total/4*3)
	timed("groups", func() (any, error) {
		groups, err := a.HoldGroups(t.Context())
		if len(groups) != 2 || int(groups[0].Resolved) != total/4*3 || int(groups[1].Waiting) != total/4 || len(groups[1].Actions) != 3 {
			t.Errorf("groups = %v", groups)
		}
		return groups, err
	})
	timed("brakes", func() (any, error) { return a.Brakes(t.Context()) })
	timed("status", func() (any, error) { return a.Status(t.Context()) })
	var page *adminv1.ListHoldsResponse
	timed("page", func() (_ any, err error) {
		page, err = a.ListHolds(t.Context(), &adminv1.ListHoldsRequest{Filter: &adminv1.HoldFilter{Outgoing: new(true)}})
		return page, err
	})
	resolve(adminv1.HoldAction_HOLD_ACTION_RETRY, &adminv1.HoldFilter{Ids: []string{page.Holds[0].Id, page.Holds[7].Id}}, 2)
	resolve(adminv1.HoldAction_HOLD_ACTION_RETRY, nil, total-2)
}

func TestSearchPeople(t *testing.T) {
	desk := newDesk()
	c := newConfig(t, &hub{}, desk)
	p, findings := pactfile.Load("pact.yaml", []byte(pactText+"  assignee: {type: person, share: [email]}\n"))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	c.Pacts[0] = p
	c.Systems[0].Binding = loadBinding(t, bindingText+"  assignee: {field: assignee, match_by: email}\n", c.Pacts[0])
	for _, user := range []string{"bo@acme.example", "ana@acme.example", "ana@acme.example"} {
		desk.Create("ana", map[string]value.Value{"title": value.Text("printer"), "assignee": value.Text(user)}, time.Time{})
	}
	a := start(t, c)
	for query, want := range map[string]int{"": 2, " ANA": 1, "cy": 0} {
		if resp, err := a.SearchPeople(t.Context(), &adminv1.SearchPeopleRequest{System: "desk", Query: query}); err != nil || len(resp.Users) != want {
			t.Errorf("search for %q = %v, %v; want %d users", query, resp, err, want)
		}
	}
}
