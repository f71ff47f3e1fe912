package fields

import (
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// An edit of a debounced field is neither emitted nor overwritten until it has stayed unchanged for
// the debounce time. The shadow keeps the old version meanwhile, so the op gets the same base and
// time as without the delay.

// debounceEdit reports whether an observed change of f must still wait, and if so enqueues a read
// for the end of the wait. Initial sync and recovery do not wait, because the evidence that they
// use is gone by the next read.
func debounceEdit(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (bool, error) {
	debounce, sh := rc.Sys.Binding.Debounce(f), rc.Shadow.Fields.Get(f)
	if debounce == 0 || sh.Observed == "" || isEchoOfOwnWrite(t, rc, f, sh, observed) {
		return false, nil
	}
	if d := sh.Debounce; d == nil || d.Digest != model.Digest(observed) || d.SeenMillis > t.Now {
		sh.Debounce = &shadow.Debounce{Digest: model.Digest(observed), SeenMillis: t.Now, BeforeMillis: rc.Shadow.Updated, UpdatedMillis: model.Millis(rc.Rec.Updated)}
		rc.Shadow.Fields.Set(f, sh)
		t.MarkShadowDirty(rc.System, rc.Shadow)
	}
	since := sh.Debounce.SeenMillis
	if at := editTimeOf(rc, f, observed).At; !at.IsZero() {
		since = min(since, at.Add(-rc.ClockAhead).UnixMilli())
	}
	due := since + debounce.Milliseconds()
	if due <= t.Now {
		return false, nil
	}
	rc.Debounced = append(rc.Debounced, f)
	return true, queue.EnqueueAt(t, rc.System, queue.KeyItem(rc.Rec.Key), due)
}

// DebounceDeadline returns when the given fields of an unlinked record will have been unchanged for
// their debounce times, according to the system's timestamps. It ignores a timestamp that is
// further in the future than the debounce time.
func DebounceDeadline(t *txn.Txn, rc *record.Context, fields []crdt.Field) (dueMillis int64) {
	b := rc.Sys.Binding
	for _, f := range fields {
		debounce := b.Debounce(f).Milliseconds()
		if debounce == 0 {
			continue
		}
		at := history.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, b.Locals(f), rc.Rec.Fields, 0).At
		if since := at.Add(-rc.ClockAhead).UnixMilli(); !at.IsZero() && since <= t.Now+debounce {
			dueMillis = max(dueMillis, since+debounce)
		}
	}
	return dueMillis
}
