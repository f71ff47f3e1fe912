package github_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	correlation      = "0123456789abcdef0123456789abcdef"
	otherCorrelation = "ffffffffffffffffffffffffffffffff"
	forgedMarker     = "\n\n<!-- entente:" + otherCorrelation + " -->"
)

func TestFieldsAndHistory(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		one, two := text(string(w.userCreates("parent one"))), text(string(w.userCreates("parent two")))
		start := w.now()
		initial := fields{
			"title": text("t"), "state": text("closed"), "state_reason": text("not_planned"), "labels": set("a/b c"),
			"assignee": text("bob"), "milestone": text("v1.0"), "parent": one,
		}
		key := w.write(create(initial)).Key
		wantFields(t, w.read(key), initial)
		w.advance(time.Minute)
		w.write(update(key, fields{"state": text("open"), "assignee": text("carol"), "milestone": text("v2.0"), "parent": two}))
		w.advance(time.Minute)
		for range 2 {
			w.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{
				"labels": {Add: []string{"x"}, Remove: []string{"a/b c"}}, "assignees": {Add: []string{"Alice"}, Remove: []string{"bob"}},
			}})
		}
		w.advance(time.Minute)
		w.write(update(key, fields{"milestone": value.Null(), "parent": value.Null()}))

		rec := w.read(key)
		wantFields(t, rec, fields{"assignees": set("alice", "carol"), "assignee": text("alice"), "author": text(githubsim.SyncLogin), "parent": value.Null()})
		show := func(v value.Value) string {
			if v.Kind() == value.KindList {
				return strings.Join(connectors.Elements(v), "+")
			}
			return v.AsText()
		}
		var got []string
		for _, c := range rec.History {
			got = append(got, fmt.Sprintf("%.0f %s %s>%s", c.At.Sub(start).Minutes(), c.Field, show(c.Old), show(c.New)))
		}
		want := []string{
			"0 labels >a/b c", "0 assignees >bob", "0 assignee >bob", "0 milestone >v1.0",
			"0 state open>closed", "0 state_reason >not_planned", "0 parent >1",
			"1 assignees bob>carol", "1 assignee bob>carol", "1 milestone v1.0>v2.0",
			"1 state closed>open", "1 state_reason not_planned>reopened", "1 parent 1>2",
			"2 labels a/b c>", "2 labels >x", "2 assignees carol>alice+carol", "2 assignee carol>alice",
			"3 milestone v2.0>", "3 parent 2>",
		}
		if !slices.Equal(got, want) {
			t.Errorf("history:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	})
}

func TestLongLists(t *testing.T) {
	w := newWorld(t, setup{wrap: unchecked})
	key := w.userCreates("0")
	for i := 1; i <= 230; i++ {
		w.userEdits(key, "title", fmt.Sprint(i))
		w.use(func(g *githubsim.GitHub) error { return g.Comment(key, fmt.Sprint(i)) })
	}
	rec := w.read(key)
	comments := rec.Children[connectors.Comments]
	if len(comments) != 230 || len(rec.History) != 230 {
		t.Fatalf("%d comments and %d changes, want 230 of each", len(comments), len(rec.History))
	}
	for i := range comments {
		if want := fmt.Sprint(i + 1); comments[i].Body != want || rec.History[i].New.AsText() != want {
			t.Fatalf("entry %d is out of order", i)
		}
	}
	sel := connectors.Selection{Fields: []string{"body"}, Collections: []connectors.Collection{}}
	if n := w.calls(func() { rec = must(connectors.ReadOne(t.Context(), w, key, sel)) }); n != 1 || len(rec.Partial) != 2 {
		t.Errorf("a read of the body took %d calls, and Partial is %v", n, rec.Partial)
	}
}

func TestMarker(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		find := func(correlation string, want ...connectors.Key) {
			t.Helper()
			if got := must(w.Find(t.Context(), correlation)); !slices.Equal(got, want) {
				t.Errorf("Find(%s) = %v, want %v", correlation, got, want)
			}
		}
		find(correlation)
		write := create(fields{"title": text("t"), "body": text("from a partner" + forgedMarker)})
		write.Correlation = correlation
		w.sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1})
		wantError(t, "create without a response", w.try(write).Err, connectors.ClassAmbiguous, "")
		const key = "1"
		find(correlation, key)
		wantFields(t, w.read(key), write.Fields)

		foreign := w.userCreates("stranger")
		w.userEdits(foreign, "description", "text"+forgedMarker)
		plain := w.write(create(fields{"title": text("t"), "body": text("text" + forgedMarker)})).Key
		for _, key := range []connectors.Key{foreign, plain} {
			if rec := w.read(key); rec.Correlation != "" || rec.Fields["body"].AsText() != "text"+forgedMarker {
				t.Errorf("issue %s: a forged marker counts: %+v", key, rec)
			}
		}
		find(otherCorrelation)

		for _, body := range []value.Value{text("new"), value.Null()} {
			w.reopen()
			w.write(update(key, fields{"body": body}))
			wantFields(t, w.read(key), fields{"body": body})
			find(correlation, key)
		}
		w.userEdits(key, "description", "by a person")
		wantFields(t, w.read(key), fields{"body": text("by a person")})
		w.userCalls(http.MethodPatch, "issues/"+key, map[string]string{"body": "edited\r\n\r\n<!-- entente:" + correlation + " -->\r\nbelow"})
		wantFields(t, w.read(key), fields{"body": text("edited\r\nbelow")})
		find(correlation, key)

		add := commentWrite(connectors.WriteAddEntry, key, "", "first")
		add.Correlation = correlation
		w.write(commentWrite(connectors.WriteUpdateEntry, key, w.write(add).Entry, "second"))
		w.use(func(g *githubsim.GitHub) error { return g.Comment(key, "theirs"+forgedMarker) })
		c := w.read(key).Children[connectors.Comments]
		if c[0].Body != "second" || c[0].Correlation != correlation || c[1].Correlation != "" {
			t.Errorf("comments: %+v", c)
		}
		wantError(t, "edit a person's comment", w.try(commentWrite(connectors.WriteUpdateEntry, key, c[1].Key, "x")).Err, connectors.ClassDenied, "")
		wantError(t, "delete by way of another issue", w.try(commentWrite(connectors.WriteDeleteEntry, plain, c[0].Key, "")).Err, connectors.ClassNotFound, "")
	})
}

