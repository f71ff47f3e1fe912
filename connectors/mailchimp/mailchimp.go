// Package mailchimp syncs the members of a Mailchimp audience, and reads its campaigns and
// their activity.
//
// A member's key is its contact_id, because its id is a hash of the e-mail address and changes
// with it. Records have no revision, since last_changed has whole seconds; listings carry whole
// records instead. See docs/connectors/mailchimp.md for fields and limits.
//
// API reference: https://mailchimp.com/developer/marketing/api/
//
// Rare cases and quirks:
//   - A cleaned member takes no new status or address.
//   - Adding the address of an archived member would restore its old values, so that record is held.
//   - Mailchimp sends no webhook for tags, opens or clicks.
//   - The first load includes the activity of all past campaigns. The agent keeps an index of the audience in
//     memory for it.
//
// No recording confirms these assumptions:
//   - that a member can be read, changed and archived by its contact_id, as the API reference states
//   - that an incomplete address is stored when merge validation is skipped, and that a subscriber can become
//     non-subscribed
//   - that an archived member can be deleted permanently
//   - the errors about compliance and permanently deleted members, whose wording is from public bug reports
//   - the activity of recipients, webhook signatures and the OAuth server
//
// Within connectors, it may import connectors and kit/...
package mailchimp

import (
	"cmp"
	"context"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/transport"
)

// Options are the settings of a connection.
type Options struct {
	MaxConnections int `yaml:"max_connections" doc:"number of simultaneous requests, from 1 to 10; lower it if other programs use the same account; default 10"`
}

// Scope selects the records of an object.
type Scope struct {
	Audience string `yaml:"audience,required" doc:"id of the audience, such as 027c349075"`
	Leads    bool   `yaml:"leads" doc:"for a pact with the record type lead: the tags Lead: new, Lead: working, Lead: disqualified and Lead: converted form a member's field lead_status, and the activity of a lead has the field lead instead of contact; default false"`
}

// Object types.
const (
	objectMember   = "member"
	objectCampaign = "campaign"
	objectActivity = "activity"
)

const (
	// maxConnections is Mailchimp's limit of simultaneous requests.
	// https://mailchimp.com/developer/marketing/docs/fundamentals/#api-limits
	maxConnections = 10
	apiDomain      = ".api.mailchimp.com"

	// metadataTTL is how long merge fields are cached, and metadataRetry how often an unknown
	// name may cause them to be loaded again.
	metadataTTL   = time.Hour
	metadataRetry = time.Minute

	// maxResponseBytes allows for the activity of 1,000 recipients.
	maxResponseBytes = 64 << 20
)

var (
	idSyntax = regexp.MustCompile(`^[0-9A-Za-z-]{1,40}$`)
	// An API key ends with the account's data center.
	keySyntax = regexp.MustCompile(`^[0-9a-f]{32}-([a-z]+[0-9]+)$`)
)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "mailchimp",
		Title:         "Mailchimp",
		Summary:       "Members of a Mailchimp audience, and its campaigns and their activity (read-only).",
		Group:         connectors.GroupSales,
		Setup:         describeSetup(),
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator, an OpenAPI description of the audience endpoints, and recordings; not a real Mailchimp account",
		Preparation: []string{
			"As a user with the role Manager or higher, create an API key.",
			"Pause the automations that welcome new members until the existing records are synced.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{objectMember, objectCampaign, objectActivity},
		Auth:    []connectors.AuthMethod{connectors.AuthToken, connectors.AuthAuthorizationCode},
		OAuth: connectors.OAuthEndpoint{
			AuthURL: "https://login.mailchimp.com/oauth2/authorize", TokenURL: "https://login.mailchimp.com/oauth2/token",
		},
		Bindings: bindings,
		Open:     open,
	}
}

