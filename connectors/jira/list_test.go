package jira

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/jirasimtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestChangesWithLaggingSearch(t *testing.T) {
	onBoth(t, 4*time.Minute, func(s *site) {
		var cursor connectors.Cursor
		first, second := s.create(s.alice, nil), s.create(s.alice, nil)
		s.changes(s.sync, &cursor) // a first load from Data Center also reads metadata
		// The polls cross the start of daylight saving time in the account's zone.
		poll := func(minutes int) (items []connectors.Item) {
			for range minutes {
				s.advance(time.Minute)
				s.wantCalls(1, "a poll", func() { items = append(items, s.changes(s.sync, &cursor)...) })
			}
			return items
		}
		s.wantKeys(poll(10), first, second)
		s.advance(78 * time.Minute)
		s.set(s.alice, second, "summary", value.Text("renamed"))
		s.wantKeys(poll(3), first, second) // the pass that looks back, with their old revisions
		s.sync = s.open(opsScope)
		items := poll(10)
		s.wantKeys(items, second)
		if len(items) == 1 && (items[0].Revision != s.read(s.sync, second).Revision || items[0].Provisional) {
			s.Errorf("the item %+v would cause needless reads", items[0])
		}
		if strings.Contains(string(cursor), string(second)) {
			s.Errorf("the cursor still holds an issue that left the overlap: %s", cursor)
		}
	})
}

func TestWholeSecondRevisionIsProvisional(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		s.advance(750 * time.Millisecond)
		var cursor connectors.Cursor
		key := s.create(s.alice, nil)
		if items := s.changes(s.sync, &cursor); len(items) != 1 || items[0].Provisional == s.cloud {
			s.Fatalf("listed %+v", items)
		}
		s.advance(3 * time.Second)
		if !s.cloud {
			s.wantKeys(s.changes(s.sync, &cursor), key) // it may have changed again in that second
		}
		s.wantKeys(s.changes(s.sync, &cursor))
	})
}

func TestScanWhileListedIssuesAreDeleted(t *testing.T) {
	for _, victim := range []int{0, 1} { // 1 is the issue after which the next page starts
		onBoth(t, 0, func(s *site) {
			var keys []connectors.Key
			for range 7 {
				keys = append(keys, s.create(s.alice, nil))
			}
			var items []connectors.Item
			for q := (connectors.Query{Limit: 2}); ; {
				page, err := s.sync.Scan(s.Context(), q)
				check(s.T, err)
				if items, q.Cursor = append(items, page.Items...), page.Next; !page.More {
					break
				}
				check(s.T, s.alice.deleteIssue(s.Context(), string(page.Items[min(victim, len(page.Items)-1)].Key)))
			}
			s.wantKeys(items, keys...)
		})
	}
}

func TestScope(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		// The OR must not widen the scope to other projects.
		o := s.open(Scope{Project: "ops", JQL: "labels = shared OR labels = public"})
		inside, left := s.create(s.alice, values{"labels": set("shared")}), s.create(s.alice, values{"labels": set("shared")})
		support := s.openAsAlice(supportScope)
		owners := map[connectors.Key]*object{
			left: s.alice, s.create(s.alice, nil): s.alice, s.create(support, values{"labels": set("public")}): support,
		}
		s.read(o, left)
		s.set(s.alice, left, "labels", value.Null())
		s.wantKeys(s.changes(o, new(connectors.Cursor)), inside)

		for key, owner := range owners {
			file := connectors.EntryInput{Name: "a.txt", Bytes: 1, Content: strings.NewReader("a")}
			attach := connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments, Entry: file}
			file.Key = s.write(owner, attach).Entry
			comment := s.comment(key, "text", false)
			comment.Entry.Key = s.write(owner, comment).Entry
			before := s.read(owner, key)

			_, err := connectors.ReadOne(s.Context(), o, key, connectors.Selection{})
			wantError(s.T, err, connectors.ClassNotFound, "")
			for _, via := range []connectors.Key{key, inside} {
				_, err = o.Download(s.Context(), via, file.Key)
				wantError(s.T, err, connectors.ClassNotFound, "")
			}
			s.write(o, connectors.Write{Kind: connectors.WriteDeleteEntry, Key: inside, Collection: connectors.Attachments, Entry: file})
			for _, w := range []connectors.Write{
				update(key, values{"summary": value.Text("touched")}), update(key, values{"status": value.Text("In Progress")}),
				update(connectors.Key(before.Number), values{"summary": value.Text("touched")}), comment, attach,
				{Kind: connectors.WriteUpdateEntry, Key: key, Collection: connectors.Comments, Entry: comment.Entry},
				{Kind: connectors.WriteDeleteEntry, Key: key, Collection: connectors.Comments, Entry: comment.Entry},
				{Kind: connectors.WriteDeleteEntry, Key: key, Collection: connectors.Attachments, Entry: file},
				{Kind: connectors.WriteDelete, Key: key},
			} {
				wantError(s.T, s.try(o, w), connectors.ClassNotFound, "")
			}
			if after := s.read(owner, key); after.Revision != before.Revision || len(after.Children[connectors.Attachments]) != 1 {
				s.Errorf("issue %s changed", before.Number)
			}
		}
	})
}

