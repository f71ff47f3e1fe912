package uplink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Engine is the part of the agent's engine that the loop uses. Step blocks until its event is on
// stable storage. Verify returns the errors of Keyring.Verify.
type Engine interface {
	Step(build func(nowMillis int64) event.Event) error
	StepAll(builds ...func(nowMillis int64) event.Event) error
	Verify(pact crdt.Pact, r *crdt.Register) error
}

// Store is the part of the agent's store that the loop reads.
type Store interface {
	// Incarnation returns the agent's current incarnation.
	Incarnation() (uint64, error)
	// FeedCursor returns the position at which pact's feed resumes.
	FeedCursor(pact crdt.Pact) (crdt.Position, error)
	// Pending returns consecutive unacknowledged ops, starting at outbox position from (0 for the
	// first), with the op that precedes them and the position that follows them. It returns at most
	// opsMax ops and bytesMax bytes, but at least one op if there is any.
	Pending(pact crdt.Pact, from uint64, opsMax, bytesMax int) (after crdt.OpID, ops []crdt.Op, next uint64, err error)
	// NextReseed returns the next part to upload to a hub with a new epoch. active is false if no
	// reseed is in progress. Pending returns nothing during a reseed.
	NextReseed(pact crdt.Pact) (part feed.ReseedPart, active bool, err error)
}

// Dialer connects to one node of the hub. The loop closes the connection.
type Dialer func(address string) (*grpc.ClientConn, error)

// idleTimeout is how long the feed may be silent, or a batch unanswered, before the connection is
// considered dead. The hub sends a heartbeat every 10 s.
const idleTimeout = 30 * time.Second

// Config configures a Loop.
type Config struct {
	Addresses []string // of the hub's nodes; any one suffices
	Dial      Dialer
	Site      crdt.Site // this agent's site
	Software  string
	Pacts     []crdt.Pact
	Engine    Engine
	Store     Store
	// CheckDocument compares the hub's pact document with the one that the site accepted. An error
	// excludes the pact from the session.
	CheckDocument func(wire.PactState) error
	// AwaitKeys, unless it is nil, is called before the engine gets a handshake, which lets it emit
	// ops. An error ends the session.
	AwaitKeys func(context.Context) error
	// Pace, unless it is nil, is called before the engine gets a bulk of changes from a pact's feed. It
	// may block briefly.
	Pace func(crdt.Pact)
	// OnRevoked, unless it is nil, is called whenever the hub refuses this agent's key.
	OnRevoked func()
	Now       func() time.Time
	Log       *slog.Logger
}

// Loop is the uplink of one agent. Its methods are safe for concurrent use.
type Loop struct {
	config      Config
	nodes       Rotation
	established bool // the last session completed its handshake

	mu     sync.Mutex
	rewind map[crdt.Pact]bool
	wake   chan struct{}
	sent   [][]byte // the signed batches that the feed has not returned yet, oldest first

	tasks       chan *task
	pendingTask *task // the task that ended the session

	lastContactUnix atomic.Int64
	status          atomic.Pointer[Status]
	client          atomic.Pointer[wire.Client] // nil while there is no session
}

// Status is the state of the uplink, for operators.
type Status struct {
	Connected bool
	Address   string
	Path      string // see wire.HandshakeResponse
	Hub       string
	Epoch     crdt.Epoch
	Pacts     map[crdt.Pact]PactStatus
	Problem   string // why the last session ended, or why there is none
	// Connecting means that there has been neither a session nor a failed attempt.
	Connecting bool
	// AllRefused means that the hub responds, but none of the agent's pacts can run.
	AllRefused bool
	// Revoked means that the hub has refused this agent's key since the last session.
	Revoked bool
	// Refusal is why a node that responded has last ended an attempt since the last session, or "".
	Refusal   wire.Reason
	RefusedAt time.Time
	// ClockAhead is how far the hub's clock was ahead of the local one at its last handshake or answer.
	ClockAhead time.Duration
}

