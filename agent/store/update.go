package store

import (
	"bytes"
	"errors"
	"iter"
	"slices"

	"github.com/entente-sync/entente/agent/store/rowlog"
)

// index is the latest state of the store, with the writes of the running update. Only that may use it.
type index struct {
	locations locations
	changes   changes
	starts    scanStarts
	liveBytes map[uint32]int64 // the size of the current rows in each file of the log
	version   uint64           // see Tx.Version
}

// move records that a key's row is at next instead of old. Either may be zero.
func (x *index) move(hash uint32, old, next rowlog.Pointer) {
	x.version++
	x.locations.replace(hash, old, next)
	if !old.IsZero() {
		x.liveBytes[old.File] -= int64(old.Size)
	}
	if !next.IsZero() {
		x.liveBytes[next.File] += int64(next.Size)
	}
}

// updateTx is a transaction that can write. Each write changes the index at once.
type updateTx struct {
	viewTx
	log   *rowlog.Log
	index *index
	moves []move // for a rollback
	// failed is the error of a write that has made the transaction unfit to commit.
	failed error
}

// move holds the arguments of index.move.
type move struct {
	hash      uint32
	old, next rowlog.Pointer
}

var errInvalidKey = errors.New("agent store: a key is too long or reserved")

// isValidKey reports whether Badger accepts a key, and it is not checkpointKey.
func isValidKey(key []byte) bool {
	const keyBytesMax = 65_000
	return len(key) <= keyBytesMax && !bytes.HasPrefix(key, []byte("!badger"))
}

func (t *updateTx) Version() uint64 { return t.index.version }

func (t *updateTx) Get(key []byte) ([]byte, bool, error) {
	r, ok, err := t.getRow(key)
	return r.Value, ok, err
}

func (t *updateTx) Prefetch(keys iter.Seq[[]byte]) {
	var rows []rowlog.Pointer
	for key := range keys {
		rows = slices.AppendSeq(rows, t.index.locations.candidates(keyHash(key)))
	}
	t.log.Prefetch(rows)
}

func (t *updateTx) getRow(key []byte) (r rowlog.Row, ok bool, err error) {
	if len(key) == 0 {
		return r, false, errEmptyKey
	}
	hash := keyHash(key)
	for at := range t.index.locations.candidates(hash) {
		if r, err = t.log.ReadLatest(at); err != nil {
			return r, false, readError(err)
		}
		if bytes.Equal(r.Key, key) {
			return r, true, nil
		}
	}
	at, err := t.searchDropped(key, hash)
	if err != nil || at.IsZero() {
		return rowlog.Row{}, false, err
	}
	r, err = t.readRow(string(key), at)
	return r, err == nil, err
}

// searchDropped returns the pointer of a key that the locations lack, or zero, and adds it to them.
func (t *updateTx) searchDropped(key []byte, hash uint32) (at rowlog.Pointer, err error) {
	if t.index.locations.incomplete {
		at, err = t.search(key)
		t.index.locations.replace(hash, rowlog.Pointer{}, at)
	}
	return at, err
}

// locate returns the pointer of the current row with r's key, or zero, and whether that row equals r.
func (t *updateTx) locate(r rowlog.Row, hash uint32) (at rowlog.Pointer, same bool, err error) {
	for at := range t.index.locations.candidates(hash) {
		match, err := t.log.Compare(at, r)
		if err != nil {
			return at, false, readError(err)
		}
		if match != rowlog.OtherKey {
			return at, match == rowlog.SameRow, nil
		}
	}
	at, err = t.searchDropped(r.Key, hash)
	return at, at.IsZero() && r.Deleted, err
}

func (t *updateTx) Set(key, value []byte) error { return t.write(rowlog.Row{Key: key, Value: value}) }

func (t *updateTx) Delete(key []byte) error { return t.write(rowlog.Row{Key: key, Deleted: true}) }

// write adds r to the log, unless it changes nothing. An idle agent then needs no syncs.
func (t *updateTx) write(r rowlog.Row) error {
	switch {
	case len(r.Key) == 0:
		return errEmptyKey
	case !isValidKey(r.Key):
		return errInvalidKey
	case t.log.PendingBytes()+len(r.Key)+len(r.Value) > commitBytesMax:
		t.failed = ErrTooBig
		return t.failed
	}
	hash := keyHash(r.Key)
	old, same, err := t.locate(r, hash)
	if err != nil || same {
		return err
	}
	t.apply(r, hash, old, t.log.Add(r))
	return nil
}

// apply updates the index for the row r, which is at the pointer at and replaces old.
func (t *updateTx) apply(r rowlog.Row, hash uint32, old, at rowlog.Pointer) {
	if r.Deleted {
		at = rowlog.Pointer{}
	} else if old.IsZero() {
		t.index.starts.recordWrite(r.Key)
	}
	t.index.move(hash, old, at)
	t.moves = append(t.moves, move{hash, old, at})
	table := &t.index.changes[r.Key[0]]
	table.added = append(table.added, change{string(r.Key), at, old.IsZero()})
}

// rollBack undoes the writes. committed is the index's changes before them.
func (t *updateTx) rollBack(committed *changes) {
	t.log.Discard()
	if len(t.moves) == 0 {
		return
	}
	for i := len(t.moves) - 1; i >= 0; i-- {
		m := &t.moves[i]
		t.index.move(m.hash, m.next, m.old)
	}
	t.index.changes, t.index.starts = *committed, scanStarts{}
}
