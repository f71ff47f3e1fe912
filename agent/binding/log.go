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

// LogRule says which entries of a log travel and how foreign ones are shown.
type LogRule struct {
	field     crdt.Field
	log       connectors.Collection
	direction Direction
	send      *program // nil means every entry that is not internal
	// internal: the send expression decides about internal comments too, since it
	// looks at it.internal and the pact's class allows them.
	internal bool
	byline   *program       // nil means "name (site, time):"
	bytesMax int64          // of an attachment
	zone     *time.Location // of the time in a byline
	format   markup.Format  // in which the system's entries are written; "" if unknown
	override markup.Format  // the format that the binding states, or ""
	limit    limit
	files    markup.Attachments // of one record; see ForAttachments
}

// Field returns the pact's log field.
func (r LogRule) Field() crdt.Field { return r.field }

// Log returns the system's log.
func (r LogRule) Collection() connectors.Collection { return r.log }

// BytesMax bounds an attachment, in either direction.
func (r LogRule) BytesMax() int64 { return r.bytesMax }

// Receives reports whether foreign entries are written to the system.
func (r LogRule) Receives() bool { return r.direction != Send }

// Sends reports whether local entry c leaves. An internal one stays home unless the
// binding's send expression looks at it.internal and says otherwise. With a problem
// nobody knows: the entry stays home until somebody has looked.
func (r LogRule) Sends(c connectors.Entry) (bool, *Problem) {
	if r.direction == Receive || c.Internal && !r.internal {
		return false, nil
	}
	if r.send == nil {
		return r.legible(c)
	}
	author := map[string]value.Value{"name": value.Text(c.Author.Name), "email": value.Text(c.Author.Email)}
	v, p := r.send.eval(value.Map(map[string]value.Value{
		"internal": value.Bool(c.Internal), "kind": value.Text(r.kindOf(c)), "body": value.Text(c.Body), "author": value.Map(author),
		"name": value.Text(c.Name), "media": value.Text(c.Media), "bytes": value.Int(c.Bytes),
	}))
	switch {
	case p != nil:
		return false, p
	case v.Kind() != value.KindBool:
		return false, &Problem{Code: CodeExpression, Message: fmt.Sprintf("send: gives %s, want bool", v.Kind())}
	case !v.AsBool():
		return false, nil
	}
	return r.legible(c)
}

// legible reports whether the body of an entry can be converted.
func (r LogRule) legible(c connectors.Entry) (bool, *Problem) {
	_, p := r.read(c.Body, c.Format)
	return p == nil, p
}

func (r LogRule) read(body string, format connectors.TextFormat) (value.Value, *Problem) {
	text := rule{field: &pact.Field{Type: pact.TypeRichText}, format: cmp.Or(r.override, markup.Format(format), r.format), files: r.files}
	return text.fromMarkup(canonical(value.Text(body)))
}

