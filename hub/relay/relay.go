// Package relay hands attachments through from the agent that has one to the
// agent that asks for it. It keeps nothing: a content is in this node's memory a
// chunk at a time, goes no faster than its receiver takes it, and what breaks off is
// asked for again by its receiver, from the place that it has reached.
package relay

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	// waitingMax bounds the wants that an agent was not told of yet.
	waitingMax = 64
	// beginMax is how long an agent may take to begin with an answer, and a
	// receiver or sender may let the other one wait. A receiver that reads nothing
	// then holds its own call only.
	beginMax = 30 * time.Second
	// allowedFor is how long a receiver that was allowed a content goes on receiving
	// before that is asked again: its site may have left the pact.
	allowedFor = 5 * time.Second
	// lifeEvery is how often an agent without wants is sent a sign of life, which
	// also finds out whether this node still leads.
	lifeEvery = 10 * time.Second
)

// State is what tells whether a content may be asked for.
type State interface {
	Pact(name crdt.Pact) (state.PactInfo, error)
	Get(key crdt.Key) (*state.StoredRegister, error)
}

// Config of a Relay. All fields are needed.
type Config struct {
	State State
	// CheckLeader says who leads, nil while this node does: only there do all agents
	// meet.
	CheckLeader func() *wire.Error
	// BytesPerSecond bounds what the agents of one site receive, all together.
	BytesPerSecond int
	// OnChunk is told the size of each chunk that was handed on.
	OnChunk func(bytes int)
}

// Relay of one node. Safe for concurrent use.
type Relay struct {
	cfg Config

	mu        sync.Mutex
	last      uint64 // id of a want
	sources   map[identity.Agent]*source
	transfers map[uint64]*transfer
	paces     map[crdt.Site]*rate.Limiter // at most one for each site of a pact
}

// source is an agent that listens for wants.
type source struct {
	wants chan wire.BlobRequest // closed when a newer call of the agent takes over
}

// transfer is one content on its way.
type transfer struct {
	from   identity.Agent
	wrote  bool // from wrote the entry, and is not another agent of its site
	chunks chan []byte
	ended  chan error    // what the sender ended with; nil: all was sent
	left   chan struct{} // closed when the receiver's call has ended
}

// New returns a relay without connections.
func New(c Config) *Relay {
	return &Relay{cfg: c, sources: map[identity.Agent]*source{}, transfers: map[uint64]*transfer{}, paces: map[crdt.Site]*rate.Limiter{}}
}

// WatchRequests sends what is asked of an agent. The newest call of an agent gets all of
// it and ends older ones, which may be half open.
func (r *Relay) WatchRequests(ctx context.Context, who identity.Agent, send func(wire.BlobRequest) error) error {
	if err := r.cfg.CheckLeader(); err != nil {
		return err
	}
	s := &source{make(chan wire.BlobRequest, waitingMax)}
	r.enter(who, s)
	defer r.leave(who, s)
	alive := time.NewTicker(lifeEvery)
	defer alive.Stop()
	if err := send(wire.BlobRequest{}); err != nil { // it is heard from now on
		return err
	}
	for {
		var want wire.BlobRequest
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case next, newest := <-s.wants:
			if !newest {
				return wire.Errorf(wire.ReasonAuthorSuperseded, "a newer call of agent %s listens for attachments", who)
			}
			want = next
		case <-alive.C:
			if err := r.cfg.CheckLeader(); err != nil {
				return err
			}
		}
		if err := send(want); err != nil {
			return err
		}
	}
}

// enter lets s take the place of an older call, with what that was not told of yet.
func (r *Relay) enter(who identity.Agent, s *source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if older := r.sources[who]; older != nil {
		close(older.wants) // ask, which writes to it, has the lock too
		for w := range older.wants {
			s.wants <- w // has room for all of them
		}
	}
	r.sources[who] = s
}

func (r *Relay) leave(who identity.Agent, s *source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sources[who] == s {
		delete(r.sources, who)
	}
}

// Get sends a content to an agent, as it comes from the one that has it.
func (r *Relay) Get(ctx context.Context, who identity.Agent, c wire.BlobRef, from int64, send func([]byte) error) error {
	if err := r.cfg.CheckLeader(); err != nil {
		return err
	}
	author, err := r.author(who, c)
	if err != nil {
		return err
	}
	id, t, err := r.ask(who, author, wire.BlobRequest{Blob: c, From: from, Site: who.Site})
	if err != nil {
		return err
	}
	defer r.forget(id, t)
	pace, allowed := r.pace(who.Site), time.Now()
	patience := time.NewTimer(beginMax)
	defer patience.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-patience.C:
			return wire.Errorf(wire.ReasonBlobInterrupted, "nothing came for %s", beginMax)
		case err := <-t.ended:
			return err
		case chunk := <-t.chunks:
			if time.Since(allowed) > allowedFor {
				if _, err := r.author(who, c); err != nil {
					return err
				}
				allowed = time.Now()
			}
			if err := pace.WaitN(ctx, len(chunk)); err != nil {
				return err
			}
			if err := send(chunk); err != nil {
				return err
			}
			r.cfg.OnChunk(len(chunk))
			patience.Reset(beginMax)
		}
	}
}

