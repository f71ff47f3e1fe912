package links

import (
	"fmt"
	"path"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a linked record that its system no longer returns, such as a ticket that was deleted, moved, hidden or
// merged. The agent reports that in the record's absence register for the system ([ReportAbsent]). Every other system that
// syncs the record then gets a hold, which tells its operator that edits no longer reach the ticket ([UpdateAbsenceHold]).
//
// A system's crdt.UnsharedField is a register that is true while the system no longer shares its original.

// decodeAbsence returns the content of the absence register r. absent is false if r is unwritten, null or unreadable.
func decodeAbsence(t *txn.Txn, r *crdt.Register) (a model.Absence, absent bool) {
	return model.ParseAbsence(t.Open(&r.Op))
}

// ReportsAbsence reports whether r is an absence register of a system that lacks the record.
func ReportsAbsence(t *txn.Txn, r *crdt.Register) bool {
	if !IsAbsence(r.Op.Key.Field) {
		return false
	}
	_, absent := decodeAbsence(t, r)
	return absent
}

// ReportAbsent reports to the other sites that a record's edits no longer reach a system.
func ReportAbsent(t *txn.Txn, system string, id crdt.RecordID, a model.Absence) error {
	if err := rereadMergedInto(t, system, id); err != nil {
		return err
	}
	if err := record.MarkUnshared(t, system, id); err != nil {
		return err
	}
	return emitAbsence(t, system, id, a.Value())
}

// emitAbsence sets a record's absence register to v, unless the register already has that value.
func emitAbsence(t *txn.Txn, system string, id crdt.RecordID, v value.Value) error {
	return record.SetRegister(t, system, plan.RegisterKey(t.PactOf(system), id, crdt.AbsenceField(t.Config.Site, system)), v)
}

// ReceiveAbsence updates the holds for an absence register in all systems of its pact.
func ReceiveAbsence(t *txn.Txn, key crdt.Key) error {
	if err := indexKeyChange(t, key); err != nil {
		return err
	}
	for _, system := range t.SystemsForKey(key) {
		if err := UpdateAbsenceHold(t, system, key.Record, key.Field); err != nil {
			return err
		}
	}
	return nil
}

// OpenAbsenceHolds is called when a record starts to sync with a system. It opens a hold for each other system that has
// reported the record as absent.
func OpenAbsenceHolds(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	if p == nil {
		return nil
	}
	reports, err := localfeed.FieldsOf(t.Tx, plan.RegisterKey(p, id, ""), IsAbsence)
	if err != nil {
		return err
	}
	for _, f := range reports {
		if err := UpdateAbsenceHold(t, system, id, f); err != nil {
			return err
		}
	}
	return nil
}

// IsAbsence reports whether f names an absence register. The hold for such a register uses f as its field.
func IsAbsence(f crdt.Field) bool {
	_, _, ok := f.AbsenceOf()
	return ok
}

// UpdateAbsenceHold opens or closes a system's hold for the absence register f. The hold is open while f reports an absence and
// the record syncs with the system. A system gets no hold for its own absence register.
func UpdateAbsenceHold(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field) error {
	site, remoteSystem, _ := f.AbsenceOf()
	p := t.PactOf(system)
	if p == nil {
		return nil
	}
	r, err := t.DesiredRegister(plan.RegisterKey(p, id, f))
	if err != nil {
		return err
	}
	if site == t.Config.Site && remoteSystem == system {
		// The system's own register may name a merge that a lost store has forgotten.
		return restoreMerge(t, system, &r)
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(t, &r)
	// CheckFeedOp returns a reason if the pact does not allow the op, and such a report does not count.
	if !absent || p.CheckFeedOp(&r.Op) != "" || !isSynced(sh) {
		return waits.CloseHold(t, system, id, f)
	}
	h := model.Hold{System: system, Record: id, Field: f, Key: sh.Key, Code: model.CodeMergedElsewhere, Version: r.Op.ID()}
	where := fmt.Sprintf("at %s (system %s) the record", site, remoteSystem)
	switch {
	case a.Moved:
		h.Code, h.Quiet = model.CodeMissingElsewhere, true
		h.Message = where + " was moved out of the synced records; edits and comments made here do not reach it until it is back"
	case !a.Merged:
		// With NotesEnds, the ticket gets a note that tells its users, so no operator need be alerted. Denied means that the
		// other side's account may not read its ticket, and that still alerts.
		h.Code, h.Quiet = model.CodeMissingElsewhere, t.Config.Systems[system].NotesEnds && !a.Denied
		h.Message = where + " was moved, hidden or deleted; edits and comments made here do not reach it until it is back"
	case a.Survivor.IsZero():
		h.Message = where + " was merged into one that is not shared; edits and comments made here no longer reach it"
	default:
		name := a.Survivor.String()
		survivor, err := t.LoadShadow(system, a.Survivor)
		if err != nil {
			return err
		}
		if survivor != nil {
			name = string(survivor.Key)
		}
		h.Message = where + " was merged into the counterpart of " + name + "; new comments and files are added there, but field edits are not"
	}
	return waits.OpenHold(t, h)
}

// isSynced reports whether sh, which may be nil, is a link over which edits are synced.
func isSynced(sh *shadow.Record) bool { return sh != nil && sh.State() == shadow.Synced }

// AbsentSince returns the time since which key's record has been absent from every member's system that had linked it. That is
// the time of the newest absence report. It returns 0 if a system still has the record, or reports it as merged.
func AbsentSince(t *txn.Txn, key crdt.Key) (millis int64, err error) {
	all, err := localfeed.LinksOf(t.Tx, key)
	if err != nil {
		return 0, err
	}
	for _, link := range all {
		site, system, _ := link.LinkOf()
		if !t.Config.Pacts[key.Pact].IsMember(site) {
			continue
		}
		r, err := t.DesiredRegister(key.Sibling(crdt.AbsenceField(site, system)))
		if err != nil {
			return 0, err
		}
		if a, absent := decodeAbsence(t, &r); !absent || a.Merged {
			return 0, nil
		}
		millis = max(millis, r.Op.Stamp.Millis())
	}
	return millis, nil
}

// If the copy of a ticket was deleted, a user can ask for a new copy by sharing the original again: by adding its tag again, or
// by writing /escalate. Either request is a renewal, which sets the crdt.UnsharedField of the original's system to false once
// more. The copy is replaced only if its deletion was reported before the renewal.

// RenewSharing emits a renewal. It asks the other systems to check their copies of a linked record, and to replace a deleted
// copy.
func RenewSharing(t *txn.Txn, system string, sh *shadow.Record) error {
	key := plan.RegisterKey(t.PactOf(system), sh.ID, crdt.UnsharedField(t.Config.Site, system))
	return record.EmitAfter(t, system, plan.PolledOp(key, value.Bool(false)))
}

// ReceiveRenewal handles a new version r of a crdt.UnsharedField, for a system in which the record has the shadow sh. If r is a
// renewal and the system's copy is known to be deleted, it ends the link, so that a new copy is created. If the copy is not
// known to be deleted, it has the copy read.
func ReceiveRenewal(t *txn.Txn, system string, sh *shadow.Record, r *crdt.Register) error {
	sys, key := t.Config.Systems[system], r.Op.Key
	unshared, readable := txn.ReadableValue(t, t.PactOf(system), r)
	if !readable || unshared.AsBool() || !sys.HasTickets() || !sys.Creates() {
		return nil
	}
	life, err := t.LifeID(t.PactOf(system), sh.ID)
	if err != nil {
		return err
	}
	// Only the side on which a ticket began can ask for a new copy. So the renewal is ignored if it is not from the site that
	// shared the record, or if this system has the original, whose local key gives the record ID. It is also ignored if it is
	// from this system or from a peer, which is another project of the same binding. A move between two projects is no request.
	isOwn := func(name string) bool { return key.Field == crdt.UnsharedField(t.Config.Site, name) }
	isFromThisAccount := isOwn(system) || slices.ContainsFunc(sys.Peers, isOwn)
	if life.Author.Site != r.Op.Author.Site || sh.ID == t.RecordID(system, sh.Key) || isFromThisAccount {
		return nil
	}
	report, err := t.DesiredRegister(key.Sibling(crdt.AbsenceField(t.Config.Site, system)))
	if err != nil {
		return err
	}
	in, err := intents.Load(t, system, sh.ID)
	if err != nil {
		return err
	}
	isReturn, err := isReturnOfOriginal(t, r)
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(t, &report)
	wasDeletedBefore := absent && a.MayBeDeletion() && report.Op.Stamp < r.Op.Stamp
	isWriting := in != nil && in.AwaitsDriver()
	if !wasDeletedBefore || isReturn || isWriting {
		// Many systems do not list deletions, so only a read can show that the copy was deleted.
		return waits.EnqueueKey(t, system, sh.Key)
	}
	if in != nil {
		if err := intents.Delete(t, system, in); err != nil {
			return err
		}
	}
	children, err := localfeed.Children(t.Tx, key.Pact, sh.ID)
	if err != nil {
		return err
	}
	if err := shadow.ForgetCopies(t.Tx, system, children); err != nil {
		return err
	}
	if err := Revoke(t, system, sh); err != nil {
		return err
	}
	return waits.EnqueueRecord(t, system, sh.ID)
}

// isReturnOfOriginal reports whether r, a version of a crdt.UnsharedField, only says that the original can be read again.
// The read that finds the original also clears its absence register, and so both ops have the same time.
func isReturnOfOriginal(t *txn.Txn, r *crdt.Register) (bool, error) {
	system := path.Base(string(r.Op.Key.Field))
	absence, err := t.DesiredRegister(r.Op.Key.Sibling(crdt.AbsenceField(r.Op.Author.Site, system)))
	return absence.Op.Stamp.Millis() == r.Op.Stamp.Millis(), err
}

// HasEndedElsewhere reports whether a record has copies outside a system, and all of those copies have stopped syncing.
func HasEndedElsewhere(t *txn.Txn, system string, id crdt.RecordID) (ended bool, err error) {
	p := t.PactOf(system)
	key := plan.RegisterKey(p, id, "")
	all, err := localfeed.LinksOf(t.Tx, key)
	if err != nil {
		return false, err
	}
	for _, link := range all {
		site, other, ok := link.LinkOf()
		if !ok || !p.IsMember(site) || site == t.Config.Site && other == system {
			continue
		}
		if ended, err = hasEndedIn(t, p, key, site, other); err != nil || !ended {
			return false, err
		}
	}
	return ended, nil
}

// hasEndedIn reports whether a system of a site no longer syncs its copy of key's record. A partner's system is known
// only by what it has published.
func hasEndedIn(t *txn.Txn, p *pact.Pact, key crdt.Key, site crdt.Site, system string) (bool, error) {
	if site == t.Config.Site && t.PactOf(system) != nil {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return false, err
		}
		if sh != nil && !isSynced(sh) {
			return true, nil
		}
	}
	mark, err := t.DesiredRegister(key.Sibling(crdt.UnsharedField(site, system)))
	if err != nil {
		return false, err
	}
	absence, err := t.DesiredRegister(key.Sibling(crdt.AbsenceField(site, system)))
	if err != nil {
		return false, err
	}
	link, err := t.DesiredRegister(key.Sibling(crdt.LinkField(site, system)))
	if err != nil {
		return false, err
	}
	unshared, _ := txn.ReadableValue(t, p, &mark)
	a, absent := decodeAbsence(t, &absence)
	// An ending says that the copy still exists, but was closed for good or unlinked.
	_, ended := model.ParseEnding(t.Open(&absence.Op))
	// A copy that the account may not read may still be in place, and a copy with a survivor still gets comments there. A null
	// link register means that the copy is out of scope.
	isGone := absent && !a.Denied && a.Survivor.IsZero()
	return ended || unshared.AsBool() || model.IsNullLink(txn.Keys(t), &link) || isGone, nil
}
