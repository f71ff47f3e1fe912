package zendesksim

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The element around the HTML of a comment.
const commentStart, commentEnd = `<div class="zd-comment" dir="auto">`, "</div>"

var (
	redactedText    = regexp.MustCompile(`(?s)<redact>(.*?)</redact>`)
	redactedElement = regexp.MustCompile(`(<\w+)([^<>]*) redact(/?>)`)
	nonSpace        = regexp.MustCompile(`\S`)
)

func blackOut(s string) string { return nonSpace.ReplaceAllString(s, "▇") }

func (f *file) redact() { f.name, f.media, f.content = "redacted.txt", "text/plain", nil }

func (a *Account) findComment(ticketID, id string) (*ticket, *comment, error) {
	t, err := a.ticket(ticketID)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range t.comments() {
		if text(c.id) == id {
			return t, c, nil
		}
	}
	return nil, nil, errNotFound
}

func (a *Account) makePrivate(t *ticket, c *comment, author int64) {
	c.public = false
	a.commit(t, &audit{id: a.newID(), author: author, at: a.now(), madePrivate: c})
	a.newID() // of the event
}

func (a *Account) makeCommentPrivate(c *call) (any, error) {
	t, found, err := a.findComment(c.PathValue("id"), c.PathValue("comment"))
	if err != nil {
		return nil, err
	}
	if t.values["status"] == "closed" {
		return nil, invalid("status", "Status: closed prevents ticket update")
	}
	a.makePrivate(t, found, c.user.ID)
	return simkit.Status(http.StatusOK, nil), nil
}

// redactComment does not update the ticket, because Zendesk does not document that it would.
func (a *Account) redactComment(c *call) (any, error) {
	if a.DenyRedaction {
		return nil, failure(http.StatusForbidden, "Forbidden", "You may not redact ticket content")
	}
	var in struct {
		Ticket int64    `json:"ticket_id"`
		HTML   string   `json:"html_body"`
		Files  []string `json:"external_attachment_urls"`
	}
	if err := decode(c.Content(), &in); err != nil {
		return nil, err
	}
	_, found, err := a.findComment(text(in.Ticket), c.PathValue("comment"))
	if err != nil {
		return nil, err
	}
	if in.HTML != "" {
		if redactedElement.ReplaceAllString(redactedText.ReplaceAllString(in.HTML, "$1"), "$1$2$3") != commentStart+found.html+commentEnd {
			return nil, badRequest("html_body does not match the comment")
		}
		left := redactedText.ReplaceAllStringFunc(in.HTML, func(s string) string { return blackOut(plainText(s)) })
		found.html = strings.TrimSuffix(strings.TrimPrefix(redactedElement.ReplaceAllString(left, "$1$3"), commentStart), commentEnd)
	}
	for _, f := range found.files {
		if slices.Contains(in.Files, f.address(c.Base)) {
			f.redact()
		}
	}
	return object{"comment": object{"id": found.id, "html_body": commentStart + found.html + commentEnd}}, nil
}

// Redact blacks out a text in all comments and messages of a ticket, and redacts the files that have it as their name.
func (a *Account) Redact(key connectors.Key, secret string) error {
	t, err := a.ticket(string(key))
	if err != nil {
		return err
	}
	if s := t.session(); s != nil {
		for _, m := range s.messages {
			if m.text = strings.ReplaceAll(m.text, secret, blackOut(secret)); m.file != nil && m.file.name == secret {
				m.file.redact()
			}
		}
	}
	for _, c := range t.comments() {
		c.html = strings.ReplaceAll(c.html, secret, blackOut(secret))
		for _, f := range c.files {
			if f.name == secret {
				f.redact()
			}
		}
	}
	return nil
}
