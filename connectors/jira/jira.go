// Package jira syncs the issues of Jira Cloud (REST API v3) and Jira Data Center
// (REST API v2), and the requests of Jira Service Management (see [OpenService]).
//
// A record's key is the issue's numeric id, which survives moves and renames, and
// its revision is the issue's "updated" time. Listings come from Jira's search,
// which lags, so they carry records only in a first load from Data Center. See
// docs/connectors/jira.md for fields, permissions and limits.
//
// API references:
//   - https://developer.atlassian.com/cloud/jira/platform/rest/v3/
//   - https://developer.atlassian.com/server/jira/platform/rest/
//
// Rare cases and quirks:
//   - After the agent's store was restored or rebuilt, issues that the partner shared earlier and that are not in
//     Jira yet wait for search_lag. The agent first has to rule out that it created them already. Everything else
//     syncs at once.
//   - An update of the status together with other fields, or of several links, takes several calls and can stop
//     halfway.
//   - Screens are read for the issue type that the agent creates. If only another type lacks a field, writes to it
//     there are refused.
//   - On Data Center, the check of jql lags with the search.
//   - The audit log is no evidence of deletions: it needs administrator rights, and its records have no documented
//     form.
//   - Registering a webhook needs an API token on Cloud, or Data Center 10.
//
// Within connectors, it may import connectors, kit/..., markup and markup/scan.
package jira

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Values of Options.Deployment.
const (
	Cloud      = "cloud"
	DataCenter = "datacenter"
)

// Options are the settings of a connection.
type Options struct {
	Deployment string        `yaml:"deployment" setup:"target" enum:"cloud,datacenter" doc:"cloud for an address at atlassian.net, datacenter for your own server; default cloud"`
	CloudID    string        `yaml:"cloud_id" setup:"target" doc:"id of the Cloud instance, shown at URL/_edge/tenant_info; by default it is looked up for OAuth and for API tokens with OAuth scopes"`
	GatewayURL string        `yaml:"gateway_url" setup:"target" doc:"API gateway for OAuth and for API tokens with OAuth scopes; default https://api.atlassian.com"`
	SearchLag  time.Duration `yaml:"search_lag" doc:"longest time that a change may be missing from Jira's search; default 5m"`
}

func (o Options) textFormat() connectors.TextFormat {
	if o.Deployment == DataCenter {
		return connectors.FormatWiki
	}
	return connectors.FormatADF
}

// Scope selects the issues of an object.
type Scope struct {
	Project       string   `yaml:"project,required" doc:"key of the project"`
	IssueType     string   `yaml:"issue_type" doc:"type of the issues that Entente creates; default Task, or the first standard type if there is none"`
	JQL           string   `yaml:"jql" doc:"JQL condition that narrows the project, without ORDER BY"`
	SetFields     []string `yaml:"set_fields" doc:"multi-value custom fields and links of custom types that Entente writes"`
	InternalRole  string   `yaml:"internal_role" doc:"project role to which internal comments and worklogs are restricted"`
	InternalGroup string   `yaml:"internal_group" doc:"group to which they are restricted, instead of a role"`
}

