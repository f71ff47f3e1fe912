package core

import (
	"time"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// An edit of a debounced field is neither emitted nor overwritten until it has stayed unchanged for
// the debounce time. The shadow keeps the old version meanwhile, so the op gets the same base and
// time as without the delay.

// debounceEdit reports whether an observed change of f must still wait, and if so enqueues a read
// for the end of the wait. Initial sync and recovery do not wait, because the evidence that they
// use is gone by the next read.
func (t *step) debounceEdit(rc *recordCtx, f crdt.Field, observed tuple) (bool, error) {
	debounce, sh := rc.sys.Binding.Debounce(f), rc.shadow.Fields[f]
	if debounce == 0 || sh.Observed == nil || t.isEchoOfOwnWrite(rc, f, sh, observed) {
		return false, nil
	}
	if d := sh.Debounce; d == nil || d.Digest != digest(observed) || d.SeenMillis > t.now {
		sh.Debounce = &shadow.Debounce{Digest: digest(observed), SeenMillis: t.now, BeforeMillis: rc.shadow.Updated, UpdatedMillis: millis(rc.rec.Updated)}
		rc.shadow.Fields[f] = sh
		t.markShadowDirty(rc.system, rc.shadow)
	}
	since := sh.Debounce.SeenMillis
	if at := rc.editTimeOf(f, observed).at; !at.IsZero() {
		since = min(since, at.Add(-rc.clockAhead).UnixMilli())
	}
	due := since + debounce.Milliseconds()
	if due <= t.now {
		return false, nil
	}
	rc.debounced = append(rc.debounced, f)
	return true, t.enqueueAt(rc.system, keyItem(rc.rec.Key), due)
}

// editTimeOf returns when the observed values of f were set. Changes to other fields during the
// debounce time do not make them newer.
func (rc *recordCtx) editTimeOf(f crdt.Field, observed tuple) editTime {
	rec, before := rc.rec, rc.shadow.Updated
	if d := rc.shadow.Fields[f].Debounce; d != nil && d.UpdatedMillis != 0 && d.Digest == digest(observed) {
		then := *rec
		then.Updated = time.UnixMilli(d.UpdatedMillis)
		rec, before = &then, d.BeforeMillis
	}
	return estimateEditTime(&rc.sys.Capabilities, rec, rc.sys.Binding.Locals(f), observed, before)
}

// debounceDeadline returns when the given fields of an unlinked record will have been unchanged for
// their debounce times, according to the system's timestamps. It ignores a timestamp that is
// further in the future than the debounce time.
func (t *step) debounceDeadline(rc *recordCtx, fields []crdt.Field) (dueMillis int64) {
	b := rc.sys.Binding
	for _, f := range fields {
		debounce := b.Debounce(f).Milliseconds()
		if debounce == 0 {
			continue
		}
		at := estimateEditTime(&rc.sys.Capabilities, rc.rec, b.Locals(f), rc.rec.Fields, 0).at
		if since := at.Add(-rc.clockAhead).UnixMilli(); !at.IsZero() && since <= t.now+debounce {
			dueMillis = max(dueMillis, since+debounce)
		}
	}
	return dueMillis
}
