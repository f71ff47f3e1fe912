package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// tableUnlinked lists the local records that were explicitly unlinked and must not be shared
// automatically. The shared record's link register has the same information.
const tableUnlinked = 'A' // system, local key -> record

const unlinkedVersion = 1

// LinkCommand links a shared record to a local one at an operator's request, or unlinks them if
// Unlink is set. Nothing is created or deleted. Linked records go through an initial sync; unlinked
// ones stay as they are. The result is a [CommandResult].
type LinkCommand struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Key       connectors.Key // with Unlink, "" means the currently linked key
	Unlink    bool
}

func (e LinkCommand) Now() int64 { return e.NowMillis }

// Codes of refusals of a LinkCommand.
const (
	refusedNoRecord      = "link.unknown_record"
	refusedRecordDeleted = "link.deleted"
	refusedAlreadyLinked = "link.already_linked"
	refusedWriteOpen     = "link.busy"
	refusedNotLinked     = "link.not_linked"
)

func (t *step) handleLink(e LinkCommand) error {
	refusal, already, err := t.applyLink(e)
	if err == nil {
		t.addEffect(CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func (t *step) applyLink(e LinkCommand) (r Refusal, already bool, err error) {
	p := t.pactOf(e.System)
	if p == nil {
		return Refusal{Code: refusedSystem, Message: "this agent has no such system, or its pact is not in force"}, false, nil
	}
	sh, err := t.loadShadow(e.System, e.Record)
	if err != nil {
		return r, false, err
	}
	in, err := t.loadIntent(e.System, e.Record)
	if err != nil {
		return r, false, err
	}
	if in != nil {
		return Refusal{Code: refusedWriteOpen, Message: "a write of the record is under way", Temporary: true}, false, nil
	}
	if e.Unlink {
		return t.applyUnlink(e, sh)
	}
	life, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: e.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return r, false, err
	}
	other, taken, err := t.recordByKey(e.System, e.Key)
	if err != nil {
		return r, false, err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	switch {
	case life.IsZero() || lifeErr != nil:
		return Refusal{Code: refusedNoRecord, Message: "the pact has no such record"}, false, nil
	case l.Deleted:
		return Refusal{Code: refusedRecordDeleted, Message: "the record is deleted in the pact"}, false, nil
	case sh != nil && sh.Key == e.Key:
		return r, true, nil
	case sh != nil:
		return Refusal{Code: refusedAlreadyLinked, Message: "the record is " + string(sh.Key) + " here: unlink it first"}, false, nil
	case taken:
		return Refusal{Code: refusedAlreadyLinked, Message: "the local record is " + other.String() + " already: unlink it first, or merge the two"}, false, nil
	}
	if sh, err = t.linkRecord(e.System, e.Record, e.Key, t.self.Generation); err != nil {
		return r, false, err
	}
	t.addJournalLine(p.Name, e.Record, journal.Line{Kind: journal.Linked, System: e.System, Note: "tied to " + string(e.Key)})
	return r, false, errors.Join(
		shadow.ReattachEntries(t.tx, e.System, sh), t.clearUnlink(e.System, e.Key), t.emitLink(e.System, e.Record, e.Key), t.enqueueNow(e.System, keyItem(e.Key)))
}

// applyUnlink unlinks a record from its local record.
func (t *step) applyUnlink(e LinkCommand, sh *shadow.Record) (r Refusal, already bool, err error) {
	if sh == nil || e.Key != "" && sh.Key != e.Key {
		return Refusal{Code: refusedNotLinked, Message: "the two are not tied"}, false, nil
	}
	key := sh.Key
	t.addJournalLine(t.pactOf(e.System).Name, e.Record, journal.Line{Kind: journal.Unlinked, System: e.System, Note: "told apart from " + string(key)})
	return r, false, errors.Join(t.unlinkKeepingEntries(e.System, sh), t.emitUnlink(e.System, e.Record, key))
}

// unlinkKeepingEntries is like unlinkRecord but keeps the entry links. If the records are linked
// again, those reveal which entries were deleted meanwhile.
func (t *step) unlinkKeepingEntries(system string, sh *shadow.Record) error {
	return errors.Join(shadow.UnlinkKeepingEntries(t.tx, system, sh), t.cleanUpAfterUnlink(system, sh))
}

// emitUnlink emits a sealed link value that marks key as unlinked from the record, which prevents
// linking them again automatically.
func (t *step) emitUnlink(system string, id crdt.RecordID, key connectors.Key) error {
	return errors.Join(t.markUnlinked(system, id, key), t.emitLinkValue(system, id, value.List(value.Text(string(key)))),
		t.stopSyncing(system, id), t.emitAbsence(system, id, value.Null()))
}

// unlinkMarkerID returns the ID of a placeholder record. Its link register keeps a local key marked
// as unlinked after the original record's register is overwritten.
func (t *step) unlinkMarkerID(system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(t.deriveFromSeed("apart", system, string(key))[:16])
}

// preserveUnlink copies the link value old, which is about to be overwritten, to the key's marker
// record if it still marks a key as unlinked.
func (t *step) preserveUnlink(system string, old value.Value) error {
	key, unlinked := parseLinkValue(old)
	if !unlinked {
		return nil
	}
	if still, err := t.isMarkedUnlinked(system, key); err != nil || !still {
		return err
	}
	if _, taken, err := t.recordByKey(system, key); err != nil || taken {
		return err
	}
	return t.emitLinkValue(system, t.unlinkMarkerID(system, key), old)
}

// clearUnlink removes a local key's unlinked mark from the store and from its marker record.
func (t *step) clearUnlink(system string, key connectors.Key) error {
	id := t.unlinkMarkerID(system, key)
	if err := t.tx.Delete(unlinkedKey(system, key)); err != nil {
		return err
	}
	if _, kept, err := t.unlinkedKeyOf(t.pactOf(system), system, id); err != nil || !kept {
		return err
	}
	return t.emitLinkValue(system, id, value.Text(""))
}

// parseLinkValue returns the local key in a decrypted link value, or "", and whether it is marked
// as unlinked.
func parseLinkValue(v value.Value) (key connectors.Key, unlinked bool) {
	if v.Kind() == value.KindList && v.Len() == 1 {
		return connectors.Key(v.At(0).AsText()), true
	}
	return connectors.Key(withoutCheckpoint(v).AsText()), false
}

func (t *step) markUnlinked(system string, id crdt.RecordID, key connectors.Key) error {
	w := pack.NewWriter(unlinkedVersion)
	w.Record(id)
	return t.tx.Set(unlinkedKey(system, key), w.Bytes())
}

func unlinkedKey(system string, key connectors.Key) []byte {
	return pack.Key(tableUnlinked, system, string(key))
}

// isMarkedUnlinked reports whether a local record was explicitly unlinked.
func (t *step) isMarkedUnlinked(system string, key connectors.Key) (bool, error) {
	_, ok, err := t.tx.Get(unlinkedKey(system, key))
	return ok, err
}

// hasLiveLink reports whether a record is linked to a local record that is not known to be gone.
func (t *step) hasLiveLink(system string, id crdt.RecordID) (bool, error) {
	sh, err := t.loadShadow(system, id)
	if err != nil || sh == nil {
		return false, err
	}
	gone, err := t.isLocalRecordGone(system, sh)
	return !gone, err
}

// UnlinkedFrom returns the shared record from which an operator or a merge unlinked a local record.
func UnlinkedFrom(tx store.Tx, system string, key connectors.Key) (id crdt.RecordID, ok bool, err error) {
	b, ok, err := tx.Get(unlinkedKey(system, key))
	if err != nil || !ok {
		return id, false, err
	}
	r := pack.NewReader(b, unlinkedVersion)
	id = r.Record()
	err = r.Close("record told apart")
	return id, err == nil, err
}

// linkState classifies the value of a record's link register.
type linkState uint8

const (
	linkStateNone       linkState = iota // never linked in this system
	linkStateLinked                      // linked to a local record, which may be gone
	linkStateUnlinked                    // explicitly unlinked
	linkStateUnreadable                  // this store cannot decrypt it
)

func (t *step) linkStateOf(r *crdt.Register) linkState {
	if r.IsZero() {
		return linkStateNone
	}
	v, err := seal.Open(t.linkKey(), &r.Op)
	switch {
	case err != nil:
		return linkStateUnreadable
	case v.Kind() == value.KindList:
		return linkStateUnlinked
	}
	return linkStateLinked
}

// unlinkedKeyOf returns the local key that a record's link register marks as unlinked.
func (t *step) unlinkedKeyOf(p *pact.Pact, system string, id crdt.RecordID) (key connectors.Key, ok bool, err error) {
	r, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.LinkField(t.cfg.Site, system)})
	if err != nil || t.linkStateOf(&r) != linkStateUnlinked {
		return "", false, err
	}
	v, err := seal.Open(t.linkKey(), &r.Op)
	key, ok = parseLinkValue(v)
	return key, ok, err
}
