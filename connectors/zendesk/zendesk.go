// Package zendesk syncs the tickets of Zendesk Support.
//
// A record's key is the ticket's id. Listings come from the cursor-based incremental
// export. A read lists the ticket's audits with the ticket and its users as sideloads,
// which yields fields, history, comments and files in one call. See
// docs/connectors/zendesk.md for fields, permissions and limits.
//
// API reference: https://developer.zendesk.com/api-reference/ticketing/introduction/
//
// Rare cases and quirks:
//   - A follow-up may inherit the external id of its source.
//   - Another integration that overwrites the external id within minutes of a create can cause a duplicate.
//   - The breach of an SLA does not update its ticket, so it shows at the next read.
//   - A ticket cannot return to the status new.
//
// No recording confirms these assumptions:
//   - the sideloads tickets (audits) and comment_count (export); without them the connector makes more calls
//   - audit metadata on a create or an update, and the form of tags, dates and checkboxes in audits
//   - redaction: the requests, and what remains of a link, an image and a file
//   - the history of a chat in the audits, when it is updated, the channel of a transcript, and the download of its
//     files
//   - the audits of a merge, and the fields that a follow-up inherits
//   - removing tags with the parameter tags, uploading an empty file, and setting requester in an update
//   - the responses to a reused Idempotency-Key and to an exceeded update limit
//   - the payloads of webhooks, and the OAuth grants
//   - which HTML Zendesk keeps in a comment, and that U+2060 stops the expansion of template variables
//
// Within connectors, it may import connectors and kit/...
package zendesk

import (
	"cmp"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/lookup"
)

// Options are the settings of a connection.
type Options struct {
	ExportLag time.Duration `yaml:"export_lag" doc:"longest time that a change may be missing from the incremental export; default 3m"`
}

// Scope selects the tickets of an object. The zero Scope selects all tickets.
type Scope struct {
	Group   string `yaml:"group" doc:"name of the group whose tickets are synced, and that gets new tickets; default all groups"`
	BrandID int64  `yaml:"brand_id" doc:"id of the brand whose tickets are synced, and that gets new tickets; default all brands"`
}

const (
	// defaultExportLag covers the minute that the export withholds, and the pause
	// between two exports of an idle connection.
	defaultExportLag = 3 * time.Minute

	// metadataTTL is how long field definitions and users are cached, and
	// metadataRetry how often an unknown name may cause them to be loaded again.
	metadataTTL   = time.Hour
	metadataRetry = time.Minute

	// maxResponseBytes allows for an export page of 1,000 tickets with long descriptions.
	maxResponseBytes = 96 << 20
	// maxSnapshots limits the tickets that are kept between a read and a write.
	maxSnapshots = 256

	quietAdvice = `Zendesk's triggers send the notifications. Add the condition "Current user is not" the sync account to those that should stay silent.`
)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "zendesk",
		Title:         "Zendesk",
		Summary:       "Tickets of Zendesk Support.",
		Group:         connectors.GroupHelpDesks,
		Address:       "https://COMPANY.zendesk.com",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator, Zendesk's OpenAPI description, and recordings; not a real Zendesk",
		Preparation: []string{
			"Create a team member that only Entente uses, with the administrator role, and add it to the groups that will sync.",
			"Sign in as that member, and create a confidential OAuth client in Admin Center under Apps and integrations.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{"ticket"},
		Auth: []connectors.AuthMethod{
			connectors.AuthClientCredentials, connectors.AuthAuthorizationCode, connectors.AuthToken, connectors.AuthBasic,
		},
		OAuth:    connectors.OAuthEndpoint{AuthURL: "/oauth/authorizations/new", TokenURL: "/oauth/tokens", Scopes: []string{"read", "write"}},
		Bindings: connectors.TicketBinding(ticketBinding),
		Open:     open,
	}
}

