package connectors

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Spec describes one connector. Package all lists the specs that users can name.
type Spec struct {
	// Name is the value of the connector key in configuration files: "jira".
	Name string
	// Title is the product's name: "Jira".
	Title string
	// Summary is one sentence for "entente connector list".
	Summary string
	// Group is the kind of product, under which the console lists it. It may be empty.
	Group string
	// Tier is how well the connector was tested, and TestedAgainst has the details.
	Tier          Tier
	TestedAgainst string
	// Address is an example of Env.URL, or "".
	Address string
	// FileHosts lists the hosts of the system's files, if a connection reaches only those and Env.URL. Setup shows them.
	FileHosts []string
	// Preparation lists what an administrator does in the system before connecting it, as sentences in the
	// product's own terms. The console shows them as steps, so they name no setting's key, file or command.
	Preparation []string
	Setup       Setup

	// Options and Scope are zero values of the struct types that hold the
	// settings of a connection and of an object, or nil if there are none.
	// Validation, JSON Schema and the reference docs are generated from their tags:
	//
	//	Project string `yaml:"project,required" doc:"key of the project"`
	//	Mode    string `yaml:"mode" enum:"logical,poll" doc:"how changes are read; default logical"`
	//
	// Fields may be strings, booleans, numbers, time.Duration, and slices, maps and structs of those. The
	// zero value of a field selects its default. The first field of Scope is the one that SYSTEM:NAME sets
	// on the command line, and that a route replaces. A map[string]string in Scope with the tag `yaml:",rest"` collects all other keys.
	// Raw SQL, programs and host paths need the tag `setup:"file"`; see options.Option for it and "target".
	Options, Scope any
	// Objects lists the record types. The first is the default.
	Objects []string

	// Auth lists the supported authentication methods, most common first.
	Auth []AuthMethod
	// OAuth holds the vendor's defaults for the OAuth 2.0 methods.
	OAuth OAuthEndpoint
	// ObjectScopes has the OAuth scopes that each of Objects needs besides OAuth.Scopes. A login asks
	// only for those of the objects that will be synced.
	ObjectScopes map[string][]string

	// Covers, unless it is nil, returns the values of the first scope setting whose records a scope includes, separated by
	// commas. The agent uses it to find the syncs that have the same records. By default it is the setting's own value.
	Covers func(scope map[string]string) string

	// KeySpace, unless it is nil, names the keys that the records have in a scope, if those may differ from the system's own.
	// Otherwise it returns "". The agent does not let two partners have the same records under different keys.
	KeySpace func(scope map[string]string) string

	// TaxField names the boolean field that says whether a price includes the tax, if the system stores that with each price. The
	// setup sets the field for new records, from the other system's [Taxation].
	TaxField string
	// DailyQuota means that all integrations of an account share a daily limit of calls. The setup then estimates the calls of a
	// first load.
	DailyQuota bool

	// WriteOnly means that no object is a Source. Such a system has no fields of its own, and takes any kind of record.
	WriteOnly bool

	// OutOfProcess means that another program reaches the system, so that Env.Transport and
	// Env.Network have no effect.
	OutOfProcess bool

	// Bindings returns the ready-made bindings for a built-in pact, one for each of its record types
	// that the system has. options is as in Env.Options. Bindings may be nil.
	Bindings func(pact string, options any) []ReadyBinding

	// Open validates the settings and returns a connection. It does no network
	// I/O, so that an agent can start while a system is down. A bad setting is a
	// ClassInvalid error whose Field names the key, such as "options.mode".
	Open func(Env) (Connection, error)
}

// DividingKey returns the scope setting by which two scopes have no record in common, such as the team or the channel. That is the
// first setting. The result is "" if there is none.
func (s Spec) DividingKey() string {
	if s.Scope == nil || reflect.TypeOf(s.Scope).NumField() == 0 {
		return ""
	}
	name, _, _ := strings.Cut(reflect.TypeOf(s.Scope).Field(0).Tag.Get("yaml"), ",")
	return name
}

// KeySpaceOf returns the result of s.KeySpace, or "" if that is nil.
func (s Spec) KeySpaceOf(scope map[string]string) string {
	if s.KeySpace == nil {
		return ""
	}
	return s.KeySpace(scope)
}

// Values of Spec.Group.
const (
	GroupHelpDesks = "Help desks"
	GroupTrackers  = "Issue trackers"
	GroupSales     = "Sales and marketing"
	GroupStores    = "Stores and payments"
	GroupDatabases = "Databases and files"
	GroupChats     = "Chats" // people read each record as a message
)

// Tier is the best evidence that a connector works, in the words that users see.
type Tier string

// The tiers.
const (
	// TierReal means that the automated tests run on the real product.
	TierReal Tier = "real server"
	// TierSimulator means that they run on a simulator with the product's rules, permissions and limits.
	TierSimulator Tier = "simulator"
	// TierExperimental means that the connector was checked at most against a description of the API.
	TierExperimental Tier = "experimental"
)

