package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Each site assigns primary keys by itself, so two rows with one key may be different things. Rows that two
// sites share at once therefore get different record IDs, and the hub merges nothing. The record that reached
// the hub first owns the key. A system that is linked to another one gives that up, and its row is then compared
// with the owner like any unlinked row.

// Owner returns the record that owns the primary key with the given natural ID, or zero if all records with
// that key are deleted or no longer shared. rivals are the others.
func Owner(t *txn.Txn, p *pact.Pact, natural crdt.RecordID) (owner crdt.RecordID, rivals []crdt.RecordID, err error) {
	all, err := recordsWithKey(t, p, natural)
	if err != nil {
		return owner, nil, err
	}
	var first crdt.Register
	for _, id := range all {
		life, err := t.DesiredRegister(record.Key(p, id, crdt.FieldLifecycle))
		if err != nil {
			return owner, nil, err
		}
		end, err := txn.SharingEnd(t, record.Key(p, id, ""), "")
		if err != nil {
			return owner, nil, err
		}
		if !life.IsZero() && end == nil && (owner.IsZero() || reachedHubFirst(&life, &first)) {
			owner, first = id, life
		}
	}
	return owner, slices.DeleteFunc(all, func(id crdt.RecordID) bool { return id == owner }), nil
}

// reachedHubFirst reports whether a precedes b in the feed. A pending op follows all that the feed has delivered.
func reachedHubFirst(a, b *crdt.Register) bool {
	switch {
	case a.Origin.IsZero() || b.Origin.IsZero():
		return !a.Origin.IsZero()
	case a.Origin.Epoch != b.Origin.Epoch:
		return a.Op.Stamp < b.Op.Stamp
	}
	return a.Origin.Offset < b.Origin.Offset
}

// matchByPrimaryKey is [MatchByKey] for a primary key. A deleted record is revived only by the site that deleted
// it, because two sites that revive it at once would merge their rows.
func matchByPrimaryKey(t *txn.Txn, rc *record.Context, natural crdt.RecordID) (id crdt.RecordID, known bool, err error) {
	owner, rivals, err := Owner(t, rc.Pact, natural)
	if err != nil || !owner.IsZero() {
		return owner, err == nil, err
	}
	for _, id := range rivals {
		life, err := t.DesiredRegister(record.Key(rc.Pact, id, crdt.FieldLifecycle))
		if err != nil {
			return id, false, err
		}
		sh, err := t.LoadShadow(rc.System, id)
		if err != nil {
			return id, false, err
		}
		if sh != nil && sh.State().IsDetached() && t.IsOwnAuthor(life.Op.Author) {
			return id, true, nil
		}
	}
	for n := int64(0); ; n++ {
		id = rowID(t, rc.Pact, natural, t.Config.Site, rc.System, n)
		life, err := txn.DesiredID(t, record.Key(rc.Pact, id, crdt.FieldLifecycle))
		if err != nil || life.IsZero() {
			return id, false, err
		}
	}
}

// rowID returns the ID of the row with a primary key that a table shares after n others with that key.
func rowID(t *txn.Txn, p *pact.Pact, natural crdt.RecordID, site crdt.Site, system string, n int64) crdt.RecordID {
	return t.NaturalID(p, []value.Value{value.Bytes(natural[:]), value.Text(string(site)), value.Text(system), value.Int(n)})
}

// LocalKeyID returns the natural ID of a local record's key. ok is false if the pact has no key or the record
// lacks part of it.
func LocalKeyID(t *txn.Txn, rc *record.Context) (natural crdt.RecordID, ok bool) {
	return localNaturalKey(t, rc)
}

// IndexSharedRow indexes a row that is being shared by its primary key, ahead of its echo in the feed.
func IndexSharedRow(t *txn.Txn, rc *record.Context) error {
	natural, ok := localNaturalKey(t, rc)
	if !ok || !rc.Pact.PrimaryKey {
		return nil
	}
	return inbox.IndexNaturalKey(t.Tx, rc.Pact.Name, natural, rc.Shadow.ID)
}

