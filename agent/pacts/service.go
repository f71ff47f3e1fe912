// Package pacts keeps an agent's pacts. A [Service] stores the ledger of each pact (package ledger) as
// a file, syncs it with the hub, creates and grants keys, builds the keyring, and serves the admin
// API's PactService.
//
// The service trusts only signatures. It uses a ledger only if that lists this agent's key, never
// drops a version that it has stored, and signs nothing without an operator's command, except the
// authentic reply to one of its own invitations, and such an invitation again after the operator has changed its terms.
//
// Every change of a pact goes through Service.update, which derives the consequences (replica.go),
// writes the file, and only then publishes the result. A separate goroutine uploads whatever the hub
// lacks (sync.go), so the same code covers a new key, an unreachable hub and a restored one. An agent
// may use several hubs (home.go).
//
// Within agent, it may import admin/..., binding/..., driver/uplink, health/..., keys/... and service/....
package pacts

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Config configures a [Service]. Dir and Identity are required, and Hub unless the service is only
// read.
type Config struct {
	// Dir is the agent's data directory. The files are in its subdirectory "pacts".
	Dir      string
	Identity *ledger.Identity
	// Former are the keys that Identity has replaced. They hand over the pacts that have no other member.
	Former []*ledger.Identity
	// AtRest encrypts the files. It may be nil.
	AtRest *credentials.FileKey
	// Hub is the agent's first hub. [Service.Follow] adds the others.
	Hub Hub
	// OwnHub lets an invitation also admit its site to the first hub. It may be nil.
	OwnHub OwnHub
	// JoinHub joins the hub of a code's token unless the agent has done so before, and returns the hub's name. It
	// may be nil.
	JoinHub func(context.Context, agenttoken.Token) (string, error)
	// Template returns the template of the agent's system in a pact, for its invitations. It may be nil.
	Template func(crdt.Pact) string
	// CheckInvitation returns an error if a pact must not get a further member. It may be nil.
	CheckInvitation func(crdt.Pact) error
	// EraseData deletes the agent's local data of a pact that is no longer active.
	EraseData func(context.Context, crdt.Pact) error
	// FindMisfits returns the systems whose binding files do not fit the terms. Nil means none.
	FindMisfits func(terms *pact.Pact) ([]*adminv1.BindingMisfit, error)
	// Log discards if it is nil, and Now defaults to time.Now.
	Log *slog.Logger
	Now func() time.Time
}

// Service manages the pacts of one agent. It is safe for concurrent use, and implements
// run.PactSource and adminv1.PactServiceHandler.
type Service struct {
	config  Config
	self    ledger.PublicKey
	audit   *audit.Log
	opened  codeFile
	changed chan struct{} // see Changed
	counts  atomic.Value  // the last result of Count

	mu        sync.Mutex // never held during a call to the hub
	replicas  map[crdt.Pact]*replica
	drafts    []*pact.Pact // see SetDrafts
	keyring   *keyring.Keyring
	links     map[string]*link // by name; see linkLocked
	following bool             // Follow has been called, so a link without a client is not in the agent's file
	updated   chan struct{}    // closed and replaced after each update
}

// Open reads the stored pacts. It writes nothing, so it may be called while another process runs the
// agent. A damaged file is not an error: it becomes a notice, and Run fetches the ledger again.
func Open(c Config) (*Service, error) {
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	if c.Now == nil {
		c.Now = time.Now
	}
	s := &Service{
		config: c, self: c.Identity.Public(), audit: audit.New(c.Dir, c.Log, c.Now),
		opened:  codeFile{filepath.Join(c.Dir, openedFile), c.AtRest},
		changed: make(chan struct{}, 1), updated: make(chan struct{}), links: map[string]*link{},
	}
	s.linkLocked("").client = c.Hub
	var err error
	if s.replicas, err = readReplicas(c.Dir, c.AtRest, c.Identity, c.Now().UnixMilli()); err != nil {
		return nil, err
	}
	for _, r := range s.replicas {
		r.derive()
	}
	s.buildKeyring()
	return s, nil
}

