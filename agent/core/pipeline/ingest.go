package pipeline

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// IngestRecord processes a record that was read from a system, whether linked or not.
func IngestRecord(t *txn.Txn, system string, rec *connectors.Record, read record.ReadInfo) error {
	rc := NewContext(t, system, rec, read)
	id, ok, err := t.RecordByKey(system, rec.Key)
	if err != nil {
		return err
	}
	if !ok {
		return syncUnlinkedRecord(t, rc)
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	rc.SetShadow(sh)
	return syncRecord(t, rc)
}

// IngestWritten is IngestRecord for the record that was read back after a write to the shared record id.
// It saves the lookup of the link.
func IngestWritten(t *txn.Txn, system string, id crdt.RecordID, rec *connectors.Record, read record.ReadInfo) error {
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	if sh == nil || sh.Key != rec.Key {
		return IngestRecord(t, system, rec, read)
	}
	rc := NewContext(t, system, rec, read)
	rc.SetShadow(sh)
	return syncRecord(t, rc)
}

// IngestCreated links and syncs the record that was read back after the create in.
func IngestCreated(t *txn.Txn, system string, in *plan.Intent, rec *connectors.Record, read record.ReadInfo) error {
	sh, err := lifecycle.LinkUnpublished(t, system, in, rec.Key)
	if err != nil {
		return err
	}
	if err := intents.Save(t, system, in); err != nil {
		return err
	}
	rc := NewContext(t, system, rec, read)
	rc.Shadow = sh
	lifecycle.AdmitLinked(t, rc, in) // the link then has its final exemption, and is emitted once
	earlier, err := links.Register(t, system, in.Record)
	if err != nil {
		return err
	}
	// Without a history the link needs a checkpoint, and a first link can carry that in the same op.
	if rc.Sys.Capabilities.History || rec.Deleted || rc.IsRebuilding() || !earlier.IsZero() {
		return emitLinkAndSync(t, rc)
	}
	rc.LinkDue = true
	if err := syncRecord(t, rc); err != nil || !rc.LinkDue {
		return err
	}
	return links.Emit(t, system, rc.Shadow) // the read did not confirm the create
}

// NewContext returns the context for a read of a record, without its shadow.
func NewContext(t *txn.Txn, system string, rec *connectors.Record, read record.ReadInfo) *record.Context {
	rc := record.NewContext(t, system)
	rec = plan.SeparateNotes(rec, rc.Sys.Addressees)
	rc.Sys.Binding = model.ForRecord(rc.Sys.Binding, rec)
	rc.Rec, rc.ReadInfo = rc.Sys.Binding.WithNumberAndURL(rec), read
	t.Fail(rc.LoadOrigin(t))
	return rc
}

// syncUnlinkedRecord handles a local record without a link. It may be the result of the agent's own
// create, a record that the pact already has, or a new record to share.
func syncUnlinkedRecord(t *txn.Txn, rc *record.Context) error {
	if waits, err := links.FollowMove(t, rc); err != nil || waits {
		return err
	}
	if rc.Shadow != nil {
		rc.SetShadow(rc.Shadow)
		return syncRecord(t, rc)
	}
	if err := collectCommands(t, rc); err != nil {
		return err
	}
	if err := links.ClassifyExisting(t, rc); err != nil {
		return err
	}
	if erased, err := erasure.HandleRead(t, rc); err != nil {
		return err
	} else if erased { // a new record with its natural key must neither reach it nor duplicate it
		return refuseRecord(t, rc, links.Admission{Verdict: links.Erased}, !rc.Rec.Deleted || rc.Sys.Capabilities.Archives)
	}
	for _, code := range []string{model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeRefWaiting} {
		if code == model.CodeRefWaiting && len(rc.Sys.KeyTargets) > 0 { // its age limits the wait for a missing target
			continue
		}
		if err := waits.CloseHoldWithCode(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), code); err != nil {
			return err
		}
	}
	if err := lifecycle.CloseRestrictedUnlinked(t, rc); err != nil {
		return err
	}
	if duplicate, err := lifecycle.HandleKnownDuplicate(t, rc); err != nil || duplicate {
		return err
	}
	if rc.Rec.Deleted {
		if err := lifecycle.ReportMatch(t, rc, t.RecordID(rc.System, rc.Rec.Key), links.Admission{Verdict: links.Deleted}); err != nil {
			return err
		}
		forgotten, err := lifecycle.IsForgottenCreate(t, rc)
		if err != nil {
			return err
		}
		if !forgotten {
			return refuseRecord(t, rc, links.Admission{Verdict: links.Deleted}, rc.Sys.Capabilities.Archives)
		}
	}
	if unlinked, err := shadow.IsMarkedUnlinked(t.Tx, rc.System, rc.Rec.Key); err != nil || unlinked {
		return err
	}
	own, done, err := lifecycle.FindOwnCreate(t, rc)
	if err != nil || done {
		return err
	}
	if own != nil {
		if err := lifecycle.LinkCreatedRecord(t, rc.System, own, rc.Rec.Key); err != nil {
			return err
		}
		own.State = plan.IntentDone
		if err := intents.Save(t, rc.System, own); err != nil {
			return err
		}
		return IngestRecord(t, rc.System, rc.Rec, rc.ReadInfo)
	}
	// The store may be stale. Wait for the feed, which shows whether the record was shared before:
	// a counter that is shared twice would double without causing a conflict.
	if rc.Rec.CreatedBy.Self || t.Self.IsRecovered() {
		caughtUp, err := t.FeedCaughtUp(rc.Pact.Name)
		if err != nil {
			return err
		}
		if !caughtUp {
			return waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
		}
	}
	return admitRecord(t, rc)
}