const (
	defaultSearchLag = 5 * time.Minute
	defaultGateway   = "https://api.atlassian.com"
	cloudTokenURL    = "https://auth.atlassian.com/oauth/token"
	// dataCenterTokenURL is relative to the server's address.
	dataCenterTokenURL = "/rest/oauth2/latest/token"
	// scopeRead is a scope that only Cloud has, and that every connection there needs.
	scopeRead = "read:jira-work"

	// metadataTTL is how long field definitions and users are cached, and
	// metadataRetry how often an unknown name may cause them to be loaded again.
	metadataTTL   = time.Hour
	metadataRetry = time.Minute

	// readBatch is the limit of Cloud's bulk fetch.
	readBatch = 100
	// maxTextLength is Jira's default limit for descriptions and comments.
	maxTextLength = 32767
)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "jira",
		Title:         "Jira",
		Summary:       "Issues of Jira Cloud and Jira Data Center.",
		Group:         connectors.GroupTrackers,
		Address:       "https://COMPANY.atlassian.net",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator, the official OpenAPI description of Jira Cloud, and recordings; not a real Jira",
		Preparation: []string{
			"In Atlassian Administration, create a service account that only Entente uses, with access to Jira. " +
				"Give it an OAuth 2.0 credential, with the OAuth scopes read:jira-work, write:jira-work and read:jira-user.",
			"Or create an ordinary account, and a token for it: in Jira Cloud an API token at id.atlassian.com, and in Data Center a personal " +
				"access token in its profile.",
			"In the project, let the account browse, create, edit, assign, link and transition issues, and add, edit and delete its own comments and attachments. " +
				"Also give it the global permission “Browse users and groups”.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{"issue"},
		Auth: []connectors.AuthMethod{
			connectors.AuthClientCredentials, connectors.AuthBasic, connectors.AuthToken, connectors.AuthAuthorizationCode,
		},
		OAuth: connectors.OAuthEndpoint{
			AuthURL:  "https://auth.atlassian.com/authorize?prompt=consent",
			TokenURL: cloudTokenURL,
			Scopes:   []string{scopeRead, "write:jira-work", "read:jira-user", "offline_access"},
			Audience: "api.atlassian.com",
		},
		Bindings: connectors.TicketBinding(TicketBinding(statusMap) + typeRule),
		Open:     open,
	}
}

// connection is one account on one Jira site.
type connection struct {
	env connectors.Env
	*httpx.Client
	cloud   bool
	service bool   // whether this is the jsm connector
	apiPath string // "rest/api/3/"
	siteURL string // of web pages; the API may be at the gateway instead
	format  connectors.TextFormat
	lag     time.Duration

	// gateway is empty if the client's base address serves all credentials; see route.
	gateway    string
	useGateway atomic.Bool
	cloudID    cache.Value[string]

	systemFields  fieldTable
	historyFields []string

	self         cache.Value[*user]
	customFields cache.Value[fieldTable]
	linkFields   cache.Value[fieldTable]
	people       cache.Map[string, connectors.Person]   // by the id in the changelog
	accounts     cache.Map[string, string]              // Person.ID by e-mail address
	named        cache.Map[string, []connectors.Person] // by the start of their names
	teams        cache.Map[string, string]              // ids by name
	licenses     cache.Map[string, license]             // by the login name of a user of Data Center

	directories lookup.Cache

	// Correlation keys never change, and most responses do not include them.
	correlations memo
	// pairKeys has the pair key that each issue had when it was last fetched.
	pairKeys memo
	// mediaNames has the names of the files that texts show on Cloud, by their media id.
	mediaNames memo

	// recent holds the issues that were just found to be in an object's scope.
	recent recentIssues

	deletionsMu sync.Mutex // guards the deletion logs in env.State
}

func open(env connectors.Env) (connectors.Connection, error) { return openConnection(env, false) }

func openConnection(env connectors.Env, service bool) (connectors.Connection, error) {
	env = env.WithDefaults()
	opts := connectors.Settings[Options](env.Options)
	if err := validateOptions(env, opts); err != nil {
		return nil, err
	}
	c := &connection{
		env: env, service: service, cloud: opts.Deployment != DataCenter, apiPath: "rest/api/3/", siteURL: env.BaseURL(),
		format: opts.textFormat(), lag: cmp.Or(opts.SearchLag, defaultSearchLag),
	}
	if !c.cloud {
		c.apiPath = "rest/api/2/"
	}
	c.systemFields = c.newSystemFields()
	c.historyFields = historyFields(c.cloud, c.systemFields)
	cache.SetTTL(metadataTTL, env.Now, &c.self, &c.customFields, &c.linkFields, &c.people, &c.accounts, &c.named, &c.teams, &c.licenses)

	var origins []string
	if gateway := strings.TrimRight(cmp.Or(opts.GatewayURL, defaultGateway), "/"); opts.CloudID != "" {
		env.URL = gatewayBase(gateway, opts.CloudID)
	} else if u, err := url.Parse(gateway); err == nil && c.cloud {
		c.gateway, origins = gateway, []string{u.Scheme + "://" + u.Host}
		c.useGateway.Store(usesOAuth(env.Auth))
		c.cloudID.TTL, c.cloudID.Now = 24*time.Hour, env.Now
	}
	if env.Auth.Method == connectors.AuthClientCredentials {
		env.Auth.OAuth = serviceAccountEndpoint(env.Auth.OAuth, c.cloud)
	}
	var err error
	c.Client, err = httpx.New(httpx.Config{
		Env: env, Classify: classify, ReadQuota: httpx.RateLimitHeaders, MaxBodyBytes: maxResponseBytes, OtherOrigins: origins,
		// Several operations answer 401 if the account lacks a permission.
		Probe: httpx.Get("read the account", c.apiPath+"myself", nil),
	})
	if err != nil {
		return nil, err
	}
	return c, nil
}

