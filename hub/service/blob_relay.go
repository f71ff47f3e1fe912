package service

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	// maxQueuedRequests limits the requests that have not been sent to their source yet.
	maxQueuedRequests = 64
	// idleTimeout is how long one side of a transfer waits for the other. After that, a stalled
	// receiver blocks only its own call.
	idleTimeout = 30 * time.Second
	// reauthorizeInterval is how often a running transfer checks that the receiver may still
	// read the entry. Its membership is checked for every chunk.
	reauthorizeInterval = 5 * time.Second
	// heartbeatInterval is how often a source is sent an empty request. Each time, the relay also
	// checks that this node is still the leader.
	heartbeatInterval = 10 * time.Second
)

// BlobState is the part of the state machine that authorizes requests.
type BlobState interface {
	state.PactReader
	Get(key crdt.Key) (*state.StoredRegister, error)
}

// BlobConfig configures a Relay. All fields are required.
type BlobConfig struct {
	State BlobState
	// CheckLeader returns nil on the leader and a redirect on other nodes. Only the leader relays,
	// because both agents must connect to the same node.
	CheckLeader func() *wire.Error
	// BytesPerSecond limits the total download rate of the agents of one site.
	BytesPerSecond int
	// OnChunk is called with the size of each relayed chunk.
	OnChunk func(bytes int)
}

// BlobRelay relays the attachments of one node. It is safe for concurrent use.
type BlobRelay struct {
	cfg      BlobConfig
	limiters siteLimiters // only for sites that are members of a pact

	mu        sync.Mutex
	lastID    uint64
	sources   map[identity.Agent]source
	transfers map[uint64]*transfer
}

// source is an open WatchRequests call.
type source chan wire.BlobRequest // closed when a newer call of the same agent replaces this one

// transfer connects a Put call to a Get call.
type transfer struct {
	from         identity.Agent
	fromAuthor   bool // from wrote the entry, as opposed to being another agent of the same site
	chunks       chan []byte
	ended        chan error    // the sender's result; nil if everything was sent
	receiverDone chan struct{} // closed when the Get call returns
}

// NewBlobRelay returns a relay without connections.
func NewBlobRelay(cfg BlobConfig) *BlobRelay {
	return &BlobRelay{
		cfg: cfg, sources: map[identity.Agent]source{}, transfers: map[uint64]*transfer{},
		limiters: siteLimiters{perSecond: cfg.BytesPerSecond, burst: max(cfg.BytesPerSecond, wire.MaxChunkBytes)},
	}
}

// WatchRequests sends an agent the requests for its attachments. A newer call by the same agent
// ends this one, whose connection may be half open.
func (r *BlobRelay) WatchRequests(ctx context.Context, agent identity.Agent, send func(wire.BlobRequest) error) error {
	if err := r.cfg.CheckLeader(); err != nil {
		return err
	}
	s := make(source, maxQueuedRequests)
	r.addSource(agent, s)
	defer r.removeSource(agent, s)
	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()
	if err := send(wire.BlobRequest{}); err != nil { // confirms that the source is registered
		return err
	}
	for {
		var request wire.BlobRequest
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case next, open := <-s:
			if !open {
				return wire.Errorf(wire.ReasonAuthorSuperseded, "agent %s has opened a newer call for attachment requests", agent)
			}
			request = next
		case <-heartbeat.C:
			if err := r.cfg.CheckLeader(); err != nil {
				return err
			}
		}
		if err := send(request); err != nil {
			return err
		}
	}
}

// addSource registers s, and moves the queued requests of an older call to it.
func (r *BlobRelay) addSource(agent identity.Agent, s source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if older := r.sources[agent]; older != nil {
		close(older) // safe: the only sender, request, also holds r.mu
		for req := range older {
			s <- req // cannot block: the capacities are equal
		}
	}
	r.sources[agent] = s
}

func (r *BlobRelay) removeSource(agent identity.Agent, s source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sources[agent] == s {
		delete(r.sources, agent)
	}
}

