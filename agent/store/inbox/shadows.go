package inbox

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A record's row also has the shadow of its copy in each system.

// shadowBytesMax limits the values of a shadow in its record's row, which each received register rewrites. A larger one is spilled.
const shadowBytesMax = 8 << 10

var spilledShadows = shadow.Table(table.Shadows)

// localCopy is the part of a record's row that belongs to one system.
type localCopy struct {
	system  string
	shadow  *shadow.Record // nil while it is spilled and has not been read
	spilled bool
	indexed shadow.Index // as in the store; zero if unknown
}

// findCopy returns the row that has the shadow of a record in a system, and its part for that system, or nil.
func findCopy(tx store.Tx, system string, id crdt.RecordID) (*table.Cell[*recordRow], *localCopy, error) {
	key, err := shadow.RowKey(tx, system, id)
	if err != nil {
		return nil, nil, err
	}
	cell, err := openRow(tx, &key)
	if err != nil {
		return nil, nil, err
	}
	return cell, cell.Row.copyOf(system), nil
}

func (r *recordRow) copyOf(system string) *localCopy {
	for i := range r.copies {
		if r.copies[i].system == system {
			return &r.copies[i]
		}
	}
	return nil
}

// load returns the shadow of the record id.
func (c *localCopy) load(tx store.Tx, id crdt.RecordID) (*shadow.Record, error) {
	if c.shadow == nil {
		r, ok, err := spilledShadows.At(c.system, table.ID(id)).Get(tx)
		if !ok {
			return nil, cmp.Or(err, fmt.Errorf("%w: a spilled shadow is missing", table.ErrCorrupt))
		}
		c.shadow, c.indexed = r, r.Index()
	}
	return c.shadow, nil
}

// Shadow returns the shadow of a record in one system. If tx is a [table.Buffer], all callers share the result, and one that
// changes it must call PutShadow.
func Shadow(tx store.Tx, system string, id crdt.RecordID) (*shadow.Record, bool, error) {
	_, c, err := findCopy(tx, system, id)
	if c == nil {
		return nil, false, err
	}
	r, err := c.load(tx, id)
	return r, err == nil, err
}

// HasShadow reports whether a record is linked in a system.
func HasShadow(tx store.Tx, system string, id crdt.RecordID) (bool, error) {
	_, c, err := findCopy(tx, system, id)
	return c != nil, err
}

// SetShadow makes r the result of Shadow, and links its key. The caller must call PutShadow after its last change of r.
func SetShadow(tx store.Tx, system string, r *shadow.Record) error {
	_, err := setShadow(tx, system, r)
	return err
}

func setShadow(tx store.Tx, system string, r *shadow.Record) (*table.Cell[*recordRow], error) {
	cell, c, err := findCopy(tx, system, r.ID)
	if err != nil {
		return nil, err
	}
	if c == nil {
		cell.Row.copies = append(cell.Row.copies, localCopy{system: system})
		c = cell.Row.copyOf(system)
	}
	if c.spilled {
		if err := spilledShadows.At(system, table.ID(r.ID)).Delete(tx); err != nil {
			return nil, err
		}
	}
	if c.indexed != r.Index() {
		if err := shadow.PutIndex(tx, system, r); err != nil {
			return nil, err
		}
	}
	c.shadow, c.spilled, c.indexed = r, false, r.Index()
	return cell, cell.Save()
}

// PutShadow stores a record's shadow and both directions of its link, and indexes its number.
func PutShadow(tx store.Tx, system string, r *shadow.Record) error {
	cell, err := setShadow(tx, system, r)
	if err != nil || r.Size() <= shadowBytesMax {
		return err
	}
	if err := spilledShadows.At(system, table.ID(r.ID)).Put(tx, r); err != nil {
		return err
	}
	cell.Row.copyOf(system).spilled = true
	return cell.Save()
}

// DeleteShadow deletes the shadow of a record, if it has one. See [shadow.Unlink] for its link.
func DeleteShadow(tx store.Tx, system string, id crdt.RecordID) error {
	cell, c, err := findCopy(tx, system, id)
	if c == nil {
		return err
	}
	if c.spilled {
		if err := spilledShadows.At(system, table.ID(id)).Delete(tx); err != nil {
			return err
		}
	}
	cell.Row.copies = slices.DeleteFunc(cell.Row.copies, func(c localCopy) bool { return c.system == system })
	return Record{cell.Row, tx, cell}.save()
}

// SampleKeys returns the keys of up to n synced records of a system. They are a random sample, because shadows are stored by
// record ID. It looks at a bounded number of shadows.
func SampleKeys(tx store.Tx, system string, n int) (keys []connectors.Key, err error) {
	key, err := shadow.RowKey(tx, system, crdt.RecordID{})
	if err != nil {
		return nil, err
	}
	left := 500 * n
	err = records.Range(string(key.Pact), string(key.Type)).Scan(tx, func(k table.Key, row *recordRow) error {
		c := row.copyOf(system)
		if c == nil {
			return nil
		}
		sampled, err := c.load(tx, k.ID(2))
		if err != nil {
			return err
		}
		if sampled.State() == shadow.Synced {
			keys = append(keys, sampled.Key)
		}
		if left--; left == 0 || len(keys) == n {
			return store.ErrStop
		}
		return nil
	})
	return keys, err
}
