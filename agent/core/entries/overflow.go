package entries

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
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

func overflowPrefix(p *Planner, source string) string {
	sum := sha256.Sum256(append(p.Shadow.ID[:], source...))
	return (overflowTag + string(sum[:]))[:overflowIDBytes]
}

// overflowEntry returns the entry for the file of a text. from is the text's comment, or describes its field.
func overflowEntry(p *Planner, source, text string, from entry) entry {
	file := textFile(source, text)
	file.Internal = from.internal()
	from.content, from.overflow = entryContent(connectors.Attachments, &file), text
	copy(from.child[:], overflowPrefix(p, source)+string(file.Sum[:]))
	return from
}

// overflowEntries returns the entries of the files that a record should have for its shortened texts, and
// deleted entries for those that it has but should not.
func overflowEntries(p *Planner, rule model.CollectionRule) []entry {
	caps := capabilitiesOf(p, connectors.Attachments)
	field, bound := p.Pact.Field(rule.Field())
	if rule.Collection() != connectors.Attachments || !caps.Add || !bound || p.Rec == nil {
		return nil
	}
	written := writtenOverflows(p)
	wanted := commentOverflows(p, written)
	if caps.Delete { // otherwise each edit of the field would leave a file behind
		wanted = append(wanted, fieldOverflows(p)...)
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
	return wanted
}

// writtenOverflows returns the IDs of the entries whose files are in the read.
func writtenOverflows(p *Planner) (ids []crdt.RecordID) {
	if !slices.ContainsFunc(p.Rec.Attachments(), func(c connectors.Entry) bool { return textFileName.MatchString(c.Name) }) {
		return nil
	}
	links := p.Links.In(connectors.Attachments)
	for _, c := range p.Rec.Attachments() {
		if link, linked := links[c.Key]; linked && isOverflow(link.Child) {
			ids = append(ids, link.Child)
		}
	}
	return ids
}

// commentOverflows returns the entries for the copies of comments that are shortened.
func commentOverflows(p *Planner, written []crdt.RecordID) (out []entry) {
	var marked []string // a format may escape the mark's parentheses
	for _, c := range p.Rec.Comments() {
		if c.Author.Self && strings.Contains(c.Body, strings.Trim(model.ShortenedMark, "()")) {
			marked = append(marked, c.Key)
		}
	}
	rule := RuleOf(p.Sys.Binding, connectors.Comments)
	long, ok := rule.(model.LongTextRule)
	if !ok || len(marked)+len(written) == 0 {
		return nil
	}
	links := p.Links.In(connectors.Comments)
	for _, key := range lists.SortedKeys(links) {
		link := links[key]
		source := commentSource(link.Child.String())
		hasFile := slices.ContainsFunc(written, func(id crdt.RecordID) bool { return string(id[:overflowIDBytes]) == overflowPrefix(p, source) })
		if link.Gone || link.Duplicate || link.Superseded || isLocalOriginal(p, &link) || !hasFile && !slices.Contains(marked, key) {
			continue
		}
		e, ok := loadEntry(p, rule, link.Child)
		if !ok || e.deleted {
			continue
		}
		shown := &e
		if c := copyOf(p, link).entry; c != nil {
			shown = e.shownBy(p, c)
		}
		if text, ok := long.Overflow(shown.author, shown.copyText(rule)); ok {
			out = append(out, overflowEntry(p, source, text, e))
		}
	}
	return out
}

// fieldOverflows returns the entries for the fields that are shortened.
func fieldOverflows(p *Planner) (out []entry) {
	b := p.BindingOf(p.System)
	long, ok := b.(model.LongTextBinding)
	for i := 0; ok && i < len(b.Fields()); i++ {
		f := b.Fields()[i]
		if !b.Receives(f) || !long.MayOverflow(f, p.Rec.Fields) {
			continue
		}
		r := p.Desired(p.Key(f))
		o, known := p.Overflows.Lookup(f)
		if !known || o.Version != r.Op.ID() {
			v, _ := p.Readable(&r) // null has no overflow
			o.Text, o.Shortened = model.ForRecord(b, p.Rec).(model.LongTextBinding).Overflow(f, v, p.Rec.Fields)
			o.Version = r.Op.ID()
			p.Overflows.Set(f, o)
		}
		if o.Shortened {
			out = append(out, overflowEntry(p, fieldSource(f), o.Text, entry{site: r.Op.Author.Site, atMillis: r.Op.Stamp.Millis(), version: r.Op.ID()}))
		}
	}
	return out
}
