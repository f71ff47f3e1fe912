package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// One client may fail failureBurst times for a name, and then once in each failureInterval.
	failureInterval = time.Minute
	failureBurst    = 5
	// All unknown browsers together may fail as often as this many clients.
	clientsPerName = 10
)

var (
	errWrongPassword   = errors.New("the name or the password is wrong")
	errTooManyAttempts = errors.New("there were too many attempts. Wait a minute, and try again")
)

// guesser says who tries a password.
type guesser struct {
	// name stands for the account, which need not exist.
	name string
	// client is the ID of the browser if isKnown is set, and otherwise its network.
	client string
	// isKnown means that the browser has had the account's password before.
	isKnown bool
}

// attempts limits the guessing of passwords in such a way that a stranger cannot lock others out. It is safe for
// concurrent use.
//
// Passwords are hashed one at a time, which leaves the other processors to syncing. Attempts wait for that instead of
// being refused, and clients take turns. Failures count for a name and a client together. Those of unknown browsers also
// count for the name alone, against a guesser with many addresses.
type attempts struct {
	hashing chan struct{} // has a value during an attempt

	mu     sync.Mutex
	queues map[string]*queue // by client

	// failures belongs to the attempt that holds hashing. Each entry has taken a hash to make, and is deleted when its
	// failures have expired, so invented names need little memory.
	failures map[[sha256.Size]byte]*rate.Limiter
}

// queue has the attempts of one client.
type queue struct {
	first  chan struct{} // has a value while one of them waits for hashing, or holds it
	length int
}

func newAttempts() *attempts {
	return &attempts{hashing: make(chan struct{}, 1), queues: map[string]*queue{}, failures: map[[sha256.Size]byte]*rate.Limiter{}}
}

// try calls isRight when it is the client's turn. It returns nil, errWrongPassword or errTooManyAttempts.
func (a *attempts) try(ctx context.Context, by guesser, clock func() time.Time, isRight func() bool) error {
	q, ok := a.join(by.client)
	if !ok {
		return errTooManyAttempts
	}
	defer a.leave(by.client, q)
	if !acquire(ctx, q.first) {
		return errTooManyAttempts
	}
	defer func() { <-q.first }()
	if !acquire(ctx, a.hashing) {
		return errTooManyAttempts
	}
	defer func() { <-a.hashing }()

	now := clock()
	maps.DeleteFunc(a.failures, func(_ [sha256.Size]byte, l *rate.Limiter) bool { return l.TokensAt(now) >= float64(l.Burst()) })
	limiters := []*rate.Limiter{a.limiter(by.client, by.name, 1)}
	if !by.isKnown {
		limiters = append(limiters, a.limiter("", by.name, clientsPerName))
	}
	for _, l := range limiters {
		if l.TokensAt(now) < 1 {
			return errTooManyAttempts
		}
	}
	if isRight() {
		return nil
	}
	for _, l := range limiters {
		l.AllowN(now, 1)
	}
	return errWrongPassword
}

// acquire sends to a semaphore, and reports whether that happened before ctx ended.
func acquire(ctx context.Context, semaphore chan<- struct{}) bool {
	select {
	case semaphore <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// limiter returns the limiter of a client and a name. A new one allows the failures of the given number of clients.
func (a *attempts) limiter(client, name string, clients int) *rate.Limiter {
	key := sha256.Sum256([]byte(client + " " + name))
	if a.failures[key] == nil {
		a.failures[key] = rate.NewLimiter(rate.Every(failureInterval/time.Duration(clients)), clients*failureBurst)
	}
	return a.failures[key]
}

// join adds an attempt to the client's queue, unless that is full. Behind a proxy, only this keeps the waiting attempts
// of one client from using up the connections.
func (a *attempts) join(client string) (*queue, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	q := a.queues[client]
	if q == nil {
		q = &queue{first: make(chan struct{}, 1)}
		a.queues[client] = q
	}
	if q.length == maxClientConnections {
		return nil, false
	}
	q.length++
	return q, true
}

func (a *attempts) leave(client string, q *queue) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if q.length--; q.length == 0 {
		delete(a.queues, client)
	}
}
