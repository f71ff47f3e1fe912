package conformance

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func testUnknownKey(c *check) {
	key := c.UnknownKey
	if c.source != nil {
		c.wantMissing("Read of an unknown key", key)
	}
	if c.sink != nil {
		c.wantWriteError("update of an unknown key", updateWrite(key, textValue(c.Fields.Text, canary)), connectors.ClassNotFound)
	}
}

func testRecordComplete(c *check) {
	f := c.Fields
	key := c.create(nil)
	rec, again := c.read(key), c.read(key)
	for _, name := range c.Fields.Names() {
		if _, ok := rec.Fields[name]; !ok {
			c.errorf("Record.Fields lacks %q; an empty field must be present and null", name)
		}
	}
	if rec.Deleted || rec.Restricted {
		c.errorf("a new record is marked Deleted or Restricted")
	}
	// A plain database table records neither times nor authors, and some systems
	// without revisions record only the creation time.
	if c.caps.History || !rec.Created.IsZero() && (c.caps.Revisions || !rec.Updated.IsZero()) {
		if rec.Created.IsZero() || rec.Updated.Before(rec.Created) {
			c.errorf("Record.Created is %s and Updated is %s; both must be set, in this order", rec.Created, rec.Updated)
		}
	}
	if hasAuthor := c.caps.History || rec.CreatedBy != (connectors.Actor{}); hasAuthor && c.sink != nil && !rec.CreatedBy.Self {
		c.errorf("Record.CreatedBy.Self is false for a record that the connector created")
	}
	clear(rec.Fields)
	if len(again.Fields) == 0 {
		c.errorf("two reads share one Fields map; a result must belong to the caller")
	}
	if f.Long == "" {
		return
	}
	c.update(key, values{f.Long: c.longText("filled")})
	c.update(key, values{f.Long: value.Null()})
	if got, ok := c.read(key).Fields[f.Long]; !ok || !got.IsNull() {
		c.errorf("%q was set to null, and must be present and null when read", f.Long)
	}
}

func testReadBatch(c *check) {
	a, b := c.create(nil), c.create(nil)
	keys := []connectors.Key{b, c.UnknownKey, a, b}
	for len(keys) <= min(c.caps.ReadBatch, 200) { // more than one batch
		keys = append(keys, a)
	}
	want := map[connectors.Key]connectors.Record{a: c.read(a), b: c.read(b)}
	results := c.source.Read(c.ctx, keys, connectors.Selection{})
	if len(results) != len(keys) {
		c.fatalf("Read returned %d results for %d keys, some of them duplicates", len(results), len(keys))
	}
	for i, result := range results {
		if keys[i] == c.UnknownKey {
			c.wantClass("Read of an unknown key in a batch", result.Err, connectors.ClassNotFound)
			continue
		}
		c.must("Read of an existing key in a batch with an unknown one", result.Err)
		if part := difference(result.Record, want[keys[i]], connectors.Selection{}); part != "" {
			c.fatalf("result %d of a batch differs from a single Read of %s in %s", i, keys[i], part)
		}
	}
	if n := len(c.source.Read(c.ctx, nil, connectors.Selection{})); n != 0 {
		c.errorf("Read returned %d results for no keys", n)
	}
}

// narrowSelection selects one field and no collection.
func (s *session) narrowSelection() connectors.Selection {
	return connectors.Selection{Fields: []string{s.Fields.Text}, Collections: []connectors.Collection{}}
}

func testSelection(c *check) {
	key := c.createRich()
	full := c.read(key)
	selections := []connectors.Selection{c.narrowSelection(), {Fields: c.Fields.Names()}}
	if c.caps.Has(connectors.Comments) {
		selections = append(selections, connectors.Selection{Fields: []string{}, Collections: []connectors.Collection{connectors.Comments}})
	}
	for _, sel := range selections {
		rec := c.readSelected(key, sel)
		if part := difference(rec, c.expectedUnder(full, sel), sel); part != "" {
			c.errorf("Read with the selection %+v differs from a full Read in %s", sel, part)
		}
		for name, entries := range full.Children {
			if c.caps.Collections[name].Complete && len(rec.Children[name]) < len(entries) && !slices.Contains(rec.Partial, name) {
				c.errorf("the collection %s was left out but is not in Record.Partial, so its entries would count as deleted", name)
			}
		}
	}
}

func testRestricted(c *check) {
	key := c.create(nil)
	before, cursor := c.read(key), c.catchUp()
	c.must("Users.Restrict", c.Users.Restrict(c.ctx, key))
	c.awaitChange(cursor, "a restriction", before)
	for _, sel := range []connectors.Selection{{}, c.narrowSelection()} {
		rec := c.readSelected(key, sel)
		if !rec.Restricted {
			c.errorf("Record.Restricted is false for a restricted record, with the selection %+v", sel)
		}
		q := connectors.Query{Cursor: cursor, Select: sel}
		embedded := map[string]*connectors.Record{
			"Changes": c.await(q, key)[key].Record,
			"Scan":    c.awaitScan(c.source, connectors.Query{Select: sel}, key)[key].Record,
		}
		if c.sink != nil {
			w := c.textUpdate(key)
			w.Select = sel
			embedded["Write"] = c.write(w).Record
		}
		for call, rec := range embedded {
			if rec != nil && !rec.Restricted {
				c.errorf("Record.Restricted is false in the result of %s, with the selection %+v", call, sel)
			}
		}
	}
}

func testRevision(c *check) {
	key := c.create(nil)
	first, second := c.read(key), c.read(key)
	if first.Revision == "" {
		c.fatalf("Revisions is declared, but Record.Revision is empty")
	}
	if first.Revision != second.Revision {
		c.errorf("the revision changed from %q to %q between two reads", first.Revision, second.Revision)
	}
	cursor := c.catchUp()
	c.userEdit(key, c.newText())
	c.awaitChange(cursor, "an edit", second)
}

func testUndeclaredRevisions(c *check) {
	if revision := c.read(c.create(nil)).Revision; revision != "" {
		c.errorf("Record.Revision is %q, but Revisions is not declared", revision)
	}
}

// testClock checks that a new record has the current time after correction.
func testClock(c *check) {
	const tolerance = 3 * time.Second // coarse clocks, and the resolution of a Date header
	before := c.Env.Now()
	rec := c.read(c.create(nil))
	after := c.Env.Now()
	offset, ok := c.object.(connectors.Clocked).ClockOffset()
	if !ok {
		c.fatalf("ClockOffset is still unknown after a Read")
	}
	if rec.Created.IsZero() {
		rec.Created = rec.Updated // the same for a new record
	}
	if rec.Created.IsZero() {
		c.skip("records have no creation time")
	}
	if at := rec.Created.Add(-offset); at.Before(before.Add(-tolerance)) || at.After(after.Add(tolerance)) {
		c.errorf("Record.Created, corrected by the offset %s, is %s, but the record was created between %s and %s; check time zones",
			offset, at.UTC(), before.UTC(), after.UTC())
	}
}
