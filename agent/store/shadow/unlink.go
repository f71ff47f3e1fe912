package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// dropMax limits the entry links deleted at once, to fit in one transaction.
const dropMax = 512

// Unlink removes r's link and entry links; the caller deletes its shadow. The mapping from child records to entries stays,
// so that they are not created again. If r has many entry links, the rest are left for
// DropLeftoverEntries.
func Unlink(tx store.Tx, system string, r *Record) error {
	if err := dropEntryLinks(tx, system, r.ID, ""); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// ForgetCopies removes the mapping from child records to entries that Unlink leaves, so that they are created again.
func ForgetCopies(tx store.Tx, system string, children []crdt.RecordID) error {
	for _, child := range children {
		if err := table.ChildLinks.At(system, table.ID(child)).Delete(tx); err != nil {
			return err
		}
	}
	return nil
}

// UnlinkKeepingEntries is like Unlink, for a link that may be restored. It marks the entry links as
// left over; ReattachEntries can reclaim them.
func UnlinkKeepingEntries(tx store.Tx, system string, r *Record) error {
	row := table.LeftoverEntries.At(system, table.ID(r.ID))
	hasOlder, err := row.Exists(tx)
	if err != nil {
		return err
	}
	owner := r.Key
	if hasOlder { // they belong to an earlier link
		owner = ""
	}
	if err := row.Put(tx, &agentv1.LeftoverEntries{Key: string(owner)}); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// ReattachEntries gives a new link the entry links that UnlinkKeepingEntries left, if they belong
// to the same local record.
func ReattachEntries(tx store.Tx, system string, r *Record) error {
	row := table.LeftoverEntries.At(system, table.ID(r.ID))
	owner, err := row.Load(tx)
	if err != nil {
		return err
	}
	if owner.Key != string(r.Key) {
		return nil
	}
	return row.Delete(tx)
}

func dropLink(tx store.Tx, system string, r *Record) error {
	if r.IsFollower() {
		if err := followerRow(system, r).Delete(tx); err != nil {
			return err
		}
	}
	return setLink(tx, system, r.Key, nil)
}

// DropLeftoverEntries deletes a batch of leftover entry links and reports whether there were any.
// The child collections of a new link must not be compared until none remain.
func DropLeftoverEntries(tx store.Tx, system string, id crdt.RecordID) (bool, error) {
	row := table.LeftoverEntries.At(system, table.ID(id))
	owner, left, err := row.Get(tx)
	if err != nil || !left {
		return false, err
	}
	if err := row.Delete(tx); err != nil {
		return false, err
	}
	return true, dropEntryLinks(tx, system, id, owner.Key)
}

// dropEntryLinks deletes a batch of a record's entry links, and marks the rest as left over.
//
// replaced is the local key that the links belong to, if an operator has unlinked that record and another has taken its place.
// The other record lacks the earlier entries, so their child records are then unmapped too, and get new copies.
func dropEntryLinks(tx store.Tx, system string, id crdt.RecordID, replaced string) error {
	n := 0
	err := entryLinks.Range(system, table.ID(id)).Scan(tx, func(key table.Key, e EntryLink) error {
		if n++; n > dropMax {
			return store.ErrStop
		}
		if replaced != "" {
			if err := ForgetCopies(tx, system, []crdt.RecordID{e.Child}); err != nil {
				return err
			}
		}
		return tx.Delete(key)
	})
	if err != nil || n <= dropMax {
		return err
	}
	return table.LeftoverEntries.At(system, table.ID(id)).Put(tx, &agentv1.LeftoverEntries{Key: replaced})
}

// MarkUnlinked stores that a local record was explicitly unlinked from the shared record id, and
// must not be shared automatically. The link register of id has the same information.
func MarkUnlinked(tx store.Tx, system string, id crdt.RecordID, key connectors.Key) error {
	return table.UnlinkMarks.At(system, string(key)).Put(tx, id)
}

// UnmarkUnlinked reverses MarkUnlinked.
func UnmarkUnlinked(tx store.Tx, system string, key connectors.Key) error {
	return table.UnlinkMarks.At(system, string(key)).Delete(tx)
}

// IsMarkedUnlinked reports whether a local record was explicitly unlinked.
func IsMarkedUnlinked(tx store.Tx, system string, key connectors.Key) (bool, error) {
	return table.UnlinkMarks.At(system, string(key)).Exists(tx)
}

// UnlinkedFrom returns the shared record from which an operator or a merge unlinked a local record.
func UnlinkedFrom(tx store.Tx, system string, key connectors.Key) (id crdt.RecordID, ok bool, err error) {
	return table.UnlinkMarks.At(system, string(key)).Get(tx)
}

// HasLeftoverEntries reports whether [DropLeftoverEntries] has work for a record.
func HasLeftoverEntries(tx store.Tx, system string, id crdt.RecordID) (bool, error) {
	return table.LeftoverEntries.At(system, table.ID(id)).Exists(tx)
}

// Select marks a local record as selected for sharing, by a backfill or an operator.
func Select(tx store.Tx, system string, key connectors.Key) error {
	return table.SelectedRecords.At(system, string(key)).Put(tx, nil)
}

// IsSelected reports whether [Select] was called for a local record.
func IsSelected(tx store.Tx, system string, key connectors.Key) (bool, error) {
	return table.SelectedRecords.At(system, string(key)).Exists(tx)
}
