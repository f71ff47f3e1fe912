package conformance

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var listsNewEntries = need{
	unmet: "the object declares UnlistedNewEntries, so the agent rereads records in turn",
	met:   func(s *session) bool { return !s.caps.UnlistedNewEntries },
}

type collectionFilter func(connectors.CollectionCapabilities) bool

func canAdd(c connectors.CollectionCapabilities) bool       { return c.Add }
func canUpdate(c connectors.CollectionCapabilities) bool    { return c.Update }
func canDelete(c connectors.CollectionCapabilities) bool    { return c.Delete }
func canChange(c connectors.CollectionCapabilities) bool    { return c.Update || c.Delete }
func cannotUpdate(c connectors.CollectionCapabilities) bool { return !c.Update }
func cannotDelete(c connectors.CollectionCapabilities) bool { return !c.Delete }
func isComplete(c connectors.CollectionCapabilities) bool   { return c.Complete }

// collections returns the collections that pass the filter and to which the suite
// can add entries.
func (s *session) collections(filter collectionFilter) []connectors.Collection {
	return slices.DeleteFunc(lists.SortedKeys(s.caps.Collections), func(name connectors.Collection) bool {
		caps := s.caps.Collections[name]
		return !caps.Add || !filter(caps) || !isStandard(name) && s.Fields.Entries[name] == nil
	})
}

func isStandard(name connectors.Collection) bool {
	return slices.Contains(connectors.StandardCollections(), name)
}

// workSeconds is exact in systems that store hours with two decimals.
const workSeconds = 5400

// body returns Markdown in the format of a collection.
func (s *session) body(name connectors.Collection, markdown string) string {
	return encode(s.caps.Collections[name].Format, markdown)
}

// entryWrite returns a write that adds a valid entry to any collection.
func (s *session) entryWrite(key connectors.Key, name connectors.Collection, text string) connectors.Write {
	var w connectors.Write
	switch name {
	case connectors.Attachments:
		w = attachWrite(key, text+".txt", []byte(text))
	case connectors.Comments:
		w = addWrite(key, name, connectors.EntryInput{Body: s.body(name, text)})
	case connectors.Worklogs:
		w = addWrite(key, name, connectors.EntryInput{Body: s.body(name, text), Seconds: workSeconds, At: s.Env.Now()})
	default:
		w = addWrite(key, name, connectors.EntryInput{Fields: s.Fields.Entries[name]})
	}
	w.Correlation = s.newCorrelation()
	return w
}

// entryUpdateWrite returns a write that changes the text and the time spent.
func (s *session) entryUpdateWrite(key connectors.Key, name connectors.Collection, old connectors.Entry, text string) connectors.Write {
	w := s.entryWrite(key, name, text)
	w.Kind, w.Correlation = connectors.WriteUpdateEntry, old.Correlation
	w.Entry.Key, w.Entry.At, w.Entry.Internal = old.Key, old.At, old.Internal
	w.Entry.Seconds *= 2
	return w
}

// entryChange returns a write that changes or deletes an entry.
type entryChange func(key connectors.Key, name connectors.Collection, old connectors.Entry) connectors.Write

func (s *session) entryEditWrite(key connectors.Key, name connectors.Collection, old connectors.Entry) connectors.Write {
	return s.entryUpdateWrite(key, name, old, "changed")
}

func entryDeleteWrite(key connectors.Key, name connectors.Collection, old connectors.Entry) connectors.Write {
	return connectors.Write{Kind: connectors.WriteDeleteEntry, Key: key, Collection: name, Entry: connectors.EntryInput{Key: old.Key}}
}

// entries reads a collection and ends the case unless it has n entries.
func (c *check) entries(key connectors.Key, name connectors.Collection, n int) []connectors.Entry {
	entries := c.read(key).Children[name]
	if len(entries) != n {
		c.fatalf("the record has %d %s, want %d", len(entries), name, n)
	}
	return entries
}

// addEntries adds one entry per text to an empty collection and reads them.
func (c *check) addEntries(key connectors.Key, name connectors.Collection, texts ...string) []connectors.Entry {
	for _, text := range texts {
		c.write(c.entryWrite(key, name, text))
	}
	return c.entries(key, name, len(texts))
}

