package inbox

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A record's row also has the shadow of its copy in each system. Package shadow encodes those.

func (row *recordRow) copyIndex(system string) int {
	return slices.IndexFunc(row.copies, func(c *agentv1.Record_Copy) bool { return c.System == system })
}

// Copy returns the bytes that PutCopy has stored for a system in the row of key's record.
func Copy(tx store.Tx, key crdt.Key, system string) (shadow []byte, ok bool, err error) {
	cell, err := rowOf(&key).Cell(tx)
	if err != nil {
		return nil, false, err
	}
	if i := cell.Row.copyIndex(system); i >= 0 {
		return cell.Row.copies[i].Shadow, true, nil
	}
	return nil, false, nil
}

// PutCopy stores the shadow of a system in the row of key's record.
func PutCopy(tx store.Tx, key crdt.Key, system string, shadow []byte) error {
	cell, err := rowOf(&key).Cell(tx)
	if err != nil {
		return err
	}
	switch i := cell.Row.copyIndex(system); {
	case i < 0:
		cell.Row.copies = append(cell.Row.copies, &agentv1.Record_Copy{System: system, Shadow: shadow})
	case bytes.Equal(cell.Row.copies[i].Shadow, shadow):
		return nil
	default:
		cell.Row.copies[i].Shadow = shadow
	}
	return cell.Save()
}

// DeleteCopy reverses PutCopy.
func DeleteCopy(tx store.Tx, key crdt.Key, system string) error {
	r, err := OpenRecord(tx, &key)
	if err != nil {
		return err
	}
	r.cell.Row.copies = slices.DeleteFunc(r.cell.Row.copies, func(c *agentv1.Record_Copy) bool { return c.System == system })
	return r.save()
}

// ScanCopies calls fn with each result of Copy for the records of key's pact and type, in the order of their IDs, until fn
// returns store.ErrStop.
func ScanCopies(tx store.Tx, key crdt.Key, system string, fn func(id crdt.RecordID, shadow []byte) error) error {
	return records.Range(string(key.Pact), string(key.Type)).Scan(tx, func(k table.Key, row recordRow) error {
		if i := row.copyIndex(system); i >= 0 {
			return fn(k.ID(2), row.copies[i].Shadow)
		}
		return nil
	})
}
