package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/credentials"
	"github.com/entente-sync/entente/agent/failover"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/revision"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Codes of failover.
const (
	codeCheckFailed   = "failover.check_failed"
	codeCopiesDiffer  = "failover.copies_differ"
	codeNotHandedOver = "failover.not_handed_over"
	codeApplyRefused  = "failover.apply"
)

// pair is a supervisor's part in a pair of an active and a standby copy: the lock, and the state that
// one copy hands over to the next.
type pair struct {
	lock   failover.Lock
	hub    failover.Client
	file   *failover.StateFile
	config func() *Config
	log    *slog.Logger

	tenure atomic.Pointer[failover.Tenure] // nil on a standby
	last   atomic.Pointer[lockResult]
	checks atomic.Pointer[connectionChecks]  // nil unless this copy stands by
	purged atomic.Pointer[map[crdt.Pact]int] // see countPurges

	renewMu sync.Mutex    // held during a renewal
	storeMu sync.Mutex    // held while the store is read for a renewal, or rewritten
	db      *store.Badger // that of the tenure
}

// lockResult is the outcome of a request for the lock.
type lockResult struct {
	resp *wire.LockResponse // nil if there was none
	err  error
}

func newPair(s *Supervisor, c failover.Config) *pair {
	p := &pair{hub: failover.Client{Nodes: s.Hub}, config: s.current.Load, log: s.log()}
	p.lock = failover.Lock{Config: c, Now: time.Now, Send: func(ctx context.Context, r *wire.LockRequest) (*wire.LockResponse, error) {
		// An agent that started without its pacts would lack the keys that they have now.
		select {
		case <-s.config.Pacts.Synced(""):
		case <-time.After(c.Interval()):
			return nil, errNoPacts
		}
		return p.hub.Send(ctx, r)
	}}
	p.lock.Alone = func() bool { return p.config().Alone }
	p.last.Store(&lockResult{err: errNoPacts})
	return p
}

var errNoPacts = errors.New("the hub has not sent its pacts yet; see the log, or run entente doctor")

func (p *pair) isActive() bool {
	t := p.tenure.Load()
	return t != nil && t.Check() == nil
}

// isAlone reports whether this copy is active, and no other copy is expected to take over.
func (p *pair) isAlone() bool {
	t := p.tenure.Load()
	return t != nil && t.IsAlone()
}

// record keeps a result for the status, and logs the first of a series of failures.
func (p *pair) record(ctx context.Context, resp *wire.LockResponse, err error) {
	if ctx.Err() == nil && p.last.Swap(&lockResult{resp, err}).err == nil && err != nil {
		p.log.Warn("a request for the lock at the hub failed; retrying", "error", err)
	}
}

// acquire asks for the lock once. It fails only if the active copy's state cannot be stored.
func (p *pair) acquire(ctx context.Context) (*failover.Tenure, error) {
	tenure, resp, err := p.lock.Acquire(ctx)
	if err := p.file.Receive(resp.GetState()); err != nil {
		return nil, err
	}
	p.record(ctx, resp, err)
	return tenure, nil
}

// takeOver applies the state of the copy that was active last, unless that was this one.
func (p *pair) takeOver(db *store.Badger, tenure *failover.Tenure) error {
	state, err := p.file.Received()
	if err != nil {
		return err
	}
	for _, line := range p.differences() {
		p.log.Warn("the copies of this agent differ", "problem", line)
	}
	if state != nil {
		if err := p.adopt(db, state); err != nil {
			return fmt.Errorf("apply the state of the other copy: %w", err)
		}
	}
	p.db = db
	p.tenure.Store(tenure)
	return p.updateState()
}

