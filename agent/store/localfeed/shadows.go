package localfeed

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

// Copy gives access to the shadow of one record in one system, within one transaction. It stays current only if that is a [table.Buffer].
type Copy struct {
	tx     store.Tx
	system string
	id     crdt.RecordID
	cell   *table.Cell[*recordRow]
}

// OpenCopy returns the Copy of a record, which need not be linked.
func OpenCopy(tx store.Tx, system string, id crdt.RecordID) (Copy, error) {
	key, err := shadow.RowKey(tx, system, id)
	if err != nil {
		return Copy{}, err
	}
	cell, err := openRow(tx, &key)
	return Copy{tx, system, id, cell}, err
}

// Is reports whether OpenCopy would return c again.
func (c *Copy) Is(system string, id crdt.RecordID) bool {
	return c.cell != nil && c.id == id && c.system == system && c.cell.IsCurrent()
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

// Shadow returns the shadow, or nil if the record is not linked. In a [table.Buffer], all callers share the result, and one that
// changes it must call Set and Save.
func (c *Copy) Shadow() (*shadow.Record, error) {
	if own := c.cell.Row.copyOf(c.system); own != nil {
		return own.load(c.tx, c.id)
	}
	return nil, nil
}

// Shadow returns the result of [Copy.Shadow], and whether the record is linked.
func Shadow(tx store.Tx, system string, id crdt.RecordID) (*shadow.Record, bool, error) {
	c, err := OpenCopy(tx, system, id)
	if err != nil {
		return nil, false, err
	}
	r, err := c.Shadow()
	return r, r != nil, err
}

// HasShadow reports whether a record is linked in a system.
func HasShadow(tx store.Tx, system string, id crdt.RecordID) (bool, error) {
	c, err := OpenCopy(tx, system, id)
	return err == nil && c.cell.Row.copyOf(system) != nil, err
}

// Set makes r the result of Shadow, and links its key. The caller must call Save after its last change of r.
func (c *Copy) Set(r *shadow.Record) error {
	row := c.cell.Row
	own := row.copyOf(c.system)
	if own == nil {
		row.copies = append(row.copies, localCopy{system: c.system})
		own = row.copyOf(c.system)
	}
	if own.spilled {
		if err := spilledShadows.At(c.system, table.ID(c.id)).Delete(c.tx); err != nil {
			return err
		}
	}
	if own.indexed != r.Index() {
		if err := shadow.PutIndex(c.tx, c.system, r); err != nil {
			return err
		}
	}
	own.shadow, own.spilled, own.indexed = r, false, r.Index()
	return c.cell.Save()
}

// PutShadow is Set and Save for a record that is not open.
func PutShadow(tx store.Tx, system string, r *shadow.Record) error {
	c, err := OpenCopy(tx, system, r.ID)
	if err != nil {
		return err
	}
	return c.put(r)
}

// Save stores the result of Shadow and its link, unless the record is no longer linked.
func (c *Copy) Save() (err error) {
	if !c.cell.IsCurrent() {
		if *c, err = OpenCopy(c.tx, c.system, c.id); err != nil {
			return err
		}
	}
	r, err := c.Shadow()
	if r == nil {
		return err
	}
	return c.put(r)
}

func (c *Copy) put(r *shadow.Record) error {
	if err := c.Set(r); err != nil || r.Size() <= shadowBytesMax {
		return err
	}
	if err := spilledShadows.At(c.system, table.ID(c.id)).Put(c.tx, r); err != nil {
		return err
	}
	c.cell.Row.copyOf(c.system).spilled = true
	return c.cell.Save()
}

// DeleteShadow deletes the shadow of a record, if it has one. See [shadow.Unlink] for its link.
func DeleteShadow(tx store.Tx, system string, id crdt.RecordID) error {
	c, err := OpenCopy(tx, system, id)
	if err != nil {
		return err
	}
	row := c.cell.Row
	own := row.copyOf(system)
	if own == nil {
		return nil
	}
	if own.spilled {
		if err := spilledShadows.At(system, table.ID(id)).Delete(tx); err != nil {
			return err
		}
	}
	row.copies = slices.DeleteFunc(row.copies, func(c localCopy) bool { return c.system == system })
	return Record{row, tx, c.cell}.save()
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
