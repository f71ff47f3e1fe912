package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const tableDuplicate = '^' // system, local key -> duplicate

const duplicateVersion = 1

// duplicate is a local record that a late create made although the retry had succeeded. It
// is never linked or exported.
type duplicate struct {
	// Create is the write that made it.
	Create *intent
	// CreatedMillis distinguishes it from a later record with the same key.
	CreatedMillis int64
	// Deleted is set once the agent has deleted it. It is not deleted a second time.
	Deleted bool
}

func (t *step) loadDuplicate(system string, key connectors.Key) (*duplicate, error) {
	b, ok, err := t.tx.Get(pack.Key(tableDuplicate, system, string(key)))
	if err != nil || !ok {
		return nil, err
	}
	r := pack.NewReader(b, duplicateVersion)
	create := r.String()
	d := &duplicate{CreatedMillis: r.Int(), Deleted: r.Bool()}
	if err := r.Close("duplicate"); err != nil {
		return nil, err
	}
	d.Create, err = decodeIntent([]byte(create))
	return d, err
}

func (t *step) saveDuplicate(system string, key connectors.Key, d *duplicate) error {
	w := pack.NewWriter(duplicateVersion)
	w.String(string(encodeIntent(d.Create)))
	w.Int(d.CreatedMillis)
	w.Bool(d.Deleted)
	return t.tx.Set(pack.Key(tableDuplicate, system, string(key)), w.Bytes())
}

// mismatches counts the fields of a create that the record did not start with, ignoring
// differences that a system's normalization can cause.
func (rc *recordCtx) mismatches(create *intent) (n int) {
	for f, w := range create.Fields {
		if f.IsPart() {
			continue // systems spell the elements of sets in their own way
		}
		locals := slices.Collect(maps.Keys(w.Writes))
		observed, complete := tupleOf(rc.rec.Fields, locals)
		if !complete || !rc.equivalent(f, initialValues(rc.rec.History, locals, observed), w.Writes) {
			n++
		}
	}
	return n
}

// closestCreate returns the first of the creates among writes that has the fewest
// mismatches with the record, or nil if there is no create.
func (rc *recordCtx) closestCreate(writes []*intent) (closest *intent) {
	for _, in := range writes {
		if in.Kind == connectors.WriteCreate && (closest == nil || rc.mismatches(in) < rc.mismatches(closest)) {
			closest = in
		}
	}
	return closest
}

// unconfirmedCreates returns the unconfirmed creates that may have made an unlinked record.
func (t *step) unconfirmedCreates(rc *recordCtx) (creates []*intent, err error) {
	if !rc.rec.CreatedBy.Self {
		return nil, nil
	}
	if !rc.sys.Capabilities.Correlation {
		creates, err = scanIntents(t.tx, pack.Key(tableUnconfirmed, rc.system))
	} else if id, invalid := crdt.ParseRecordID(rc.rec.Correlation); invalid == nil {
		creates, err = t.unconfirmedWrites(rc.system, id)
	}
	return slices.DeleteFunc(creates, func(in *intent) bool { return in.Kind != connectors.WriteCreate }), err
}

