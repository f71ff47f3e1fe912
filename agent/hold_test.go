package agent

import (
	"context"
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
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// retry retries the items with a code, or only the named records of them.
func (a *runningAgent) retry(code string, records ...string) (*adminv1.ResolveInboxItemResponse, error) {
	return a.ResolveItems(a.t.Context(), code, &adminv1.ResolveInboxItemRequest{Action: admin.Retry, Records: records})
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
	wantCode(t, "record.merged")(a.retry("record.merged"))
	if !isHeld() {
		t.Fatal("the retry closed the hold")
	}
	if err := desk.Delete(connectors.Key(holds[0].Key)); err != nil {
		t.Fatal(err)
	}
	if resp, err := a.retry("record.merged"); err != nil || resp.Resolved != 1 || isHeld() {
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
	wantCode(t, "link.unreadable")(a.retry("link.unreadable"))
	if _, err := a.retry("link.unreadable", key); err != nil {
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
	list := func(all bool, want ...int) (items []*adminv1.InboxItem) {
		t.Helper()
		timed("list", func() (any, error) {
			resp, err := a.ListInbox(t.Context(), &adminv1.ListInboxRequest{All: all})
			items = lists.FilterBy(resp.GetItems(), (*adminv1.InboxItem).GetKind, adminv1.InboxItem_KIND_CHANGE)
			return resp, err
		})
		slices.SortFunc(items, func(a, b *adminv1.InboxItem) int { return int(a.Changes) - int(b.Changes) })
		if got := lists.Map(items, func(item *adminv1.InboxItem) int { return int(item.Changes) }); !slices.Equal(got, want) {
			t.Fatalf("the items have %v changes, want %v", got, want)
		}
		return items
	}
	resolve := func(req *adminv1.ResolveInboxItemRequest, want int) {
		t.Helper()
		timed(req.Action.String(), func() (any, error) {
			resp, err := a.ResolveInboxItem(t.Context(), req)
			if err == nil && int(resp.Resolved) != want {
				t.Errorf("%v resolved %d holds, want %d", req.Action, resp.Resolved, want)
			}
			return resp, err
		})
	}
	items := list(false, total/4, total/4*3)
	list(false, total/4, total/4*3)
	outgoing, incoming := items[0].Id, items[1].Id
	var page *adminv1.GetInboxItemResponse
	timed("page", func() (_ any, err error) {
		page, err = a.GetInboxItem(t.Context(), &adminv1.GetInboxItemRequest{Id: outgoing})
		return page, err
	})
	resolve(&adminv1.ResolveInboxItemRequest{Id: incoming, Action: admin.Acknowledge}, total/4*3)
	list(false, total/4)
	list(true, total/4, total/4*3)
	timed("status", func() (any, error) { return a.Status(t.Context()) })
	resolve(&adminv1.ResolveInboxItemRequest{Id: outgoing, Action: admin.Retry, Records: []string{page.Records[0].Id, page.Records[7].Id}}, 2)
	resolve(&adminv1.ResolveInboxItemRequest{Id: outgoing, Action: admin.Retry}, total/4-2)
	resolve(&adminv1.ResolveInboxItemRequest{Id: incoming, Action: admin.Retry, All: true}, total/4*3)
	list(true)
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

func TestSkipCoversOnlyWhatWasShown(t *testing.T) {
	a := start(t, newConfig(t, &hub{}, newDesk()))
	a.waitUntilIdle(0)
	open := func(name string, nowMillis int64) {
		h := model.Hold{
			System: "desk", Record: crdt.RecordID{name[0]}, Key: connectors.Key(name), Field: "title", Code: "value.unmapped", Outgoing: true,
			Value: "private " + name, Message: "no counterpart for private " + name,
		}
		if err := a.agent.store.Update(func(tx store.Tx) error { return waits.OpenHold(txn.New(tx, &model.Config{}, nowMillis), h) }); err != nil {
			t.Fatal(err)
		}
	}
	get := func(ctx context.Context, all bool) *adminv1.GetInboxItemResponse {
		t.Helper()
		items, err := a.FindItems(t.Context(), "value.unmapped", all)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := a.agent.Admin().GetInboxItem(ctx, &adminv1.GetInboxItemRequest{Id: items[0].Id, All: all, Offline: true})
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
	open("a", 2000)
	open("b", 1000)
	shown := get(t.Context(), false)
	if got := lists.Map(shown.Records, func(r *adminv1.InboxRecord) string { return r.Waiting.GetText() }); !slices.Equal(got, []string{"private b", "private a"}) {
		t.Errorf("the values are %q", got)
	}
	if viewed := get(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true}), false); strings.Contains(viewed.String(), "private") {
		t.Errorf("a viewer got the value of a record that is not shared: %v", viewed)
	}
	open("c", 2001)
	resp, err := a.ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{Id: shown.Item.Id, Action: admin.Skip, Revision: shown.Revision})
	if resp.GetResolved() != 2 {
		t.Errorf("got %v, %v; want the two changes that were shown", resp, err)
	}
	if left, all := get(t.Context(), false), get(t.Context(), true); len(left.Records) != 1 || len(all.Records) != 3 || all.Records[0].Decision != admin.Skip {
		t.Errorf("got %v, and with the skipped changes %v", left, all)
	}
}

// A rejected write is retried quietly at first, but no retry brings back a status that was deleted.
func TestDeletedStatusNeedsAPersonAtOnce(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", []byte(pactText+"  status: {type: enum, values: [open, done]}\n"))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	desk := newDesk()
	c := newConfig(t, &hub{document: p.Encode()}, desk)
	c.Pacts[0] = p
	c.Systems[0].Binding = loadBinding(t, bindingText+"  status: {field: status, unmapped: hold, map: {open: open, done: done}}\n", p)
	key := desk.Create("ana", map[string]value.Value{"title": value.Text("printer"), "status": value.Text("done")}, time.Time{})
	a := start(t, c)
	a.waitUntilIdle(1)
	for want, statuses := range [][]string{{"open", "done"}, {"open"}} {
		const message = "it was refused"
		a.agent.systems.Running["desk"].Schema.Store(&connectors.Schema{Fields: []connectors.FieldSchema{{Name: "status", Kind: connectors.FieldEnum, Values: statuses}}})
		err := a.agent.store.Update(func(tx store.Tx) error {
			record, _, err := shadow.ByKey(tx, "desk", key)
			if err != nil {
				return err
			}
			r, _, err := txn.Desired(tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: record, Field: "status"})
			if err != nil {
				return err
			}
			cfg := &model.Config{
				Pacts: map[crdt.Pact]*pact.Pact{p.Name: p}, Systems: map[string]model.System{"desk": {Binding: c.Systems[0].Binding, RefusalGrace: time.Hour}},
			}
			h := model.Hold{System: "desk", Record: record, Key: key, Field: "status", Code: model.CodeInvalid, Message: message, Version: r.Op.ID()}
			return waits.Refuse(txn.New(tx, cfg, time.Now().UnixMilli()), h, model.RefusalCause{Parent: record, Subject: "status"})
		})
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "the inbox for "+strings.Join(statuses, ", "), func() bool {
			resp, err := a.ListInbox(t.Context(), &adminv1.ListInboxRequest{})
			return err == nil && len(lists.FilterBy(resp.Items, (*adminv1.InboxItem).GetKind, adminv1.InboxItem_KIND_CHANGE)) == want
		})
		a.waitFor("a status that agrees with the inbox", func(s *adminv1.AgentStatus) bool {
			return problem.NeedsAction(s.Problems) == (want > 0) && int(s.Systems[0].Delayed) == 1-want
		})
		if holds, err := a.Holds(t.Context(), nil); err != nil || len(holds) != 1 || holds[0].Quiet != (want == 0) {
			t.Errorf("%s: holds = %v, %v", message, holds, err)
		}
	}
}
