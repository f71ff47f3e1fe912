// Package rest syncs any JSON API that its [Options] describe: REST, GraphQL or JSON-RPC. It has no
// code for a particular vendor. docs/connectors/profiles.md explains the settings.
//
// Rare cases and quirks:
//   - scale is fixed, so it does not suit a field that mixes currencies with different decimal places.
//   - With page numbers or offsets, a record can be missed if another is deleted during the listing. The next sweep
//     finds it.
//   - If a create ignores a field and stores a default instead, the default is sent to the partners. Set
//     after_create. An empty value is sent too if the read after the create fails.
//   - Without read, each of the reads around a write lists the records.
//   - Without created, a reused ID goes unnoticed if neither record has a correlation value, and the new record
//     overwrites the old one at the partners. On any API that reuses IDs, certify can fail
//     undeclared-delete-evidence.
//   - certify checks only the name of the resource or parameter, not where its requests lead.
//
// Within connectors, it may import connectors, kit/..., jsonpath, markup and template.
package rest

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/rest/template"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const objectType = "record"

// Spec returns the connector's description.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name: "rest", Title: "Any JSON API",
		Summary:       "Records, comments and files of a REST, GraphQL or JSON-RPC API, by configuration alone.",
		Setup:         connectors.Setup{IsGeneric: true, Address: connectors.AddressEndpoint},
		Tier:          connectors.TierReal,
		TestedAgainst: "real Gitea, Redmine and Request Tracker; test servers for GraphQL and JSON-RPC",
		Options:       Options{}, Scope: Scope{}, Objects: []string{objectType},
		Auth: []connectors.AuthMethod{
			connectors.AuthToken, connectors.AuthBasic, connectors.AuthClientCredentials, connectors.AuthJWTBearer,
			connectors.AuthAuthorizationCode, connectors.AuthNone,
		},
		Open: open,
	}
}

type connection struct {
	env connectors.Env
	*httpx.Client
	common      *request // the headers and query of all requests
	commonQuery map[string]any
	rpcBody     *template.Template // nil for JSON-RPC 2.0
	errorRules  []errorRule
	times       timeFormat
	resources   map[string]*resource
	webhook     *webhook // nil if there is none
	offline     bool     // Discover sends no request; see Profile.OfflineObject

	// The account's ID is either fixed, or requested and cached.
	accountName    string
	accountRequest *request
	accountID      *selector
	account        cache.Value[string]

	tenantRequest        *request // nil if the system has no tenants
	tenantID, tenantName *selector
}

