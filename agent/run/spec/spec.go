// Package spec defines the configuration of an agent, with its defaults and its validation. Package
// agent/config builds a [Config] from YAML files.
//
// Within agent, it may import binding/..., core/..., driver/..., health/... and keys/....
package spec

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Defaults of Config.
const (
	DefaultJournalRetention    = 30 * 24 * time.Hour
	DefaultAttestationInterval = 30 * time.Second
	DefaultJournalBytes        = 1 << 30
	DefaultSpoolBytes          = 1 << 30
	DefaultPoll                = systemio.PollDefault
	DefaultConcurrency         = 8
	// DefaultAmbiguousWait is twice the usual timeout of a gateway or load balancer.
	DefaultAmbiguousWait = 2 * time.Minute
	// IdlePollFactor times System.Poll is the default of System.IdlePoll.
	IdlePollFactor = 12
	DefaultSweep   = model.DefaultSweepInterval
)

// Config configures an agent. Site, Name, Dir, Hub and Dial are required.
type Config struct {
	Site crdt.Site
	Name crdt.AgentName
	// Dir is the data directory. It must not be shared with another agent.
	Dir string
	// Hub lists the addresses of the first hub's nodes, and Dial connects to one. The webhook relay
	// uses only this hub.
	Hub  []string
	Dial uplink.Dialer
	// FurtherHubs are the other hubs that the agent has joined.
	FurtherHubs []Hub
	// PactHubs has the Hub.Name of each pact that is not on the first hub.
	PactHubs map[crdt.Pact]string
	// Pacts are the active versions of this site's pacts. Each syncs only while the hub has the same one.
	Pacts []*pact.Pact
	// Keyring holds the keys of the pacts; see agent.Agent.SetKeyring. If it is nil, ops are neither
	// encrypted nor signed, which only dry runs, tests and benchmarks use.
	Keyring *keyring.Keyring
	Systems []System
	// Connections are the accounts that the systems use. Close closes them.
	Connections []Connection
	// Webhooks configures the listener for the connections that have Webhook set.
	Webhooks webhook.Server
	// UnregisterWebhook deletes the webhook of a system that may no longer be configured, given its
	// System.WebhookSettings. If it is nil, the status asks the operator to do that.
	UnregisterWebhook func(ctx context.Context, settings, url string) error
	// AdminSocket is the path of the admin socket; "" means none.
	AdminSocket string
	// Software is the agent's version, which it reports to the hub.
	Software string
	// File is the absolute path of the configuration file, if any. The status reports it.
	File string

	// Recovery is the agent's recovery key. A store keeps the seed with which it was created, and a lost
	// one can be rebuilt from the hub only with the same seed. If it is zero, a new store gets a random seed.
	// Otherwise a new store counts as the replacement of a lost one, unless credentials.IsUnused(Dir).
	Recovery credentials.Recovery
	// AtRest encrypts the files in Dir that have secrets. It may be nil.
	AtRest *credentials.FileKey
	// TakeOver makes the agent resume although another copy has superseded it.
	TakeOver bool
	// PausedBy, unless it is empty, starts every system paused in the name of this operator.
	PausedBy string

	// JournalRetention is how long the journal keeps its entries; 0 means 30 days.
	JournalRetention time.Duration
	// JournalBytes is the size above which the journal loses its oldest entries; 0 means 1 GiB.
	JournalBytes int64
	// AttestationInterval is the least time between two attestations of a pact; 0 means 30 seconds.
	AttestationInterval time.Duration

	// SpoolBytes limits the disk space for attachments in transit; 0 means 1 GiB.
	SpoolBytes int64
	// MemberStoredBytes limits what the agent stores for each other member of each pact, if that is
	// less than follows from the pact. 0 means no such limit.
	MemberStoredBytes int64

	Log     *slog.Logger          // nil discards
	Metrics prometheus.Registerer // nil means a private registry
	Now     func() time.Time      // nil means time.Now
	Random  io.Reader             // nil means crypto/rand; read once

	// CertificateExpiry returns when the agent's certificate and the hub's root CA expire, and the
	// lifetime of the former. It may be nil.
	CertificateExpiry func() (agent, root time.Time, lifetime time.Duration)

	// Hooks are set by agent.Open or by a supervisor.
	Hooks Hooks

	// Tests replace these.
	Space              badgerdir.SpaceFunc // nil means atomicfile.Space
	SpaceCheckInterval time.Duration       // interval between checks of the free space; 0 means a second
	LoadWait           time.Duration       // how long a supervised agent's start waits for deferred objects; 0 means 5 s
	ProbeInterval      time.Duration       // interval between probes of a write-only system; 0 means a minute
}

