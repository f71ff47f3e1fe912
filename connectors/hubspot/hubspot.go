// Package hubspot syncs the contacts, companies, deals and tickets of HubSpot.
//
// A record's key is its HubSpot id, which survives a change of the e-mail address. Changes come
// from the search API, and a batch read returns properties with their history. Associations,
// marketing consent and notes have APIs of their own, which are called only if selected. See
// docs/connectors/hubspot.md for fields, scopes and limits.
//
// API reference: https://developers.hubspot.com/docs/api-reference/overview
//
// Rare cases and quirks:
//   - HubSpot has no status for a pending double opt-in, so pending is written as not_specified.
//   - A first opt-in may leave the contact's modification time unchanged. The next sweep finds it.
//   - hs_email_optout is read-only.
//   - A service key has no webhooks, and HubSpot may name no app id for it. See identity.go for how the connection
//     recognizes its own changes.
//   - An OAuth app must have exactly the scopes that the login asks for, and its user needs the permission Edit
//     Associations.
//
// No recording confirms these assumptions:
//   - property history, unique properties, and reading by a unique value
//   - the responses for merged and deleted records
//   - everything about consent, including which changes modify the contact
//   - writing associations and notes, and that both modify the record
//   - the payloads of webhooks, the app id of a token, and the OAuth grants
//   - the setup of a project's app, and that the changes of a service key have a source of their own
//
// Within connectors, it may import connectors and kit/...
package hubspot

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// Options are the settings of a connection.
type Options struct {
	AppID        int64         `yaml:"app_id" doc:"id of the HubSpot app, if Entente signs in as one; by default Entente learns from its first write which changes are its own"`
	Subscription string        `yaml:"subscription" setup:"target" doc:"name or id of the only subscription type that the field consent stands for; by default it is Marketing Information, and an unsubscribe covers all marketing types"`
	LegalBasis   string        `yaml:"legal_basis" enum:"CONSENT_WITH_NOTICE,LEGITIMATE_INTEREST_CLIENT,LEGITIMATE_INTEREST_OTHER,LEGITIMATE_INTEREST_PQL,NON_GDPR,PERFORMANCE_OF_CONTRACT" doc:"legal basis that is recorded with a change of consent; required if the account has data privacy settings turned on"`
	SearchLag    time.Duration `yaml:"search_lag" doc:"longest time that a change may be missing from search results; default 2m"`
	ArchivePoll  time.Duration `yaml:"archive_poll" doc:"longest time between two listings of the deleted records, which is otherwise a minute for each 100 of them; default 10m"`
	WebhookURL   string        `yaml:"webhook_url" doc:"target URL of the app's webhooks, exactly as entered in HubSpot, which signs it"`
}

// Scope selects the records of an object. The zero Scope selects all.
type Scope struct {
	Pipeline    string `yaml:"pipeline" doc:"id of the pipeline whose deals or tickets are synced, and that gets new ones; default all pipelines"`
	PublicNotes bool   `yaml:"public_notes" doc:"share all notes of tickets as public comments; by default they are internal"`
}

const (
	// requestRate stays below the 100 calls in ten seconds that the smallest plans allow.
	requestRate = 9

	readBatch  = 50 // the limit of a batch read with history
	writeBatch = 100

	// metadataTTL is how long properties, pipelines and owners are cached, and metadataRetry how
	// often an unknown name may cause them to be loaded again.
	metadataTTL   = time.Hour
	metadataRetry = time.Minute
	// seenTTL is how long after a read a write assumes that the record is still in the scope.
	seenTTL = 30 * time.Second
)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "hubspot",
		Title:         "HubSpot",
		Summary:       "Contacts, companies, deals and tickets of HubSpot.",
		Group:         connectors.GroupSales,
		Address:       "https://api.hubapi.com",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator, HubSpot's OpenAPI descriptions, and recordings; not a real HubSpot",
		Preparation: []string{
			"Under Development > Keys > Service keys, create a service key that only Entente uses.",
			"Give it the OAuth scopes to read owners, and to read and write the objects and schemas of each kind of record that will sync.",
			"Copy the key. The access token of an app works too, and only an app can send webhooks.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: objectNames(),
		Auth:    []connectors.AuthMethod{connectors.AuthToken, connectors.AuthAuthorizationCode},
		OAuth: connectors.OAuthEndpoint{
			AuthURL: "https://app.hubspot.com/oauth/authorize", TokenURL: "/oauth/" + apiVersion + "/token",
			Scopes: []string{"oauth", "crm.objects.owners.read"},
		},
		ObjectScopes: map[string][]string{
			typeContact: {"crm.objects.contacts.read", "crm.objects.contacts.write", "crm.schemas.contacts.write", "communication_preferences.read_write"},
			typeCompany: {"crm.objects.companies.read", "crm.objects.companies.write", "crm.schemas.companies.write"},
			typeDeal:    {"crm.objects.deals.read", "crm.objects.deals.write", "crm.schemas.deals.write"},
			typeTicket: {
				"crm.objects.tickets.read", "crm.objects.tickets.write", "crm.schemas.tickets.read", "crm.schemas.tickets.write",
				"crm.objects.contacts.read", "crm.objects.contacts.write", // these cover notes
			},
		},
		Bindings: bindings,
		Open:     open,
	}
}

