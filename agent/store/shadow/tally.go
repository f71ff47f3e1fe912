package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

// tally counts links, and those of them over which nothing travels.
type tally struct{ linked, detached int }

// one is the tally of a single link.
func one(idle bool) tally {
	if idle {
		return tally{1, 1}
	}
	return tally{1, 0}
}

// Count returns how many records of a system are linked, and between how many of
// these and their local ones nothing travels. After InitCount it reads one row.
func Count(tx store.Tx, system string) (linked, detached int, err error) {
	b, ok, err := tx.Get(pack.Key(tableTally, system))
	if err != nil {
		return 0, 0, err
	}
	if ok {
		r := pack.NewReader(b, version)
		return int(r.Uint()), int(r.Uint()), r.Close("tally of links")
	}
	err = tx.Scan(pack.Key(tableKey, system), nil, func(_, link []byte) error {
		t, err := tallyOf(tx, system, link)
		linked, detached = linked+t.linked, detached+t.detached
		return err
	})
	return linked, detached, err
}

// InitCount counts the links of a store that has no tally of them yet.
func InitCount(tx store.Tx, system string) error { return add(tx, system, tally{}) }

func add(tx store.Tx, system string, more tally) error {
	linked, detached, err := Count(tx, system)
	if err != nil {
		return err
	}
	w := pack.NewWriter(version)
	w.Uint(uint64(linked + more.linked))
	w.Uint(uint64(detached + more.detached))
	return tx.Set(pack.Key(tableTally, system), w.Bytes())
}

// retally comes before the link of a key is written or deleted, with what it will
// count for.
func retally(tx store.Tx, system string, key connectors.Key, will tally) error {
	var was tally
	link, ok, err := tx.Get(pack.Key(tableKey, system, string(key)))
	if ok {
		was, err = tallyOf(tx, system, link)
	}
	if err != nil || was == will {
		return err
	}
	return add(tx, system, tally{will.linked - was.linked, will.detached - was.detached})
}

// tallyOf is what a row of tableKey counts for.
func tallyOf(tx store.Tx, system string, link []byte) (tally, error) {
	id, idle, known, err := decodeLink(link)
	if err != nil || known {
		return one(idle), err
	}
	r, ok, err := Get(tx, system, id)
	return one(ok && r.idle()), err
}
