// Package azuredevops syncs work items of Azure DevOps Services and Azure DevOps Server
// through the Work Item Tracking REST API
// (https://learn.microsoft.com/rest/api/azure/devops/wit).
//
// A record's key is the work item's ID. Its fields have their reference names, such as
// System.Title, and links to other work items are the fields parent, children, related,
// predecessors and successors. The type is the field System.WorkItemType, and the schema
// has the fields and states of all types.
//
// Rare cases and quirks:
//   - Services allows 200 throughput units in five minutes, and does not publish the cost of a call.
//   - Tokens for all accessible organizations ended on December 1, 2026.
//   - For a user's sign-in, a single-tenant app needs its tenant in auth_url too.
//
// No recording confirms these assumptions:
//   - the entries of the revision and link feeds, the recycle bin, $batch and service hooks
//   - that editing or deleting a comment makes a revision, as the description states
//   - that a work item stores and returns a field that its type lacks, as users report
//   - that a change of type accepts any state of the new type, and finds the reason for it
//   - the form of a mention in the renderedText of a comment
//   - how HTML is rewritten and Markdown is escaped, and whether an empty file can be attached
//   - Microsoft Entra ID, the rate limit headers, and any version of Server
//
// Within connectors, it may import connectors, kit/..., markup and markup/scan.
package azuredevops

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Options are the settings of a connection.
type Options struct {
	APIVersion string `yaml:"api_version" enum:"7.1,7.0,6.0,5.1" doc:"7.1 for Services and Server 2022.1, 7.0 for Server 2022, 6.0 for 2020, 5.1 for 2019.1; default 7.1"`
	TextFormat string `yaml:"text_format" enum:"html,markdown" doc:"format in which large text fields are written; markdown needs Services and cannot be undone; default html"`
}

// Scope selects the work items of an object.
type Scope struct {
	Project         string   `yaml:"project,required" doc:"name of the project; all its work items sync, except those for tests, code reviews and feedback"`
	Type            string   `yaml:"type" doc:"sync only the work items of this type, such as Bug; new work items get it"`
	Area            string   `yaml:"area" doc:"area path, beginning with the project; includes the areas below it, and receives new work items"`
	WIQL            string   `yaml:"wiql" doc:"WIQL condition that selects the work items, without ORDER BY"`
	RestrictedAreas []string `yaml:"restricted_areas" doc:"area paths whose work items are confidential"`
	HistoryFields   []string `yaml:"history_fields" doc:"reference names of custom fields whose edit times are taken from the history"`
}

const (
	// entraScope names Azure DevOps by its fixed resource ID in Microsoft Entra ID.
	entraScope    = "499b84ac-1321-427f-aa17-267ca6975798/.default"
	entraEndpoint = "https://login.microsoftonline.com/organizations/oauth2/v2.0/"

	// metadataTTL is how long field definitions are cached, and metadataRetry how often
	// an unknown name may cause them to be loaded again.
	metadataTTL   = time.Hour
	metadataRetry = time.Minute

	// pageSize is the limit of a batch read, and of a page of revisions or comments.
	pageSize = 200
	// writeBatch is well below the limit of 200, so that a call ends within its timeout.
	writeBatch       = 50
	maxResponseBytes = 64 << 20

	maxStringLength = 255
	maxTextLength   = 1_000_000
)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "azuredevops",
		Title:         "Azure DevOps",
		Summary:       "Work items of Azure DevOps Services and Azure DevOps Server.",
		Group:         connectors.GroupTrackers,
		Address:       "https://dev.azure.com/ORGANIZATION",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator, the official description of API version 7.1, and recordings; not a real Azure DevOps",
		Preparation: []string{
			"Create an account that only Entente uses, with the Basic access level and the permission to edit work items.",
			"Create a personal access token for this one organization, with “Work Items: Read & write”.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{"workitem"},
		Auth:    []connectors.AuthMethod{connectors.AuthToken, connectors.AuthClientCredentials, connectors.AuthAuthorizationCode},
		OAuth: connectors.OAuthEndpoint{
			AuthURL: entraEndpoint + "authorize", TokenURL: entraEndpoint + "token", Scopes: []string{entraScope, "offline_access"},
		},
		Bindings: connectors.TicketBinding(ticketBinding),
		Open:     open,
	}
}

