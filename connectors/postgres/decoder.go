package postgres

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// position is a place in the WAL. It follows all transactions whose commit record starts before LSN, and the first
// N steps of the one whose commit record starts at LSN. Each published row takes two steps, one for its old key and
// one for its new key. A large transaction can thus span pages.
type position struct {
	LSN pglogrepl.LSN `json:"lsn"`
	N   int           `json:"n,omitempty"`
}

// Before implements sqlkit.LogPosition.
func (p position) Before(q position) bool { return p.LSN < q.LSN || p.LSN == q.LSN && p.N < q.N }

// change is one row change in the WAL.
type change struct {
	sqlkit.Change
	xid uint32
	// image is nil for a delete, and for the row of a child table.
	image *sqlkit.Image
	// gap is set in place of Key if the WAL does not identify the changed rows. It holds the
	// reason.
	gap string
}

// decodedTable is a synced table, as the decoder needs it.
type decodedTable struct {
	layout *layout
	owner  string // see sqlkit.TableConfig.Owner
	// redefined is called when the table's columns may have changed.
	redefined func()
	times     *commitTimes
	start     position // of its subscription
}

// decoded is a change of decoder.tables[table].
type decoded struct {
	change
	table    int
	position position // just after the change
}

// target is a synced table whose records include the rows of a relation.
type target struct {
	table int
	// keyIndexes locates the columns with the record's key in a tuple. It is nil if the replica identity does
	// not cover them.
	keyIndexes []int
	columns    []string // of a tuple
}

// decoder turns pgoutput messages into the changes of tables and their child tables. See
// https://www.postgresql.org/docs/17/protocol-logicalrep-message-formats.html.
type decoder struct {
	tables []decodedTable
	// skipOrigins leaves out the transactions that have a replication origin.
	skipOrigins bool

	position position
	begin    *pglogrepl.BeginMessage // of the current transaction, or nil
	skipping bool
	targets  map[uint32][]target // by relation
	lastTime time.Time           // of the last change

	// These buffers are reused for each message.
	before, after tuple
	changes       []decoded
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
func (d *decoder) decode(data []byte) (changes []decoded, err error) {
	defer func() {
		if recover() != nil { // neither pglogrepl nor decodeRow checks all lengths
			err = sqlkit.Problem(connectors.ClassMalformed, "", "the server sent a truncated replication message")
		}
	}()
	d.changes = d.changes[:0]
	if kind := pglogrepl.MessageType(data[0]); kind == pglogrepl.MessageTypeInsert || kind == pglogrepl.MessageTypeUpdate || kind == pglogrepl.MessageTypeDelete {
		if !d.skipping {
			d.decodeRow(kind, slices.Clip(data[1:]))
		}
		return d.changes, nil
	}
	message, err := pglogrepl.Parse(data)
	if err != nil {
		return nil, sqlkit.Problem(connectors.ClassMalformed, "", "cannot parse a replication message of type %q", data[0])
	}
	switch m := message.(type) {
	case *pglogrepl.BeginMessage:
		d.begin, d.skipping, d.position = m, false, position{LSN: m.FinalLSN}
	case *pglogrepl.OriginMessage:
		d.skipping = d.skipOrigins
	case *pglogrepl.CommitMessage:
		d.begin = nil
		d.advance(m.TransactionEndLSN)
	case *pglogrepl.RelationMessage:
		d.define(m)
	case *pglogrepl.TruncateMessage:
		d.position.N += 2
		for i, t := range d.tables {
			if slices.ContainsFunc(m.RelationIDs, func(oid uint32) bool { return t.layout.recordKey(oid) != nil }) {
				d.add(i, d.position.N, change{gap: "the table was truncated"})
			}
		}
	}
	return d.changes, nil
}

// define sets the targets of a relation.
func (d *decoder) define(m *pglogrepl.RelationMessage) {
	var targets []target
	columns := lists.Map(m.Columns, func(c *pglogrepl.RelationMessageColumn) string { return c.Name })
	for i, t := range d.tables {
		if key := t.layout.recordKey(m.RelationID); key != nil {
			targets = append(targets, target{i, keyIndexes(key, m), columns})
			t.redefined()
		}
	}
	d.targets[m.RelationID] = targets
}

// decodeRow decodes the body of an Insert, Update or Delete message. pglogrepl would copy every column,
// although only the key and a digest of each value are needed.
func (d *decoder) decodeRow(kind pglogrepl.MessageType, data []byte) {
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
	d.position.N += 2
	for _, to := range d.targets[relation] {
		d.addRow(to, relation, before, after)
	}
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

// addRow adds the changes for a row's old and new tuple, either of which may be nil. An update of the key deletes
// the old key.
func (d *decoder) addRow(to target, relation uint32, before, after tuple) {
	l, indexes := d.tables[to.table].layout, to.keyIndexes
	child := relation != l.oid
	if child && indexes != nil { // a child row may have no parent
		before, after = unlessNull(before, indexes[0]), unlessNull(after, indexes[0])
	}
	oldKey, newKey := tupleKey(indexes, before, nil), tupleKey(indexes, after, before)
	if before != nil && oldKey == "" || after != nil && newKey == "" {
		d.add(to.table, d.position.N, change{gap: fmt.Sprintf("a change in the WAL lacks the key (%s); the replica identity changed", l.KeyList())})
		return
	}
	if before != nil && oldKey != newKey {
		left := sqlkit.Change{Key: oldKey, Deleted: !child, Child: child}
		if !child {
			left.NewKey = newKey
		}
		d.add(to.table, d.position.N-1, change{Change: left})
	}
	if after != nil {
		d.add(to.table, d.position.N, change{Change: sqlkit.Change{Key: newKey, Child: child}})
		if !child {
			d.changes[len(d.changes)-1].image = d.imageOf(newKey, to.columns, after)
		}
	}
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
	return connectors.JoinKey(parts)
}

// maxCommitDelay limits how long a transaction is assumed to take from reading the clock to logging its commit.
const maxCommitDelay = 10 * time.Second

// commitTime returns the time of the current transaction. Concurrent commits can be logged out of the order of their
// times. The later one then gets the time of the earlier one, because a record whose time goes back looks restored.
func (d *decoder) commitTime() time.Time {
	at := d.begin.CommitTime.UTC()
	if back := d.lastTime.Sub(at); back < 0 || back > maxCommitDelay {
		d.lastTime = at
	}
	return d.lastTime
}

// add adds a change that ends at a step of the current transaction.
func (d *decoder) add(table, step int, c change) {
	c.xid, c.At = d.begin.Xid, d.commitTime()
	d.changes = append(d.changes, decoded{c, table, position{LSN: d.position.LSN, N: step}})
}
