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
func (s *step) debounceEdit(v *recordCtx, f crdt.Field, observed tuple) (bool, error) {
	debounce, sh := v.sys.Binding.Debounce(f), v.shadow.Fields[f]
	if debounce == 0 || sh.Observed == nil || s.isEchoOfOwnWrite(v, f, sh, observed) {
		return false, nil
	}
	if d := sh.Debounce; d == nil || d.Digest != digest(observed) || d.SeenMillis > s.now {
		sh.Debounce = &shadow.Debounce{Digest: digest(observed), SeenMillis: s.now, BeforeMillis: v.shadow.Updated, UpdatedMillis: millis(v.rec.Updated)}
		v.shadow.Fields[f] = sh
		s.markShadowDirty(v.system, v.shadow)
	}
	since := sh.Debounce.SeenMillis
	if at := v.editTimeOf(f, observed).at; !at.IsZero() {
		since = min(since, at.Add(-v.clockAhead).UnixMilli())
	}
	due := since + debounce.Milliseconds()
	if due <= s.now {
		return false, nil
	}
	v.debounced = append(v.debounced, f)
	return true, s.enqueueAt(v.system, keyItem(v.rec.Key), due)
}

// editTimeOf returns when the observed values of f were set. Changes to other fields during the
// debounce time do not make them newer.
func (v *recordCtx) editTimeOf(f crdt.Field, observed tuple) editTime {
	rec, before := v.rec, v.shadow.Updated
	if d := v.shadow.Fields[f].Debounce; d != nil && d.UpdatedMillis != 0 && d.Digest == digest(observed) {
		then := *rec
		then.Updated = time.UnixMilli(d.UpdatedMillis)
		rec, before = &then, d.BeforeMillis
	}
	return estimateEditTime(&v.sys.Capabilities, rec, v.sys.Binding.Locals(f), observed, before)
}

// debounceDeadline returns when the given fields of an unlinked record will have been unchanged for
// their debounce times, according to the system's timestamps. It ignores a timestamp that is
// further in the future than the debounce time.
func (s *step) debounceDeadline(v *recordCtx, fields []crdt.Field) (dueMillis int64) {
	b := v.sys.Binding
	for _, f := range fields {
		debounce := b.Debounce(f).Milliseconds()
		if debounce == 0 {
			continue
		}
		at := estimateEditTime(&v.sys.Capabilities, v.rec, b.Locals(f), v.rec.Fields, 0).at
		if since := at.Add(-v.clockAhead).UnixMilli(); !at.IsZero() && since <= s.now+debounce {
			dueMillis = max(dueMillis, since+debounce)
		}
	}
	return dueMillis
}
