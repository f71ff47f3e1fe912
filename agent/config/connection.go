package config

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/connectors/kit/tenant"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ConnectionPrototype returns a value whose tags describe the keys of a connection, for [options.Describe].
func ConnectionPrototype() any { return connectionFile{} }

// connectionFile is one connection in the agent's file. The admin API can set each key with a single value, unless the
// key has the tag `setup:"file"`.
type connectionFile struct {
	Connector string        `yaml:"connector,required" as:"connector" doc:"connector to use; see entente connector list"`
	URL       string        `yaml:"url" doc:"base address of the system, without credentials; required, unless url_file is set"`
	URLFile   string        `yaml:"url_file" setup:"file" doc:"file with the address, in place of url, for a system whose address is a secret, such as a webhook"`
	Auth      *authFile     `yaml:"auth" doc:"credentials of the account that the agent uses"`
	Options   yamlfile.Node `yaml:"options" as:"options" doc:"settings of the connector; see its page in docs/connectors"`
	Webhook   *webhookFile  `yaml:"webhook" doc:"receive webhooks, so that edits sync before the next poll; see docs/manual/15-notifications-and-webhooks.md"`

	Owner  crdt.Site `yaml:"owner" doc:"short name of the company that owns the system, such as globex, or own for yours. Another company is kept apart from your other partners, and tickets show its name"`
	Tenant string    `yaml:"tenant" doc:"ID of another account or workspace to which the synced records have moved with their IDs; without it, a secret of another tenant is refused"`

	Proxy        string `yaml:"proxy" setup:"file" doc:"URL of an HTTP proxy; default HTTPS_PROXY, HTTP_PROXY and NO_PROXY from the environment"`
	CA           string `yaml:"ca" setup:"file" doc:"PEM file with the private CA that signed the system's certificate; trusted in addition to the system roots"`
	ClientCert   string `yaml:"client_cert" setup:"file" doc:"PEM file with a client certificate; needs client_key"`
	ClientKey    string `yaml:"client_key" setup:"file" doc:"PEM file with the key of client_cert"`
	AllowPrivate bool   `yaml:"allow_private" doc:"allow the host name to resolve to a private or loopback address"`

	Rate        float64       `yaml:"rate" doc:"maximum calls per second, for all bindings together; the default depends on the connector"`
	Concurrency int           `yaml:"concurrency" doc:"maximum calls in progress per binding; default 8"`
	Timeout     time.Duration `yaml:"timeout" doc:"time limit of one call; default 30s"`
	Poll        time.Duration `yaml:"poll" doc:"time between polls while records are changing; default 5s"`
	IdlePoll    time.Duration `yaml:"idle_poll" doc:"time between polls once nothing has changed for a while; default 12 times poll"`
	Schedule    string        `yaml:"schedule" doc:"sync only at these times, in cron syntax, such as 0 2 * * MON-FRI; by default all the time; see docs/manual/07-change-a-sync.md"`
	TimeZone    string        `yaml:"time_zone" doc:"time zone of schedule, such as Europe/Berlin; default UTC"`
	Sweep       time.Duration `yaml:"sweep" doc:"time between sweeps, which compare all records to find missed changes; default 24h"`
	Before      string        `yaml:"backfill_before" doc:"date (2026-01-31, UTC): records last changed before it are shared only by entente sync load; by default all records are shared"`

	AmbiguousWait time.Duration `yaml:"ambiguous_wait" doc:"time that a create, comment, worklog or attachment gets to appear after a timeout or a gateway error, before it is sent again; only that record waits; default 2m, and never less than 5s"`
}

type authFile struct {
	Method     connectors.AuthMethod `yaml:"method" as:"auth_method" doc:"authentication method; default: the first that entente connector list shows for the connector, or basic if that needs a client_id and only a username is given"`
	Username   string                `yaml:"username" doc:"user name for basic; subject for oauth2_jwt_bearer"`
	ClientID   string                `yaml:"client_id" doc:"OAuth client id, JWT issuer, or id of the app"`
	SecretFile string                `yaml:"secret_file" doc:"file with the token, password, client secret or private key; changes apply without a restart"`
	AuthURL    string                `yaml:"auth_url" doc:"OAuth authorization endpoint; default: the vendor's"`
	TokenURL   string                `yaml:"token_url" doc:"OAuth token endpoint; default: the vendor's"`
	Scopes     []string              `yaml:"scopes" doc:"OAuth scopes; default: those the connector needs"`
	Audience   string                `yaml:"audience" doc:"OAuth audience; default: the vendor's"`
}

// maxConcurrency keeps the agent's count of calls in progress within its stored range.
const maxConcurrency = 64

// connectionName matches names that are safe in a file name and a URL path.
var connectionName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