func TestChangeThatIsIndexedAfterSearchLag(t *testing.T) {
	onBoth(t, 50*time.Minute, func(s *site) {
		var cursor connectors.Cursor
		s.changes(s.sync, &cursor)
		key := s.create(s.alice, nil)
		var items []connectors.Item
		for i := 0; i < 70 && items == nil; i++ {
			s.advance(time.Minute)
			items = append(items, s.changes(s.sync, &cursor)...)
		}
		s.wantKeys(items, key)
	})
}

func TestFilterDoesNotLagOnCloud(t *testing.T) {
	onBoth(t, time.Minute, func(s *site) {
		o := s.open(Scope{Project: "OPS", JQL: "labels = shared"})
		key := s.create(o, values{"labels": set("shared")})
		if !s.cloud {
			s.advance(time.Minute)
		}
		s.read(o, key)
		s.set(o, key, "labels", value.Null())
		if !s.cloud {
			s.advance(time.Minute)
		}
		_, err := connectors.ReadOne(s.Context(), o, key, connectors.Selection{})
		wantError(s.T, err, connectors.ClassNotFound, "")
	})
}

func TestFindAfterLostResponse(t *testing.T) {
	onBoth(t, time.Minute, func(s *site) {
		find := func() []connectors.Key {
			keys, err := s.sync.Find(s.Context(), correlation)
			check(s.T, err)
			return keys
		}
		for range 5 {
			s.create(s.sync, nil)
		}
		w := connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: values{"summary": value.Text("once")}}
		s.write(s.alice, w) // the same key from another account does not count
		s.sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1})
		wantError(s.T, s.try(s.sync, w), connectors.ClassAmbiguous, "")
		find() // too early, and must not keep a later Find from seeing the issue
		s.advance(s.sync.Capabilities().MaxStaleness)
		if keys := find(); len(keys) != 1 {
			s.Fatalf("found %v, want one issue", keys)
		}

		s.advance(30 * 24 * time.Hour)
		s.env.State = &connectors.MemoryState{}
		s.sync = s.open(opsScope)
		s.setPageSize(2)
		keys := find()
		if len(keys) != 1 || s.read(s.sync, keys[0]).Correlation != correlation {
			s.Fatalf("after a restart without state, found %v", keys)
		}
		s.wantCalls(2, "a second Find", func() { find() })
		check(s.T, s.alice.deleteIssue(s.Context(), string(keys[0])))
		if keys := find(); keys != nil {
			s.Errorf("found the deleted issue %v", keys)
		}
	})
}

func signed(body string) (http.Header, []byte, connectors.Secret) {
	return http.Header{"X-Hub-Signature": {signature.SHA256(webhookSecret.Reveal(), []byte(body))}}, []byte(body), webhookSecret
}

func deletedEvent(key connectors.Key, number string) string {
	return `{"webhookEvent":"jira:issue_deleted","issue":{"id":"` + string(key) + `","key":"` + number + `"}}`
}

