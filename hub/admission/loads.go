package admission

import (
	"math"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
)

const (
	// floodBytes is the load up to which no member floods: about 700 small ops a
	// second, and no more than a batch that is full of ops.
	floodBytes = 192 << 10
	// floodTimes is how many times the load of another pact a flood is.
	floodTimes = 8
	// neighbourFor is how long after its last batch a pact is expected to send again.
	neighbourFor = time.Minute
)

// load is bytes (wire.OpBytes) that fade to 1/e within a second: of who sends
// steadily, bytes a second.
type load struct {
	bytes float64 // as of at
	at    time.Time
}

func (l load) plus(now time.Time, bytes int) load {
	return load{l.bytes*math.Exp(-max(0, now.Sub(l.at).Seconds())) + float64(bytes), now}
}

// loads tells who floods. It has an entry for each pact and member that has sent
// something that was taken. Safe for concurrent use.
type loads struct {
	mu      sync.Mutex
	pacts   map[crdt.Pact]load
	members map[quotaKey]load
}

func newLoads() *loads { return &loads{pacts: map[crdt.Pact]load{}, members: map[quotaKey]load{}} }

// floods counts a batch, and reports whether its sender sends much, and its pact
// far more than a neighbour did when that sent last.
func (l *loads) floods(now time.Time, key quotaKey, bytes int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	member, pact := l.members[key].plus(now, bytes), l.pacts[key.pact].plus(now, bytes)
	l.members[key], l.pacts[key.pact] = member, pact
	if member.bytes < floodBytes {
		return false
	}
	for name, other := range l.pacts {
		if now.Sub(other.at) > neighbourFor {
			delete(l.pacts, name)
		} else if pact.bytes > floodTimes*other.bytes {
			return true
		}
	}
	return false
}