// connectionShapes returns the JSON Schemas that connectionFile's tags refer to.
func connectionShapes(specs map[string]connectors.Spec) yamlfile.Shapes {
	return yamlfile.Shapes{
		"connector": yamlfile.Enum(lists.SortedKeys(specs)...),
		"options":   {Type: "object"},
		"auth_method": yamlfile.Enum(connectors.AuthToken, connectors.AuthBasic, connectors.AuthClientCredentials,
			connectors.AuthJWTBearer, connectors.AuthAuthorizationCode, connectors.AuthApp),
	}
}

// SettingsSchema returns the JSON Schema of a connector's Options or Scope.
func SettingsSchema(prototype any) *yamlfile.Schema {
	if prototype == nil {
		prototype = struct{}{}
	}
	s := yamlfile.Shapes{}.Struct(prototype)
	for _, o := range options.Describe(prototype) {
		if o.Values == nil {
			continue
		}
		property := s.Properties.Get(o.Name)
		if property.Items != nil {
			property = property.Items
		}
		property.Enum = yamlfile.Enum(o.Values...).Enum
	}
	return s
}

// openConnection validates one connection and opens it, which does no network
// I/O. dir is the agent's data directory. It returns nil after reporting findings.
func (r *reader) openConnection(name string, in connectionFile, dir string, rt Runtime) *Connection {
	if r.key(); r.keyErr != nil {
		return nil
	}
	at := yamlfile.Join("/connections", name)
	before := len(r.Doc.Findings())
	if !connectionName.MatchString(name) {
		r.Fail(at, "use letters, digits, '.', '_' and '-'", "%q is not a valid connection name", name)
	}
	if _, err := crdt.ParseSite(string(in.Owner)); err != nil && in.Owner != "" {
		r.FailValue(at+"/owner", "use lower-case letters, digits and hyphens, as in globex; for your own company, write own", "is not a company's short name")
	}
	in.checkRanges(r, at)
	schedule := in.loadSchedule(r, at)
	spec, ok := rt.Specs[in.Connector]
	if !ok {
		r.Fail(at+"/connector", yamlfile.DidYouMean(in.Connector, lists.SortedKeys(rt.Specs)), "unknown connector %q", in.Connector)
		return nil
	}
	c := &Connection{file: in, Spec: spec, schedule: schedule, Env: connectors.Env{
		Name: name, Agent: r.agentName(), URL: in.loadAddress(r, at, spec), Dir: r.Dir, Options: r.connectorOptions(at, spec), Auth: in.Auth.load(r, at+"/auth", spec),
		Network: in.network(r, at), State: ConnectionState(r.Path(dir), name, r.key()), Tenant: in.Tenant,
		RatePerSecond: in.Rate, Timeout: in.Timeout, Log: rt.Log, Metrics: rt.Metrics,
	}}
	if len(r.Doc.Findings()) > before {
		return nil
	}
	c.Env = rt.Recorder.Attach(spec, c.Env)
	var err error
	if c.Connection, err = tenant.Open(spec, c.Env); err != nil {
		path, message := invalidSetting(err)
		r.Fail(at+path, "", "%s", message)
		return nil
	}
	return c
}

// loadAddress returns the value of url, or the content of url_file.
func (in *connectionFile) loadAddress(r *reader, at string, spec connectors.Spec) string {
	switch {
	case in.URL == "" && in.URLFile == "":
		r.Fail(at, "add the address of the system", "needs the key \"url\"")
	case in.URLFile == "":
	case in.URL != "":
		r.Fail(at+"/url_file", "remove one of the two keys", "cannot be set together with url")
	case spec.Setup.Address != connectors.AddressSecretEndpoint:
		r.Fail(at+"/url_file", "use url", "the address of %s is not a secret", spec.Title)
	default:
		return r.secret(at+"/url_file", in.URLFile).Reveal()
	}
	return in.URL
}

// agentName returns connectors.Env.Agent.
func (r *reader) agentName() string {
	site, name := r.text("/metadata/site"), r.text("/metadata/name")
	if site == "" {
		return ""
	}
	return site + "/" + name
}

// invalidSetting returns the path ("/options/mode") and the message of an error
// from Spec.Open or Connection.Object. The path is "" if the error names none.
func invalidSetting(err error) (path, message string) {
	var e *connectors.Error
	if !errors.As(err, &e) || e.Field == "" || e.Message == "" {
		return "", err.Error()
	}
	return "/" + strings.ReplaceAll(e.Field, ".", "/"), e.Message
}