func TestDeletionNeedsWebhookAndAbsence(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		s.sim.Admin = true
		var cursor connectors.Cursor
		deleted, unreported, hidden, alive := s.create(s.alice, nil), s.create(s.alice, nil), s.create(s.alice, nil), s.create(s.alice, nil)
		s.changes(s.sync, &cursor)
		check(s.T, s.alice.deleteIssue(s.Context(), string(unreported)))
		s.set(s.alice, hidden, "security", value.Text("Confidential"))
		header, _, secret := signed(deletedEvent(deleted, "OPS-1"))
		_, err := s.sync.ParseWebhook(header, []byte(deletedEvent(hidden, "OPS-3")), secret)
		wantError(s.T, err, connectors.ClassUnauthenticated, "")
		_, err = s.sync.ParseWebhook(signed(deletedEvent(unreported, "SUP-1")))
		check(s.T, err)

		awaitDeletion := jirasimtest.Listen(s.T, s.sync.connection, s.sync)
		check(s.T, s.alice.deleteIssue(s.Context(), string(deleted)))
		check(s.T, awaitDeletion(s.Context(), deleted))
		_, err = s.sync.ParseWebhook(signed(deletedEvent(alive, "OPS-4")))
		check(s.T, err)

		o := s.open(opsScope)
		results := o.Read(s.Context(), []connectors.Key{deleted, unreported, hidden, alive}, connectors.Selection{})
		wantError(s.T, results[1].Err, connectors.ClassNotFound, "")
		wantError(s.T, results[2].Err, connectors.ClassNotFound, "")
		if !results[0].Record.Deleted || results[3].Err != nil || results[3].Record.Deleted {
			s.Errorf("read %+v and %+v", results[0], results[3])
		}
		items := s.changes(o, &cursor)
		if len(items) != 1 || items[0].Key != deleted || items[0].Deleted == nil || items[0].Deleted.By.Email != "alice@example.com" {
			s.Errorf("listed %+v", items)
		}
		s.wantKeys(s.changes(o, &cursor))
		// The report came before the deletion.
		check(s.T, s.alice.deleteIssue(s.Context(), string(alive)))
		s.wantKeys(s.changes(o, &cursor), alive)
	})
}

func TestFirstLoadFromDataCenterIncludesIndexedRecords(t *testing.T) {
	s := newSite(t, jirasim.DataCenter(), simkit.Config{Quota: -1, SearchLag: time.Minute})
	var indexed, fetched, recent connectors.Key
	create := func(key *connectors.Key) {
		s.sim.Use(func(tracker simkit.Tracker) {
			var err error
			*key, err = tracker.Create(map[string]string{"title": "Printer"})
			check(t, err)
			check(t, tracker.Comment(*key, "It smokes."))
		})
	}
	create(&indexed)
	create(&fetched)
	own := s.create(s.open(opsScope), nil)
	s.advance(time.Hour)
	create(&recent)
	s.advance(2 * time.Minute)
	s.read(s.sync, fetched)

	items := s.changes(s.sync, new(connectors.Cursor))
	s.wantKeys(items, indexed, fetched, own, recent)
	for _, item := range items {
		if (item.Record != nil) != (item.Key == indexed) {
			t.Errorf("issue %s: has a record = %t", item.Key, item.Record != nil)
		} else if item.Record != nil && !reflect.DeepEqual(*item.Record, s.read(s.sync, indexed)) {
			t.Errorf("the listed record %+v differs from a Read", *item.Record)
		}
	}
}

func TestEditsWithinACoarseRevisionDiffer(t *testing.T) {
	s := newSite(t, jirasim.DataCenter(), simkit.Config{Quota: -1})
	r, err := s.sync.newReader(t.Context(), connectors.Selection{})
	check(t, err)
	revision := func(age time.Duration, summary string) string {
		updated := timestamp{r.began.Add(-age).Truncate(time.Second)}
		return r.revision(&issue{Fields: issueFields{Updated: updated, raw: map[string]any{"summary": summary}}})
	}
	if revision(0, "a") == revision(0, "b") {
		t.Error("two states within one second share a revision")
	}
	if got := revision(time.Minute, "a"); !isID(got) {
		t.Errorf("the revision %q of an old issue differs from the listed one", got)
	}
}

func TestChangesBehindAProxyWithAFastClock(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answer := httptest.NewRecorder()
			s.sim.ServeHTTP(answer, r)
			maps.Copy(w.Header(), answer.Header())
			w.Header().Set("Date", s.env.Now().Add(time.Hour).UTC().Format(http.TimeFormat))
			w.WriteHeader(answer.Code)
			_, _ = w.Write(answer.Body.Bytes())
		}))
		defer proxy.Close()
		env := s.env
		env.URL = proxy.URL
		o := openObject(s.T, env, opsScope)
		var cursor connectors.Cursor
		s.changes(o, &cursor)
		s.advance(time.Minute)
		key := s.create(s.alice, nil)
		s.wantKeys(s.changes(o, &cursor), key)
	})
}
