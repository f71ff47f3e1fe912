package pacts

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	// hubTimeout limits each wait of a command for the hub.
	hubTimeout = 10 * time.Second
	// checkInterval is the time between checks for old keys and expired invitations.
	checkInterval = time.Minute
)

// Run syncs the pacts of the first hub until ctx ends, and then closes Config.Hub and returns nil. It logs
// failures and retries. Only one process may run the service of a data directory.
func (s *Service) Run(ctx context.Context) error {
	s.link("").serve(ctx, s.config.Hub)
	return nil
}

// Follow is like Run for all further hubs, by name. Calls must not overlap; each replaces the hubs of the
// previous one.
func (s *Service) Follow(ctx context.Context, hubs map[string]Hub) {
	var group sync.WaitGroup
	s.mu.Lock()
	for name, l := range s.links {
		if name != "" && hubs[name] == nil {
			l.client, l.id, l.views = nil, "", nil
		}
	}
	for name, client := range hubs {
		l := s.linkLocked(name)
		l.client = client
		group.Go(func() { l.serve(ctx, client) })
	}
	s.following = true
	s.mu.Unlock()
	for _, r := range s.all() {
		if r.Hub != "" && hubs[r.Hub] == nil { // its hub may have another name now
			s.observe(r.name, func(*replica) {})
		}
	}
	group.Wait()
}

func (l *link) serve(ctx context.Context, client Hub) {
	defer client.Close()
	var group sync.WaitGroup
	group.Go(func() { l.watch(ctx, client) })
	l.maintain(ctx)
	group.Wait()
}

func newBackoff() *retry.Backoff {
	return &retry.Backoff{Min: 100 * time.Millisecond, Max: 3 * time.Second}
}

// watch receives a hub's views.
func (l *link) watch(ctx context.Context, client Hub) {
	s := l.service
	backoff := newBackoff()
	for {
		first := true
		err := client.Watch(ctx, func(u wire.LedgerUpdate) {
			l.receive(u, first)
			first = false
			backoff.Reset()
		})
		if ctx.Err() != nil {
			return
		}
		s.mu.Lock()
		if l.watchErr == nil {
			s.config.Log.Info("cannot follow the pacts at the hub; this is retried", "hub", hubLabel(l.name), "error", err)
		}
		l.watchErr, l.cutOff = err, l.cutOff || wire.ReasonOf(err) == wire.ReasonAgentRevoked
		s.mu.Unlock()
		if !retry.Sleep(ctx, backoff.Next()) {
			return
		}
	}
}

// receive applies an update from a hub. The first one of a stream has all views.
func (l *link) receive(u wire.LedgerUpdate, first bool) {
	s := l.service
	views := map[crdt.Pact]hubView{}
	for name, entries := range u.Views {
		view, invalid := applyValid(ledger.New(name), entries)
		if invalid != nil && s.replica(name).isEmpty() { // otherwise it is an alarm
			s.config.Log.Warn("the hub shows an invalid entry of a pact; it is ignored", "pact", name, "error", invalid)
		}
		views[name] = hubView{view, invalid}
	}
	s.mu.Lock()
	revocationsChanged := !slices.Equal(l.revoked, u.Revoked)
	if l.revoked = u.Revoked; first {
		l.id, l.views = u.Hub, map[crdt.Pact]hubView{}
	}
	for _, name := range u.Removed {
		delete(l.views, name)
	}
	maps.Copy(l.views, views)
	s.mu.Unlock()
	for _, r := range s.all() {
		switch _, shown := u.Views[r.name]; {
		case shown:
		case first || slices.Contains(u.Removed, r.name):
			s.observe(r.name, l.show)
		case revocationsChanged:
			s.observe(r.name, func(*replica) {})
		}
	}
	for name := range views {
		s.observe(name, l.show)
	}
	s.mu.Lock()
	if l.watchErr, l.cutOff = nil, false; !l.isSynced() {
		close(l.synced)
	}
	s.broadcast()
	s.mu.Unlock()
	if first || len(u.Views)+len(u.Removed) > 0 {
		retry.Wake(l.wake)
	}
}

