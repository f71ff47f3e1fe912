package github_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/crdt/value"
)

func (w *world) typeField() (connectors.FieldSchema, bool) {
	return must(w.object.(connectors.Discoverer).Discover(w.t.Context())).Field("type")
}

func TestIssueType(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		if f, _ := w.typeField(); !slices.Equal(f.Values, []string{"Task", "Bug", "Feature"}) {
			t.Errorf("the types are %v", f.Values)
		}
		key := w.write(create(fields{"title": text("t"), "type": text("Bug")})).Key
		wantFields(t, w.read(key), fields{"type": text("Bug")})
		wantError(t, "an unknown type", w.try(update(key, fields{"type": text("Epic")})).Err, connectors.ClassInvalid, "type")

		w.use(func(g *githubsim.GitHub) error {
			g.AddIssueType("Epic")
			return nil
		})
		for _, v := range []value.Value{text("Epic"), value.Null()} {
			w.advance(time.Minute)
			w.write(update(key, fields{"type": v}))
			wantFields(t, w.read(key), fields{"type": v})
		}
		var got []string
		for _, c := range w.read(key).History {
			got = append(got, c.Field+" "+c.Old.AsText()+">"+c.New.AsText())
		}
		if want := []string{"type >Bug", "type Bug>Epic", "type Epic>"}; !slices.Equal(got, want) {
			t.Errorf("history %q, want %q", got, want)
		}
	})
}

func TestServerWithoutIssueTypes(t *testing.T) {
	bothAPIs(t, func(t *testing.T, w *world) {
		w.use(func(g *githubsim.GitHub) error {
			g.RemoveIssueTypes()
			return nil
		})
		if err := w.Check(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, has := w.typeField(); has {
			t.Error("the schema has a type")
		}
		key := w.write(create(fields{"title": text("t"), "type": value.Null()})).Key
		w.write(update(key, fields{"title": text("u")}))
		rec := w.read(key)
		if _, has := rec.Fields["type"]; has || !slices.Contains(rec.Inapplicable, "type") {
			t.Errorf("the fields are %v, and %v are inapplicable", rec.Fields, rec.Inapplicable)
		}
		if items := w.changes(); len(items) != 1 || items[0].Revision != rec.Revision {
			t.Errorf("listed %v, want the revision %s", items, rec.Revision)
		}
		wantError(t, "a type", w.try(update(key, fields{"type": text("Bug")})).Err, connectors.ClassInvalid, "type")
	})
}

func TestTypeWithoutPushAccess(t *testing.T) {
	w := newWorld(t, setup{})
	w.env.Auth.Secret = connectors.NewSecret(githubsim.ReaderToken)
	w.reopen()
	wantError(t, "create", w.try(create(fields{"title": text("t"), "type": text("Bug")})).Err, connectors.ClassDenied, "type")
	key := w.write(create(fields{"title": text("t")})).Key
	wantError(t, "update", w.try(update(key, fields{"type": text("Bug")})).Err, connectors.ClassInvalid, "type")
}

// None of these edits changes the issue's updated_at.
func TestPollingFindsTypesAndParents(t *testing.T) {
	w := newWorld(t, setup{})
	first, second, key := w.userCreates("first"), w.userCreates("second"), w.userCreates("child")
	w.advance(time.Hour)
	w.changes()
	for _, edit := range [][2]string{{"parent", string(first)}, {"parent", string(second)}, {"parent", ""}, {"type", "Task"}, {"type", "Bug"}, {"type", ""}} {
		w.advance(time.Hour)
		before := w.read(key).Revision
		w.userEdits(key, edit[0], edit[1])
		w.wantChanges(edit[0]+" "+edit[1], key)
		if rec := w.read(key); rec.Fields[edit[0]].AsText() != edit[1] || rec.Revision == before {
			t.Errorf("after %v, the fields are %v, and the revision went from %s to %s", edit, rec.Fields, before, rec.Revision)
		}
	}
}

func TestSubIssueLimits(t *testing.T) {
	w := newWorld(t, setup{wrap: unchecked})
	full, deepest := w.userCreates("full"), w.userCreates("level 1")
	for range 100 {
		w.userEdits(w.userCreates("child"), "parent", string(full))
	}
	for range 7 {
		deepest = w.write(create(fields{"title": text("next level"), "parent": text(string(deepest))})).Key
		if w.read(deepest).Fields["parent"].IsNull() {
			t.Fatal("a level within the limit has no parent")
		}
	}
	for _, parent := range []connectors.Key{full, deepest} {
		key := w.write(create(fields{"title": text("t"), "parent": text(string(parent))})).Key
		wantFields(t, w.read(key), fields{"parent": value.Null()})
		e := wantError(t, "update", w.try(update(key, fields{"title": text("u"), "parent": text(string(parent))})).Err, connectors.ClassInvalid, "parent")
		if !strings.Contains(e.Message, "at most 100 sub-issues") {
			t.Errorf("the reason is %q", e.Message)
		}
	}
}
