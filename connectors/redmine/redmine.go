package redmine

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/lookup"
)

// Options holds the settings of a connection.
type Options struct {
	CorrelationField  string   `yaml:"correlation_field" doc:"custom field that stores the correlation key of a new issue; default Entente key"`
	TextFormat        string   `yaml:"text_format" enum:"textile,markdown,plain" doc:"Redmine's text formatting setting; default textile"`
	Activity          string   `yaml:"activity" doc:"activity of new time entries, such as Development; without it, time entries are not synced"`
	IndependentFields []string `yaml:"independent_fields" doc:"those of priority, due_date and done_ratio that Redmine is configured not to compute from subtasks; default none"`
	ReadTransitions   bool     `yaml:"read_transitions" doc:"read the allowed next statuses with every issue; default false"`
}

// Scope selects the issues of an object.
type Scope struct {
	Project string `yaml:"project,required" doc:"identifier of the project; subprojects are not included"`
}

func (o Options) format() connectors.TextFormat {
	return cmp.Or(connectors.TextFormat(o.TextFormat), connectors.FormatTextile)
}

// Spec describes the Redmine connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "redmine",
		Title:         "Redmine",
		Summary:       "Issues of a Redmine project, with notes, time entries and files.",
		Group:         connectors.GroupTrackers,
		Setup:         describeSetup(),
		Tier:          connectors.TierReal,
		TestedAgainst: "a real Redmine 5.0.4 server",
		Preparation: []string{
			"Under Administration > Settings > API, turn on “Enable REST web service”.",
			addCorrelationField,
			"Create an account that only Entente uses, with English as its language. Make it a member of the project, in a role that may view, " +
				"add and edit all issues, add and edit notes, and view and set private notes.",
			"Sign in as that account, and copy the key under My account > API access key.",
		},
		Options:  Options{},
		Scope:    Scope{},
		Objects:  []string{"issue"},
		Auth:     []connectors.AuthMethod{connectors.AuthToken, connectors.AuthBasic},
		Bindings: connectors.TicketBinding(ticketBinding),
		Open:     open,
	}
}

// cacheTTL applies to metadata and users. A name that is missing from the cached
// metadata causes an earlier reload.
const cacheTTL = 10 * time.Minute

// connection is one account on one Redmine server.
type connection struct {
	env           connectors.Env
	options       Options
	*httpx.Client                        // knows the clock offset only if a web server in front of Redmine sets the Date header
	emails        cache.Map[int, string] // by user id; "" if hidden

	directories lookup.Cache
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	options := connectors.Settings[Options](env.Options)
	options.CorrelationField = cmp.Or(options.CorrelationField, "Entente key")
	switch {
	case !slices.Contains([]string{"", "textile", "markdown", "plain"}, options.TextFormat):
		return nil, env.BadSetting("options.text_format", "must be textile, markdown or plain")
	case slices.ContainsFunc(options.IndependentFields, func(field string) bool { return !slices.Contains(derivedFields, field) }):
		return nil, env.BadSetting("options.independent_fields", "may only list %s", strings.Join(derivedFields, ", "))
	}
	client, err := httpx.New(httpx.Config{Env: env, TokenHeader: "X-Redmine-API-Key"})
	if err != nil {
		return nil, err
	}
	return &connection{env: env, options: options, Client: client, emails: cache.Map[int, string]{TTL: cacheTTL, Now: env.Now}}, nil
}

func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	identifier := connectors.Settings[Scope](cfg.Scope).Project
	switch {
	case cfg.Type != "" && cfg.Type != "issue":
		return nil, c.env.BadSetting("object", "must be issue")
	case identifier == "":
		return nil, c.env.BadSetting("scope.project", "set it to the project's identifier")
	}
	p := &project{connection: c, identifier: identifier, clock: cursor.Clock{Overlap: overlap}}
	cache.SetTTL(cacheTTL, c.env.Now, &p.metadata, &p.permissions, &p.members, &p.staff)
	cache.SetTTL(time.Hour, c.env.Now, &p.logins)
	return p, nil
}

// project is the object for the issues of one project.
type project struct {
	*connection
	identifier  string
	clock       cursor.Clock
	metadata    cache.Value[*metadata]
	permissions cache.Value[permissions]
	members     cache.Map[string, int]                   // user ids by e-mail address
	staff       cache.Map[int, bool]                     // by user id; see writesPrivateNotes
	logins      cache.Value[map[string]string]           // names by login in lower case
	seenEntries cache.Map[collectionID, map[string]bool] // entry keys; see seesAllEntries
}

func (p *project) Capabilities() connectors.Capabilities {
	collections := map[connectors.Collection]connectors.CollectionCapabilities{
		connectors.Comments: {
			Add: true, Update: true, Delete: true, Internal: true, Authors: true, Mentions: true, Complete: true, Format: p.options.format(),
			Files: inline.MaxFiles,
		},
		connectors.Attachments: {Add: true, Delete: true, Complete: true, ReadsInternal: true},
	}
	if p.options.Activity != "" {
		collections[connectors.Worklogs] = connectors.CollectionCapabilities{
			Add: true, Update: true, Delete: true, Complete: true, Quiet: true, Format: connectors.FormatPlain, MaxLength: 1024,
		}
	}
	return connectors.Capabilities{
		Revisions: true, ExactRevisions: true, History: true, KeepsOldTexts: true, Correlation: true, Collections: collections,
		PageSize: pageSize, TimeRanges: true,
		UnlistedEntryChanges: true, // notes and time entries change without their issue
		// The REST API cannot suppress mail. Time entries never send any.
		QuietAdvice: "A Redmine administrator can turn off Issue added and Issue updated " +
			"(Administration > Settings > Email notifications, for all projects) until the existing records are synced.",
		Normalizes: []string{fieldDescription, string(connectors.Comments)},
	}
}

// Check verifies the credentials, the project, the correlation field, the activity
// and the text format.
func (p *project) Check(ctx context.Context) error {
	m, err := p.metadata.GetFresh(ctx, 0, p.loadMetadata)
	if err != nil {
		return err
	}
	if _, err := p.correlationField(m, "check"); err != nil {
		return err
	}
	if p.options.Activity != "" {
		if _, err := p.activityID(m, "check"); err != nil {
			return err
		}
	}
	return p.checkFormat(ctx, m)
}

// Check verifies the address and the credentials.
func (c *connection) Check(ctx context.Context) error {
	return c.Get(ctx, "read own account", "users/current.json", nil, new(struct{}))
}
