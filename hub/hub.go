// Package hub assembles one node of a hub from the packages below it. Fill in a
// Config, call Open, and Close the node when done.
//
// An op takes this path from the agent that publishes it to the subscribers:
//
//	service → replica (Raft log) → state → store
//	                                 ↓
//	                              service
//
// Package cluster manages the nodes, admin serves the admin socket, and backup reads the state. Package health
// has the node's problems, readiness and metrics. Restore and
// Recover work on a stopped node's directory.
//
// Within hub, it may import backup/..., replica/..., state/..., admin, cluster, health and service.
package hub

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/health"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/hub/service"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// Hub is one running node. It is safe for concurrent use.
type Hub struct {
	cfg  Config
	self identity.Node

	cluster  *cluster.Manager
	replica  *replica.Replica
	fanout   *service.Fanout
	ledgers  *service.LedgerService
	presence service.Presence
	webhooks *service.WebhookRelay // nil without a relay
	server   *service.Server
	grpc     *grpc.Server
	backups  *backup.Runner
	metrics  *health.Metrics
	sources  health.Sources
	watcher  watcher
	admin    net.Listener // nil without an admin socket
	api      *http.ServeMux

	draining    atomic.Bool
	cancel      context.CancelFunc
	tasks       sync.WaitGroup
	backupsDone chan struct{}
	closeOnce   sync.Once
	closeErr    error

	siteStoredBytes atomic.Int64 // see SetSiteStoredBytes
}

// Open starts a node from its data directory. If the directory is empty, the node
// founds or joins a hub with the nodes of Config.Peers. Open returns
// once the node accepts agents, which may be before the hub has a leader; see Readyz.
// Canceling ctx afterwards does not stop the node.
func Open(ctx context.Context, cfg Config) (*Hub, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	cfg = cfg.WithDefaults()
	self, id, err := cfg.identity()
	if err != nil {
		return nil, err
	}
	h := &Hub{cfg: cfg, self: self, metrics: health.NewMetrics(cfg.Now), backupsDone: make(chan struct{})}
	if err := h.open(id); err != nil {
		return nil, fmt.Errorf("node %s: %w", self.Name, errors.Join(err, h.release()))
	}
	ctx, h.cancel = context.WithCancel(context.WithoutCancel(ctx))
	h.start(ctx)
	return h, nil
}

