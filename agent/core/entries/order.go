package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// This file keeps copied comments in their order when the system refuses a comment. A reply should not appear before the
// question, but one comment that the system will never accept must not block the conversation for good.

// retryEarlierComments reports whether the comment e must wait for an earlier comment that the system has refused.
//
// While the hold of the earlier comment is still waiting to alert, e waits. After that, the earlier comment gets one more
// attempt, and then e overtakes it. If the system refuses e as well, the cause is not the earlier comment's text. In that case e
// waits until the earlier comment is written or skipped.
func retryEarlierComments(p *Planner, rule model.CollectionRule, e *entry) (wait bool) {
	if rule.Collection() != connectors.Comments {
		return false
	}
	own, _ := p.Hold(e.child, "")
	for _, h := range p.Refused {
		// The hold is loaded again, because this stage may have changed it.
		if h, _ = p.Hold(h.Record, h.Field); !h.IsRefusal() || h.Refusal.Due || !holdsEarlierComment(p, rule, &h, e) {
			continue
		}
		// The variable own is the hold of e itself. A denied edit of its copy does not count as a refusal of e, because the agent then
		// adds the text as a further comment.
		if h.Refusal.AlertMillis != 0 || own.IsRefusal() && !isDeniedUpdate(&own) {
			return true
		}
		if retryIfOlder(p, h, e.atMillis) {
			return true
		}
	}
	return false
}

// holdsEarlierComment reports whether the hold h belongs to a comment that is older than e, and that is still to be written.
func holdsEarlierComment(p *Planner, rule model.CollectionRule, h *model.Hold, e *entry) bool {
	earlier, ok := loadEntry(p, rule, h.Record)
	// CodeEntryNotRemoved is about removing content from an existing copy, and not about a comment that is still to be added.
	if !ok || earlier.deleted || earlier.atMillis >= e.atMillis || h.Code == model.CodeEntryNotRemoved {
		return false
	}
	return !p.IsSkipped(h)
}

// retryIfOlder retries the refused comment of the hold h, unless it was attempted at or after atMillis. It reports whether a
// retry will follow.
func retryIfOlder(p *Planner, h model.Hold, atMillis int64) bool {
	attempted, deadline := h.Refusal.LastMillis, p.Now
	// If the last attempt had no clear result, it is older than its hold, and may still take effect until its deadline.
	for _, in := range p.Unconfirmed() {
		if in.Child == h.Record && h.Code == model.CodeFailed {
			attempted, deadline = in.SinceMillis, p.Deadline(in)
		}
	}
	switch {
	// A comment with a time in the future causes no retry, because it would cause retries without end.
	case attempted >= atMillis, atMillis > p.Now:
		return false
	case deadline > p.Now:
		p.WaitUntil(deadline, "an earlier comment may still take effect")
		return true
	}
	// Release retries the refused write now.
	h.Refusal.RetryMillis = 0
	return p.Release(h)
}
