package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console"
	"github.com/entente-sync/entente/cmd/entente/console/access"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub"
	hubadmin "github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Config configures a demo.
type Config struct {
	// Dir is the state directory, which must be empty. The default is a temporary directory that
	// Close removes.
	Dir string
	// Sockets is the directory of the agents' admin sockets. Its path must be short, because some
	// systems limit socket paths to 104 bytes.
	Sockets string
	Ports   Ports
	// Poll is the polling interval of the ticket systems. The default is 250ms.
	Poll time.Duration
	// Unpaired starts the agents without a connection, a pact or a binding.
	Unpaired bool
	// NoWebhooks makes the agents find edits only by polling.
	NoWebhooks bool
	// OldTickets is simkit.Config.OldTickets for Acme's simulator.
	OldTickets int
	Software   string
	Log        *slog.Logger

	// editPact, if set, modifies the ticket pact in tests.
	editPact func(*pact.Pact)
}

// Ports are on loopback; 0 selects a free one. Tracker is the port of Acme's
// system, and Desk that of Globex's. Page is that of the start page.
type Ports struct{ Page, Tracker, Desk, Hub, Metrics int }

// ErrRunning is wrapped if another process is listening on the admin sockets.
var ErrRunning = errors.New("another `entente dev` is running")

// sites are the two companies. A "side" is an index into this array.
var sites = [2]crdt.Site{"acme", "globex"}

// Demo is a hub and two companies that each use a vendor simulator. They sync through built-in pacts and the
// connectors' ready bindings. Open it, Run it once, and Close it.
type Demo struct {
	tourConfig

	cfg        Config
	sides      [2]*company
	pacts      []*pact.Pact
	pactFiles  map[string][]byte // by name in the state directory
	records    []*userRecord     // what the method create has added
	ca         *authority.Authority
	node       *hub.Hub
	hubConsole *access.Server
	agents     []*daemon.Process
	started    bool // Run was called, so the agents close their connections
	registry   *prometheus.Registry
	// agentMetrics is apart from registry, because its metrics have the additional label process.
	agentMetrics *prometheus.Registry
	mux          *http.ServeMux
	failed       chan error
	closers      []func() error // run in reverse
}

// scenario is a kind of demo.
type scenario struct {
	// choosePacts sets the pacts and their files. It sets none if the systems have none in common.
	choosePacts func(*Demo) error
	// seed creates the records that the initial sync copies, and selects the steps and hints of the start page.
	seed func(*Demo) error
}

// Open starts a hub and the named simulators, the first for Acme and the second for Globex, each with a few
// records. The second may be write-only. An unknown name, or systems without a common pact, are an [ErrSystem].
func Open(ctx context.Context, cfg Config, names [2]string) (*Demo, error) {
	kind := ticketScenario
	switch sinks := simulators.Names(simulators.Sinks()); {
	case slices.Contains(sinks, names[0]):
		return nil, fmt.Errorf("%w: %s is write-only, so name a ticket system first, as in jira,%[2]s", ErrSystem, names[0])
	case slices.Contains(sinks, names[1]):
		kind = oneWayScenario
	case isRecordPair(names):
		kind = recordScenario
	}
	return kind.open(ctx, cfg, names)
}

func (kind scenario) open(ctx context.Context, cfg Config, names [2]string) (_ *Demo, err error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	if cfg.Poll <= 0 {
		cfg.Poll = 250 * time.Millisecond
	}
	h := &Demo{
		cfg: cfg, pactFiles: map[string][]byte{}, registry: prometheus.NewRegistry(), agentMetrics: prometheus.NewRegistry(),
		mux: http.NewServeMux(), failed: make(chan error, 4),
	}
	for i, name := range names {
		if h.sides[i], err = newCompany(cfg, i, name); err != nil {
			return nil, err
		}
	}
	if err := kind.choosePacts(h); err != nil {
		return nil, err
	}
	if len(h.pacts) == 0 {
		return nil, fmt.Errorf("%w: %s and %s have no built-in pact in common", ErrSystem, names[0], names[1])
	}
	if err := h.start(ctx, kind); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// start starts all servers, founds the pacts, and opens the agents.
func (h *Demo) start(ctx context.Context, kind scenario) (err error) {
	if err := h.openStateDir(); err != nil {
		return err
	}
	h.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := h.openSockets(); err != nil {
		return err
	}
	if h.ca, err = authority.New("entente dev", time.Now); err != nil {
		return err
	}
	if err := h.openHub(ctx); err != nil {
		return err
	}
	for _, s := range h.sides {
		if err := h.enroll(s); err != nil {
			return err
		}
	}
	if !h.cfg.Unpaired {
		if err := h.foundPacts(ctx); err != nil {
			return err
		}
	}
	h.mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.Gatherers{h.registry, h.agentMetrics}, promhttp.HandlerOpts{}))
	if h.Metrics, err = h.serve(h.cfg.Ports.Metrics, h.mux); err != nil {
		return fmt.Errorf("metrics: %w", err)
	}
	h.Metrics += "/metrics"
	for name, text := range h.pactFiles {
		if err := os.WriteFile(filepath.Join(h.Dir, name), text, 0o600); err != nil {
			return err
		}
	}
	for i, port := range []int{h.cfg.Ports.Tracker, h.cfg.Ports.Desk} {
		if err := h.openSimulator(h.sides[i], port); err != nil {
			return fmt.Errorf("%s: %w", h.sides[i], err)
		}
	}
	if err := kind.seed(h); err != nil {
		return err
	}
	return h.serveTour()
}

