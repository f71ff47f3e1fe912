package entries

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file sends a description or a comment that is too long for an op, such as a pasted log. The field or the comment is shared
// with only the beginning of the text. The whole text is shared as an attached file. The local system does not have that file:
// its content is derived from the record whenever it is needed.
//
// The file's name has a hash of its source, which is the field or the comment, and a hash of the text. An edit of the text
// therefore withdraws the file and adds a new file.

// fullTextKey is the prefix of the local key of a long text's file. The file's name follows the prefix.
const fullTextKey = "full-text:"

const (
	textMedia = "text/plain"
	// nameHashBytes is the length of each of the two hashes in the name of a text's file.
	nameHashBytes = 4
)

var textFileName = regexp.MustCompile(`^full-text-[0-9a-f]{8}-[0-9a-f]{8}\.txt$`)

// namePrefix returns the start of the names of the files for a source, which is a comment or a field.
func namePrefix(source string) string {
	sum := sha256.Sum256([]byte(source))
	return "full-text-" + hex.EncodeToString(sum[:nameHashBytes]) + "-"
}

// textFile returns the attachment, without a key, that has the text of a source.
func textFile(source, text string) connectors.Entry {
	sum := sha256.Sum256([]byte(text))
	return connectors.Entry{Name: namePrefix(source) + hex.EncodeToString(sum[:nameHashBytes]) + ".txt", Media: textMedia, Bytes: int64(len(text)), Sum: sum}
}

// IsFullText reports whether the local key of an attachment names the file of a long text. Its content
// comes from [FullText], not from the connector.
func IsFullText(attachment string) bool { return strings.HasPrefix(attachment, fullTextKey) }

// fullText is the file of a local field or comment.
type fullText struct {
	file    connectors.Entry
	text    string
	field   crdt.Field        // the pact's field that has the text, or its comments
	comment *connectors.Entry // nil for a field
}

func fieldSource(f crdt.Field) string { return "field " + string(f) }
func commentSource(key string) string { return "comment " + key }

// fullTexts returns a file for each long text of rec, whether or not the text is shared.
func fullTexts(b model.Binding, rec *connectors.Record) (texts []fullText) {
	long, ok := b.(model.LongTextBinding)
	if !ok {
		return nil
	}
	for _, f := range b.Fields() {
		if text, ok := long.FullText(f, rec.Fields); ok {
			file := textFile(fieldSource(f), text)
			file.At = rec.Created
			texts = append(texts, fullText{file: file, text: text, field: f})
		}
	}
	for _, rule := range b.Collections() {
		long, ok := rule.(model.LongTextRule)
		for i := 0; ok && rule.Collection() == connectors.Comments && i < len(rec.Comments()); i++ {
			c := &rec.Comments()[i]
			if text, ok := long.FullText(c.Body, c.Format); ok && !rule.Excludes(*c) {
				file := textFile(commentSource(c.Key), text)
				file.At, file.Author.Person, file.Internal = c.At, c.Author.Person, c.Internal
				texts = append(texts, fullText{file: file, text: text, field: rule.Field(), comment: c})
			}
		}
	}
	for i := range texts {
		texts[i].file.Key = fullTextKey + texts[i].file.Name
	}
	return texts
}

// FullText returns the content of an attachment of rec for which [IsFullText] is true. ok is false if rec no longer has that
// text.
func FullText(cfg *model.Config, system string, rec *connectors.Record, attachment string) (text string, ok bool) {
	for _, full := range fullTexts(model.ForRecord(cfg.Systems[system].Binding, rec), rec) {
		if full.file.Key == attachment {
			return full.text, true
		}
	}
	return "", false
}

// captureFullTexts withdraws the files of the long texts that were changed or withdrawn. Unless the record is paused, it also
// shares a file for each long text whose beginning is shared. attachments is nil if the binding syncs no files.
func captureFullTexts(p *Planner, in *plan.Intent, attachments *collectionCtx) {
	if attachments == nil {
		return
	}
	texts := fullTexts(model.ForRecord(p.BindingOf(p.System), p.Rec), p.Rec)
	l := newCollection(attachments.rule, nil, attachments.fullTextLinks)
	for _, key := range lists.SortedKeys(l.entryLinks) {
		link := l.entryLinks[key]
		if link.Gone || slices.ContainsFunc(texts, func(full fullText) bool { return full.file.Key == key }) {
			continue
		}
		if !isSourceUnread(p, strings.TrimPrefix(key, fullTextKey)) {
			// The text has certainly changed, so the withdrawal needs no second read and does not count toward the brake, as for a
			// redaction.
			captureRemovedEntry(p, l, &link, causeRedacted)
		}
	}
	for i := 0; i < len(texts) && !p.Shadow.State().IsPaused(); i++ {
		if isBeginningShared(p, &texts[i]) && texts[i].file.Bytes <= l.rule.BytesMax() && mayCarry(p.Pact, l.field, texts[i].field) {
			l.observed = []connectors.Entry{texts[i].file}
			captureEntry(p, l, in, &l.observed[0])
		}
	}
}

