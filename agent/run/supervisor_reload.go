package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	// watchInterval is the time between checks of the files. A change is loaded when two checks in a
	// row find the files alike, so that a file is not read while it is being written.
	watchInterval = 500 * time.Millisecond
	// retryChecks is the number of checks after which rejected files are tried again. The cause may
	// lie elsewhere, such as in a missing secret file or a port that is in use.
	retryChecks = 10
)

// Loader reads the configuration of a running agent. A supervisor calls one method at a time.
type Loader interface {
	// Load reads the files. It must reject a change of the identity, the data directory or the admin
	// socket. An error should wrap a yamlfile.Finding for each mistake.
	Load() (Setup, error)
	// Changes returns the files that differ from what the last Load found, each with a text that
	// differs after every further change. It must be cheap.
	Changes() map[string]string
}

// fileWatch is the state of checkFiles.
type fileWatch struct {
	changes map[string]string // the last result of Loader.Changes
	checks  int               // since the last reload
}

// checkFiles reloads the configuration if its files have changed and are no longer changing.
func (s *Supervisor) checkFiles(ctx context.Context) {
	if s.config.Loader == nil || s.setup.ManualReload {
		return
	}
	previous := s.watch.changes
	s.watch = fileWatch{s.config.Loader.Changes(), s.watch.checks + 1}
	retry := s.rejected.Load() != nil && s.watch.checks >= retryChecks
	if maps.Equal(s.watch.changes, previous) && (len(previous) > 0 || retry) {
		_ = s.reload(ctx, audit.ByAgent) // the log and the status show the error
	}
}

// Reload reads the configuration again, and returns when it is running or has been rejected. After
// a rejection, the previous configuration keeps running and the response has findings. Reload
// fails if the supervisor has no Loader, is paused by a full disk, or stops.
func (s *Supervisor) Reload(ctx context.Context) (*adminv1.ReloadConfigResponse, error) {
	if s.config.Loader == nil {
		return admin.FixedConfig{}.ReloadConfig(ctx, nil)
	}
	resp, by := &adminv1.ReloadConfigResponse{}, adminrpc.CallerFrom(ctx).String()
	return resp, s.do(ctx, func(ctx context.Context) error {
		err := s.reload(ctx, by)
		if isClosed(s.exited) {
			return errors.Join(s.stopAgent(), errStopping())
		}
		resp.Findings = problem.InFiles(findingsOf(err, s.setup.Config.File))
		resp.Stopped = s.agent.Systems.Problems()
		return nil
	})
}

func (s *Supervisor) changes() bindingfile.Log {
	return bindingfile.Log{AgentFile: s.first.File, Dir: s.first.Dir}
}

// Commit writes the files of a change and loads them. No agent runs with only some of them, also after a crash. If the
// agent rejects them, Commit restores the old ones, and returns an error that wraps the findings.
//
// A change with terms needs sign, which proposes or accepts them. Its files are written when they take effect, which
// is before Commit returns unless a partner has yet to accept.
func (s *Supervisor) Commit(ctx context.Context, c *bindingfile.Change, sign func() error) error {
	by := adminrpc.CallerFrom(ctx).String()
	if c.Terms == nil {
		return s.do(ctx, func(ctx context.Context) error {
			if err := s.changes().Save(c); err != nil {
				return err
			}
			rejection := s.reload(ctx, by)
			if rejection == nil {
				return nil
			}
			if err := s.changes().SaveInverse(c); err != nil {
				return err
			}
			_ = s.reload(ctx, by) // the status shows an error in the old files
			return rejection
		})
	}
	if err := s.changes().Save(c); err != nil {
		return err
	}
	if err := sign(); err != nil {
		return err // the change stays, because the hub may have got the signature
	}
	return s.do(ctx, func(ctx context.Context) error {
		s.applyPacts(ctx)
		if line := s.rejected.Load(); line != nil && len(c.Files) > 0 {
			return adminrpc.Refusedf(admin.CodeConfigRejected, "the change is saved, but %s", *line)
		}
		return nil
	})
}

