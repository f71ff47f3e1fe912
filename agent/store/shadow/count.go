package shadow

import (
	"cmp"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
)

var linkCounts = table.LinkCounts.Buffered()

// Count returns the number of linked records of a system, and how many of them are deleted locally
// or out of scope. It reads a single row.
func Count(tx store.Tx, system string) (linked, inactive int, err error) {
	count, err := linkCounts.At(system).Load(tx)
	return int(count.Linked), int(count.Inactive), err
}

// setLink stores the link of a local key, or deletes it if next is nil, and updates the count.
func setLink(tx store.Tx, system string, key connectors.Key, next *link) error {
	row := links.At(system, string(key))
	old, existed, err := row.Get(tx)
	if err != nil {
		return err
	}
	if existed && next != nil && old == *next {
		return nil
	}
	count, err := linkCounts.At(system).Load(tx)
	if err != nil {
		return err
	}
	count.Type = cmp.Or(count.Type, system) // see SetRecordType
	add := func(l link, n int64) {
		count.Linked += n
		if l.inactive {
			count.Inactive += n
		}
	}
	if existed {
		add(old, -1)
	}
	if next != nil {
		add(*next, 1)
		err = row.Put(tx, *next)
	} else {
		err = row.Delete(tx)
	}
	if err != nil {
		return err
	}
	return linkCounts.At(system).Put(tx, count)
}
