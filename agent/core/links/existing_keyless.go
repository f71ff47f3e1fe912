package links

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A phase is how far a system has got with its existing records. The phases follow each other in this order, and
// phaseFirst, phaseCopy and phaseLinked are final.
type phase string

const (
	phaseUnknown  phase = ""         // the system has not announced records, or the hub has not ordered that yet
	phaseFirst    phase = "first"    // it goes first; for a table, its turn has come
	phaseLater    phase = "later"    // another system goes first
	phaseCopy     phase = "copy"     // the records of both are copied
	phaseIndexing phase = "indexing" // they are linked; the local ones are being read
	phaseMatching phase = "matching" // the shared ones are being matched with them
	phaseLinked   phase = "linked"   // the remaining local ones are shared
)

func (p phase) isUndecided() bool { return p == phaseUnknown || p == phaseLater }

func (p phase) links() bool { return p == phaseIndexing || p == phaseMatching || p == phaseLinked }

// mark is the value of the crdt.BackfillField of an existing record without a key.
const mark = "existing"

// BackfillMark returns the value for the crdt.BackfillField of a record that is being shared, and whether other
// sites need it to recognize an existing record.
func BackfillMark(t *txn.Txn, rc *record.Context) (v value.Value, needed bool) {
	if rc.Existing && isGuarded(t, rc.System) {
		return value.Text(mark), true
	}
	return value.Bool(true), false
}

// isMarked reports whether a record existed in its system before it was bound. life is its lifecycle register.
func isMarked(t *txn.Txn, life *crdt.Register) (bool, error) {
	r, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	if err != nil || r.IsZero() {
		return false, err
	}
	v, unreadable := t.Open(&r.Op)
	return unreadable != nil || v.AsText() == mark, nil
}

// DeferSharingExisting reports whether an unlinked record in scope must not be shared yet. unshared means that the caller
// does not share it anyway, because it is too old or the binding sends nothing.
func DeferSharingExisting(t *txn.Txn, rc *record.Context, unshared bool) (bool, error) {
	if !isGuarded(t, rc.System) || !rc.Existing && (!unshared || !rc.Sys.PredatesBackfill(rc.Rec)) {
		return false, nil
	}
	st, err := loadExisting(t, rc.System)
	if err != nil {
		return false, err
	}
	it, p := model.KeyItem(rc.Rec.Key), phase(st.GetPhase())
	switch {
	case p.isUndecided() && unshared:
		return true, notePassive(t, rc.System, it)
	case p.isUndecided():
		if _, err := announce(t, rc.System); err != nil {
			return true, err
		}
		if rc.Sys.OnExisting == model.ChooseCopy { // whichever system goes first
			return false, enter(t, rc.System, phaseCopy)
		}
		return true, park(t, rc.System, waiting, it)
	case !p.links() || p == phaseLinked && !unshared:
		return false, nil
	}
	if digest, ok := localDigest(t, rc, st.LinkBy); ok {
		if err := shadow.PutUnlinked(t.Tx, rc.System, digest, shadow.Unlinked{Key: rc.Rec.Key}); err != nil {
			return true, err
		}
	}
	if unshared {
		return true, nil
	}
	return true, park(t, rc.System, indexed, it)
}

// NoteUnread counts a listed record that is not read, if only its age keeps it from being shared.
func NoteUnread(t *txn.Txn, system string, item connectors.Item) error {
	sys := t.Config.Systems[system]
	if !isGuarded(t, system) || sys.Manual {
		return nil
	}
	if sys.Excludes != nil && sys.Excludes(item.Summary.Fields) {
		_, err := ForgetExisting(t, system, item.Key)
		return err
	}
	if st, err := loadExisting(t, system); err != nil || !phase(st.GetPhase()).isUndecided() {
		return err
	}
	return notePassive(t, system, model.KeyItem(item.Key))
}

func notePassive(t *txn.Txn, system string, it model.Item) error {
	if times, err := intents.LoadBackfillTimes(t, system); err != nil || times.ConnectedMillis == 0 {
		return err // the lost store had the decision
	}
	return list(t, system, passive, it)
}

// DeferCreateForExisting reports whether a shared record must not be created, because it waits for the decision or was linked
// to an existing local record. life is its lifecycle register.
func DeferCreateForExisting(t *txn.Txn, rc *record.Context, life *crdt.Register) (bool, error) {
	if !isGuarded(t, rc.System) {
		return false, nil
	}
	st, err := loadExisting(t, rc.System)
	p := phase(st.GetPhase())
	if err != nil || p == phaseFirst || p == phaseCopy {
		return false, err
	}
	if marked, err := isMarked(t, life); err != nil || !marked {
		return false, err
	}
	if p == phaseMatching || p == phaseLinked {
		return linkByDigest(t, rc, life, st.LinkBy)
	}
	if p.isUndecided() {
		if none, err := hasNone(t, rc.System); err != nil || none {
			return false, err
		}
	}
	return true, park(t, rc.System, incoming, model.RecordItem(life.Op.Key.Record))
}

