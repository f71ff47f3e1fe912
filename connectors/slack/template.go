package slack

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/kit/readable"
	"github.com/entente-sync/entente/crdt/value"
)

// changesName is the placeholder for the list of new or changed fields.
const changesName = "$changes"

// template is a parsed message template. Only the administrator's text is ever
// parsed. Values become text elements, in which Slack interprets nothing.
type template []part

// part is literal text, a placeholder, a mention or a link.
type part struct {
	text, field string
	bold        bool
	mention     *element
	// target and label are set for a link.
	target, label template
}

var (
	placeholder = regexp.MustCompile(`^\{(\$changes|[\pL\pN_.-]+)\}`)
	mention     = regexp.MustCompile(`^<(?:!(here|channel)|@([UW][A-Z0-9]+)|!subteam\^(S[A-Z0-9]+))>`)
	link        = regexp.MustCompile(`^<((?:https?://|\{)[^<>|\s]*)\|([^<>]+)>`)
)

// parseTemplate accepts {field}, *bold*, <URL|label>, <@USER>, <!subteam^GROUP>, <!here>
// and <!channel>. A backslash makes the next character literal.
func parseTemplate(source string) (template, error) {
	var t template
	bold := false
	for rest := source; rest != ""; {
		p, n, err := parsePart(rest)
		if err != nil {
			return nil, fmt.Errorf("at %q: %w", clip(rest, 20), err)
		}
		if rest[0] == '*' {
			bold = !bold
		} else {
			p.bold = bold
			t = append(t, p)
		}
		rest = rest[n:]
	}
	if bold {
		return nil, errors.New(`a * is not closed; write \* for an asterisk`)
	}
	return t, nil
}

// parsePart returns the part at the start of s and its length in bytes.
func parsePart(s string) (p part, n int, err error) {
	switch s[0] {
	case '*':
		return p, 1, nil
	case '\\':
		_, size := utf8.DecodeRuneInString(s[1:])
		return part{text: s[1 : 1+size]}, 1 + size, nil
	case '{':
		if m := placeholder.FindStringSubmatch(s); m != nil {
			return part{field: m[1]}, len(m[0]), nil
		}
		return p, 0, errors.New(`expected {field} or {$changes}; write \{ for a brace`)
	case '<':
		return parseAngle(s)
	}
	if n = strings.IndexAny(s, `*\{<`); n < 0 {
		n = len(s)
	}
	return part{text: s[:n]}, n, nil
}

func parseAngle(s string) (p part, n int, err error) {
	if m := mention.FindStringSubmatch(s); m != nil {
		p.mention = &element{Type: "usergroup", Range: m[1], User: m[2], Group: m[3]}
		if m[1] != "" {
			p.mention.Type = "broadcast"
		} else if m[2] != "" {
			p.mention.Type = "user"
		}
		return p, len(m[0]), nil
	}
	m := link.FindStringSubmatch(s)
	if m == nil {
		return p, 0, errors.New(`expected <URL|label>, <@USER>, <!subteam^GROUP>, <!here> or <!channel>; write \< for a bracket`)
	}
	if p.target, err = parseTemplate(m[1]); err != nil {
		return p, 0, err
	}
	p.label, err = parseTemplate(m[2])
	return p, len(m[0]), err
}

// fields returns the names of the fields that t uses.
func (t template) fields() (names []string) {
	for _, p := range t {
		if p.field != "" && p.field != changesName {
			names = append(names, p.field)
		}
		names = append(append(names, p.target.fields()...), p.label.fields()...)
	}
	return names
}

// render fills in t. changed names the fields that {$changes} lists.
func (t template) render(fields map[string]value.Value, changed []string) *content {
	c := &content{}
	for _, p := range t {
		switch {
		case p.mention != nil:
			c.elements = append(c.elements, *p.mention)
		case p.target != nil:
			c.addLink(p.target.url(fields), p.label.render(fields, nil).text(), p.bold)
		case p.field == changesName:
			c.addList(fields, changed)
		case p.field == fieldName:
			name, _ := headline(fields)
			c.addText(clip(cmp.Or(readable.Text(fields[fieldName]), name), maxValueLength), p.bold)
		case p.field != "":
			c.addText(clip(readable.Text(fields[p.field]), maxValueLength), p.bold)
		default:
			c.addText(p.text, p.bold)
		}
	}
	return c
}

// url fills in the target of a link. A value is escaped unless it starts the URL.
func (t template) url(fields map[string]value.Value) string {
	var b strings.Builder
	for i, p := range t {
		switch {
		case p.field == "":
			b.WriteString(p.text)
		case i == 0:
			b.WriteString(readable.Text(fields[p.field]))
		default:
			b.WriteString(strings.ReplaceAll(url.QueryEscape(readable.Text(fields[p.field])), "+", "%20"))
		}
	}
	return b.String()
}
