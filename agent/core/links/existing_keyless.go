package links

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles the existing records of a type without a key, such as the tickets that two systems had before their sync
// began. The agent cannot know whether the tickets on the two sides are copies of each other. [AdvanceExisting] takes each
// system through the phases of model.Phase:
//
//   - The system whose announcement reaches the hub first shares its existing tickets (PhaseFirst).
//   - A later system that has existing tickets too waits until its binding or an operator chooses to copy or to link
//     (PhaseLater).
//   - To copy, it shares its own tickets and creates the first system's tickets (PhaseCopy).
//   - To link, it indexes its own tickets by number or by chosen fields (PhaseIndexing), matches the shared tickets with them
//     (PhaseMatching), and then shares its tickets that have found no match (PhaseLinked).
//
// A record is parked while it is on a waiting list for one of these steps. The lists of local records are ExistingWaiting (shared
// after the decision), ExistingReleased (queued to be shared or linked), ExistingIndexed (shared unless it is linked first) and
// ExistingPassive (too old to be shared). The lists of shared records are ExistingIncoming (linked or created after the decision)
// and ExistingUnmatched (held, because it may have a local copy).
//
// An announcement is a register in which a system says that it is sharing its existing records, which is called its load, or has
// finished. A system is in PhaseUnknown until the hub has ordered its announcement. A guarded system is a system to which this
// file applies. With backfill_before, a binding leaves out the records that were last changed before that date.

// isMarked reports whether the site that shared a record has flagged it as older than the sync, in a crdt.BackfillField. An
// unreadable flag counts too. life is the record's lifecycle register.
func isMarked(t *txn.Txn, life *crdt.Register) (bool, error) {
	r, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	if err != nil || r.IsZero() {
		return false, err
	}
	v, unreadable := t.Open(&r.Op)
	return unreadable != nil || v.AsText() == model.ExistingMark, nil
}

// NoteUnread is called for a listed record that the agent does not read. If only its age keeps the record from being shared, it
// still counts as an existing record of the system, and is put on the list ExistingPassive.
func NoteUnread(t *txn.Txn, system string, item connectors.Item) error {
	sys := t.Config.Systems[system]
	if !isGuarded(t, system) || sys.Manual {
		return nil
	}
	// The listing shows that the record is out of scope, so its age is not the only reason.
	if sys.Excludes != nil && sys.Excludes(item.Summary.Fields) {
		return ForgetExisting(t, system, item.Key)
	}
	if st, err := loadExisting(t, system); err != nil || !phaseOf(st).IsUndecided() {
		return err
	}
	if times, err := intents.LoadBackfillTimes(t, system); err != nil || times.ConnectedMillis == 0 {
		// The store replaces a lost store, and the decision was made before that loss.
		return err
	}
	return list(t, system, model.ExistingPassive, model.KeyItem(item.Key))
}

// hasNone reports whether a system's first listing has been read, and left no existing record unlinked.
func hasNone(t *txn.Txn, system string) (bool, error) {
	if scanned, err := pollInitialScan(t, system); err != nil || !scanned {
		return false, err
	}
	found, err := has(t, system, model.ExistingWaiting, model.ExistingReleased, model.ExistingPassive)
	return !found, err
}

// AdvanceExisting does the next step for the existing records of a system that is ready to sync. isBackfilling reports whether
// a job is still sharing existing records.
func AdvanceExisting(t *txn.Txn, system string, isBackfilling func() (bool, error)) error {
	st, err := loadExisting(t, system)
	if err != nil {
		return err
	}
	if isGuarded(t, system) {
		return advanceKeyless(t, system, isBackfilling)
	}
	// The records were parked before the pact got a key, and no longer need a decision.
	if st.GetParked() {
		if err := wakeAll(t, system, parkedKinds...); err != nil {
			return err
		}
	}
	if !t.PactOf(system).PrimaryKey || st.GetFinished() {
		return nil
	}
	return advanceTable(t, system, st)
}

