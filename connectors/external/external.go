// Package external connects to a system through another program, which may be written in any
// language. The program serves the gRPC protocol in proto/entente/connector/v1.
//
// A connection runs one copy of the program. It starts it at the first call, and again at the next call
// after it has failed. Its objects are [connectors.Deferred], because only the program knows their
// capabilities. Responses are not trusted to be well formed.
//
// Within connectors, it may import connectors and child.
package external

import (
	"context"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/connectors"
)

// Options holds the settings of a connection. They come only from the agent's own configuration, so
// neither a binding nor a partner can choose the program.
type Options struct {
	Command  string            `yaml:"command,required" setup:"file" doc:"program to run, without a shell: a name in PATH, or a path relative to this file"`
	Args     []string          `yaml:"args" setup:"file" doc:"arguments of the program, which runs in the directory of this file; other users can see them, so never include a secret"`
	Env      map[string]string `yaml:"env" setup:"file" doc:"environment variables of the program; of the agent's it gets only PATH, HOME and those for language, time zone and temporary files"`
	Settings map[string]string `yaml:"settings" setup:"file" doc:"settings that are passed to the program"`
	Audience string            `yaml:"audience" setup:"file" enum:"staff,customer,public" doc:"who can read the records and their comments; default staff"`
}

// Scope selects the records of an object. The program gets all keys as they are.
type Scope struct {
	Name  string            `yaml:"name" doc:"table, project or record type, as the program defines it; any other keys are passed to the program too"`
	Other map[string]string `yaml:",rest"`
}

const objectType = "record"

// Spec returns the spec of the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name: "external", Title: "External program",
		Summary:       "Any system, through a connector that you write in any language with gRPC.",
		Setup:         connectors.Setup{IsGeneric: true, Address: connectors.AddressEndpoint},
		Tier:          connectors.TierReal,
		TestedAgainst: "the example program in Python on a real SQLite database, and a test program with faults",
		Options:       Options{}, Scope: Scope{}, Objects: []string{objectType}, OutOfProcess: true,
		Auth: []connectors.AuthMethod{connectors.AuthNone, connectors.AuthToken, connectors.AuthBasic},
		Open: open,
	}
}

// connection supervises the program.
type connection struct {
	env     connectors.Env
	options Options
	limiter *rate.Limiter

	mu        sync.Mutex
	program   *program // the latest one, or nil
	backoff   time.Duration
	notBefore time.Time // when a failed program may be replaced; zero until its failure is noticed
	closed    bool
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	o := connectors.Settings[Options](env.Options)
	if u, err := url.Parse(env.URL); err != nil || u.Scheme == "" || u.User != nil {
		return nil, env.BadSetting("url", "want a URL without credentials, such as https://erp.example.com or file:tickets.db")
	}
	switch {
	case o.Command == "":
		return nil, env.BadSetting("options.command", "name the program to run")
	case !slices.Contains([]string{"", "staff", "customer", "public"}, o.Audience):
		return nil, env.BadSetting("options.audience", "want staff, customer or public, got %q", o.Audience)
	case env.Network.Proxy != nil:
		return nil, env.BadSetting("proxy", "has no effect on another program; set HTTPS_PROXY in options.env")
	case env.Network.TLS != nil:
		return nil, env.BadSetting("ca", "certificates have no effect on another program; pass their paths in options.settings")
	}
	for name := range o.Env {
		if name == "" || strings.Contains(name, "=") {
			return nil, env.BadSetting("options.env", "%q is not the name of a variable", name)
		}
	}
	if filepath.Base(o.Command) != o.Command && !filepath.IsAbs(o.Command) {
		var err error
		if o.Command, err = filepath.Abs(filepath.Join(env.Dir, o.Command)); err != nil {
			return nil, env.BadSetting("options.command", "%v", err)
		}
	}
	c := &connection{env: env, options: o, limiter: rate.NewLimiter(rate.Inf, 1)}
	if env.RatePerSecond > 0 {
		c.limiter.SetLimit(rate.Limit(env.RatePerSecond))
	}
	return c, nil
}

// Object implements connectors.Connection. It does not start the program.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != objectType {
		return nil, c.env.BadSetting("object", "unknown object type %q; select the records with scope.name", cfg.Type)
	}
	s, scope := connectors.Settings[Scope](cfg.Scope), map[string]string{}
	maps.Copy(scope, s.Other)
	if s.Name != "" {
		scope["name"] = s.Name
	}
	return &deferred{conn: c, scope: scope}, nil
}

// Check implements connectors.Checker for a connection without a binding. It only starts the program,
// because every call needs a scope.
func (c *connection) Check(ctx context.Context) error {
	_, err := c.running(ctx, "check")
	return err
}

// Close stops the program.
func (c *connection) Close() error {
	c.mu.Lock()
	p := c.program
	c.closed = true
	c.mu.Unlock()
	if p != nil {
		p.stop()
	}
	return nil
}

// Limits of the wait before a restart. It doubles with each failure, and starts over after a program
// has served for stableAfter.
const (
	minBackoff  = 100 * time.Millisecond
	maxBackoff  = 30 * time.Second
	stableAfter = 10 * time.Second
)

// current returns the program, and replaces it first if it has failed and the backoff is over, or if
// the secret has changed. It returns nil after Close.
func (c *connection) current() *program {
	secret := c.env.Auth.Secret.Reveal()
	c.mu.Lock()
	defer c.mu.Unlock()
	switch p := c.program; {
	case c.closed:
		return nil
	case p == nil:
	case p.secret != secret:
		p.stop()
	case !isClosed(p.exited):
		return p
	default:
		if c.notBefore.IsZero() {
			if p.served > stableAfter {
				c.backoff = 0
			}
			c.backoff = min(max(2*c.backoff, minBackoff), maxBackoff)
			c.notBefore = p.exitedAt.Add(c.backoff)
		}
		if time.Now().Before(c.notBefore) {
			return p
		}
	}
	c.program, c.notBefore = startProgram(c.env, c.options, secret), time.Time{}
	return c.program
}

// running waits for the rate limit and for the program to start. Its errors are ClassUnavailable.
func (c *connection) running(ctx context.Context, op string) (*program, error) {
	if err := c.limiter.Wait(ctx); err != nil {
		return nil, c.canceled(connectors.ClassUnavailable, op, err)
	}
	p := c.current()
	if p == nil {
		return nil, c.fail(connectors.ClassUnavailable, op, "the connection is closed")
	}
	select {
	case <-ctx.Done():
		return nil, c.canceled(connectors.ClassUnavailable, op, ctx.Err())
	case <-p.ready:
	case <-p.ctx.Done():
	}
	if p.ctx.Err() != nil {
		return nil, c.crashed(connectors.ClassUnavailable, op, p)
	}
	return p, nil
}

func (c *connection) fail(class connectors.Class, op, message string) *connectors.Error {
	return &connectors.Error{Class: class, System: c.env.Name, Op: op, Message: message, Hint: programHint}
}

const programHint = "check options.command and the program's output, which the agent logs; see docs/connectors/external.md"

func (c *connection) canceled(class connectors.Class, op string, err error) error {
	return &connectors.Error{Class: class, System: c.env.Name, Op: op, Err: err}
}

// crashed returns the error for a program that has failed.
func (c *connection) crashed(class connectors.Class, op string, p *program) error {
	return c.fail(class, op, "the connector's program "+context.Cause(p.ctx).Error())
}
