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

func (s *step) loadDuplicate(system string, key connectors.Key) (*duplicate, error) {
	b, ok, err := s.tx.Get(pack.Key(tableDuplicate, system, string(key)))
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

func (s *step) saveDuplicate(system string, key connectors.Key, d *duplicate) error {
	w := pack.NewWriter(duplicateVersion)
	w.String(string(encodeIntent(d.Create)))
	w.Int(d.CreatedMillis)
	w.Bool(d.Deleted)
	return s.tx.Set(pack.Key(tableDuplicate, system, string(key)), w.Bytes())
}

// mismatches counts the fields of a create that the record did not start with, ignoring
// differences that a system's normalization can cause.
func (v *recordCtx) mismatches(create *intent) (n int) {
	for f, w := range create.Fields {
		if f.IsPart() {
			continue // systems spell the elements of sets in their own way
		}
		locals := slices.Collect(maps.Keys(w.Writes))
		observed, complete := tupleOf(v.rec.Fields, locals)
		if !complete || !v.equivalent(f, initialValues(v.rec.History, locals, observed), w.Writes) {
			n++
		}
	}
	return n
}

// closestCreate returns the first of the creates among writes that has the fewest
// mismatches with the record, or nil if there is no create.
func (v *recordCtx) closestCreate(writes []*intent) (closest *intent) {
	for _, in := range writes {
		if in.Kind == connectors.WriteCreate && (closest == nil || v.mismatches(in) < v.mismatches(closest)) {
			closest = in
		}
	}
	return closest
}

// unconfirmedCreates returns the unconfirmed creates that may have made an unlinked record.
func (s *step) unconfirmedCreates(v *recordCtx) (creates []*intent, err error) {
	if !v.rec.CreatedBy.Self {
		return nil, nil
	}
	if !v.sys.Capabilities.Correlation {
		creates, err = scanIntents(s.tx, pack.Key(tableUnconfirmed, v.system))
	} else if id, invalid := crdt.ParseRecordID(v.rec.Correlation); invalid == nil {
		creates, err = s.unconfirmedWrites(v.system, id)
	}
	return slices.DeleteFunc(creates, func(in *intent) bool { return in.Kind != connectors.WriteCreate }), err
}

// matchLateCreate looks for an unconfirmed create that made an unlinked record. open is the
// open create that may have made it, or nil. The result is the open create to link the record
// to, or nil; done means that the record needs nothing else in this step.
func (s *step) matchLateCreate(v *recordCtx, open *intent) (own *intent, done bool, err error) {
	creates, err := s.unconfirmedCreates(v)
	if err != nil {
		return nil, false, err
	}
	late := v.closestCreate(creates)
	switch {
	case late == nil, open != nil && (open.Record == late.Record || v.mismatches(open) <= v.mismatches(late)):
		return open, false, nil
	case !v.sys.Capabilities.Correlation && v.mismatches(late) > 0:
		return nil, false, nil // holdPossibleDuplicate keeps it here
	}
	sh, err := s.loadShadow(v.system, late.Record)
	if err != nil {
		return nil, false, err
	}
	link, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: late.Record, Field: crdt.LinkField(s.cfg.Site, v.system)})
	if err != nil {
		return nil, false, err
	}
	retry, err := s.loadIntent(v.system, late.Record)
	if err != nil {
		return nil, false, err
	}
	switch {
	case sh == nil && retry != nil && retry.awaitsDriver():
		return nil, true, s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+s.cfg.backoffMin().Milliseconds())
	case sh == nil && retry != nil:
		return retry, false, nil
	case sh != nil && sh.Created == millis(v.rec.Created) && len(v.pact.Key) > 0:
		return nil, false, nil // the linked record itself, moved to another key
	}
	if err := s.dropUnconfirmed(v, late); err != nil {
		return nil, false, err
	}
	if sh == nil && link.IsZero() { // no retry has succeeded
		return late, false, s.addIntent(v.system, late)
	}
	d := &duplicate{Create: late, CreatedMillis: millis(v.rec.Created)}
	if err := s.saveDuplicate(v.system, v.rec.Key, d); err != nil {
		return nil, false, err
	}
	s.reportLateWrite(v, late.Record, "", "a late create made the duplicate "+string(v.rec.Key))
	return nil, true, s.removeDuplicate(v, d)
}

// swapLateCreate handles a record that was linked to the open create in, but that an earlier
// attempt with other values made. The two attempts exchange their fields.
func (s *step) swapLateCreate(v *recordCtx, in *intent) error {
	late := v.closestCreate(append([]*intent{in}, v.unconfirmed...))
	if late == in || in.Receipt.Key != "" {
		return nil
	}
	in.Fields, late.Fields, late.SinceMillis = late.Fields, in.Fields, s.now
	return s.saveUnconfirmed(v.system, late)
}

// handleKnownDuplicate handles an unlinked record that is a known duplicate, and reports whether it is one.
func (s *step) handleKnownDuplicate(v *recordCtx) (bool, error) {
	d, err := s.loadDuplicate(v.system, v.rec.Key)
	switch {
	case err != nil:
		return false, err
	case d == nil:
		return false, nil
	case v.rec.Deleted:
		return true, s.closeHold(v.system, s.recordID(v.system, v.rec.Key), "")
	case d.CreatedMillis != millis(v.rec.Created):
		return false, s.tx.Delete(pack.Key(tableDuplicate, v.system, string(v.rec.Key)))
	}
	return true, s.removeDuplicate(v, d)
}

