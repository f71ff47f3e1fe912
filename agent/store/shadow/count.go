package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

// linkCount is the number of links, and how many of them are inactive.
type linkCount struct{ linked, detached int }

// singleLink returns the count of one link.
func singleLink(inactive bool) linkCount {
	if inactive {
		return linkCount{1, 1}
	}
	return linkCount{1, 0}
}

// Count returns the number of linked records of a system, and how many of them are deleted locally
// or out of scope. After InitCount it reads a single row.
func Count(tx store.Tx, system string) (linked, detached int, err error) {
	b, ok, err := tx.Get(pack.Key(tableCount, system))
	if err != nil {
		return 0, 0, err
	}
	if ok {
		r := pack.NewReader(b, version)
		return int(r.Uint()), int(r.Uint()), r.Close("link count")
	}
	err = tx.Scan(pack.Key(tableKey, system), nil, func(_, link []byte) error {
		t, err := countOf(tx, system, link)
		linked, detached = linked+t.linked, detached+t.detached
		return err
	})
	return linked, detached, err
}

// InitCount computes and stores the count of a system's links if it is not stored yet.
func InitCount(tx store.Tx, system string) error { return addCount(tx, system, linkCount{}) }

func addCount(tx store.Tx, system string, more linkCount) error {
	linked, detached, err := Count(tx, system)
	if err != nil {
		return err
	}
	w := pack.NewWriter(version)
	w.Uint(uint64(linked + more.linked))
	w.Uint(uint64(detached + more.detached))
	return tx.Set(pack.Key(tableCount, system), w.Bytes())
}

// updateCount adjusts the stored count for a change of key's link. It must be called before the
// link is written or deleted; next is the link's count afterward.
func updateCount(tx store.Tx, system string, key connectors.Key, next linkCount) error {
	var old linkCount
	link, ok, err := tx.Get(pack.Key(tableKey, system, string(key)))
	if ok {
		old, err = countOf(tx, system, link)
	}
	if err != nil || old == next {
		return err
	}
	return addCount(tx, system, linkCount{next.linked - old.linked, next.detached - old.detached})
}

// countOf returns the count of a row of tableKey.
func countOf(tx store.Tx, system string, link []byte) (linkCount, error) {
	id, inactive, known, err := decodeLink(link)
	if err != nil || known {
		return singleLink(inactive), err
	}
	r, ok, err := Get(tx, system, id)
	return singleLink(ok && r.inactive()), err
}
