package cluster

import (
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// Rate limits for anonymous requests: a burst, then one request per interval.
const (
	addressBurst    = 10
	addressInterval = 2 * time.Second
	totalBurst      = 50
	totalInterval   = 200 * time.Millisecond

	// maxAddresses limits the tracked addresses. While that many have made recent
	// requests, new addresses are rejected.
	maxAddresses = 1024
)

// anonymousLimiter limits the requests of callers without a certificate, per address
// and in total, so that they can neither guess tokens nor overload a node. It is safe
// for concurrent use.
type anonymousLimiter struct {
	mu        sync.Mutex
	byAddress map[string]*rate.Limiter
	total     *rate.Limiter
}

func newAnonymousLimiter() *anonymousLimiter {
	return &anonymousLimiter{byAddress: map[string]*rate.Limiter{}, total: rate.NewLimiter(rate.Every(totalInterval), totalBurst)}
}

// allow counts a request from an IP address if both limits permit it.
func (l *anonymousLimiter) allow(address string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	limiter := l.byAddress[address]
	if limiter == nil {
		if len(l.byAddress) >= maxAddresses {
			maps.DeleteFunc(l.byAddress, func(_ string, other *rate.Limiter) bool { return other.TokensAt(now) >= addressBurst })
		}
		if len(l.byAddress) >= maxAddresses {
			return false
		}
		limiter = rate.NewLimiter(rate.Every(addressInterval), addressBurst)
	}
	if limiter.TokensAt(now) < 1 || !l.total.AllowN(now, 1) {
		return false
	}
	l.byAddress[address] = limiter
	return limiter.AllowN(now, 1)
}
