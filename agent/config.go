// Package agent puts an agent together: the store, the pure core behind its
// engine, a capture and an apply loop per system, the uplink to the hub, and the
// admin socket. It knows no command line and no configuration file.
package agent

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/mirror"
	"github.com/entente-sync/entente/agent/driver/poller"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Defaults of Config.
const (
	JournalKeepDefault = 30 * 24 * time.Hour
	SpoolBytesDefault  = 1 << 30
	PollDefault        = poller.PollDefault
	DefaultConcurrency = 8
	// DefaultAmbiguousWait is twice the usual timeout of a gateway or load balancer.
	DefaultAmbiguousWait = 2 * time.Minute
	// IdlePollFactor times System.Poll is the default of System.IdlePoll.
	IdlePollFactor = 12
	SweepDefault   = model.DefaultSweepInterval
)

// Config is all that an agent needs. Dir, Site, Name, Hub, Dial, Pacts and
// Systems are required.
type Config struct {
	Site crdt.Site
	Name crdt.AgentName
	// Dir holds the agent's store; it belongs to one agent.
	Dir string
	// Hub lists addresses of the hub's nodes, Dial connects to one.
	Hub  []string
	Dial uplink.Dialer
	// Pacts that this site accepted. The hub's documents must equal them.
	Pacts   []*pact.Pact
	Systems []System
	// Connections are the accounts that the systems use. Close closes them.
	Connections []Connection
	// Webhooks configures the listener for the connections that have Webhook set.
	Webhooks webhook.Server
	// Admin is the path of the admin socket; "" means none.
	Admin string
	// Software goes to the hub, for people.
	Software string

	// Recovery is the file of the recovery key, by which a lost store is rebuilt from the
	// hub; "" means none. It is written at the first start and read by a new store.
	Recovery string
	// TakeOver lets a copy of an agent work that another copy has superseded.
	TakeOver bool
	// PausedBy names who wants every system paused from the start, until he resumes it;
	// "" pauses none.
	PausedBy string

	// JournalKeep is how long the agent remembers the road of each edit; 0 means 30
	// days.
	JournalKeep time.Duration

	// SpoolBytes bounds the contents of attachments that wait on disk; 0 means 1 GiB.
	SpoolBytes int64

	Log     *slog.Logger          // nil discards
	Metrics prometheus.Registerer // nil keeps them private
	Now     func() time.Time      // nil means time.Now
	Random  io.Reader             // nil means crypto/rand; read once

	// Tests replace these.
	space      badgerdir.SpaceFunc // nil means durable.Space
	spaceCheck time.Duration       // time between two looks at the free space
}

// Connection is one account on a business system. Several systems may share it.
type Connection struct {
	Name       string
	Connection connectors.Connection
	// Secret is the connection's credential. While authentication fails, a change of
	// it causes a new attempt at once.
	Secret connectors.Secret
	// Webhook enables webhooks; nil means polling only.
	Webhook *webhook.Settings
}

// System is one object of a connection together with its binding.
type System struct {
	Name string
	// Connection names the entry of Config.Connections that Object belongs to. If
	// there is no such entry, the system has a connection of its own.
	Connection string
	Object     connectors.Object
	Binding    *binding.Binding
	// Poll is the pause between two listings; 0 means 5 s.
	Poll time.Duration
	// IdlePoll is the longest pause, reached while nothing changes; 0 means 12 times Poll.
	IdlePoll time.Duration
	// Concurrency limits the calls in progress; 0 means 8.
	Concurrency int
	// AmbiguousWait is how long a create or a new entry with an ambiguous result has to
	// take effect before it is retried; 0 means 2 minutes. The wait is at least 5 s.
	AmbiguousWait time.Duration
	// Sweep is the rest between two rounds over all records; 0 means a day.
	Sweep time.Duration
	// BackfillBefore leaves records that were last changed earlier to a backfill.
	BackfillBefore time.Time
}

// capabilities returns the capabilities that the core plans with.
func (s *System) capabilities() connectors.Capabilities {
	if _, ok := s.Object.(connectors.Source); !ok {
		return mirror.Capabilities(s.Object.Capabilities())
	}
	return s.Object.Capabilities()
}

