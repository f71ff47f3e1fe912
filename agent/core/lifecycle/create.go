package lifecycle

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// SyncRemoteRecord handles a record from the feed that may have no local key yet, and creates it
// once it is live and complete. attempts counts earlier failures. absent is a create that was just
// proven not to have happened, or nil.
func SyncRemoteRecord(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, absent *plan.Intent) error {
	if err := links.ResumeMergeCopy(t, t.PactOf(system), id); err != nil {
		return err
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	if sh != nil {
		return links.RevisitLinked(t, system, sh)
	}
	if waits, err := deferCreateAfterRestart(t, system, id); err != nil || waits {
		return err
	}
	in, err := intents.Load(t, system, id)
	if err != nil {
		return err
	}
	if in != nil {
		return resolveAmbiguousCreate(t, system, in, attempts)
	}
	return createIfReady(t, system, id, attempts, absent)
}

// createIfReady creates a record that has neither a local record nor an open create, unless it is
// merged, deleted, unshared, incomplete, partly unreadable, held, or waits for another record. See [SyncRemoteRecord] for the arguments.
func createIfReady(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, absent *plan.Intent) error {
	rc := record.NewContext(t, system)
	rc.Rec = &connectors.Record{}
	if target, _, err := t.MergeTargetOf(rc.Pact, id); err != nil {
		return err
	} else if !target.IsZero() { // merged into another record
		return closeWaitingHolds(t, system, id)
	}
	if waits, err := txn.RecordLacksKey(t, rc.Pact, id); err != nil || waits {
		return err // the key's arrival enqueues the record
	}
	if busy, err := hasOpenKeylessCreate(t, system); err != nil {
		return err
	} else if busy {
		return waits.EnqueueSoon(t, system, model.RecordItem(id))
	}
	life, err := t.DesiredRegister(record.Key(rc.Pact, id, crdt.FieldLifecycle))
	if err != nil || life.IsZero() || rc.Pact.CheckFeedOp(&life.Op) != "" {
		return err
	}
	if IsDeleted(&life) {
		return cancelCreate(t, system, id)
	}
	if rc.Pact.PrimaryKey { // even this system may have given the record up for another with its key
		if mark, err := txn.SharingEnd(t, life.Op.Key, ""); err != nil {
			return err
		} else if mark != nil {
			return cancelCreate(t, system, id)
		}
	}
	if blocked, err := CheckEarlierLink(t, rc, id, &life); err != nil || blocked {
		return err
	}
	if waits, err := links.DeferCreateOnKeyMatch(t, rc, id, life.Op.ID(), attempts); err != nil || waits {
		return err
	}
	if err := waits.CloseHoldWithCode(t, system, id, model.CodeKeyOutOfScope); err != nil || rc.Sys.LinkOnly {
		return err
	}
	if mark, err := txn.SharingEnd(t, life.Op.Key, system); err != nil {
		return err
	} else if mark != nil { // lifting the mark enqueues the record
		t.AddJournalLine(rc.Pact.Name, id, journal.Line{
			Kind: journal.LeftScope, System: system, Code: "record.out_of_scope",
			Note: "at site " + string(mark.Author.Site) + ": the record is not created here until that site shares it again",
		})
		return cancelCreate(t, system, id)
	}
	if waits, err := DeferOrDecline(t, rc, &life, attempts); err != nil || waits {
		return err
	}
	if done, err := links.MergeWithSameRecord(t, rc, id, life.Op.ID()); err != nil || done {
		return err
	}
	if waits, err := links.DeferCreateForExisting(t, rc, &life); err != nil || waits {
		return err
	}
	if waits, err := links.DeferCreateForKeys(t, rc, id, life.Op.ID()); err != nil || waits {
		return err
	}
	if waits, err := refs.DeferCreate(t, rc, id, life.Op.ID()); err != nil || waits {
		return err
	}
	in, err := PlanCreate(t, rc, id)
	if err != nil || in == nil {
		return err
	}
	if refused, err := awaitRetry(t, system, id); err != nil || refused {
		return err
	}
	if absent == nil || !absent.MayExist { // otherwise it passed the brake before the lookup
		if stopped, err := waits.ApplyBrake(t, model.BrakeCreateIn, model.Hold{
			System: system, Record: id, Version: life.Op.ID(),
			Message: "more records were to be created here within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	if err := closeUnlessRefused(t, system, id); err != nil {
		return err
	}
	rc.Attempts = attempts
	if absent != nil {
		return StartCreate(t, rc, in)
	}
	return createOrLookUp(t, rc, in, &life)
}

// cancelCreate closes the holds of a record that is no longer shared, and was not created.
func cancelCreate(t *txn.Txn, system string, id crdt.RecordID) error {
	if err := closeWaitingHolds(t, system, id); err != nil {
		return err
	}
	if err := links.ReleasePrimaryKey(t, system, id); err != nil {
		return err
	}
	if err := links.SettleExisting(t, system, id); err != nil {
		return err
	}
	return waits.CloseHoldWithCode(t, system, id, model.BrakeCreateIn.Code())
}

// closeWaitingHolds closes the holds of a create that is no longer needed.
func closeWaitingHolds(t *txn.Txn, system string, id crdt.RecordID) error {
	for _, code := range []string{model.CodeKeyOutOfScope, model.CodeLinkUncertain, model.CodeCreateRefused, model.CodeFailed, model.CodeAcceptFailed} {
		if err := waits.CloseHoldWithCode(t, system, id, code); err != nil {
			return err
		}
	}
	if err := forgetSearch(t, system, id); err != nil {
		return err
	}
	return refs.CloseHolds(t, system, id)
}

// CheckEarlierLink reports whether a record without a shadow must not be created: it went out of
// scope here, an operator unlinked it, another agent uses the system's name, or its link names a
// local record that this store cannot identify or that is linked to another record. The last two
// cases open a hold. A link to an unused key means that the record was deleted here, and does not
// prevent the create.
func CheckEarlierLink(t *txn.Txn, rc *record.Context, id crdt.RecordID, life *crdt.Register) (bool, error) {
	if message, err := links.CheckOtherAgent(t, rc.System, id); err != nil {
		return true, err
	} else if message != "" {
		return true, waits.OpenHold(t, model.Hold{System: rc.System, Record: id, Code: model.CodeLinkOtherAgent, Version: life.Op.ID(), Message: message})
	}
	r, err := links.Register(t, rc.System, id)
	if err != nil || r.IsZero() || model.IsNullLink(t.Config.Keyring, &r) {
		return !r.IsZero(), err
	}
	code, message := model.CodeLinkUnreadable, "the record is linked to a local one, but this store cannot read the link; run entente record link to link them again"
	link, readable := links.Open(t, &r)
	switch key := link.Key; {
	case link.Unlinked:
		if err := waits.CloseHoldWithCode(t, rc.System, id, model.CodeReplaced); err != nil {
			return true, err
		}
		return true, waits.CloseHoldWithCode(t, rc.System, id, model.CodeLinkUnreadable)
	case readable:
		if _, taken, err := t.RecordByKey(rc.System, key); err != nil || !taken {
			return false, err
		}
		code, message = model.CodeReplaced, "the record's local key "+string(key)+" belongs to another record now; run entente record link if it exists under another key"
	}
	return true, waits.OpenHold(t, model.Hold{System: rc.System, Record: id, Code: code, Version: life.Op.ID(), Message: message})
}

// hasOpenKeylessCreate reports whether a system without correlation keys has an open create. Such a
// system gets one create at a time, so that an unknown record of the agent's account can be
// attributed to it even after it was edited. An ambiguous create stops counting once a listing
// would have included it, so that other records do not share its wait.
func hasOpenKeylessCreate(t *txn.Txn, system string) (bool, error) {
	if t.Config.Systems[system].Capabilities.Correlation {
		return false, nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return false, err
	}
	open, err := intents.List(t.Tx, system)
	return slices.ContainsFunc(open, func(in *plan.Intent) bool {
		visible := intents.VisibleBy(t.Config, system, in)
		overdue := in.Ambiguous() && visible <= st.ListedMillis && visible < intents.AmbiguityDeadline(t, system, in)
		return in.Kind == connectors.WriteCreate && in.Key == "" && !in.MayExist && !overdue
	}), err
}

// StartCreate starts the write of a planned create.
func StartCreate(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	placement, err := record.Place(t, rc.System, in.Record)
	if err != nil {
		return err
	}
	writes := model.Tuple{}
	maps.Copy(writes, rc.Sys.Binding.OnCreate())
	maps.Copy(writes, placement.Set)
	for _, field := range in.Fields.All() {
		maps.Copy(writes, field.Writes)
	}
	w := connectors.Write{Kind: connectors.WriteCreate, Fields: writes}
	fields.CollapseSets(rc, &w)
	if rc.Sys.Capabilities.Correlation {
		w.Correlation = t.Correlation(rc.Pact, in.Record)
	}
	if w.ImpliedKey, err = links.ImpliedKey(t, rc.System, in.Record); err != nil {
		return err
	}
	return intents.StartWrite(t, rc.System, rc.Attempts, in, w)
}

// awaitRetry reports whether a record's create was refused or is uncertain, and must not be repeated yet.
func awaitRetry(t *txn.Txn, system string, id crdt.RecordID) (waiting bool, err error) {
	h, _, err := waits.LoadHold(t, system, id, "")
	return h.Code == model.CodeLinkUncertain || h.IsRefusal() && !h.Refusal.Due, err
}

// closeUnlessRefused closes the hold of a record whose create starts. That of a refusal stays until the
// record is linked.
func closeUnlessRefused(t *txn.Txn, system string, id crdt.RecordID) error {
	if h, held, err := waits.LoadHold(t, system, id, ""); err != nil || !held || h.IsRefusal() {
		return err
	}
	return waits.CloseHold(t, system, id, "")
}

// PlanCreate returns the intent for a create, or nil if the create has to wait. It opens holds for
// the fields that cannot be written.
func PlanCreate(t *txn.Txn, rc *record.Context, id crdt.RecordID) (*plan.Intent, error) {
	if err := fields.ExpandSets(t, rc, id); err != nil {
		return nil, err
	}
	planned, err := fields.Create(t, rc, id)
	if err != nil || planned.Len() == 0 {
		return nil, err
	}
	return &plan.Intent{Kind: connectors.WriteCreate, Record: id, Fields: planned}, nil
}

// resolveAmbiguousCreate looks for a record that may have been created. It retries the create only
// if the record is still absent after intents.AmbiguityDeadline.
func resolveAmbiguousCreate(t *txn.Txn, system string, in *plan.Intent, attempts uint64) error {
	if in.AwaitsDriver() {
		return nil // wait for the result
	}
	if in.State == plan.IntentDone {
		return waits.EnqueueNow(t, system, model.KeyItem(in.Key))
	}
	if err := intents.ClampTime(t, system, in); err != nil {
		return err
	}
	if t.Config.Systems[system].Capabilities.Correlation {
		in.Attempts = attempts
		return startLookUp(t, system, in)
	}
	absent, err := listingProvesAbsence(t, system, in)
	if err != nil {
		return err
	}
	if !absent {
		wait := max(intents.AmbiguityDeadline(t, system, in)-t.Now, model.MinRetryDelay.Milliseconds())
		return RevisitCreate(t, system, in.Record, t.Now+wait)
	}
	return RetryCreate(t, system, in)
}

// RevisitCreate queues a record that cannot be created before atMillis. A fresh one keeps its priority.
func RevisitCreate(t *txn.Txn, system string, id crdt.RecordID, atMillis int64) error {
	life, err := t.DesiredRegister(record.Key(t.PactOf(system), id, crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	return waits.EnqueueItem(t, system, model.RecordItem(id), atMillis, waits.IsFresh(t, life.Op.Stamp), waits.CauseOther)
}

// startLookUp searches for the result of a create by its correlation key.
func startLookUp(t *txn.Txn, system string, in *plan.Intent) error {
	in.State, in.CalledMillis = plan.IntentLookingUp, t.Now
	t.AddEffect(effect.Find{System: system, Intent: in.Ref(), Correlation: t.Correlation(t.PactOf(system), in.Record)})
	if err := waits.AddInFlight(t, system, t.Config.Cost(system, model.CallFind)); err != nil {
		return err
	}
	return intents.Save(t, system, in)
}

// RetryCreate abandons a create that is proven not to have happened, and starts over.
func RetryCreate(t *txn.Txn, system string, in *plan.Intent) error {
	if err := intents.Abandon(t, system, in); err != nil {
		return err
	}
	if err := holdIfKeepsFailing(t, system, in); err != nil {
		return err
	}
	return SyncRemoteRecord(t, system, in.Record, in.Attempts, in)
}

// listingProvesAbsence reports whether a create without a correlation key has certainly not
// happened: a complete listing started after the deadline, and every unlinked record in it was read
// (see FindOwnCreate).
func listingProvesAbsence(t *txn.Txn, system string, in *plan.Intent) (bool, error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.ListedMillis < intents.AmbiguityDeadline(t, system, in) || st.ListedMillis > t.Now {
		return false, err // too early, or the clock went back
	}
	unread, err := waits.HasUnreadUnlinked(t, system)
	return !unread, err
}

// LinkCreatedRecord links a record to the local key that the agent's create returned. Without a
// key, the create is in doubt.
func LinkCreatedRecord(t *txn.Txn, system string, in *plan.Intent, key connectors.Key) error {
	if key == "" {
		in.State = plan.IntentInDoubt
		return nil
	}
	sh, err := LinkUnpublished(t, system, in, key)
	if err != nil {
		return err
	}
	return links.Emit(t, system, sh)
}

// LinkUnpublished is LinkCreatedRecord for a key that is not empty. The caller must emit the link in
// the same step.
func LinkUnpublished(t *txn.Txn, system string, in *plan.Intent, key connectors.Key) (*shadow.Record, error) {
	in.Key = key
	generation := t.Self.Generation
	if in.MayExist {
		generation = 0 // ops may have been lost: see plan.InitialScalar
	}
	if err := links.UnlinkReusedKey(t, system, key, in.Record); err != nil {
		return nil, err
	}
	sh, err := links.Link(t, system, in.Record, key, generation)
	if err != nil {
		return nil, err
	}
	links.Exempt(t, system, sh)
	if err := forgetSearch(t, system, in.Record, crdt.RecordID{}); err != nil {
		return nil, err
	}
	if err := waits.DropPass(t, system, in.Record, ""); err != nil {
		return nil, err
	}
	return sh, links.EnqueueIfMerged(t, system, in.Record)
}