// PactStatus is the state of one pact.
type PactStatus struct {
	Head    crdt.Offset // as last reported by the hub
	Cursor  crdt.Offset
	Refused string // why the pact cannot run, or ""
	// Reseeding reports whether the agent is uploading its registers to the hub. Nothing else of
	// the pact is sent or received meanwhile.
	Reseeding bool
	// Delayed is why the hub's last result deferred ops or a part of a reseed, or "". Deferred ops
	// are sent again.
	Delayed wire.Reason
	// AwaitedVersion is the version of the pact that the feed's next op needs and the agent lacks, or 0.
	AwaitedVersion uint32
	// Waiting is the storage limit for which the hub has refused ops that are still in the outbox,
	// or "". Later ops are still sent.
	Waiting wire.Reason
	// Full lists the members that have reached a storage limit, according to the hub.
	Full []quota.Full
	// SiteLimit is the bytes that this site may store at the hub, or 0 if no limit is known.
	SiteLimit int64
}

// notConnectedYet is Status.Problem until the first attempt has ended.
const notConnectedYet = "not connected yet"

// New returns a loop that is not running yet.
func New(c Config) *Loop {
	l := &Loop{config: c, rewind: map[crdt.Pact]bool{}, wake: make(chan struct{}, 1), tasks: make(chan *task)}
	l.status.Store(&Status{Pacts: map[crdt.Pact]PactStatus{}, Problem: notConnectedYet, Connecting: true})
	return l
}

// Publish signals that a pact's outbox has ops to send. It does not block.
func (l *Loop) Publish(p effect.Publish) {
	l.mu.Lock()
	l.rewind[p.Pact] = l.rewind[p.Pact] || p.Rewind
	l.mu.Unlock()
	retry.Wake(l.wake)
}

// Status returns a copy of the current status.
func (l *Loop) Status() Status {
	s := *l.status.Load()
	s.Pacts = maps.Clone(s.Pacts)
	return s
}

// LastContactUnix returns when the hub last responded, in Unix seconds, or 0 if it never has.
func (l *Loop) LastContactUnix() int64 { return l.lastContactUnix.Load() }

