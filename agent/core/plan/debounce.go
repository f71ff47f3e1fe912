package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// A binding can debounce a field, so that several quick edits are sent as one. An edit of such a field is neither emitted nor
// overwritten until the value has stayed unchanged for the debounce time. The shadow keeps the old version meanwhile, so the op
// gets the same base and time as without the delay.

// debounceEdit reports whether an observed change of f must still wait, and if so enqueues a read
// for the end of the wait. Initial sync and recovery do not wait, because the evidence that they
// use is gone by the next read.
func debounceEdit(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	debounce, sh := p.Sys.Binding.Debounce(f), p.Shadow.Fields.Get(f)
	if debounce == 0 || sh.Observed == "" || isEchoOfOwnWrite(p, f, sh, observed) {
		return false
	}
	// The wait starts at the first read of these values. It starts over if they have changed again, or if the clock has gone
	// back.
	if d := sh.Debounce; d == nil || d.Digest != observed.Digest() || d.SeenMillis > p.Now {
		sh.Debounce = newDebounce(p, f, observed)
		setShadow(p, f, sh)
	}
	// If the system shows that the edit was made before that read, the wait counts from the edit.
	since := sh.Debounce.SeenMillis
	if at := editTimeOf(p, f, observed).At; !at.IsZero() {
		since = min(since, at.Add(-p.ClockAhead).UnixMilli())
	}
	due := since + debounce.Milliseconds()
	if due <= p.Now {
		return false
	}
	p.pass.unsettled.Debounced = append(p.pass.unsettled.Debounced, f)
	p.WaitUntil(due, "an edit is being debounced")
	return true
}

// DebounceDeadline returns when the given fields of an unlinked record will have been unchanged for their debounce times,
// according to the system's timestamps. It ignores a timestamp that is further in the future than the debounce time. Such a
// timestamp comes from a wrong clock, and would delay the record for too long.
func DebounceDeadline(p *FieldPlanner, fields []crdt.Field) (dueMillis int64) {
	b := p.Sys.Binding
	for _, f := range fields {
		debounce := b.Debounce(f).Milliseconds()
		if debounce == 0 {
			continue
		}
		at := EstimateEditTime(p, p.Rec, f, model.Pick(p.Rec.Fields, b.Locals(f)), 0).At
		if since := at.Add(-p.ClockAhead).UnixMilli(); !at.IsZero() && since <= p.Now+debounce {
			dueMillis = max(dueMillis, since+debounce)
		}
	}
	return dueMillis
}
