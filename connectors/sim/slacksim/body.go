package slacksim

import (
	"cmp"
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"
)

type object = map[string]any

// body is the content of a message.
type body struct {
	text     string
	blocks   json.RawMessage
	metadata *metadata
	// visible is what a reader sees, and pings are the mentions that notify.
	visible string
	pings   []string
}

type metadata struct {
	Type    string `json:"event_type"`
	Payload object `json:"event_payload"`
}

// node is a block or one of its elements.
type node struct {
	Type     string `json:"type"`
	Text     string `json:"text"`
	URL      string `json:"url"`
	Range    string `json:"range"`
	User     string `json:"user_id"`
	Group    string `json:"usergroup_id"`
	Elements []node `json:"elements"`
}

const maxTextLength = 40000

var (
	// See https://docs.slack.dev/messaging/formatting-message-text.
	controlSequence = regexp.MustCompile(`<[!@]([^>|]+)[^>]*>`)
	bareName        = regexp.MustCompile(`(?:^|\s)@(\w+)`)
	escape          = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	unescape        = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">")
)

func typed(text string) body { return body{text: escape.Replace(text), visible: text} }

// parseBody returns the content in the arguments of a call, or an error code.
func parseBody(form url.Values) (b body, code string) {
	b.text = form.Get("text")
	switch {
	case b.text == "" && !form.Has("blocks"):
		return b, "no_text"
	case utf8.RuneCountInString(b.text) > maxTextLength:
		return b, "msg_too_long"
	}
	mentions := controlSequence.FindAllStringSubmatch(b.text, -1)
	if form.Get("link_names") == "true" || form.Get("parse") == "full" {
		mentions = append(mentions, bareName.FindAllStringSubmatch(b.text, -1)...)
	}
	for _, m := range mentions {
		b.pings = append(b.pings, m[1])
	}
	if form.Has("metadata") {
		if json.Unmarshal([]byte(form.Get("metadata")), &b.metadata) != nil || b.metadata == nil {
			return b, "invalid_metadata_format"
		}
		if b.metadata.Type == "" || b.metadata.Payload == nil {
			return b, "invalid_metadata_schema"
		}
	}
	if !form.Has("blocks") {
		b.visible = unescape.Replace(b.text)
		return b, ""
	}
	b.blocks = json.RawMessage(form.Get("blocks"))
	var blocks []node
	if json.Unmarshal(b.blocks, &blocks) != nil {
		return b, "invalid_blocks_format"
	}
	if !b.addNodes(blocks, "") {
		return b, "invalid_blocks"
	}
	return b, ""
}

// addNodes renders the children of a node of type parent, and reports whether they
// are valid. Only rich text is simulated.
func (b *body) addNodes(nodes []node, parent string) bool {
	for _, n := range nodes {
		switch path := parent + "/" + n.Type; path {
		case "/rich_text", "rich_text/rich_text_section":
			if !b.addNodes(n.Elements, n.Type) {
				return false
			}
		case "rich_text_section/text", "rich_text_section/link":
			if n.Type == "text" && n.Text == "" || n.Type == "link" && n.URL == "" {
				return false
			}
			b.visible += cmp.Or(n.Text, n.URL)
		case "rich_text_section/broadcast", "rich_text_section/user", "rich_text_section/usergroup":
			name := cmp.Or(n.Range, n.User, n.Group)
			b.visible, b.pings = b.visible+"@"+name, append(b.pings, name)
		default:
			return false
		}
	}
	return len(nodes) > 0
}