// awaitViews waits until a hub has sent its views once.
func (l *link) awaitViews(ctx context.Context) error {
	s := l.service
	ctx, cancel := context.WithTimeout(ctx, hubTimeout)
	defer cancel()
	var cause error
	if s.await(ctx, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		cause = l.watchErr
		return l.isSynced()
	}) {
		return nil
	}
	if isRefusal(cause) {
		return refusal(cause)
	}
	return refusal(wire.Errorf(wire.ReasonHubUnreachable, "the hub has not sent its syncs yet: %v", cmp.Or(cause, ctx.Err())))
}

// maintain uploads what a hub lacks, and makes the changes of its pacts that are due with time.
func (l *link) maintain(ctx context.Context) {
	backoff := newBackoff()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-l.wake:
		case <-timer.C:
		}
		if l.check(ctx) {
			backoff.Reset()
			timer.Reset(checkInterval)
		} else {
			timer.Reset(backoff.Next())
		}
	}
}

// check brings every pact of a hub up to date, and returns false if something must be retried.
func (l *link) check(ctx context.Context) (ok bool) {
	s := l.service
	ok = true
	for _, r := range s.all() {
		if r.Hub != l.name || r.isEmpty() && len(r.uploads()) == 0 {
			continue
		}
		s.observe(r.name, func(*replica) {})
		if !s.upload(ctx, r.name) || s.replica(r.name).saveErr != nil {
			ok = false
		}
	}
	return ok
}

// uploads returns the entries that the hub lacks, in groups that succeed or fail separately.
func (r *replica) uploads() (groups [][]ledger.Entry) {
	if r.saveErr != nil {
		return nil // a signature must not leave before it is stored
	}
	// The hub shows a former member only a part of the chain.
	if shown := r.chain.ViewOf(r.self.Site); shown != nil && r.hasView {
		if lacking := shown.Lacking(r.view); len(lacking) > 0 {
			groups = append(groups, lacking)
		}
	}
	var single []ledger.Entry
	if r.Removal != nil && !r.Removal.isStalled(r) && !r.hubHas(r.Removal.signedVersion) {
		single = append(single, r.Removal.Entry)
	}
	if r.hasView {
		single = slices.Concat(single, r.invitationUploads(), r.replyUploads())
	}
	return slices.AppendSeq(groups, slices.Chunk(single, 1))
}

// hubHas reports whether the view has this agent's signature of a version.
func (r *replica) hubHas(signed signedVersion) bool {
	v := r.view.Proposal(signed.Hash)
	return v != nil && v.SignedBy(r.self) || hasVersion(r.view, signed.Hash)
}

// upload sends what the hub lacks of a pact, and returns whether the hub has accepted all of it. It
// may run concurrently with itself, because entries are idempotent.
func (s *Service) upload(ctx context.Context, name crdt.Pact) bool {
	r := s.replica(name)
	var first error
	for _, entries := range r.uploads() {
		err := s.submit(ctx, r.Hub, name, entries...)
		if isRefusal(err) && len(entries) > 1 { // one refused entry must not hold back this agent's keys
			err = s.submitEach(ctx, r.Hub, name, entries)
		}
		if first = cmp.Or(first, err); err != nil && !isRefusal(err) {
			break
		}
	}
	if first != nil && r.uploadErr == nil && ctx.Err() == nil {
		s.config.Log.Info("the hub has not accepted entries of a pact; this is retried", "pact", name, "error", first)
	}
	if first != nil || r.uploadErr != nil {
		s.observe(name, func(r *replica) { r.uploadErr = first })
	}
	return first == nil
}

// submitEach sends entries one by one, and returns the first error. It goes on after a refusal.
func (s *Service) submitEach(ctx context.Context, hub string, name crdt.Pact, entries []ledger.Entry) (first error) {
	for _, e := range entries {
		err := s.submit(ctx, hub, name, e)
		if err != nil && !isRefusal(err) {
			return err
		}
		first = cmp.Or(first, err)
	}
	return first
}

// submit sends entries to the hub with the given name, and records that it has them.
func (s *Service) submit(ctx context.Context, hub string, name crdt.Pact, entries ...ledger.Entry) error {
	for _, part := range wire.SplitAppend(entries) {
		ctx, cancel := context.WithTimeout(ctx, hubTimeout)
		err := s.appendAt(ctx, hub, name, part...)
		cancel()
		if err != nil {
			return err
		}
		s.observe(name, func(r *replica) { r.acknowledge(s.linkLocked(hub), part) })
	}
	return nil
}
