package pipeline

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/refs"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/checkpoint"
	"github.com/entente-sync/entente/agent/core/creates"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// syncUnlinkedRecord handles a local record without a link. It may be the result of the agent's own
// create, a record that the pact already has, or a new record to share.
func syncUnlinkedRecord(t *txn.Txn, rc *record.Context) error {
	if err := holds.CloseWithCode(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), holds.CodeRecordOversize); err != nil {
		return err
	}
	if err := lifecycle.CloseRestrictedUnlinked(t, rc); err != nil {
		return err
	}
	if duplicate, err := creates.HandleKnownDuplicate(t, rc); err != nil || duplicate {
		return err
	}
	if rc.Rec.Deleted {
		if forgotten, err := isDeletedForgottenCreate(t, rc); err != nil || !forgotten {
			return errors.Join(err, links.IndexUnlinked(t, rc, true))
		}
	}
	if unlinked, err := refs.IsMarkedUnlinked(t, rc.System, rc.Rec.Key); err != nil || unlinked {
		return err
	}
	own, waits, err := findOwnCreate(t, rc)
	if err != nil {
		return err
	}
	if !waits {
		var done bool
		if own, done, err = creates.MatchLateCreate(t, rc, own); err != nil || done {
			return err
		}
	}
	// The store may be stale. Wait for the feed, which shows whether the record was shared before:
	// a counter that is shared twice would double without causing a conflict.
	if own == nil && (rc.Rec.CreatedBy.Self || t.Self.Generation > 1) {
		caughtUp, err := t.FeedCaughtUp(rc.Pact.Name)
		if err != nil {
			return err
		}
		waits = waits || !caughtUp
	}
	if waits {
		return queue.EnqueueAt(t, rc.System, queue.KeyItem(rc.Rec.Key), t.Now+t.Config.MinRetryDelay().Milliseconds())
	}
	if own != nil {
		if err := creates.LinkCreatedRecord(t, rc.System, own, rc.Rec.Key); err != nil {
			return err
		}
		own.State = intents.StateDone
		if err := intents.Save(t, rc.System, own); err != nil {
			return err
		}
		return IngestRecord(t, rc.System, rc.Rec, rc.ClockAhead)
	}
	return admitRecord(t, rc)
}

// isDeletedForgottenCreate reports whether a deleted record came from a create that the store has
// lost. Lookups do not find deleted records. If the record was ever linked here, the deleted one
// may be an earlier copy, and the result is false.
func isDeletedForgottenCreate(t *txn.Txn, rc *record.Context) (bool, error) {
	id, _ := crdt.ParseRecordID(rc.Rec.Correlation) // an invalid ID fails the comparison below
	if !rc.Sys.Capabilities.Correlation || !rc.Rec.CreatedBy.Self || id.String() != rc.Rec.Correlation {
		return false, nil
	}
	in, err := intents.Load(t, rc.System, id)
	if err != nil || in == nil || !in.MayExist || in.Key != "" {
		return false, err
	}
	link, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: id, Field: crdt.LinkField(t.Config.Site, rc.System)})
	return link.IsZero(), err
}

// admitRecord links or shares an unlinked record that no open create explains.
func admitRecord(t *txn.Txn, rc *record.Context) error {
	id, known, err := identifyRecord(t, rc)
	if err != nil {
		return err
	}
	in, problem := rc.Sys.Binding.InScope(rc.Rec.Fields)
	unrequested, err := awaitsRequest(t, rc, id, known)
	if err != nil {
		return err
	}
	if unrequested {
		in, problem = false, nil
	}
	restricted := in && rc.IsRestricted()
	in = in && !restricted
	debounce := func(mapped []crdt.Field) (bool, error) {
		due := fields.DebounceDeadline(t, rc, mapped)
		if !in || due <= t.Now || rc.Rec.CreatedBy.Self {
			return false, nil
		}
		return true, errors.Join(links.IndexUnlinked(t, rc, false), queue.EnqueueAt(t, rc.System, queue.KeyItem(rc.Rec.Key), due))
	}
	if known && in && problem == nil {
		if waits, err := debounce(rc.Pact.Key); waits { // a half-typed key may match the wrong record
			return err
		}
		return linkByNaturalKey(t, rc, id)
	}
	life, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	link, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.LinkField(t.Config.Site, rc.System)))
	if err != nil {
		return err
	}
	if !known && !life.IsZero() && (in || !checkpoint.IsNullLink(&link)) {
		if other, err := links.HasLiveLink(t, rc.System, id); err != nil {
			return err
		} else if other { // the link register keeps only the operator's last command
			t.AddJournalLine(rc.Pact.Name, id, journal.Line{Kind: journal.Unlinked, System: rc.System, Note: "told apart from " + string(rc.Rec.Key)})
			return refs.MarkUnlinked(t, rc.System, id, rc.Rec.Key)
		}
		return linkExistingRecord(t, rc, id)
	}
	if waits, err := debounce(rc.Sys.Binding.Fields()); waits {
		return err
	}
	if err := links.IndexUnlinked(t, rc, !in || problem != nil); err != nil {
		return err
	}
	holdID := t.RecordID(rc.System, rc.Rec.Key) // holds use the ID derived from the local key
	if problem != nil {
		return holds.Open(t, holds.Hold{
			System: rc.System, Record: holdID, Key: rc.Rec.Key, Code: problem.Code, Message: problem.Message, Outgoing: true,
			Number: rc.Rec.Number, Quiet: problem.Keep,
		})
	}
	if restricted && !sendsNoFields(t, rc) {
		return lifecycle.HoldRestrictedUnlinked(t, rc)
	}
	if !in || sendsNoFields(t, rc) {
		return nil
	}
	if held, err := gateNewRecord(t, rc, holdID); err != nil || held {
		return err
	}
	return shareNewRecord(t, rc, id)
}