// deferCreateOfRow is the part of [DeferCreateOnKeyMatch] for a primary key that concerns other shared records.
func deferCreateOfRow(t *txn.Txn, rc *record.Context, id, natural crdt.RecordID, attempts uint64) (bool, error) {
	owner, rivals, err := Owner(t, rc.Pact, natural)
	if err != nil {
		return false, err
	}
	waiting := owner != id // until its site gives it up, or the owner is deleted
	for i := 0; i < len(rivals) && !waiting; i++ {
		sh, err := t.LoadShadow(rc.System, rivals[i])
		if err != nil {
			return false, err
		}
		switch {
		case sh == nil:
		case sh.State().IsDetached(): // otherwise a listing could show the new row as this one, restored
			err = Revoke(t, rc.System, sh)
		default:
			waiting, err = true, giveUpRival(t, rc, sh)
		}
		if err != nil {
			return false, err
		}
	}
	if !waiting {
		return false, nil
	}
	return true, waits.RetryLater(t, rc.System, model.RecordItem(id), attempts, 0)
}

// giveUpRival unlinks a row from a record that does not own its key, unless the row is about to be written or deleted.
func giveUpRival(t *txn.Txn, rc *record.Context, sh *shadow.Record) error {
	if in, err := intents.Load(t, rc.System, sh.ID); err != nil || in != nil {
		return err
	}
	life, err := t.DesiredRegister(record.Key(rc.Pact, sh.ID, crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	h, _, err := waits.LoadHold(t, rc.System, sh.ID, "")
	if err != nil {
		return err
	}
	kept := sh.State().IsPaused() || h.Code == model.CodeDeletedElsewhere
	if l, invalid := crdt.DecodeLifecycle(life.Op.Value); invalid == nil && l.Deleted && !kept {
		return nil
	}
	if err := record.MarkUnshared(t, rc.System, sh.ID); err != nil {
		return err
	}
	return ReleaseRow(t, rc.System, sh, "another record has its primary key")
}

// ReleaseRow ends the link of a row for the given reason, and reads the row again as an unlinked one.
func ReleaseRow(t *txn.Txn, system string, sh *shadow.Record, reason string) error {
	t.AddJournalLine(t.PactOf(system).Name, sh.ID, journal.Line{Kind: journal.Unlinked, System: system, Note: "unlinked from " + string(sh.Key) + ": " + reason})
	if err := Revoke(t, system, sh); err != nil {
		return err
	}
	return waits.EnqueueItem(t, system, model.KeyItem(sh.Key), t.Now, true, waits.CauseHint)
}

// AwaitUnlinkedRow schedules the next attempt to create a record whose primary key an unlinked row has. Not every
// table reports the deletion of such a row, so each attempt reads it. The wait grows with the queue, which limits
// those reads to about ten a second.
func AwaitUnlinkedRow(t *txn.Txn, system string, id crdt.RecordID) error {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	wait := min(max(100*st.Items, model.MinAmbiguousWait.Milliseconds()), t.Config.MaxRetryDelay().Milliseconds())
	return waits.EnqueueAt(t, system, model.RecordItem(id), t.Now+wait)
}

// ReleasePrimaryKey enqueues the rows and records that wait for a record which will not be created.
func ReleasePrimaryKey(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	if !p.PrimaryKey {
		return nil
	}
	natural, ok, err := sharedNaturalKey(t, p, id)
	if err != nil || !ok {
		return err
	}
	rows, err := shadow.ListUnlinked(t.Tx, system, natural)
	if err != nil {
		return err
	}
	for _, row := range rows {
		if err := waits.EnqueueNow(t, system, model.KeyItem(row.Key)); err != nil {
			return err
		}
	}
	if more, err := refs.WakeByID(t, system, natural); err != nil || !more {
		return err
	}
	return waits.EnqueueNow(t, system, model.RecordItem(id))
}