// FormerPairs is [Systems.FormerPairs]. The results are empty if no agent is running.
func (s *Supervisor) FormerPairs(ctx context.Context, system string, keys []connectors.Key) (ids map[crdt.RecordID]bool, links map[connectors.Key]shadow.Former, err error) {
	err = s.do(ctx, func(context.Context) (err error) {
		if s.agent != nil {
			ids, links, err = s.agent.Systems.FormerPairs(system, keys)
		}
		return err
	})
	return ids, links, err
}

// FindLinked returns those of keys whose local records one of the systems has linked.
func (s *Supervisor) FindLinked(ctx context.Context, systems []string, keys []connectors.Key) (linked map[connectors.Key]bool, err error) {
	linked = map[connectors.Key]bool{}
	err = s.do(ctx, func(context.Context) error {
		if s.db == nil {
			return nil
		}
		return s.db.View(func(tx store.Tx) error {
			for _, system := range systems {
				for _, key := range keys {
					_, ok, err := shadow.ByKey(tx, system, key)
					if err != nil {
						return err
					}
					linked[key] = linked[key] || ok
				}
			}
			return nil
		})
	})
	return linked, err
}

// CountReceived returns the number of local records that came from the partners in a pact, which may have ended.
func (s *Supervisor) CountReceived(ctx context.Context, name crdt.Pact) (n int, err error) {
	err = s.do(ctx, func(context.Context) (err error) {
		if s.db != nil {
			n, err = store.Read(s.db, func(tx store.Tx) (int, error) { return pactrows.CountReceived(tx, s.setup.Config.Site, name) })
		}
		return err
	})
	return n, err
}

// WasUsed reports whether the store has a binding of a system with this name, which may have been removed since.
func (s *Supervisor) WasUsed(ctx context.Context, system string) (used bool, err error) {
	err = s.do(ctx, func(context.Context) error {
		if s.db == nil {
			return nil
		}
		return s.db.View(func(tx store.Tx) error {
			state, err := journal.BindingStateOf(tx, system)
			used = state.GetNumber() > 0
			return err
		})
	})
	return used, err
}

// configService implements adminv1.ConfigServiceHandler.
type configService struct{ supervisor *Supervisor }

func (c configService) ReloadConfig(ctx context.Context, _ *adminv1.ReloadConfigRequest) (*adminv1.ReloadConfigResponse, error) {
	return c.supervisor.Reload(ctx)
}

// reload loads and activates the configuration, and reports the outcome in the logs and the status.
func (s *Supervisor) reload(ctx context.Context, by string) error {
	s.watch = fileWatch{}
	err := s.load(ctx)
	if err == nil {
		s.audit.Record(by, "configuration reloaded", "", "files", strings.Join(s.changedFiles, ", "))
		s.changedFiles = nil
		return nil
	}
	findings := findingsOf(err, s.setup.Config.File)
	line := fmt.Sprintf("the previous configuration keeps running until the files are corrected: %v", findings[0])
	if len(findings) > 1 {
		line += fmt.Sprintf("; entente agent reload lists %d more", len(findings)-1)
	}
	if old := s.rejected.Swap(&line); old == nil || *old != line {
		s.first.Log.Error("the changed configuration was not applied", "code", admin.CodeConfigRejected, "problem", line)
	}
	return err
}

func (s *Supervisor) load(ctx context.Context) error {
	pacts, _ := s.config.Pacts.Active()
	change, err := s.changes().WriteDue(pacts)
	if err != nil {
		return err
	}
	s.changedFiles = lists.SortedSet(slices.AppendSeq(s.changedFiles, maps.Keys(s.config.Loader.Changes())))
	next, err := s.config.Loader.Load()
	if err != nil {
		return err
	}
	next.Config.Hooks.Change = change
	return s.activate(ctx, next)
}