// checkRanges reports numbers that are out of range. Zero selects a default.
func (in *connectionFile) checkRanges(r *reader, at string) {
	for key, d := range map[string]time.Duration{"/poll": in.Poll, "/timeout": in.Timeout, "/ambiguous_wait": in.AmbiguousWait} {
		if d < 0 {
			r.FailValue(at+key, "", "is %s, want more than 0", d)
		}
	}
	if in.IdlePoll != 0 && in.IdlePoll < max(in.Poll, 0) || in.IdlePoll < 0 {
		r.FailValue(at+"/idle_poll", "", "is %s, want at least the value of poll", in.IdlePoll)
	}
	if in.Sweep != 0 && in.Sweep < time.Minute {
		r.FailValue(at+"/sweep", "", "is %s, want 1m or more", in.Sweep)
	}
	if in.Rate < 0 {
		r.FailValue(at+"/rate", "", "is %v calls a second, want more than 0", in.Rate)
	}
	if in.Concurrency < 0 || in.Concurrency > maxConcurrency {
		r.FailValue(at+"/concurrency", "", "is %d, want 1 to %d", in.Concurrency, maxConcurrency)
	}
	if in.Before != "" && in.backfillBefore().IsZero() {
		r.FailValue(at+"/backfill_before", "", "is %q, want a date such as 2026-01-31", in.Before)
	}
}

// backfillBefore returns backfill_before, or zero if it is unset or invalid.
func (in *connectionFile) backfillBefore() time.Time {
	day, _ := time.Parse(time.DateOnly, in.Before)
	return day
}

// connectorOptions decodes the options of the connection at a path into the connector's Options type.
func (r *reader) connectorOptions(at string, spec connectors.Spec) any {
	n := r.applyOptionsEnv(at, spec)
	if n.Shape() == yamlfile.Absent {
		return spec.Options
	}
	if spec.Options == nil {
		n.Decode(&struct{}{})
		return nil
	}
	v := reflect.New(reflect.TypeOf(spec.Options))
	n.Decode(v.Interface())
	for _, p := range options.CheckValues(v.Elem().Interface()) {
		r.FailValue(yamlfile.Join(n.Path, p.Key), yamlfile.DidYouMean(p.Got, p.Known), "%s", p.Message)
	}
	return v.Elem().Interface()
}

// authMethods returns the connector's methods that have credentials.
func authMethods(spec connectors.Spec) []string {
	return lists.Strings(lists.Without(spec.Auth, func(m connectors.AuthMethod) bool { return m == connectors.AuthNone }))
}

// DefaultAuthMethod returns the method of credentials that name none. That is the connector's first method with
// credentials, or AuthNone if it has none. A user name without a client id selects AuthBasic instead of an OAuth method.
func DefaultAuthMethod(spec connectors.Spec, username, clientID string) connectors.AuthMethod {
	first := lists.Find(spec.Auth, func(m connectors.AuthMethod) bool { return m != connectors.AuthNone })
	if RequiresAuthKey(first, "client_id") && clientID == "" && username != "" && slices.Contains(spec.Auth, connectors.AuthBasic) {
		return connectors.AuthBasic
	}
	return first
}

// load validates the credentials for a connector and reads the secret file.
func (in *authFile) load(r *reader, at string, spec connectors.Spec) connectors.Auth {
	methods := authMethods(spec)
	if in == nil {
		if len(spec.Auth) > 0 && !slices.Contains(spec.Auth, connectors.AuthNone) {
			r.Fail(at, "add auth: {method: ..., secret_file: ...}; the methods are "+strings.Join(methods, ", "),
				"connector %s needs credentials", spec.Name)
		}
		return connectors.Auth{}
	}
	out := connectors.Auth{Method: in.Method, Username: in.Username, ClientID: in.ClientID, OAuth: connectors.OAuthEndpoint{
		AuthURL: cmp.Or(in.AuthURL, spec.OAuth.AuthURL), TokenURL: cmp.Or(in.TokenURL, spec.OAuth.TokenURL),
		Scopes: spec.OAuth.Scopes, Audience: cmp.Or(in.Audience, spec.OAuth.Audience),
	}}
	if in.Scopes != nil {
		out.OAuth.Scopes = in.Scopes
	}
	out.Method = cmp.Or(out.Method, DefaultAuthMethod(spec, in.Username, in.ClientID))
	if !slices.Contains(methods, string(out.Method)) {
		r.Fail(at+"/method", yamlfile.DidYouMean(string(out.Method), methods),
			"connector %s does not support the method %q", spec.Name, out.Method)
		return out
	}
	given := map[string]string{
		"username": in.Username, "client_id": in.ClientID, "secret_file": in.SecretFile,
		"auth_url": out.OAuth.AuthURL, "token_url": out.OAuth.TokenURL,
	}
	for _, key := range requiredAuthKeys[out.Method] {
		if given[key] == "" {
			r.Fail(at, "", "the method %s needs the key %q", out.Method, key)
		}
	}
	if in.SecretFile != "" {
		out.Secret = r.secret(at+"/secret_file", in.SecretFile)
	}
	return out
}