// open creates the components. It creates the admin socket before the replica, so
// that a second process on the same directory gets a clear error.
func (h *Hub) open(id command.HubID) (err error) {
	cfg, machine := &h.cfg, state.New()
	leaf := func() *x509.Certificate { return cfg.certificate().Leaf }
	var checkFounding func(context.Context) error
	if cfg.Backup != nil {
		checkFounding = func(ctx context.Context) error { return cfg.Backup.CheckUnused(ctx, id) }
	}
	h.cluster = cluster.New(cluster.Config{
		Self: h.self, HubID: id, State: machine, Dir: cfg.Dir, ClusterFile: cfg.ClusterFile, CheckFounding: checkFounding,
		Peers: cfg.peers(h.self.Name), PublicAddresses: cfg.PublicAddresses,
		SoftwareVersion: cfg.SoftwareVersion, FeatureVersion: cfg.featureVersion, Certificate: leaf, Roots: cfg.TLS.RootCAs,
		IssuerFile: cfg.IssuerFile, CertificateFile: cfg.CertificateFile, KeyFile: cfg.KeyFile,
		AgentListenAddress: cfg.AgentListener.Addr().String(), AgentLifetime: cfg.Timing.AgentCertificateLifetime, Status: h.nodeStatus,
		ReconcileInterval: cfg.Timing.ReconcileInterval, Now: cfg.Now, Log: cfg.Log,
	})
	if err := h.cluster.CheckDirectory(); err != nil {
		return err
	}
	if err := h.cluster.Revocations.Restore(); err != nil {
		return err
	}
	if cfg.AdminSocket != "" {
		if h.admin, err = admin.Listen(cfg.AdminSocket); err != nil {
			return err
		}
	}
	h.fanout = service.NewFanout(service.FanoutConfig{
		SiteLimit: machine.SiteLimit,
		State:     machine, Heartbeat: cfg.Timing.FeedHeartbeat, CatchUpTimeout: cfg.Timing.CatchUpTimeout,
		UpToDate: func() bool { return h.replica.ReadBarrier() },
	})
	h.siteStoredBytes.Store(cfg.Limits.SiteStoredBytes)
	if h.replica, err = replica.Open(h.replicaConfig(), machine, h.fanout.Notify); err != nil {
		return err
	}
	h.cluster.Attach(h.replica)
	h.ledgers = service.NewLedgerService(service.LedgerConfig{
		Log: h.replica, Registry: h.State().Registry, Ready: h.checkReady, CheckLeader: h.checkLeader, Now: cfg.Now, Heartbeat: cfg.Timing.FeedHeartbeat,
	})
	if cfg.WebhookRelay != nil {
		h.webhooks = service.NewWebhookRelay(cfg.WebhookRelay.PublicURL, h.metrics.ObserveWebhook)
	}
	h.server = h.newAgentServer()
	h.backups = &backup.Runner{
		Replica: h.replica, Node: h.self.Name, Software: cfg.SoftwareVersion, Schedule: cfg.Backup,
		CheckInterval: cfg.Timing.BackupCheckInterval, LeaderCheckInterval: cfg.Timing.ReconcileInterval, Now: cfg.Now, Log: cfg.Log,
	}
	h.sources = health.Sources{
		Replica: h.replica, Fanout: h.fanout, Agents: h.server, Presence: &h.presence, Backups: h.backups,
		Dir: cfg.Dir, Ready: func() bool { return h.checkReady() == nil }, Problems: h.Problems,
		Certificate: cfg.certificate, Roots: cfg.TLS.RootCAs, Issuer: h.cluster.IssuerCertificate,
	}
	return h.metrics.Register(cfg.Metrics, h.sources)
}