// gateNewRecord reports whether a record must not be shared yet. It then opens a hold, unless the
// record only awaits a backfill.
func gateNewRecord(t *txn.Txn, rc *record.Context, holdID crdt.RecordID) (bool, error) {
	if waits, err := awaitsBackfill(t, rc); err != nil || waits {
		return true, err
	}
	if held, err := creates.HoldPossibleDuplicate(t, rc, holdID); err != nil || held {
		return true, err
	}
	if held, err := holdIfLinksUnreadable(t, rc, holdID); err != nil || held {
		return true, err
	}
	if stopped, err := brakes.Apply(t, model.BrakeCreateOut, holds.Hold{
		System: rc.System, Record: holdID, Key: rc.Rec.Key, Number: rc.Rec.Number, Outgoing: true,
		Message: "more records were to enter the pact within an hour than the brake allows",
	}); err != nil || stopped {
		return true, err
	}
	return false, nil
}

// holdIfLinksUnreadable holds a new record while the pact has links that a lost store sealed with
// an unavailable key, because the record may be shared already. It reports whether the record is
// held.
func holdIfLinksUnreadable(t *txn.Txn, rc *record.Context, holdID crdt.RecordID) (bool, error) {
	st, err := queue.LoadSystemState(t.Tx, rc.System)
	if err != nil || !st.LinksUnreadable {
		return false, err
	}
	h := holds.Hold{
		System: rc.System, Record: holdID, Key: rc.Rec.Key, Number: rc.Rec.Number, Code: holds.CodeLinkUnreadable, Outgoing: true,
		Message: "the record may be one that the pact has: the links of a lost store cannot be read without its recovery key",
	}
	if passed, err := brakes.UsePass(t, brakes.PassKindLink, &h); err != nil || passed {
		return false, err
	}
	return true, holds.Open(t, h)
}

// identifyRecord returns the ID that an unlinked local record has or will get in the pact. known
// reports that the pact has a record with the same natural key.
func identifyRecord(t *txn.Txn, rc *record.Context) (id crdt.RecordID, known bool, err error) {
	own := t.RecordID(rc.System, rc.Rec.Key)
	if named, err := crdt.ParseRecordID(rc.Rec.Correlation); err == nil && !named.IsZero() && rc.Rec.CreatedBy.Self {
		if sh, err := t.LoadShadow(rc.System, named); err != nil {
			return own, false, err
		} else if sh == nil { // otherwise a user copied the record with its correlation key
			return named, false, nil
		}
	}
	return links.MatchByKey(t, rc, own)
}

// sendsNoFields reports whether the binding sends nothing except record numbers and URLs.
func sendsNoFields(t *txn.Txn, rc *record.Context) bool {
	for _, f := range rc.Sys.Binding.Fields() {
		if rc.Sys.Binding.Sends(f) && !rc.Sys.Binding.UsesNumberOrURL(f) {
			return false
		}
	}
	return true
}

