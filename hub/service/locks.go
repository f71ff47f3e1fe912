package service

import (
	"bytes"
	"sync"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// Locks holds the locks of all agents. The zero value is ready for use, and safe for concurrent use.
type Locks struct {
	mu    sync.Mutex
	locks map[identity.Agent]*lock
}

type lock struct {
	// term is the start of the leadership in which the holder was last seen. Other leaders may have
	// granted the lock since an earlier one.
	term            time.Time
	id              []byte
	active, standby claim
	state           []byte
}

// claim is the name of a copy and the time until which its last request counts.
type claim struct {
	name  string
	until time.Time
}

func (c claim) nameAt(now time.Time) string {
	if now.Before(c.until) {
		return c.name
	}
	return ""
}

// Lock applies a request. term is when this node became the leader. Both times must be from a
// monotonic clock. The response is valid only if the node is still the leader of that term after it has
// received the request.
func (t *Locks) Lock(agent identity.Agent, r *wire.LockRequest, term, now time.Time) *wire.LockResponse {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.locks[agent]
	if l == nil {
		if t.locks == nil {
			t.locks = map[identity.Agent]*lock{}
		}
		l = &lock{}
		t.locks[agent] = l
	}
	if term.Before(l.term) { // the request has waited here during a change of leaders
		return &wire.LockResponse{}
	}
	granted := l.isAvailable(r, term, now)
	switch own := (claim{r.Copy, now.Add(wire.LockTimeout(r))}); {
	case granted:
		l.term, l.id, l.active = term, r.Id, own
		if r.Held && len(r.State) > 0 {
			l.state = r.State
		}
		if r.Release {
			l.active = claim{}
		}
		if l.standby.name == r.Copy {
			l.standby = claim{}
		}
	case !r.Release:
		l.standby = own
	}
	resp := &wire.LockResponse{Granted: granted && !r.Release, Standby: l.standby.nameAt(now)}
	if l.term.Equal(term) {
		resp.Active = l.active.nameAt(now)
	}
	if !r.Held {
		resp.State = l.state
	}
	return resp
}

// isAvailable reports whether no copy other than the caller can be holding the lock.
func (l *lock) isAvailable(r *wire.LockRequest, term, now time.Time) bool {
	if l.term.Equal(term) {
		return bytes.Equal(l.id, r.Id) || !now.Before(l.active.until)
	}
	// A delayed release says nothing about who holds the lock now.
	return r.Held && !r.Release || now.Sub(term) >= wire.LockTimeout(r)
}
