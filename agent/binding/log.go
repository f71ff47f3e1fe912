package binding

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/cel"

	"github.com/entente-sync/entente/agent/notemark"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// CollectionRule selects the entries of a child collection that are sent, and renders the entries
// that are received. It implements model.CollectionRule.
type CollectionRule struct {
	Name      crdt.Field
	Local     connectors.Collection
	Direction Direction
	Filter    *Program // the send expression; nil sends every entry that is not internal
	// FilterInternal is set if Filter decides about internal entries too. That requires that it
	// mentions it.internal or it.kind, and that the pact's visibility allows them.
	FilterInternal bool
	Byline         *Program       // nil means "name (site, time):"
	MaxBytes       int64          // of an attachment
	Zone           *time.Location // of the time in a byline
	format         markup.Format  // the format in which entries are written, or "" if unknown
	FormatOverride markup.Format  // the binding's format key, or ""
	limit          limit
	files          markup.Attachments // of one record; see ForAttachments
}

// Field returns the pact's field.
func (r CollectionRule) Field() crdt.Field { return r.Name }

// Collection returns the system's collection.
func (r CollectionRule) Collection() connectors.Collection { return r.Local }

// BytesMax returns the size limit of an attachment, in either direction.
func (r CollectionRule) BytesMax() int64 { return r.MaxBytes }

// Receives reports whether entries from other systems are written to this one.
func (r CollectionRule) Receives() bool { return r.Direction != Send }

// Sends reports whether a local entry is sent. An internal entry is sent only if FilterInternal is
// set and Filter accepts it. If Sends returns a problem, the entry is held.
func (r CollectionRule) Sends(entry connectors.Entry) (bool, *Problem) {
	if r.Direction == Receive || entry.Internal && !r.FilterInternal {
		return false, nil
	}
	if r.Filter == nil {
		return r.isConvertible(entry)
	}
	author := map[string]value.Value{"name": value.Text(entry.Author.Name), "email": value.Text(entry.Author.Email)}
	v, p := r.Filter.Eval(value.Map(map[string]value.Value{
		"internal": value.Bool(entry.Internal), "kind": value.Text(r.kindOf(entry)), "body": value.Text(entry.Body), "author": value.Map(author),
		"name": value.Text(entry.Name), "media": value.Text(entry.Media), "bytes": value.Int(entry.Bytes),
	}))
	switch {
	case p != nil:
		return false, p
	case v.Kind() != value.KindBool:
		return false, &Problem{Code: CodeExpression, Message: fmt.Sprintf("send: gives %s, want bool", v.Kind())}
	case !v.AsBool():
		return false, nil
	}
	return r.isConvertible(entry)
}

// isConvertible reports whether the body of an entry can be converted to CommonMark.
func (r CollectionRule) isConvertible(entry connectors.Entry) (bool, *Problem) {
	_, p := r.read(entry.Body, entry.Format)
	return p == nil, p
}

func (r CollectionRule) read(body string, format connectors.TextFormat) (value.Value, *Problem) {
	text := Rule{Field: &pact.Field{Type: pact.TypeRichText}, Format: cmp.Or(r.FormatOverride, markup.Format(format), r.format), files: r.files}
	return text.fromMarkup(Canonical(value.Text(body)))
}

// Text converts the body of a local entry to CommonMark. An empty format means the one in
// which entries are written. A body in an unknown format is returned unchanged, and so is
// one that cannot be converted, which Sends holds.
func (r CollectionRule) Text(body string, format connectors.TextFormat) string {
	if r.FormatOverride == "" && format == "" && r.format == "" {
		return body
	}
	v, p := r.read(body, format)
	if p != nil {
		return body
	}
	return v.AsText()
}

// kindOf is "work" for a worklog, "file" for an attachment, "note" for an internal comment, otherwise
// "comment".
func (r CollectionRule) kindOf(entry connectors.Entry) string {
	switch {
	case r.Local == connectors.Worklogs:
		return "work"
	case r.Local == connectors.Attachments:
		return "file"
	case entry.Internal:
		return "note"
	}
	return "comment"
}

// shortenedNotice ends an entry that exceeds the system's limit.
const shortenedNotice = "(shortened)"

// Body renders an entry from another site in the system's format and within its limit:
// the byline, an empty line and the text. A worklog is one line, because many systems
// store no more. The same arguments always give the same result. The byline is CommonMark,
// in which the author's name is escaped. at is zero if the time is unknown. Body returns ""
// if the text exceeds the limits of package markup.
func (r CollectionRule) Body(author string, site crdt.Site, at time.Time, body string) string {
	format := cmp.Or(r.FormatOverride, r.format)
	if format != "" {
		author = markup.Literal(author)
	}
	byline, separator := r.bylineOf(author, site, at), "\n\n"
	switch {
	case r.Local == connectors.Worklogs:
		body, separator = strings.Join(strings.Fields(byline+" "+body), " "), " "
	case byline != "":
		body = byline + separator + body
	}
	text, err := r.limit.render(format, r.files, body, "", separator+shortenedNotice)
	if err != nil {
		return ""
	}
	return notemark.Defuse(text) // otherwise a comment that quotes a note would be mistaken for one
}