// admitRecord links or shares an unlinked record that no open create explains.
func admitRecord(t *txn.Txn, rc *record.Context) error {
	id, keyMatch, err := identifyRecord(t, rc)
	if err != nil {
		return err
	}
	claim, err := claimOf(t, rc, id, keyMatch)
	if err != nil {
		return err
	}
	a := links.Admit(rc, claim)
	admitted := a.Verdict == links.Admitted
	holdID := t.RecordID(rc.System, rc.Rec.Key) // holds use the ID derived from the local key
	if err := lifecycle.ReportMatch(t, rc, holdID, a); err != nil {
		return err
	}
	if blocked, err := holdIfOtherAgent(t, rc, id, admitted); err != nil || blocked {
		return err
	}
	if admitted {
		former, certain, err := links.FormerRecord(t, rc)
		if err != nil {
			return err
		}
		if certain {
			return linkLostRecord(t, rc, former)
		}
		id = cmp.Or(former, id)
		if id, err = erasure.AdmitAs(t, rc, id); err != nil || id.IsZero() {
			return err
		}
		if waits, err := deferIfKeyMissing(t, rc, id, keyMatch); err != nil || waits {
			return err
		}
		if held, err := links.HoldIfNeighborHasRival(t, rc); err != nil || held {
			return err
		}
	}
	if a.Linkable && !keyMatch {
		if shared, err := relinkIfShared(t, rc, id, claim.Exempt && !a.Matches); err != nil || shared {
			return err
		}
	}
	switch {
	case !admitted:
		return refuseRecord(t, rc, a, keyMatch)
	case keyMatch:
		if waits, err := debounceUnlinked(t, rc, rc.Pact.Key); err != nil || waits { // a half-typed key may match the wrong record
			return err
		}
		return linkByNaturalKey(t, rc, id)
	}
	if waits, err := debounceUnlinked(t, rc, rc.Sys.Binding.Fields()); err != nil || waits {
		return err
	}
	held, err := deferNewRecord(t, rc, holdID)
	if err != nil {
		return err
	}
	if held {
		return links.IndexUnlinked(t, rc, false)
	}
	if err := links.ForgetUnlinked(t, rc.System, rc.Rec.Key); err != nil {
		return err
	}
	return shareNewRecord(t, rc, id)
}

