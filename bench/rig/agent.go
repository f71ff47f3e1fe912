package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

const (
	// ratePerSecond is high enough that the connection's own limit never applies.
	ratePerSecond = 10_000
	webhookSecret = "rig-webhook-secret"
)

// System describes how an agent reaches its ticket system.
type System struct {
	// Connector is a Spec.Name.
	Connector string
	URL       string
	Auth      connectors.Auth
	// Options and Scope are keyed as in a configuration file.
	Options, Scope map[string]string
	// Binding, if set, replaces the Body of the ready binding.
	Binding string
	// BindingFile, if set, is a whole binding, which a pact that is not built in needs. It replaces Scope.
	BindingFile string
	// FromAccount generates the ready binding from the system's statuses and fields at the first start, as
	// the commands do. Otherwise it has the product's defaults.
	FromAccount bool
	// EditBinding, if set, changes the text of the ready binding.
	EditBinding *strings.Replacer
	// Poll is as in agent.System.
	Poll time.Duration
	// Rate is Env.RatePerSecond. Zero means no effective limit.
	Rate float64
	// Defaults selects the connector's rate limit and the default of agent.System.AmbiguousWait.
	Defaults bool
	// PausedBy and AttestationInterval are as in agent.Config.
	PausedBy            string
	AttestationInterval time.Duration
	// Wrap, if set, returns the object that the agent uses in place of the connector's.
	Wrap func(connectors.Object) connectors.Object
}

// Simulated returns the System for a simulator that is served at url.
func Simulated(d simkit.Definition, url string, poll time.Duration) System {
	return System{Connector: d.Connector, URL: url, Auth: d.SyncAuth, Options: d.Options, Scope: d.Scope, Poll: poll}
}

// Agent is the agent of one site. It is not safe for concurrent use.
type Agent struct {
	// A change of System takes effect at the next Restart.
	System

	runner

	rig       *Rig
	site      crdt.Site
	state     connectors.MemoryState // outlives restarts
	schema    connectors.Schema      // see FromAccount
	rotations int                    // see SetKeys

	object     connectors.Object
	binding    *binding.Binding
	webhookURL string
}

// start opens the connection and the object, loads the ready binding, and runs the agent.
func (a *Agent) start() (err error) {
	specs, err := all.Specs()
	if err != nil {
		return err
	}
	spec := specs[a.Connector]
	settings, problems := options.Parse(spec.Options, a.Options)
	if len(problems) > 0 {
		return problems[0]
	}
	if a.Binding != "" {
		spec.Bindings = connectors.OneBinding(func(string, any) string { return a.Binding })
	}
	b, err := a.loadBinding(spec, settings)
	if err != nil {
		return err
	}
	scope, invalid := config.ParseScope(spec, b.System(), b.Object(), b.Scope())
	if len(invalid) > 0 {
		return invalid[0]
	}
	rate := a.Rate
	if !a.Defaults {
		rate = cmp.Or(rate, ratePerSecond)
	}
	conn, err := spec.Open(connectors.Env{
		Name: a.Connector, URL: a.URL, Options: settings, Auth: a.Auth, State: &a.state, RatePerSecond: rate, Log: a.rig.log,
	})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, conn.Close())
		}
	}()
	if a.object, err = conn.Object(scope); err != nil {
		return err
	}
	if a.FromAccount && a.schema.Fields == nil {
		if a.schema, err = a.object.(connectors.Discoverer).Discover(context.Background()); err == nil {
			b, err = a.loadBinding(spec, settings)
		}
		if err != nil {
			return err
		}
	}
	if a.Wrap != nil {
		a.object = a.Wrap(a.object)
	}
	a.binding = b
	return a.run(conn)
}

var commentsRule = regexp.MustCompile(`(?m)^  comments: (?:comments\b|\{field: comments(.*)\})`)

func (a *Agent) loadBinding(spec connectors.Spec, settings any) (*binding.Binding, error) {
	text, err := builtin.Binding(a.rig.pact, builtin.Target{
		Site: a.site, Name: string(a.site), Connection: a.Connector, Spec: spec, Options: settings, Scope: a.Scope, Schema: a.schema,
	})
	if a.BindingFile != "" {
		text = []byte(a.BindingFile)
	} else if err != nil {
		return nil, err
	}
	if a.EditBinding != nil {
		text = []byte(a.EditBinding.Replace(string(text)))
	}
	if !strings.Contains(string(text), "receive_as:") { // the tests compare the public comments of both sides
		text = commentsRule.ReplaceAll(text, []byte("  comments: {field: comments, receive_as: public$1}"))
	}
	if !strings.Contains(string(text), "on_existing:") { // the records that a test starts with are no copies of each other
		text = append(text, "\non_existing: copy\n"...)
	}
	b, findings := binding.Load(a.Connector+".yaml", text, a.rig.pact)
	if len(findings) > 0 {
		return nil, fmt.Errorf("ready binding: %v", findings)
	}
	return b, nil
}

