package conformance

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// createListed adds n records as a user and waits until Changes lists them. It
// returns a cursor that precedes them.
func (c *check) createListed(n int) (connectors.Cursor, []connectors.Key) {
	cursor := c.catchUp()
	keys := make([]connectors.Key, n)
	for i := range keys {
		keys[i] = c.userCreate()
	}
	c.awaitAfter(cursor, keys...)
	return cursor, keys
}

// awaitScan scans until a scan lists all keys.
func (c *check) awaitScan(source connectors.Source, q connectors.Query, keys ...connectors.Key) (found listing) {
	if !c.eventually(c.listingTimeout(), func() bool {
		found = c.scan(source, q)
		return found.missing(keys...) == nil
	}) {
		c.fatalf("Scan with Limit %d did not list %v within %s", q.Limit, found.missing(keys...), c.listingTimeout())
	}
	return found
}

func testChangesInitial(c *check) {
	keys := []connectors.Key{c.create(nil), c.userCreate(), c.userCreate()}
	c.await(connectors.Query{Limit: 2}, keys...)
}

func testChangesComplete(c *check) {
	cursor, keys := c.createListed(3)
	c.await(connectors.Query{Cursor: cursor, Limit: 2}, keys...)
}

func testChangesDuringEdits(c *check) {
	cursor, keys := c.createListed(3)
	page, err := c.source.Changes(c.ctx, connectors.Query{Cursor: cursor, Limit: 1})
	c.must("Changes", err)
	var before []connectors.Record
	for _, key := range keys {
		before = append(before, c.read(key))
		c.userEdit(key, c.newText())
	}
	c.awaitChange(page.Next, "edits between two pages", before...)
}

func testChangesAfterRestart(c *check) {
	start, first := c.createListed(1)
	middle, second := c.createListed(1)
	c.restart(nil)
	c.await(connectors.Query{Cursor: start, Limit: 2}, first[0], second[0])
	c.restart(nil)
	c.awaitAfter(middle, second[0])
}

func testScanComplete(c *check) {
	const limit = 2
	keys := []connectors.Key{c.create(nil), c.userCreate(), c.userCreate()}
	all := c.awaitScan(c.source, connectors.Query{}, keys...)
	paged, _ := c.pages("Scan", func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
		page, err := c.source.Scan(ctx, q)
		if len(page.Items) > limit {
			c.fatalf("Scan with Limit %d returned %d items", limit, len(page.Items))
		}
		return page, err
	}, connectors.Query{Limit: limit, KeysOnly: true})
	for key := range all {
		if _, ok := paged[key]; !ok && c.created[key] {
			c.errorf("Scan with Limit %d omits %s, which a scan without a limit lists", limit, key)
		}
	}
}

// testScanDuringEdits edits the records of the first page before it continues.
// With offset pagination by update time, that shifts other records out of view.
func testScanDuringEdits(c *check) {
	keys := []connectors.Key{c.userCreate(), c.userCreate(), c.userCreate()}
	before := c.awaitScan(c.source, connectors.Query{KeysOnly: true}, keys...)
	edited := false
	found, _ := c.pages("Scan", func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
		page, err := c.source.Scan(ctx, q)
		for _, item := range page.Items {
			if !edited && c.created[item.Key] {
				edited = true
				c.userEdit(item.Key, c.newText())
			}
		}
		return page, err
	}, connectors.Query{Limit: 2, KeysOnly: true})
	for key := range before {
		if _, ok := found[key]; !ok && c.created[key] {
			c.errorf("Scan omits %s after a record on an earlier page was edited", key)
		}
	}
}

func testScanNoSideEffects(c *check) {
	cursor := c.catchUp()
	key := c.userCreate()
	c.awaitScan(c.source, connectors.Query{KeysOnly: true}, key)
	c.awaitAfter(cursor, key)
}

func testItemRecord(c *check) {
	cursor := c.catchUp()
	key := c.createRich()
	carried := false
	for _, sel := range []connectors.Selection{{}, c.narrowSelection()} {
		for method, found := range map[string]listing{
			"Changes": c.await(connectors.Query{Cursor: cursor, Select: sel}, key),
			"Scan":    c.awaitScan(c.source, connectors.Query{Select: sel}, key),
		} {
			item := found[key]
			if item.Record == nil {
				continue
			}
			carried = true
			if part := difference(*item.Record, c.expectedUnder(c.read(key), sel), sel); part != "" {
				c.errorf("%s with the selection %+v: Item.Record differs from a Read in %s", method, sel, part)
			}
		}
	}
	if !carried {
		c.skip("listings do not carry records")
	}
}