// claimOf returns the evidence that an unlinked record belongs to the pact. id and keyMatch are the
// results of identifyRecord.
func claimOf(t *txn.Txn, rc *record.Context, id crdt.RecordID, keyMatch bool) (c links.Claim, err error) {
	if c.Unselected, err = awaitsRequest(t, rc); err != nil {
		return c, err
	}
	if keyMatch { // which is no evidence, because a partner can guess natural keys
		if !c.Unselected && len(rc.Pact.Members) > 1 {
			c.Unselected, err = awaitsBackfill(t, rc)
		}
		return c, err
	}
	r, err := links.Register(t, rc.System, id)
	if err != nil {
		return c, err
	}
	c.Unselected = c.Unselected && r.IsZero() // otherwise it was requested before the store was lost
	if shared, err := isShared(t, rc.Pact, id); err != nil || !shared {
		return c, err
	}
	link, _ := links.Open(t, &r)
	named, _ := t.CorrelatedID(rc.Pact, rc.Rec.Correlation)
	created := rc.Rec.CreatedBy.Self && named == id
	c.Linked = link.Key == rc.Rec.Key && !link.Unlinked
	c.Exempt = created && r.IsZero() || (created || c.Linked) && link.Exempt
	return c, nil
}

// isShared reports whether id is a record of type p.Record, live or deleted.
func isShared(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (bool, error) {
	life, err := t.DesiredRegister(record.Key(p, id, crdt.FieldLifecycle))
	return !life.IsZero(), err
}

// refuseRecord handles an unlinked record that the gate has refused with a.
func refuseRecord(t *txn.Txn, rc *record.Context, a links.Admission, keyMatch bool) error {
	if err := ForgetUnlinked(t, rc.System, rc.Rec.Key); err != nil {
		return err
	}
	if err := links.IndexUnlinked(t, rc, true); err != nil {
		return err
	}
	if keyMatch {
		if err := lifecycle.HoldOutOfScope(t, rc, a); err != nil {
			return err
		}
	}
	if a.Verdict != links.Restricted || sendsNoFields(rc) {
		return nil
	}
	return lifecycle.HoldRestrictedUnlinked(t, rc)
}

// holdIfOtherAgent reports whether an unlinked record must not become record id, because another
// agent uses the system's name. It then holds the record, if that is eligible for sharing.
func holdIfOtherAgent(t *txn.Txn, rc *record.Context, id crdt.RecordID, eligible bool) (bool, error) {
	message, err := links.CheckOtherAgent(t, rc.System, id)
	if err != nil || message == "" {
		return false, err
	}
	if err := links.IndexUnlinked(t, rc, !eligible); err != nil || !eligible {
		return true, err
	}
	return true, waits.OpenHold(t, model.Hold{
		System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number,
		Code: model.CodeLinkOtherAgent, Outgoing: true, Message: message,
	})
}

// deferIfKeyMissing schedules another read of an unlinked record if it may belong to a shared record
// whose encryption key is missing, and reports whether it did. id and keyMatch are the results of
// identifyRecord.
func deferIfKeyMissing(t *txn.Txn, rc *record.Context, id crdt.RecordID, keyMatch bool) (bool, error) {
	waiting, err := txn.RecordLacksKey(t, rc.Pact, id)
	if err == nil && !waiting && !keyMatch {
		waiting, err = links.MayMatchSealedKey(t, rc)
	}
	if err != nil || !waiting {
		return false, err
	}
	if err := links.IndexUnlinked(t, rc, false); err != nil {
		return true, err
	}
	return true, waits.RetryLater(t, rc.System, model.KeyItem(rc.Rec.Key), rc.Attempts, 0)
}

// relinkIfShared links a local record to id if the pact has that record already, and reports whether
// it does. If id has another local record, this one is marked as unlinked instead.
func relinkIfShared(t *txn.Txn, rc *record.Context, id crdt.RecordID, exempt bool) (bool, error) {
	if shared, err := isShared(t, rc.Pact, id); err != nil || !shared {
		return false, err
	}
	taken, err := links.HasLiveLink(t, rc.System, id)
	if err != nil {
		return false, err
	}
	if taken { // an operator linked id to another record; the register no longer shows the unlink of this one
		t.AddJournalLine(rc.Pact.Name, id, journal.Line{Kind: journal.Unlinked, System: rc.System, Note: "unlinked from " + string(rc.Rec.Key)})
		return true, shadow.MarkUnlinked(t.Tx, rc.System, id, rc.Rec.Key)
	}
	return true, linkExistingRecord(t, rc, id, exempt)
}

// debounceUnlinked schedules another read of a record that a user created, if any of the given
// fields changed within its debounce time. It reports whether it did.
func debounceUnlinked(t *txn.Txn, rc *record.Context, mapped []crdt.Field) (bool, error) {
	due := fields.DebounceDeadline(t, rc, mapped)
	if due <= t.Now || rc.Rec.CreatedBy.Self {
		return false, nil
	}
	if err := links.IndexUnlinked(t, rc, false); err != nil {
		return true, err
	}
	if err := links.RememberExisting(t, rc); err != nil {
		return true, err
	}
	return true, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), due)
}

