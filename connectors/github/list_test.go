package github_test

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestFirstLoadCost(t *testing.T) {
	issues := 1000
	if testing.Short() {
		issues = 300
	}
	for name, gap := range map[string]time.Duration{"spread out": time.Minute, "all in one second": 0} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, setup{wrap: unchecked})
			for i := range issues {
				w.advance(gap)
				key := w.userCreates(fmt.Sprint("issue ", i))
				w.userEdits(key, "title", "renamed")
				w.userEdits(key, "labels", "bug")
				for range 3 {
					w.use(func(g *githubsim.GitHub) error { return g.Comment(key, "a comment") })
				}
			}
			var keys []connectors.Key
			calls := w.calls(func() {
				keys = keysOf(w.changes())
				for _, r := range w.Read(t.Context(), keys, connectors.Selection{}) {
					if r.Err != nil || len(r.Record.Children[connectors.Comments]) != 3 || len(r.Record.History) != 2 {
						t.Fatalf("read %+v", r)
					}
				}
			})
			t.Logf("%d calls for %d issues", calls, issues)
			if len(keys) != issues || calls > issues/10 {
				t.Errorf("listed %d issues in %d calls, want %d in at most %d", len(keys), calls, issues, issues/10)
			}
			// The description has no event, and in a tie the issue stays below the head.
			w.userEdits("5", "description", "edited")
			w.advance(time.Minute)
			w.wantChanges("an edit right after the load", "5")
			w.wantChanges("at rest")
			if w.calls(func() { w.changes() }); w.sim.Counts().NotModified != 3 {
				t.Errorf("an idle poll made %+v", w.sim.Counts())
			}
		})
	}
}

func TestEditCost(t *testing.T) {
	w := newWorld(t, setup{})
	key := w.userCreates("first")
	w.read(key)
	if n := w.calls(func() { w.read(key) }); n != 1 {
		t.Errorf("a read took %d calls", n)
	}
	for name, v := range (fields{"title": text("second"), "body": text("b"), "state": text("closed"), "labels": set("a"), "assignee": text("bob")}) {
		var result connectors.WriteResult
		if n := w.calls(func() { result = w.write(update(key, fields{name: v})) }); n != 1 {
			t.Errorf("an update of %s took %d calls", name, n)
		}
		if name == "title" && result.Record == nil {
			t.Error("an update of the title did not return the record")
		}
	}
}

func TestIdlePollIsFree(t *testing.T) {
	w := newWorld(t, setup{quota: 5000})
	key := w.userCreates("one")
	w.wantChanges("first poll", key)
	w.reopen() // the ETags are in the cursor
	calls := w.calls(func() {
		for range 5 {
			w.advance(time.Minute)
			w.wantChanges("idle")
		}
	})
	if free := w.sim.Counts().NotModified; free != calls {
		t.Errorf("%d of %d idle calls were free", free, calls)
	}
}

// The clock stands still, so updated_at reveals none of these changes.
func TestChangesWithinOneSecond(t *testing.T) {
	for _, labels := range [][]string{nil, {"synced"}} {
		w := newWorld(t, setup{labels: labels})
		parent, key := w.write(create(fields{"title": text("parent")})).Key, w.write(create(fields{"title": text("a")})).Key
		w.changes()

		w.userEdits(key, "description", "new")
		w.wantChanges("description", key)
		w.userEdits(key, "title", "b")
		w.userEdits(key, "title", "a")
		w.wantChanges("title changed and changed back", key)
		entry := w.write(commentWrite(connectors.WriteAddEntry, key, "", "first")).Entry
		w.wantChanges("new comment", key)
		w.userCalls(http.MethodPatch, "issues/comments/"+entry, map[string]string{"body": "second"})
		w.wantChanges("edited comment", key)
		w.userCalls(http.MethodDelete, "issues/comments/"+entry, nil)
		w.wantChanges("deleted comment", key)
		w.write(update(key, fields{"parent": text(string(parent))}))
		w.wantChanges("parent", key)
		w.wantChanges("at rest")
	}
}

func TestChangesToAnOldIssue(t *testing.T) {
	w := newWorld(t, setup{wrap: unchecked})
	parent, key := w.userCreates("parent"), w.userCreates("old")
	entry := w.write(commentWrite(connectors.WriteAddEntry, key, "", "first")).Entry
	for range 60 {
		w.advance(time.Minute)
		w.userCreates("newer")
	}
	w.changes()
	w.advance(time.Hour)
	w.userCalls(http.MethodPatch, "issues/comments/"+entry, map[string]string{"body": "second"})
	for range 120 { // push the edit off the first pages of comments
		w.advance(time.Second)
		w.use(func(g *githubsim.GitHub) error { return g.Comment(parent, "more") })
	}
	w.wantChanges("edited comment", parent, key)
	w.write(update(key, fields{"parent": text(string(parent))}))
	w.wantChanges("parent", key)
}

