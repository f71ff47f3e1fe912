package conformance

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func changesOf(rec connectors.Record, field string) []connectors.Change {
	return lists.Without(rec.History, func(c connectors.Change) bool { return c.Field != field })
}

func testHistory(c *check) {
	text := c.Fields.Text
	key := c.create(nil)
	chain := []value.Value{c.read(key).Fields[text]}
	for range 2 {
		c.update(key, c.newText())
		chain = append(chain, c.read(key).Fields[text])
	}
	rec := c.read(key)
	changes := changesOf(rec, text)
	if len(changes) > 0 && changes[0].Old.IsNull() { // some systems record the creation too
		changes = changes[1:]
	}
	if len(changes) != 2 {
		c.fatalf("Record.History has %d changes of %q, want 2", len(changes), text)
	}
	for i, change := range changes {
		if !change.Old.Equal(chain[i]) || !change.New.Equal(chain[i+1]) {
			c.errorf("change %d is %s to %s, want %s to %s", i, change.Old, change.New, chain[i], chain[i+1])
		}
		if change.At.IsZero() || change.At.Before(rec.Created) {
			c.errorf("change %d is dated %s, before the creation at %s", i, change.At, rec.Created)
		}
	}
	ids := map[string]bool{}
	for i, change := range rec.History {
		if change.ID == "" || ids[change.ID] {
			c.errorf("Change.ID %q is empty or not unique within the record", change.ID)
		}
		ids[change.ID] = true
		if i > 0 && change.At.Before(rec.History[i-1].At) {
			c.errorf("Record.History is not sorted oldest first")
		}
	}
	if !slices.EqualFunc(rec.History, c.read(key).History, func(a, b connectors.Change) bool { return a.ID == b.ID }) {
		c.errorf("Change.ID differs between two reads")
	}
}

func testHistoryActors(c *check) {
	key := c.create(nil)
	c.update(key, c.newText())
	c.userEdit(key, c.newText())
	changes := changesOf(c.read(key), c.Fields.Text)
	if len(changes) < 2 {
		c.fatalf("Record.History has %d changes of %q, want 2", len(changes), c.Fields.Text)
	}
	c.wantAuthors("edit", changes[len(changes)-2].Actor, changes[len(changes)-1].Actor)
}

// wantAuthors checks the authors of two edits or entries, the first made by the connector and the
// second by a user. kind names them in failures.
func (c *check) wantAuthors(kind string, own, user connectors.Actor) {
	if !own.Self {
		c.errorf("Actor.Self is false for the connector's own %s, which would be synced back as an echo", kind)
	}
	if user.Self {
		c.errorf("Actor.Self is true for a user's %s, which would be dropped as an echo", kind)
	}
	if user.Person == (connectors.Person{}) {
		c.errorf("the author of a user's %s has no ID, e-mail address or name", kind)
	}
}

func testUndeclaredHistory(c *check) {
	key := c.create(nil)
	c.update(key, c.newText())
	if n := len(c.read(key).History); n > 0 {
		c.errorf("Record.History has %d changes, but History is not declared", n)
	}
}