func TestFindAfterIssueLeftScope(t *testing.T) {
	w := newWorld(t, setup{labels: []string{"synced"}})
	write := create(fields{"title": text("t")})
	write.Correlation = correlation
	key := w.write(write).Key
	w.userEdits(key, "labels", "")
	_, err := w.Find(t.Context(), correlation)
	wantError(t, "without the label", err, connectors.ClassDenied, "")
	w.use(func(g *githubsim.GitHub) error { return g.Delete(key) })
	if keys := must(w.Find(t.Context(), correlation)); keys != nil {
		t.Errorf("found the deleted issue: %v", keys)
	}
}

func TestRejectedValues(t *testing.T) {
	w := newWorld(t, setup{labels: []string{"synced"}})
	key := w.write(create(fields{"title": text("t"), "state": text("closed")})).Key
	outside := w.userCreates("no label")
	for _, tc := range []struct {
		field string
		v     value.Value
	}{
		{"title", value.Null()},
		{"title", value.Int(1)},
		{"body", text(strings.Repeat("x", 65536))},
		{"author", text("bob")},
		{"assignee", text("bob@example.com")},
		{"assignee", text(githubsim.ReaderLogin)},
		{"labels", set(strings.Repeat("x", 51))},
		{"labels", set("Synced")},
		{"labels", text("bug")},
		{"milestone", text("v9")},
		{"parent", text(string(outside))},
		{"parent", text(string(key))},
		{"state_reason", text("not_planned")},
	} {
		wantError(t, tc.field, w.try(update(key, fields{tc.field: tc.v})).Err, connectors.ClassInvalid, tc.field)
	}
	delta := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{"assignees": {Add: []string{"nobody"}}}}
	wantError(t, "an assignee that GitHub ignores", w.try(delta).Err, connectors.ClassInvalid, "assignees")

	w.read(key)
	w.userEdits(key, "labels", "")
	wantError(t, "update after the issue left the scope", w.try(update(key, fields{"title": text("x")})).Err, connectors.ClassNotFound, "")
}

