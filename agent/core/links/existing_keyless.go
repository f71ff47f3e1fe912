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

// isMarked reports whether a record existed in its system before it was bound. life is its lifecycle register.
func isMarked(t *txn.Txn, life *crdt.Register) (bool, error) {
	r, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	if err != nil || r.IsZero() {
		return false, err
	}
	v, unreadable := t.Open(&r.Op)
	return unreadable != nil || v.AsText() == model.ExistingMark, nil
}

// NoteUnread counts a listed record that is not read, if only its age keeps it from being shared.
func NoteUnread(t *txn.Txn, system string, item connectors.Item) error {
	sys := t.Config.Systems[system]
	if !isGuarded(t, system) || sys.Manual {
		return nil
	}
	if sys.Excludes != nil && sys.Excludes(item.Summary.Fields) {
		return ForgetExisting(t, system, item.Key)
	}
	if st, err := loadExisting(t, system); err != nil || !phaseOf(st).IsUndecided() {
		return err
	}
	if times, err := intents.LoadBackfillTimes(t, system); err != nil || times.ConnectedMillis == 0 {
		return err // the lost store had the decision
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

// AdvanceExisting continues with the existing records of a system that is ready to sync. isBackfilling is called to find out
// whether a job is sharing further ones.
func AdvanceExisting(t *txn.Txn, system string, isBackfilling func() (bool, error)) error {
	st, err := loadExisting(t, system)
	if err != nil {
		return err
	}
	if isGuarded(t, system) {
		return advanceKeyless(t, system, isBackfilling)
	}
	if st.GetParked() { // the pact has a key by now
		if err := wakeAll(t, system, parkedKinds...); err != nil {
			return err
		}
	}
	if !t.PactOf(system).PrimaryKey || st.GetFinished() {
		return nil
	}
	return advanceTable(t, system, st)
}

func advanceKeyless(t *txn.Txn, system string, isBackfilling func() (bool, error)) error {
	if _, err := pollInitialScan(t, system); err != nil { // records that are listed later are new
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

func enter(t *txn.Txn, system string, p model.Phase) error {
	t.WakeAt(t.Now)
	return update(t, system, func(st *state) { st.Phase = string(p) })
}

// holdID returns the record ID of the hold of a whole system.
func holdID() crdt.RecordID { return crdt.LeaseRecord() }

// decide finds out whether a system goes first, and otherwise applies the configured choice or asks for one.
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
		if len(others) == 0 || !own.loading { // a finished load is that of a lost store
			return enter(t, system, model.PhaseFirst)
		}
		return enter(t, system, model.PhaseLater)
	}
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

// configuredChoice returns the choice in the binding, or else that of the only partner. A partner cannot have
// records linked that this system would not share.
func configuredChoice(t *txn.Txn, system string) (choice model.Choice, linkBy []crdt.Field, err error) {
	sys := t.Config.Systems[system]
	if sys.OnExisting != model.ChooseAsk {
		return sys.OnExisting, sys.LinkBy, nil
	}
	partner, err := onlyPartner(t, system)
	if choice = model.Choice(partner.choice); err != nil || choice != model.ChooseCopy && (choice != model.ChooseLink || !sys.BackfillBefore.IsZero()) {
		return model.ChooseAsk, nil, err
	}
	for _, f := range partner.linkBy {
		linkBy = append(linkBy, crdt.Field(f))
	}
	return choice, linkBy, nil
}

// ChooseForExisting copies or links the existing records of a system. Linking matches equal values of the fields in linkBy, or
// else equal numbers. If that is impossible, Choose changes nothing and returns the reason.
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

// CopyUnlinked chooses copying for a system whose copies an operator links one by one, unless it has a choice.
func CopyUnlinked(t *txn.Txn, system string) error {
	st, err := loadExisting(t, system)
	if err != nil || !isGuarded(t, system) || !phaseOf(st).IsUndecided() {
		return err
	}
	_, err = ChooseForExisting(t, system, model.ChooseCopy, nil)
	return err
}

// RecheckExisting reads some of the local records again that wait for the decision, because they may be gone.
func RecheckExisting(t *txn.Txn, system string) error {
	_, err := wake(t, system, model.ExistingWaiting)
	return err
}

// AnnounceBackfill announces a system whose job is about to share old records, and reports whether the job may
// begin. It waits for the hub's order, so that it can count the records as shared.
func AnnounceBackfill(t *txn.Txn, system string) (ready bool, err error) {
	st, err := loadExisting(t, system)
	if err != nil || !isGuarded(t, system) || phaseOf(st) != model.PhaseUnknown {
		return err == nil, err
	}
	_, err = announce(t, system)
	return false, err
}

// advanceIndexing reads the existing local records, which indexes them.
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

// advanceMatching waits until each existing record of the other systems has been matched.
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

// localDigest returns the ID under which a local record is indexed for linking. ok is false if a value is missing.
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

// sharedDigest is localDigest for a shared record. Its number is the one that its origin has published.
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

// SettleExisting ends the hold of a shared record that could not be matched, because it is linked, matched or deleted now.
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

// IndexExisting indexes an existing local record for linking.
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