func open(env connectors.Env) (connectors.Connection, error) {
	conn, err := new(compiler).connection(env, connectors.Settings[Options](env.Options))
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func (c *compiler) connection(env connectors.Env, in Options) (*connection, error) {
	env = env.WithDefaults()
	c.system, c.times = env.Name, timeFormat{layout: time.RFC3339}
	var err error
	if c.times.zone, err = time.LoadLocation(in.TimeZone); err != nil {
		c.fail("options.time_zone", "unknown time zone %q; use a name such as Europe/Berlin", in.TimeZone)
	}
	c.times = c.timeFormat("options.time_format", in.TimeFormat)
	conn := &connection{
		env: env, commonQuery: in.Query, times: c.times, resources: map[string]*resource{}, webhook: c.webhook("options.webhook", in.Webhook),
		common:  c.request("options", Request{Headers: in.Headers, Query: in.Query}, http.MethodGet),
		account: cache.Value[string]{TTL: time.Hour, Now: env.Now},
	}
	if in.RPCBody != nil {
		conn.rpcBody = c.template("options.rpc_body", in.RPCBody, "method", "params", "secret", "username", "now")
		if !conn.rpcBody.Uses("method") || !conn.rpcBody.Uses("params") {
			c.fail("options.rpc_body", "must use ${method} and ${params}")
		}
	}
	for i, rule := range in.Errors {
		conn.errorRules = append(conn.errorRules, c.errorRule("options.errors."+strconv.Itoa(i), rule))
	}
	switch a := in.Account; {
	case a == nil:
	case a.Name != "" && a.ID == "" && a.isZero():
		conn.accountName = a.Name
	case a.Name == "" && a.ID != "" && !a.isZero():
		conn.accountRequest, conn.accountID = c.request("options.account", a.Request, http.MethodGet), c.selector("options.account.id", a.ID)
	default:
		c.fail("options.account", "set either name, or a request and id")
	}
	if t := in.Tenant; t != nil {
		conn.tenantRequest = c.request("options.tenant", t.Request, http.MethodGet)
		conn.tenantID, conn.tenantName = c.selector("options.tenant.id", t.ID), c.selector("options.tenant.name", t.Name)
	}
	if len(in.Resources) == 0 {
		c.fail("options.resources", "describe at least one resource; see docs/connectors/rest.md")
	}
	for _, name := range lists.SortedKeys(in.Resources) {
		conn.resources[name] = c.resource(name, in)
	}

	cfg := httpx.Config{
		Env: env, Classify: conn.classify, TokenHeader: in.TokenHeader, TokenPrefix: in.TokenPrefix, AccessTokenInHeader: true,
		RatePerSecond: in.Rate, FileHosts: append([]string{}, in.FileHosts...),
	}
	for _, host := range in.FileHosts {
		c.checkHost("options.file_hosts", strings.TrimPrefix(host, "*."))
	}
	if in.SecretHost != "" {
		c.checkHost("options.secret_host", in.SecretHost)
		cfg.OtherOrigins = []string{"https://" + in.SecretHost}
	}
	if in.Quota != nil {
		cfg.ReadQuota = in.Quota.read
	}
	if in.TokenPrefix != "" {
		cfg.TokenHeader = cmp.Or(in.TokenHeader, "Authorization")
	}
	switch {
	case in.Login != nil:
		cfg.Env.Auth.Method, cfg.AppToken = connectors.AuthApp, conn.login(c, in.Login)
	case c.usesSecret && (env.Auth.Method == connectors.AuthToken || env.Auth.Method == connectors.AuthBasic):
		cfg.Env.Auth.Method = connectors.AuthNone // the client still redacts the secret
	}
	if conn.Client, err = httpx.New(cfg); err != nil {
		return nil, err
	}
	if c.err != nil {
		return nil, c.err
	}
	return conn, nil
}

var hostSyntax = regexp.MustCompile(`^[a-z0-9-]+(\.[a-z0-9-]+)+(:\d+)?$`)

func (c *compiler) checkHost(setting, host string) {
	if !hostSyntax.MatchString(host) {
		c.fail(setting, "%q is not a host name in lower case, such as files.example.com", host)
	}
}

// read is an httpx.Config.ReadQuota.
func (q *Quota) read(h http.Header) (connectors.Quota, bool) {
	limit, limitErr := strconv.ParseFloat(h.Get(q.Limit), 64)
	remaining, remainingErr := strconv.ParseFloat(h.Get(q.Remaining), 64)
	reset, _ := strconv.ParseInt(h.Get(q.Reset), 10, 64) // 0 means unknown
	if reset > 1e11 {                                    // in seconds, that would be the year 5138
		reset /= 1000
	}
	return connectors.Quota{Limit: int64(limit), Remaining: max(0, int64(remaining)), ResetUnix: reset}, limitErr == nil && remainingErr == nil
}

// login returns the function that obtains a session token.
func (c *connection) login(compiler *compiler, in *Login) func(context.Context) (string, time.Time, error) {
	r := compiler.request("options.login", in.Request, http.MethodGet)
	token := compiler.selector("options.login.token", cmp.Or(in.Token, "."), "username")
	return func(ctx context.Context) (string, time.Time, error) {
		call, err := c.build(ctx, "log in", r, template.Vars{"username": c.env.Auth.Username})
		if err != nil {
			return "", time.Time{}, err
		}
		call.NoAuth = true
		resp, err := c.send(ctx, call)
		if httpx.IsRefusal(err) {
			err = c.reclassify(call.Op, connectors.ClassUnauthenticated, err)
		}
		if err != nil {
			return "", time.Time{}, err
		}
		p := resp.picker()
		text := p.id(token)
		if p.err != nil {
			return "", time.Time{}, c.fail(call.Op, connectors.ClassUnauthenticated, p.err)
		}
		return text, c.env.Now().Add(cmp.Or(in.Lifetime, 15*time.Minute)), nil
	}
}

// self returns the ID of the connection's account, or "" if it is not configured.
func (c *connection) self(ctx context.Context) (string, error) {
	if c.accountRequest == nil {
		return c.accountName, nil
	}
	return c.account.Get(ctx, func(ctx context.Context) (string, error) {
		const op = "read the account"
		resp, err := c.do(ctx, op, c.accountRequest, nil)
		if err != nil {
			return "", c.notARecord(op, err)
		}
		p := resp.picker()
		id := p.id(c.accountID)
		if p.err != nil {
			return "", c.fail(op, connectors.ClassMalformed, p.err)
		}
		return id, nil
	})
}

// Tenant implements connectors.TenantReader.
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	if c.tenantRequest == nil {
		return connectors.Tenant{}, nil
	}
	const op = "read the tenant"
	resp, err := c.do(ctx, op, c.tenantRequest, nil)
	if err != nil {
		return connectors.Tenant{}, err
	}
	p := resp.picker()
	found := connectors.Tenant{ID: p.id(c.tenantID), Name: p.text(c.tenantName)}
	if p.err != nil {
		return connectors.Tenant{}, c.fail(op, connectors.ClassMalformed, p.err)
	}
	return found, nil
}

