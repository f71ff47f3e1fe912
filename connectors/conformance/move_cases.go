package conformance

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

func testMovedOut(c *check) {
	key := c.userCreate()
	c.must("Users.MoveOut", c.Users.MoveOut(c.ctx, key))
	if into := c.wantMissing("Read of a moved record", key); into != "" {
		c.errorf("Error.MergedInto is set for a record that was only moved")
	}
	if checker, ok := c.object.(connectors.ScopeChecker); ok {
		checkInScope(c, checker, key)
	}
	if c.sink != nil {
		c.wantWriteError("update of a moved record", c.textUpdate(key), connectors.ClassNotFound)
	}
}

// checkInScope checks that a ScopeChecker tells a record in scope from one that was moved.
func checkInScope(c *check, checker connectors.ScopeChecker, moved connectors.Key) {
	_, kept := c.createListed(2) // the listing has caught up with the move too
	found, err := checker.InScope(c.ctx, []connectors.Key{kept[0], moved, kept[1], "no such key"})
	if errors.Is(err, errors.ErrUnsupported) {
		return
	}
	c.must("InScope", err)
	if slices.Sort(found); !slices.Equal(found, slices.Sorted(slices.Values(kept))) {
		c.errorf("InScope returned %v, want %v and not the moved record %s", found, kept, moved)
	}
}

func testMovedBack(c *check) {
	_, keys := c.createListed(1)
	c.must("Users.MoveOut", c.Users.MoveOut(c.ctx, keys[0]))
	cursor := c.catchUp()
	c.must("Users.MoveBack", c.Users.MoveBack(c.ctx, keys[0]))
	c.awaitAfter(cursor, keys[0])
	c.read(keys[0])
}

func testMerged(c *check) {
	_, keys := c.createListed(2)
	survivor, merged := keys[0], keys[1]
	users := c.Users
	c.userEdit(merged, c.newText())
	for _, key := range keys {
		c.must("Users.Comment", users.Comment(c.ctx, key, "before the merge", false))
		if users.Attach != nil && c.caps.Has(connectors.Attachments) {
			c.userAttach(key, "merge.txt", "content", false)
		}
	}
	cursor := c.catchUp()
	before := map[connectors.Key]connectors.Record{"": c.read(survivor), merged: c.read(merged)} // by Entry.MergedFrom
	c.must("Users.Merge", users.Merge(c.ctx, merged, survivor))

	if into := c.wantMissing("Read of a merged record", merged); into != survivor {
		c.errorf("Error.MergedInto is %q, want the survivor %q", into, survivor)
	}
	if _, ok := c.poll(connectors.Query{Cursor: cursor}, func(l listing) bool { return l[survivor].Key != "" || l[merged].Key != "" }); !ok {
		c.errorf("within %s, Changes listed neither record of a merge", c.listingTimeout())
	}
	after := c.read(survivor)
	for name, entries := range after.Children {
		for _, e := range entries {
			if e.MergedFrom == connectors.UnknownRecord {
				continue // the agent asks about it
			}
			if !slices.ContainsFunc(before[e.MergedFrom].Children[name], func(old connectors.Entry) bool { return old.Key == e.Key }) {
				c.errorf("%s: the entry %s has MergedFrom %q, but that record did not have its key", name, e.Key, e.MergedFrom)
			}
		}
	}
	c.must("Users.Comment", users.Comment(c.ctx, survivor, "after the merge", false))
	if later := c.read(survivor).Children[connectors.Comments]; len(later) > 0 && later[len(later)-1].MergedFrom != "" {
		c.errorf("a comment that was written after the merge has MergedFrom")
	}
	for _, change := range after.History {
		if change.Field == c.Fields.Text && !slices.ContainsFunc(before[""].History, func(old connectors.Change) bool { return old.ID == change.ID }) {
			c.errorf("the survivor's history includes an edit of the merged record")
		}
	}
	if !after.Fields[c.Fields.Text].Equal(before[""].Fields[c.Fields.Text]) {
		c.errorf("the survivor has the text of the merged record")
	}
}