func (a *Agent) run(conn connectors.Connection) error {
	r, id := a.rig, identity.Agent{Site: a.site, Name: hubtest.Agent}
	peer, err := hubtest.IssueTLS(r.ca, id)
	if err != nil {
		return err
	}
	c := agent.Config{
		Site: id.Site, Name: id.Name, Dir: filepath.Join(r.dir, string(a.site)), Hub: []string{r.address}, Dial: config.Dialer(peer),
		Pacts: []*pact.Pact{r.pact}, Keyring: a.newKeyring(), Software: "rig", PausedBy: a.PausedBy, AttestationInterval: a.AttestationInterval, Log: r.log.With("site", a.site),
		Connections: []agent.Connection{{Name: a.Connector, Connection: conn, Secret: a.Auth.Secret}},
		Systems: []agent.System{{
			Name: a.binding.System(), Connection: a.Connector, Object: a.object, Binding: a.binding, Poll: a.Poll,
			AmbiguousWait: time.Second, // tests inject ambiguous results, and must not wait for minutes
		}},
	}
	if a.Defaults {
		c.Systems[0].AmbiguousWait = 0
	}
	if _, ok := conn.(connectors.WebhookParser); ok {
		if c.Webhooks.Listener, err = listen(); err != nil {
			return err
		}
		c.Connections[0].Webhook = &webhook.Settings{Secret: connectors.NewSecret(webhookSecret)}
		a.webhookURL = fmt.Sprintf("http://%s/webhooks/%s", c.Webhooks.Listener.Addr(), a.Connector)
	}
	return a.open(c)
}

func (a *Agent) newKeyring() *keyring.Keyring {
	return keyring.New(keyringtest.FromLedger(a.rig.ledger, identity.Agent{Site: a.site, Name: hubtest.Agent}, a.rotations))
}

// SetKeys gives the running agent the encryption keys of the given number of rotations. It
// encrypts with the last one.
func (a *Agent) SetKeys(rotations int) {
	a.rotations = rotations
	a.running.SetKeyring(a.newKeyring())
}

// Restart stops the agent gracefully and starts it on the same store, with a new
// connection. A registered webhook no longer reaches it.
func (a *Agent) Restart() error { return a.Interrupt(func() error { return nil }) }

// Interrupt is like Restart, and calls during while the agent is stopped.
func (a *Agent) Interrupt(during func() error) error {
	if err := a.stop(); err != nil {
		return err
	}
	if err := during(); err != nil {
		return err
	}
	return a.start()
}

// RegisterWebhook subscribes the agent's listener. Until then the agent only polls.
// It returns errors.ErrUnsupported if the connector cannot register webhooks.
func (a *Agent) RegisterWebhook(ctx context.Context) error {
	registrar, ok := a.object.(connectors.WebhookRegistrar)
	if !ok {
		return errors.ErrUnsupported
	}
	_, err := registrar.RegisterWebhook(ctx, connectors.Webhook{URL: a.webhookURL, Secret: connectors.NewSecret(webhookSecret)})
	return err
}

// Webhook returns the address and the secret of the agent's listener, for a system in
// which an administrator sets webhooks up. url is "" if the connector accepts none.
func (a *Agent) Webhook() (url, secret string) { return a.webhookURL, webhookSecret }

// PollNow makes the agent poll without waiting for its interval.
func (a *Agent) PollNow() error { return a.running.Hint(a.Connector, []connectors.Hint{{}}) }

// Binds reports whether the agent's binding has a field of the pact.
func (a *Agent) Binds(field string) bool {
	return !slices.Contains(a.binding.UnmappedFields(), crdt.Field(field))
}

// Object returns the object that the agent syncs.
func (a *Agent) Object() connectors.Object { return a.object }

// Status returns the agent's status.
func (a *Agent) Status() (*adminv1.AgentStatus, error) {
	return a.Admin().Status(context.Background())
}

func (a *Agent) checkIdle() error {
	status, err := a.Status()
	if err != nil {
		return err
	}
	p, s := status.Pacts[0], status.Systems[0]
	switch {
	case status.Holds > 0:
		open, err := a.Admin().Holds(context.Background(), nil)
		if err != nil {
			return err
		}
		return fmt.Errorf("open holds: %+v", open[:min(len(open), 3)])
	case !status.Ready:
		return fmt.Errorf("not ready: %v", status.Problems)
	case p.Outbox > 0 || p.Cursor != p.Head:
		return fmt.Errorf("%d ops in the outbox, feed at %d of %d", p.Outbox, p.Cursor, p.Head)
	case s.PendingNotes > 0:
		return fmt.Errorf("%d links or notes are pending", s.PendingNotes)
	case s.PendingReads+s.PendingWrites > 0:
		return fmt.Errorf("%d reads and %d writes are pending; last failure: %+v", s.PendingReads, s.PendingWrites, s.LastFailure)
	}
	// A write that has failed repeatedly waits for its retry in a quiet hold, which the status does not count.
	failed, err := a.Admin().Holds(context.Background(), &adminv1.HoldFilter{Code: model.CodeFailed})
	if err == nil && len(failed) > 0 {
		err = fmt.Errorf("%d failed writes wait for their retry", len(failed))
	}
	return err
}

func (a *Agent) verify(ctx context.Context) error {
	api := a.Admin()
	if _, err := api.StartScan(ctx, &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_VERIFY}); err != nil {
		return err
	}
	var v *adminv1.Scan
	err := Await(ctx, func() error {
		all, err := api.Verifications(ctx, "")
		if err != nil {
			return err
		}
		if v = all[0]; v.Finished == nil {
			return fmt.Errorf("not finished: %v", v)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if v.State == adminv1.Scan_STATE_DONE && v.Done > 0 && v.Equal+v.Intended == v.Done {
		return nil
	}
	differing, err := api.ListDifferingRecords(ctx, &adminv1.ListDifferingRecordsRequest{PageSize: 10, System: v.System, Started: v.Started})
	if err != nil {
		return err
	}
	return fmt.Errorf("%v: %v", v, differing.Records)
}
