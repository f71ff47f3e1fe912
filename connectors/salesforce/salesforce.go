// Package salesforce syncs the records of any standard or custom Salesforce object.
//
// A record's key is its id of 18 characters; for Scope.WithLeads, see person.go. Records have no revision: timestamps
// have whole seconds, and comments and files need not change them. Instead, listings
// carry whole records. Polling finds every change, and Change Data Capture only makes
// the agent poll sooner. See docs/connectors/salesforce.md for setup and limits.
//
// API references, under https://developer.salesforce.com/docs/:
//   - atlas.en-us.api_rest.meta/api_rest/
//   - atlas.en-us.object_reference.meta/object_reference/
//   - atlas.en-us.api_asynch.meta/api_asynch/
//   - platform/pub-sub-api/
//
// Rare cases and quirks:
//   - Picklists are checked against all active values, not those of a record type or a controlling field.
//   - Salesforce rounds a number to the field's decimal places.
//   - A campaign member cannot change to another person.
//   - An address has one street field, so a partner's line2 is not stored.
//   - If linking an uploaded file fails, it stays in the library of the account.
//   - A checkbox that the user may not see restricts nothing, unless restricted_field names it, which stops the
//     sync.
//   - Change events count against the org's daily allocation, and do not cover comments or files.
//   - Salesforce supports API 62.0 until October 2027 or later.
//
// No recording confirms these assumptions:
//   - FieldDefinition, and listing the links of files with a semi-join
//   - whether queryAll returns deleted comments and links
//   - Sforce-Auto-Assign on collections
//   - the timestamps of a converted lead, and that deleting its contact clears ConvertedContactId
//   - the download of images in rich text, and the rejection of empty files
//
// Within connectors, it may import connectors, kit/..., markup/scan and pubsub.
package salesforce

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/salesforce/pubsub"
)

// Options are the settings of a connection.
type Options struct {
	PubSubURL     string        `yaml:"pubsub_url" doc:"address of the Pub/Sub API, normally https://api.pubsub.salesforce.com; default: only poll"`
	CommitLag     time.Duration `yaml:"commit_lag" doc:"longest time that a transaction may take to commit; default 2m"`
	IdlePercent   int           `yaml:"idle_percent" doc:"share of the org's daily API limit that the polling of idle objects may use; default 5"`
	BulkThreshold int           `yaml:"bulk_threshold" doc:"number of records from which a first load uses Bulk API 2.0; default 100000"`
}

// Scope selects the records of an object.
type Scope struct {
	SObject         string   `yaml:"sobject" doc:"API name of the object, such as Lead or Shipment__c; default Case"`
	NewPeople       string   `yaml:"new_people" enum:"lead,contact" doc:"in a sync of contacts, what a person becomes whom Salesforce does not have yet; default lead"`
	WithLeads       bool     `yaml:"with_leads" doc:"for Contact and CampaignMember, treat all leads and contacts with one e-mail address as one person; a sync of contacts sets it"`
	Where           string   `yaml:"where" doc:"SOQL condition that selects the records, without the word WHERE"`
	ExternalIDField string   `yaml:"external_id_field" doc:"unique External ID text field of 32 characters that only Entente writes; prevents duplicates"`
	HistoryFields   []string `yaml:"history_fields" doc:"fields for which history tracking is on"`
	Comments        string   `yaml:"comments" enum:"case_comments,feed" doc:"what is synced as comments; default case_comments for Case, otherwise feed"`
	LinkField       string   `yaml:"link_field" doc:"text or URL field that shows the partner's record"`
	RestrictedField string   `yaml:"restricted_field" doc:"checkbox that marks a record as confidential"`
	PublicFiles     bool     `yaml:"public_files" doc:"without Experience Cloud, treat the files of users as public; default false"`
	NotProvided     []string `yaml:"not_provided" doc:"required text fields, such as LastName, in which the text [not provided] stands for an empty value"`
	Queue           string   `yaml:"queue" doc:"id of the queue that gets a record when its Owner is cleared; default: Entente's user"`
	DuplicateAlerts string   `yaml:"duplicate_alerts" enum:"save,hold" doc:"what happens to a record for which a duplicate rule with the action Allow shows an alert; default: a new record waits in the inbox, and an edit is saved"`
}