// hasNone reports whether a system's first listing has been read, and left no existing record unlinked.
func hasNone(t *txn.Txn, system string) (bool, error) {
	if scanned, err := PollInitialScan(t, system); err != nil || !scanned {
		return false, err
	}
	found, err := has(t, system, waiting, released, passive)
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
		if err := wakeAll(t, system, waiting, indexed, incoming); err != nil {
			return err
		}
	}
	if !t.PactOf(system).PrimaryKey || st.GetFinished() {
		return nil
	}
	return advanceTable(t, system, st)
}

func advanceKeyless(t *txn.Txn, system string, isBackfilling func() (bool, error)) error {
	if _, err := PollInitialScan(t, system); err != nil { // records that are listed later are new
		return err
	}
	st, err := loadExisting(t, system)
	loading := st.GetAnnouncedMillis() != 0 && !st.GetFinished()
	if err != nil || !loading && !st.GetParked() {
		return err
	}
	switch phase(st.Phase) {
	case phaseUnknown, phaseLater:
		return decide(t, system, st)
	case phaseIndexing:
		return advanceIndexing(t, system)
	case phaseMatching:
		return advanceMatching(t, system)
	case phaseFirst, phaseCopy, phaseLinked:
	}
	if st.Parked {
		return wakeAll(t, system, waiting, indexed, incoming)
	}
	if busy, err := isBackfilling(); err != nil || busy {
		return err
	}
	_, err = finishIfShared(t, system)
	return err
}

// wakeAll enqueues the parked records of the given kinds, and closes the system's hold.
func wakeAll(t *txn.Txn, system string, kinds ...kind) error {
	if err := waits.CloseHoldWithCode(t, system, holdID(), model.CodeExisting); err != nil {
		return err
	}
	if done, err := wake(t, system, kinds...); err != nil || !done {
		return err
	}
	return update(t, system, func(st *state) { st.Parked = false })
}

func enter(t *txn.Txn, system string, p phase) error {
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	return update(t, system, func(st *state) { st.Phase = string(p) })
}

// holdID returns the record ID of the hold of a whole system.
func holdID() crdt.RecordID { return crdt.LeaseRecord() }