// connection is one Mailchimp account.
type connection struct {
	env connectors.Env
	*httpx.Client
	webhookMu sync.Mutex // the objects of an audience share one webhook
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	limit := cmp.Or(connectors.Settings[Options](env.Options).MaxConnections, maxConnections)
	if limit < 1 || limit > maxConnections {
		return nil, env.BadSetting("options.max_connections", "want 1 to %d, got %d", maxConnections, limit)
	}
	base, err := url.Parse(env.URL)
	if err != nil {
		return nil, env.BadSetting("url", "want https://DATACENTER%s", apiDomain)
	}
	if dataCenter, official := strings.CutSuffix(base.Hostname(), apiDomain); official && env.Auth.Method == connectors.AuthToken {
		if key := keySyntax.FindStringSubmatch(env.Auth.Secret.Reveal()); key != nil && key[1] != dataCenter {
			return nil, env.BadSetting("url", "the API key belongs to another data center; want https://%s%s", key[1], apiDomain)
		}
	}
	env.URL = strings.TrimSuffix(env.BaseURL(), "/"+apiVersion)
	if env.Transport == nil {
		env.Transport = transport.New(base.Hostname(), env.Network)
	}
	env.Transport = &limitedTransport{next: env.Transport, slots: make(chan struct{}, limit)}
	client, err := httpx.New(httpx.Config{Env: env, Classify: classify, MaxBodyBytes: maxResponseBytes})
	if err != nil {
		return nil, err
	}
	return &connection{env: env, Client: client}, nil
}

// Check implements connectors.Checker.
func (c *connection) Check(ctx context.Context) error {
	return c.Get(ctx, "ping", apiPath("ping"), nil, &struct{}{})
}

// Tenant implements connectors.TenantReader.
// https://mailchimp.com/developer/marketing/api/root/
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	var account struct {
		ID   string `json:"account_id"`
		Name string `json:"account_name"`
	}
	err := c.Get(ctx, "read the account", apiPath(), nil, &account)
	return connectors.Tenant(account), err
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	scope := connectors.Settings[Scope](cfg.Scope)
	a := audience{c, scope.Audience, scope.Leads}
	if !idSyntax.MatchString(a.id) {
		return nil, c.env.BadSetting("scope.audience", "want the id of an audience, such as 027c349075; Mailchimp shows it in the audience's settings")
	}
	switch cmp.Or(cfg.Type, objectMember) {
	case objectMember:
		m := &members{audience: a}
		m.fields.TTL, m.fields.Now = metadataTTL, c.env.Now
		return m, nil
	case objectCampaign:
		return &campaigns{a}, nil
	case objectActivity:
		return &activity{audience: a, people: map[string]person{}}, nil
	}
	return nil, c.env.BadSetting("object", "want member, campaign or activity, got %q", cfg.Type)
}

// audience is the common part of the objects. The API calls an audience a list.
type audience struct {
	*connection
	id    string
	leads bool // see Scope.Leads
}

// Check implements connectors.Checker.
func (a audience) Check(ctx context.Context) error {
	const op = "read audience"
	err := a.Get(ctx, op, apiPath("lists", a.id), url.Values{"fields": {"id"}}, &struct{}{})
	return a.explainMissing(op, err)
}

// CheckWrites implements connectors.WriteChecker. A key has the role of the user who created it.
// https://mailchimp.com/developer/marketing/api/root/
func (m *members) CheckWrites(ctx context.Context, _ connectors.Needs) (string, error) {
	const op = "check permissions"
	var account struct{ Role string }
	if err := m.Get(ctx, op, apiPath(), url.Values{"fields": {"role"}}, &account); err != nil {
		return "", err
	}
	switch account.Role {
	case "owner", "admin", "manager":
		return "", nil
	case "viewer", "author":
		return "", m.Denied(op, "the key's user has the role "+account.Role+", but needs Manager or higher")
	}
	return "the permissions to write, because Mailchimp reports no known role", nil
}

// explainMissing rewords the error for an unknown audience, which would otherwise be taken as a
// statement about a record.
func (a audience) explainMissing(op string, err error) error {
	if httpx.IsNotFound(err) {
		return a.Failure(op, connectors.ClassDenied, "scope.audience", "the account has no audience with this id")
	}
	return err
}