// advanceKeyless is [AdvanceExisting] for a system that must choose between copying and linking.
func advanceKeyless(t *txn.Txn, system string, isBackfilling func() (bool, error)) error {
	// Note the end of the first listing, because the records that are listed later are new.
	if _, err := pollInitialScan(t, system); err != nil {
		return err
	}
	st, err := loadExisting(t, system)
	loading := st.GetAnnouncedMillis() != 0 && !st.GetFinished()
	if err != nil || !loading && !st.GetParked() {
		return err
	}
	switch phaseOf(st) {
	case model.PhaseUnknown, model.PhaseLater:
		return decide(t, system, st)
	case model.PhaseIndexing:
		return advanceIndexing(t, system)
	case model.PhaseMatching:
		return advanceMatching(t, system)
	case model.PhaseFirst, model.PhaseCopy, model.PhaseLinked:
	}
	if st.Parked {
		return wakeAll(t, system, parkedKinds...)
	}
	if busy, err := isBackfilling(); err != nil || busy {
		return err
	}
	_, err = finishIfShared(t, system)
	return err
}

// parkedKinds are the kinds of records that AdvanceExisting queues after the decision.
var parkedKinds = []model.ExistingKind{model.ExistingWaiting, model.ExistingIndexed, model.ExistingIncoming}

// wakeAll enqueues the parked records of the given kinds, and closes the system's hold.
func wakeAll(t *txn.Txn, system string, kinds ...model.ExistingKind) error {
	if err := waits.CloseHoldWithCode(t, system, holdID(), model.CodeExisting); err != nil {
		return err
	}
	if done, err := wake(t, system, kinds...); err != nil || !done {
		return err
	}
	return update(t, system, func(st *state) { st.Parked = false })
}

// enter moves a system to the phase p, and asks for another step.
func enter(t *txn.Txn, system string, p model.Phase) error {
	t.WakeAt(t.Now)
	return update(t, system, func(st *state) { st.Phase = string(p) })
}

// holdID returns the record ID for a hold that concerns a whole system and no single record.
func holdID() crdt.RecordID { return crdt.LeaseRecord() }

// decide finds out whether a system goes first. A later system that has no existing records needs no decision. For any other
// later system, it applies the configured choice, or opens a hold that asks an operator to choose.
func decide(t *txn.Txn, system string, st *state) error {
	if phaseOf(st) == model.PhaseUnknown && st.AnnouncedMillis != 0 {
		own, err := announce(t, system)
		if err != nil || own.origin.IsZero() {
			return err
		}
		others, err := earlier(t, system, &own)
		if err != nil {
			return err
		}
		// If the system's own load has already finished, a store that was lost since has done the load.
		if len(others) == 0 || !own.loading {
			return enter(t, system, model.PhaseFirst)
		}
		return enter(t, system, model.PhaseLater)
	}
	// No record waits, so no decision is needed yet.
	if !st.Parked {
		return nil
	}
	if none, err := hasNone(t, system); err != nil {
		return err
	} else if none {
		return wakeAll(t, system, model.ExistingIncoming)
	}
	if found, err := has(t, system, model.ExistingWaiting, model.ExistingReleased, model.ExistingPassive); err != nil || !found {
		return err
	}
	choice, linkBy, err := configuredChoice(t, system)
	if err != nil {
		return err
	}
	if choice != model.ChooseAsk {
		if refusal, err := ChooseForExisting(t, system, choice, linkBy); err != nil || refusal == "" {
			return err
		}
	}
	return waits.OpenHold(t, model.Hold{
		System: system, Record: holdID(), Code: model.CodeExisting,
		Message: fmt.Sprintf("this system and another one both have existing records of type %s, which has no key, so those without a link are neither shared nor created here. "+
			"If they are different records, choose copy. If they are copies of each other, choose link, "+
			"which matches equal primary keys or numbers, or a field that you name", t.PactOf(system).Record),
	})
}

// configuredChoice returns the choice in the system's binding. If the binding says to ask, it returns the choice of the only
// partner, or else ChooseAsk. The partner's choice to link is ignored if this system has a backfill_before, because a partner
// must not have records linked that this system would not share.
func configuredChoice(t *txn.Txn, system string) (choice model.Choice, linkBy []crdt.Field, err error) {
	sys := t.Config.Systems[system]
	if sys.OnExisting != model.ChooseAsk {
		return sys.OnExisting, sys.LinkBy, nil
	}
	partner, err := onlyPartner(t, system)
	choice = model.Choice(partner.choice)
	mayFollowPartner := choice == model.ChooseCopy || choice == model.ChooseLink && sys.BackfillBefore.IsZero()
	if err != nil || !mayFollowPartner {
		return model.ChooseAsk, nil, err
	}
	for _, f := range partner.linkBy {
		linkBy = append(linkBy, crdt.Field(f))
	}
	return choice, linkBy, nil
}