// testItemSummary uses records that were never edited, so that a lagging index cannot make a summary differ.
func testItemSummary(c *check) {
	cursor, filled := c.catchUp(), values{}
	if c.Fields.Enum != "" {
		filled[c.Fields.Enum] = value.Text(c.Fields.EnumValues[0])
	}
	if slices.Contains(c.caps.Deltas, c.Fields.Set) {
		maps.Copy(filled, c.setOf("summarized"))
	}
	users, written := c.userCreate(), c.create(filled)
	keys := []connectors.Key{users, written}
	if c.sink != nil && c.caps.Correlation { // the agent then never creates a record without a key
		written, _ = c.createCorrelated()
		keys = append(keys, written)
	}
	q := connectors.Query{Summarize: lists.SortedKeys(c.read(users).Fields), KeysOnly: true}
	listings := map[string]listing{"Scan": c.awaitScan(c.source, q, keys...)}
	q.Cursor = cursor
	listings["Changes"] = c.await(q, users)
	summarized := false
	for method, found := range listings {
		for _, key := range keys {
			if s := found[key].Summary; s != nil {
				summarized = true
				if problem := summaryProblem(s, c.read(key), key == written && c.sink != nil); problem != "" {
					c.errorf("%s: Item.Summary %s", method, problem)
				}
			}
		}
	}
	if !summarized {
		c.skip("listings have no summaries")
	}
}

// summaryProblem returns how a summary contradicts a record, or "". written means that a Write created the record.
func summaryProblem(s *connectors.Summary, rec connectors.Record, written bool) string {
	for name, v := range s.Fields {
		if read, ok := rec.Fields[name]; ok && !read.Equal(v) {
			return "differs from a Read in the field " + name
		}
	}
	switch {
	case !s.Updated.IsZero() && !s.Updated.Equal(rec.Updated):
		return "differs from a Read in Updated"
	case s.Foreign && written:
		return "is Foreign for a record that a Write created"
	}
	return ""
}

func testTimeRanges(c *check) {
	if !implements[connectors.Clocked](c.object) {
		c.fatalf("the object declares TimeRanges, but does not implement Clocked")
	}
	_, keys := c.createListed(3)
	const margin = 10 * time.Minute
	updated := c.read(keys[0]).Updated.Truncate(time.Minute)
	before, after := updated.Add(-margin), updated.Add(margin)
	past := func(q connectors.Query) listing {
		found, _ := c.pages("Changes", c.source.Changes, q)
		return found
	}
	for _, keysOnly := range []bool{false, true} {
		if missing := past(connectors.Query{Since: before, Until: after, Limit: 2, KeysOnly: keysOnly}).missing(keys...); missing != nil {
			c.errorf("Changes with Since and Until omits %v, which changed in that range", missing)
		}
		if missing := past(connectors.Query{Since: before.Add(-margin), Until: before, KeysOnly: keysOnly}).missing(keys...); len(missing) < len(keys) {
			c.errorf("Changes with Until lists records that changed later")
		}
	}
	c.await(connectors.Query{Since: before, Limit: 2}, keys...)
	cursor, rec := c.cursor, c.read(keys[0])
	c.userEdit(keys[0], c.newText())
	c.awaitChange(cursor, "an edit after a listing with Since", rec)
}

func testAck(c *check) {
	ack := func(cursor connectors.Cursor) { c.must("Ack", c.object.(connectors.Acker).Ack(c.ctx, cursor)) }
	c.createListed(1)
	acked, unacked := c.createListed(1)
	ack(acked)
	ack(acked) // calls may be repeated
	c.restart(nil)
	c.awaitAfter(acked, unacked...)
	ack(c.cursor)
	c.createListed(1)
}

func testCursorMalformed(c *check) {
	for _, bad := range []connectors.Cursor{{0xff, 0xff, 0xff}, {0x00}, connectors.Cursor("\xfe a cursor of a future version")} {
		_, err := c.source.Changes(c.ctx, connectors.Query{Cursor: bad, Limit: 1})
		c.wantClass("Changes with a malformed cursor", err, connectors.ClassCursorExpired)
		_, err = c.source.Scan(c.ctx, connectors.Query{Cursor: bad, Limit: 1})
		c.wantClass("Scan with a malformed cursor", err, connectors.ClassCursorExpired)
	}
}

func testCursorExpired(c *check) {
	cursor := c.catchUp()
	key := c.userCreate()
	c.cursor = nil
	c.restart(c.Scope.ExpireCursors)
	_, err := c.source.Changes(c.ctx, connectors.Query{Cursor: cursor})
	c.wantClass("Changes with an expired cursor", err, connectors.ClassCursorExpired)
	c.await(connectors.Query{}, key)
	c.createListed(1)
}