// ReadActive returns the pacts that the agent with the given data directory and keys would run,
// sorted by name. It writes nothing. A damaged file is an error.
func ReadActive(dir string, id *ledger.Identity, atRest *credentials.FileKey) ([]*pact.Pact, error) {
	s, err := Open(Config{Dir: dir, Identity: id, AtRest: atRest})
	if err != nil {
		return nil, err
	}
	for _, r := range s.all() {
		if r.damage != nil {
			return nil, r.damage
		}
	}
	active, _ := s.Active()
	return active, nil
}

// ReadHubs returns the name of the hub of each active pact that is not on the first hub. It writes
// nothing.
func ReadHubs(dir string, id *ledger.Identity, atRest *credentials.FileKey) (map[crdt.Pact]string, error) {
	s, err := Open(Config{Dir: dir, Identity: id, AtRest: atRest})
	if err != nil {
		return nil, err
	}
	return s.keyring.Hubs(), nil
}

// Active returns the active version of each pact that may sync, sorted by name, and a keyring that
// has exactly those pacts.
func (s *Service) Active() ([]*pact.Pact, *keyring.Keyring) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var active []*pact.Pact
	for _, keys := range s.activeKeys() {
		active = append(active, keys.Terms)
	}
	return active, s.keyring
}

// Changed returns the channel that receives a value after the result of Active has changed.
func (s *Service) Changed() <-chan struct{} { return s.changed }

// Synced returns a channel that is closed once the hub with the given name has sent its views and
// revocations, and Active has the keys that follow from them. The first hub has the name "".
func (s *Service) Synced(hub string) <-chan struct{} { return s.link(hub).synced }

// IsOver reports whether a pact has ended, or this agent has left it or was removed.
func (s *Service) IsOver(name crdt.Pact) bool {
	r := s.replica(name)
	return r.isOver() || r.state == adminv1.PactState_PACT_STATE_LEFT
}

// Ended returns the ID of each pact that was active, and for which IsOver is true.
func (s *Service) Ended() map[crdt.Pact][32]byte {
	ids := map[crdt.Pact][32]byte{}
	for _, r := range s.all() {
		if len(r.chain.Versions) > 0 && s.IsOver(r.name) {
			ids[r.name] = r.chain.Versions[0].Hash
		}
	}
	return ids
}

// Problems reports the notices of all pacts and their waits for partners, for the agent's list of problems.
func (s *Service) Problems() (all []*adminv1.Problem) {
	for _, r := range s.all() {
		for _, n := range slices.Concat(r.notices, []notice(waitsOf(r))) {
			all = append(all, n.problem(r.name))
		}
	}
	return all
}

// Notices returns a line for each notice that is not blocking.
func (s *Service) Notices() (lines []string) {
	for _, r := range s.all() {
		for _, n := range r.notices {
			if p := n.problem(r.name); !p.Blocking {
				lines = append(lines, p.Code+": "+p.Message)
			}
		}
	}
	return lines
}

// Count counts the pacts by state, and the proposals that need this site's answer. It does
// not wait while a pact's file is being written, but returns the previous result then.
func (s *Service) Count() (n metrics.PactCounts) {
	if !s.mu.TryLock() {
		n, _ = s.counts.Load().(metrics.PactCounts)
		return n
	}
	defer s.mu.Unlock()
	defer func() { s.counts.Store(n) }()
	for _, r := range s.replicas {
		switch r.state {
		case adminv1.PactState_PACT_STATE_UNSPECIFIED:
		case adminv1.PactState_PACT_STATE_ACTIVE:
			n.Active++
		case adminv1.PactState_PACT_STATE_ENDED, adminv1.PactState_PACT_STATE_LEFT, adminv1.PactState_PACT_STATE_REMOVED, adminv1.PactState_PACT_STATE_ERASED:
			n.Ended++
		default:
			n.Pending++
		}
		for _, one := range r.notices {
			if one.Code == codeProposal {
				n.Proposals++
			}
		}
	}
	return n
}

// Handle registers the PactService on the mux of the admin socket.
func (s *Service) Handle(mux *http.ServeMux) {
	mux.Handle(adminv1.NewPactServiceHandler(s, adminrpc.HandlerOptions(), connect.WithInterceptors(connect.UnaryInterceptorFunc(checkLimits))))
}

