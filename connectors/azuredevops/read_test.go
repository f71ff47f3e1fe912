package azuredevops

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestFirstLoadTakesHistoryFromTheFeed(t *testing.T) {
	const n = 200
	f := startFixture(t, simkit.Config{Quota: -1})
	f.use(func(o *azuredevopssim.Organization) {
		for range n {
			_, err := o.Create(map[string]string{"title": "draft", "description": "text"})
			f.must(err)
		}
		for i := range 2 * n { // the revisions of a work item are in different batches
			f.must(o.Edit(keyOf(1+i%n), map[string]string{"title": fmt.Sprint("title ", i)}))
		}
	})
	f.sync = openObject(t, f.env, defaultScope)
	var loaded []connectors.ReadResult
	for q, more := (connectors.Query{}), true; more; {
		page, err := f.sync.Changes(t.Context(), q)
		f.must(err)
		var keys []connectors.Key
		for _, item := range page.Items {
			keys = append(keys, item.Key)
		}
		loaded = append(loaded, f.sync.Read(t.Context(), keys, connectors.Selection{})...)
		q.Cursor, more = page.Next, page.More
	}
	if calls := f.calls(); len(loaded) != n || calls > n/10 {
		t.Fatalf("loaded %d records in %d calls", len(loaded), calls)
	}
	f.sync = openObject(t, f.env, defaultScope) // without the feed, it reads the revisions
	got, want := loaded[7].Record.History, f.read(loaded[7].Record.Key).History
	if len(want) != 2 || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("history from the feed = %v, from the revisions = %v", got, want)
	}
}

func TestLongHistoryAndDiscussionArePaged(t *testing.T) {
	f := newFixture(t, defaultScope)
	key := f.write(f.alice, create(titled("a")))
	f.use(func(o *azuredevopssim.Organization) {
		for i := range pageSize + 5 {
			f.must(o.Comment(key, fmt.Sprint("comment ", i)))
		}
		f.must(o.Edit(key, map[string]string{"title": "b"}))
	})
	rec := f.read(key)
	if len(rec.Comments()) != pageSize+5 || len(rec.History) != 1 {
		t.Fatalf("%d comments and %d changes", len(rec.Comments()), len(rec.History))
	}
	f.use(func(o *azuredevopssim.Organization) { f.must(o.Edit(key, map[string]string{"title": "c"})) })
	f.calls()
	if rec = f.read(key); f.calls() != 1 || len(rec.Comments()) != pageSize+5 || len(rec.History) != 2 {
		t.Error("a read after a field edit must take one call and be complete")
	}
}

