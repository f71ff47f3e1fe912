package notify

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Types of messages.
const (
	TypeOpened  = "problem.opened"
	TypeCleared = "problem.cleared"
	TypeTest    = "test"
)

// Message is one notification. It contains no field values or secrets.
type Message struct {
	// ID is the same for every attempt to deliver the message.
	ID   string `json:"-"`
	Type string `json:"-"`
	// Agent is "site/name".
	Agent string `json:"agent"`
	// Title is one line, and Text a few lines of plain text.
	Title string `json:"title"`
	Text  string `json:"text"`
	// Problem is nil for TypeTest.
	Problem *Problem `json:"problem,omitempty"`
	// Records and Command are set for TypeOpened.
	Records []string `json:"records,omitempty"`
	Command string   `json:"command,omitempty"`
}

func messageID(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return fmt.Sprintf("msg_%x", sum[:16])
}

// TestMessage returns a message that shows whether a destination works.
func (c *Config) TestMessage(now time.Time) Message {
	return Message{
		ID: messageID(c.Agent, now.UnixNano()), Type: TypeTest, Agent: c.Agent,
		Title: "Entente " + cmp.Or(c.DisplayName, c.Agent) + ": test message", Text: "Notifications reach this destination. Nothing is wrong.",
	}
}

// message returns the notification that e has begun. records names a few affected records.
func (c *Config) message(e entry, text inboxtext.Text, records []string) Message {
	m := c.newMessage(e, TypeOpened, e.Severity)
	m.Records, m.Command = records, c.command(e.Arguments)
	lines := []string{oneLine(text.Headline + ". " + text.Effect), "Since: " + e.Since.UTC().Format(timeLayout)}
	if len(records) > 0 {
		lines = append(lines, "For example: "+listRecords(records))
	}
	if text.Advice != "" {
		lines = append(lines, "What to do: "+oneLine(text.Advice))
	}
	details := strings.TrimSpace(fmt.Sprintf("Technical details: %s (%s) %s", oneLine(e.Message), e.Code, oneLine(e.Remedy)))
	lines[0] = strings.TrimSpace(lines[0])
	m.Text = strings.Join(append(lines, details, "Run: "+m.Command), "\n")
	return m
}

// clearedMessage returns the notification that e has ended.
func (c *Config) clearedMessage(e entry) Message {
	if e.Headline == "" { // its first message was never delivered
		e.Headline = oneLine(inboxtext.OfProblem(e.asListed()).Headline)
	}
	m := c.newMessage(e, TypeCleared, "cleared")
	m.Text = "The problem that began at " + e.Since.UTC().Format(timeLayout) + " no longer needs attention."
	return m
}

func (c *Config) newMessage(e entry, messageType, state string) Message {
	return Message{
		ID: messageID(c.Agent, e.Cause, e.Noticed.UnixNano(), messageType), Type: messageType, Agent: c.Agent, Problem: &e.Problem,
		Title: fmt.Sprintf("Entente %s: %s: %.*s", cmp.Or(c.DisplayName, c.Agent), state, maxHeadline, e.Headline),
	}
}

const (
	timeLayout = "2006-01-02 15:04 UTC"
	// maxHeadline limits the characters of a headline in a title.
	maxHeadline = 120
)

// command returns the command line that shows more about a problem.
func (c *Config) command(arguments []string) string {
	if len(arguments) == 0 || arguments[0] == "doctor" { // which takes a file instead of a socket
		arguments = []string{"status"}
	}
	return "entente " + strings.Join(lists.Map(arguments, shellWord), " ") + " --socket " + shellWord(c.Socket)
}

// oneLine keeps the text of a vendor or a partner from posing as another line of a message.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }), " ")
}

// listRecords quotes unusual keys, so that a key cannot pose as another line of the message.
func listRecords(keys []string) string {
	const maxLength = 60
	var names []string
	for _, key := range keys {
		if len(key) > maxLength || !isPlainWord(strings.TrimPrefix(key, "#")) {
			key = fmt.Sprintf("%.*q", maxLength, key)
		}
		names = append(names, key)
	}
	return strings.Join(names, ", ")
}

func isPlainWord(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/_.-", r)
	})
}

func shellWord(s string) string {
	if isPlainWord(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
