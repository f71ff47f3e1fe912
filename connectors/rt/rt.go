package rt

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/lookup"
)

// Options holds the settings of a connection. RT reveals lifecycles and the types
// of custom fields only to administrators, so they are options.
type Options struct {
	CorrelationField string   `yaml:"correlation_field" doc:"custom field that stores the correlation key of a new ticket; default EntenteKey"`
	Statuses         []string `yaml:"statuses" doc:"statuses of a custom lifecycle that no ticket of the queue has yet; the others are found"`
	Sets             []string `yaml:"sets" doc:"custom fields that take several values; default none"`
}

// Scope selects the tickets of an object.
type Scope struct {
	Queue string `yaml:"queue,required" doc:"name of the queue"`
}

// Spec describes the Request Tracker connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "rt",
		Title:         "Request Tracker",
		Summary:       "Tickets of a Request Tracker 5 queue, with messages, time worked and files.",
		Group:         connectors.GroupHelpDesks,
		Setup:         describeSetup(),
		Tier:          connectors.TierReal,
		TestedAgainst: "a real Request Tracker 5.0.3 server",
		Preparation: []string{
			addCorrelationField,
			"Create a privileged user that only Entente uses, with English or no language, and an auth token for it.",
			"On the queue, grant it SeeQueue, ShowTicket, ShowTicketComments, SeeCustomField, CreateTicket, ModifyTicket, ModifyCustomField, " +
				"ReplyToTicket and CommentOnTicket. To set owners, add OwnTicket, TakeTicket, StealTicket and ReassignTicket.",
		},
		Options:  Options{},
		Scope:    Scope{},
		Objects:  []string{"ticket"},
		Auth:     []connectors.AuthMethod{connectors.AuthToken, connectors.AuthBasic},
		Bindings: connectors.OneBinding(binding),
		Open:     open,
	}
}

const (
	// cacheTTL applies to all caches. A field that is missing from the cached
	// metadata causes an earlier reload.
	cacheTTL = 10 * time.Minute
	// recentTickets is the number of tickets whose content is cached.
	recentTickets = 256
)

// queryableName matches the custom field names that can appear as CF.{name} in TicketSQL.
var queryableName = regexp.MustCompile(`^[^{}'"\\\x00-\x1f]+$`)

// connection is one account on one RT server.
type connection struct {
	directories lookup.Cache

	env     connectors.Env
	options Options
	*httpx.Client
	// fileLimit is the size above which RT cuts a file, or 0 if RT has cut none since the connection was opened.
	fileLimit atomic.Int64

	users  cache.Map[string, user]   // by number or login name
	logins cache.Map[string, string] // by Person.Ref
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	options := connectors.Settings[Options](env.Options)
	options.CorrelationField = cmp.Or(options.CorrelationField, "EntenteKey")
	if !queryableName.MatchString(options.CorrelationField) {
		return nil, env.BadSetting("options.correlation_field", "must not contain braces, quotes or backslashes")
	}
	client, err := httpx.New(httpx.Config{Env: env, TokenHeader: "Authorization", TokenPrefix: "token ", Classify: classify})
	if err != nil {
		return nil, err
	}
	c := &connection{env: env, options: options, Client: client}
	cache.SetTTL(cacheTTL, env.Now, &c.users, &c.logins)
	return c, nil
}

// classify names the field when RT rejects the status of a new ticket.
func classify(_ *httpx.Response, e *connectors.Error) {
	if e.Class == connectors.ClassInvalid && (strings.HasPrefix(e.Message, "Status ") || strings.HasPrefix(e.Message, "New tickets can not have status ")) {
		e.Field = fieldStatus
	}
}

func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	name := connectors.Settings[Scope](cfg.Scope).Queue
	switch {
	case cfg.Type != "" && cfg.Type != "ticket":
		return nil, c.env.BadSetting("object", "must be ticket")
	case name == "" || strings.Contains(name, "/"):
		return nil, c.env.BadSetting("scope.queue", "set it to the queue's name, or to its number if the name contains a slash")
	}
	q := &queue{connection: c, name: name, clock: cursor.Clock{Overlap: overlap}}
	cache.SetTTL(cacheTTL, c.env.Now, &q.metadata, &q.histories, &q.bodies, &q.files)
	q.tickets.Max, q.histories.Max, q.bodies.Max, q.files.Max = recentTickets, recentTickets, recentTickets, recentTickets
	return q, nil
}

func apiPath(segments ...string) string { return "REST/2.0/" + httpx.Path(segments...) }

// queue is the object for the tickets of one queue.
type queue struct {
	*connection
	name      string
	clock     cursor.Clock
	metadata  cache.Value[*metadata]
	tickets   cache.Map[connectors.Key, *ticket] // as last read; see ticketForWrite
	histories cache.Map[ticketVersion, []transaction]
	bodies    cache.Map[messageSet, map[string]body]
	files     cache.Map[messageSet, []file]
}

func (q *queue) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, Conditional: true, History: true, Correlation: true, Deletes: true, DeleteEvidence: true, KeepsOldTexts: true,
		HistoryLacks: []string{fieldRequestorName, fieldRequestorOrganization},
		Deltas:       linkFields(), PageSize: pageSize, TimeRanges: true,
		QuietAdvice: "An RT administrator can disable the queue's Notify and Autoreply scrips " +
			"(Admin > Queues > Scrips) until the existing records are synced.",
		// RT converts line endings in messages and removes them from subjects.
		Normalizes: []string{"Description", fieldContent, fieldSubject, string(connectors.Comments)},
		Audience:   connectors.AudienceCustomer,
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments:    {Add: true, Internal: true, Correlation: true, Format: connectors.FormatPlain, Files: inline.MaxFiles},
			connectors.Worklogs:    {Add: true, Format: connectors.FormatPlain},
			connectors.Attachments: {Add: true, Internal: true},
		},
	}
}

// Check verifies the credentials, the queue and the correlation field.
func (q *queue) Check(ctx context.Context) error {
	m, err := q.metadata.GetFresh(ctx, 0, q.loadMetadata)
	if err != nil {
		return err
	}
	_, err = q.correlationField(m, "check")
	return err
}

// CheckWrites implements connectors.WriteChecker. A queue has the link "create" if the account has the right
// CreateTicket. Only an administrator can list the other rights.
func (q *queue) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	const op = "check rights"
	type link struct{ Ref string }
	var out struct {
		Links []link `json:"_hyperlinks"`
	}
	if err := q.Get(ctx, op, apiPath("queue", q.name), nil, &out); err != nil {
		return "", err
	}
	const unchecked = "the rights other than CreateTicket, because RT shows them only to administrators"
	if needs.Creates && len(out.Links) > 0 && !slices.Contains(out.Links, link{"create"}) {
		return unchecked, q.Denied(op, "the account lacks the right CreateTicket in the queue")
	}
	return unchecked, nil
}

// Check verifies the address and the credentials.
func (c *connection) Check(ctx context.Context) error {
	_, err := c.account(ctx)
	return err
}