// Text converts the body of a local entry to CommonMark. An empty format means the one in
// which entries are written. A body in an unknown format is returned unchanged, and so is
// one that cannot be converted, which Sends holds.
func (r LogRule) Text(body string, format connectors.TextFormat) string {
	if r.override == "" && format == "" && r.format == "" {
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
func (r LogRule) kindOf(c connectors.Entry) string {
	switch {
	case r.log == connectors.Worklogs:
		return "work"
	case r.log == connectors.Attachments:
		return "file"
	case c.Internal:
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
func (r LogRule) Body(author string, site crdt.Site, at time.Time, body string) string {
	format := cmp.Or(r.override, r.format)
	if format != "" {
		author = markup.Literal(author)
	}
	byline, separator := r.bylineOf(author, site, at), "\n\n"
	switch {
	case r.log == connectors.Worklogs:
		body, separator = strings.Join(strings.Fields(byline+" "+body), " "), " "
	case byline != "":
		body = byline + separator + body
	}
	text, err := r.limit.render(format, r.files, body, "", separator+shortenedNotice)
	if err != nil {
		return ""
	}
	return notemark.Defuse(text) // or the copy of a comment that quotes a note would be taken for one
}

func (r LogRule) bylineOf(author string, site crdt.Site, at time.Time) string {
	when := ""
	if at.Unix() > 0 {
		when = at.In(r.zone).Format("2006-01-02 15:04 MST")
	}
	if r.byline != nil {
		if v, p := r.byline.eval(bylineInput(author, site, when)); p == nil && v.Kind() == value.KindText {
			return v.AsText()
		}
	}
	if when == "" || r.log == connectors.Worklogs { // a worklog has a date of its own
		return author + " (" + string(site) + "):"
	}
	return author + " (" + string(site) + ", " + when + "):"
}

func bylineInput(author string, site crdt.Site, when string) value.Value {
	return value.Map(map[string]value.Value{
		"author": value.Map(map[string]value.Value{"name": value.Text(author)}), "site": value.Text(string(site)), "time": value.Text(when),
	})
}

// LogOf is the system's log behind a field of the pact.
func LogOf(t pact.FieldType) connectors.Collection {
	switch t {
	case pact.TypeWorklogs:
		return connectors.Worklogs
	case pact.TypeAttachments:
		return connectors.Attachments
	}
	return connectors.Comments
}

// fileBytesMax bounds an attachment where the binding states no max.
const fileBytesMax = 100 << 20

// sendParts are what a send expression sees of an entry.
func sendParts(log connectors.Collection) []string {
	if log == connectors.Attachments {
		return []string{"internal", "kind", "author", "name", "media", "bytes"}
	}
	return []string{"internal", "kind", "body", "author"}
}

// bytesMax reads max: a number of bytes, or of KiB, MiB or GiB.
func (l *loader) bytesMax(rule *LogRule, in *fieldFile) {
	if in.Max.Shape() == yamlfile.Absent {
		return
	}
	if rule.log != connectors.Attachments {
		in.Max.Fail("binding.comments", "remove the key", "only a log of attachments has it")
		return
	}
	text, isText := in.Max.Text()
	if !isText {
		var plain int64
		if !in.Max.Decode(&plain) {
			return // which says why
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
	rule.bytesMax = n * unit
}

func (l *loader) log(n yamlfile.Node, f *pact.Field, in *fieldFile) {
	log := LogOf(f.Type)
	for _, key := range []string{"map", "with", "read", "write", "default", "except", "people", "via", "workflow", "debounce"} {
		if other, stated := n.Get(key); stated {
			other.Fail("binding.comments", "remove the key", "a log has no such rule")
		}
	}
	if in.Field == "" {
		n.Fail("binding.local_field", "state field: "+string(log), "%s are one local field", log)
		return
	}
	if i := slices.IndexFunc(l.b.logs, func(r LogRule) bool { return r.log == log }); i >= 0 {
		n.Fail("binding.comments", "keep one of them", "%s are bound twice: also to %s", log, l.b.logs[i].field)
		return
	}
	text := &rule{field: f, locals: []string{in.Field}}
	rule := LogRule{field: f.Name, log: log, direction: in.Direction, bytesMax: fileBytesMax, zone: l.timeZone(n, f, in)}
	if in.Format != "" && l.format(n, text, in) {
		rule.override = text.override
	}
	l.bytesMax(&rule, in)
	if in.Send.Shape() != yamlfile.Absent {
		rule.send = l.compiler.compile(in.Send, "send", itParts(), cel.BoolType)
		rule.internal = rule.send.sees(in.Send, sendParts(log)...) && (rule.send.selects("internal") || rule.send.selects("kind"))
		rule.internal = rule.internal && f.Visibility != pact.VisibilityPublic
	}
	if in.Byline.Shape() != yamlfile.Absent {
		rule.byline = l.compiler.compile(in.Byline, "byline", itParts(), cel.StringType)
		if rule.byline.sees(in.Byline, "author", "site", "time") {
			if v, p := rule.byline.eval(bylineInput("Ann", "acme", "2026-03-01 14:05 UTC")); p != nil || v.Kind() != value.KindText {
				in.Byline.Fail("binding.expression", "use it.author.name, it.site and it.time", "byline gives no text")
			}
		}
	}
	l.b.logs = append(l.b.logs, rule)
}
