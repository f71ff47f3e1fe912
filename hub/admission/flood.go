package admission

import (
	"math"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
)

const (
	// floodBytes is the lowest load that can count as a flood: about 400 small ops per second, and
	// no more than one batch with the maximum number of ops.
	floodBytes = 192 << 10
	// floodRatio is the factor by which a flooding pact's load exceeds that of another pact.
	floodRatio = 8
	// activeWindow is how long a pact counts as active after its last batch.
	activeWindow = time.Minute
)

// load is a sum of wire.OpBytes that decays exponentially with a time constant of one second. For a
// steady sender it equals bytes per second.
type load struct {
	bytes float64 // as of at
	at    time.Time
}

func (d load) plus(now time.Time, bytes int) load {
	return load{d.bytes*math.Exp(-max(0, now.Sub(d.at).Seconds())) + float64(bytes), now}
}

// floodDetector tracks the load of each pact and member that had a batch admitted. It is safe for
// concurrent use.
type floodDetector struct {
	mu      sync.Mutex
	pacts   map[crdt.Pact]load
	members map[quotaKey]load
}

func newFloodDetector() *floodDetector {
	return &floodDetector{pacts: map[crdt.Pact]load{}, members: map[quotaKey]load{}}
}

// observe counts a batch and reports whether it is part of a flood: the sender's load is high, and
// its pact's load far exceeds the last observed load of another active pact.
func (d *floodDetector) observe(now time.Time, key quotaKey, bytes int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	member, pact := d.members[key].plus(now, bytes), d.pacts[key.pact].plus(now, bytes)
	d.members[key], d.pacts[key.pact] = member, pact
	if member.bytes < floodBytes {
		return false
	}
	for name, other := range d.pacts {
		if now.Sub(other.at) > activeWindow {
			delete(d.pacts, name)
		} else if pact.bytes > floodRatio*other.bytes {
			return true
		}
	}
	return false
}