// ReadyBinding is a ready-made binding for one record type of a built-in pact.
type ReadyBinding struct {
	// Record is the pact's record type. Empty means its first.
	Record string
	// Object is one of Spec.Objects. Empty means the first.
	Object string
	// Scope is added to the scope that the user chose. It is keyed as in a binding file.
	Scope map[string]string
	// Body is the YAML of a binding file from the key after "system" on (match, on_create, fields,
	// tests). The caller writes the header.
	Body string
	// File is set if a user has written Body, as in a profile, and Line is the line of that file on which Body begins.
	// The setup then keeps each rule or refuses it. Otherwise Body has the product's defaults, which it fits to the account.
	File string
	Line int
}

// OneBinding returns the Spec.Bindings of a connector that has one binding for each pact. body
// returns its ReadyBinding.Body, or "" if there is none.
func OneBinding(body func(pact string, options any) string) func(string, any) []ReadyBinding {
	return func(pact string, options any) []ReadyBinding {
		if text := body(pact, options); text != "" {
			return []ReadyBinding{{Body: text}}
		}
		return nil
	}
}

// TicketBinding returns the Spec.Bindings of a connector whose only binding is for the pact ticket.
func TicketBinding(body string) func(string, any) []ReadyBinding {
	return func(pact string, _ any) []ReadyBinding {
		if pact != "ticket" {
			return nil
		}
		return []ReadyBinding{{Body: body}}
	}
}

// Env is everything that the agent supplies to one connection.
type Env struct {
	// Name is the connection's name in the agent's configuration. It appears in
	// errors and as a metric label.
	Name string
	// Agent is "SITE/NAME", or "" if no agent opens the connection. It tells apart the resources that two agents
	// keep in one system.
	Agent string
	// URL is the base address of the system. It never contains credentials.
	URL string
	// Dir is the directory of the configuration file, which relative paths in Options refer to.
	// Empty means the working directory.
	Dir string
	// Options is a value of the type of Spec.Options, or nil for the defaults.
	// See [Settings].
	Options any
	Auth    Auth
	Network Network
	// State is durable storage for this connection. Nil means that nothing can be
	// stored; see [Env.WithDefaults].
	State State
	// Tenant is the ID of a tenant that a person has confirmed for this connection, or "".
	Tenant string
	// Admit, unless it is nil, must pass before a request is sent with a secret or an access token. Package kit/tenant sets it, and
	// package kit/httpx calls it.
	Admit func(ctx context.Context, credential string) error

	// RatePerSecond limits the calls of all objects together. Zero selects the
	// connector's default.
	RatePerSecond float64
	// Timeout limits one call. Zero means 30 seconds.
	Timeout time.Duration

	// Transport replaces the HTTP transport and with it Network. It is for tests.
	Transport http.RoundTripper
	// Now returns the current time. Nil means time.Now.
	Now func() time.Time
	// Log must never receive field values or secrets. Nil discards.
	Log *slog.Logger
	// Metrics registers the connection's metrics. Nil keeps them private.
	Metrics prometheus.Registerer
}

// DefaultTimeout is the default of Env.Timeout.
const DefaultTimeout = 30 * time.Second

// WithDefaults returns e with Timeout, Now, Log and State set. The default State
// is kept in memory.
func (e Env) WithDefaults() Env {
	if e.Timeout <= 0 {
		e.Timeout = DefaultTimeout
	}
	if e.Now == nil {
		e.Now = time.Now
	}
	if e.Log == nil {
		e.Log = slog.New(slog.DiscardHandler)
	}
	if e.State == nil {
		e.State = &MemoryState{}
	}
	return e
}

// BaseURL returns URL without a final slash.
func (e Env) BaseURL() string { return strings.TrimRight(e.URL, "/") }

// BadSetting returns the error for an invalid setting of this connection.
func (e Env) BadSetting(key, format string, args ...any) error {
	return BadSetting(e.Name, key, format, args...)
}

// Network configures how a connection reaches its system.
type Network struct {
	// Proxy is the HTTP proxy. Nil means HTTPS_PROXY, HTTP_PROXY and NO_PROXY
	// from the environment.
	Proxy *url.URL
	// TLS holds a private CA and a client certificate. Nil means the system's
	// roots and no certificate. Clone it before changing it.
	TLS *tls.Config
	// AllowPrivate lets the host name in Env.URL resolve to a loopback or private
	// address. Without it, such an address must be written in the URL.
	// Link-local and cloud metadata addresses are always refused.
	AllowPrivate bool
}

// Settings returns Env.Options or ObjectConfig.Scope as a T. It returns the zero
// T for nil, and for a value of another type, which only a bug in the caller can
// produce; the connector's check of required settings then reports it.
func Settings[T any](v any) T {
	t, _ := v.(T)
	return t
}

// Connection is one account on one system. Its objects share the credentials,
// the transport and the API quota.
type Connection interface {
	// Object opens one record type within one scope. Like Spec.Open, it does no
	// network I/O, and names a bad setting in Error.Field ("scope.project").
	Object(ObjectConfig) (Object, error)
	// Close releases the resources of the connection and of all its objects.
	Close() error
}

// ObjectConfig selects the records that an object covers.
type ObjectConfig struct {
	// Name identifies the object within its agent and is stable across restarts.
	// Use it to name per-object resources, such as keys in Env.State.
	Name string
	// Type is one of Spec.Objects. Empty selects the first.
	Type string
	// Scope is a value of the type of Spec.Scope. See [Settings].
	Scope any
}