// findOwnCreate returns the open create that may have made an unlinked record. waits is true while
// the result of that create is outstanding.
func findOwnCreate(t *txn.Txn, rc *record.Context) (own *intents.Intent, waits bool, err error) {
	open, err := intents.List(t.Tx, rc.System)
	if err != nil {
		return nil, false, err
	}
	var candidates []*intents.Intent
	for _, in := range open {
		if in.Kind != connectors.WriteCreate || in.Key != "" {
			continue
		}
		if rc.Sys.Capabilities.Correlation {
			if rc.Rec.Correlation != in.Record.String() {
				continue
			}
		} else if !rc.Rec.CreatedBy.Self || in.MayExist && !matchesCreate(rc, in) {
			continue // any other create is the only open one: see creates.hasOpenKeylessCreate
		}
		if in.AwaitsDriver() {
			return nil, true, nil
		}
		candidates = append(candidates, in)
	}
	own = creates.ClosestCreate(rc, candidates)
	if len(candidates) > 1 && creates.Mismatches(rc, own) > 0 {
		return nil, false, nil // creates.HoldPossibleDuplicate handles it
	}
	return own, false, nil
}

// matchesCreate reports whether a record's initial values equal those that a create wrote. It is
// for systems without correlation keys.
func matchesCreate(rc *record.Context, in *intents.Intent) bool {
	for _, f := range intents.SortedFields(in.Fields) {
		if f.IsPart() {
			continue // systems respell set elements
		}
		w := in.Fields[f]
		observed, complete := model.TupleOf(rc.Rec.Fields, slices.Collect(maps.Keys(w.Writes)))
		if !complete {
			return false
		}
		for name, first := range model.InitialValues(rc.Rec.History, slices.Collect(maps.Keys(w.Writes)), observed) {
			if !model.TrimTextValue(first).Equal(model.TrimTextValue(w.Writes[name])) {
				return false
			}
		}
	}
	return true
}

// linkExistingRecord links a local record to a record that the pact already has. Every field then
// goes through initial sync.
func linkExistingRecord(t *txn.Txn, rc *record.Context, id crdt.RecordID) (err error) {
	link, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: id, Field: crdt.LinkField(t.Config.Site, rc.System)})
	if err != nil {
		return err
	}
	generation := t.Self.Generation
	if rc.Rec.CreatedBy.Self && link.IsZero() {
		generation = 0 // the store was lost before it published the link: see rules.InitialScalar
	}
	if rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, generation); err != nil {
		return err
	}
	if err := links.Emit(t, rc.System, id, rc.Rec.Key); err != nil {
		return err
	}
	return syncRecord(t, rc)
}

// shareNewRecord adds a local record to the pact. It emits the fields, the link, and last the
// lifecycle register, so that no other site creates an incomplete copy.
func shareNewRecord(t *txn.Txn, rc *record.Context, id crdt.RecordID) (err error) {
	if rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, t.Self.Generation); err != nil {
		return err
	}
	if err := sets.Expand(t, rc, id); err != nil {
		return err
	}
	b := rc.Sys.Binding
	for _, f := range b.Fields() {
		observed, ok := model.TupleOf(rc.Rec.Fields, b.Locals(f))
		if !ok {
			continue
		}
		if !b.Sends(f) {
			record.SetShadowField(t, rc, f, observed, shadow.Version{})
			continue
		}
		if err := fields.KindOf(rc.Pact, f).Share(t, rc, f, observed); err != nil {
			return err
		}
	}
	first, err := currentCheckpoint(t, rc)
	if err != nil {
		return err
	}
	if err := links.EmitLinkValue(t, rc.System, id, first.LinkValue(rc.Rec.Key)); err != nil {
		return err
	}
	if err := markBackfill(t, rc); err != nil {
		return err
	}
	created := model.EditTime{At: rc.Rec.Created, Class: crdt.EvidenceHistory}
	if _, _, err := ops.Emit(t, ops.Spec{
		Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), System: rc.System, When: created, Ahead: rc.ClockAhead,
	}); err != nil {
		return err
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeShared, System: rc.System, Pact: rc.Pact.Name, Record: id})
	rc.JournalField(t, "", journal.Shared, crdt.OpID{}, "")
	if err := queue.EnqueueInOtherSystems(t, rc.System, rc.Pact.Name, id); err != nil {
		return err
	}
	return syncRecord(t, rc)
}

// IngestRecord processes a record that was read from a system, whether linked or not.
func IngestRecord(t *txn.Txn, system string, rec *connectors.Record, clockAhead time.Duration) error {
	rec = model.SeparateNotes(rec)
	sys := t.Config.Systems[system]
	sys.Binding = fields.RecordBinding(t, system, rec)
	rc := &record.Context{System: system, Sys: sys, Pact: t.PactOf(system), Rec: sys.Binding.WithNumberAndURL(rec), ClockAhead: clockAhead}
	id, ok, err := t.RecordByKey(system, rec.Key)
	if err != nil {
		return err
	}
	if !ok {
		return syncUnlinkedRecord(t, rc)
	}
	if rc.Shadow, err = t.LoadShadow(system, id); err != nil {
		return err
	}
	return syncRecord(t, rc)
}
