package postgres

import (
	"encoding/binary"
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

	// These buffers are reused for each message.
	before, after tuple
	changes       []change
}

// tuple holds the columns of a row. It refers to the bytes of its message.
type tuple []tupleColumn

type tupleColumn struct {
	kind byte // such as pglogrepl.TupleDataTypeText
	data []byte
}

// advance notes that the server has sent everything before lsn.
func (d *decoder) advance(lsn pglogrepl.LSN) {
	if d.begin == nil && d.position.LSN < lsn {
		d.position = position{LSN: lsn}
	}
}

// decode returns the changes in one message. They are valid until the next call.
func (d *decoder) decode(data []byte) (changes []change, err error) {
	defer func() {
		if recover() != nil { // neither pglogrepl nor decodeRow checks all lengths
			err = sqlkit.Problem(connectors.ClassMalformed, "", "the server sent a truncated replication message")
		}
	}()
	if kind := pglogrepl.MessageType(data[0]); kind == pglogrepl.MessageTypeInsert || kind == pglogrepl.MessageTypeUpdate || kind == pglogrepl.MessageTypeDelete {
		if d.skipping {
			return nil, nil
		}
		return d.decodeRow(kind, slices.Clip(data[1:])), nil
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
	case *pglogrepl.TruncateMessage:
		if slices.ContainsFunc(m.RelationIDs, func(oid uint32) bool { return d.layout.recordKey(oid) != nil }) {
			return d.assignPositions(change{gap: "the table was truncated"}), nil
		}
	}
	return nil, nil
}

// decodeRow decodes the body of an Insert, Update or Delete message. pglogrepl would copy every column,
// although only the key is needed.
func (d *decoder) decodeRow(kind pglogrepl.MessageType, data []byte) []change {
	relation, data := binary.BigEndian.Uint32(data), data[4:]
	var before, after tuple
	if data[0] != 'N' { // the old key or the old row
		d.before, data = appendTuple(d.before[:0], data[1:])
		before = d.before
	}
	if kind != pglogrepl.MessageTypeDelete {
		d.after, _ = appendTuple(d.after[:0], data[1:])
		after = d.after
	}
	return d.rowChanges(relation, before, after)
}

// appendTuple appends the columns of the TupleData at the start of data, and returns the rest of data.
func appendTuple(t tuple, data []byte) (tuple, []byte) {
	n, data := binary.BigEndian.Uint16(data), data[2:]
	for range n {
		c := tupleColumn{kind: data[0]}
		if data = data[1:]; c.kind == pglogrepl.TupleDataTypeText || c.kind == pglogrepl.TupleDataTypeBinary {
			size := binary.BigEndian.Uint32(data)
			c.data, data = data[4:][:size], data[4:][size:]
		}
		t = append(t, c)
	}
	return t, data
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
func (d *decoder) rowChanges(relation uint32, before, after tuple) []change {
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
	changes := d.changes[:0]
	if before != nil && oldKey != newKey {
		changes = append(changes, change{Change: sqlkit.Change{Key: oldKey, Deleted: !child, Child: child}})
	}
	if after != nil {
		changes = append(changes, change{Change: sqlkit.Change{Key: newKey, Child: child}})
	}
	d.changes = changes
	return d.assignPositions(changes...)
}

// unlessNull returns t, or nil if the column at index is NULL.
func unlessNull(t tuple, index int) tuple {
	if t == nil || t[index].kind == pglogrepl.TupleDataTypeNull {
		return nil
	}
	return t
}

// tupleKey returns the key in a tuple, or "". An unchanged TOAST value is only in the
// old tuple.
func tupleKey(indexes []int, t, old tuple) connectors.Key {
	if t == nil {
		return ""
	}
	parts := make([]string, 0, 4)
	for _, index := range indexes {
		c := t[index]
		if c.kind == pglogrepl.TupleDataTypeToast && old != nil {
			c = old[index]
		}
		if c.kind != pglogrepl.TupleDataTypeText {
			return ""
		}
		parts = append(parts, string(c.data))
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