// checkRoles reports a binding that needs to read a write-only system or to write
// to a read-only one.
func (s *System) checkRoles() error {
	_, readable := s.Object.(connectors.Source)
	_, writable := s.Object.(connectors.Sink)
	b := s.Binding
	receives := slices.ContainsFunc(b.Fields(), b.Receives) || slices.ContainsFunc(b.Logs(), binding.LogRule.Receives)
	switch {
	case !readable && !writable:
		return fmt.Errorf("system %s can neither be read nor written", s.Name)
	case !writable && receives:
		return fmt.Errorf("system %s is read-only: set direction: send for every field in %s", s.Name, b.File())
	case !readable && slices.ContainsFunc(b.Fields(), b.Sends):
		return fmt.Errorf("system %s is write-only: set write_only: true in %s", s.Name, b.File())
	case readable && b.WriteOnly():
		return fmt.Errorf("system %s can be read: remove write_only from %s", s.Name, b.File())
	}
	return nil
}

// Validate reports everything that is wrong with c.
func (c *Config) Validate() error {
	var errs []error
	author := crdt.Author{Site: c.Site, Agent: c.Name, Incarnation: 1}
	errs = append(errs, author.Validate())
	need := func(ok bool, what string) {
		if !ok {
			errs = append(errs, errors.New(what))
		}
	}
	need(c.Dir != "", "no directory for the store")
	need(len(c.Hub) > 0 && c.Dial != nil, "no hub to dial")
	need(len(c.Pacts) > 0, "no pact")
	need(len(c.Systems) > 0, "no system")
	pacts := map[crdt.Pact]bool{}
	for i, address := range c.Hub {
		need(address != "", fmt.Sprintf("address %d of the hub is empty", i))
	}
	for i, p := range c.Pacts {
		if p == nil {
			need(false, fmt.Sprintf("pact %d is nil", i))
			continue
		}
		need(!pacts[p.Name], fmt.Sprintf("pact %s is given twice", p.Name))
		need(p.IsMember(c.Site), fmt.Sprintf("site %s is no member of pact %s", c.Site, p.Name))
		pacts[p.Name] = true
	}
	for _, conn := range c.Connections {
		errs = append(errs, c.checkWebhook(conn))
	}
	names := map[string]bool{}
	for _, s := range c.Systems {
		need(s.Name != "" && !names[s.Name], fmt.Sprintf("system name %q is empty or given twice", s.Name))
		need(s.Object != nil && s.Binding != nil, fmt.Sprintf("system %s has no connector or no binding", s.Name))
		if s.Object != nil && s.Binding != nil {
			need(pacts[s.Binding.Pact()], fmt.Sprintf("system %s is bound to pact %s, which is not given", s.Name, s.Binding.Pact()))
			errs = append(errs, yamlfile.Err(s.Binding.CheckWrites(s.capabilities())), s.checkRoles())
		}
		names[s.Name] = true
	}
	return errors.Join(errs...)
}

func (c *Config) setDefaults() {
	c.Systems = slices.Clone(c.Systems)
	for i := range c.Systems {
		s := &c.Systems[i]
		s.Connection, s.Concurrency = cmp.Or(s.Connection, s.Name), cmp.Or(s.Concurrency, DefaultConcurrency)
		s.Poll, s.AmbiguousWait = cmp.Or(s.Poll, PollDefault), cmp.Or(s.AmbiguousWait, DefaultAmbiguousWait)
		s.IdlePoll = cmp.Or(s.IdlePoll, IdlePollFactor*s.Poll)
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Metrics == nil {
		c.Metrics = prometheus.NewRegistry()
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Random == nil {
		c.Random = rand.Reader
	}
	if c.space == nil {
		c.space = atomicfile.Space
	}
	c.spaceCheck = cmp.Or(c.spaceCheck, spaceCheckInterval)
	if c.SpoolBytes == 0 {
		c.SpoolBytes = SpoolBytesDefault
	}
	if c.JournalKeep == 0 {
		c.JournalKeep = JournalKeepDefault
	}
}

// core returns what the pure part needs to know.
func (c *Config) core() *model.Config {
	out := &model.Config{
		Site: c.Site, Agent: c.Name, JournalRetention: c.JournalKeep,
		Systems: make(map[string]model.System, len(c.Systems)),
		Pacts:   make(map[crdt.Pact]*pact.Pact, len(c.Pacts)),
	}
	for _, p := range c.Pacts {
		out.Pacts[p.Name] = p
	}
	for _, s := range c.Systems {
		out.Systems[s.Name] = model.System{
			Capabilities:   s.capabilities(),
			Concurrency:    s.Concurrency,
			AmbiguousWait:  s.AmbiguousWait,
			Filter:         filter(),
			SweepInterval:  s.Sweep,
			BackfillBefore: s.BackfillBefore,
		}
	}
	return out
}

// brakeLimits returns the limits that a binding states.
func brakeLimits(b *binding.Binding) map[model.BrakeKind]int {
	out := map[model.BrakeKind]int{}
	for kind, limit := range b.Brakes() {
		out[model.BrakeKind(kind)] = limit
	}
	return out
}