// decide finds out whether a system goes first, and otherwise applies the configured choice or asks for one.
func decide(t *txn.Txn, system string, st *state) error {
	if phase(st.Phase) == phaseUnknown && st.AnnouncedMillis != 0 {
		own, err := announce(t, system)
		if err != nil || own.origin.IsZero() {
			return err
		}
		others, err := earlier(t, system, &own)
		if err != nil {
			return err
		}
		if len(others) == 0 || !own.loading { // a finished load is that of a lost store
			return enter(t, system, phaseFirst)
		}
		return enter(t, system, phaseLater)
	}
	if !st.Parked {
		return nil
	}
	if none, err := hasNone(t, system); err != nil {
		return err
	} else if none {
		return wakeAll(t, system, incoming)
	}
	if found, err := has(t, system, waiting, released, passive); err != nil || !found {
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
		Message: fmt.Sprintf("this system and another one both have existing records of type %s, which has no key, so none of them is shared or created here. "+
			"If they are different records, run: entente holds choose copy --system %[2]s. If they are copies of each other, run: entente holds choose link "+
			"--system %[2]s, which matches equal primary keys or numbers, or add --link-by FIELD", t.PactOf(system).Record, system),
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
	next, names := phaseCopy, []string{}
	if choice == model.ChooseLink {
		next = phaseIndexing
		for _, name := range linkBy {
			f, ok := t.PactOf(system).Field(name)
			if !ok || !model.IsLinkable(f) || !slices.Contains(t.Config.Systems[system].Binding.Fields(), name) {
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
	if err != nil || !isGuarded(t, system) || !phase(st.GetPhase()).isUndecided() {
		return err
	}
	_, err = ChooseForExisting(t, system, model.ChooseCopy, nil)
	return err
}

// RecheckExisting reads some of the local records again that wait for the decision, because they may be gone.
func RecheckExisting(t *txn.Txn, system string) error {
	_, err := wake(t, system, waiting)
	return err
}

// AnnounceBackfill announces a system whose job is about to share old records, and reports whether the job may
// begin. It waits for the hub's order, so that it can count the records as shared.
func AnnounceBackfill(t *txn.Txn, system string) (ready bool, err error) {
	st, err := loadExisting(t, system)
	if err != nil || !isGuarded(t, system) || phase(st.GetPhase()) != phaseUnknown {
		return err == nil, err
	}
	_, err = announce(t, system)
	return false, err
}

// advanceIndexing reads the existing local records, which indexes them.
func advanceIndexing(t *txn.Txn, system string) error {
	if done, err := wake(t, system, waiting, passive); err != nil || !done {
		return err
	}
	if scanned, err := PollInitialScan(t, system); err != nil || !scanned {
		return err
	}
	if unread, err := has(t, system, released); err != nil || unread {
		return err
	}
	return enter(t, system, phaseMatching)
}

// advanceMatching waits until each existing record of the other systems has been matched.
func advanceMatching(t *txn.Txn, system string) error {
	if done, err := wake(t, system, incoming); err != nil || !done {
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
			Message: "the existing records are being linked; those without a match are shared once site " + string(others[i].site) + " has shared all of its own",
		})
	}
	if pending, err := waits.HasUntriedRecord(t, system); err != nil || pending {
		return err
	}
	if ambiguous, err := has(t, system, unmatched); err != nil || ambiguous {
		return err
	}
	return enter(t, system, phaseLinked)
}

// localDigest returns the ID under which a local record is indexed for linking. ok is false if a value is missing.
func localDigest(t *txn.Txn, rc *record.Context, linkBy []string) (digest crdt.RecordID, ok bool) {
	if len(linkBy) == 0 {
		return t.NaturalID(rc.Pact, []value.Value{value.Text(cmp.Or(rc.Rec.Number, string(rc.Rec.Key)))}), true
	}
	var values []value.Value
	for _, f := range linkBy {
		observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(crdt.Field(f)))
		if !complete {
			return digest, false
		}
		v, problem := rc.Sys.Binding.Get(crdt.Field(f), observed)
		if problem != nil {
			return digest, false
		}
		values = append(values, v)
	}
	return t.NaturalID(rc.Pact, values), slices.ContainsFunc(values, func(v value.Value) bool { return !v.IsNull() })
}

// sharedDigest is localDigest for a shared record. Its number is the one that its origin has published.
func sharedDigest(t *txn.Txn, rc *record.Context, life *crdt.Register, linkBy []string) (digest crdt.RecordID, ok bool, err error) {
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
	names, err := inbox.FieldsOf(t.Tx, life.Op.Key, func(f crdt.Field) bool {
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

// linkByDigest links a shared record to the only local one that matches it, and reports whether it must not be
// created. It holds a record that matches several, or whose number is unknown.
func linkByDigest(t *txn.Txn, rc *record.Context, life *crdt.Register, linkBy []string) (bool, error) {
	id := life.Op.Key.Record
	digest, ok, err := sharedDigest(t, rc, life, linkBy)
	if err != nil {
		return true, err
	}
	h := model.Hold{System: rc.System, Record: id, Code: model.CodeExistingUnmatched, Version: life.Op.ID()}
	if !ok {
		h.Message = "not linked: site " + string(life.Op.Author.Site) + " does not publish this record's primary key or number; its binding needs share_number: true"
		return true, holdUnmatched(t, h)
	}
	matches, err := shadow.ListUnlinked(t.Tx, rc.System, digest)
	if err != nil {
		return true, err
	}
	if len(matches) > 1 {
		h.Message = fmt.Sprintf("not linked: %d local records have the same %s, such as %s and %s; run entente record link for the right one",
			len(matches), cmp.Or(strings.Join(linkBy, ", "), "number"), matches[0].Key, matches[1].Key)
		return true, holdUnmatched(t, h)
	}
	if err := SettleExisting(t, rc.System, id); err != nil || len(matches) == 0 {
		return false, err
	}
	key := matches[0].Key
	if _, err := ForgetExisting(t, rc.System, key); err != nil {
		return true, err
	}
	sh, err := Link(t, rc.System, id, key, t.Self.Generation)
	if err != nil {
		return true, err
	}
	t.AddJournalLine(rc.Pact.Name, id, journal.Line{Kind: journal.Linked, System: rc.System, Note: "linked to " + string(key)})
	if err := Emit(t, rc.System, sh); err != nil {
		return true, err
	}
	return true, waits.EnqueueNow(t, rc.System, model.KeyItem(key))
}

// holdUnmatched holds a shared record that may have a local copy. Until it is settled, no local record is shared.
func holdUnmatched(t *txn.Txn, h model.Hold) error {
	if err := list(t, h.System, unmatched, model.RecordItem(h.Record)); err != nil {
		return err
	}
	return waits.OpenHold(t, h)
}

// SettleExisting ends the hold of a shared record that could not be matched, because it is linked, matched or deleted now.
func SettleExisting(t *txn.Txn, system string, id crdt.RecordID) error {
	if removed, err := unlist(t, system, unmatched, model.RecordItem(id)); err != nil || !removed {
		return err
	}
	t.RequestScheduling(system)
	return waits.CloseHoldWithCode(t, system, id, model.CodeExistingUnmatched)
}

// RetryUnmatched enqueues the record of key in the systems that could not match it, because its number has arrived.
func RetryUnmatched(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		h, _, err := waits.LoadHold(t, system, key.Record, "")
		if err == nil && h.Code == model.CodeExistingUnmatched {
			err = waits.EnqueueNow(t, system, model.RecordItem(key.Record))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
