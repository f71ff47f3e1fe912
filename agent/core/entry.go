package core

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// entry is the pact's view of one entry in a child collection.
type entry struct {
	child         crdt.RecordID
	author        string
	site          crdt.Site // the site that wrote it
	atMillis      int64
	content       map[string]value.Value // see entryContent
	deleted       bool
	forceInternal bool // the pact makes every copy internal
	// version is the op that set the entry's current state: its lifecycle op if it is deleted, or
	// else its content op.
	version crdt.OpID
}

func (e *entry) text(part string) string { return e.content[part].AsText() }
func (e *entry) internal() bool          { return e.forceInternal || e.content["internal"].AsBool() }

// entryContent returns the editable parts of an entry, under the pact's names. The author, time and
// parent are sent only once.
func entryContent(collection connectors.Collection, e *connectors.Entry) map[string]value.Value {
	switch collection {
	case connectors.Attachments:
		return map[string]value.Value{
			"name": value.Text(sanitizeFileName(e.Name)), "media": value.Text(e.Media), "bytes": value.Int(e.Bytes),
			"sha256": value.Bytes(e.Sum[:]), "internal": value.Bool(e.Internal),
		}
	case connectors.Worklogs:
		return map[string]value.Value{"body": value.Text(e.Body), "seconds": value.Int(e.Seconds)}
	}
	return map[string]value.Value{"body": value.Text(e.Body), "internal": value.Bool(e.Internal)}
}

// sharedEntryContent is entryContent with the body converted to the pact's markup.
func sharedEntryContent(rule CollectionRule, e *connectors.Entry) map[string]value.Value {
	shared := *e
	shared.Body = rule.Text(e.Body, e.Format)
	return entryContent(rule.Collection(), &shared)
}

// isImmutablePart reports whether a part of an entry is sent only once.
func isImmutablePart(part string) bool { return part == "parent" || part == "author" || part == "at" }

// entryInputOf returns the input for writing a local copy of an entry.
func entryInputOf(rule CollectionRule, e *entry) connectors.EntryInput {
	if rule.Collection() == connectors.Attachments {
		d := connectors.EntryInput{
			At: time.UnixMilli(e.atMillis).UTC(), Internal: e.internal(), Name: e.text("name"), Media: e.text("media"), Bytes: e.content["bytes"].AsInt(),
		}
		copy(d.Sum[:], e.content["sha256"].AsBytes())
		return d
	}
	at := time.UnixMilli(e.atMillis).UTC()
	return connectors.EntryInput{
		At: at, Body: rule.Body(e.author, e.site, at, e.text("body")), Internal: e.internal(), Seconds: e.content["seconds"].AsInt(),
	}
}

// secondsTolerance is how much the durations of a worklog may differ between systems. Some store
// minutes, or hundredths of an hour.
const secondsTolerance = 60

// entryMatches reports whether the local entry c is the result of writing d. It ignores changes to
// white space, line ends, and the spelling of the binding's markup.
func (rc *recordCtx) entryMatches(collection connectors.Collection, c *connectors.Entry, d *connectors.EntryInput) bool {
	diff := c.Seconds - d.Seconds
	same := trimText(c.Body) == trimText(d.Body) || slices.ContainsFunc(rc.sys.Binding.Collections(), func(rule CollectionRule) bool {
		return rule.Collection() == collection && (rule.Text(c.Body, c.Format) == rule.Text(d.Body, "") || differsOnlyInURLs(rule, c.Body, d.Body))
	})
	return same && -secondsTolerance < diff && diff < secondsTolerance &&
		c.Bytes == d.Bytes && normalizeText(value.Text(c.Name)).Equal(normalizeText(value.Text(d.Name)))
}

func (rc *recordCtx) childKey(field crdt.Field, child crdt.RecordID, register crdt.Field) crdt.Key {
	return crdt.Key{Pact: rc.pact.Name, Type: rc.pact.EntriesType(field), Record: child, Field: register}
}

// loadEntries returns the pact's entries in one collection of a record, including deleted ones,
// oldest first.
func (t *step) loadEntries(rc *recordCtx, rule CollectionRule) ([]entry, error) {
	children, err := inbox.Children(t.tx, rc.pact.Name, rc.shadow.ID)
	if err != nil {
		return nil, err
	}
	out, err := t.mergedEntries(rc, rule)
	if err != nil {
		return nil, err
	}
	out = slices.Grow(out, len(children))
	for _, child := range children {
		e, ok, err := t.loadEntry(rc, rule, child)
		if err != nil {
			return nil, err
		}
		if ok {
			out = append(out, e)
		}
	}
	slices.SortFunc(out, func(a, b entry) int {
		if c := cmp.Compare(a.atMillis, b.atMillis); c != 0 {
			return c
		}
		return bytes.Compare(a.child[:], b.child[:])
	})
	return out, nil
}

// loadEntry reads one entry. ok is false if it is incomplete, violates the pact, or belongs to
// another collection or record.
func (t *step) loadEntry(rc *recordCtx, rule CollectionRule, child crdt.RecordID) (e entry, ok bool, err error) {
	field, ok := rc.pact.Field(rule.Field())
	if !ok {
		return e, false, nil
	}
	at := rc.childKey(rule.Field(), child, pact.FieldEntry)
	r, err := t.desiredRegister(at)
	if err != nil {
		return e, false, err
	}
	life, err := t.desiredRegister(at.Sibling(crdt.FieldLifecycle))
	if err != nil || life.IsZero() {
		return e, false, err
	}
	val, isReadable := readableValue(rc.pact, &r)
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	if !isReadable || lifeErr != nil || rc.pact.CheckFeedOp(&life.Op) != "" || pact.CheckValue(field, val) != nil {
		return e, false, nil
	}
	parent, _ := val.Get("parent")
	if owned, err := t.ownsEntry(rc, parent.AsBytes()); err != nil || !owned {
		return e, false, err
	}
	e = decodeEntry(child, &r, val)
	e.forceInternal = field.Visibility == pact.VisibilityInternal
	if l.Deleted {
		e.deleted, e.version = true, life.Op.ID()
	}
	return e, true, nil
}

func decodeEntry(child crdt.RecordID, r *crdt.Register, val value.Value) entry {
	author, _ := val.Get("author")
	name, _ := author.Get("name")
	at, _ := val.Get("at")
	e := entry{
		child: child, author: name.AsText(), site: r.Op.Author.Site, atMillis: at.AsTime().UnixMilli(),
		content: map[string]value.Value{}, version: r.Op.ID(),
	}
	for _, part := range val.Keys() {
		if !isImmutablePart(part) {
			e.content[part], _ = val.Get(part)
		}
	}
	return e
}
