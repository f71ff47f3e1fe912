package core_test

import (
	"context"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const ana, kim = "ana@acme.example", "kim@globex.example"

// missingAccountClient is a system without an account for ana. It rejects an assignment to her,
// ignores it, or clears the field.
type missingAccountClient struct {
	memory.Client
	behavior string
}

func (c missingAccountClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	switch {
	case !w.Fields["assignee"].Equal(value.Text(ana)):
	case c.behavior == "refuses":
		return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: "assignee"}
	case c.behavior == "ignores":
		delete(w.Fields, "assignee")
	default:
		w.Fields["assignee"] = value.Null()
	}
	return c.Client.WriteOne(ctx, w)
}

func TestMissingAccountDoesNotUnassignElsewhere(t *testing.T) {
	const rules = "title: title, assignee: {field: assignee, match_by: email, unmapped: keep}"
	for _, behavior := range []string{"refuses", "ignores", "empties"} {
		t.Run(behavior, func(t *testing.T) {
			eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
				w, acme, globex := newYAMLWorld(t, 1, caps, "assignee: {type: person, share: [email]}", rules, rules)
				globex.conn = missingAccountClient{globex.conn, behavior}
				a, b := w.share("assignee", ana)
				for _, title := range []string{"after a create", "after an update"} {
					globex.edit(b, "title", title)
					w.runUntilIdle()
					acme.wantField(a, "title", title)
					acme.wantField(a, "assignee", ana)
					if h := globex.holds(); len(h) != 1 || h["assignee"].Code != "system.invalid" {
						t.Errorf("%s: holds %+v", title, h)
					}
					acme.edit(a, "assignee", kim)
					w.runUntilIdle()
					globex.wantField(b, "assignee", kim)
					acme.edit(a, "assignee", ana)
					w.runUntilIdle()
				}
			})
		})
	}
}

func TestUnidentifiedPersonIsJournaled(t *testing.T) {
	const rules = "title: title, assignee: {field: assignee, match_by: email, unmapped: keep}"
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, _ := newYAMLWorld(t, 1, caps, "assignee: {type: person, share: [email]}", rules, rules)
		a, _ := w.share("assignee", "5b10a28")
		for _, person := range []string{ana, "5b10a28", kim, ""} {
			acme.edit(a, "assignee", person)
			w.runUntilIdle()
		}
		var codes []string
		for _, l := range acme.journalLines(a) {
			if l.Kind == journal.Edited && l.Field == "assignee" {
				codes = append(codes, l.Code)
			}
		}
		if want := []string{"person.unidentified", "", "person.unidentified", "", ""}; !slices.Equal(codes, want) {
			t.Errorf("the edits have the codes %q, want %q", codes, want)
		}
	})
}
