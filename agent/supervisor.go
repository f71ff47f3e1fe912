package agent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/monitor"
	"github.com/entente-sync/entente/agent/store"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// spaceCheckInterval is the default of Config.spaceCheckInterval.
	spaceCheckInterval = time.Second
	// resumeMargin is the free space beyond the store's need that ends a pause, so that
	// the agent does not pause again at once. The spool leaves twice as much.
	resumeMargin = 4 << 20
)

func (c *Config) storeDir() string { return filepath.Join(c.Dir, "store") }
func (c *Config) spoolDir() string { return filepath.Join(c.Dir, "spool") }

// checkSpace returns store.ErrDiskFull unless the store has room and extra bytes are free besides.
func (c *Config) checkSpace(extra int64) error {
	return badgerdir.CheckSpace(c.space, c.storeDir(), store.NeededBytes(c.storeDir())+extra)
}

// checkSpoolSpace keeps attachments from taking the space that the store needs.
func (c *Config) checkSpoolSpace(bytes int64) error {
	return badgerdir.CheckSpace(c.space, c.spoolDir(), store.NeededBytes(c.storeDir())+2*resumeMargin+bytes)
}

func isDiskFull(err error) bool {
	return errors.Is(err, store.ErrDiskFull) || atomicfile.IsNoSpace(err)
}

// watchSpace returns store.ErrDiskFull when the disk fills up, also while nothing is written.
func (c *Config) watchSpace(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := c.checkSpace(0); err != nil {
			return err
		}
		retry.Sleep(ctx, c.spaceCheckInterval)
	}
	return nil
}

// Supervisor runs an agent and pauses it while its disk is full. A full disk stops the agent
// like any other failed commit, which loses nothing. The supervisor then answers status requests
// in its place, and opens a new agent when there is space.
type Supervisor struct {
	config  Config
	reload  func() (Config, error)
	handler atomic.Pointer[http.Handler]
}

// NewSupervisor returns a supervisor that first runs the agent of c. reload returns the
// configuration after a pause, with new connections and new Metrics. Config.Metrics must be nil
// or a prometheus.Gatherer.
func NewSupervisor(c Config, reload func() (Config, error)) *Supervisor {
	return &Supervisor{config: c, reload: reload}
}

// ServeHTTP serves /metrics, /healthz and /readyz, as Agent.Handler does.
func (s *Supervisor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	handler := s.handler.Load()
	if handler == nil {
		monitor.WriteHealth(w, []string{"the agent is starting"})
		return
	}
	(*handler).ServeHTTP(w, r)
}

func (s *Supervisor) setHandler(h http.Handler) { s.handler.Store(&h) }

// Run runs the agent until ctx ends, and then returns nil. It returns the agent's error
// if that is not caused by a full disk.
func (s *Supervisor) Run(ctx context.Context) error {
	c := s.config
	for {
		started, err := s.runOnce(ctx, c)
		if err != nil || ctx.Err() != nil {
			return err
		}
		next, err := s.reload()
		if err != nil {
			return err
		}
		next.TakeOver, next.PausedBy = c.TakeOver, c.PausedBy
		if started { // these apply to one start only
			next.TakeOver, next.PausedBy = false, ""
		}
		c = next
	}
}

// runOnce runs one agent, and the pause after it if the disk is full. started reports whether
// the agent committed anything.
func (s *Supervisor) runOnce(ctx context.Context, c Config) (started bool, err error) {
	c.setDefaults()
	a, err := build(c)
	if err == nil {
		c.Log.Info("agent started", "site", c.Site, "agent", c.Name, "admin", c.AdminSocket)
		s.setHandler(a.Handler(c.Metrics.(prometheus.Gatherer)))
		err = a.Run(ctx)
		steps, _ := a.engine.Progress()
		started = steps > 0
	}
	// The database does not wrap all its errors, so the free space is checked as well.
	if isDiskFull(err) || err != nil && c.checkSpace(0) != nil {
		s.pause(ctx, &c, err)
		err = nil
	}
	if a == nil {
		return false, errors.Join(err, c.closeConnections())
	}
	closeErr := a.Close() // after the pause, because closing needs disk space
	for errors.Is(closeErr, store.ErrDiskFull) && err == nil && ctx.Err() == nil {
		s.pause(ctx, &c, closeErr)
		closeErr = a.store.Close()
	}
	if errors.Is(closeErr, store.ErrDiskFull) {
		c.Log.Warn("the store is left open because the disk is full; the next start recovers it without loss", "dir", c.Dir)
		closeErr = nil
	}
	return started, errors.Join(err, closeErr)
}

// pause reports a full disk until there is space or ctx ends.
func (s *Supervisor) pause(ctx context.Context, c *Config, cause error) {
	problem := func() string {
		err := c.checkSpace(resumeMargin)
		if err == nil {
			err = cause
		}
		return fmt.Sprintf("%s: %v; syncing is paused and nothing is lost; "+
			"free some space on the volume of %s or enlarge it, and the agent resumes by itself", admin.CodeDiskFull, err, c.Dir)
	}
	c.Log.Error(problem())
	// The spool is a cache, and may be what fills the volume.
	if err := os.RemoveAll(c.spoolDir()); err != nil {
		c.Log.Warn("cannot empty the spool", "error", err)
	}
	s.setHandler(monitor.DiskFullHandler(problem))

	waiting, cancel := context.WithCancel(ctx)
	served := make(chan struct{})
	defer func() { cancel(); <-served }()
	go func() {
		defer close(served)
		if c.AdminSocket == "" {
			return
		}
		if err := admin.Serve(waiting, c.AdminSocket, admin.DiskFullHandler(func() *adminv1.AgentStatus { return c.pausedStatus(problem()) })); err != nil {
			c.Log.Warn("the admin socket is not available during the pause", "error", err)
		}
	}()
	for retry.Sleep(ctx, c.spaceCheckInterval); ctx.Err() == nil; retry.Sleep(ctx, c.spaceCheckInterval) {
		if c.checkSpace(resumeMargin) == nil {
			c.Log.Info("the disk has free space again; the agent resumes", "dir", c.Dir)
			return
		}
	}
}

// pausedStatus returns the status of an agent whose store is not available.
func (c *Config) pausedStatus(problem string) *adminv1.AgentStatus {
	status := &adminv1.AgentStatus{
		Site: string(c.Site), Agent: string(c.Name), Software: c.Software, DiskFull: true, Hub: &adminv1.UplinkStatus{},
		Problems: []*adminv1.AgentProblem{{Kind: adminv1.AgentProblem_KIND_DISK_FULL, Message: problem}},
	}
	for _, p := range c.Pacts {
		status.Pacts = append(status.Pacts, &adminv1.PactStatus{Pact: string(p.Name), Version: p.Version})
	}
	for _, s := range c.Systems {
		status.Systems = append(status.Systems, &adminv1.SystemStatus{System: s.Name, Connection: s.Connection, Pact: string(s.Binding.Pact())})
	}
	return status
}