// Get streams a blob from its source to the calling agent, starting at byte offset from.
func (r *BlobRelay) Get(ctx context.Context, agent identity.Agent, blob wire.BlobRef, from int64, send func([]byte) error) error {
	if err := r.cfg.CheckLeader(); err != nil {
		return err
	}
	author, err := r.authorize(agent, blob)
	if err != nil {
		return err
	}
	id, t, err := r.request(agent, author, wire.BlobRequest{Blob: blob, From: from, Site: agent.Site})
	if err != nil {
		return err
	}
	defer r.removeTransfer(id, t)
	limiter, authorizedAt := r.limiters.get(agent.Site), time.Now()
	timeout := time.NewTimer(idleTimeout)
	defer timeout.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeout.C:
			return wire.Errorf(wire.ReasonBlobInterrupted, "the source sent nothing for %s", idleTimeout)
		case err := <-t.ended:
			return err
		case chunk := <-t.chunks:
			if _, err := memberPact(r.cfg.State, agent, blob.Pact); err != nil {
				return err
			}
			if time.Since(authorizedAt) > reauthorizeInterval {
				if _, err := r.authorize(agent, blob); err != nil {
					return err
				}
				authorizedAt = time.Now()
			}
			if err := limiter.WaitN(ctx, len(chunk)); err != nil {
				return err
			}
			if err := send(chunk); err != nil {
				return err
			}
			r.cfg.OnChunk(len(chunk))
			timeout.Reset(idleTimeout)
		}
	}
}

// authorize checks that the caller may read a blob, and returns the author to ask for it.
func (r *BlobRelay) authorize(agent identity.Agent, blob wire.BlobRef) (crdt.Author, error) {
	unknown := func(detail string) (crdt.Author, error) {
		return crdt.Author{}, wire.Errorf(wire.ReasonBlobUnknown, "record %s of pact %s: %s", blob.Record, blob.Pact, detail)
	}
	info, refused := memberPact(r.cfg.State, agent, blob.Pact)
	if refused != nil {
		return crdt.Author{}, refused
	}
	if blob.Field != "" {
		return r.authorizeValue(info.Pact, blob)
	}
	if !info.Pact.HasAttachments(blob.Type) {
		return unknown("its type is not an attachment collection")
	}
	key := crdt.Key{Pact: blob.Pact, Type: blob.Type, Record: blob.Record, Field: pact.FieldEntry}
	entry, err := r.cfg.State.Get(key)
	if err != nil {
		return crdt.Author{}, err
	}
	lifecycle, err := r.cfg.State.Get(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return crdt.Author{}, err
	}
	if entry == nil || lifecycle == nil {
		return unknown("the entry does not exist")
	}
	if l, err := crdt.DecodeLifecycle(lifecycle.Register.Op.Value); err != nil || l.Deleted {
		return unknown("the entry is deleted")
	}
	author := entry.Register.Op.Author
	if !info.Pact.IsMember(author.Site) {
		return author, wire.Errorf(wire.ReasonBlobGone, "site %s, which has the attachment, is no longer a member of pact %s", author.Site, blob.Pact)
	}
	return author, nil
}

// authorizeValue is authorize for a large value, which any member may have.
func (r *BlobRelay) authorizeValue(p *pact.Pact, blob wire.BlobRef) (crdt.Author, error) {
	key := crdt.Key{Pact: blob.Pact, Type: blob.Type, Record: blob.Record, Field: blob.Field}
	field, known := p.FieldForKey(key)
	if !known || field.Type.IsCollection() || !p.IsMember(blob.Source) {
		return crdt.Author{}, wire.Errorf(wire.ReasonBlobUnknown, "pact %s has no field %s that site %s could serve", blob.Pact, blob.Field, blob.Source)
	}
	stored, err := r.cfg.State.Get(key)
	switch {
	case err != nil:
		return crdt.Author{}, err
	case stored == nil:
		return crdt.Author{}, wire.Errorf(wire.ReasonBlobUnknown, "record %s of pact %s has no value for field %s", blob.Record, blob.Pact, blob.Field)
	case stored.Register.Op.Author.Site == blob.Source:
		return stored.Register.Op.Author, nil
	}
	return crdt.Author{Site: blob.Source}, nil
}