// matchLateCreate looks for an unconfirmed create that made an unlinked record. open is the
// open create that may have made it, or nil. The result is the open create to link the record
// to, or nil; done means that the record needs nothing else in this step.
func (t *step) matchLateCreate(rc *recordCtx, open *intent) (own *intent, done bool, err error) {
	creates, err := t.unconfirmedCreates(rc)
	if err != nil {
		return nil, false, err
	}
	late := rc.closestCreate(creates)
	switch {
	case late == nil, open != nil && (open.Record == late.Record || rc.mismatches(open) <= rc.mismatches(late)):
		return open, false, nil
	case !rc.sys.Capabilities.Correlation && rc.mismatches(late) > 0:
		return nil, false, nil // holdPossibleDuplicate keeps it here
	}
	sh, err := t.loadShadow(rc.system, late.Record)
	if err != nil {
		return nil, false, err
	}
	link, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: late.Record, Field: crdt.LinkField(t.cfg.Site, rc.system)})
	if err != nil {
		return nil, false, err
	}
	retry, err := t.loadIntent(rc.system, late.Record)
	if err != nil {
		return nil, false, err
	}
	switch {
	case sh == nil && retry != nil && retry.awaitsDriver():
		return nil, true, t.enqueueAt(rc.system, keyItem(rc.rec.Key), t.now+t.cfg.MinRetryDelay().Milliseconds())
	case sh == nil && retry != nil:
		return retry, false, nil
	case sh != nil && sh.Created == millis(rc.rec.Created) && len(rc.pact.Key) > 0:
		return nil, false, nil // the linked record itself, moved to another key
	}
	if err := t.dropUnconfirmed(rc, late); err != nil {
		return nil, false, err
	}
	if sh == nil && link.IsZero() { // no retry has succeeded
		return late, false, t.addIntent(rc.system, late)
	}
	d := &duplicate{Create: late, CreatedMillis: millis(rc.rec.Created)}
	if err := t.saveDuplicate(rc.system, rc.rec.Key, d); err != nil {
		return nil, false, err
	}
	t.reportLateWrite(rc, late.Record, "", "a late create made the duplicate "+string(rc.rec.Key))
	return nil, true, t.removeDuplicate(rc, d)
}

// swapLateCreate handles a record that was linked to the open create in, but that an earlier
// attempt with other values made. The two attempts exchange their fields.
func (t *step) swapLateCreate(rc *recordCtx, in *intent) error {
	late := rc.closestCreate(append([]*intent{in}, rc.unconfirmed...))
	if late == in || in.Receipt.Key != "" {
		return nil
	}
	in.Fields, late.Fields, late.SinceMillis = late.Fields, in.Fields, t.now
	return t.saveUnconfirmed(rc.system, late)
}

// handleKnownDuplicate handles an unlinked record that is a known duplicate, and reports whether it is one.
func (t *step) handleKnownDuplicate(rc *recordCtx) (bool, error) {
	d, err := t.loadDuplicate(rc.system, rc.rec.Key)
	switch {
	case err != nil:
		return false, err
	case d == nil:
		return false, nil
	case rc.rec.Deleted:
		return true, t.closeHold(rc.system, t.recordID(rc.system, rc.rec.Key), "")
	case d.CreatedMillis != millis(rc.rec.Created):
		return false, t.tx.Delete(pack.Key(tableDuplicate, rc.system, string(rc.rec.Key)))
	}
	return true, t.removeDuplicate(rc, d)
}

// closeDuplicateHold closes the hold of a duplicate that a read did not find, and reports whether key is one.
func (t *step) closeDuplicateHold(system string, key connectors.Key) (bool, error) {
	d, err := t.loadDuplicate(system, key)
	if err != nil || d == nil {
		return false, err
	}
	return true, t.closeHold(system, t.recordID(system, key), "")
}

// removeDuplicate deletes a duplicate record, or opens a hold if that is impossible or could
// destroy a user's work.
func (t *step) removeDuplicate(rc *recordCtx, d *duplicate) error {
	id := t.recordID(rc.system, rc.rec.Key)
	if in, err := t.loadIntent(rc.system, id); err != nil || in != nil {
		return err
	}
	if _, held, err := t.loadHold(rc.system, id, ""); err != nil || held {
		return err
	}
	sh, err := t.loadShadow(rc.system, d.Create.Record)
	if err != nil {
		return err
	}
	reason := ""
	switch {
	case !rc.sys.Capabilities.Deletes:
		reason = "the connector cannot delete records"
	case d.Deleted:
		reason = "it is still there after the agent deleted it"
	case sh == nil || sh.Detached || sh.Created == d.CreatedMillis:
		reason = "it may be the only copy here"
	case rc.editedByUser(d.Create):
		reason = "a user has worked on it"
	}
	if reason != "" {
		return t.holdDuplicate(rc.system, id, rc.rec.Key, "record", reason)
	}
	w := connectors.Write{Kind: connectors.WriteDelete, Key: rc.rec.Key}
	if rc.sys.Capabilities.Conditional {
		w.IfRevision = rc.rec.Revision
	}
	return t.startWrite(rc.system, &intent{Kind: w.Kind, Record: id, Key: w.Key, Revision: rc.rec.Revision}, w)
}