// ChooseForExisting starts to copy or to link the existing records of a system. Linking matches records with equal values in
// the fields linkBy, or with equal numbers if linkBy is empty. If a field cannot be used for linking, it changes nothing and
// returns the reason as refusal.
func ChooseForExisting(t *txn.Txn, system string, choice model.Choice, linkBy []crdt.Field) (refusal string, err error) {
	next, names := model.PhaseCopy, []string{}
	if choice == model.ChooseLink {
		next = model.PhaseIndexing
		for _, name := range linkBy {
			f, ok := t.PactOf(system).Field(name)
			if !ok || !model.IsLinkable(f) || !slices.Contains(t.BindingOf(system).Fields(), name) {
				return fmt.Sprintf("%q is not a mapped field with one plain value", name), nil
			}
			names = append(names, string(name))
		}
	}
	if err := waits.CloseHoldWithCode(t, system, holdID(), model.CodeExisting); err != nil {
		return "", err
	}
	if err := update(t, system, func(st *state) { st.LinkBy, st.Parked = names, true }); err != nil {
		return "", err
	}
	return "", enter(t, system, next)
}

// CopyUnlinked is called when an operator links a system's existing copies by hand. It chooses copying for the records that
// remain unlinked, unless the system has already chosen.
func CopyUnlinked(t *txn.Txn, system string) error {
	st, err := loadExisting(t, system)
	if err != nil || !isGuarded(t, system) || !phaseOf(st).IsUndecided() {
		return err
	}
	_, err = ChooseForExisting(t, system, model.ChooseCopy, nil)
	return err
}

// RecheckExisting enqueues reads of up to maxWakeups local records that wait for the decision, because they may be gone.
func RecheckExisting(t *txn.Txn, system string) error {
	_, err := wake(t, system, model.ExistingWaiting)
	return err
}

// AnnounceBackfill announces a system whose job is about to share old records, and reports whether the job may begin. The job
// waits until the hub has ordered the announcement, so that the job can count the records as shared.
func AnnounceBackfill(t *txn.Txn, system string) (ready bool, err error) {
	st, err := loadExisting(t, system)
	if err != nil || !isGuarded(t, system) || phaseOf(st) != model.PhaseUnknown {
		return err == nil, err
	}
	_, err = announce(t, system)
	return false, err
}

// advanceIndexing has the existing local records read, which indexes them. When all are read, the system starts matching.
func advanceIndexing(t *txn.Txn, system string) error {
	if done, err := wake(t, system, model.ExistingWaiting, model.ExistingPassive); err != nil || !done {
		return err
	}
	if scanned, err := pollInitialScan(t, system); err != nil || !scanned {
		return err
	}
	if unread, err := has(t, system, model.ExistingReleased); err != nil || unread {
		return err
	}
	return enter(t, system, model.PhaseMatching)
}

// advanceMatching enqueues the existing records of the other systems, to be matched with the indexed local records. The system
// enters PhaseLinked when the earlier systems have finished their loads, and every queued shared record has been tried once,
// and no shared record is held as unmatched.
func advanceMatching(t *txn.Txn, system string) error {
	if done, err := wake(t, system, model.ExistingIncoming); err != nil || !done {
		return err
	}
	own, err := ownAnnouncement(t, system)
	if err != nil {
		return err
	}
	others, err := earlier(t, system, &own)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(others, func(a announcement) bool { return a.loading }); i >= 0 {
		return waits.OpenHold(t, model.Hold{
			System: system, Record: holdID(), Code: model.CodeExisting, Quiet: true,
			Message: "the existing records are being linked; those without a match are shared once " + string(others[i].site) + " has shared all of its own",
		})
	}
	if pending, err := waits.HasUntriedRecord(t, system); err != nil || pending {
		return err
	}
	if ambiguous, err := has(t, system, model.ExistingUnmatched); err != nil || ambiguous {
		return err
	}
	return enter(t, system, model.PhaseLinked)
}