// release closes the listeners and the replica after open has failed.
func (h *Hub) release() error {
	var errs []error
	for _, l := range []net.Listener{h.cfg.AgentListener, h.cfg.WebSocketListener, h.admin} {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	if h.cfg.WebhookRelay != nil {
		errs = append(errs, h.cfg.WebhookRelay.Listener.Close())
	}
	if h.replica != nil {
		errs = append(errs, h.replica.Close())
	} else if h.cfg.NodeListener != nil {
		_ = h.cfg.NodeListener.Close() // a failed replica.Open has closed it already
	}
	return errors.Join(errs...)
}

func (h *Hub) replicaConfig() replica.Config {
	cfg, t := &h.cfg, &h.cfg.Timing
	listener := cfg.NodeListener
	if listener == nil {
		listener = transport.NewConnQueue(cfg.AgentListener.Addr()) // never has a connection
	}
	return replica.Config{
		Node: h.self.Name, Dir: cfg.Dir, Listener: listener,
		AddressOf: h.cluster.NodeAddress, HandleProtocol: h.cluster.HandleConn, IsRemoved: h.cluster.IsRemoved,
		Security: &transport.Security{Hub: h.self.Hub, Certificate: cfg.certificate, Roots: cfg.TLS.RootCAs, Revocations: &h.cluster.Revocations.Revocations},
		Now:      cfg.Now, Log: cfg.Log,
		SiteLimit: func() replica.SiteLimit { return cfg.siteLimit(h.siteStoredBytes.Load()) },
		Exit:      cfg.OnFatal, OnCommit: h.metrics.ObserveCommit, OnSync: h.metrics.ObserveSync,
		HeartbeatTimeout: t.HeartbeatTimeout, RPCTimeout: t.RPCTimeout, DiskStall: t.DiskStallTimeout,
		AuditInterval: t.AuditInterval, ScrubInterval: t.ScrubInterval, CheckpointInterval: t.CheckpointInterval,
		QueueBytes: cfg.Limits.QueueBytes, PactQueueBytes: cfg.Limits.PactQueueBytes,
		Sizes: cfg.Sizes, Space: cfg.Space,
		Rank: slices.IndexFunc(cfg.Peers, func(p cluster.Peer) bool { return p.Name == h.self.Name || p.Name == cluster.BaseName(h.self.Name) }),
	}
}

func (h *Hub) newAgentServer() *service.Server {
	limits := &h.cfg.Limits
	return service.New(service.Config{
		Admission: service.NewAdmission(service.AdmissionConfig{
			Log: h.replica, State: h.State(), Now: h.cfg.Now, Self: h.self.Name, AgentAddress: h.cluster.AgentAddress,
			OnPublishResult: h.metrics.ObservePublish, OnReseedResult: h.metrics.ObserveReseed,
			OnStorageFull: func(pact crdt.Pact, site crdt.Site, code string) {
				h.cfg.Log.Warn("a site has reached a storage limit; refusing its ops", "pact", pact, "site", site, "code", code)
			},
			SiteRate: service.Rate{Ops: limits.OpsPerSecond, Bytes: limits.BytesPerSecond},
			PactRate: service.Rate{Ops: limits.PactOpsPerSecond, Bytes: limits.PactBytesPerSecond},
		}),
		Blobs: service.NewBlobRelay(service.BlobConfig{
			State: h.State(), CheckLeader: h.checkLeader, BytesPerSecond: limits.AttachmentBytesPerSecond, OnChunk: h.metrics.ObserveAttachmentChunk,
		}),
		Presence: &h.presence, Webhooks: h.webhooks, ConfirmLeader: h.confirmLeader,
		Feeds: h.fanout, Ledgers: h.ledgers, State: h.State(), Ready: h.checkReady, Now: h.cfg.Now,
	})
}

// start starts the servers and background tasks.
func (h *Hub) start(ctx context.Context) {
	agents := h.cluster.Agents()
	port := service.NewPort(h.startGateway(ctx), service.PortConfig{
		Certificate: h.cfg.certificate, RootPEM: h.cfg.CA, ClientCAs: h.cfg.TLS.ClientCAs, CheckRevoked: agents.CheckRevoked,
		Revocations: &h.cluster.Revocations.Revocations, HandleEnrollment: agents.HandleConn, Log: h.cfg.Log, OnEvict: h.metrics.ObserveEviction,
	})
	h.grpc = grpc.NewServer(append(wire.ServerOptions(), port.ServerOptions()...)...)
	h.tasks.Go(func() { agents.Watch(ctx, port.CloseRevoked) })
	h.tasks.Go(func() { h.watchDisk(ctx, port) })
	wire.RegisterServer(h.grpc, h.server)
	wire.RegisterBlobServer(h.grpc, h.server)
	wire.RegisterPactServer(h.grpc, h.server)
	wire.RegisterPresenceServer(h.grpc, h.server)
	h.tasks.Go(func() { h.ledgers.Run(ctx) })
	if h.cfg.WebhookRelay != nil {
		h.startWebhookRelay(ctx)
	}
	h.tasks.Go(func() {
		if err := h.grpc.Serve(port); err != nil && ctx.Err() == nil {
			h.cfg.Log.Error("stopped serving agents", "error", err)
		}
	})
	h.tasks.Go(func() { h.cluster.Run(ctx) })
	h.tasks.Go(func() { h.watchProblems(ctx) })
	h.api = h.cluster.AdminMux()
	admin.HandleState(h.api, h.self, h.replica, h.backups)
	if h.cfg.AdminServices != nil {
		h.cfg.AdminServices(h.api)
	}
	if h.admin != nil {
		h.serve("stopped serving the admin socket", func() error {
			return adminrpc.Serve(ctx, h.admin, adminrpc.WithDiagnostics(h.api, h.Handler()))
		})
	}
	go func() {
		defer close(h.backupsDone)
		h.backups.Run(ctx)
	}()
}

// serve runs a server in the background, and logs failure if it ends with an error.
func (h *Hub) serve(failure string, run func() error) {
	h.tasks.Go(func() {
		if err := run(); err != nil {
			h.cfg.Log.Error(failure, "error", err)
		}
	})
}

// AdminHandler returns the handler of the admin API, for calls within the process.
func (h *Hub) AdminHandler() http.Handler { return h.api }

// State returns the merged state. The caller must not change it.
func (h *Hub) State() *state.Machine { return h.replica.State() }

// Status returns the status of the node's replica.
func (h *Hub) Status() replica.Status { return h.replica.Status() }

// Cluster returns the manager that lists and changes the hub's nodes.
func (h *Hub) Cluster() *cluster.Manager { return h.cluster }

// Ledgers returns the service through which agents add to the ledgers of pacts.
func (h *Hub) Ledgers() *service.LedgerService { return h.ledgers }

// Backup writes the node's current state to w as an unencrypted backup.
func (h *Hub) Backup(ctx context.Context, w io.Writer) error { return h.backups.Stream(ctx, w) }

// RescheduleBackups calls [backup.Runner.Reschedule].
func (h *Hub) RescheduleBackups(ctx context.Context, s *backup.Schedule) {
	h.backups.Reschedule(ctx, s)
}

// SetSiteStoredBytes replaces Limits.SiteStoredBytes. A full site continues with the next log entry if it has room then.
func (h *Hub) SetSiteStoredBytes(bytes int64) { h.siteStoredBytes.Store(bytes) }

// NewestBackup returns the newest scheduled backup that this node has seen as the leader. It may be zero.
func (h *Hub) NewestBackup() backup.Info { return h.backups.Status().Newest }

// MakeExtraBackup stores a backup at the destination of the scheduled ones, if there is one.
func (h *Hub) MakeExtraBackup(ctx context.Context) error { return h.backups.RunExtra(ctx) }

// TransferLeadership makes another node the leader, if this one is the leader.
func (h *Hub) TransferLeadership() error { return h.replica.TransferLeadership() }

// Close shuts the node down gracefully. It transfers leadership, answers the admitted
// ops, and waits at most Timing.DrainTimeout for agents to disconnect.
func (h *Hub) Close() error {
	h.closeOnce.Do(func() {
		h.draining.Store(true)
		h.cancel()
		if h.hasOtherVoter() {
			if err := h.replica.TransferLeadership(); err != nil {
				h.cfg.Log.Debug("leadership was not transferred", "error", err)
			}
		}
		h.server.Drain()
		drained := make(chan struct{})
		go func() { defer close(drained); h.grpc.GracefulStop() }()
		h.await(drained)
		h.stop()
	})
	return h.closeErr
}

// Kill stops the node without transferring leadership or answering pending requests.
// Tests use it to simulate a crash.
func (h *Hub) Kill() {
	h.closeOnce.Do(func() {
		h.draining.Store(true)
		h.cancel()
		h.stop()
	})
}

func (h *Hub) stop() {
	h.grpc.Stop()
	h.await(h.backupsDone) // a hung backup destination must not block the shutdown
	h.closeErr = h.replica.Close()
	h.tasks.Wait()
	h.cfg.Metrics.Unregister(h.metrics)
}

// await waits for done, at most for the drain timeout.
func (h *Hub) await(done <-chan struct{}) {
	select {
	case <-done:
	case <-time.After(h.cfg.Timing.DrainTimeout):
	}
}

// hasOtherVoter reports whether the replica is running and has a voter to transfer leadership to.
func (h *Hub) hasOtherVoter() bool {
	return h.Status().Stopped == nil &&
		slices.ContainsFunc(h.replica.Members(), func(m replica.Member) bool { return m.Voter && m.Node != h.self.Name })
}