func (r CollectionRule) bylineOf(author string, site crdt.Site, at time.Time) string {
	when := ""
	if at.Unix() > 0 {
		when = at.In(r.Zone).Format("2006-01-02 15:04 MST")
	}
	if r.Byline != nil {
		if v, p := r.Byline.Eval(BylineInput(author, site, when)); p == nil && v.Kind() == value.KindText {
			return v.AsText()
		}
	}
	if when == "" || r.Local == connectors.Worklogs { // a worklog has a date of its own
		return author + " (" + string(site) + "):"
	}
	return author + " (" + string(site) + ", " + when + "):"
}

func BylineInput(author string, site crdt.Site, when string) value.Value {
	return value.Map(map[string]value.Value{
		"author": value.Map(map[string]value.Value{"name": value.Text(author)}), "site": value.Text(string(site)), "time": value.Text(when),
	})
}

// CollectionOf returns the system's collection for a pact field of type t.
func CollectionOf(t pact.FieldType) connectors.Collection {
	switch t {
	case pact.TypeWorklogs:
		return connectors.Worklogs
	case pact.TypeAttachments:
		return connectors.Attachments
	}
	return connectors.Comments
}

// defaultMaxAttachmentBytes is the default of the max key.
const defaultMaxAttachmentBytes = 100 << 20

// sendMembers returns the members of `it` in a send expression.
func sendMembers(collection connectors.Collection) []string {
	if collection == connectors.Attachments {
		return []string{"internal", "kind", "author", "name", "media", "bytes"}
	}
	return []string{"internal", "kind", "body", "author"}
}

// maxBytes loads the max key, which is a number of bytes, KiB, MiB or GiB.
func (l *loader) maxBytes(rule *CollectionRule, in *fieldFile) {
	if in.Max.Shape() == yamlfile.Absent {
		return
	}
	if rule.Local != connectors.Attachments {
		in.Max.Fail("binding.comments", "remove the key", "only a log of attachments has it")
		return
	}
	text, isText := in.Max.Text()
	if !isText {
		var plain int64
		if !in.Max.Decode(&plain) {
			return // Decode added a finding
		}
		text = strconv.FormatInt(plain, 10)
	}
	number, unit := strings.TrimRight(text, " KMGiB"), int64(1)
	for i, name := range []string{"KiB", "MiB", "GiB"} {
		if strings.HasSuffix(text, name) {
			unit = 1 << (10 * (i + 1))
		}
	}
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 1 || n > (1<<40)/unit || unit == 1 && number != text {
		in.Max.Fail("binding.max", "write 25 MiB", "%q is no size", text)
		return
	}
	rule.MaxBytes = n * unit
}

func (l *loader) collection(n yamlfile.Node, f *pact.Field, in *fieldFile) {
	collection := CollectionOf(f.Type)
	for _, key := range []string{"map", "with", "read", "write", "default", "except", "people", "via", "workflow", "debounce"} {
		if other, isSet := n.Get(key); isSet {
			other.Fail("binding.comments", "remove the key", "a log has no such rule")
		}
	}
	if in.Field == "" {
		n.Fail("binding.local_field", "state field: "+string(collection), "%s are one local field", collection)
		return
	}
	if i := slices.IndexFunc(l.b.collections, func(r CollectionRule) bool { return r.Local == collection }); i >= 0 {
		n.Fail("binding.comments", "keep one of them", "%s are bound twice: also to %s", collection, l.b.collections[i].Name)
		return
	}
	text := &Rule{Field: f, Locals: []string{in.Field}}
	rule := CollectionRule{Name: f.Name, Local: collection, Direction: in.Direction, MaxBytes: defaultMaxAttachmentBytes, Zone: l.timeZone(n, f, in)}
	if in.Format != "" && l.format(n, text, in) {
		rule.FormatOverride = text.FormatOverride
	}
	l.maxBytes(&rule, in)
	if in.Send.Shape() != yamlfile.Absent {
		rule.Filter = l.compiler.compile(in.Send, "send", mapType(), cel.BoolType)
		rule.FilterInternal = rule.Filter.CheckMembers(in.Send, sendMembers(collection)...) && (rule.Filter.Mentions("internal") || rule.Filter.Mentions("kind"))
		rule.FilterInternal = rule.FilterInternal && f.Visibility != pact.VisibilityPublic
	}
	if in.Byline.Shape() != yamlfile.Absent {
		rule.Byline = l.compiler.compile(in.Byline, "byline", mapType(), cel.StringType)
		if rule.Byline.CheckMembers(in.Byline, "author", "site", "time") {
			if v, p := rule.Byline.Eval(BylineInput("Ann", "acme", "2026-03-01 14:05 UTC")); p != nil || v.Kind() != value.KindText {
				in.Byline.Fail("binding.expression", "use it.author.name, it.site and it.time", "byline gives no text")
			}
		}
	}
	l.b.collections = append(l.b.collections, rule)
}