// Hooks connect an agent to the process that runs it.
type Hooks struct {
	// Metrics is the collector that Open or the supervisor has registered with Metrics.
	Metrics *metrics.Metrics
	// Health decides the problems of all agents of the process.
	Health *health.Tracker
	// Schemas has the last known *connectors.Schema of each system, by its name. It outlasts the agent, so that
	// pages have the fields of a slow system after a reload.
	Schemas *sync.Map
	// Reports returns the supervisor's part of health.Facts.Reports. It may be nil.
	Reports func() []*adminv1.Problem
	// IsOver is run.PactSource.IsOver. It may be nil.
	IsOver func(crdt.Pact) bool
	// Ended is the result of run.PactSource.Ended.
	Ended []model.EndedPact
	// AwaitKeys waits until the supervisor has passed on the keys that follow from a hub's ledgers. It
	// may be nil.
	AwaitKeys func(ctx context.Context, hub string) error
	// Rebuild asks the supervisor to replace the agent. It does not block, and may be nil.
	Rebuild func()
	// ResumedAll is called after an operator has resumed all systems. It may be nil.
	ResumedAll func()
	// Terms is run.PactSource.Terms. It may be nil.
	Terms func(crdt.Pact) (*pact.Pact, []*adminv1.PactAgent)
	// Change has led to this configuration. It is zero if the files were edited by hand.
	Change bindingfile.Change
}

// Connection is one account on a business system. Several systems may share it.
type Connection struct {
	Name       string
	Connection connectors.Connection
	// Address is the base URL of the system.
	Address string
	// Owner is the company that owns the system; see binding.Owners.
	Owner crdt.Site
	// Secret is the connection's credential. While authentication fails, a change of
	// it causes a new attempt at once.
	Secret connectors.Secret
	// Webhook enables webhooks; nil means polling only.
	Webhook *webhook.Settings
}

// SetDefaults replaces the zero values that have a default. It first copies c.Systems.
func (c *Config) SetDefaults() {
	c.Systems = slices.Clone(c.Systems)
	for i := range c.Systems {
		s := &c.Systems[i]
		s.Connection, s.Concurrency = cmp.Or(s.Connection, s.Name), cmp.Or(s.Concurrency, DefaultConcurrency)
		s.Poll, s.AmbiguousWait = cmp.Or(s.Poll, DefaultPoll), cmp.Or(s.AmbiguousWait, DefaultAmbiguousWait)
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
	if c.Space == nil {
		c.Space = atomicfile.Space
	}
	c.SpaceCheckInterval = cmp.Or(c.SpaceCheckInterval, time.Second)
	c.LoadWait = cmp.Or(c.LoadWait, 5*time.Second)
	c.ProbeInterval = cmp.Or(c.ProbeInterval, time.Minute)
	c.AttestationInterval = cmp.Or(c.AttestationInterval, DefaultAttestationInterval)
	c.SpoolBytes, c.JournalRetention = cmp.Or(c.SpoolBytes, DefaultSpoolBytes), cmp.Or(c.JournalRetention, DefaultJournalRetention)
}

// Process returns the part of the metrics that follows from the configuration.
func (c *Config) Process() metrics.Process {
	p := metrics.Process{Site: c.Site, Agent: c.Name, Pacts: metrics.PactCounts{Active: len(c.Pacts)}}
	p.CertificateExpiry, p.RootExpiry, _ = c.FirstExpiry()
	return p
}

// CloseConnections closes all of c.Connections.
func (c *Config) CloseConnections() (err error) {
	for _, conn := range c.Connections {
		err = errors.Join(err, conn.Connection.Close())
	}
	return err
}

// Pact returns the accepted pact with the given name, or nil.
func (c *Config) Pact(name crdt.Pact) *pact.Pact {
	return lists.Find(c.Pacts, func(p *pact.Pact) bool { return p.Name == name })
}

// UnboundConnections returns the connections that no system uses.
func (c *Config) UnboundConnections() []Connection {
	return lists.Without(c.Connections, func(conn Connection) bool {
		return slices.ContainsFunc(c.Systems, func(s System) bool { return s.Connection == conn.Name })
	})
}
