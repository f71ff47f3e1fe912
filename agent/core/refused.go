package core

import (
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxFailedUpdates is how often an update is repeated after an internal server error before it is held.
const maxFailedUpdates = 3

// firewallStatuses are the HTTP statuses of the error pages that connectors report as ClassUnavailable.
var firewallStatuses = []int{400, 403, 404}

// asDenial returns the fault of a write as a denial if it is one in effect, and else unchanged. A firewall
// may block one text forever, and a create has no record that could be missing.
func asDenial(in *plan.Intent, fault *model.Fault) *model.Fault {
	addsContent := in.Kind == connectors.WriteCreate || in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdate && !in.AppliesDelete()
	blocked := fault.Class == connectors.ClassUnavailable && slices.Contains(firewallStatuses, fault.Status)
	if !addsContent || !blocked && (in.Kind != connectors.WriteCreate || fault.Class != connectors.ClassNotFound) {
		return fault
	}
	denial := *fault
	denial.Class = connectors.ClassDenied
	return &denial
}

// handleWriteRejected holds the part of a write that the system rejected, and retries the rest.
func handleWriteRejected(t *txn.Txn, e event.Written, in *plan.Intent) error {
	switch {
	case in.Kind == connectors.WriteDelete && e.Fault.Class == connectors.ClassInvalid && (e.Fault.ForeignKey || refs.IsTarget(t, e.System)):
		return lifecycle.RetryDelete(t, e.System, in, e.Fault.Message)
	case in.Kind == connectors.WriteUpdate && in.AppliesDelete() && t.Config.Systems[e.System].OnDelete.Delete: // it was to unblock the delete
		return lifecycle.RetryDelete(t, e.System, in, e.Fault.Message)
	case in.AppliesDelete():
		return waits.OpenHold(t, model.Hold{
			System: e.System, Record: in.Record, Key: in.Key, Code: model.CodeDeletedElsewhere, Version: in.Fields.Get(crdt.FieldLifecycle).Version.ID,
			Message: "the record was deleted at another site, and this system rejected the binding's on_delete action: " + e.Fault.Message,
		})
	case in.IsEntryWrite():
		return entries.HoldRejectedEntry(t, e, in)
	}
	if handled, err := fields.RejectPerson(t, e, in); err != nil || handled {
		return err
	}
	if in.Kind == connectors.WriteCreate {
		fault := *e.Fault
		return lifecycle.HandleRefusedCreate(t, e.System, in, &fault)
	}
	if err := holdRefusedField(t, e, in, "system."+string(e.Fault.Class)); err != nil {
		return err
	}
	return waits.EnqueueNow(t, e.System, intents.WorkItem(in))
}

// holdRefusedField holds the field of an update that is at fault. If that is unknown, the fields are written
// one by one. So are those of a retry, because the system may have named the wrong one.
func holdRefusedField(t *txn.Txn, e event.Written, in *plan.Intent, code string) error {
	retry, err := isRetry(t, e.System, in)
	if err != nil {
		return err
	}
	p, alone := t.PactOf(e.System), in.Fields.Len() == 1
	for f, w := range in.Fields.All() {
		if _, named := w.Writes[e.Fault.Field]; !alone && (!named || retry && !e.Fault.IsBlocked()) {
			continue
		}
		h := model.Hold{System: e.System, Record: in.Record, Field: f, Key: in.Key, Code: code, Message: e.Fault.Message, Version: w.Version.ID}
		blocked := e.Fault.IsBlocked() && plan.KindOf(p, f).Versioned()
		return waits.Refuse(t, h, model.RefusalCause{
			Parent: in.Record, Subject: string(h.PactField()), Denied: e.Fault.Class == connectors.ClassDenied, Blocked: blocked, Unverified: !alone && !blocked,
		})
	}
	sh, err := t.LoadShadow(e.System, in.Record)
	if err != nil || sh == nil {
		return err
	}
	sh.SplitWrites = true
	t.MarkShadowDirty(e.System, sh)
	return nil
}

// isRetry reports whether an update has a field that was refused before.
func isRetry(t *txn.Txn, system string, in *plan.Intent) (bool, error) {
	for f := range in.Fields.All() {
		if h, _, err := waits.LoadHold(t, system, in.Record, f); err != nil || h.Refusal.Due {
			return err == nil, err
		}
	}
	return false, nil
}

// holdIfUpdateKeepsFailing treats an update that keeps causing an internal server error as refused, so that
// it does not block the record's other changes. The hold closes if the next read shows its effect.
func holdIfUpdateKeepsFailing(t *txn.Txn, e event.Written, in *plan.Intent) error {
	if in.Reply != plan.ReplyFailed || in.Kind != connectors.WriteUpdate || in.AppliesDelete() || in.Correlation != "" {
		return nil
	}
	if retry, err := isRetry(t, e.System, in); err != nil || !retry && in.Attempts < maxFailedUpdates {
		return err
	}
	return holdRefusedField(t, e, in, model.CodeFailed)
}

// hintAfterWrite probes the refused writes that resemble the successful write in.
func hintAfterWrite(t *txn.Txn, system string, in *plan.Intent) error {
	if found, err := waits.HasRefusals(t, system); err != nil || !found {
		return err
	}
	var subjects []string
	if in.Kind == connectors.WriteUpdate {
		for f := range in.Fields.All() {
			subjects = append(subjects, string((&model.Hold{Field: f}).PactField()))
		}
	} else if in.Kind != connectors.WriteDelete {
		subjects = append(subjects, string(in.Collection)) // "" for a create
	}
	return waits.HintRefusals(t, system, true, subjects...)
}

// retryAfterChanges retries the refused writes whose cause the step's changes of other records may have removed.
func retryAfterChanges(t *txn.Txn) error {
	for _, e := range t.Effects() {
		n, ok := e.(effect.Notice)
		if !ok || n.Kind != effect.NoticeEdit && n.Kind != effect.NoticeUpdated || t.PactOf(n.System) == nil {
			continue
		}
		if found, err := waits.HasRefusals(t, n.System); err != nil {
			return err
		} else if !found {
			continue
		}
		if err := refs.ReleaseTargets(t, n.System, n.Record); err != nil {
			return err
		}
		if n.Kind != effect.NoticeEdit {
			continue
		}
		if err := waits.HintRefusals(t, n.System, false, string((&model.Hold{Field: n.Field}).PactField())); err != nil {
			return err
		}
	}
	return nil
}

// retryAfterListing repeats the calls that a poll shows to be worth it.
func retryAfterListing(t *txn.Txn, e *event.Listed) error {
	switch {
	case e.Recovered:
		return retryEverything(t, e.System)
	case e.Probe:
		return waits.EndBackoffs(t, e.System, 1)
	}
	return nil
}

// retryEverything ends the backoffs of a system and probes its refused writes, after a start or an outage.
func retryEverything(t *txn.Txn, system string) error {
	for _, name := range []string{system, table.TransferQueue(system)} {
		if err := waits.EndBackoffs(t, name, math.MaxInt); err != nil {
			return err
		}
	}
	return waits.ProbeAll(t, system)
}
