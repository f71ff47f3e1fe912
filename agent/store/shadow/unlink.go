package shadow

import (
	"bytes"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const tableLeftover = 'U' // system, record -> former local key; the record has entry links of a removed link

// dropMax limits the entry links deleted at once, to fit in one transaction.
const dropMax = 1024

// Unlink removes r's link, shadow and entry links. The mapping from child records to entries stays,
// so that they are not created again. If r has many entry links, the rest are left for
// DropLeftoverEntries.
func Unlink(tx store.Tx, system string, r *Record) error {
	if err := dropEntryLinks(tx, system, r.ID); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// UnlinkKeepingEntries is like Unlink, for a link that may be restored. It marks the entry links as
// left over; ReattachEntries can reclaim them.
func UnlinkKeepingEntries(tx store.Tx, system string, r *Record) error {
	row := pack.Key(tableLeftover, system, string(r.ID[:]))
	_, older, err := tx.Get(row)
	if err != nil {
		return err
	}
	owner := leftoverValue(r.Key)
	if older { // they belong to an earlier link
		owner = []byte{version}
	}
	if err := tx.Set(row, owner); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// ReattachEntries gives a new link the entry links that UnlinkKeepingEntries left, if they belong
// to the same local record.
func ReattachEntries(tx store.Tx, system string, r *Record) error {
	row := pack.Key(tableLeftover, system, string(r.ID[:]))
	if owner, _, err := tx.Get(row); err != nil || !bytes.Equal(owner, leftoverValue(r.Key)) {
		return err
	}
	return tx.Delete(row)
}

func leftoverValue(key connectors.Key) []byte { return append([]byte{version}, key...) }

func dropLink(tx store.Tx, system string, r *Record) error {
	if err := updateCount(tx, system, r.Key, linkCount{}); err != nil {
		return err
	}
	if err := tx.Delete(pack.Key(tableKey, system, string(r.Key))); err != nil {
		return err
	}
	return tx.Delete(pack.Key(tableRecord, system, string(r.ID[:])))
}

// DropLeftoverEntries deletes a batch of leftover entry links and reports whether there were any.
// The child collections of a new link must not be compared until none remain.
func DropLeftoverEntries(tx store.Tx, system string, id crdt.RecordID) (bool, error) {
	row := pack.Key(tableLeftover, system, string(id[:]))
	if _, left, err := tx.Get(row); err != nil || !left {
		return false, err
	}
	if err := tx.Delete(row); err != nil {
		return false, err
	}
	return true, dropEntryLinks(tx, system, id)
}

func dropEntryLinks(tx store.Tx, system string, id crdt.RecordID) error {
	n := 0
	err := tx.Scan(pack.Key(tableEntry, system, string(id[:])), nil, func(key, _ []byte) error {
		if n++; n > dropMax {
			return store.ErrStop
		}
		return tx.Delete(key)
	})
	if err != nil || n <= dropMax {
		return err
	}
	return tx.Set(pack.Key(tableLeftover, system, string(id[:])), []byte{version})
}
