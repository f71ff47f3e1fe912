package webhook

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// The rate limit for the correctly signed deliveries of one connection. Beyond it, polling is
	// cheaper than reading records one by one.
	deliveriesPerSecond = 50
	deliveryBurst       = 500
	// maxPendingHints bounds the hints that wait to be stored.
	maxPendingHints = 4096
	// minPollInterval separates the polls that webhooks cause.
	minPollInterval = time.Second
	// repeatPollDelay is when a poll is repeated, because a vendor may send the
	// webhook before its listing shows the change.
	repeatPollDelay = 5 * time.Second
	// logInterval separates the log lines about one connection's rejected deliveries.
	logInterval = time.Minute
)

// endpoint is the webhook state of one connection.
type endpoint struct {
	Connection
	log           *slog.Logger
	logLimit      rate.Sometimes
	limiter       *rate.Limiter
	registrations []*registration
	hinted        chan struct{} // signals that pending is not empty
	polls         chan struct{}
	inventory     inventory
	changed       chan<- struct{} // Service.changed
	deletions     atomic.Uint64   // of the connection's webhooks
	registerMu    sync.Mutex      // systems may share a subscription

	mu            sync.Mutex
	url           string // "" while unknown
	pending       []connectors.Hint
	accepted      uint64
	rejected      map[string]uint64 // by cause
	lastAccepted  *timestamppb.Timestamp
	lastRejection *adminv1.CallFailure
}

func newEndpoint(c Connection, log *slog.Logger) *endpoint {
	e := &endpoint{
		Connection: c, log: log, logLimit: rate.Sometimes{Interval: logInterval},
		limiter: rate.NewLimiter(deliveriesPerSecond, deliveryBurst),
		hinted:  make(chan struct{}, 1), polls: make(chan struct{}, 1), rejected: map[string]uint64{},
	}
	for _, r := range rejections {
		e.rejected[r.cause] = 0
	}
	for _, system := range c.Systems {
		if c.Register && system.Registrar != nil && !system.Stopped {
			e.registrations = append(e.registrations, newRegistration(system))
		}
	}
	return e
}

// enqueue queues hints for forwardHints. It returns false if the queue is full.
func (e *endpoint) enqueue(hints []connectors.Hint) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.pending)+len(hints) > maxPendingHints {
		return false
	}
	e.pending = append(e.pending, hints...)
	retry.Wake(e.hinted)
	return true
}

// forwardHints stores queued hints, so that a delivery never waits for the disk.
func (e *endpoint) forwardHints(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-e.hinted:
		}
		e.mu.Lock()
		hints := e.pending
		e.pending = nil
		e.mu.Unlock()
		if len(hints) == 0 {
			continue
		}
		if err := e.Hint(hints); err != nil {
			return err
		}
	}
}

// forwardPolls makes all systems of the connection poll after a signal on e.polls. A hint without a
// key requests that.
func (e *endpoint) forwardPolls(ctx context.Context) error {
	var repeat <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-e.polls:
			repeat = time.After(repeatPollDelay)
		case <-repeat:
		}
		if err := e.Hint([]connectors.Hint{{}}); err != nil {
			return err
		}
		retry.Sleep(ctx, minPollInterval)
	}
}

func (e *endpoint) countAccepted() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.accepted++
	e.lastAccepted = timestamppb.Now()
}

func (e *endpoint) countRejected(r *rejection) {
	e.mu.Lock()
	e.rejected[r.cause]++
	e.lastRejection = &adminv1.CallFailure{At: timestamppb.Now(), Code: "webhook." + r.cause, Message: r.message}
	e.mu.Unlock()
	e.logLimit.Do(func() {
		e.log.Warn("webhook delivery rejected; entente status --details counts further ones", "cause", r.cause, "detail", r.message)
	})
}

func (e *endpoint) setURL(url string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.url != url {
		e.url = url
		retry.Wake(e.changed)
	}
}

func (e *endpoint) currentURL() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.url
}

func (e *endpoint) status() *adminv1.WebhookStatus {
	e.mu.Lock()
	defer e.mu.Unlock()
	status := &adminv1.WebhookStatus{
		Url: e.url, Accepted: e.accepted, Rejected: maps.Clone(e.rejected), LastAccepted: e.lastAccepted,
		LastRejection: proto.CloneOf(e.lastRejection),
	}
	for _, r := range e.registrations {
		status.Registrations = append(status.Registrations, proto.CloneOf(r.status.Load()))
	}
	return status
}