// notARecord keeps the 404 of an auxiliary request from looking like a missing record.
func (c *connection) notARecord(op string, err error) error {
	if httpx.IsNotFound(err) {
		return c.reclassify(op, connectors.ClassInvalid, err)
	}
	return err
}

// Object implements connectors.Connection. The object is a Sink only if its resource has a request
// that writes.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != objectType {
		return nil, c.env.BadSetting("object", "unknown object %q; name the record type in scope.resource", cfg.Type)
	}
	return c.object(cfg.Name, connectors.Settings[Scope](cfg.Scope).Resource, nil)
}

// object opens the object for the text of a Scope.Resource. chosen may be nil.
func (c *connection) object(objectName, text string, chosen *chosenScope) (connectors.Object, error) {
	name, _, _ := strings.Cut(text, "/")
	r := c.resources[name]
	if r == nil {
		return nil, c.env.BadSetting("scope.resource", "unknown resource %q; the connection has %s", name, strings.Join(lists.SortedKeys(c.resources), ", "))
	}
	values := strings.SplitN(text, "/", max(2, len(r.parameters)+1))[1:] // the last value may contain slashes
	if len(values) != len(r.parameters) || strings.HasSuffix(text, "/") {
		usage := strings.TrimSuffix(name+"/"+strings.ToUpper(strings.Join(r.parameters, "/")), "/")
		return nil, c.env.BadSetting("scope.resource", "is %q, want %s", text, usage)
	}
	scope := map[string]any{}
	for i, parameter := range r.parameters {
		scope[parameter] = values[i]
	}
	o := newObject(c, r, objectName, text, scope)
	o.chosen = chosen
	switch {
	case r.isWritable() && r.resolve != nil:
		return struct {
			*object
			sink
			resolver
		}{o, sink{o}, resolver{o}}, nil
	case r.isWritable():
		return sink{o}, nil
	case r.resolve != nil:
		return resolver{o}, nil
	}
	return o, nil
}
