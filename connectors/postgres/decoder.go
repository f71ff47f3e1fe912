package postgres

import (
	"fmt"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// position is a place in a table's change stream. It follows all transactions
// whose commit record starts before LSN, and the first N changes of the one whose
// commit record starts at LSN. A large transaction can thus span pages.
type position struct {
	LSN pglogrepl.LSN `json:"lsn"`
	N   int           `json:"n,omitempty"`
}

func (p position) before(q position) bool { return p.LSN < q.LSN || p.LSN == q.LSN && p.N < q.N }

// change is one row change in the WAL.
type change struct {
	sqlkit.Change
	position position // just after this change
	xid      uint32
	// gap is set in place of Key if the WAL does not identify the changed rows. It holds the
	// reason.
	gap string
}

// decoder turns pgoutput messages into the changes of one table and its child tables. See
// https://www.postgresql.org/docs/17/protocol-logicalrep-message-formats.html.
type decoder struct {
	layout *layout
	// skipOrigin reports whether to leave out the transactions of an origin.
	skipOrigin func(name string) bool
	// redefined is called when the table's columns may have changed.
	redefined func()

	position position
	begin    *pglogrepl.BeginMessage // of the current transaction, or nil
	skipping bool
	// keyIndexes locates the columns with the record's key in the tuples of each table. An entry is nil
	// if the replica identity does not cover them.
	keyIndexes map[uint32][]int
}

// advance notes that the server has sent everything before lsn.
func (d *decoder) advance(lsn pglogrepl.LSN) {
	if d.begin == nil && d.position.LSN < lsn {
		d.position = position{LSN: lsn}
	}
}

// decode returns the changes in one message.
func (d *decoder) decode(data []byte) (changes []change, err error) {
	defer func() {
		if recover() != nil { // pglogrepl does not check all lengths
			err = sqlkit.Problem(connectors.ClassMalformed, "", "the server sent a truncated replication message")
		}
	}()
	if kind := pglogrepl.MessageType(data[0]); d.skipping && (kind == pglogrepl.MessageTypeInsert || kind == pglogrepl.MessageTypeUpdate || kind == pglogrepl.MessageTypeDelete) {
		return nil, nil
	}
	message, err := pglogrepl.Parse(data)
	if err != nil {
		return nil, sqlkit.Problem(connectors.ClassMalformed, "", "cannot parse a replication message of type %q", data[0])
	}
	switch m := message.(type) {
	case *pglogrepl.BeginMessage:
		d.begin, d.skipping, d.position = m, false, position{LSN: m.FinalLSN}
	case *pglogrepl.OriginMessage:
		d.skipping = d.skipOrigin(m.Name)
	case *pglogrepl.CommitMessage:
		d.begin = nil
		d.advance(m.TransactionEndLSN)
	case *pglogrepl.RelationMessage:
		if key := d.layout.recordKey(m.RelationID); key != nil {
			d.keyIndexes[m.RelationID] = keyIndexes(key, m)
			d.redefined()
		}
	case *pglogrepl.InsertMessage:
		return d.rowChanges(m.RelationID, nil, m.Tuple), nil
	case *pglogrepl.UpdateMessage:
		return d.rowChanges(m.RelationID, m.OldTuple, m.NewTuple), nil
	case *pglogrepl.DeleteMessage:
		return d.rowChanges(m.RelationID, m.OldTuple, nil), nil
	case *pglogrepl.TruncateMessage:
		if slices.ContainsFunc(m.RelationIDs, func(oid uint32) bool { return d.layout.recordKey(oid) != nil }) {
			return d.assignPositions(change{gap: "the table was truncated"}), nil
		}
	}
	return nil, nil
}

func keyIndexes(columns []*sqlkit.Column, m *pglogrepl.RelationMessage) []int {
	indexes := make([]int, len(columns))
	for i, key := range columns {
		// Flag 1 marks a column of the replica identity.
		indexes[i] = slices.IndexFunc(m.Columns, func(c *pglogrepl.RelationMessageColumn) bool { return c.Name == key.Name && c.Flags&1 != 0 })
		if indexes[i] < 0 {
			return nil
		}
	}
	return indexes
}

// rowChanges returns the changes for a row's old and new tuple, either of which
// may be nil. An update of the key deletes the old key.
func (d *decoder) rowChanges(relation uint32, before, after *pglogrepl.TupleData) []change {
	indexes, synced := d.keyIndexes[relation]
	if !synced {
		return nil
	}
	child := relation != d.layout.oid
	if child && indexes != nil { // a child row may have no parent
		before, after = unlessNull(before, indexes[0]), unlessNull(after, indexes[0])
	}
	oldKey, newKey := tupleKey(indexes, before, nil), tupleKey(indexes, after, before)
	if before != nil && oldKey == "" || after != nil && newKey == "" {
		return d.assignPositions(change{gap: fmt.Sprintf("a change in the WAL lacks the key (%s); the replica identity changed", d.layout.KeyList())})
	}
	var changes []change
	if before != nil && oldKey != newKey {
		changes = append(changes, change{Change: sqlkit.Change{Key: oldKey, Deleted: !child, Child: child}})
	}
	if after != nil {
		changes = append(changes, change{Change: sqlkit.Change{Key: newKey, Child: child}})
	}
	return d.assignPositions(changes...)
}

// unlessNull returns tuple, or nil if the column at index is NULL.
func unlessNull(tuple *pglogrepl.TupleData, index int) *pglogrepl.TupleData {
	if tuple == nil || tuple.Columns[index].DataType == pglogrepl.TupleDataTypeNull {
		return nil
	}
	return tuple
}

// tupleKey returns the key in a tuple, or "". An unchanged TOAST value is only in the
// old tuple.
func tupleKey(indexes []int, tuple, old *pglogrepl.TupleData) connectors.Key {
	if tuple == nil {
		return ""
	}
	parts := make([]string, len(indexes))
	for i, index := range indexes {
		c := tuple.Columns[index]
		if c.DataType == pglogrepl.TupleDataTypeToast && old != nil {
			c = old.Columns[index]
		}
		if c.DataType != pglogrepl.TupleDataTypeText {
			return ""
		}
		parts[i] = string(c.Data)
	}
	return sqlkit.JoinKey(parts)
}

// assignPositions gives changes the next positions in the current transaction.
func (d *decoder) assignPositions(changes ...change) []change {
	for i := range changes {
		d.position.N++
		changes[i].position, changes[i].xid, changes[i].At = d.position, d.begin.Xid, d.begin.CommitTime.UTC()
	}
	return changes
}