// request queues a request for the agent that wrote the entry, or else for another agent of its
// site.
func (r *BlobRelay) request(agent identity.Agent, author crdt.Author, req wire.BlobRequest) (uint64, *transfer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	writer := identity.Agent{Site: author.Site, Name: author.Agent}
	from, s := writer, r.sources[writer]
	usable := func(source identity.Agent) bool {
		_, err := memberPact(r.cfg.State, source, req.Blob.Pact)
		return err == nil && source != agent
	}
	if s == nil || !usable(from) {
		s = nil
		for other, connected := range r.sources {
			if other.Site == author.Site && usable(other) {
				from, s = other, connected
			}
		}
	}
	if s == nil {
		return 0, nil, wire.Errorf(wire.ReasonBlobUnavailable, "no agent of site %s is connected for attachments and large values", author.Site)
	}
	r.lastID++
	req.ID = r.lastID
	select {
	case s <- req:
	default:
		return 0, nil, wire.Errorf(wire.ReasonHubBusy, "%d attachment requests are already queued for agent %s", maxQueuedRequests, from)
	}
	t := &transfer{from: from, fromAuthor: from == writer, chunks: make(chan []byte), ended: make(chan error, 1), receiverDone: make(chan struct{})}
	r.transfers[req.ID] = t
	return req.ID, t, nil
}

func (r *BlobRelay) removeTransfer(id uint64, t *transfer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.transfers, id)
	close(t.receiverDone)
}

// Put relays a source's response to a request. It returns nil once it has passed the whole response
// to the Get call, which does not imply delivery. recv may still be blocked when Put returns.
func (r *BlobRelay) Put(ctx context.Context, agent identity.Agent, request uint64, recv func() ([]byte, error)) error {
	t := r.takeTransfer(agent, request)
	if t == nil {
		return wire.Errorf(wire.ReasonBlobUnknown, "no receiver is waiting for request %d to agent %s", request, agent)
	}
	type part struct {
		chunk []byte
		err   error
	}
	received := make(chan part, 1)
	receive := func() { // unblocked when the stream ends after Put returns
		chunk, err := recv()
		received <- part{chunk, err}
	}
	go receive()
	timeout := time.NewTimer(idleTimeout)
	defer timeout.Stop()
	var chunk []byte
	var to chan<- []byte // nil while there is no chunk to pass on
	for {
		select {
		case p := <-received:
			if p.err != nil {
				t.finish(p.err)
				return nil
			}
			chunk, to = p.chunk, t.chunks
			timeout.Reset(idleTimeout)
		case to <- chunk:
			chunk, to = nil, nil
			timeout.Reset(idleTimeout)
			go receive() // keeps only one chunk in memory
		case <-timeout.C:
			err := wire.Errorf(wire.ReasonBlobInterrupted, "the transfer stalled for %s", idleTimeout)
			t.finish(err)
			return err
		case <-t.receiverDone:
			return wire.Errorf(wire.ReasonBlobInterrupted, "the receiver disconnected")
		case <-ctx.Done():
			t.finish(context.Cause(ctx))
			return context.Cause(ctx)
		}
	}
}

// takeTransfer removes and returns the transfer for a request to this agent, or returns nil.
func (r *BlobRelay) takeTransfer(agent identity.Agent, request uint64) *transfer {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.transfers[request]
	if t == nil || t.from != agent {
		return nil
	}
	delete(r.transfers, request)
	return t
}

// finish reports the sender's result to the receiver. Only blob errors are passed on, so that an
// agent cannot impersonate the hub. If an agent other than the author does not know the blob, the
// error is temporary: that agent may simply not be connected to the right system.
func (t *transfer) finish(err error) {
	reason := wire.ReasonOf(err)
	switch {
	case errors.Is(err, io.EOF):
		err = nil
	case !reason.Known() || !strings.HasPrefix(string(reason), "blob."):
		err = wire.Errorf(wire.ReasonBlobInterrupted, "the source aborted the transfer")
	case reason == wire.ReasonBlobUnknown && !t.fromAuthor:
		err = wire.Errorf(wire.ReasonBlobUnavailable, "the agent that wrote the entry is not connected, and agent %s does not have it", t.from)
	}
	t.ended <- err // cannot block: each transfer finishes once
}