// connection is one account on one Zendesk subdomain.
type connection struct {
	env connectors.Env
	*httpx.Client
	lag  time.Duration
	feed feed

	self      cache.Value[user]
	meta      cache.Value[*metadata]
	users     cache.Map[int64, user]
	authors   cache.Map[string, user]     // by e-mail address; the zero user if there is none
	agents    cache.Map[string, int64]    // user id by e-mail address
	snapshots cache.Map[int64, *snapshot] // by ticket id
	// exhausted holds the times until which tickets take no update, mostly because of their limit.
	exhausted cache.Map[int64, time.Time]

	directories lookup.Cache

	uploaded       inline.Files
	foreignUploads cache.Map[string, bool] // by key; see ownUploads

	webhookMu sync.Mutex // all objects share one webhook
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	opts := connectors.Settings[Options](env.Options)
	if opts.ExportLag < 0 {
		return nil, env.BadSetting("options.export_lag", "must not be negative")
	}
	if env.Auth.Method == connectors.AuthBasic {
		env.Log.Warn("Zendesk deactivates all API tokens on 2027-04-30; create an OAuth client and set auth.method to oauth2_client_credentials")
	}
	// The suffix tells Zendesk that the secret is an API token and not a password.
	if env.Auth.Method == connectors.AuthBasic && !strings.HasSuffix(env.Auth.Username, "/token") {
		env.Auth.Username += "/token"
	}
	c := &connection{env: env, lag: cmp.Or(opts.ExportLag, defaultExportLag)}
	var err error
	c.Client, err = httpx.New(httpx.Config{
		Env: env, ReadQuota: readQuota, MaxBodyBytes: maxResponseBytes,
		Classify: func(resp *httpx.Response, e *connectors.Error) {
			c.feed.noteRefusal(resp.Status, env.Now())
			classify(resp, e)
		},
	})
	if err != nil {
		return nil, err
	}
	cache.SetTTL(metadataTTL, env.Now, &c.self, &c.meta, &c.users, &c.authors, &c.agents, &c.foreignUploads)
	c.snapshots.Max = maxSnapshots
	c.feed.pages.Max = maxSharedPages
	c.feed.turn = make(chan struct{}, 1)
	return c, nil
}

// object is the tickets of one scope.
type object struct {
	*connection
	scope Scope
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	scope := connectors.Settings[Scope](cfg.Scope)
	switch {
	case cfg.Type != "" && cfg.Type != "ticket":
		return nil, c.env.BadSetting("object", "want ticket, got %q", cfg.Type)
	case scope.BrandID < 0:
		return nil, c.env.BadSetting("scope.brand_id", "must not be negative")
	}
	return &object{c, scope}, nil
}

// Capabilities implements connectors.Object.
//
// Conditional is not declared, because safe_update misses an edit within the second of
// the previous one. IdempotentCreate is not, because Zendesk forgets an Idempotency-Key
// after two hours. The connector uses both nevertheless.
func (o *object) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, ExactRevisions: true, History: true, Correlation: true, Deletes: true, DeleteEvidence: true,
		HistoryLacks: []string{slaPrefix, fieldRequesterName},
		Deltas:       []string{fieldTags},
		Normalizes:   []string{fieldSubject, fieldDescription, string(connectors.Comments)},
		Audience:     connectors.AudienceCustomer,
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments: {
				Add: true, Delete: true, Redact: true, Authors: true, Internal: true, Complete: true, Format: connectors.FormatHTML, MaxLength: maxTextBytes / 3,
				Correlation: true, Files: inline.MaxFiles,
			},
			connectors.Attachments: {Add: true, Delete: true, Internal: true, Complete: true},
		},
		UnlistedEntryChanges: true, // a redaction is not documented to change updated_at
		QuietAdvice:          quietAdvice,
		MaxStaleness:         o.lag,
		PageSize:             maxExportSize,
		TimeRanges:           true,
		Partition:            o.scope.Group,
	}
}
