package fields

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// An unsubscribe wins over every edit of a consent field that has not seen it. ops.Emit ensures that
// for concurrent ops, by their stamps. This file handles the unsubscribes that the agent already has.

// codeUnsubscribed is the journal code of a local edit that an unsubscribe overruled.
const codeUnsubscribed = "consent.overruled"

func isConsent(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	return ok && field.Type == pact.TypeConsent
}

// showsUnsubscribe reports whether f is a consent whose local values mean unsubscribed.
func showsUnsubscribe(rc *record.Context, f crdt.Field, local model.Tuple) bool {
	return isConsent(rc, f) && convertsTo(rc, f, local, value.Text(pact.Unsubscribed))
}

// isOverruled reports whether the pact has an unsubscribe that a local edit to val must not replace.
// Only an opt-in does so, and only if the system certainly showed that unsubscribe before.
func isOverruled(t *txn.Txn, rc *record.Context, f crdt.Field, val value.Value, base editBase) (bool, error) {
	if !isConsent(rc, f) || val.AsText() == pact.Unsubscribed {
		return false, nil
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil || !t.IsUnsubscribe(&want) {
		return false, err
	}
	shown := rc.Shadow.Fields.Get(f).Observed.Tuple()
	if val.IsNull() || base.inDoubt || shown != nil && !showsUnsubscribe(rc, f, shown) {
		return true, nil
	}
	version, err := t.FillVersionOrigin(rc.Key(f), base.version)
	if err != nil {
		return false, err
	}
	saw, err := t.BaseCovers(version.Base(), &want)
	return !saw, err
}

// overrule discards a local edit of a consent, so that Plan writes the unsubscribe over it.
func overrule(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	rc.JournalField(t, f, journal.Overruled, rc.Shadow.Fields.Get(f).Version.ID, codeUnsubscribed)
	record.SetShadowField(t, rc, f, observed, shadow.Version{})
	return holds.Close(t, rc.System, rc.Shadow.ID, f)
}

// captureHiddenUnsubscribe emits an unsubscribe that only the history shows, because the field was
// changed again before this read. The caller then captures that change as an edit which has seen it.
func captureHiddenUnsubscribe(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields.Get(f)
	if !isConsent(rc, f) || !b.Sends(f) || sh.Observed == "" {
		return nil
	}
	mark := 0
	if rc.Shadow.HistoryID != "" {
		mark = slices.IndexFunc(rc.Rec.History, func(c connectors.Change) bool { return c.ID == rc.Shadow.HistoryID })
	}
	if mark < 0 {
		return nil // the entries may have been captured already
	}
	var unsubscribed model.Tuple
	for _, c := range rc.Rec.History[mark:] {
		if c.ID == "" || c.ID == rc.Shadow.HistoryID || !slices.Contains(b.Locals(f), c.Field) {
			continue
		}
		if local := model.Overlay(observed, model.Tuple{c.Field: c.New}); c.Actor.Self {
			unsubscribed = nil // Confirm has captured what the agent's write replaced
		} else if showsUnsubscribe(rc, f, local) {
			unsubscribed = local
		}
	}
	if unsubscribed == nil {
		return nil
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	if showsUnsubscribe(rc, f, observed) && !sh.Observed.Equal(observed) {
		return nil // an ordinary edit
	}
	if t.IsUnsubscribe(&want) && want.Op.ID() != sh.Version.ID {
		return nil // an opt-in here has not seen that unsubscribe, which therefore stays
	}
	return emitEdit(t, rc, f, unsubscribed, value.Text(pact.Unsubscribed), editBase{version: sh.Version}, editTimeOf(rc, f, unsubscribed))
}

// isUnsentUnsubscribe reports whether the observed values are an unsubscribe that the shadow lacks.
func isUnsentUnsubscribe(rc *record.Context, f crdt.Field, observed model.Tuple) bool {
	return showsUnsubscribe(rc, f, observed) && rc.Sys.Binding.Sends(f) && !rc.Shadow.Fields.Get(f).Observed.Equal(observed)
}

// emitSkippedUnsubscribe emits a local unsubscribe whose hold an operator has skipped, and reports
// whether there was one. Giving it up would subscribe the person again.
func emitSkippedUnsubscribe(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (bool, error) {
	if !isUnsentUnsubscribe(rc, f, observed) {
		return false, nil
	}
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || !held {
		return false, err
	}
	if skipped, err := holds.IsSkipped(t.Tx, &h); err != nil || !skipped {
		return false, err
	}
	return true, emitEdit(t, rc, f, observed, value.Text(pact.Unsubscribed), editBase{version: rc.Shadow.Fields.Get(f).Version}, editTimeOf(rc, f, observed))
}

// CaptureUnsubscribes is [Capture] for only the unsubscribes of a record that is leaving the scope, as
// it does if the binding matches subscribers. It reports whether one is still unsent, because it is
// held or debounced.
func CaptureUnsubscribes(t *txn.Txn, rc *record.Context) (unsent bool, err error) {
	for _, f := range rc.Sys.Binding.Fields() {
		observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
		if !complete || !isUnsentUnsubscribe(rc, f, observed) {
			continue
		}
		if err := captureValue(t, rc, f, observed); err != nil {
			return false, err
		}
		if _, err := emitSkippedUnsubscribe(t, rc, f, observed); err != nil {
			return false, err
		}
		unsent = unsent || isUnsentUnsubscribe(rc, f, observed)
	}
	return unsent, nil
}