// closeDuplicateHold closes the hold of a duplicate that a read did not find, and reports whether key is one.
func (s *step) closeDuplicateHold(system string, key connectors.Key) (bool, error) {
	d, err := s.loadDuplicate(system, key)
	if err != nil || d == nil {
		return false, err
	}
	return true, s.closeHold(system, s.recordID(system, key), "")
}

// removeDuplicate deletes a duplicate record, or opens a hold if that is impossible or could
// destroy a user's work.
func (s *step) removeDuplicate(v *recordCtx, d *duplicate) error {
	id := s.recordID(v.system, v.rec.Key)
	if in, err := s.loadIntent(v.system, id); err != nil || in != nil {
		return err
	}
	if _, held, err := s.loadHold(v.system, id, ""); err != nil || held {
		return err
	}
	sh, err := s.loadShadow(v.system, d.Create.Record)
	if err != nil {
		return err
	}
	reason := ""
	switch {
	case !v.sys.Capabilities.Deletes:
		reason = "the connector cannot delete records"
	case d.Deleted:
		reason = "it is still there after the agent deleted it"
	case sh == nil || sh.Detached || sh.Created == d.CreatedMillis:
		reason = "it may be the only copy here"
	case v.editedByUser(d.Create):
		reason = "a user has worked on it"
	}
	if reason != "" {
		return s.holdDuplicate(v.system, id, v.rec.Key, "record", reason)
	}
	w := connectors.Write{Kind: connectors.WriteDelete, Key: v.rec.Key}
	if v.sys.Capabilities.Conditional {
		w.IfRevision = v.rec.Revision
	}
	return s.startWrite(v.system, &intent{Kind: w.Kind, Record: id, Key: w.Key, Revision: v.rec.Revision}, w)
}

// editedByUser reports whether a record has content that neither create nor an automation put there.
func (v *recordCtx) editedByUser(create *intent) bool {
	user := func(a connectors.Actor) bool { return !a.Self && !a.Automation }
	for _, entries := range v.rec.Children {
		if slices.ContainsFunc(entries, func(e connectors.Entry) bool { return user(e.Author) }) {
			return true
		}
	}
	if slices.ContainsFunc(v.rec.History, func(c connectors.Change) bool { return user(c.Actor) }) {
		return true
	}
	if c := &v.sys.Capabilities; c.History && c.HistoryFields == nil {
		return false
	}
	return v.rec.Updated.After(v.rec.Created) && (v.mismatches(create) > 0 || len(v.rec.History) == 0)
}

// holdDuplicate opens the hold of a duplicate record or entry. subject names it for the operator.
func (s *step) holdDuplicate(system string, id crdt.RecordID, key connectors.Key, subject, reason string) error {
	return s.openHold(Hold{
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
func (s *step) handleDuplicateDeleted(e Written, in *intent) error {
	if err := errors.Join(s.deleteIntent(e.System, in), s.invalidateRead(e.System, in.Key)); err != nil {
		return err
	}
	if e.Fault == nil {
		d, err := s.loadDuplicate(e.System, in.Key)
		if err != nil || d == nil {
			return err
		}
		d.Deleted = true
		return s.saveDuplicate(e.System, in.Key, d)
	}
	if c := e.Fault.Class; c == connectors.ClassInvalid || c == connectors.ClassDenied {
		return s.holdDuplicate(e.System, in.Record, in.Key, "record", "the system refused the delete: "+e.Fault.Message)
	}
	return s.retryLater(e.System, keyItem(in.Key), in.Attempts, e.Fault.RetryAfter)
}

// holdPossibleDuplicate keeps a new record of the agent's account from being exported if a
// create of the agent may have made it. id is the record's id for holds.
func (s *step) holdPossibleDuplicate(v *recordCtx, id crdt.RecordID) (held bool, err error) {
	if !v.rec.CreatedBy.Self {
		return false, nil
	}
	creates, err := s.unconfirmedCreates(v)
	if err != nil {
		return false, err
	}
	suspect := slices.ContainsFunc(creates, func(in *intent) bool { return !s.unconfirmedExpired(v, in) })
	if !v.sys.Capabilities.Correlation {
		open, err := s.listIntents(v.system)
		if err != nil {
			return false, err
		}
		suspect = suspect || slices.ContainsFunc(open, func(in *intent) bool { return in.Kind == connectors.WriteCreate && in.ambiguous() })
	} else if named, invalid := crdt.ParseRecordID(v.rec.Correlation); invalid == nil {
		sh, err := s.loadShadow(v.system, named)
		if err != nil {
			return false, err
		}
		suspect = sh != nil && sh.Created != millis(v.rec.Created) // a moved record keeps its time
	}
	return s.holdUnrecognized(Hold{
		System: v.system, Record: id, Key: v.rec.Key, Number: v.rec.Number,
		Message: "the agent's account created this record, and it may duplicate one that is synced already; it is not exported",
	}, suspect)
}

// reportLateWrite logs that an unconfirmed write took effect.
func (s *step) reportLateWrite(v *recordCtx, record crdt.RecordID, f crdt.Field, note string) {
	s.addEffect(Notice{Kind: NoticeLateWrite, System: v.system, Pact: v.pact.Name, Record: record, Field: f})
	s.addJournalLine(v.pact.Name, record, journal.Line{Kind: journal.Late, System: v.system, Field: f, Note: note})
}