// connection is one service key or app in one HubSpot account.
type connection struct {
	env  connectors.Env
	opts Options
	*httpx.Client

	identityMu sync.Mutex
	identity   identity

	app           cache.Value[string] // see loadApp
	owners        cache.Value[owners]
	subscriptions cache.Value[subscriptions]
	// noStatusBatch is set once HubSpot has denied a batch read of subscription statuses, which
	// needs an Enterprise plan.
	noStatusBatch atomic.Bool
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	opts := connectors.Settings[Options](env.Options)
	switch {
	case opts.SearchLag < 0:
		return nil, env.BadSetting("options.search_lag", "must not be negative")
	case opts.ArchivePoll < 0:
		return nil, env.BadSetting("options.archive_poll", "must not be negative")
	}
	opts.SearchLag = cmp.Or(opts.SearchLag, 2*time.Minute)
	opts.ArchivePoll = cmp.Or(opts.ArchivePoll, 10*time.Minute)
	client, err := httpx.New(httpx.Config{Env: env, Classify: classify, ReadQuota: readQuota, RatePerSecond: requestRate})
	if err != nil {
		return nil, err
	}
	c := &connection{env: env, opts: opts, Client: client}
	cache.SetTTL(metadataTTL, env.Now, &c.app, &c.owners, &c.subscriptions)
	return c, nil
}

// object is the records of one type in one scope.
type object struct {
	*connection
	*objectType
	scope Scope

	meta cache.Value[*metadata]
	// seen has the records that a recent read found in the scope.
	seen cache.Map[connectors.Key, seen]
	// recorded has the sources that recordSource has recently handled.
	recorded cache.Map[source, struct{}]
	// archiveDue is the local time, in Unix nanoseconds, of the next listing of deleted records. archivePages counts the
	// pages of the present one.
	archiveDue, archivePages atomic.Int64
}

// seen is what a read has reported about a record.
type seen struct {
	at           time.Time // of the read, on the local clock
	modified     time.Time
	unsubscribed bool
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type == "" && connectors.Settings[Scope](cfg.Scope).Pipeline != "" {
		cfg.Type = typeTicket // as in --from hubspot:PIPELINE; contacts have no pipelines
	}
	i := slices.Index(objectNames(), cmp.Or(cfg.Type, typeContact))
	if i < 0 {
		return nil, c.env.BadSetting("object", "want one of %s, got %q", strings.Join(objectNames(), ", "), cfg.Type)
	}
	o := &object{connection: c, objectType: &objectTypes[i], scope: connectors.Settings[Scope](cfg.Scope)}
	if o.scope.Pipeline != "" && o.pipeline == "" {
		return nil, c.env.BadSetting("scope.pipeline", "only deals and tickets have pipelines")
	}
	cache.SetTTL(metadataTTL, c.env.Now, &o.meta, &o.recorded)
	return o, nil
}

// Capabilities implements connectors.Object.
//
// ExactRevisions is not declared, because associations and consent can change without a new
// modification time. HistoryFields lacks the custom properties, whose names need a call.
func (o *object) Capabilities() connectors.Capabilities {
	caps := connectors.Capabilities{
		Revisions: true, History: true, HistoryFields: slices.Clone(o.standard), KeepsOldTexts: true,
		Correlation: true, IdempotentCreate: true, Deletes: true, DeleteEvidence: true,
		QuietAdvice:  "HubSpot's workflows send the notifications. Exclude records whose property " + correlationProperty + " is known from those that should stay silent.",
		MaxStaleness: o.opts.SearchLag, ReadBatch: readBatch, WriteBatch: writeBatch, Partition: o.name,
		PageSize: searchPage, TimeRanges: true,
	}
	switch o.name {
	case typeContact:
		caps.Normalizes = []string{propertyEmail}
	case typeTicket:
		caps.Collections = map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments: {
				Add: true, Update: true, Delete: true, Complete: true, StaffOnly: !o.scope.PublicNotes,
				Format: connectors.FormatHTML, MaxLength: maxTextLength,
			},
		}
		caps.UnlistedEntryChanges = true // a note is an object of its own
	}
	return caps
}

// CheckWrites implements connectors.WriteChecker. HubSpot does not list the scopes of every token; see describeToken.
func (o *object) CheckWrites(ctx context.Context, _ connectors.Needs) (string, error) {
	const op = "check scopes"
	const unchecked = "the scopes to write, because HubSpot does not list those of this token"
	info, err := o.describeToken(ctx, op)
	if err != nil {
		return "", err
	}
	if len(info.Scopes) == 0 {
		return unchecked, nil
	}
	needed := "crm.objects." + o.plural + ".write"
	// The legacy scope "tickets" covers reads and writes.
	if !slices.Contains(info.Scopes, needed) && (o.name != typeTicket || !slices.Contains(info.Scopes, "tickets")) {
		return "", o.Denied(op, "the service key or app lacks the scope "+needed)
	}
	return "the scopes for properties, notes and consent; the token has the scope to write records", nil
}

// Check implements connectors.Checker.
func (o *object) Check(ctx context.Context) error {
	if _, err := o.metadata(ctx); err != nil {
		return err
	}
	_, err := o.Scan(ctx, connectors.Query{Limit: 1})
	return err
}
