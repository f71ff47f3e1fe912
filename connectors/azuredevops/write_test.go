package azuredevops

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestMarkdownFields(t *testing.T) {
	const source = "> quoted\n\n`a < b && c`"
	f := newFixture(t, defaultScope)
	markdownUser := f.user(Options{TextFormat: "markdown"}, defaultScope)
	key := f.write(markdownUser, create(values{fieldTitle: value.Text("a"), description: value.Text(source)}))
	if got := f.read(key).Fields[description]; !got.Equal(connectors.Formatted(source, connectors.FormatMarkdown)) {
		t.Errorf("a Markdown field is read as %s", got)
	}
	f.write(f.sync, update(key, values{description: value.Text("<p><b>bold</b></p>")}))
	rec, err := connectors.ReadOne(t.Context(), markdownUser, key, connectors.Selection{})
	if got := rec.Fields[description].AsText(); err != nil || got != "**bold**" {
		t.Errorf("HTML that was written to a Markdown field is %q, %v", got, err)
	}
}

func TestLinks(t *testing.T) {
	f := newFixture(t, defaultScope)
	var keys [4]connectors.Key
	for i := range keys {
		keys[i] = f.write(f.alice, create(titled("a")))
	}
	child, first, second, other := keys[0], keys[1], keys[2], keys[3]
	text := func(key connectors.Key) value.Value { return value.Text(string(key)) }
	q := &connectors.Query{Limit: 1}
	f.changes(q)
	before := f.read(first)
	f.write(f.alice, update(child, values{"parent": text(first), "related": connectors.SetOf([]string{string(other)})}))
	after, items := f.read(first), f.changes(q)
	if len(items) != 3 || items[first].Revision != after.Revision || after.Revision == before.Revision || revOf(after.Revision) != 1 {
		t.Errorf("a link changed the revision from %s to %s and listed %v", before.Revision, after.Revision, items)
	}

	w := update(child, values{"parent": text(second)})
	w.Deltas = map[string]connectors.Delta{"related": {Add: []string{string(first)}}}
	f.write(f.sync, w)
	if got := f.read(child).Fields; !got["parent"].Equal(text(second)) || got["related"].Len() != 2 {
		t.Errorf("parent = %s, related = %s", got["parent"], got["related"])
	}
	if !f.read(first).Fields["children"].IsNull() || f.read(second).Fields["children"].Len() != 1 {
		t.Error("the child did not move")
	}
	for _, target := range []connectors.Key{"999", "1/../2", child} {
		f.wantError(connectors.WriteOne(t.Context(), f.sync, update(child, values{"parent": text(target)})).Err, connectors.ClassInvalid, "parent")
	}
}

func TestBatchFailsOnlyItsBadWrites(t *testing.T) {
	f := newFixture(t, agileScope)
	guarded := func(fields values) connectors.Write {
		w := update(f.write(f.sync, create(titled("a"))), fields)
		w.IfRevision = "1"
		return w
	}
	ws := []connectors.Write{
		create(titled("new")), guarded(titled("b")), guarded(titled("stale")),
		guarded(values{fieldState: value.Text("Closed"), "Custom.Blocking": value.Bool(true)}),
		guarded(values{"System.AssignedTo": value.Text("nobody@example.com")}),
		guarded(values{fieldIteration: value.Text(`Contoso\Never`)}),
	}
	f.write(f.alice, update(ws[2].Key, titled("edited")))
	f.calls()
	results := f.sync.Write(t.Context(), ws)
	if calls := f.calls(); calls != 1 || results[0].Record == nil || results[1].Revision != "2" {
		t.Fatalf("%d calls returned %+v", calls, results)
	}
	f.wantError(results[2].Err, connectors.ClassConflict, "")
	if e := f.wantError(results[3].Err, connectors.ClassInvalid, "Custom.Resolution"); !strings.Contains(e.Message, "TF401320") {
		t.Errorf("message = %q", e.Message)
	}
	if e := f.wantError(results[4].Err, connectors.ClassInvalid, "System.AssignedTo"); strings.Contains(e.Message, "nobody") {
		t.Errorf("the message has the value: %q", e.Message)
	}
	f.wantError(results[5].Err, connectors.ClassInvalid, fieldIteration)
	f.wantError(f.sync.DryRun(t.Context(), ws[3]), connectors.ClassInvalid, "Custom.Resolution")
}

func TestValuesThatWouldChangeMeaningAreRejected(t *testing.T) {
	f := newFixture(t, Scope{Project: azuredevopssim.Project, Area: webArea})
	key := f.write(f.sync, create(titled("a")))
	for name, v := range (values{fieldArea: value.Text(securityArea), fieldTags: connectors.SetOf([]string{"a;b"}), fieldCreatedBy: value.Text("x")}) {
		f.wantError(connectors.WriteOne(t.Context(), f.sync, update(key, values{name: v})).Err, connectors.ClassInvalid, name)
	}
}

func TestCommentFollowsAnEditButNotAMove(t *testing.T) {
	f := newFixture(t, Scope{Project: azuredevopssim.Project, Area: webArea})
	key := f.write(f.sync, create(titled("a")))
	w := connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "b"}}
	f.write(f.alice, update(key, titled("edited")))
	f.write(f.sync, w)
	f.calls()
	f.write(f.sync, w)
	if calls, n := f.calls(), len(f.read(key).Children[connectors.Comments]); calls != 2 || n != 2 {
		t.Errorf("the second comment took %d calls, and there are %d comments", calls, n)
	}
	f.write(f.alice, update(key, values{fieldArea: value.Text(securityArea)}))
	f.wantError(connectors.WriteOne(t.Context(), f.sync, w).Err, connectors.ClassNotFound, "")
}

func TestChecks(t *testing.T) {
	f := newFixture(t, defaultScope)
	_, errWrites := f.sync.CheckWrites(t.Context(), connectors.Needs{Fields: []string{fieldTitle, "parent"}, Deletes: true})
	f.must(errWrites)
	f.use(func(o *azuredevopssim.Organization) {
		if o.ReadOnly = true; len(o.Tickets()) > 0 {
			t.Error("the check created a work item")
		}
	})
	_, errWrites = f.sync.CheckWrites(t.Context(), connectors.Needs{})
	f.wantError(errWrites, connectors.ClassDenied, "")
	_, errDeletes := f.sync.checkDeletes(t.Context())
	f.wantError(errDeletes, connectors.ClassDenied, "")
	for field, scope := range map[string]Scope{
		"scope.project": {Project: "Missing"},
		"scope":         {Project: azuredevopssim.Project, WIQL: "[Custom.Missing] = 1"},
	} {
		f.wantError(openObject(t, f.env, scope).Check(t.Context()), connectors.ClassInvalid, field)
	}
}

func TestWithdrawnFileLeavesItsURL(t *testing.T) {
	f := newFixture(t, defaultScope)
	w := connectors.Write{Kind: connectors.WriteAddEntry, Key: f.write(f.sync, create(titled("a"))), Collection: connectors.Attachments}
	w.Entry = connectors.EntryInput{Name: "passport.png", Bytes: 1, Content: strings.NewReader("x")}
	f.write(f.sync, w)
	w.Kind, w.Entry = connectors.WriteDeleteEntry, connectors.EntryInput{Key: f.read(w.Key).Children[connectors.Attachments][0].Key}
	f.write(f.sync, w)
	if _, err := f.sync.openFile(t.Context(), w.Entry.Key); connectors.ClassOf(err) != connectors.ClassNotFound {
		t.Errorf("the download gives %v, want not found", err)
	}
}