// author returns who wrote the live entry that names a content, if the caller may
// know. Which content it names the hub cannot read: that is for the author to say.
func (r *Relay) author(who identity.Agent, c wire.BlobRef) (crdt.Author, error) {
	unknown := func(why string) (crdt.Author, error) {
		return crdt.Author{}, wire.Errorf(wire.ReasonBlobUnknown, "record %s of pact %s: %s", c.Record, c.Pact, why)
	}
	info, err := r.cfg.State.Pact(c.Pact)
	switch {
	case err != nil:
		return crdt.Author{}, wire.Errorf(wire.ReasonPactUnknown, "pact %s", c.Pact)
	case !info.Pact.IsMember(who.Site):
		return crdt.Author{}, wire.Errorf(wire.ReasonPactNotMember, "site %s is not a member of pact %s", who.Site, c.Pact)
	case !info.Pact.HasAttachments(c.Type):
		return unknown("it is of no log of attachments")
	}
	key := crdt.Key{Pact: c.Pact, Type: c.Type, Record: c.Record, Field: pact.FieldEntry}
	entry, err := r.cfg.State.Get(key)
	if err != nil {
		return crdt.Author{}, err
	}
	life, err := r.cfg.State.Get(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return crdt.Author{}, err
	}
	if entry == nil || life == nil {
		return unknown("there is no such entry")
	}
	if l, err := crdt.DecodeLifecycle(life.Register.Op.Value); err != nil || l.Deleted {
		return unknown("the entry is deleted")
	}
	return entry.Register.Op.Author, nil
}

// ask tells an agent what is wanted of it: the one that wrote the entry, or
// another one of its site.
func (r *Relay) ask(who identity.Agent, author crdt.Author, w wire.BlobRequest) (uint64, *transfer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	writer := identity.Agent{Site: author.Site, Name: author.Agent}
	from, s := writer, r.sources[writer]
	if s == nil || from == who {
		for other, connected := range r.sources {
			if other.Site == author.Site && other != who {
				from, s = other, connected
			}
		}
	}
	if s == nil || from == who {
		return 0, nil, wire.Errorf(wire.ReasonBlobUnavailable, "no agent of site %s is connected for attachments", author.Site)
	}
	r.last++
	w.ID = r.last
	select {
	case s.wants <- w:
	default:
		return 0, nil, wire.Errorf(wire.ReasonHubBusy, "%d contents are asked of agent %s already", waitingMax, from)
	}
	t := &transfer{from: from, wrote: from == writer, chunks: make(chan []byte), ended: make(chan error, 1), left: make(chan struct{})}
	r.transfers[w.ID] = t
	return w.ID, t, nil
}

func (r *Relay) forget(id uint64, t *transfer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.transfers, id)
	close(t.left)
}

// pace is shared by all agents of a site.
func (r *Relay) pace(site crdt.Site) *rate.Limiter {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.paces[site]
	if l == nil {
		l = rate.NewLimiter(rate.Limit(r.cfg.BytesPerSecond), max(r.cfg.BytesPerSecond, wire.MaxChunkBytes))
		r.paces[site] = l
	}
	return l
}

// Put takes an agent's answer to a want of its own. nil says that all of it was
// handed to the receiver's call; whether it arrived only the receiver knows. recv may
// still be waiting when Put returns.
func (r *Relay) Put(ctx context.Context, who identity.Agent, want uint64, recv func() ([]byte, error)) error {
	t := r.claim(who, want)
	if t == nil {
		return wire.Errorf(wire.ReasonBlobUnknown, "nobody waits for want %d of agent %s", want, who)
	}
	type part struct {
		chunk []byte
		err   error
	}
	received := make(chan part, 1)
	receive := func() { // ends with the stream, which ends when this call returns
		chunk, err := recv()
		received <- part{chunk, err}
	}
	go receive()
	patience := time.NewTimer(beginMax)
	defer patience.Stop()
	var chunk []byte
	var to chan<- []byte // nil while there is no chunk to hand on
	for {
		select {
		case p := <-received:
			if p.err != nil {
				t.end(p.err)
				return nil
			}
			chunk, to = p.chunk, t.chunks
			patience.Reset(beginMax)
		case to <- chunk:
			chunk, to = nil, nil
			patience.Reset(beginMax)
			go receive() // one chunk at a time is in memory
		case <-patience.C:
			err := wire.Errorf(wire.ReasonBlobInterrupted, "nothing moved for %s", beginMax)
			t.end(err)
			return err
		case <-t.left:
			return wire.Errorf(wire.ReasonBlobInterrupted, "the receiver is gone")
		case <-ctx.Done():
			t.end(context.Cause(ctx))
			return context.Cause(ctx)
		}
	}
}

// claim returns what waits for the answer to a want, once.
func (r *Relay) claim(who identity.Agent, want uint64) *transfer {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.transfers[want]
	if t == nil || t.from != who {
		return nil
	}
	delete(r.transfers, want)
	return t
}

// end tells the receiver how the sender ended. What the sender said is passed on only
// where it is about the content: it does not speak for the hub. An agent that did not
// write the entry may lack the system that has it, which says nothing for good.
func (t *transfer) end(err error) {
	reason := wire.ReasonOf(err)
	switch {
	case errors.Is(err, io.EOF):
		err = nil
	case !reason.Known() || !strings.HasPrefix(string(reason), "blob."):
		err = wire.Errorf(wire.ReasonBlobInterrupted, "the sender broke off")
	case reason == wire.ReasonBlobUnknown && !t.wrote:
		err = wire.Errorf(wire.ReasonBlobUnavailable, "the agent that wrote the entry is not connected, and agent %s does not have it", t.from)
	}
	t.ended <- err // has room: a want is claimed once, and its answer ends once
}
