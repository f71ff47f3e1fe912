package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// retryEarlierComments keeps the order of comments if the system has refused one before e, and reports whether e must
// wait. It overtakes that comment only once the hold alerts, and after one more attempt. If e is then refused as well,
// the cause is not the earlier comment's text, so e waits until that is written or skipped.
func retryEarlierComments(p *Planner, rule model.CollectionRule, e *entry) (wait bool) {
	if rule.Collection() != connectors.Comments {
		return false
	}
	own, _ := p.Hold(e.child, "")
	for _, h := range p.Refused {
		if h, _ = p.Hold(h.Record, h.Field); !h.IsRefusal() || h.Refusal.Due || !holdsEarlierComment(p, rule, &h, e) { // this stage may have changed it
			continue
		}
		if h.Refusal.AlertMillis != 0 || own.IsRefusal() && !isDeniedUpdate(&own) {
			return true
		}
		if retryIfOlder(p, h, e.atMillis) {
			return true
		}
	}
	return false
}

// holdsEarlierComment reports whether the refusal h is that of a comment before e, which is still to be written.
func holdsEarlierComment(p *Planner, rule model.CollectionRule, h *model.Hold, e *entry) bool {
	earlier, ok := loadEntry(p, rule, h.Record)
	if !ok || earlier.deleted || earlier.atMillis >= e.atMillis || h.Code == model.CodeEntryNotRemoved {
		return false
	}
	return !p.IsSkipped(h)
}

// retryIfOlder retries a refused comment unless it was attempted since a time, and reports whether a retry will follow.
func retryIfOlder(p *Planner, h model.Hold, atMillis int64) bool {
	attempted, deadline := h.Refusal.LastMillis, p.Now
	for _, in := range p.Unconfirmed() { // the hold of an ambiguous write opens later, and the write may still take effect
		if in.Child == h.Record && h.Code == model.CodeFailed {
			attempted, deadline = in.SinceMillis, p.Deadline(in)
		}
	}
	switch {
	case attempted >= atMillis, atMillis > p.Now: // a time in the future would repeat this without end
		return false
	case deadline > p.Now:
		p.WaitUntil(deadline, "an earlier comment may still take effect")
		return true
	}
	h.Refusal.RetryMillis = 0
	return p.Release(h)
}
