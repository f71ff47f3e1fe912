// Package github connects GitHub Issues, on github.com and GitHub Enterprise
// Server. A record is an issue of one repository, and its key is the issue number.
//
// Listings use the REST API, because conditional requests cost no quota there.
// Reads use GraphQL, which returns many issues with their comments and timelines
// in one call. See https://docs.github.com/rest/issues.
//
// Rare cases and quirks:
//   - GitHub changes state_reason only together with state.
//   - GitHub creates an unknown label, and keeps the spelling of one that differs only in case.
//   - Only a sweep finds a renamed or deleted label, milestone or type, a body that is changed and changed back within
//     one second, and a change that GitHub lists later than max_staleness.
//   - A new issue that is closed or has a parent takes several calls. If a later one fails, the issue exists
//     without that value.
//   - A failed upload can leave an asset that no comment links.
//   - The default OAuth endpoints are those of github.com, so Enterprise Server needs both set.
//   - GitHub supports API version 2022-11-28 until March 2028 at least.
//
// No recording confirms these assumptions:
//   - that deleting a comment updates its issue
//   - timelines, sub-issues, issue types and GraphQL responses
//
// Within connectors, it may import connectors and kit/...
package github

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/inline"
)

// Options are the settings of a connection.
type Options struct {
	API               string        `yaml:"api" enum:"graphql,rest" doc:"API for reading issues; rest takes up to 3 calls per issue and cannot delete issues; default graphql"`
	InstallationID    int64         `yaml:"installation_id" setup:"target" doc:"installation of the GitHub App; needed only if the app is installed on several accounts"`
	AttachmentRelease string        `yaml:"attachment_release" doc:"tag of an existing release that stores incoming files as assets; without it, files are only sent"`
	DisableSubIssues  bool          `yaml:"disable_sub_issues" doc:"leave out the parent field, for an Enterprise Server that has no sub-issues"`
	MaxStaleness      time.Duration `yaml:"max_staleness" doc:"longest time that a change may be missing from GitHub's listings; default 15s"`
}

// Scope selects the issues of an object.
type Scope struct {
	Repository string   `yaml:"repository,required" doc:"repository as owner/name"`
	Labels     []string `yaml:"labels" doc:"sync only issues that have all of these labels; new issues get them, and the labels field omits them"`
}

const (
	// GitHub ends a request after 10 seconds, and its read replicas lag a little.
	defaultMaxStaleness = 15 * time.Second
	// readBatch keeps a GraphQL query well below that time limit.
	readBatch = 50
	// metadataTTL is how long permissions and the like are cached.
	metadataTTL = 10 * time.Minute
	// targetTTL lets a write reuse the scope check of the read before it.
	targetTTL = 30 * time.Second
)

// Spec returns the connector's description.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "github",
		Title:         "GitHub",
		Summary:       "Issues of a repository on github.com or GitHub Enterprise Server.",
		Group:         connectors.GroupTrackers,
		Address:       "https://api.github.com",
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator checked against GitHub's API descriptions, Octokit's recordings and a third-party emulator; not the real GitHub",
		Preparation: []string{
			"Create a GitHub App, or an account that only Entente uses.",
			"For the repository, grant it “Issues: read and write” and “Metadata: read”.",
			"Install the app and generate a private key, or create a fine-grained personal access token for the account.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{"issue"},
		Auth:    []connectors.AuthMethod{connectors.AuthToken, connectors.AuthApp, connectors.AuthAuthorizationCode},
		OAuth: connectors.OAuthEndpoint{
			AuthURL:  "https://github.com/login/oauth/authorize",
			TokenURL: "https://github.com/login/oauth/access_token",
		},
		Bindings: connectors.TicketBinding(ticketFields),
		Open:     open,
	}
}

// object is the issues of one repository.
type object struct {
	*connection
	scope Scope

	targets    cache.Map[int, target]
	repository cache.Value[repository]
	types      cache.Value[[]issueType]
	release    cache.Value[release]
	created    createdIndex
}

var (
	_ connectors.Source           = (*object)(nil)
	_ connectors.Sink             = (*object)(nil)
	_ connectors.Finder           = (*object)(nil)
	_ connectors.Downloader       = (*object)(nil)
	_ connectors.Discoverer       = (*object)(nil)
	_ connectors.Checker          = (*object)(nil)
	_ connectors.Clocked          = (*object)(nil)
	_ connectors.WebhookRegistrar = (*object)(nil)
	_ connectors.WebhookParser    = (*connection)(nil)
)

var repositoryName = regexp.MustCompile(`^[\w-]+/[\w.-]*[\w-][\w.-]*$`)

// Object implements connectors.Connection.
func (c *connection) Object(config connectors.ObjectConfig) (connectors.Object, error) {
	scope := connectors.Settings[Scope](config.Scope)
	switch {
	case cmp.Or(config.Type, "issue") != "issue":
		return nil, c.env.BadSetting("object", "unknown object %q; GitHub has only issue", config.Type)
	case !repositoryName.MatchString(scope.Repository):
		return nil, c.env.BadSetting("scope.repository", "write the repository as owner/name")
	case slices.ContainsFunc(scope.Labels, func(l string) bool { return l == "" || strings.Contains(l, ",") }):
		return nil, c.env.BadSetting("scope.labels", "GitHub cannot filter by a label that is empty or has a comma")
	}
	o := &object{connection: c, scope: scope, created: createdIndex{lock: make(chan struct{}, 1)}}
	cache.SetTTL(targetTTL, c.env.Now, &o.targets)
	cache.SetTTL(metadataTTL, c.env.Now, &o.repository, &o.types, &o.release)
	return o, nil
}

// Capabilities implements connectors.Object.
//
// The revision of an issue is a digest; see object.revision.
func (o *object) Capabilities() connectors.Capabilities {
	c := connectors.Capabilities{
		Revisions:          true,
		ExactRevisions:     true,
		SelectionRevisions: true,
		History:            true,
		HistoryFields:      slices.DeleteFunc(historyFields(), func(name string) bool { return !o.selects(connectors.Selection{}, name) }),
		KeepsOldTexts:      true,
		Correlation:        true,
		Deletes:            o.usesGraphQL(),
		DeleteEvidence:     true,
		Deltas:             []string{fieldAssignees, fieldLabels},
		Normalizes:         []string{fieldLabels, fieldTitle},
		Audience:           connectors.AudienceCustomer, // whoever opens an issue reads all of it
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments: {
				Add: true, Update: true, Delete: true, Complete: true, KeepsVersions: true, Correlation: true,
				Format: connectors.FormatMarkdown, MaxLength: maxText,
			},
		},
		UnlistedEntryChanges: true, // no list has the comments that were deleted or hidden
		QuietAdvice:          "GitHub has no setting for this; each user can stop watching the repository until the existing records are synced.",
		MaxStaleness:         o.options.MaxStaleness,
		Partition:            o.scope.Repository,
		PageSize:             maxPageSize,
		TimeRanges:           true,
	}
	if o.usesGraphQL() {
		c.ReadBatch = readBatch
	}
	c.Collections[connectors.Attachments] = connectors.CollectionCapabilities{Add: o.storesFiles(), Delete: o.storesFiles(), Complete: true}
	if o.storesFiles() {
		comments := c.Collections[connectors.Comments]
		comments.Files = inline.MaxFiles
		c.Collections[connectors.Comments] = comments
	}
	return c
}
