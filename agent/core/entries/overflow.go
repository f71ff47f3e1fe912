package entries

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// A received text that exceeds the system's limit is shortened there, and attached in full. That file is
// the copy of an entry that no pact has: loadEntries derives the entry from the text. When the text is
// edited or withdrawn, the entry reads as deleted, and the file is removed like any withdrawn copy.

// The ID of such an entry is overflowTag, a hash of its source and a hash of its content.
const (
	overflowTag     = "\x00text"
	overflowIDBytes = len(overflowTag) + 6 // without the hash of the content
)

func isOverflow(child crdt.RecordID) bool { return bytes.HasPrefix(child[:], []byte(overflowTag)) }

func overflowPrefix(rc *record.Context, source string) string {
	sum := sha256.Sum256(append(rc.Shadow.ID[:], source...))
	return (overflowTag + string(sum[:]))[:overflowIDBytes]
}

// overflowEntry returns the entry for the file of a text. from is the text's comment, or describes its field.
func overflowEntry(rc *record.Context, source, text string, from entry) entry {
	file := textFile(source, text)
	file.Internal = from.internal()
	from.content, from.overflow = entryContent(connectors.Attachments, &file), text
	copy(from.child[:], overflowPrefix(rc, source)+string(file.Sum[:]))
	return from
}

// overflowEntries returns the entries of the files that a record should have for its shortened texts, and
// deleted entries for those that it has but should not.
func overflowEntries(t *txn.Txn, rc *record.Context, rule model.CollectionRule) ([]entry, error) {
	caps := rc.Sys.Capabilities.Collections[connectors.Attachments]
	field, bound := rc.Pact.Field(rule.Field())
	if rule.Collection() != connectors.Attachments || !caps.Add || !bound || rc.Rec == nil {
		return nil, nil
	}
	written, err := writtenOverflows(t, rc)
	if err != nil {
		return nil, err
	}
	wanted, err := commentOverflows(t, rc, written)
	if err != nil {
		return nil, err
	}
	if caps.Delete { // otherwise each edit of the field would leave a file behind
		more, err := fieldOverflows(t, rc)
		if err != nil {
			return nil, err
		}
		wanted = append(wanted, more...)
	}
	for i := range wanted {
		wanted[i].forceInternal = wanted[i].forceInternal || field.Visibility == pact.VisibilityInternal || rule.Hides()
	}
	wanted = slices.DeleteFunc(wanted, func(e entry) bool { return e.internal() && !caps.Internal })
	for _, child := range written {
		if !slices.ContainsFunc(wanted, func(e entry) bool { return e.child == child }) {
			wanted = append(wanted, entry{child: child, deleted: true, content: entryContent(connectors.Attachments, &connectors.Entry{Name: nameWithdrawn})})
		}
	}
	return wanted, nil
}

// writtenOverflows returns the IDs of the entries whose files are in the read.
func writtenOverflows(t *txn.Txn, rc *record.Context) (ids []crdt.RecordID, err error) {
	if !slices.ContainsFunc(rc.Rec.Attachments(), func(c connectors.Entry) bool { return textFileName.MatchString(c.Name) }) {
		return nil, nil
	}
	links, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, connectors.Attachments)
	for _, c := range rc.Rec.Attachments() {
		if link, linked := links[c.Key]; linked && isOverflow(link.Child) {
			ids = append(ids, link.Child)
		}
	}
	return ids, err
}

// commentOverflows returns the entries for the copies of comments that are shortened.
func commentOverflows(t *txn.Txn, rc *record.Context, written []crdt.RecordID) (out []entry, err error) {
	var marked []string // a format may escape the mark's parentheses
	for _, c := range rc.Rec.Comments() {
		if c.Author.Self && strings.Contains(c.Body, strings.Trim(model.ShortenedMark, "()")) {
			marked = append(marked, c.Key)
		}
	}
	rule := ruleOf(t, rc.System, connectors.Comments)
	long, ok := rule.(model.LongTextRule)
	if !ok || len(marked)+len(written) == 0 {
		return nil, nil
	}
	links, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, connectors.Comments)
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(links)) {
		link := links[key]
		source := commentSource(link.Child.String())
		hasFile := slices.ContainsFunc(written, func(id crdt.RecordID) bool { return string(id[:overflowIDBytes]) == overflowPrefix(rc, source) })
		if link.Gone || link.Duplicate || link.Superseded || isLocalOriginal(t, rc, &link) || !hasFile && !slices.Contains(marked, key) {
			continue
		}
		e, ok, err := loadEntry(t, rc, rule, link.Child)
		if err != nil {
			return nil, err
		}
		if !ok || e.deleted {
			continue
		}
		shown := &e
		if c := copyOf(rc, link).entry; c != nil {
			shown = e.shownBy(c)
		}
		if text, ok := long.Overflow(e.author, e.source, time.UnixMilli(e.atMillis).UTC(), shown.copyText()); ok {
			out = append(out, overflowEntry(rc, source, text, e))
		}
	}
	return out, nil
}

// fieldOverflows returns the entries for the fields that are shortened.
func fieldOverflows(t *txn.Txn, rc *record.Context) (out []entry, err error) {
	b := t.Config.Systems[rc.System].Binding
	long, ok := b.(model.LongTextBinding)
	for i := 0; ok && i < len(b.Fields()); i++ {
		f := b.Fields()[i]
		if !b.Receives(f) || !long.MayOverflow(f, rc.Rec.Fields) {
			continue
		}
		r, err := t.DesiredRegister(rc.Key(f))
		if err != nil {
			return nil, err
		}
		v, _ := txn.ReadableValue(t, rc.Pact, &r) // null has no overflow
		if text, ok := fields.RecordBinding(t, rc.System, rc.Rec).(model.LongTextBinding).Overflow(f, v, rc.Rec.Fields); ok {
			out = append(out, overflowEntry(rc, fieldSource(f), text, entry{site: r.Op.Author.Site, atMillis: r.Op.Stamp.Millis(), version: r.Op.ID()}))
		}
	}
	return out, nil
}

// loadOverflow is loadEntry for an entry of overflowEntries.
func loadOverflow(t *txn.Txn, rc *record.Context, rule model.CollectionRule, child crdt.RecordID) (entry, bool, error) {
	all, err := overflowEntries(t, rc, rule)
	if i := slices.IndexFunc(all, func(e entry) bool { return e.child == child }); i >= 0 {
		return all[i], true, err
	}
	return entry{}, false, err
}
