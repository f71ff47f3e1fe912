package creates

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/checkpoint"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
)

// SyncRemoteRecord handles a record from the feed that may have no local key yet, and creates it
// once it is live and complete. attempts counts earlier failures. absent is a create that was just
// proven not to have happened, or nil.
func SyncRemoteRecord(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, absent *intents.Intent) error {
	sh, err := t.LoadShadow(system, id)
	if err = errors.Join(err, links.ResumeMergeCopy(t, t.PactOf(system), id)); err != nil {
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
	rc := &record.Context{System: system, Sys: t.Config.Systems[system], Pact: t.PactOf(system), Rec: &connectors.Record{}}
	if target, _, err := t.MergeTargetOf(rc.Pact, id); err != nil || !target.IsZero() {
		return err // merged into another record
	}
	if busy, err := hasOpenKeylessCreate(t, system); err != nil {
		return err
	} else if busy {
		return queue.EnqueueAt(t, system, queue.RecordItem(id), t.Now+t.Config.MinRetryDelay().Milliseconds())
	}
	life, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil || life.IsZero() || rc.Pact.CheckFeedOp(&life.Op) != "" {
		return err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return holds.CloseWithCode(t, system, id, model.BrakeCreateIn.Code())
	}
	if blocked, err := CheckEarlierLink(t, rc, id, &life); err != nil || blocked {
		return err
	}
	if known, err := links.DeferCreateOnKeyMatch(t, rc, id, life.Op.ID(), attempts); err != nil || known {
		return err
	}
	in, err = Plan(t, rc, id)
	if err != nil || in == nil {
		return err
	}
	if absent == nil || !absent.MayExist { // otherwise it passed the brake before the lookup
		if stopped, err := brakes.Apply(t, model.BrakeCreateIn, holds.Hold{
			System: system, Record: id, Version: life.Op.ID(),
			Message: "more records were to be created here within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	if h, ok, err := holds.Load(t, system, id, ""); err != nil {
		return err
	} else if ok && h.Code != holds.CodeCreateRefused {
		err = holds.Close(t, system, id, "")
		if err != nil {
			return err
		}
	} else if ok {
		return nil // the system rejected the create; wait for event.ReleaseHoldCommand
	}
	t.Attempts = attempts
	if absent != nil {
		return Start(t, rc, in)
	}
	return createOrLookUp(t, rc, in, &life)
}

// createOrLookUp creates a record, but first looks for it if the store may have lost the memory of
// an earlier create.
func createOrLookUp(t *txn.Txn, rc *record.Context, in *intents.Intent, life *crdt.Register) error {
	if mayExist, err := mayPredateRestore(t, life); err != nil {
		return err
	} else if mayExist {
		in.MayExist = true
		return errors.Join(intents.Add(t, rc.System, in), intents.MarkInDoubt(t, rc.System, in), queue.EnqueueNow(t, rc.System, queue.RecordItem(in.Record)))
	}
	if older, err := predatesStart(t, rc, life); err != nil {
		return err
	} else if older {
		return lookUpBeforeCreate(t, rc.System, in)
	}
	return Start(t, rc, in)
}

// CheckEarlierLink reports whether a record without a shadow must not be created: it went out of
// scope here, an operator unlinked it, or its link names a local record that this store cannot
// identify. The last case opens a hold. A link to an unused key means that the record was deleted
// here, and does not prevent the create.
func CheckEarlierLink(t *txn.Txn, rc *record.Context, id crdt.RecordID, life *crdt.Register) (bool, error) {
	r, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.LinkField(t.Config.Site, rc.System)))
	if err != nil || r.IsZero() || checkpoint.IsNullLink(&r) {
		return !r.IsZero(), err
	}
	message := "the record is tied to a local one by a link that this store cannot read"
	switch checkpoint.LinkStateOf(t, &r) {
	case checkpoint.LinkStateUnlinked:
		return true, holds.CloseWithCode(t, rc.System, id, holds.CodeLinkUnreadable)
	case checkpoint.LinkStateLinked:
		key, err := seal.Open(t.LinkKey(), &r.Op)
		if err != nil {
			return false, err
		}
		if _, taken, err := t.RecordByKey(rc.System, connectors.Key(checkpoint.Strip(key).AsText())); err != nil || !taken {
			return false, err
		}
		message = "the record's local key " + key.AsText() + " belongs to another record now; run entente record link if it exists under another key"
	}
	return true, holds.Open(t, holds.Hold{System: rc.System, Record: id, Code: holds.CodeLinkUnreadable, Version: life.Op.ID(), Message: message})
}

// hasOpenKeylessCreate reports whether a system without correlation keys has an open create. Such a
// system gets one create at a time, so that an unknown record of the agent's account can be
// attributed to it even after it was edited. An ambiguous create stops counting once a listing
// would have included it, so that other records do not share its wait.
func hasOpenKeylessCreate(t *txn.Txn, system string) (bool, error) {
	if t.Config.Systems[system].Capabilities.Correlation {
		return false, nil
	}
	st, err := queue.LoadSystemState(t.Tx, system)
	if err != nil {
		return false, err
	}
	open, err := intents.List(t.Tx, system)
	return slices.ContainsFunc(open, func(in *intents.Intent) bool {
		visible := intents.VisibleBy(t.Config, system, in)
		overdue := in.Ambiguous() && visible <= st.ListedMillis && visible < intents.AmbiguityDeadline(t, system, in)
		return in.Kind == connectors.WriteCreate && in.Key == "" && !in.MayExist && !overdue
	}), err
}

// Start starts the write of a planned create.
func Start(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	writes := model.Tuple{}
	maps.Copy(writes, rc.Sys.Binding.OnCreate())
	for _, f := range intents.SortedFields(in.Fields) {
		maps.Copy(writes, in.Fields[f].Writes)
	}
	w := connectors.Write{Kind: connectors.WriteCreate, Fields: writes}
	sets.Collapse(rc, &w)
	if rc.Sys.Capabilities.Correlation {
		w.Correlation = in.Record.String()
	}
	return intents.StartWrite(t, rc.System, in, w)
}

// mayPredateRestore reports whether a record may have been created here during the time that a
// restored or rebuilt store has lost. life is its lifecycle register.
func mayPredateRestore(t *txn.Txn, life *crdt.Register) (bool, error) {
	f, err := inbox.GetFeed(t.Tx, life.Op.Key.Pact)
	if f.RestoreHead == 0 {
		return false, err
	}
	return life.Origin.Epoch != f.Epoch || life.Origin.Offset <= f.RestoreHead, err // other epochs are older
}

// Plan returns the intent for a create, or nil if the create has to wait. It opens holds for
// the fields that cannot be written.
func Plan(t *txn.Txn, rc *record.Context, id crdt.RecordID) (*intents.Intent, error) {
	if err := sets.Expand(t, rc, id); err != nil {
		return nil, err
	}
	in := &intents.Intent{Kind: connectors.WriteCreate, Record: id, Fields: map[crdt.Field]intents.Field{}}
	b := rc.Sys.Binding
	receives := false
	for _, f := range b.Fields() {
		if !b.Receives(f) {
			continue
		}
		receives = true
		wait, err := fields.KindOf(rc.Pact, f).PlanCreate(t, rc, f, in)
		if err != nil {
			return nil, err
		}
		if wait {
			return nil, nil
		}
	}
	if !receives || len(in.Fields) == 0 {
		return nil, nil
	}
	return in, nil
}

// resolveAmbiguousCreate looks for a record that may have been created. It retries the create only
// if the record is still absent after the system's staleness bound.
func resolveAmbiguousCreate(t *txn.Txn, system string, in *intents.Intent, attempts uint64) error {
	if in.AwaitsDriver() {
		return nil // wait for the result
	}
	if in.State == intents.StateDone {
		return queue.EnqueueNow(t, system, queue.KeyItem(in.Key))
	}
	if err := intents.ClampTime(t, system, in); err != nil {
		return err
	}
	if t.Config.Systems[system].Capabilities.Correlation {
		in.Attempts = attempts
		return startLookUp(t, system, in)
	}
	if absent, err := listingProvesAbsence(t, system, in); err != nil || !absent {
		wait := max(intents.AmbiguityDeadline(t, system, in)-t.Now, t.Config.MinRetryDelay().Milliseconds())
		return errors.Join(err, queue.EnqueueAt(t, system, queue.RecordItem(in.Record), t.Now+wait))
	}
	return Retry(t, system, in)
}

// startLookUp searches for the result of a create by its correlation key.
func startLookUp(t *txn.Txn, system string, in *intents.Intent) error {
	in.State, in.CalledMillis = intents.StateLookingUp, t.Now
	t.AddEffect(effect.Find{System: system, Intent: in.ID, Correlation: in.Record.String()})
	return errors.Join(queue.AddInFlight(t, system, t.Config.Cost(system, model.CallFind)), intents.Save(t, system, in))
}

// Retry abandons a create that is proven not to have happened, and starts over.
func Retry(t *txn.Txn, system string, in *intents.Intent) error {
	if err := intents.Abandon(t, system, in); err != nil {
		return err
	}
	return SyncRemoteRecord(t, system, in.Record, in.Attempts, in)
}

// listingProvesAbsence reports whether a create without a correlation key has certainly not
// happened: a complete listing started after the deadline, and every unlinked record in it was read
// (see pipeline.findOwnCreate).
func listingProvesAbsence(t *txn.Txn, system string, in *intents.Intent) (bool, error) {
	st, err := queue.LoadSystemState(t.Tx, system)
	if err != nil || st.ListedMillis < intents.AmbiguityDeadline(t, system, in) || st.ListedMillis > t.Now {
		return false, err // too early, or the clock went back
	}
	unread, err := queue.HasUnreadUnlinked(t, system)
	return !unread, err
}

// LinkCreatedRecord links a record to the local key that the agent's create returned. Without a
// key, the create is in doubt.
func LinkCreatedRecord(t *txn.Txn, system string, in *intents.Intent, key connectors.Key) error {
	if key == "" {
		in.State = intents.StateInDoubt
		return nil
	}
	in.Key = key
	generation := t.Self.Generation
	if in.MayExist {
		generation = 0 // ops may have been lost: see rules.InitialScalar
	}
	if err := links.UnlinkReusedKey(t, system, key, in.Record); err != nil {
		return err
	}
	sh, err := links.Link(t, system, in.Record, key, generation)
	if err != nil {
		return err
	}
	if err := errors.Join(brakes.DropPass(t, system, in.Record, ""), links.EnqueueIfMerged(t, system, in.Record)); err != nil {
		return err
	}
	return links.Emit(t, system, sh.ID, key)
}