// activate replaces the agent with one of next. If that cannot be built, the previous setup keeps
// running. activate closes the connections of the setup that is not in use afterward.
func (s *Supervisor) activate(ctx context.Context, next Setup) error {
	old, oldListener, listener := s.setup, s.webhooks, s.webhooks
	defer s.dropConnectionMetrics(slices.Concat(old.Config.Connections, next.Config.Connections))
	discard := func(c *spec.Config, unused *net.TCPListener) {
		if listener != oldListener {
			_ = unused.Close() // it may be nil, and has no data to lose
		}
		if err := c.CloseConnections(); err != nil {
			s.first.Log.Warn("cannot close a connection that is no longer used", "error", err)
		}
	}
	err := errors.Join(next.Config.Validate(), s.checkBindings(&next))
	if address := next.Config.Webhooks.Listen; err == nil && address != old.Config.Webhooks.Listen {
		listener, err = listenShared(address)
	}
	if err == nil {
		err = s.stopAgent()
	}
	if err != nil {
		discard(&next.Config, listener)
		return err
	}
	s.setSetup(next, listener)
	a, err := s.build()
	if err != nil {
		discard(&next.Config, listener)
		s.setSetup(old, oldListener)
		return errors.Join(err, s.start(ctx))
	}
	discard(&old.Config, oldListener) // first, because a connection may hold a lock such as a replication slot
	s.rejected.Store(nil)
	s.stopTasks()
	s.startTasks(ctx)
	return s.run(ctx, a)
}

// dropConnectionMetrics deletes the series of those connections that the current setup does not have.
func (s *Supervisor) dropConnectionMetrics(connections []spec.Connection) {
	for _, conn := range connections {
		if !slices.ContainsFunc(s.setup.Config.Connections, func(c spec.Connection) bool { return c.Name == conn.Name }) {
			httpx.DeleteMetrics(s.first.Metrics, conn.Name)
		}
	}
}

// checkBindings rejects the new and changed bindings of next that do not fit their pact, and those
// that would stop a running system. A new binding may wait for its pact, or for the end of its setup.
func (s *Supervisor) checkBindings(next *Setup) error {
	pacts, _ := s.config.Pacts.Active()
	var all []yamlfile.Finding
	for _, system := range next.Config.Systems {
		h := system.BindingHeader()
		if h == nil || system.Object == nil { // Config.Validate reports it
			continue
		}
		unchanged := slices.ContainsFunc(s.setup.Config.Systems, func(old spec.System) bool {
			return old.Name == system.Name && old.BindingHeader().Revision() == h.Revision()
		})
		var running *System
		if s.agent != nil {
			running = s.agent.Systems.Running[system.Name]
		}
		if unchanged || running == nil && (system.AwaitStart || !h.HasPact(pacts)) {
			continue
		}
		b, findings := system.FileBinding(pacts)
		if b != nil && running != nil && running.Pact.Name != h.Pact() {
			findings = append(findings, h.Finding(CodeOtherPact, "/pact", "give the binding a new system.name",
				fmt.Sprintf("system %s belongs to pact %s", system.Name, running.Pact.Name)))
		}
		if b != nil && running != nil && running.Pact.Name == h.Pact() && running.Pact.Record != b.Record() {
			findings = append(findings, h.Finding(CodeOtherPact, "/record", "give the binding a new system.name",
				fmt.Sprintf("system %s has records of type %s", system.Name, running.Pact.Record)))
		}
		all = append(all, yamlfile.Errors(findings)...)
	}
	return yamlfile.Err(all)
}

// FindingsOf returns the findings that err wraps, such as an error of [Supervisor.Commit].
func FindingsOf(err error) (all []yamlfile.Finding) {
	switch e := err.(type) { //nolint:errorlint // it visits each wrapped error itself
	case yamlfile.Finding:
		return []yamlfile.Finding{e}
	case interface{ Unwrap() error }:
		return FindingsOf(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			all = append(all, FindingsOf(inner)...)
		}
	}
	return all
}

// findingsOf is like FindingsOf. If err wraps none, it becomes a finding for file.
func findingsOf(err error, file string) []yamlfile.Finding {
	findings := FindingsOf(err)
	if err != nil && len(findings) == 0 {
		return []yamlfile.Finding{{Code: "config.invalid", File: file, Message: err.Error()}}
	}
	return findings
}
