package webhook

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// checkInterval is how often a registration looks for a changed secret or URL.
	checkInterval = 250 * time.Millisecond
	minRetryDelay = 2 * time.Second
	maxRetryDelay = 15 * time.Minute
	// A subscription is renewed after half of its lifetime, within these bounds. One
	// that never expires is renewed too, in case it was deleted or disabled.
	minRenewDelay = time.Minute
	maxRenewDelay = 24 * time.Hour
)

// registration keeps one object subscribed.
type registration struct {
	system    string
	registrar connectors.WebhookRegistrar
	status    atomic.Pointer[adminv1.WebhookRegistration]
}

func newRegistration(system string, registrar connectors.WebhookRegistrar) *registration {
	r := &registration{system: system, registrar: registrar}
	r.status.Store(&adminv1.WebhookRegistration{System: system, State: adminv1.WebhookRegistration_STATE_PENDING})
	return r
}

// run registers the webhook as soon as its URL is known, and again when the
// subscription is due for renewal or the URL or secret has changed.
func (r *registration) run(ctx context.Context, e *endpoint) {
	type target struct{ url, secret string }
	var last target
	var due time.Time
	backoff := retry.Backoff{Min: minRetryDelay, Max: maxRetryDelay}
	for ; ctx.Err() == nil; retry.Sleep(ctx, checkInterval) {
		current := target{e.currentURL(), e.Secret.Reveal()}
		if current.url == "" || e.Paused() || current == last && time.Now().Before(due) {
			continue
		}
		if current != last {
			backoff.Reset()
		}
		last = current
		expires, err := r.registrar.RegisterWebhook(ctx, current.url, connectors.NewSecret(current.secret))
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			due = time.Now().Add(r.reportFailure(e, err, backoff.Next()))
			continue
		}
		backoff.Reset()
		due = time.Now().Add(r.reportSuccess(e, expires))
	}
}

// reportFailure shows err in the status and returns the time until the next attempt.
func (r *registration) reportFailure(e *endpoint, err error, delay time.Duration) time.Duration {
	failure := &adminv1.CallFailure{At: timestamppb.Now(), Code: "system." + string(connectors.ClassOf(err)), Message: err.Error()}
	if cause, ok := errors.AsType[*connectors.Error](err); ok {
		delay = max(delay, cause.RetryAfter)
	}
	previous := r.status.Swap(&adminv1.WebhookRegistration{System: r.system, State: adminv1.WebhookRegistration_STATE_FAILED, Failure: failure})
	if previous.Failure == nil || previous.Failure.Code != failure.Code {
		e.log.Warn("webhook registration failed and will be retried; polling continues", "system", r.system, "error", err)
	}
	return delay
}

// reportSuccess updates the status and returns the time until the renewal.
func (r *registration) reportSuccess(e *endpoint, expires time.Time) time.Duration {
	status := &adminv1.WebhookRegistration{System: r.system, State: adminv1.WebhookRegistration_STATE_REGISTERED}
	delay := maxRenewDelay
	if !expires.IsZero() {
		status.Expires = timestamppb.New(expires)
		delay = min(max(time.Until(expires)/2, minRenewDelay), maxRenewDelay)
	}
	r.status.Store(status)
	e.log.Info("webhook registered", "system", r.system)
	return delay
}