// localDigest returns the ID under which a local record is indexed for linking. The ID is a hash of the fields linkBy, or of
// the record's number if linkBy is empty. ok is false if a field has no value in the pact's form, or if all fields are null.
func localDigest(t *txn.Txn, rc *plan.Context, linkBy []string) (digest crdt.RecordID, ok bool) {
	if len(linkBy) == 0 {
		return t.NaturalID(rc.Pact, []value.Value{value.Text(rc.LocalName())}), true
	}
	var values []value.Value
	for _, f := range linkBy {
		v, ok := model.PactValue(rc.Sys.Binding, crdt.Field(f), rc.Rec.Fields)
		if !ok {
			return digest, false
		}
		values = append(values, v)
	}
	return t.NaturalID(rc.Pact, values), slices.ContainsFunc(values, func(v value.Value) bool { return !v.IsNull() })
}

// sharedDigest is localDigest for the shared record with the lifecycle register life. It uses the number that the site which
// shared the record has published. ok is false if that number is needed and is missing or unreadable.
func sharedDigest(t *txn.Txn, rc *plan.Context, life *crdt.Register, linkBy []string) (digest crdt.RecordID, ok bool, err error) {
	var values []value.Value
	for _, f := range linkBy {
		r, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.Field(f)))
		if err != nil {
			return digest, false, err
		}
		v, _ := txn.ReadableValue(t, rc.Pact, &r)
		values = append(values, v)
	}
	if len(linkBy) > 0 {
		return t.NaturalID(rc.Pact, values), true, nil
	}
	names, err := localfeed.FieldsOf(t.Tx, life.Op.Key, func(f crdt.Field) bool {
		site, _, ok := f.NumberOf()
		return ok && site == life.Op.Author.Site
	})
	if err != nil || len(names) == 0 {
		return digest, false, err
	}
	r, err := t.DesiredRegister(life.Op.Key.Sibling(names[0]))
	if err != nil {
		return digest, false, err
	}
	number, unreadable := t.Open(&r.Op)
	if unreadable != nil || number.Kind() != value.KindList || number.Len() == 0 {
		return digest, false, nil
	}
	return t.NaturalID(rc.Pact, []value.Value{number.At(0)}), true, nil
}

// SettleExisting ends the hold of a shared record that could not be matched. It is called when the record has been linked,
// matched or deleted.
func SettleExisting(t *txn.Txn, system string, id crdt.RecordID) error {
	if removed, err := unlist(t, system, model.ExistingUnmatched, model.RecordItem(id)); err != nil || !removed {
		return err
	}
	t.RequestScheduling(system)
	return waits.CloseHoldWithCode(t, system, id, model.CodeExistingUnmatched)
}

// Announce tells the other sites that a system has existing records, unless it has done so.
func Announce(t *txn.Txn, system string) error {
	_, err := announce(t, system)
	return err
}

// CopyExisting decides that the existing records of a system are copied.
func CopyExisting(t *txn.Txn, system string) error { return enter(t, system, model.PhaseCopy) }

// IndexExisting indexes an existing local record under its localDigest, so that a shared record with the same digest finds it.
func IndexExisting(t *txn.Txn, rc *plan.Context) error {
	st, err := loadExisting(t, rc.System)
	if digest, ok := localDigest(t, rc, st.GetLinkBy()); err == nil && ok {
		return shadow.PutUnlinked(t.Tx, rc.System, digest, shadow.Unlinked{Key: rc.Rec.Key})
	}
	return err
}

// LoadExisting sets the facts about a shared record that may have an existing local copy. life is its lifecycle register.
func LoadExisting(t *txn.Txn, rc *plan.Context, life *crdt.Register, facts *plan.SharedFacts) error {
	st, err := loadExisting(t, rc.System)
	if err != nil || !isGuarded(t, rc.System) {
		return err
	}
	if facts.Existed, err = isMarked(t, life); err != nil || !facts.Existed {
		return err
	}
	if phaseOf(st).IsUndecided() {
		facts.NoneHere, err = hasNone(t, rc.System)
		return err
	}
	var digest crdt.RecordID
	if digest, facts.Comparable, err = sharedDigest(t, rc, life, st.LinkBy); err != nil || !facts.Comparable {
		return err
	}
	facts.Matches, err = shadow.ListUnlinked(t.Tx, rc.System, digest)
	return err
}