// serviceAccountEndpoint adapts the defaults of Spec.OAuth, which are for the sign-in of a user on Cloud, to the client
// credentials grant of a service account.
//
// On Cloud, the scopes are fixed with the credential, and a request with any scope fails with invalid_scope.
// https://support.atlassian.com/user-management/docs/create-oauth-2-0-credential-for-service-accounts/
//
// Data Center issues its own tokens, and needs one of its scopes READ and WRITE.
// https://confluence.atlassian.com/enterprise/service-accounts-overview-1627095923.html
func serviceAccountEndpoint(configured connectors.OAuthEndpoint, cloud bool) connectors.OAuthEndpoint {
	endpoint := connectors.OAuthEndpoint{TokenURL: configured.TokenURL}
	if cloud {
		return endpoint
	}
	if endpoint.TokenURL == cloudTokenURL {
		endpoint.TokenURL = dataCenterTokenURL
	}
	if endpoint.Scopes = configured.Scopes; len(endpoint.Scopes) == 0 || slices.Contains(endpoint.Scopes, scopeRead) {
		endpoint.Scopes = []string{"WRITE"}
	}
	return endpoint
}

func usesOAuth(a connectors.Auth) bool {
	return a.Method == connectors.AuthAuthorizationCode || a.Method == connectors.AuthClientCredentials
}

func isBaseURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil && u.RawQuery == ""
}

func validateOptions(env connectors.Env, opts Options) error {
	dataCenter := opts.Deployment == DataCenter
	switch {
	case !isBaseURL(env.URL):
		return env.BadSetting("url", "want the address of Jira, such as https://acme.atlassian.net")
	case usesOAuth(env.Auth) && opts.CloudID == "" && strings.HasPrefix(env.URL+"/", defaultGateway+"/"):
		return env.BadSetting("url", "want the address of your site, such as https://acme.atlassian.net; Entente finds the address of its API by itself")
	case !dataCenter && opts.Deployment != Cloud && opts.Deployment != "":
		return env.BadSetting("options.deployment", "want cloud or datacenter, got %q", opts.Deployment)
	case opts.SearchLag < 0:
		return env.BadSetting("options.search_lag", "must not be negative")
	case dataCenter && opts.CloudID != "":
		return env.BadSetting("options.cloud_id", "Data Center has no cloud id; remove the option")
	case opts.GatewayURL != "" && (dataCenter || !isBaseURL(opts.GatewayURL)):
		return env.BadSetting("options.gateway_url", "want an http(s) address, and only for Jira Cloud")
	case dataCenter && env.Auth.Method == connectors.AuthAuthorizationCode && env.Auth.OAuth.TokenURL == cloudTokenURL:
		return env.BadSetting("auth.token_url", "the default is for Jira Cloud; for Data Center set %s", dataCenterTokenURL)
	}
	return nil
}