const (
	apiPath = "services/data/v62.0/"

	// saveDuplicates is the value of Scope.DuplicateAlerts that accepts all alerts.
	saveDuplicates = "save"

	// newContacts is the value of Scope.NewPeople that creates no leads.
	newContacts = "contact"

	// batchSize is the limit of an sObject Collections request.
	batchSize = 200

	// metadataTTL is how long object descriptions and users are cached, and
	// metadataRetry how often an unknown name may cause them to be loaded again.
	metadataTTL   = 6 * time.Hour
	metadataRetry = time.Minute

	// scopeTTL is how long a Read spares the next write its own check of Scope.Where.
	scopeTTL = 5 * time.Second

	// A page of records can have several long texts and many comments each.
	maxResponseBytes = 64 << 20
)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "salesforce",
		Title:         "Salesforce",
		Summary:       "Cases, contacts, accounts, leads, campaigns and any other standard or custom object of Salesforce.",
		Group:         connectors.GroupSales,
		Address:       "https://COMPANY.my.salesforce.com",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator and recordings; not a real Salesforce org",
		Preparation: []string{
			"Create a user that only Entente uses, with access to the API and to the objects that will sync.",
			"Create an external client app with the OAuth scope api. Turn on its client credentials flow, and run it as that user.",
			"On each object that will get new records, add a text field of length 32 that is Unique and an External ID. It prevents duplicates.",
			"Turn on field history tracking for the fields that will sync.",
		},
		Options:    Options{},
		Scope:      Scope{},
		Objects:    []string{"record"},
		Auth:       []connectors.AuthMethod{connectors.AuthClientCredentials, connectors.AuthJWTBearer, connectors.AuthToken},
		OAuth:      connectors.OAuthEndpoint{TokenURL: "/services/oauth2/token", Audience: "https://login.salesforce.com"},
		Bindings:   bindings,
		Covers:     coveredObjects,
		KeySpace:   keySpace,
		DailyQuota: true,
		Open:       open,
	}
}

// connection is one user in one org.
type connection struct {
	directories lookup.Cache

	env  connectors.Env
	opts Options
	*httpx.Client
	// clientName marks the connection's own changes in change events.
	clientName string
	// pubsubURL is nil without Change Data Capture, and pubsubTokens also for a fixed token.
	pubsubURL    *url.URL
	pubsubTokens *auth.TokenSource
	// pollers counts the objects whose Changes method was called.
	pollers atomic.Int64

	self    cache.Value[identity]
	users   cache.Map[string, user]   // by id
	userIDs cache.Map[string, string] // by e-mail address
	// addresses has the last known e-mail address of leads and contacts, by id. A query that asks for that address together
	// with the id usually finds all rows of a person. An outdated address only costs a second query.
	addresses cache.Map[string, string]

	uploaded inline.Files
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	opts := connectors.Settings[Options](env.Options)
	switch {
	case opts.CommitLag < 0:
		return nil, env.BadSetting("options.commit_lag", "must not be negative")
	case opts.IdlePercent < 0 || opts.IdlePercent > 100:
		return nil, env.BadSetting("options.idle_percent", "want 1 to 100, got %d", opts.IdlePercent)
	case opts.BulkThreshold < 0:
		return nil, env.BadSetting("options.bulk_threshold", "must not be negative")
	}
	opts.CommitLag, opts.IdlePercent = cmp.Or(opts.CommitLag, 2*time.Minute), cmp.Or(opts.IdlePercent, 5)
	opts.BulkThreshold = cmp.Or(opts.BulkThreshold, 100_000)
	if env.Auth.Method == connectors.AuthClientCredentials {
		env.Auth.OAuth.Audience = "" // only a JWT has one
	}
	c := &connection{env: env, opts: opts, clientName: "entente-" + rand.Text()[:8]}
	cache.SetTTL(metadataTTL, env.Now, &c.self, &c.users, &c.userIDs)
	c.addresses.Max = maxSightings
	var err error
	c.Client, err = httpx.New(httpx.Config{
		Env: env, Classify: classify, ReadQuota: readQuota, LiveReserve: liveReserve, MaxBodyBytes: maxResponseBytes,
		Header: http.Header{"Sforce-Call-Options": {"client=" + c.clientName}},
	})
	if err != nil {
		return nil, err
	}
	if opts.PubSubURL == "" {
		return c, nil
	}
	if c.pubsubURL, err = pubsub.ParseURL(opts.PubSubURL); err != nil {
		return nil, env.BadSetting("options.pubsub_url", "%v", err)
	}
	if c.pubsubTokens, err = auth.NewTokenSource(env, nil); err != nil {
		return nil, err
	}
	return c, nil
}

// Close implements connectors.Connection.
func (c *connection) Close() error {
	if c.pubsubTokens != nil {
		defer c.pubsubTokens.Close() // it fails only for a refresh token
	}
	return c.Client.Close()
}