// Before each request, an issue that was already listed moves to the end, which
// shifts all others by one position.
func TestListingSkipsNothingWhileIssuesMove(t *testing.T) {
	const issues = 350
	for _, gap := range []time.Duration{time.Second, 0} {
		var w *world
		moved := 0
		w = newWorld(t, setup{wrap: func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				if r.FormValue("direction") == "asc" {
					moved++
					w.advance(time.Second)
					w.userEdits(connectors.Key(strconv.Itoa(moved)), "description", "moved")
				}
				h.ServeHTTP(rw, r)
			})
		}})
		for range issues {
			w.advance(gap)
			w.userCreates("issue")
		}
		var scanned []connectors.Item
		for page := (connectors.Page{More: true}); page.More; {
			page = must(w.Scan(t.Context(), connectors.Query{Cursor: page.Next, Limit: 70}))
			scanned = append(scanned, page.Items...)
		}
		for name, items := range map[string][]connectors.Item{"Scan": scanned, "Changes": w.changes()} {
			if n := len(slices.Compact(slices.Sorted(slices.Values(keysOf(items))))); n != issues {
				t.Errorf("%s with issues %s apart listed %d of %d", name, gap, n, issues)
			}
		}
	}
}

func TestLateChangeIsListed(t *testing.T) {
	w := newWorld(t, setup{})
	late, other := w.userCreates("late"), w.userCreates("other")
	w.advance(time.Hour)
	w.userEdits(other, "description", "x")
	w.changes()
	w.advance(-10 * time.Second) // a transaction that began earlier commits now
	w.userEdits(late, "description", "y")
	w.advance(11 * time.Second)
	w.wantChanges("late commit", late)
}

func TestPullRequestsAreNotListed(t *testing.T) {
	w := newWorld(t, setup{})
	w.changes()
	w.use(func(g *githubsim.GitHub) error {
		key := g.AddPullRequest("pull request")
		if err := g.Comment(key, "review"); err != nil {
			return err
		}
		return g.Edit(key, map[string]string{"labels": "bug"})
	})
	w.wantChanges("a pull request with a comment and a label")
}

func TestDeletionAndTransfer(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		deleted, moved, kept := w.userCreates("deleted"), w.userCreates("moved"), w.userCreates("kept")
		w.changes()
		w.read(moved) // the scope check is now cached
		w.use(func(g *githubsim.GitHub) error {
			g.AddRepository("globex/other")
			if err := g.Transfer(moved, "globex/other"); err != nil {
				return err
			}
			return g.Delete(deleted)
		})
		if items := w.changes(); len(items) != 1 || items[0].Key != deleted || items[0].Deleted == nil {
			t.Errorf("listed %+v, want a tombstone for %s", items, deleted)
		}
		if !w.read(deleted).Deleted {
			t.Error("the deleted issue does not read as deleted")
		}
		wantError(t, "read a transferred issue", w.readError(moved), connectors.ClassNotFound, "")
		wantError(t, "update a transferred issue", w.try(update(moved, fields{"title": text("x")})).Err, connectors.ClassNotFound, "")

		// This gives a 410 too, and must not delete every ticket of the partner.
		w.use(func(g *githubsim.GitHub) error { g.DisableIssues(); return nil })
		wantError(t, "read with issues turned off", w.readError(kept), connectors.ClassDenied, "")
		wantError(t, "check with issues turned off", w.Check(t.Context()), connectors.ClassDenied, "")
	})
}

func TestRenamedRepository(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		key := w.userCreates("one")
		w.use(func(g *githubsim.GitHub) error { g.RenameRepository("globex/renamed"); return nil })
		_, err := w.Changes(t.Context(), connectors.Query{})
		wantError(t, "list", err, connectors.ClassUnavailable, "scope.repository")
		wantError(t, "read", w.readError(key), connectors.ClassUnavailable, "scope.repository")
		wantError(t, "create", w.try(create(fields{"title": text("x")})).Err, connectors.ClassDenied, "")
	})
}

func TestCatchUpListsAnIssueWithAnEventOnce(t *testing.T) {
	w := newWorld(t, setup{})
	key := w.userCreates("edited")
	w.changes()
	for range 60 { // more than a head
		w.advance(time.Second)
		w.userCreates("other")
	}
	w.advance(time.Second)
	w.userEdits(key, "labels", "bug")
	if items := w.changes(); len(items) != 61 {
		t.Errorf("%d items for 61 issues", len(items))
	}
}

func TestOwnWritesAreListedWithTheRevisionOfTheirRead(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		key := w.userCreates("Printer jams")
		w.changes()
		listed := func() string {
			t.Helper()
			items := w.changes()
			if len(items) != 1 || items[0].Key != key {
				t.Fatalf("listed %+v", items)
			}
			return items[0].Revision
		}
		before, entry := w.read(key).Revision, ""
		for _, write := range []connectors.Write{ // all within one second
			update(key, fields{"title": value.Text("Scanner jams")}),
			{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{"labels": {Add: []string{"bug"}}}},
			commentWrite(connectors.WriteAddEntry, key, "", "Try again"),
		} {
			entry = w.write(write).Entry
			read := w.read(key).Revision
			if got := listed(); got != read || read == before {
				t.Errorf("%s: listed with the revision %q, read with %q, and before with %q", write.Kind, got, read, before)
			}
			before = read
		}

		w.advance(time.Minute)
		w.write(commentWrite(connectors.WriteUpdateEntry, key, entry, "Try once more"))
		if got := listed(); got != "" {
			t.Errorf("an edited comment is listed with the revision %q, which need not have changed", got)
		}
	})
}