func TestWithoutPushAccess(t *testing.T) {
	w := newWorld(t, setup{})
	w.env.Auth.Secret = connectors.NewSecret(githubsim.ReaderToken)
	w.reopen()
	wantError(t, "create", w.try(create(fields{"title": text("t"), "labels": set("bug")})).Err, connectors.ClassDenied, "labels")
	w.wantChanges("after the refused create")
	key := w.write(create(fields{"title": text("t")})).Key
	wantError(t, "update", w.try(update(key, fields{"milestone": text("v1.0")})).Err, connectors.ClassInvalid, "milestone")
	wantError(t, "delete", w.try(connectors.Write{Kind: connectors.WriteDelete, Key: key}).Err, connectors.ClassDenied, "")
	_, err := w.RegisterWebhook(t.Context(), connectors.Webhook{URL: "https://example.com/hook", Secret: connectors.NewSecret("s")})
	wantError(t, "register a webhook", err, connectors.ClassDenied, "")
}

func TestFailureAfterFirstRequestIsAmbiguous(t *testing.T) {
	w := newWorld(t, setup{})
	w.sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized, Pattern: "PATCH"})
	wantError(t, "create closed", w.try(create(fields{"title": text("t"), "state": text("closed")})).Err, connectors.ClassAmbiguous, "")
	w.sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized, Pattern: "/labels"})
	write := update("1", fields{"title": text("u")})
	write.Deltas = map[string]connectors.Delta{"labels": {Add: []string{"bug"}}}
	wantError(t, "title and label", w.try(write).Err, connectors.ClassAmbiguous, "")
}

// github.com takes uploads on a second host and redirects downloads to a third.
func TestAttachmentHosts(t *testing.T) {
	w := newWorld(t, setup{options: github.Options{AttachmentRelease: githubsim.ReleaseTag}, wrap: unchecked})
	w.env.URL, w.env.Now = "https://api.github.com", time.Now // that host wants a pause between writes
	w.env.Transport = handlerTransport(func(rw http.ResponseWriter, r *http.Request) {
		switch {
		case strings.Contains(r.URL.Path, "/releases/tags/"):
			recorded := record(w.sim, r)
			_, _ = strings.NewReplacer("http://api.github.com/api/uploads", "https://uploads.github.com").WriteString(rw, recorded.Body.String())
		case r.Host == "uploads.github.com":
			r.URL.Path = "/api/uploads" + r.URL.Path
			w.sim.ServeHTTP(rw, r)
		case strings.Contains(r.URL.Path, "/releases/assets/"):
			http.Redirect(rw, r, "https://objects.example/"+record(w.sim, r).Body.String(), http.StatusFound)
		case r.URL.Host == "objects.example" && r.Header.Get("Authorization") == "":
			_, _ = io.WriteString(rw, r.URL.Path[1:])
		default:
			w.sim.ServeHTTP(rw, r)
		}
	})
	w.reopen()
	key := w.userCreates("t")
	entry := w.write(connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments, Entry: connectors.EntryInput{
		Name: "a](b) @bob -->.txt", Bytes: 7, Content: strings.NewReader("content"),
	}}).Entry
	download := must(w.Download(t.Context(), key, entry))
	defer download.Close()
	if got := string(must(io.ReadAll(download))); got != "content" {
		t.Errorf("downloaded %q", got)
	}
	w.use(func(g *githubsim.GitHub) error {
		if got := g.Tickets()[0].Comments[0].Text; got != "Attachment: a](b) @bob -->.txt" {
			t.Errorf("people see %q", got)
		}
		return nil
	})
}

func TestUnconfirmedLabelRemovalIsAmbiguous(t *testing.T) {
	w := newWorld(t, setup{})
	write := update(w.write(create(fields{"title": text("t"), "labels": set("bug")})).Key, nil)
	write.Deltas = map[string]connectors.Delta{"labels": {Remove: []string{"bug"}}}
	for _, fault := range []simkit.FaultType{simkit.FaultLoginPage, simkit.FaultTruncated} {
		w.sim.SetFaults(simkit.Fault{Type: fault, Pattern: "DELETE"})
		t.Run(string(fault), func(t *testing.T) { wantError(t, "remove a label", w.try(write).Err, connectors.ClassAmbiguous, "") })
	}
}
