package webhook

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/core/model"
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
	system System
	status atomic.Pointer[adminv1.WebhookRegistration]
}

func newRegistration(system System) *registration {
	r := &registration{system: system}
	r.status.Store(&adminv1.WebhookRegistration{System: system.Name, State: adminv1.WebhookRegistration_STATE_PENDING})
	return r
}

// run registers the webhook as soon as its URL is known, and again when the
// subscription is due for renewal or the URL or secret has changed. It also does so after a
// deletion, because two spellings of an address or scope may name the same webhook.
func (r *registration) run(ctx context.Context, e *endpoint) {
	type target struct {
		url, secret string
		deletions   uint64
	}
	var last target
	var due time.Time
	backoff := retry.Backoff{Min: minRetryDelay, Max: maxRetryDelay}
	for ; ctx.Err() == nil; retry.Sleep(ctx, checkInterval) {
		current := target{e.currentURL(), e.Secret.Reveal(), e.deletions.Load()}
		if current.url == "" || e.Paused() || current == last && time.Now().Before(due) {
			continue
		}
		if current != last {
			backoff.Reset()
		}
		last = current
		expires, err := r.register(ctx, e, current.url, connectors.NewSecret(current.secret))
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

// register adds the subscription to the inventory, and creates or renews it.
func (r *registration) register(ctx context.Context, e *endpoint, url string, secret connectors.Secret) (time.Time, error) {
	e.registerMu.Lock()
	defer e.registerMu.Unlock()
	sub := e.subscription(r.system, url)
	isNew, err := e.inventory.save(sub)
	if err != nil {
		return time.Time{}, fmt.Errorf("store the webhook for its later deletion: %w", err)
	}
	omit := e.Relay && connectors.CanOmitWebhookContent(e.Parser, false)
	expires, err := r.system.Registrar.RegisterWebhook(ctx, connectors.Webhook{URL: url, Secret: secret, OmitContent: omit})
	if class := connectors.ClassOf(err); isNew && (class == connectors.ClassDenied || class == connectors.ClassUnauthenticated) {
		return expires, errors.Join(err, os.Remove(e.inventory.path(sub))) // there is nothing to delete, and no right to
	}
	if url != e.currentURL() { // cleanUp may have looked for this webhook before it existed
		_, saveErr := e.inventory.save(sub)
		err = errors.Join(err, saveErr)
		retry.Wake(e.changed)
	}
	return expires, err
}

// reportFailure shows err in the status and returns the time until the next attempt.
func (r *registration) reportFailure(e *endpoint, err error, delay time.Duration) time.Duration {
	failure := &adminv1.CallFailure{At: timestamppb.Now(), Code: "system." + string(connectors.ClassOf(err)), Message: err.Error()}
	delay = max(delay, model.FaultOf(err).RetryAfter)
	previous := r.status.Swap(&adminv1.WebhookRegistration{System: r.system.Name, State: adminv1.WebhookRegistration_STATE_FAILED, Failure: failure})
	if previous.Failure == nil || previous.Failure.Code != failure.Code {
		e.log.Warn("webhook registration failed and will be retried; polling continues", "system", r.system.Name, "error", err)
	}
	return delay
}

// reportSuccess updates the status and returns the time until the renewal.
func (r *registration) reportSuccess(e *endpoint, expires time.Time) time.Duration {
	status := &adminv1.WebhookRegistration{System: r.system.Name, State: adminv1.WebhookRegistration_STATE_REGISTERED}
	delay := maxRenewDelay
	if !expires.IsZero() {
		status.Expires = timestamppb.New(expires)
		delay = min(max(time.Until(expires)/2, minRenewDelay), maxRenewDelay)
	}
	r.status.Store(status)
	e.log.Info("webhook registered", "system", r.system.Name)
	return delay
}