var requiredAuthKeys = map[connectors.AuthMethod][]string{
	connectors.AuthToken:             {"secret_file"},
	connectors.AuthBasic:             {"username", "secret_file"},
	connectors.AuthClientCredentials: {"client_id", "secret_file", "token_url"},
	connectors.AuthJWTBearer:         {"client_id", "secret_file", "token_url"},
	connectors.AuthAuthorizationCode: {"client_id", "auth_url", "token_url"},
	connectors.AuthApp:               {"client_id", "secret_file"},
}

// secret returns a secret that follows changes to the file named at a path of the
// configuration.
func (r *reader) secret(at, file string) connectors.Secret {
	secret, err := auth.FileSecret(r.Path(file), r.key().Decrypt)
	if pathError := (*fs.PathError)(nil); errors.As(err, &pathError) {
		r.Doc.Fail("config.file", at, configfile.AdviceFile, "cannot be read: %v", pathError)
	} else if err != nil && r.keyErr == nil {
		r.Doc.Fail("config.file", at, "put the credential into "+r.Path(file), "%v", err)
	}
	return secret
}

func (in *connectionFile) network(r *reader, at string) connectors.Network {
	out := connectors.Network{AllowPrivate: in.AllowPrivate}
	if in.Proxy != "" {
		proxy, err := url.Parse(in.Proxy)
		if err != nil || proxy.Host == "" || !slices.Contains([]string{"http", "https", "socks5"}, proxy.Scheme) {
			// The value is not quoted, because it may contain a password.
			r.FailValue(at+"/proxy", "write http://HOST:PORT", "is not the URL of a proxy")
		}
		out.Proxy = proxy
	}
	if in.CA == "" && in.ClientCert == "" && in.ClientKey == "" {
		return out
	}
	out.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	if in.CA != "" {
		out.TLS.RootCAs = r.rootsWith(at+"/ca", in.CA)
	}
	if in.ClientCert != "" || in.ClientKey != "" {
		certFile, keyFile, atRest := r.Path(in.ClientCert), r.Path(in.ClientKey), r.key()
		// Loaded for every handshake, so that a renewed certificate needs no restart.
		out.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			cert, err := configfile.LoadKeyPair(certFile, keyFile, atRest.ReadFile)
			return &cert, err
		}
		if _, err := out.TLS.GetClientCertificate(nil); err != nil {
			r.Doc.Fail("config.tls", at+"/client_cert", "set client_cert and client_key to a matching pair of PEM files", "%v", err)
		}
	}
	return out
}

// rootsWith returns the system's root certificates and those in a file.
func (r *reader) rootsWith(at, file string) *x509.CertPool {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if pem, ok := r.Read(at, file); ok && !roots.AppendCertsFromPEM(pem) {
		r.Doc.Fail("config.tls", at, "", "%s contains no PEM certificate", file)
	}
	return roots
}

// ScopeError is an invalid object type or scope.
type ScopeError struct {
	// Path is relative to a binding's system key: "/scope/project", "/object".
	Path                string
	Message, Suggestion string
}

func (e *ScopeError) Error() string {
	if e.Suggestion == "" {
		return e.Message
	}
	return e.Message + " (" + e.Suggestion + ")"
}

// ParseScope validates an object type and a scope against a connector's spec.
// name becomes ObjectConfig.Name.
func ParseScope(spec connectors.Spec, name, objectType string, scope map[string]string) (connectors.ObjectConfig, []*ScopeError) {
	var errs []*ScopeError
	if objectType != "" && !slices.Contains(spec.Objects, objectType) {
		errs = append(errs, &ScopeError{
			Path: "/object", Message: "connector " + spec.Name + " has no object " + objectType,
			Suggestion: yamlfile.DidYouMean(objectType, spec.Objects),
		})
	}
	typed, problems := options.Parse(spec.Scope, scope)
	for _, p := range problems {
		errs = append(errs, &ScopeError{Path: "/scope/" + p.Key, Message: p.Message, Suggestion: yamlfile.DidYouMean(p.Got, p.Known)})
	}
	return connectors.ObjectConfig{Name: name, Type: objectType, Scope: typed}, errs
}

// openObject opens one object of the connection.
func (c *Connection) openObject(name, objectType string, scope map[string]string) (connectors.Object, []*ScopeError) {
	config, errs := ParseScope(c.Spec, name, objectType, scope)
	if len(errs) > 0 {
		return nil, errs
	}
	object, err := c.Object(config)
	if err != nil {
		path, message := invalidSetting(err)
		return nil, []*ScopeError{{Path: path, Message: message}}
	}
	recording.Register(c.Env, object, config)
	return object, nil
}