func TestDiscoverCustomFieldsAndPaths(t *testing.T) {
	f := newFixture(t, agileScope)
	schema, err := f.sync.Discover(t.Context())
	f.must(err)
	got := map[string]string{}
	for _, field := range schema.Fields {
		got[field.Name] = fmt.Sprint(field.Kind, " ", field.Values, field.Custom, field.ReadOnly)
	}
	for name, want := range map[string]string{
		"Custom.Resolution": "enum [Fixed Rejected] true false", "Custom.Blocking": "bool [] true false", "Custom.Deadline": "datetime [] true false",
		fieldIteration: `enum [Contoso Contoso\Iteration 1 Contoso\Iteration 2] false false`, fieldCreatedBy: "person [] false true",
		"Microsoft.VSTS.TCM.ReproSteps": "richtext [] false false", "parent": "ref [] false false", fieldDiscussion: "",
	} {
		if got[name] != want {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}
	fields := values{fieldTitle: value.Text("a"), "Custom.Blocking": value.Bool(false), fieldIteration: value.Text(`Contoso\Iteration 2`)}
	rec := f.read(f.write(f.sync, create(fields)))
	for name, want := range fields {
		if !rec.Fields[name].Equal(want) {
			t.Errorf("%s = %s, want %s", name, rec.Fields[name], want)
		}
	}
}

func TestScopeByWIQL(t *testing.T) {
	f := newFixture(t, Scope{
		Project: azuredevopssim.Project, WIQL: "[System.Tags] CONTAINS 'acme' OR [System.Title] = 'x)'", RestrictedAreas: []string{securityArea},
	})
	tagged := values{fieldTitle: value.Text("a"), fieldTags: connectors.SetOf([]string{"acme"}), fieldArea: value.Text(securityArea)}
	inside := f.write(f.alice, create(tagged))
	untagged := f.write(f.alice, create(titled("b")))
	foreign := f.write(f.user(Options{}, agileScope), create(titled("x)")))
	if items := f.changes(&connectors.Query{}); len(items) != 1 || items[inside].Key == "" || !f.read(inside).Restricted {
		t.Errorf("listed %v, want only the restricted record %s", items, inside)
	}
	for _, key := range []connectors.Key{untagged, foreign} {
		w := update(key, titled("c"))
		w.IfRevision = "1"
		f.wantError(connectors.WriteOne(t.Context(), f.sync, w).Err, connectors.ClassNotFound, "")
	}
}

func TestRecycleBin(t *testing.T) {
	f := newFixture(t, defaultScope)
	key, q := f.write(f.alice, create(titled("a"))), &connectors.Query{}
	f.changes(q)
	f.write(f.alice, connectors.Write{Kind: connectors.WriteDelete, Key: key})
	if tombstone := f.changes(q)[key].Deleted; tombstone == nil || tombstone.By.Email != "alice@example.com" || !f.read(key).Deleted {
		t.Fatalf("tombstone = %+v", tombstone)
	}
	_, err := connectors.ReadOne(t.Context(), openObject(t, f.env, Scope{Project: azuredevopssim.Project, Area: webArea}), key, connectors.Selection{})
	f.wantError(err, connectors.ClassNotFound, "")

	r := f.alice.request("restore", "PATCH", f.alice.wit("recyclebin", string(key)))
	r.Body = map[string]bool{"isDeleted": false}
	_, err = f.alice.Do(t.Context(), r)
	f.must(err)
	if item := f.changes(q)[key]; item.Key == "" || item.Deleted != nil || f.read(key).Deleted {
		t.Errorf("after a restore the item is %+v", item)
	}
}

func TestInlineImages(t *testing.T) {
	f := newFixture(t, defaultScope)
	paste := func(content string) string {
		var file struct{ URL string }
		entry := connectors.EntryInput{Name: "image.png", Content: strings.NewReader(content), Bytes: int64(len(content))}
		_, err := f.alice.JSON(t.Context(), f.alice.uploadRequest(entry, ""), &file)
		f.must(err)
		return `<div><img src="` + file.URL + `" alt="Image"></div>`
	}
	body := paste("first")
	key := f.write(f.alice, create(values{fieldTitle: value.Text("a"), description: value.Text(body)}))
	comment := connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments}
	comment.Entry.Body = paste("second")
	f.write(f.alice, comment)
	// A partner's text names a file that belongs elsewhere, and a user then edits that text.
	body += paste("secret")
	f.write(f.sync, update(key, values{description: value.Text(body)}))
	f.write(f.alice, update(key, values{description: value.Text(body + "<p>more</p>")}))

	rec := f.read(key)
	var contents []string
	var files markup.Attachments
	for _, e := range rec.Attachments() {
		r, err := f.sync.Download(t.Context(), key, e.Key)
		f.must(err)
		content, err := io.ReadAll(r)
		f.must(err)
		r.Close()
		if e.Bytes != int64(len(content)) || e.Author.Email != "alice@example.com" {
			t.Errorf("entry = %+v", e)
		}
		contents, files = append(contents, string(content)), append(files, markup.Attachment{Name: e.Name, URL: e.URL})
	}
	if !slices.Equal(contents, []string{"first", "second"}) || files[0].Name == files[1].Name {
		t.Fatalf("files = %v with %q", files, contents)
	}
	markdown, err := files.Read(markup.HTML, rec.Fields[description].AsText())
	if err != nil || !slices.Equal(markup.ImageNames(markdown), []string{files[0].Name}) {
		t.Errorf("the description is shared as %q, %v", markdown, err)
	}
	sel := connectors.Selection{Fields: []string{fieldTitle}, Collections: []connectors.Collection{connectors.Attachments}}
	if rec, err = connectors.ReadOne(t.Context(), f.sync, key, sel); err != nil || len(rec.Attachments()) > 0 {
		t.Errorf("texts that are not synced yield %v, %v", rec.Attachments(), err)
	}
}

func TestDiscoverReportsPublicProject(t *testing.T) {
	f := startFixture(t, simkit.Config{Quota: -1})
	o := openObject(t, f.env, defaultScope)
	for _, public := range []bool{false, true} {
		f.sim.Use(func(t simkit.Tracker) { t.(*azuredevopssim.Organization).Public = public })
		if got, err := o.Discover(t.Context()); err != nil || got.Public != public {
			t.Errorf("Public is %v (%v), want %v", got.Public, err, public)
		}
	}
}
