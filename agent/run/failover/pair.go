package failover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Codes of failover.
const (
	codeNotHandedOver = "failover.not_handed_over"
)

// Pair is a supervisor's part in a pair of an active and a standby copy: the lock, and the state that
// one copy hands over to the next.
type Pair struct {
	lock   Lock
	hub    Client
	file   *StateFile
	config func() *spec.Config
	log    *slog.Logger

	tenure atomic.Pointer[Tenure] // nil on a standby
	last   atomic.Pointer[lockResult]
	checks atomic.Pointer[connectionChecks]  // nil unless this copy stands by
	purged atomic.Pointer[map[crdt.Pact]int] // see CountPurges

	renewMu sync.Mutex    // held during a renewal
	storeMu sync.Mutex    // held while the store is read for a renewal, or rewritten
	db      *store.Badger // that of the tenure
}

// lockResult is the outcome of a request for the lock.
type lockResult struct {
	resp *wire.LockResponse // nil if there was none
	err  error
}

// NewPair returns this copy's part. config returns the current configuration, and synced a channel that is closed
// once the first hub has sent its pacts. NewPair does no I/O.
func NewPair(c Config, config func() *spec.Config, synced func() <-chan struct{}) *Pair {
	p := &Pair{config: config, log: config().Log, hub: Client{config: config}}
	p.lock = Lock{Config: c, Now: time.Now, Send: func(ctx context.Context, r *wire.LockRequest) (*wire.LockResponse, error) {
		// An agent that started without its pacts would lack the keys that they have now.
		select {
		case <-synced():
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

// Open opens the file with the state that the copies pass on. Call it before Acquire.
func (p *Pair) Open() (err error) {
	c := p.config()
	p.file, err = OpenStateFile(c.Dir, c.Recovery, c.AtRest)
	return err
}

// Close closes the connection to the hub. Open may be called again afterward.
func (p *Pair) Close() { p.hub.Close() }

// Config returns the configuration of this copy.
func (p *Pair) Config() Config { return p.lock.Config }

// Tenure returns nil on a standby.
func (p *Pair) Tenure() *Tenure { return p.tenure.Load() }

// WithStore calls fn, which may close and rewrite the store, while no renewal reads it. p may be nil.
func (p *Pair) WithStore(fn func() error) error {
	if p != nil {
		p.storeMu.Lock()
		defer p.storeMu.Unlock()
	}
	return fn()
}

// IsActive reports whether this copy holds the lock.
func (p *Pair) IsActive() bool {
	t := p.tenure.Load()
	return t != nil && t.Check() == nil
}

// IsAlone reports whether this copy is active, and no other copy is expected to take over.
func (p *Pair) IsAlone() bool {
	t := p.tenure.Load()
	return t != nil && t.IsAlone()
}

// record keeps a result for the status, and logs the first of a series of failures.
func (p *Pair) record(ctx context.Context, resp *wire.LockResponse, err error) {
	if ctx.Err() == nil && p.last.Swap(&lockResult{resp, err}).err == nil && err != nil {
		p.log.Warn("a request for the lock at the hub failed; retrying", "error", err)
	}
}

// Acquire asks for the lock once. It fails only if the active copy's state cannot be stored.
func (p *Pair) Acquire(ctx context.Context) (*Tenure, error) {
	tenure, resp, err := p.lock.Acquire(ctx)
	if err := p.file.Receive(resp.GetState()); err != nil {
		return nil, err
	}
	p.record(ctx, resp, err)
	return tenure, nil
}

// TakeOver applies the state of the copy that was active last, unless that was this one.
func (p *Pair) TakeOver(db *store.Badger, tenure *Tenure) error {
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
	if err := p.updateState(); err != nil {
		p.tenure.Store(nil)
		return err
	}
	return nil
}

func (p *Pair) adopt(db *store.Badger, state *State) error {
	dir := p.config().Dir
	if err := credentials.SetUnused(dir, false); err != nil {
		return err
	}
	if len(state.RelayKey) > 0 {
		if err := p.config().AtRest.WriteFile(datadir.RelayKey(dir), state.RelayKey); err != nil {
			return err
		}
	}
	return db.Update(func(tx store.Tx) error {
		if err := scan.ReplacePauses(tx, state.Pauses); err != nil {
			return err
		}
		return waits.ReplaceEngaged(tx, state.Brakes)
	})
}

// updateState reads the state of the active copy into p.file.
func (p *Pair) updateState() error {
	if !p.storeMu.TryLock() { // no agent runs during a rewrite, which may take longer than the lock lasts
		return nil
	}
	defer p.storeMu.Unlock()
	c := p.config()
	state := &State{Bindings: fileRevisions(c), Logins: loginIDs(c), Purged: *p.purged.Load()}
	err := p.db.View(func(tx store.Tx) (err error) {
		if state.Pauses, err = scan.AllPauses(tx); err != nil {
			return err
		}
		state.Brakes, err = waits.EngagedBrakes(tx)
		return err
	})
	if err != nil {
		return err
	}
	if state.RelayKey, err = c.AtRest.ReadFile(datadir.RelayKey(c.Dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return p.file.Update(state, time.Now())
}

func fileRevisions(c *spec.Config) map[string]uint32 {
	revisions := map[string]uint32{}
	for _, s := range c.Systems {
		revisions[s.Name] = s.BindingHeader().Revision()
	}
	return revisions
}

func loginIDs(c *spec.Config) map[string]string {
	ids := map[string]string{}
	for _, conn := range c.Connections {
		if conn.LoginID != nil {
			ids[conn.Name] = conn.LoginID()
		}
	}
	return ids
}

// differences returns a line for each thing that would not work as on the active copy.
func (p *Pair) differences() (lines []string) {
	add := func(format string, args ...any) {
		lines = append(lines, fmt.Sprintf(format, args...))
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
	for _, system := range lists.SortedKeys(all) {
		if bindings[system] != theirs.Bindings[system] {
			add("the binding of system %s is not the same here as on the other copy; give both the same binding files", system)
		}
	}
	for _, name := range lists.SortedKeys(logins) {
		// The first copy to use a shared refresh token would invalidate it for the other.
		if logins[name] == "" || logins[name] == theirs.Logins[name] {
			add("connection %s needs a login of its own on this copy; run entente agent login %s here", name, name)
		}
	}
	return lines
}

// Keep renews the lock until ctx ends or the lock is lost.
func (p *Pair) Keep(ctx context.Context) {
	var logged string
	for wait := time.Duration(0); retry.Sleep(ctx, wait) && p.IsActive(); {
		stateErr, err := p.renew(ctx)
		if stateErr != nil && stateErr.Error() != logged {
			logged = stateErr.Error()
			p.log.Warn("cannot pass the pauses and brakes to the standby; retrying", "code", codeNotHandedOver, "error", stateErr)
		}
		if wait = p.lock.Interval(); err != nil && !p.IsAlone() {
			wait /= 5
		}
	}
}

// renew renews the lock, even if the state cannot be brought up to date.
func (p *Pair) renew(ctx context.Context) (stateErr, err error) {
	p.renewMu.Lock()
	defer p.renewMu.Unlock()
	stateErr = p.updateState()
	resp, err := p.tenure.Load().Renew(ctx, p.file.Sealed())
	p.record(ctx, resp, err)
	return stateErr, err
}

// Release ends the tenure. The agent must have stopped.
func (p *Pair) Release(ctx context.Context) {
	if p.IsActive() {
		if err := errors.Join(p.updateState(), p.tenure.Load().Release(ctx, p.file.Sealed())); err != nil {
			p.log.Warn("cannot hand over; the standby takes over after failover.timeout", "error", err)
		}
	}
	p.tenure.Store(nil)
}

func (p *Pair) status() *adminv1.FailoverStatus {
	last := p.last.Load()
	return &adminv1.FailoverStatus{Copy: p.lock.Copy, Standby: !p.IsActive(), ActiveCopy: last.resp.GetActive(), StandbyCopy: last.resp.GetStandby()}
}

// Refusal returns the error for a command that a standby does not serve.
func (p *Pair) Refusal() error {
	err := adminrpc.Refusedf(admin.CodeStandby, "this copy of the agent is a standby")
	if active := p.last.Load().resp.GetActive(); active != "" {
		return err.WithHint("run the command on the active copy, %s", active)
	}
	return err.WithHint("run the command on the active copy; see entente status")
}