// checkLimits refuses a request whose reason is too long for the audit log.
func checkLimits(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		if err := service.CheckLimits(req.Any().(proto.Message)); err != nil {
			return nil, err
		}
		return next(ctx, req)
	}
}

// activeKeys returns the keys of the pacts that may sync, sorted by name. s.mu must be held.
func (s *Service) activeKeys() (all []keyring.Pact) {
	for _, name := range lists.SortedKeys(s.replicas) {
		if keys := s.replicas[name].keys; keys != nil {
			all = append(all, *keys)
		}
	}
	return all
}

func (s *Service) buildKeyring() { s.keyring = keyring.New(s.activeKeys()...) }

// all returns the current replicas, sorted by name. They must not be modified.
func (s *Service) all() []*replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.replicas), func(a, b *replica) int { return cmp.Compare(a.name, b.name) })
}

// replica returns the current replica of a pact, which is empty if the pact is unknown. It must not
// be modified.
func (s *Service) replica(name crdt.Pact) *replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replicaLocked(name)
}

func (s *Service) replicaLocked(name crdt.Pact) *replica {
	if r := s.replicas[name]; r != nil {
		return r
	}
	return newReplica(name, s.config.Identity)
}

// update applies an operator's change to a pact. After an error, the pact is unchanged.
func (s *Service) update(name crdt.Pact, change func(*replica) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.replicaLocked(name).clone(s.config.Now())
	if err := change(r); err != nil {
		return err
	}
	s.reconcile(r)
	if err := s.save(r); err != nil {
		return adminrpc.Errorf(adminrpc.Internal, codeFileWrite, "sync %s is unchanged: %v", name, err).WithHint("check the disk and try again")
	}
	s.publish(r)
	return nil
}

// observe records a fact about a pact. Unlike a change, a fact holds even if the file cannot be
// written. The pact is then suspended, because its stored keys may be outdated.
func (s *Service) observe(name crdt.Pact, fact func(*replica)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.replicaLocked(name).clone(s.config.Now())
	fact(r)
	s.reconcile(r)
	if err := s.save(r); err != nil {
		if r.saveErr == nil {
			s.config.Log.Error("cannot store a pact; it does not sync until that succeeds. Check the disk", "code", codeFileWrite, "pact", name, "error", err)
		}
		r.saveErr = err
	}
	s.publish(r)
}

// save writes the file of r if it has changed, and then the audit events of that change.
func (s *Service) save(r *replica) error {
	content, err := r.encode()
	if err != nil {
		return err
	}
	if !bytes.Equal(content, r.stored) || r.saveErr != nil {
		if err := writeFile(s.config.Dir, s.config.AtRest, r.name, content, r.damage != nil); err != nil {
			return err
		}
		retry.Wake(s.linkLocked(r.Hub).wake)
	}
	r.stored, r.saveErr, r.damage = content, nil, nil
	for _, e := range r.unlogged {
		if e.alarm != "" {
			s.config.Log.Error("a pact needs attention", "pact", r.name, "alarm", e.alarm)
		}
		s.audit.Record(e.by, e.action, e.reason, append([]any{"pact", r.name}, e.details...)...)
	}
	r.unlogged = nil
	return nil
}

func (s *Service) publish(r *replica) {
	previous := s.replicaLocked(r.name).keys
	r.derive()
	if s.replicas[r.name] = r; r.isEmpty() && len(r.view.Entries()) == 0 {
		delete(s.replicas, r.name)
	}
	if r.keys != previous {
		s.buildKeyring()
		retry.Wake(s.changed)
	}
	s.broadcast()
}

func (s *Service) broadcast() {
	close(s.updated)
	s.updated = make(chan struct{})
}

// await returns true once done does, and false if ctx ends first. done is called without s.mu.
func (s *Service) await(ctx context.Context, done func() bool) bool {
	for {
		s.mu.Lock()
		updated := s.updated
		s.mu.Unlock()
		if done() {
			return true
		}
		select {
		case <-updated:
		case <-ctx.Done():
			return false
		}
	}
}
