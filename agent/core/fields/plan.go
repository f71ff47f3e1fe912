package fields

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// UnguardedFields returns the unguarded fields of w, or nil if the system guards all of them.
func UnguardedFields(rc *record.Context, w *connectors.Write) *effect.Unguarded {
	var u *effect.Unguarded
	for name := range w.Fields {
		if read, ok := rc.Rec.Fields[name]; ok && !rc.Sys.Capabilities.Guards(name) {
			if u == nil {
				u = &effect.Unguarded{Fields: map[string]value.Value{}, ReadAt: rc.Rec.ReadAt}
			}
			u.Fields[name] = read
		}
	}
	return u
}

// planImageLinks returns the write that adds URLs to the images of a field that already has the
// version in r. Like a revert, it keeps the version and counts toward model.MaxReverts, which ends the
// attempts if the system rejects or ignores it.
func planImageLinks(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, r *crdt.Register) (w intents.Field, ok bool, err error) {
	sh := rc.Shadow.Fields[f]
	field, known := rc.Pact.Field(f)
	if !known || field.Type != pact.TypeRichText || sh.Reverts >= model.MaxReverts || !model.EqualTuple(observed, sh.Observed) {
		return w, false, nil
	}
	images, ok := RecordBinding(t, rc.System, rc.Rec).(model.ImageBinding)
	if !ok || len(rc.Rec.Attachments()) == 0 {
		return w, false, nil
	}
	val, _ := txn.ReadableValue(rc.Pact, r) // null if it is unreadable, which has no images
	writes := images.LinkImages(f, val, rc.Rec.Fields)
	if len(writes) == 0 {
		return w, false, nil
	}
	if _, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f); err != nil || held {
		return w, false, err
	}
	sh.Reverts++
	rc.Shadow.Fields[f] = sh
	t.MarkShadowDirty(rc.System, rc.Shadow)
	return intents.Field{Before: observed, Writes: writes, Version: sh.Version}, true, nil
}

// PlanWrite returns the write that gives a field the value of its register. ok is false if
// there is nothing to write, or the field is held or must wait.
func PlanWrite(t *txn.Txn, rc *record.Context, f crdt.Field) (w intents.Field, ok bool, err error) {
	if model.IsCounter(rc.Pact, f) {
		return planCounterUpdate(t, rc, f)
	}
	b := rc.Sys.Binding
	if !b.Receives(f) || slices.Contains(rc.Debounced, f) {
		return w, false, nil
	}
	r, err := t.DesiredRegister(rc.Key(f))
	if err != nil || r.IsZero() {
		return w, false, err
	}
	sh := rc.Shadow.Fields[f]
	observed, complete := model.TupleOf(rc.Rec.Fields, b.Locals(f))
	if r.Op.ID() == sh.Version.ID && rc.Reverts[f] != nil {
		return planRevert(t, rc, f, observed, &r)
	}
	if r.Op.ID() == sh.Version.ID && complete {
		return planImageLinks(t, rc, f, observed, &r)
	}
	if !complete || txn.IsOlderThan(&r, sh.Version.Stamp, sh.Version.ID.Author) {
		return w, false, nil
	}
	if h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f); err != nil {
		return w, false, err
	} else if held && h.Code != holds.CodeDeferred {
		if waits, err := holds.BlocksVersion(t, &h, r.Op.ID()); err != nil || waits {
			return w, false, err
		}
	}
	hold := func(code, message string, quiet bool) error {
		return holds.Open(t, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key,
			Code: code, Message: message, Quiet: quiet, Version: r.Op.ID(),
		})
	}
	if awaits, err := conflicts.AwaitHubDecision(t, rc, f, &r); err != nil || awaits {
		return w, false, err
	}
	val, code, message := txn.CheckRegister(rc.Pact, &r)
	if code != "" {
		return w, false, hold(code, message, false)
	}
	if current, problem := b.Get(f, observed); problem == nil && current.Equal(val) && len(outdatedRefItems(b, f)) == 0 {
		return w, false, errors.Join(record.AdoptRegister(t, rc, f, observed, &r), record.CloseIncomingHold(t, rc, f)) // an equivalent local value is kept
	}
	writes, problem := b.Put(f, val, rc.Rec.Fields)
	if problem != nil {
		return w, false, hold(problem.Code, problem.Message, problem.Keep)
	}
	changed := model.ChangedValues(writes, rc.Rec.Fields)
	if len(changed) == 0 {
		return w, false, errors.Join(record.AdoptRegister(t, rc, f, observed, &r), record.CloseIncomingHold(t, rc, f))
	}
	if stopped, err := brakes.Apply(t, model.BrakeChangeIn, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Version: r.Op.ID(),
		Message: "more fields were to be changed here within an hour than the brake allows",
	}); err != nil || stopped {
		return w, false, err
	}
	if changed, problem = nextTransition(t, rc, f, r.Op.ID(), changed); problem != nil {
		return w, false, hold(problem.Code, problem.Message, problem.Keep)
	}
	version, err := t.ShadowVersionOf(&r)
	return intents.Field{Before: observed, Writes: changed, Version: version}, err == nil, err
}