// connection is one account in one organization or project collection.
type connection struct {
	directories lookup.Cache

	env connectors.Env
	*httpx.Client
	baseURL string
	version string
	format  connectors.TextFormat

	self       cache.Value[string] // ID of the account
	projectIDs cache.Map[string, string]
	imageSizes cache.Map[string, int64]  // by attachment ID
	mentioned  cache.Map[string, string] // names by the ID of the identity
	timelines  timelineCache
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	opts := connectors.Settings[Options](env.Options)
	c := &connection{
		env: env, baseURL: env.BaseURL(), version: cmp.Or(opts.APIVersion, "7.1"),
		format: cmp.Or(connectors.TextFormat(opts.TextFormat), connectors.FormatHTML),
	}
	switch {
	case !slices.Contains([]string{"7.1", "7.0", "6.0", "5.1"}, c.version):
		return nil, env.BadSetting("options.api_version", "the version must be 7.1, 7.0, 6.0 or 5.1")
	case c.format != connectors.FormatHTML && c.format != connectors.FormatMarkdown:
		return nil, env.BadSetting("options.text_format", "the format must be html or markdown")
	case c.format == connectors.FormatMarkdown && c.version != "7.1":
		return nil, env.BadSetting("options.text_format", "Markdown fields need api_version 7.1")
	case strings.EqualFold(c.baseURL, "https://dev.azure.com"):
		return nil, env.BadSetting("url", "the address must include the organization: https://dev.azure.com/ORGANIZATION")
	}
	switch env.Auth.Method {
	case connectors.AuthToken:
		// A personal access token is the password of basic authentication, for any user name.
		env.Auth.Method, env.Auth.Username = connectors.AuthBasic, ""
	case connectors.AuthClientCredentials:
		if env.Auth.OAuth.TokenURL == entraEndpoint+"token" {
			return nil, env.BadSetting("auth.token_url",
				"a service principal needs its tenant's endpoint: https://login.microsoftonline.com/TENANT/oauth2/v2.0/token")
		}
		env.Auth.OAuth.Scopes = lists.Without(env.Auth.OAuth.Scopes, func(s string) bool { return s == "offline_access" })
	}
	cache.SetTTL(metadataTTL, env.Now, &c.self, &c.projectIDs)
	c.imageSizes.TTL, c.imageSizes.Now = 30*24*time.Hour, env.Now // attachments are immutable
	var err error
	if c.Client, err = c.newClient(env); err != nil {
		return nil, err
	}
	return c, nil
}

// object is the work items of one project.
type object struct {
	*connection
	scope Scope

	roles    cache.Value[typeRoles]
	metadata cache.Value[*metadata]
	// states holds the work items that were last seen in the scope.
	states cache.Map[int, itemState]
	// correlations holds the correlation keys of the work items that the account created, by ID.
	correlations sync.Map

	// mustNotify is set once the account is known to lack the permission to suppress notifications.
	mustNotify atomic.Bool
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != "workitem" {
		return nil, c.env.BadSetting("object", "the only object is workitem, which has all types of work items")
	}
	s := connectors.Settings[Scope](cfg.Scope)
	s.Area = strings.Trim(s.Area, `\`)
	outside := func(area string) bool {
		return !isUnder(area, s.Project) || strings.ContainsFunc(area, unicode.IsControl)
	}
	switch {
	case !isName(s.Project):
		return nil, c.env.BadSetting("scope.project", "set the name of the project")
	case s.Type != "" && !isName(s.Type):
		return nil, c.env.BadSetting("scope.type", "set the name of a work item type, such as Bug")
	case s.Area != "" && outside(s.Area):
		return nil, c.env.BadSetting("scope.area", `an area path begins with the project: %s\Team`, s.Project)
	case slices.ContainsFunc(s.RestrictedAreas, outside):
		return nil, c.env.BadSetting("scope.restricted_areas", `an area path begins with the project: %s\Team`, s.Project)
	}
	if err := validateCondition(s.WIQL); err != nil {
		return nil, c.env.BadSetting("scope.wiql", "%v", err)
	}
	s.WIQL = s.wiqlWithType()
	o := &object{connection: c, scope: s}
	cache.SetTTL(metadataTTL, c.env.Now, &o.roles, &o.metadata, &o.states)
	o.states.Max = 2000
	return o, nil
}

func isName(s string) bool {
	return strings.Trim(s, ". ") != "" && !strings.ContainsAny(s, `/\`) && !strings.ContainsFunc(s, unicode.IsControl)
}

// Capabilities implements connectors.Object.
func (o *object) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, ExactRevisions: true, Conditional: true, WriteRevision: true,
		History: true, HistoryFields: slices.Concat(standardFields(), o.scope.HistoryFields), KeepsOldTexts: true,
		Correlation: true, Deletes: true, DeleteEvidence: true, Quiet: true,
		Deltas:      []string{"children", "predecessors", "related", "successors"},
		Substitutes: []string{fieldState},
		Normalizes:  append(standardTextFields(), fieldTitle, fieldTags, string(connectors.Comments)),
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			// Everyone who can read a work item can read all its comments, so none is Internal.
			connectors.Comments: {
				Add: true, Update: true, Delete: true, Complete: true, Quiet: true, Format: connectors.FormatHTML, MaxLength: maxTextLength,
				KeepsVersions: true, Authors: true,
			},
			// An inline image is an attachment for as long as a selected text shows it.
			connectors.Attachments: {Add: true, Delete: true, Complete: true, Quiet: true},
		},
		MaxStaleness: 5 * time.Second,
		ReadBatch:    pageSize, WriteBatch: writeBatch, PageSize: pageSize, TimeRanges: true,
		Partition: o.scope.Project,
	}
}
