package store

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/hub/state"
)

// view implements state.View.
type view struct {
	db  *database
	ts  uint64
	txn *badger.Txn // nil if the database was closing
}

// View implements state.Store.
func (d *database) View() state.View {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.newView(d.ts)
}

// checkpointView returns a view of the newest checkpoint.
func (d *database) checkpointView() *view {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.newView(d.checkpoint)
}

// viewAt returns a view at a timestamp that is not before the checkpoint.
func (d *database) viewAt(ts uint64) *view {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.newView(ts)
}

// newView opens a view. The caller must hold d.mu.
func (d *database) newView(ts uint64) *view {
	if d.closing {
		return &view{}
	}
	d.views[ts]++
	d.inUse.Add(1)
	return &view{db: d, ts: ts, txn: d.badger.NewTransactionAt(ts, false)}
}

// Close implements state.View.
func (v *view) Close() {
	if v.txn == nil {
		return
	}
	v.txn.Discard()
	v.db.mu.Lock()
	defer v.db.mu.Unlock()
	if v.db.views[v.ts]--; v.db.views[v.ts] == 0 {
		delete(v.db.views, v.ts)
	}
	v.db.inUse.Done()
}

// Get implements state.View.
func (v *view) Get(key []byte) (value []byte, err error) {
	if v.txn == nil {
		return nil, ErrClosed
	}
	defer recoverDamage(&err)
	item, err := v.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	}
	if err == nil {
		value, err = item.ValueCopy([]byte{})
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return value, nil
}

// scanStepBytes is how much a scan reads with one iterator. An iterator keeps all memtables and tables
// alive, even after they were compacted.
const scanStepBytes = 4 << 20

var errStepDone = errors.New("the iterator has read its share")

// Scan implements state.View.
func (v *view) Scan(prefix, from []byte, visit func(key, value []byte) error) error {
	for {
		bytes := 0
		err := v.iterate(badger.IteratorOptions{Prefix: prefix}, from, func(item *badger.Item) error {
			if bytes >= scanStepBytes {
				from = item.KeyCopy(nil)
				return errStepDone
			}
			return item.Value(func(value []byte) error {
				bytes += len(item.Key()) + len(value)
				return visit(item.Key(), value)
			})
		})
		if !errors.Is(err, errStepDone) {
			return err
		}
	}
}

// iterate calls visit for the items that options selects, starting at from, or at the first if that is nil.
func (v *view) iterate(options badger.IteratorOptions, from []byte, visit func(*badger.Item) error) (err error) {
	if v.txn == nil {
		return ErrClosed
	}
	defer recoverDamage(&err)
	it := v.txn.NewIterator(options)
	defer it.Close()
	for it.Seek(from); it.Valid(); it.Next() {
		if err := visit(it.Item()); err != nil {
			return err
		}
	}
	return nil
}
