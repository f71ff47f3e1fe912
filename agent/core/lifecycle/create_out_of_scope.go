package lifecycle

import (
	"cmp"
	"maps"
	"strings"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// The endings of the message of a key.out_of_scope hold whose shared record is unsubscribed.
const (
	unsubscribeWaits    = "; an unsubscribe is waiting"
	unsubscribeApplied  = "; its unsubscribe was applied, but nothing else syncs"
	unsubscribeRejected = "; an unsubscribe is waiting, because the system rejected it: "
)

// HoldOutOfScope holds the shared records that cannot be created because rc.Rec, which is unlinked
// and was refused by the gate with a, has their natural key.
//
// If a sibling binding syncs rc.Rec, as when a lead is a contact here, an unsubscribe of such a
// record is written to it. Other members can write to it through that binding anyway. The hold's
// Version then names the unsubscribe, so that it is written once and a later opt-in stays.
func HoldOutOfScope(t *txn.Txn, rc *record.Context, a links.Admission) error {
	all, err := links.BlockedByKey(t, rc)
	for i := 0; err == nil && i < len(all); i++ {
		err = holdOutOfScope(t, rc, all[i], a)
	}
	return err
}

func holdOutOfScope(t *txn.Txn, rc *record.Context, id crdt.RecordID, a links.Admission) error {
	life, ok, err := awaitsCreate(t, rc, id)
	if err != nil || !ok {
		return err
	}
	old, _, err := waits.LoadHold(t, rc.System, id, "")
	if err != nil {
		return err
	}
	sibling, err := siblingOf(t, rc)
	if err != nil {
		return err
	}
	h := outOfScopeHold(t, rc, id, sibling, a)
	h.Version = life.Op.ID()
	unsubscribe, writes, err := planUnsubscribe(t, rc, id)
	if err != nil {
		return err
	}
	isHeld := old.Code == h.Code
	isDone := isHeld && old.Key == h.Key && old.Version == unsubscribe.Op.ID()
	mustWrite := sibling != "" && len(writes) > 0 && !isDone
	if retired, err := isRetired(t, rc, id, sibling); err != nil {
		return err
	} else if retired && (!isHeld || !mustWrite) {
		return waits.CloseHoldWithCode(t, rc.System, id, h.Code)
	}
	switch {
	case unsubscribe.IsZero():
	case len(writes) == 0:
		h.Version, h.Message = unsubscribe.Op.ID(), h.Message+unsubscribeApplied
	case isDone:
		return nil
	default:
		h.Message += unsubscribeWaits
	}
	if err := waits.OpenHold(t, h); err != nil || !mustWrite {
		return err
	}
	return startUnsubscribe(t, rc, &unsubscribe, writes)
}

// awaitsCreate reports whether a shared record without a shadow is live, and has no open write or
// earlier link. life is its lifecycle register.
func awaitsCreate(t *txn.Txn, rc *record.Context, id crdt.RecordID) (life crdt.Register, ok bool, err error) {
	if target, _, err := t.MergeTargetOf(rc.Pact, id); err != nil || !target.IsZero() {
		return life, false, err
	}
	if open, err := intents.WriteOpen(t.Tx, rc.System, id); err != nil || open {
		return life, false, err
	}
	life, err = t.DesiredRegister(record.Key(rc.Pact, id, crdt.FieldLifecycle))
	if err != nil || life.IsZero() || rc.Pact.CheckFeedOp(&life.Op) != "" || IsDeleted(&life) {
		return life, false, err
	}
	linked, err := CheckEarlierLink(t, rc, id, &life)
	return life, !linked, err
}

// siblingOf returns the sibling system whose binding syncs rc.Rec, or "".
func siblingOf(t *txn.Txn, rc *record.Context) (string, error) {
	for _, name := range rc.Sys.Siblings {
		sys, ok := t.Config.Systems[name]
		if !ok || rc.Rec.Deleted {
			continue
		}
		_, linked, err := t.RecordByKey(name, rc.Rec.Key)
		if err != nil {
			return "", err
		}
		excluded, err := shadow.IsMarkedUnlinked(t.Tx, name, rc.Rec.Key)
		if err != nil {
			return "", err
		}
		claim := links.Claim{Unselected: !linked && (excluded || sys.Manual || sys.PredatesBackfill(rc.Rec))}
		if links.Admit(&record.Context{Sys: sys, Rec: rc.Rec}, claim).Verdict == links.Admitted {
			return name, nil
		}
	}
	return "", nil
}

func outOfScopeHold(t *txn.Txn, rc *record.Context, id crdt.RecordID, sibling string, a links.Admission) model.Hold {
	reason := "does not match the binding"
	switch {
	case sibling != "":
		reason = "is a " + string(t.PactOf(sibling).Record) + " here (system " + sibling + ")"
	case rc.Rec.Deleted:
		reason = "is archived or deleted, and creating it would restore its old values; to share those, restore it in its system"
	case a.Verdict == links.Erased:
		reason = "is the copy of an erased record; delete it, or link it with entente record sync --share-erased"
	case a.Verdict == links.Restricted:
		reason = "is restricted"
	case a.Matches:
		reason = "is not shared yet; to share and link it, run entente record sync " + string(rc.Rec.Key) + " --system " + rc.System
	}
	return model.Hold{
		System: rc.System, Record: id, Key: rc.Rec.Key, Number: rc.Rec.Number, Code: model.CodeKeyOutOfScope,
		Message: "the shared " + string(rc.Pact.Record) + " is not linked: local record " + cmp.Or(rc.Rec.Number, string(rc.Rec.Key)) +
			" has the same natural key, but " + reason,
	}
}

// isRetired reports whether there is no point in linking a shared record: it has left the scope of
// all its systems, or its values would move rc.Rec out of this binding too, as those of a converted
// lead do.
func isRetired(t *txn.Txn, rc *record.Context, id crdt.RecordID, sibling string) (bool, error) {
	all, err := inbox.LinksOf(t.Tx, record.Key(rc.Pact, id, ""))
	if err != nil {
		return false, err
	}
	var left, linked bool
	for _, f := range all {
		r, err := inbox.Register(t.Tx, record.Key(rc.Pact, id, f))
		if err != nil {
			return false, err
		}
		null := model.IsNullLink(txn.Keys(t), &r)
		left, linked = left || null, linked || !null && (!r.IsZero() || f != crdt.LinkField(t.Config.Site, rc.System))
	}
	if abandoned := left && !linked; abandoned || sibling == "" {
		return abandoned, nil
	}
	b := rc.Sys.Binding
	local := model.Overlay(rc.Rec.Fields, b.OnCreate())
	for _, f := range b.Fields() {
		r, err := t.DesiredRegister(record.Key(rc.Pact, id, f))
		if err != nil {
			return false, err
		}
		if val, ok := txn.ReadableValue(t, rc.Pact, &r); ok && !val.IsNull() && b.Receives(f) {
			writes, _ := b.Put(f, val, local) // a value that does not convert would not be written
			maps.Copy(local, writes)
		}
	}
	matches, problem := b.InScope(local)
	return !matches && problem == nil, nil
}

// planUnsubscribe returns the newest unsubscribe of a shared record that the binding receives, or a
// zero register, and the local values that rc.Rec lacks for all of them.
func planUnsubscribe(t *txn.Txn, rc *record.Context, id crdt.RecordID) (newest crdt.Register, writes model.Tuple, err error) {
	b, writes := rc.Sys.Binding, model.Tuple{}
	for _, f := range b.Fields() {
		r, err := t.DesiredRegister(record.Key(rc.Pact, id, f))
		if err != nil {
			return newest, nil, err
		}
		if !b.Receives(f) || !txn.Prevails(t, &r) {
			continue
		}
		local, problem := b.Put(f, value.Text(pact.Unsubscribed), rc.Rec.Fields)
		if problem != nil {
			continue
		}
		maps.Copy(writes, model.ChangedValues(local, rc.Rec.Fields))
		if r.Op.Stamp >= newest.Op.Stamp {
			newest = r
		}
	}
	return newest, writes, nil
}

// startUnsubscribe starts the write of the unsubscribe r to rc.Rec, unless the brake stops it.
func startUnsubscribe(t *txn.Txn, rc *record.Context, r *crdt.Register, writes model.Tuple) error {
	stopped, err := waits.ApplyBrake(t, model.BrakeChangeIn, model.Hold{
		System: rc.System, Record: r.Op.Key.Record, Field: r.Op.Key.Field, Key: rc.Rec.Key, Number: rc.Rec.Number, Version: r.Op.ID(),
		Message: "incoming edits exceeded the brake's hourly limit",
	})
	if err != nil || stopped {
		return err
	}
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: rc.Rec.Key, Fields: writes}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	in := &plan.Intent{Kind: w.Kind, Record: r.Op.Key.Record, Key: w.Key, Revision: rc.Rec.Revision, EntryVersion: r.Op.ID()}
	return intents.StartWrite(t, rc.System, rc.Attempts, in, w)
}