// addTwice adds two equal entries to a new record, checks the rules that all
// collections share, and returns the first entry and the record.
func (c *check) addTwice(name connectors.Collection, entry func(connectors.Key) connectors.Write) (connectors.Entry, connectors.Record) {
	key := c.create(nil)
	w := entry(key)
	receipt := c.write(w)
	c.write(entry(key))
	got := c.entries(key, name, 2)
	if got[0].Key == "" || got[0].Key == got[1].Key {
		c.errorf("%s: Entry.Key must be unique within the record, but is %q and %q", name, got[0].Key, got[1].Key)
	}
	if receipt.Entry != "" && receipt.Entry != got[0].Key {
		c.errorf("%s: Receipt.Entry is %q, but Entry.Key is %q", name, receipt.Entry, got[0].Key)
	}
	if got[0].Correlation != "" && got[0].Correlation != w.Correlation {
		c.errorf("%s: Entry.Correlation differs from Write.Correlation", name)
	}
	if isStandard(name) && (got[0].At.IsZero() || got[1].At.Before(got[0].At)) {
		c.errorf("%s must have times and be sorted oldest first", name)
	}
	rec := c.read(key)
	for other, entries := range rec.Children {
		if other != name && len(entries) > 0 {
			c.errorf("an entry of %s also appears in %s, so it would be synced twice", name, other)
		}
	}
	return got[0], rec
}

func testEntryFields(c *check) {
	for name, fields := range c.Fields.Entries {
		first, _ := c.addTwice(name, func(key connectors.Key) connectors.Write { return c.entryWrite(key, name, "") })
		for field, want := range fields {
			if got := first.Fields[field]; !got.Equal(want) {
				c.errorf("%s: the field %q is %s, want %s", name, field, got, want)
			}
		}
	}
}

// ownWritesListed probes whether Changes lists the object's own updates, which the port does not
// require. Only cases that cannot make a change as a user call it.
func (c *check) ownWritesListed() bool {
	if c.Users.Create == nil {
		return true // a requirement; see Users
	}
	_, keys := c.createListed(1)
	cursor := c.cursor
	c.update(keys[0], c.newText())
	return c.awaitAfter(cursor, c.userCreate()).missing(keys...) == nil
}

func testEntryListed(c *check) {
	users := c.Users
	for _, name := range c.collections(canAdd) {
		_, keys := c.createListed(1)
		key, before, cursor := keys[0], c.read(keys[0]), c.cursor
		if c.WaitOutOverlap {
			cursor = c.awaitUnlisted(cursor, key)
		}
		switch {
		case name == connectors.Comments && users.Comment != nil:
			c.userComment(key, "listed", false)
		case name == connectors.Worklogs && users.AddWorklog != nil:
			c.must("Users.AddWorklog", users.AddWorklog(c.ctx, key, workSeconds, c.body(name, "listed")))
		case name == connectors.Attachments && users.Attach != nil:
			c.userAttach(key, "listed.txt", "listed", false)
		case c.ownWritesListed():
			c.write(c.entryWrite(key, name, "listed"))
		default:
			continue
		}
		c.awaitChange(cursor, "adding to "+string(name), before)
	}
}

// awaitUnlisted follows the changes until a pass lacks key, and returns the cursor after it. An object that lists
// every record in every pass makes it wait for the whole time.
func (c *check) awaitUnlisted(cursor connectors.Cursor, key connectors.Key) connectors.Cursor {
	c.eventually(c.caps.MaxStaleness+c.listingTimeout(), func() bool {
		listed := false
		for more := true; more; {
			page, err := c.source.Changes(c.ctx, connectors.Query{Cursor: cursor})
			c.must("Changes", err)
			listed = listed || slices.ContainsFunc(page.Items, func(item connectors.Item) bool { return item.Key == key })
			cursor, more = page.Next, page.More
		}
		return !listed
	})
	return cursor
}

func testEntryUpdate(c *check) {
	const text = "first, corrected"
	for _, name := range c.collections(canUpdate) {
		key := c.create(nil)
		before := c.addEntries(key, name, "first", "second")
		w := c.entryUpdateWrite(key, name, before[0], text)
		c.write(w)
		c.write(w) // the operation is idempotent
		after := c.entries(key, name, 2)
		got := after[0]
		if got.Key != before[0].Key || !got.At.Equal(before[0].At) || got.Author.Self != before[0].Author.Self {
			c.errorf("%s: an update must keep the key, position, time and author, but %+v became %+v", name, before[0], got)
		}
		if isStandard(name) && (!strings.Contains(c.decode(got.Format, got.Body), text) || got.Seconds != w.Entry.Seconds) {
			c.errorf("%s: the update was not applied: %+v", name, got)
		}
		if !sameEntry(before[1], after[1]) {
			c.errorf("%s: an update changed another entry from %+v to %+v", name, before[1], after[1])
		}
	}
}

