package postgres

import (
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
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
	position position // just after this change
	xid      uint32
	at       time.Time // commit time
	key      connectors.Key
	deleted  bool
	// gap is set in place of key if the WAL does not identify the changed rows. It holds the
	// reason.
	gap string
}

// decoder turns pgoutput messages into the changes of one table. See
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
	// keyIndexes locates the key columns in a tuple. It is nil if the replica
	// identity does not cover them.
	keyIndexes []int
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
			err = problem(connectors.ClassMalformed, "", "the server sent a truncated replication message")
		}
	}()
	message, err := pglogrepl.Parse(data)
	if err != nil {
		return nil, problem(connectors.ClassMalformed, "", "cannot parse a replication message of type %q", data[0])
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
		if m.RelationID == d.layout.oid {
			d.keyIndexes = keyIndexes(d.layout, m)
			d.redefined()
		}
	case *pglogrepl.InsertMessage:
		return d.rowChanges(m.RelationID, nil, m.Tuple), nil
	case *pglogrepl.UpdateMessage:
		return d.rowChanges(m.RelationID, m.OldTuple, m.NewTuple), nil
	case *pglogrepl.DeleteMessage:
		return d.rowChanges(m.RelationID, m.OldTuple, nil), nil
	case *pglogrepl.TruncateMessage:
		if slices.Contains(m.RelationIDs, d.layout.oid) {
			return d.assignPositions(change{gap: "the table was truncated"}), nil
		}
	}
	return nil, nil
}

func keyIndexes(l *layout, m *pglogrepl.RelationMessage) []int {
	indexes := make([]int, len(l.key))
	for i, key := range l.key {
		// Flag 1 marks a column of the replica identity.
		indexes[i] = slices.IndexFunc(m.Columns, func(c *pglogrepl.RelationMessageColumn) bool { return c.Name == key.name && c.Flags&1 != 0 })
		if indexes[i] < 0 {
			return nil
		}
	}
	return indexes
}

// rowChanges returns the changes for a row's old and new tuple, either of which
// may be nil. An update of the key deletes the old key.
func (d *decoder) rowChanges(relation uint32, before, after *pglogrepl.TupleData) []change {
	if relation != d.layout.oid || d.skipping {
		return nil
	}
	oldKey, newKey := d.key(before, nil), d.key(after, before)
	if before != nil && oldKey == "" || after != nil && newKey == "" {
		return d.assignPositions(change{gap: fmt.Sprintf("a change in the WAL lacks the key (%s); the replica identity changed", d.layout.keyList())})
	}
	var changes []change
	if before != nil && oldKey != newKey {
		changes = append(changes, change{key: oldKey, deleted: true})
	}
	if after != nil {
		changes = append(changes, change{key: newKey})
	}
	return d.assignPositions(changes...)
}

// key returns the key in a tuple, or "". An unchanged TOAST value is only in the
// old tuple.
func (d *decoder) key(tuple, old *pglogrepl.TupleData) connectors.Key {
	if tuple == nil {
		return ""
	}
	parts := make([]string, len(d.keyIndexes))
	for i, index := range d.keyIndexes {
		c := tuple.Columns[index]
		if c.DataType == pglogrepl.TupleDataTypeToast && old != nil {
			c = old.Columns[index]
		}
		if c.DataType != pglogrepl.TupleDataTypeText {
			return ""
		}
		parts[i] = string(c.Data)
	}
	return joinKey(parts)
}

// assignPositions gives changes the next positions in the current transaction.
func (d *decoder) assignPositions(changes ...change) []change {
	for i := range changes {
		d.position.N++
		changes[i].position, changes[i].xid, changes[i].at = d.position, d.begin.Xid, d.begin.CommitTime.UTC()
	}
	return changes
}