// HandleUnsubscribed handles the result of a write that startUnsubscribe started. Repeating that
// write is harmless, so an ambiguous result is retried like a failure.
func HandleUnsubscribed(t *txn.Txn, e event.Written, in *plan.Intent) error {
	if err := DropUnsubscribe(t, e.System, in); err != nil {
		return err
	}
	if err := waits.InvalidateRead(t, e.System, in.Key); err != nil {
		return err
	}
	ending := unsubscribeApplied
	if e.Fault != nil {
		intents.JournalWrite(t, e.System, in, journal.Failed, e.Fault)
		if e.Fault.Class != connectors.ClassInvalid && e.Fault.Class != connectors.ClassDenied {
			it := model.KeyItem(in.Key)
			if state, _, err := waits.LoadWork(t, e.System, it); err != nil || state.Issued {
				return err // the read in flight leads to a retry
			}
			return waits.RetryLater(t, e.System, it, in.Attempts, e.Fault.RetryAfter)
		}
		ending = unsubscribeRejected + e.Fault.Message
	}
	h, _, err := waits.LoadHold(t, e.System, in.Record, "")
	if err != nil || h.Code != model.CodeKeyOutOfScope {
		return err
	}
	h.Version, h.Message = in.EntryVersion, strings.TrimSuffix(h.Message, unsubscribeWaits)+ending
	return waits.OpenHold(t, h)
}

// DropUnsubscribe deletes the intent of startUnsubscribe, and enqueues its shared record, which was
// not synced meanwhile.
func DropUnsubscribe(t *txn.Txn, system string, in *plan.Intent) error {
	if err := intents.Delete(t, system, in); err != nil {
		return err
	}
	return waits.EnqueueNow(t, system, model.RecordItem(in.Record))
}
