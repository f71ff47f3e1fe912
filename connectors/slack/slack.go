// Package slack posts records to a Slack channel. It is write-only: a new record
// becomes a message, and its changes and comments become replies in that thread.
//
// The Web API has no idempotency keys. Each message therefore carries metadata that
// identifies it, and the connector looks for that before it posts. It keeps no
// durable state. See https://docs.slack.dev/messaging/message-metadata.
//
// Rare cases and quirks:
//   - Slack limits distributed apps outside its Marketplace to one history call a minute.
//   - After a start, only the channel's latest 5,000 messages are searched for a message whose response was lost.
//   - Slack's clients may still make a bare URL clickable, and highlight a member's own keywords.
//
// Within connectors, it may import connectors and kit/...
package slack

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// Options are the settings of a connection.
type Options struct {
	MaxStaleness time.Duration `yaml:"max_staleness" doc:"how long a message whose response was lost may take to appear before it is posted again; default 30s"`
}

// Scope selects the channel and the wording of its messages.
type Scope struct {
	Channel string `yaml:"channel,required" doc:"ID of the channel, such as C0123456789, which the setup finds by its name; the app must be a member"`
	Message string `yaml:"message" doc:"template of the message for a new record, such as *{name}* booked a demo; default: the kind of record and its name, a list of its fields, and its address"`
	Update  string `yaml:"update" doc:"template of the thread reply for a change, where {$changes} lists the changed fields; default {$changes}"`
}

const (
	objectType          = "message"
	defaultMaxStaleness = 30 * time.Second
	// defaultRate is Slack's limit for chat.postMessage in one channel.
	defaultRate = 1
)

var channelID = regexp.MustCompile(`^[CGD][A-Z0-9]{2,}$`)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name: "slack", Title: "Slack", Group: connectors.GroupChats, WriteOnly: true,
		Summary:       "Posts a message for each record, with changes and comments in its thread. Write-only.",
		Address:       "https://slack.com",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator validated against Slack's OpenAPI description, and a third-party emulator; not a real workspace",
		Preparation: []string{
			"Create an app in your workspace, and give its bot token the OAuth scopes chat:write, channels:history and channels:read.",
			"Install it, and invite it to the channel.",
		},
		Options: Options{}, Scope: Scope{}, Objects: []string{objectType},
		Auth:     []connectors.AuthMethod{connectors.AuthToken},
		Bindings: connectors.TicketBinding(ticketBinding), Open: open,
	}
}

const ticketBinding = `write_only: true
on_create: {record_type: Ticket}
fields:
  title: title
  description: {field: description, format: plain}
  status:
    field: status
    map:
      open: Open
      in_progress: In progress
      waiting: Waiting
      done: Done
  priority:
    field: priority
    map: {low: Low, normal: Normal, high: High, urgent: Urgent}
  assignee: {field: assignee, match_by: email}
  labels: labels
  comments: comments
`

type connection struct {
	*httpx.Client
	env          connectors.Env
	maxStaleness time.Duration
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	client, err := httpx.New(httpx.Config{Env: env, RatePerSecond: defaultRate})
	if err != nil {
		return nil, err
	}
	options := connectors.Settings[Options](env.Options)
	if options.MaxStaleness < 0 {
		return nil, env.BadSetting("options.max_staleness", "the duration must not be negative")
	}
	return &connection{client, env, cmp.Or(options.MaxStaleness, defaultMaxStaleness)}, nil
}

// channel is the object of one binding.
type channel struct {
	conn            *connection
	id              string
	message, update template // message is empty for the default
	index           index
	ambiguous       sync.Map // see ambiguousSince
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != objectType {
		return nil, c.env.BadSetting("object", "the only object is %s", objectType)
	}
	scope := connectors.Settings[Scope](cfg.Scope)
	if !channelID.MatchString(scope.Channel) {
		return nil, c.env.BadSetting("scope.channel", "use the channel's ID, such as C0123456789; Slack shows it at the bottom of the channel's details")
	}
	ch := &channel{conn: c, id: scope.Channel, index: index{roots: map[string]string{}}}
	var err error
	if ch.message, err = parseTemplate(scope.Message); err != nil {
		return nil, c.env.BadSetting("scope.message", "%v", err)
	}
	if ch.update, err = parseTemplate(cmp.Or(scope.Update, "{"+changesName+"}")); err != nil {
		return nil, c.env.BadSetting("scope.update", "%v", err)
	}
	return ch, nil
}

// Capabilities implements connectors.Object.
func (c *channel) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Correlation: true, KeepsOldTexts: true, MaxStaleness: c.conn.maxStaleness,
		QuietAdvice: "Every record becomes a message in the channel. Ask its members to mute it during the first load.",
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments: {Add: true, Update: true, Delete: true, Format: connectors.FormatPlain, MaxLength: maxCommentLength},
		},
	}
}

// Check implements connectors.Checker.
func (c *channel) Check(ctx context.Context) error {
	_, err := c.CheckWrites(ctx, connectors.Needs{})
	return err
}

// CheckWrites implements connectors.WriteChecker. It also reports a placeholder that
// names none of the fields, which would always be empty.
func (c *channel) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	r := c.listRequest(methodHistory, url.Values{"limit": {"1"}})
	result, err := c.conn.call(ctx, r)
	if err != nil {
		return "", err
	}
	scopes := strings.FieldsFunc(result.scopes, func(r rune) bool { return r == ',' || r == ' ' })
	if len(scopes) > 0 && !slices.Contains(scopes, "chat:write") {
		return "", c.conn.Fail(r, connectors.ClassDenied, "", "the token lacks the scope chat:write; add it and reinstall the app")
	}
	for _, name := range append(c.message.fields(), c.update.fields()...) {
		if len(needs.Fields) > 0 && name != fieldName && !slices.Contains(needs.Fields, name) {
			return "", c.conn.Rejected("check", "", fmt.Sprintf("a template uses {%s}, but the binding writes no such field", name))
		}
	}
	if len(scopes) == 0 {
		return "the permission to post, because Slack did not list the token's scopes", nil
	}
	return "", nil
}
