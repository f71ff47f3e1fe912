package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/codec"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
	"github.com/entente-sync/entente/proto/pact"
)

// Kinds are the first byte of a row's key and of a snapshot record.
const (
	kindMeta       = 'm'
	kindMembership = 'n'
	kindLedger     = 'l'
	kindPact       = 'p'
	kindAuthor     = 'a'
	kindRegister   = 'r' // only in snapshots
	kindPage       = 'v'
	kindHistory    = 'h'
)

func pactKey(name crdt.Pact) []byte { return append([]byte{kindPact}, name...) }

// authorKey terminates each name with a zero byte, which names never contain.
func authorKey(row *state.AuthorRow) []byte {
	a := row.State.Author
	b := append([]byte{kindAuthor}, row.Pact...)
	b = append(append(b, 0), a.Site...)
	b = append(append(b, 0), a.Agent...)
	return codec.AppendFixed64(append(b, 0), a.Incarnation)
}

// pageKey sorts a pact's pages by offset.
func pageKey(name table.PageKey) []byte {
	b := append(append([]byte{kindPage}, name.Pact...), 0)
	return codec.AppendFixed64(b, uint64(name.First))
}

func parsePageKey(key []byte) (table.PageKey, bool) {
	n := len(key) - 9
	if n < 1 || key[0] != kindPage || key[n] != 0 {
		return table.PageKey{}, false
	}
	return table.PageKey{Pact: crdt.Pact(key[1:n]), First: crdt.Offset(binary.BigEndian.Uint64(key[n+1:]))}, true
}

// rowHeaderBytes is the size of a row's header: the format byte, and a CRC32C of format, key and
// value.
const rowHeaderBytes = 1 + 4

// newRow returns a row header with room for size more bytes. The caller appends the value, and
// setRow fills in the checksum.
func newRow(size int) []byte {
	return append(make([]byte, 0, rowHeaderBytes+size), Format, 0, 0, 0, 0)
}

func setRow(w interface{ Set(k, v []byte) error }, key, row []byte) error {
	binary.BigEndian.PutUint32(row[1:], codec.Checksum(row[:1], key, row[rowHeaderBytes:]))
	return w.Set(key, row)
}

// openRow checks a row and returns its value, which aliases row.
func openRow(key, row []byte) ([]byte, error) {
	if len(row) < rowHeaderBytes ||
		binary.BigEndian.Uint32(row[1:]) != codec.Checksum(row[:1], key, row[rowHeaderBytes:]) {
		return nil, fmt.Errorf("%w: a row of %d bytes does not match its checksum", ErrDamaged, len(row))
	}
	if err := checkFormat("row", uint64(row[0]), Format); err != nil {
		return nil, err
	}
	return row[rowHeaderBytes:], nil
}

// classify wraps a decoding error in ErrNewer or ErrDamaged.
func classify(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, crdt.ErrNewer), errors.Is(err, pact.ErrNewer):
		return fmt.Errorf("%w: %w", ErrNewer, err)
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// interner deduplicates the names in decoded ops.
type interner struct {
	pacts   map[crdt.Pact]crdt.Pact
	types   map[crdt.Type]crdt.Type
	authors map[crdt.Author]crdt.Author
}

func newInterner() *interner {
	return &interner{map[crdt.Pact]crdt.Pact{}, map[crdt.Type]crdt.Type{}, map[crdt.Author]crdt.Author{}}
}

func (n *interner) intern(op *crdt.Op) {
	op.Key.Pact = internValue(n.pacts, op.Key.Pact)
	op.Key.Type = internValue(n.types, op.Key.Type)
	op.Author = internValue(n.authors, op.Author)
	op.Base.Pred.Author = internValue(n.authors, op.Base.Pred.Author)
}

func internValue[T comparable](known map[T]T, v T) T {
	if k, ok := known[v]; ok {
		return k
	}
	known[v] = v
	return v
}

// scanRows calls visit, in key order, for each row with the given prefix in the checkpoint at ts.
// visit must not retain key or row.
func scanRows(db *badger.DB, ts uint64, prefix []byte, visit func(key, row []byte) error) error {
	return scanItems(db, ts, prefix, func(item *badger.Item, row []byte) error { return visit(item.Key(), row) })
}

func scanItems(db *badger.DB, ts uint64, prefix []byte, visit func(item *badger.Item, row []byte) error) (err error) {
	defer recoverDamage(&err)
	txn := db.NewTransactionAt(ts, false)
	defer txn.Discard()
	options := badger.DefaultIteratorOptions
	options.Prefix = prefix
	options.PrefetchValues = false // values are stored with their keys
	it := txn.NewIterator(options)
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		item := it.Item()
		err := item.Value(func(row []byte) error { return visit(item, row) })
		if err != nil {
			return err
		}
	}
	return nil
}

// latestTS is a read timestamp that sees all writes.
const latestTS = math.MaxUint64

// checkFormat refuses a format version other than the supported one.
func checkFormat(what string, format, supported uint64) error {
	switch {
	case format > supported:
		return fmt.Errorf("%w: %s format %d, but this version supports %d", ErrNewer, what, format, supported)
	case format < supported:
		return fmt.Errorf("%w: invalid %s format %d", ErrDamaged, what, format)
	}
	return nil
}
