package slack

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/crdt/value"
)

// Limits in characters. Slack recommends at most 4,000 for the text of a message.
const (
	maxValueLength   = 500
	maxCommentLength = 3000
	maxMessageLength = 4000
	maxURLLength     = 2000
)

const emptyText = "(empty)"

// element is an element of a rich text section:
// https://docs.slack.dev/reference/block-kit/blocks/rich-text-block.
type element struct {
	Type  string `json:"type"`
	Text  string `json:"text,omitempty"`
	URL   string `json:"url,omitempty"`
	Range string `json:"range,omitempty"`
	User  string `json:"user_id,omitempty"`
	Group string `json:"usergroup_id,omitempty"`
	Style style  `json:"style,omitzero"`
}

type style struct {
	Bold bool `json:"bold"`
}

// content is the body of one message.
type content struct {
	elements []element
	length   int // of all texts, in characters
}

func commentContent(body string) *content {
	c := &content{}
	c.addText(body, false)
	return c
}

func (c *content) add(e element) {
	if e.Text == "" || c.length >= maxMessageLength {
		return
	}
	e.Text = clip(e.Text, maxMessageLength-c.length)
	c.length += utf8.RuneCountInString(e.Text)
	c.elements = append(c.elements, e)
}

func (c *content) addText(text string, bold bool) {
	c.add(element{Type: "text", Text: text, Style: style{bold}})
}

// addLink adds only the label unless target is a web address.
func (c *content) addLink(target, label string, bold bool) {
	u, err := url.Parse(target)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || len(target) > maxURLLength {
		c.addText(label, bold)
		return
	}
	c.add(element{Type: "link", URL: u.String(), Text: label, Style: style{bold}})
}

// addList adds a line for each named field. The title comes first, and long values last.
func (c *content) addList(fields map[string]value.Value, names []string) {
	rank := func(name string) int {
		switch text := display(fields[name]); {
		case name == "title":
			return 0
		case len(text) > 80 || strings.Contains(text, "\n"):
			return 2
		}
		return 1
	}
	for i, name := range slices.SortedStableFunc(slices.Values(names), func(a, b string) int { return rank(a) - rank(b) }) {
		if i > 0 {
			c.addText("\n", false)
		}
		c.addText(name+": ", true)
		c.addText(cmp.Or(clip(display(fields[name]), maxValueLength), emptyText), false)
	}
}

// text returns the words of c, without mentions.
func (c *content) text() string {
	var b strings.Builder
	for _, e := range c.elements {
		b.WriteString(e.Text)
	}
	return b.String()
}

var escaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// fallback returns the text for notifications. Slack reads mentions in it even if
// formatting is off, so its control characters are escaped.
func (c *content) fallback() string { return escaper.Replace(cmp.Or(c.text(), emptyText)) }

// clip shortens text to at most n characters.
func clip(text string, n int) string {
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	return string([]rune(text)[:n-1]) + "…"
}

func isEmpty(v value.Value) bool { return display(v) == "" }

// display returns a value as a person would write it.
func display(v value.Value) string {
	switch v.Kind() {
	case value.KindNull:
		return ""
	case value.KindText:
		return v.AsText()
	case value.KindTime:
		return v.AsTime().Format("2006-01-02 15:04 UTC")
	case value.KindList:
		texts := make([]string, v.Len())
		for i := range texts {
			texts[i] = display(v.At(i))
		}
		slices.Sort(texts) // a set has no order
		return strings.Join(texts, ", ")
	default:
		return v.String()
	}
}