// object is the issues of one project, narrowed by an optional JQL condition.
type object struct {
	*connection
	project   string
	issueType string
	filter    string       // Scope.JQL
	sets      []string     // the fields that take deltas
	internal  *visibility  // of internal entries; nil if none is configured
	desk      *serviceDesk // nil for the jira connector

	serviceProject atomic.Bool // see hasCustomers

	statuses    cache.Value[[]issueTypeStatuses]
	hierarchy   cache.Value[hierarchy]
	epicIDs     cache.Map[string, string]               // by key; "" for an epic that is hidden
	screens     cache.Map[string, map[string]fieldMeta] // the create screen of each issue type
	administers cache.Value[bool]                       // whether the account may suppress notifications
	created     createdIndex
}

var projectKey = regexp.MustCompile(`^[A-Z][A-Z0-9_]{0,79}$`)

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if c.service {
		return c.newServiceObject(cfg)
	}
	if cfg.Type != "" && cfg.Type != "issue" {
		return nil, c.env.BadSetting("object", "want issue, got %q", cfg.Type)
	}
	o, err := c.newObject(connectors.Settings[Scope](cfg.Scope))
	if err != nil {
		return nil, err
	}
	return o, nil
}

func (c *connection) newObject(scope Scope) (*object, error) {
	o := &object{
		connection: c, project: strings.ToUpper(scope.Project),
		issueType: scope.IssueType, filter: strings.TrimSpace(scope.JQL),
		sets: lists.SortedSet(slices.Concat(standardSets, scope.SetFields)),
	}
	cache.SetTTL(metadataTTL, c.env.Now, &o.statuses, &o.hierarchy, &o.epicIDs, &o.screens, &o.administers)
	switch {
	case !projectKey.MatchString(o.project):
		return nil, c.env.BadSetting("scope.project", "want a project key such as OPS, got %q", scope.Project)
	case scope.InternalRole != "" && scope.InternalGroup != "":
		return nil, c.env.BadSetting("scope.internal_group", "set internal_role or internal_group, not both")
	case scope.InternalRole != "":
		o.internal = &visibility{Type: "role", Value: scope.InternalRole}
	case scope.InternalGroup != "":
		o.internal = &visibility{Type: "group", Value: scope.InternalGroup}
	}
	if err := validateCondition(o.filter); err != nil {
		return nil, c.env.BadSetting("scope.jql", "%v", err)
	}
	return o, nil
}

// Capabilities implements connectors.Object.
func (o *object) Capabilities() connectors.Capabilities {
	entries := connectors.CollectionCapabilities{
		Add: true, Update: true, Delete: true, Complete: true,
		Internal: o.internal != nil, ReadsInternal: true, Format: o.format, MaxLength: maxTextLength,
	}
	caps := connectors.Capabilities{
		Revisions: true, ExactRevisions: true, Correlation: true, Deletes: true, DeleteEvidence: true,
		History: true, HistoryFields: slices.Clone(o.historyFields), KeepsOldTexts: true,
		Deltas: slices.Clone(o.sets),
		// The type is among these because the parent decides whether an issue is a subtask; see object.fit.
		Normalizes:  []string{"summary", "description", "environment", string(connectors.Comments), string(connectors.Worklogs)},
		Substitutes: []string{fieldIssueType},
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments:    entries,
			connectors.Worklogs:    entries,
			connectors.Attachments: {Add: true, Delete: true, Complete: true, ReadsInternal: true, Loose: o.desk == nil},
		},
		QuietAdvice:  quietAdvice,
		MaxStaleness: o.lag,
		TimeRanges:   true,
		Partition:    o.project,
	}
	entries.Mentions, entries.Correlation = true, true
	caps.Collections[connectors.Comments] = entries
	if o.desk != nil {
		caps.Audience = connectors.AudienceCustomer
		caps.EditCollections(func(name connectors.Collection, c *connectors.CollectionCapabilities) bool {
			c.Internal = name != connectors.Worklogs
			if name == connectors.Comments { // only the service desk API adds a comment and files at once
				c.Files = inline.MaxFiles
			}
			return true
		})
	}
	if o.cloud {
		caps.ReadBatch, caps.PageSize = readBatch, cloudPageSize
	}
	return caps
}