func (h *Demo) onClose(closer func() error) { h.closers = append(h.closers, closer) }

// openSockets creates the socket directory, accessible only to this user.
func (h *Demo) openSockets() error {
	dir := h.cfg.Sockets
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.Chmod(dir, 0o700); err != nil { // fails if another user owns it
		return err
	}
	for _, s := range h.sides {
		if conn, err := adminrpc.Dial(context.Background(), s.Socket); err == nil {
			return errors.Join(fmt.Errorf("%w; its agent is listening on %s; stop it first, because only one demo runs at a time", ErrRunning, s.Socket), conn.Close())
		}
	}
	h.onClose(func() error {
		_ = os.Remove(dir) // fails if the directory is not empty
		return nil
	})
	return nil
}

// listen listens on loopback only, because the web pages need no password.
func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// serve serves handler until Close and returns its URL.
func (h *Demo) serve(port int, handler http.Handler) (string, error) {
	listener, err := listen(port)
	if err != nil {
		return "", err
	}
	h.serveOn(listener, handler)
	return "http://" + listener.Addr().String(), nil
}

func (h *Demo) serveOn(listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			h.fail(err)
		}
	}()
	h.onClose(server.Close)
}

// fail makes Run return err, unless it is failing already.
func (h *Demo) fail(err error) {
	select {
	case h.failed <- err:
	default:
	}
}

func (h *Demo) openHub(ctx context.Context) error {
	id := hub.NewID()
	pair, err := h.ca.Issue(identity.Node{Hub: id.String(), Name: "n1"}, "127.0.0.1")
	if err != nil {
		return err
	}
	secure, err := authority.TLSConfig(pair, h.ca.CertPEM())
	if err != nil {
		return err
	}
	listener, err := listen(h.cfg.Ports.Hub)
	if err != nil {
		return fmt.Errorf("hub: %w", err)
	}
	// The socket has no .sock extension, by which the command line finds the agents of a demo.
	h.Hub = tourHub{Address: listener.Addr().String(), Socket: filepath.Join(h.cfg.Sockets, "hub")}
	h.hubConsole = access.New(access.Config{ViewersOnly: true, Command: "entente hub console"}, func(string, string, string, ...any) {}, h.cfg.Log)
	h.node, err = hub.Open(ctx, hub.Config{
		Dir: filepath.Join(h.Dir, "hub"), TLS: secure, AgentListener: listener, AdminSocket: h.Hub.Socket, AdminServices: h.hubConsole.Handle,
		SoftwareVersion: h.cfg.Software, Log: h.cfg.Log.With("part", "hub"), Metrics: h.registry,
		OnFatal: func(err error) { h.fail(fmt.Errorf("hub: %w", err)) },
		Timing:  hub.Timing{HeartbeatTimeout: 300 * time.Millisecond, DrainTimeout: time.Second},
		Sizes:   hub.Sizes{Segment: 4 << 20, MemTable: 4 << 20, Reserve: 64 << 20, Ballast: -1},
	})
	if err != nil {
		return fmt.Errorf("hub: %w", err)
	}
	h.onClose(h.node.Close)
	h.mux.Handle("/hub/", http.StripPrefix("/hub", h.node.Handler()))
	return h.waitForHub(ctx)
}

// hubStartTimeout limits the wait for the hub to become ready.
const hubStartTimeout = 30 * time.Second

// waitForHub waits until the hub accepts agents.
func (h *Demo) waitForHub(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, hubStartTimeout)
	defer cancel()
	if err := await(ctx, h.node.Readyz); err != nil {
		return fmt.Errorf("the hub is not ready: %w", err)
	}
	return nil
}

// Run runs the agents until ctx is done, in which case it returns nil, or until a fatal error.
func (h *Demo) Run(ctx context.Context) error {
	h.started = true
	group, ctx := errgroup.WithContext(ctx)
	for _, a := range h.agents {
		group.Go(func() error { return a.Run(ctx) })
	}
	group.Go(func() error {
		return h.hubConsole.Run(ctx, func() *web.Site {
			return console.ForHub(hubadmin.Bind(adminrpc.NewLocalClient(h.node.AdminHandler())), h.cfg.Log)
		})
	})
	group.Go(func() error {
		select {
		case <-ctx.Done():
			return nil
		case err := <-h.failed:
			return err
		}
	})
	return group.Wait()
}

// WaitForAgents waits until the agents respond on their admin sockets. It returns false if ctx is
// done first.
func (h *Demo) WaitForAgents(ctx context.Context) bool {
	return await(ctx, func() error {
		_, err := h.statuses(ctx)
		return err
	}) == nil
}

// statuses returns the status of each agent.
func (h *Demo) statuses(ctx context.Context) ([]*adminv1.AgentStatus, error) {
	var all []*adminv1.AgentStatus
	for _, s := range h.sides {
		status, err := admin.NewClient(s.Socket).Status(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, status)
	}
	return all, nil
}

// pollInterval is the pause between two attempts of await.
const pollInterval = 25 * time.Millisecond

// await calls check until it succeeds. When ctx ends, it returns the last error.
func await(ctx context.Context, check func() error) error {
	var last error
	for {
		err := check()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil { // keep the last error that was not caused by ctx
			last = err
		}
		if !retry.Sleep(ctx, pollInterval) {
			return fmt.Errorf("gave up waiting: %w", last)
		}
	}
}

// Close stops all servers and removes temporary files. Run must have returned.
func (h *Demo) Close() error {
	var errs []error
	for _, closer := range slices.Backward(h.closers) {
		errs = append(errs, closer())
	}
	h.closers = nil
	return errors.Join(errs...)
}
