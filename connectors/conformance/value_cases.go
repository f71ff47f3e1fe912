package conformance

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// wantSet fails the case unless Fields.Set has exactly these sorted elements.
func (c *check) wantSet(key connectors.Key, want ...string) {
	got := connectors.Elements(c.read(key).Fields[c.Fields.Set])
	if slices.Sort(got); !slices.Equal(got, want) {
		c.errorf("%q is %q, want %q", c.Fields.Set, got, want)
	}
}

func (s *session) setOf(elements ...string) values {
	return values{s.Fields.Set: connectors.SetOf(elements)}
}

func testSetReplace(c *check) {
	key := c.create(c.setOf("one", "two"))
	c.wantSet(key, "one", "two")
	c.update(key, c.setOf("three"))
	c.wantSet(key, "three")
	c.update(key, c.setOf())
	if v, ok := c.read(key).Fields[c.Fields.Set]; !ok || !v.IsNull() {
		c.errorf("an empty set must be present and null, but is %s", v)
	}
}

func deltaWrite(key connectors.Key, field string, d connectors.Delta) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{field: d}}
}

func testDeltaSet(c *check) {
	key := c.create(c.setOf("kept", "old"))
	c.userEdit(key, c.setOf("kept", "old", "theirs"))
	change := connectors.Delta{Add: []string{"new"}, Remove: []string{"old"}}
	for _, d := range []connectors.Delta{change, change, {}} { // repeated and empty deltas change nothing
		c.write(deltaWrite(key, c.Fields.Set, d))
		c.wantSet(key, "kept", "new", "theirs")
	}
}

func testDeltaNumber(c *check) {
	number := c.Fields.Number
	key := c.create(values{number: value.Int(10)})
	for _, by := range []int64{5, -8} {
		c.write(deltaWrite(key, number, connectors.Delta{By: by}))
	}
	if got := c.read(key).Fields[number]; !got.Equal(value.Int(7)) {
		c.errorf("10 + 5 - 8 is %s, want 7", got)
	}
}

func testRepeatedDelta(c *check) {
	number := c.Fields.Number
	key := c.create(values{number: value.Int(10)})
	first, second := deltaWrite(key, number, connectors.Delta{By: 5}), deltaWrite(key, number, connectors.Delta{By: 5})
	first.Correlation, second.Correlation = c.newCorrelation(), c.newCorrelation()
	for _, w := range []connectors.Write{first, first, second, second} {
		c.write(w)
	}
	if got := c.read(key).Fields[number]; !got.Equal(value.Int(20)) {
		c.errorf("10 and two deltas of 5, each sent twice, make %s, want 20", got)
	}
}

func testUndeclaredDelta(c *check) {
	c.wantWriteError("a delta for a field that Deltas does not list", deltaWrite(c.create(nil), c.Fields.Set, connectors.Delta{Add: []string{"new"}}), connectors.ClassInvalid)
}

func testPerson(c *check) {
	name := c.Fields.Person
	key := c.create(nil)
	ref := cmp.Or(c.Fields.PersonRef, c.read(key).CreatedBy.Ref())
	if ref == "" {
		c.skip("Fields.PersonRef is empty, and the account has no ID or e-mail address")
	}
	assign := func(v value.Value) connectors.Record {
		c.update(key, values{name: v})
		return c.read(key)
	}
	rec := assign(value.Text(ref))
	stored := rec.Fields[name]
	person, described := rec.People[stored.AsText()]
	if stored.AsText() != ref && person.ID != ref {
		c.fatalf("%q was set to %q but is %s, and Record.People does not connect the two", name, ref, stored)
	}
	for key, p := range rec.People {
		if key != p.Ref() || p.Email != strings.ToLower(p.Email) {
			c.errorf("Record.People[%q] is %+v; the key must be its Ref, and the e-mail address must be in lower case", key, p)
		}
	}
	if got, ok := assign(value.Null()).Fields[name]; !ok || !got.IsNull() {
		c.errorf("%q was set to null, and must be present and null when read", name)
	}
	if described && person.ID != "" {
		if got := assign(value.Text(person.ID)).Fields[name]; !got.Equal(stored) {
			c.errorf("%q was set to the ID of %s but is %s; a write must accept the ID and the e-mail address alike", name, stored, got)
		}
	}
}