func (p *pair) adopt(db *store.Badger, state *failover.State) error {
	dir := p.config().Dir
	if err := credentials.SetUnused(dir, false); err != nil {
		return err
	}
	if len(state.RelayKey) > 0 {
		if err := p.config().AtRest.WriteFile(filepath.Join(dir, relayKeyFile), state.RelayKey); err != nil {
			return err
		}
	}
	return db.Update(func(tx store.Tx) error {
		if err := pauses.ReplaceAll(tx, state.Pauses); err != nil {
			return err
		}
		return brakes.ReplaceEngaged(tx, state.Brakes)
	})
}

// updateState reads the state of the active copy into p.file.
func (p *pair) updateState() error {
	if !p.storeMu.TryLock() { // no agent runs during a rewrite, which may take longer than the lock lasts
		return nil
	}
	defer p.storeMu.Unlock()
	c := p.config()
	state := &failover.State{Bindings: fileRevisions(c), Logins: loginIDs(c), Purged: *p.purged.Load()}
	err := p.db.View(func(tx store.Tx) (err error) {
		if state.Pauses, err = pauses.All(tx); err != nil {
			return err
		}
		if state.Brakes, err = brakes.Engaged(tx); err != nil {
			return err
		}
		return useAppliedRevisions(tx, state.Bindings)
	})
	if err != nil {
		return err
	}
	if state.RelayKey, err = c.AtRest.ReadFile(filepath.Join(c.Dir, relayKeyFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return p.file.Update(state, time.Now())
}

func fileRevisions(c *Config) map[string]uint32 {
	revisions := map[string]uint32{}
	for _, s := range c.Systems {
		revisions[s.Name] = s.header().Revision()
	}
	return revisions
}

// useAppliedRevisions replaces the revisions of the files that an applied binding overrides.
func useAppliedRevisions(tx store.Tx, revisions map[string]uint32) error {
	for system, file := range revisions {
		active, err := revision.StateOf(tx, system)
		if err != nil {
			return err
		}
		if active.Number > 0 && active.File == file {
			v, err := revision.Get(tx, system, active.Number)
			if err != nil {
				return err
			}
			revisions[system] = v.Revision
		}
	}
	return nil
}

func loginIDs(c *Config) map[string]string {
	ids := map[string]string{}
	for _, conn := range c.Connections {
		if conn.LoginID != nil {
			ids[conn.Name] = conn.LoginID()
		}
	}
	return ids
}

// differences returns a line for each thing that would not work as on the active copy.
func (p *pair) differences() (lines []string) {
	add := func(format string, args ...any) {
		lines = append(lines, codeCopiesDiffer+": "+fmt.Sprintf(format, args...))
	}
	theirs, err := p.file.Received()
	if err != nil {
		add("%v", err)
	}
	if theirs == nil {
		return lines
	}
	bindings, logins := fileRevisions(p.config()), loginIDs(p.config())
	all := maps.Clone(bindings)
	maps.Copy(all, theirs.Bindings)
	for _, system := range slices.Sorted(maps.Keys(all)) {
		if bindings[system] != theirs.Bindings[system] {
			add("the binding of system %s is not the same here as on the other copy; give both the same binding files", system)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(logins)) {
		// The first copy to use a shared refresh token would invalidate it for the other.
		if logins[name] == "" || logins[name] == theirs.Logins[name] {
			add("connection %s needs a login of its own on this copy; run entente agent login %s here", name, name)
		}
	}
	return lines
}

// keep renews the lock until ctx ends or the lock is lost.
func (p *pair) keep(ctx context.Context) {
	var logged string
	for wait := time.Duration(0); retry.Sleep(ctx, wait) && p.isActive(); {
		stateErr, err := p.renew(ctx)
		if stateErr != nil && stateErr.Error() != logged {
			logged = stateErr.Error()
			p.log.Warn("cannot pass the pauses and brakes to the standby; retrying", "code", codeNotHandedOver, "error", stateErr)
		}
		if wait = p.lock.Interval(); err != nil && !p.isAlone() {
			wait /= 5
		}
	}
}

// renew renews the lock, even if the state cannot be brought up to date.
func (p *pair) renew(ctx context.Context) (stateErr, err error) {
	p.renewMu.Lock()
	defer p.renewMu.Unlock()
	stateErr = p.updateState()
	resp, err := p.tenure.Load().Renew(ctx, p.file.Sealed())
	p.record(ctx, resp, err)
	return stateErr, err
}

// release ends the tenure. The agent must have stopped.
func (p *pair) release(ctx context.Context) {
	if p.isActive() {
		if err := errors.Join(p.updateState(), p.tenure.Load().Release(ctx, p.file.Sealed())); err != nil {
			p.log.Warn("cannot hand over; the standby takes over after failover.timeout", "error", err)
		}
	}
	p.tenure.Store(nil)
}

// status returns nil if p is nil.
func (p *pair) status() *adminv1.FailoverStatus {
	if p == nil {
		return nil
	}
	last := p.last.Load()
	return &adminv1.FailoverStatus{Copy: p.lock.Copy, Standby: !p.isActive(), ActiveCopy: last.resp.GetActive(), StandbyCopy: last.resp.GetStandby()}
}

// refusal returns the error for a command that a standby does not serve.
func (p *pair) refusal() error {
	err := adminrpc.Errorf(adminrpc.Refused, admin.CodeStandby, "this copy of the agent is a standby")
	if active := p.last.Load().resp.GetActive(); active != "" {
		return err.WithHint("run the command on the active copy, %s", active)
	}
	return err.WithHint("run the command on the active copy; see entente status")
}

// adapt changes the commands of an active copy whose effect would be lost in a takeover.
func (p *pair) adapt(api *admin.API) {
	if p != nil {
		api.AgentServiceClient = pairAgentService{api.AgentServiceClient, p}
		api.BindingServiceClient = pairBindingService{api.BindingServiceClient, p}
	}
}

// pairAgentService confirms a pause or its end only when the hub has it for the next copy.
type pairAgentService struct {
	adminv1.AgentServiceClient
	pair *pair
}

func (s pairAgentService) GetAgentStatus(ctx context.Context, req *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	resp, err := s.AgentServiceClient.GetAgentStatus(ctx, req)
	if err == nil {
		resp.Status.Failover = s.pair.status()
	}
	return resp, err
}

func (s pairAgentService) PauseSystems(ctx context.Context, req *adminv1.PauseSystemsRequest) (*adminv1.PauseSystemsResponse, error) {
	resp, err := s.AgentServiceClient.PauseSystems(ctx, req)
	if err != nil {
		return nil, err
	}
	return resp, s.handOver(ctx)
}

func (s pairAgentService) ResumeSystems(ctx context.Context, req *adminv1.ResumeSystemsRequest) (*adminv1.ResumeSystemsResponse, error) {
	resp, err := s.AgentServiceClient.ResumeSystems(ctx, req)
	if err != nil {
		return nil, err
	}
	return resp, s.handOver(ctx)
}

func (s pairAgentService) handOver(ctx context.Context) error {
	if err := errors.Join(s.pair.renew(ctx)); err != nil && !s.pair.isAlone() {
		return adminrpc.Errorf(adminrpc.Unavailable, codeNotHandedOver, "the command has taken effect on this copy, but a takeover would undo it: %v", err).
			WithHint("repeat the command on the active copy")
	}
	return nil
}

// pairBindingService refuses to apply a binding, which only this copy's store would have.
type pairBindingService struct {
	adminv1.BindingServiceClient
	pair *pair
}

func (s pairBindingService) StartPlan(ctx context.Context, req *adminv1.StartPlanRequest) (*adminv1.StartPlanResponse, error) {
	if req.Apply && !s.pair.isAlone() {
		return nil, errApplyWithStandby()
	}
	return s.BindingServiceClient.StartPlan(ctx, req)
}

func errApplyWithStandby() error {
	return adminrpc.Errorf(adminrpc.Refused, codeApplyRefused, "with failover, a binding cannot be applied, because a takeover would undo it").
		WithHint("check it with entente binding plan, then replace the binding file on both copies")
}