// object is the records of one sObject type that match a condition.
type object struct {
	*connection
	scope    Scope
	comments *commentKind
	// members is set for campaign members with Scope.WithLeads.
	members *people
	meta    cache.Value[*metadata]
	targets cache.Map[string, string] // see withScope
	// seen holds the keys that a Read found in scope, and when.
	seen cache.Map[connectors.Key, time.Time]
	// mergeChecks spares most reads the search for merges.
	mergeChecks cache.Map[connectors.Key, mergeCheck]
	pace        pacer
	// polling is set once the object is counted in pollers.
	polling atomic.Bool
	// watchFailed limits the warnings about a failing subscription to one.
	watchFailed atomic.Bool
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	scope := connectors.Settings[Scope](cfg.Scope)
	scope.SObject, scope.Where = cmp.Or(scope.SObject, "Case"), strings.TrimSpace(scope.Where)
	if cfg.Type != "" && cfg.Type != "record" {
		return nil, c.env.BadSetting("object", "want record, got %q; scope.sobject names the Salesforce object", cfg.Type)
	}
	for key, names := range map[string][]string{
		"sobject": {scope.SObject}, "external_id_field": {scope.ExternalIDField}, "history_fields": scope.HistoryFields,
		"link_field": {scope.LinkField}, "restricted_field": {scope.RestrictedField}, "not_provided": scope.NotProvided,
	} {
		for _, name := range names {
			if name != "" && !nameSyntax.MatchString(name) {
				return nil, c.env.BadSetting("scope."+key, "want an API name such as Order_Number__c, got %q", name)
			}
		}
	}
	if scope.Queue != "" && !isID(scope.Queue, queuePrefix) {
		return nil, c.env.BadSetting("scope.queue", "want the 18-character id of a queue, which starts with 00G")
	}
	if err := validateCondition(scope.Where); err != nil {
		return nil, c.env.BadSetting("scope.where", "%v", err)
	}
	o := c.newObject(scope)
	switch {
	case !scope.WithLeads:
	case strings.EqualFold(scope.SObject, "Contact"):
		return c.newPeople(scope), nil
	case strings.EqualFold(scope.SObject, "CampaignMember"):
		o.members = c.newPeople(Scope{})
	default:
		return nil, c.env.BadSetting("scope.with_leads", "applies only to the objects Contact and CampaignMember")
	}
	switch isCase := strings.EqualFold(scope.SObject, "Case"); {
	case isCase && (scope.Comments == "" || scope.Comments == "case_comments"):
		o.comments = &caseComments
	case scope.Comments != "" && scope.Comments != "feed":
		return nil, c.env.BadSetting("scope.comments", "want feed, or case_comments if the object is Case")
	}
	return o, nil
}

func (c *connection) newObject(scope Scope) *object {
	o := &object{connection: c, scope: scope, comments: &feedPosts}
	cache.SetTTL(metadataTTL, c.env.Now, &o.meta, &o.targets)
	return o
}

// Capabilities implements connectors.Object.
//
// Conditional is not declared, because If-Unmodified-Since cannot tell two edits
// within one second apart. IdempotentCreate is not declared either: an upsert makes no
// duplicate, but one that arrives late would overwrite edits of the record.
func (o *object) Capabilities() connectors.Capabilities {
	caps := connectors.Capabilities{
		Correlation: o.scope.ExternalIDField != "", Deletes: true, DeleteEvidence: true,
		Normalizes:           []string{"Subject", "Description", "Name", "FirstName", "LastName", "Email", string(connectors.Comments)},
		UnlistedEntryChanges: true, // such as a deleted feed post or a new version of a file
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments: {
				Add: true, Update: true, Delete: true, Internal: true, Complete: true,
				Format: connectors.FormatPlain, MaxLength: o.comments.maxLength, MaxBytes: o.comments.maxBytes,
			},
			connectors.Attachments: {Add: true, Delete: true, Internal: true, Complete: true},
		},
		QuietAdvice: "Flows, workflow alerts and case comment notifications also run for copied records; " +
			"exclude the agent's Salesforce user from them during the first load.",
		ReadBatch: batchSize, WriteBatch: batchSize, PageSize: maxQueryRows, TimeRanges: true,
	}
	if strings.EqualFold(o.scope.SObject, "Case") {
		caps.Audience = connectors.AudienceCustomer
	}
	if len(o.scope.HistoryFields) > 0 {
		caps.History, caps.HistoryFields = true, slices.Clone(o.scope.HistoryFields)
	}
	if !caps.Correlation {
		// Queries do not lag, but only Changes can reveal a create that committed slowly.
		caps.MaxStaleness = o.opts.CommitLag
		caps.Identity = identityFields(o.scope.SObject)
	}
	return caps
}

// identityFields returns connectors.Capabilities.Identity for an sObject type.
func identityFields(sobject string) []string {
	switch strings.ToLower(sobject) {
	case "lead", "contact":
		return []string{fieldEmail}
	case "account", "campaign":
		return []string{"Name"}
	case "campaignmember":
		return []string{"CampaignId", fieldMemberContact}
	}
	return nil
}