// mayCarry reports whether a file in the pact's field files may carry a text from the pact's field text. The text of an internal
// field may only go into a file that is internal too.
func mayCarry(view *pact.Pact, files, text crdt.Field) bool {
	carrier, _ := view.Field(files)
	source, _ := view.Field(text)
	return carrier != nil && source != nil && (source.Visibility != pact.VisibilityInternal || carrier.Visibility == pact.VisibilityInternal)
}

// isSourceUnread reports whether the read lacks the field or the comment from which the file with this name was made, although
// that source may still exist.
func isSourceUnread(p *Planner, name string) bool {
	for _, f := range p.Sys.Binding.Fields() {
		if _, read := p.Observed(f); !read && strings.HasPrefix(name, namePrefix(fieldSource(f))) {
			return true
		}
	}
	links := p.Links.In(connectors.Comments)
	for _, key := range lists.SortedKeys(links) {
		if !links[key].Gone && strings.HasPrefix(name, namePrefix(commentSource(key))) {
			return model.IndexOfEntry(p.Rec.Comments(), key) < 0
		}
	}
	return false
}

// isBeginningShared reports whether the pact has the beginning of the text as it was just read. A file is sent only if that is
// true, so a filter, a brake or a debounce time that stops the text also stops its file.
func isBeginningShared(p *Planner, full *fullText) bool {
	if c := full.comment; c != nil {
		link, linked := p.Links.In(connectors.Comments)[c.Key]
		if !linked || !isLocalOriginal(p, &link) || link.ObservedDigest != localDigest(connectors.Comments, c) {
			return false
		}
		rule := RuleOf(p.Sys.Binding, connectors.Comments)
		e, ok := loadEntry(p, rule, link.Child)
		sends, _ := rule.Sends(*c)
		return ok && sends && !e.deleted && link.SharedDigest == e.digest()
	}
	r := p.Desired(p.Key(full.field))
	_, held := p.Hold(p.Shadow.ID, full.field)
	shared, _ := p.Readable(&r)
	observed, _ := p.Observed(full.field)
	sh := p.Shadow.Fields.Get(full.field)
	// The field must be sent and not held. Its shadow must have both the pact's current version and the value that was just read, so
	// that no edit is pending in either direction. And the shared text must contain the words which say that it is shortened.
	return !held && p.Sys.Binding.Sends(full.field) && sh.Version.ID == r.Op.ID() && sh.Observed == shadow.ValuesOf(observed) &&
		strings.Contains(shared.AsText(), model.ShortenedMark)
}

// relinkFullText links e if it is the file of a long text in this system, and its link was lost with a store. It reports whether
// it linked e. Without the link, the file would be written to the system as a copy.
func relinkFullText(p *Planner, e *entry) bool {
	key := fullTextKey + e.text("name")
	if !textFileName.MatchString(e.text("name")) || p.EntryID(p.Shadow.Key, connectors.Attachments, key) != e.child {
		return false
	}
	putEntryLink(p, &shadow.EntryLink{Collection: connectors.Attachments, Key: key, Child: e.child, CreatedHere: true})
	p.Requeue()
	return true
}

// DerivedIDs returns the IDs of the files that stand in for the record's long texts: the files that this system sends, and the
// files that it gets for received texts that exceed its limit.
func DerivedIDs(p *Planner) (ids []crdt.RecordID) {
	rule := RuleOf(p.Sys.Binding, connectors.Attachments)
	if rule == nil {
		return nil
	}
	for _, full := range fullTexts(model.ForRecord(p.BindingOf(p.System), p.Rec), p.Rec) {
		// An entry gets another ID if an earlier entry had its key. Both IDs are possible.
		for _, reused := range []bool{false, true} {
			ids = append(ids, LocalEntryID(p, p.Shadow.Key, connectors.Attachments, &full.file, reused))
		}
	}
	for _, e := range overflowEntries(p, rule) {
		ids = append(ids, e.child)
	}
	return ids
}