func testEntryDelete(c *check) {
	for _, name := range c.collections(canDelete) {
		key := c.create(nil)
		before := c.addEntries(key, name, "same", "same")
		w := entryDeleteWrite(key, name, before[0])
		c.write(w)
		if err := c.tryWrite(w); err != nil {
			c.wantClass("deleting an entry of "+string(name)+" again", err, connectors.ClassNotFound)
		}
		if left := c.entries(key, name, 1)[0]; left.Key != before[1].Key {
			c.errorf("%s: the first of two equal entries was deleted, but %s remains instead of %s", name, left.Key, before[1].Key)
		}
	}
}

func testEntryChangeListed(c *check) {
	if !c.ownWritesListed() {
		c.skip("Changes leaves out the object's own writes")
	}
	change := func(name connectors.Collection, write entryChange) {
		key := c.create(nil)
		w := write(key, name, c.addEntries(key, name, "entry")[0])
		before, cursor := c.read(key), c.quiesce(key)
		c.write(w)
		c.awaitChange(cursor, w.Kind.String()+" in "+string(name), before)
	}
	for _, name := range c.collections(canUpdate) {
		if isStandard(name) {
			change(name, c.entryEditWrite)
		}
	}
	for _, name := range c.collections(canDelete) {
		change(name, entryDeleteWrite)
	}
}

// quiesce returns a cursor after which the record is no longer listed as
// Provisional, so that a later listing is due to a later change. Listings may
// overlap by minutes, so it gives up after a few seconds.
func (c *check) quiesce(key connectors.Key) connectors.Cursor {
	c.catchUp()
	c.eventually(min(c.ListingDelay, defaultListingDelay), func() bool {
		item, listed := c.changes(connectors.Query{Cursor: c.cursor, KeysOnly: true})[key]
		return !listed || item.Revision != "" && !item.Provisional
	})
	return c.cursor
}

func testCollectionComplete(c *check) {
	for _, name := range c.collections(isComplete) {
		key := c.create(nil)
		before := c.addEntries(key, name, "one", "two", "three")
		c.must("Users.DeleteEntry", c.Users.DeleteEntry(c.ctx, key, name, before[1].Key))
		if slices.Contains(c.read(key).Partial, name) {
			c.errorf("%s is in Record.Partial, although the account sees every entry", name)
		}
		if left := c.entries(key, name, 2); left[0].Key != before[0].Key || left[1].Key != before[2].Key {
			c.errorf("%s: a user deleted the second of three entries, but %+v remain", name, left)
		}
	}
}

func testUndeclaredAdd(c *check) {
	key := c.create(nil)
	for _, name := range append(connectors.StandardCollections(), "no_such_collection") {
		if !c.caps.Collections[name].Add {
			c.wantWriteError("adding to "+string(name)+", although Add is not declared", c.entryWrite(key, name, "entry"), connectors.ClassInvalid)
		}
	}
	for name, entries := range c.read(key).Children {
		if len(entries) > 0 {
			c.errorf("a rejected entry appears in %s", name)
		}
	}
}

// wantRejected checks that a change of an existing entry fails and has no effect, in each collection that passes
// the filter.
func (c *check) wantRejected(filter collectionFilter, write entryChange) {
	for _, name := range c.collections(filter) {
		key := c.create(nil)
		before := c.addEntries(key, name, "unchanged")[0]
		w := write(key, name, before)
		c.wantWriteError(w.Kind.String()+" in "+string(name)+", which is not declared", w, connectors.ClassInvalid)
		if !sameEntry(before, c.entries(key, name, 1)[0]) {
			c.errorf("%s: a rejected write changed the entry", name)
		}
	}
}

func testUndeclaredUpdate(c *check) {
	c.wantRejected(cannotUpdate, c.entryEditWrite)
}

func testUndeclaredEntryDelete(c *check) {
	c.wantRejected(cannotDelete, entryDeleteWrite)
}