// editedByUser reports whether a record has content that neither create nor an automation put there.
func (rc *recordCtx) editedByUser(create *intent) bool {
	user := func(a connectors.Actor) bool { return !a.Self && !a.Automation }
	for _, entries := range rc.rec.Children {
		if slices.ContainsFunc(entries, func(e connectors.Entry) bool { return user(e.Author) }) {
			return true
		}
	}
	if slices.ContainsFunc(rc.rec.History, func(c connectors.Change) bool { return user(c.Actor) }) {
		return true
	}
	if c := &rc.sys.Capabilities; c.History && c.HistoryFields == nil {
		return false
	}
	return rc.rec.Updated.After(rc.rec.Created) && (rc.mismatches(create) > 0 || len(rc.rec.History) == 0)
}

// holdDuplicate opens the hold of a duplicate record or entry. subject names it for the operator.
func (t *step) holdDuplicate(system string, id crdt.RecordID, key connectors.Key, subject, reason string) error {
	return t.openHold(Hold{
		System: system, Record: id, Key: key, Code: codeDuplicate,
		Message: "a write that had timed out took effect after its retry and left a duplicate " + subject +
			", which is not synced; delete it by hand (" + reason + ")",
	})
}

// deletesDuplicate reports whether in was opened by removeDuplicate.
func (in *intent) deletesDuplicate() bool {
	return in.Kind == connectors.WriteDelete && !in.appliesDelete()
}

// handleDuplicateDeleted handles the result of a write that removeDuplicate started.
func (t *step) handleDuplicateDeleted(e Written, in *intent) error {
	if err := errors.Join(t.deleteIntent(e.System, in), t.invalidateRead(e.System, in.Key)); err != nil {
		return err
	}
	if e.Fault == nil {
		d, err := t.loadDuplicate(e.System, in.Key)
		if err != nil || d == nil {
			return err
		}
		d.Deleted = true
		return t.saveDuplicate(e.System, in.Key, d)
	}
	if c := e.Fault.Class; c == connectors.ClassInvalid || c == connectors.ClassDenied {
		return t.holdDuplicate(e.System, in.Record, in.Key, "record", "the system refused the delete: "+e.Fault.Message)
	}
	return t.retryLater(e.System, keyItem(in.Key), in.Attempts, e.Fault.RetryAfter)
}

// holdPossibleDuplicate keeps a new record of the agent's account from being exported if a
// create of the agent may have made it. id is the record's id for holds.
func (t *step) holdPossibleDuplicate(rc *recordCtx, id crdt.RecordID) (held bool, err error) {
	if !rc.rec.CreatedBy.Self {
		return false, nil
	}
	creates, err := t.unconfirmedCreates(rc)
	if err != nil {
		return false, err
	}
	suspect := slices.ContainsFunc(creates, func(in *intent) bool { return !t.unconfirmedExpired(rc, in) })
	if !rc.sys.Capabilities.Correlation {
		open, err := t.listIntents(rc.system)
		if err != nil {
			return false, err
		}
		suspect = suspect || slices.ContainsFunc(open, func(in *intent) bool { return in.Kind == connectors.WriteCreate && in.ambiguous() })
	} else if named, invalid := crdt.ParseRecordID(rc.rec.Correlation); invalid == nil {
		sh, err := t.loadShadow(rc.system, named)
		if err != nil {
			return false, err
		}
		suspect = sh != nil && sh.Created != millis(rc.rec.Created) // a moved record keeps its time
	}
	return t.holdUnrecognized(Hold{
		System: rc.system, Record: id, Key: rc.rec.Key, Number: rc.rec.Number,
		Message: "the agent's account created this record, and it may duplicate one that is synced already; it is not exported",
	}, suspect)
}

// reportLateWrite logs that an unconfirmed write took effect.
func (t *step) reportLateWrite(rc *recordCtx, record crdt.RecordID, f crdt.Field, note string) {
	t.addEffect(Notice{Kind: NoticeLateWrite, System: rc.system, Pact: rc.pact.Name, Record: record, Field: f})
	t.addJournalLine(rc.pact.Name, record, journal.Line{Kind: journal.Late, System: rc.system, Field: f, Note: note})
}