// deferNewRecord reports whether a record must not be shared yet. It then opens a hold, unless the
// binding sends nothing or the record only awaits a backfill.
func deferNewRecord(t *txn.Txn, rc *record.Context, holdID crdt.RecordID) (bool, error) {
	old, err := awaitsBackfill(t, rc)
	if err != nil {
		return true, err
	}
	unshared := old || sendsNoFields(rc)
	if err := waits.CloseHoldWithCode(t, rc.System, holdID, model.CodeKeyCollision); err != nil { // the other row is gone
		return true, err
	}
	if waits, err := links.DeferSharingExisting(t, rc, unshared); err != nil || waits || unshared {
		return true, err
	}
	if waits, err := deferRow(t, rc); err != nil || waits {
		return true, err
	}
	held, err := holdNewRecord(t, rc, holdID)
	if err != nil || !held || len(rc.Pact.Key) > 0 {
		return held, err
	}
	return true, links.RememberExisting(t, rc)
}

// holdNewRecord opens a hold if a record that is to be shared must wait, and reports whether it did.
func holdNewRecord(t *txn.Txn, rc *record.Context, holdID crdt.RecordID) (bool, error) {
	if held, err := lifecycle.HoldPossibleDuplicate(t, rc, holdID); err != nil || held {
		return true, err
	}
	if held, err := holdIfLinksUnreadable(t, rc, holdID); err != nil || held {
		return true, err
	}
	if waits, err := refs.DeferSharing(t, rc); err != nil || waits {
		return true, err
	}
	return waits.ApplyBrake(t, model.BrakeCreateOut, model.Hold{
		System: rc.System, Record: holdID, Key: rc.Rec.Key, Number: rc.Rec.Number, Outgoing: true,
		Message: "more records were to be shared within an hour than the brake allows",
	})
}

// holdIfLinksUnreadable holds a new record while the pact has links that a lost store sealed with
// an unavailable key, because the record may be shared already. It reports whether the record is
// held.
func holdIfLinksUnreadable(t *txn.Txn, rc *record.Context, holdID crdt.RecordID) (bool, error) {
	st, err := waits.LoadSystemState(t.Tx, rc.System)
	if err != nil || !links.HasUnreadable(t, rc.System, st) {
		return false, err
	}
	h := model.Hold{
		System: rc.System, Record: holdID, Key: rc.Rec.Key, Number: rc.Rec.Number, Code: model.CodeLinkUnreadable, Outgoing: true,
		Message: "the record may be shared already: the links of a lost store cannot be read without its recovery key",
	}
	if passed, err := waits.UsePass(t, waits.PassKindLink, &h); err != nil || passed {
		return false, err
	}
	return true, waits.OpenHold(t, h)
}

