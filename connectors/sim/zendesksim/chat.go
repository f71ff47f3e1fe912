package zendesksim

import (
	"crypto/rand"
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// session is one chat or messaging session. Zendesk extends its audit event with each message.
// https://developer.zendesk.com/api-reference/ticketing/tickets/ticket_comments/#redact-chat-comment
type session struct {
	id       int64
	messages []*message
	ended    bool
}

type message struct {
	id     string
	author user // zero for the account's bot
	at     time.Time
	text   string
	file   *file
}

// StartChat creates the ticket of a conversation in the web widget. Its only comment is private, and the
// bot has greeted Customer.
func (a *Account) StartChat() (connectors.Key, error) {
	name := "Conversation with " + a.user(Customer).Name
	t, err := a.create(update{
		author: Customer, values: map[string]string{"subject": name, "group_id": text(SupportGroup)}, comment: &comment{html: paragraph(name)},
		via: via("native_messaging", nil, object{}),
	}, nil)
	if err != nil {
		return "", err
	}
	key := connectors.Key(text(t.id))
	return key, a.Chat(key, 0, "Hi there. How can I help you today?")
}

// Chat sends a message as a user, or as the bot if author is zero. It starts a session if none is active.
func (a *Account) Chat(key connectors.Key, author int64, plain string) error {
	return a.send(key, &message{author: a.user(author), text: plain})
}

// ChatFile is Chat for a file.
func (a *Account) ChatFile(key connectors.Key, author int64, name string, content []byte) error {
	return a.send(key, &message{author: a.user(author), file: a.store(name, "image/png", content)})
}

func (a *Account) store(name, media string, content []byte) *file {
	f := &file{id: a.newID(), token: rand.Text(), name: name, media: media, content: content}
	a.files[f.token] = f
	return f
}

func (a *Account) send(key connectors.Key, m *message) error {
	t, err := a.ticket(string(key))
	if err != nil {
		return err
	}
	m.id, m.at = fmt.Sprintf("%024x", a.newID()), a.server.Now()
	s := t.session()
	if s == nil || s.ended {
		next := &session{id: a.newID()}
		if s != nil { // the history of a conversation comes along
			next.messages = slices.Clone(s.messages)
		}
		s = next
		a.commit(t, &audit{id: a.newID(), author: -1, at: a.now(), chat: s})
	}
	s.messages = append(s.messages, m)
	a.touch(t)
	return nil
}

// session returns the latest session, or nil.
func (t *ticket) session() *session {
	for _, a := range slices.Backward(t.audits) {
		if a.chat != nil {
			return a.chat
		}
	}
	return nil
}

// EndChat ends the session, and adds its transcript as a comment. An account's setting decides whether
// that is public.
func (a *Account) EndChat(key connectors.Key, public bool) error {
	t, err := a.ticket(string(key))
	if err != nil {
		return err
	}
	s := t.session()
	if s == nil || s.ended {
		return errors.New("the ticket has no active session")
	}
	var lines []string
	for _, m := range s.messages {
		lines = append(lines, fmt.Sprintf("(%s) %s: %s", m.at.UTC().Format(time.TimeOnly), m.author.Name, m.text))
	}
	s.ended = true
	_, err = a.apply(t, update{
		author: -1, comment: &comment{html: paragraph(strings.Join(lines, "\n")), public: public},
		via: via("chat_transcript", nil, object{}),
	})
	return err
}

func (s *session) render(base string) object {
	history := []object{{"chat_index": 0, "type": "ChatJoin", "actor_type": "end-user"}}
	for i, m := range s.messages {
		item := object{
			"chat_index": i + 1, "message_id": m.id, "timestamp": m.at.UnixMilli(), "type": "ChatMessage", "message": m.text,
			"actor_id": text(m.author.ID), "actor_name": m.author.Name, "actor_type": "agent",
		}
		switch m.author.Role {
		case "":
			item["actor_id"], item["actor_name"], item["actor_type"] = "zd:answerBot", "Support bot", "system"
		case "end-user":
			item["actor_type"] = "end-user"
		}
		if f := m.file; f != nil {
			delete(item, "message")
			item["type"], item["filename"], item["mime_type"] = "ChatFileAttachment", f.name, f.media
			item["size"], item["url"] = len(f.content), f.address(base)
		}
		history = append(history, item)
	}
	return object{"id": s.id, "type": "ChatStartedEvent", "value": object{"chat_id": text(s.id), "history": history}}
}

// Paste adds a comment of Alice with a pasted image, which is not among the comment's attachments. base is
// the account's URL. It returns the image's address.
func (a *Account) Paste(key connectors.Key, base, plain string, public bool, image []byte) (string, error) {
	f := a.store("image.png", "image/png", image)
	address := f.address(base)
	return address, a.change(key, update{comment: &comment{html: paragraph(plain) + `<p><img src="` + html.EscapeString(address) + `"></p>`, public: public}})
}
