package shadow

import (
	"bytes"
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const tableLeftover = 'U' // system, record -> local key, after Part: its ties are of a link that ended

// droppedMax bounds the ties that are forgotten at once: a store's transaction is small.
const droppedMax = 1024

// Unlink forgets which local record r is, with the keys of the entries of its logs there.
// What was said of them, and shown, stays known: nothing is made again. Of a long log, ties
// are left for DropLeftoverEntries.
func Unlink(tx store.Tx, system string, r *Record) error {
	if err := dropTies(tx, system, r.ID); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// UnlinkKeepingEntries is Unlink for a link that may go on: its ties are left over, unless Rejoin claims them.
func UnlinkKeepingEntries(tx store.Tx, system string, r *Record) error {
	row := pack.Key(tableLeftover, system, string(r.ID[:]))
	_, older, err := tx.Get(row)
	if err != nil {
		return err
	}
	whose := leftBy(r.Key)
	if older { // they are of the link before
		whose = []byte{version}
	}
	return errors.Join(tx.Set(row, whose), dropLink(tx, system, r))
}

// ReattachEntries gives a new link the ties that Part left, if they are of the same local record.
func ReattachEntries(tx store.Tx, system string, r *Record) error {
	row := pack.Key(tableLeftover, system, string(r.ID[:]))
	if whose, _, err := tx.Get(row); err != nil || !bytes.Equal(whose, leftBy(r.Key)) {
		return err
	}
	return tx.Delete(row)
}

func leftBy(key connectors.Key) []byte { return append([]byte{version}, key...) }

func dropLink(tx store.Tx, system string, r *Record) error {
	if err := retally(tx, system, r.Key, tally{}); err != nil {
		return err
	}
	if err := tx.Delete(pack.Key(tableKey, system, string(r.Key))); err != nil {
		return err
	}
	return tx.Delete(pack.Key(tableRecord, system, string(r.ID[:])))
}

// DropLeftoverEntries forgets a portion of the ties that Unlink left, and reports whether there were
// any. Until there are none, the logs of a new link must not be compared.
func DropLeftoverEntries(tx store.Tx, system string, id crdt.RecordID) (bool, error) {
	row := pack.Key(tableLeftover, system, string(id[:]))
	if _, left, err := tx.Get(row); err != nil || !left {
		return false, err
	}
	if err := tx.Delete(row); err != nil {
		return false, err
	}
	return true, dropTies(tx, system, id)
}

func dropTies(tx store.Tx, system string, id crdt.RecordID) error {
	n := 0
	err := tx.Scan(pack.Key(tableEntry, system, string(id[:])), nil, func(key, _ []byte) error {
		if n++; n > droppedMax {
			return store.ErrStop
		}
		return tx.Delete(key)
	})
	if err != nil || n <= droppedMax {
		return err
	}
	return tx.Set(pack.Key(tableLeftover, system, string(id[:])), []byte{version})
}