// identifyRecord returns the ID that an unlinked local record has or will get in the pact. keyMatch
// reports that the pact has a record with the same natural key.
func identifyRecord(t *txn.Txn, rc *record.Context) (id crdt.RecordID, keyMatch bool, err error) {
	own := t.RecordID(rc.System, rc.Rec.Key)
	named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation)
	if !ok || !rc.Rec.CreatedBy.Self {
		return links.MatchByKey(t, rc, own)
	}
	if rc.Pact.PrimaryKey { // a table may keep the correlation key of a deleted row for the next one
		id, keyMatch, err = links.MatchByKey(t, rc, own)
		if err != nil || id != named {
			return id, keyMatch, err
		}
		link, err := links.Register(t, rc.System, id)
		return id, keyMatch && !link.IsZero(), err // a lost store may not have published the link
	}
	if sh, err := t.LoadShadow(rc.System, named); err != nil {
		return own, false, err
	} else if sh != nil { // a user copied the record with its correlation key
		return links.MatchByKey(t, rc, own)
	}
	if shared, err := isShared(t, rc.Pact, named); err != nil || shared {
		return named, false, err
	}
	// Either the record was created for another pact or type, and named is as good as any ID, or its ops
	// were lost with a store, and named lets its other copies find it.
	return links.MatchByKey(t, rc, named)
}

// sendsNoFields reports whether the binding sends nothing except record numbers and URLs.
func sendsNoFields(rc *record.Context) bool {
	for _, f := range rc.Sys.Binding.Fields() {
		if rc.Sys.Binding.Sends(f) && !rc.Sys.Binding.UsesNumberOrURL(f) {
			return false
		}
	}
	return true
}

// linkExistingRecord links a local record to a record that the pact already has. Every field then
// goes through initial sync.
func linkExistingRecord(t *txn.Txn, rc *record.Context, id crdt.RecordID, exempt bool) (err error) {
	link, err := links.Register(t, rc.System, id)
	if err != nil {
		return err
	}
	generation := t.Self.Generation
	if rc.Rec.CreatedBy.Self && link.IsZero() {
		generation = 0 // the store was lost before it published the link: see plan.InitialScalar
	}
	if rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, generation); err != nil {
		return err
	}
	if exempt {
		links.Exempt(t, rc.System, rc.Shadow)
	}
	return emitLinkAndSync(t, rc)
}

// linkLostRecord restores a link that was lost with the store, and syncs the record.
func linkLostRecord(t *txn.Txn, rc *record.Context, id crdt.RecordID) (err error) {
	if rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, 0); err != nil {
		return err
	}
	return emitLinkAndSync(t, rc)
}

func emitLinkAndSync(t *txn.Txn, rc *record.Context) error {
	if err := links.Emit(t, rc.System, rc.Shadow); err != nil {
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
	if err := links.IndexSharedRow(t, rc); err != nil {
		return err
	}
	if err := fields.ExpandSets(t, rc, id); err != nil {
		return err
	}
	if err := fields.Share(t, rc); err != nil {
		return err
	}
	b := rc.Sys.Binding
	for _, f := range b.Fields() {
		if !b.Sends(f) || !model.HasAll(rc.Rec.Fields, b.Locals(f)) {
			continue
		}
		if err := links.IndexIdentifiers(t, rc.Pact, id, f); err != nil { // a create may come before the op's echo
			return err
		}
	}
	if err := emitFirstCheckpoint(t, rc); err != nil {
		return err
	}
	if err := markBackfill(t, rc); err != nil {
		return err
	}
	if rc.Existing { // another site may link it by its number
		if err := reports.UpdateNumber(t, rc); err != nil {
			return err
		}
	}
	if err := lifecycle.EmitCreated(t, rc, &crdt.Register{}); err != nil {
		return err
	}
	return finishSharing(t, rc)
}

// finishSharing reports a newly shared record, enqueues it in the agent's other systems, and syncs it.
func finishSharing(t *txn.Txn, rc *record.Context) error {
	id := rc.Shadow.ID
	t.AddEffect(effect.Notice{Kind: effect.NoticeShared, System: rc.System, Pact: rc.Pact.Name, Record: id})
	rc.JournalField(t, "", journal.Shared, crdt.OpID{}, "")
	if err := waits.EnqueueInOtherSystems(t, rc.System, rc.Pact, id); err != nil {
		return err
	}
	return syncRecord(t, rc)
}
