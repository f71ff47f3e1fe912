package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file matches rows by their primary key. Each site assigns primary keys by itself, so customer 42 in one database may not
// be customer 42 in another database. Rows that two sites share at once therefore get different record IDs, and the hub merges
// nothing.
//
// The shared record that reached the hub first owns the key, and the other shared records with that key are its rivals. A
// system whose row is linked to a rival gives up that link. Its row is then compared with the owner like any unlinked row.

// Owner returns the shared record that owns the primary key with the given natural ID. owner is zero if all records with that
// key are deleted or no longer shared. rivals lists all other shared records with the key, including deleted records.
func Owner(t *txn.Txn, p *pact.Pact, natural crdt.RecordID) (owner crdt.RecordID, rivals []crdt.RecordID, err error) {
	all, err := recordsWithKey(t, p, natural)
	if err != nil {
		return owner, nil, err
	}
	var first crdt.Register
	for _, id := range all {
		life, err := t.Life(p, id)
		if err != nil {
			return owner, nil, err
		}
		end, err := txn.SharingEnd(t, plan.RegisterKey(p, id, ""), "")
		if err != nil {
			return owner, nil, err
		}
		if !life.IsZero() && end == nil && (owner.IsZero() || reachedHubFirst(&life, &first)) {
			owner, first = id, life
		}
	}
	return owner, slices.DeleteFunc(all, func(id crdt.RecordID) bool { return id == owner }), nil
}

// reachedHubFirst reports whether a precedes b in the feed. An op that is still in the outbox follows all ops that the feed has
// delivered. Ops of different epochs are compared by their stamps.
func reachedHubFirst(a, b *crdt.Register) bool {
	switch {
	case a.Origin.IsZero() || b.Origin.IsZero():
		return !a.Origin.IsZero()
	case a.Origin.Epoch != b.Origin.Epoch:
		return a.Op.Stamp < b.Op.Stamp
	}
	return a.Origin.Offset < b.Origin.Offset
}

// matchByPrimaryKey is [MatchByKey] for a primary key. It returns the key's owner if the key has an owner. Otherwise it returns
// a record whose row this agent has deleted, so that the record is revived, or else an unused ID. Only the site that deleted a
// record revives it, because two sites that revive it at once would merge their rows.
func matchByPrimaryKey(t *txn.Txn, rc *plan.Context, natural crdt.RecordID) (id crdt.RecordID, known bool, err error) {
	owner, rivals, err := Owner(t, rc.Pact, natural)
	if err != nil || !owner.IsZero() {
		return owner, err == nil, err
	}
	for _, id := range rivals {
		life, err := t.Life(rc.Pact, id)
		if err != nil {
			return id, false, err
		}
		sh, err := t.LoadShadow(rc.System, id)
		if err != nil {
			return id, false, err
		}
		// A detached link is a link whose row was deleted.
		if sh != nil && sh.State().IsDetached() && t.IsOwnAuthor(life.Op.Author) {
			return id, true, nil
		}
	}
	for n := int64(0); ; n++ {
		id = rowID(t, rc.Pact, natural, t.Config.Site, rc.System, n)
		life, err := t.LifeID(rc.Pact, id)
		if err != nil || life.IsZero() {
			return id, false, err
		}
	}
}

// rowID returns the record ID for a row that a site's system shares. natural stands for the row's primary key. n is the number
// of shared records that the system has already had with that key.
func rowID(t *txn.Txn, p *pact.Pact, natural crdt.RecordID, site crdt.Site, system string, n int64) crdt.RecordID {
	return t.NaturalID(p, []value.Value{value.Bytes(natural[:]), value.Text(string(site)), value.Text(system), value.Int(n)})
}

// IndexShared indexes a record that is being shared, by its primary key and by its identifiers, such as a contact's further
// e-mail addresses (see pact.Field.Identifies). The feed would index the record too, but a create may need the index before the
// feed has returned the record's ops.
func IndexShared(t *txn.Txn, rc *plan.Context) error {
	for i := range rc.Pact.Fields {
		if err := IndexIdentifiers(t, rc.Pact, rc.Shadow.ID, rc.Pact.Fields[i].Name); err != nil {
			return err
		}
	}
	if !rc.Pact.PrimaryKey {
		return nil
	}
	natural, ok := localNaturalKey(t, rc)
	if !ok {
		return nil
	}
	return localfeed.IndexNaturalKey(t.Tx, rc.Pact.Name, natural, rc.Shadow.ID)
}

// ReleaseRow ends the link of a row, and adds reason to the journal. The row is then read again as an unlinked row.
func ReleaseRow(t *txn.Txn, system string, sh *shadow.Record, reason string) error {
	t.AddJournalLine(t.PactOf(system).Name, sh.ID, journal.Line{Kind: journal.Unlinked, System: system, Note: "unlinked from " + string(sh.Key) + ": " + reason})
	if err := Revoke(t, system, sh); err != nil {
		return err
	}
	return waits.EnqueueItem(t, system, model.KeyItem(sh.Key), t.Now, true, model.CauseHint)
}

// ReleasePrimaryKey is called for a shared record that will not be created in a system. It enqueues the unlinked rows with the
// record's primary key, and the records whose foreign keys wait for that key. They need no longer wait for the record.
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
		if err := waits.EnqueueKey(t, system, row.Key); err != nil {
			return err
		}
	}
	if more, err := refs.WakeByID(t, system, natural); err != nil || !more {
		return err
	}
	// WakeByID has reached its limit, so the record is queued again to wake the remaining records.
	return waits.EnqueueRecord(t, system, id)
}