// Run maintains a session with the hub until ctx ends, and then returns nil. It returns an error
// only if the engine, the store or a task fails.
func (l *Loop) Run(ctx context.Context) error {
	backoff := retry.Backoff{Min: 200 * time.Millisecond, Max: 15 * time.Second}
	started := l.config.Now()
	for ctx.Err() == nil {
		began := l.config.Now()
		err := l.session(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if errors.Is(err, errInterrupted) {
			if err := l.runTask(); err != nil {
				return err
			}
			continue
		}
		if errors.Is(err, errPactsChanged) && l.pendingTask == nil {
			backoff.Reset()
			continue
		}
		var local *localError
		if errors.As(err, &local) {
			return local.error
		}
		if l.config.Now().Sub(began) > time.Minute || l.established && isRedirect(err) {
			backoff.Reset()
		}
		if isRevoked(err) && l.config.OnRevoked != nil {
			l.config.OnRevoked()
		}
		wait := l.planReconnect(err, backoff.Next())
		l.updateStatus(func(s *Status) {
			s.Connecting = s.Problem == notConnectedYet && isRedirect(err) // the first node need not be the leader
			s.Connected, s.Problem, s.AllRefused = false, err.Error(), errors.Is(err, errAllRefused)
			s.Revoked = s.Revoked || isRevoked(err)
			if reason := wire.ReasonOf(err); reason != "" && reason != wire.ReasonHubUnreachable && !isRedirect(err) {
				s.Refusal, s.RefusedAt = reason, l.config.Now()
			}
		})
		level := slog.LevelWarn
		if wire.ReasonOf(err) == wire.ReasonLeaderNone && began.Sub(started) < electionGrace {
			level = slog.LevelInfo
		}
		l.config.Log.Log(ctx, level, "session with the hub ended; reconnecting", "error", err, "wait", wait)
		l.sleep(ctx, wait)
		if err := l.runTask(); err != nil {
			return err
		}
	}
	return nil
}

// electionGrace is how long a hub that starts together with the agent may take to elect its leader.
const electionGrace = 10 * time.Second

// isRevoked reports whether the hub has refused this agent's key, in a call or, as the dialer reports
// for an expired certificate, in a renewal.
func isRevoked(err error) bool {
	return wire.ReasonOf(err) == wire.ReasonAgentRevoked || adminrpc.CodeOf(err) == string(wire.ReasonAgentRevoked)
}

// isRedirect reports whether a session ended because another node should be used, which is not a
// failure of the hub.
func isRedirect(err error) bool {
	reason := wire.ReasonOf(err)
	return reason == wire.ReasonHubDraining || reason == wire.ReasonLeaderMoved || errors.Is(err, errLeaderMoved)
}

// planReconnect records the leader that err names, if any, and returns how long to wait before the
// next session.
func (l *Loop) planReconnect(err error, wait time.Duration) time.Duration {
	var e *wire.Error
	if errors.As(err, &e) {
		wait = max(wait, min(e.RetryAfter, retryAfterMax))
		l.nodes.Leader = cmp.Or(e.Leader, l.nodes.Leader)
	}
	if errors.Is(err, errLeaderMoved) || l.nodes.Leader != "" {
		wait = min(wait, redirectDelayMax)
	}
	return wait
}

// Delays between attempts.
const (
	retryAfterMax       = time.Minute            // longest delay that a hub may request
	redirectDelayMax    = 500 * time.Millisecond // longest delay before dialing a named leader
	refusedPactInterval = time.Second            // between retries of refused pacts
	noPactInterval      = 10 * time.Second       // between the handshakes of an agent without pacts
	allRefusedTimeout   = time.Minute            // until another node is tried, if this one refuses all pacts
)

// Reasons for starting a new session.
var (
	errLeaderMoved   = errors.New("another node is the leader")
	errAllRefused    = errors.New("none of this agent's pacts can run")
	errPactsChanged  = errors.New("other pacts can run now")
	errRestart       = errors.New("the hub's feed or the pacts changed")
	errFeedTimeout   = errors.New("timed out waiting for the hub's feed")
	errResultTimeout = errors.New("timed out waiting for the hub to answer a batch")
)

// localError is a failure of this agent rather than the hub, so reconnecting does not help.
type localError struct{ error }

func (e *localError) Unwrap() error { return e.error }

func asLocalError(err error) error {
	if err == nil {
		return nil
	}
	return &localError{err}
}

// session connects to one node and runs until an error occurs.
func (l *Loop) session(ctx context.Context) error {
	address := l.nodes.Next(l.config.Addresses)
	l.established = false
	conn, err := l.config.Dial(address)
	if err != nil {
		return fmt.Errorf("dial %s: %w", address, err)
	}
	defer conn.Close() // the error is irrelevant
	client := wire.NewClient(conn)
	response, err := l.handshake(ctx, client, address)
	if err != nil {
		return err
	}
	pacts := runnablePacts(&response)
	if len(pacts) == 0 {
		return l.idle(ctx, client, response.Hub)
	}
	l.established = true
	l.client.Store(client)
	defer l.client.Store(nil)
	group, gctx := errgroup.WithContext(ctx)
	if len(pacts) < len(response.Pacts) {
		group.Go(func() error { return l.watchRefusedPacts(gctx, client, pacts) })
	}
	group.Go(func() error { return l.awaitTask(gctx) })
	group.Go(func() error { return l.publish(gctx, client, response.Epoch, pacts) })
	for _, p := range pacts {
		group.Go(func() error {
			if err := l.reseed(gctx, client, response.Epoch, p); err != nil {
				return err
			}
			return l.followFeed(gctx, client, p)
		})
	}
	return group.Wait()
}

func (l *Loop) recordContact() { l.lastContactUnix.Store(l.config.Now().Unix()) }

// clockAhead returns how far a time that the hub has just sent is ahead of the local clock.
func (l *Loop) clockAhead(hubMillis int64) time.Duration {
	if hubMillis == 0 {
		return 0
	}
	return time.UnixMilli(hubMillis).Sub(l.config.Now())
}

// updateStatus changes the status. The goroutines of a session call it concurrently.
func (l *Loop) updateStatus(change func(*Status)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.Status()
	change(&s)
	l.status.Store(&s)
}
