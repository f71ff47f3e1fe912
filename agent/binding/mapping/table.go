package mapping

import (
	"slices"

	"github.com/entente-sync/entente/crdt/value"
)

// This file implements the key `map` of a rule, which pairs the pact's values with local values:
//
//	map:
//	  open: [New, Reopened]
//	  done: [Closed, Rejected]
//
// A tuple has one value for each local field of the rule. Most rules have one local field, so a tuple is usually a single
// status. To read a tuple is to convert it to the pact's value, and to write is the reverse. An ordinary row, like the two
// above, is called a list.

// Table maps pact values to tuples of local values. Several tuples may read as the same pact value, but each pact value writes
// only one tuple.
type Table struct {
	Rows   []Row
	reads  map[string]value.Value   // by tuple key
	writes map[string][]value.Value // by encoded pact value
}

// Row is a pact value with its local tuples.
type Row struct {
	Value value.Value
	// Tuples is never empty. The first tuple is written when Value is received.
	Tuples [][]value.Value
	Kind   RowKind
	// Keep is a tuple that stays when Value is received, although it stands for another value. Only a RowWrite may have one.
	Keep []value.Value
	// Path is the row's place in the binding file.
	Path string
}

// RowKind is the key in a row such as {write: VALUE}, or "" for a list. A row with a key has exactly one tuple.
type RowKind string

// The kinds of rows.
//
// A RowSend in one system and a RowSet in another system form a pair, which connects two local values directly. The pact
// value of both rows is a pact.OwnValue of the sending system:
//
//	done/redmine/Rejected: {send: Rejected}  # in Redmine's binding
//	done/redmine/Rejected: {set: Won't Do}   # in Jira's binding
//
// A pair is an exception to the lists, which stay as they are. So it affects neither other values nor the opposite direction.
const (
	// RowList is an ordinary row. All its tuples are read as the row's value.
	RowList RowKind = ""
	// RowWrite is a row whose tuple is written but not read. If a ticket already has another tuple of the list that contains the
	// written tuple, the ticket stays as it is.
	RowWrite RowKind = "write"
	// RowSet is like RowWrite, but its tuple is written even if the ticket has another tuple of the same list.
	RowSet RowKind = "set"
	// RowSend is a row whose tuple is read as this row's value, although a list contains the tuple too.
	RowSend RowKind = "send"
)

// RowKeys returns the kinds besides RowList.
func RowKeys() []string { return []string{string(RowWrite), string(RowSet), string(RowSend)} }

func (r Row) isPair() bool { return r.Kind == RowSet || r.Kind == RowSend }

func (r Row) has(tuple []value.Value) bool {
	return slices.ContainsFunc(r.Tuples, func(other []value.Value) bool { return sameTuple(other, tuple) })
}

// IsRead reports whether the row's tuples are sent as its value.
func (r Row) IsRead() bool { return r.Kind == RowList || r.Kind == RowSend }

// NewTable indexes rows. If several lists have the same tuple, the tuple reads as the value of the first list. A RowSend takes
// precedence over all lists.
func NewTable(rows []Row) *Table {
	t := &Table{Rows: rows, reads: map[string]value.Value{}, writes: map[string][]value.Value{}}
	for _, r := range rows {
		t.writes[string(r.Value.Canonical())] = r.Tuples[0]
		if !r.IsRead() {
			continue
		}
		for _, tuple := range r.Tuples {
			key := string(appendTuple(nil, tuple))
			if _, taken := t.reads[key]; r.Kind == RowSend || !taken {
				t.reads[key] = r.Value
			}
		}
	}
	return t
}

// Read returns the pact value of a tuple.
func (t *Table) Read(tuple []value.Value) (value.Value, bool) {
	var buf [128]byte
	v, ok := t.reads[string(appendTuple(buf[:0], tuple))]
	return v, ok
}

// Write returns the tuple of a pact value. The caller must not modify it.
func (t *Table) Write(v value.Value) ([]value.Value, bool) {
	var buf [128]byte
	tuple, ok := t.writes[string(v.Append(buf[:0]))]
	return slices.Clip(tuple), ok
}

// Lists reports whether a tuple stands for the value of row. That is usually so if the row has the tuple. A row that is only
// written borrows the tuples of the first list that contains its written tuple.
func (t *Table) Lists(row Row, tuple []value.Value) bool {
	if list, ok := t.find(RowList, row.Tuples[0]); ok && !row.IsRead() {
		row = list
	}
	return row.has(tuple)
}

// find returns the first row of a kind that has a tuple.
func (t *Table) find(kind RowKind, tuple []value.Value) (Row, bool) {
	if i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.Kind == kind && r.has(tuple) }); i >= 0 {
		return t.Rows[i], true
	}
	return Row{}, false
}

// FirstList returns the pact value of the first list that has a tuple, or null.
func (t *Table) FirstList(tuple []value.Value) value.Value {
	list, _ := t.find(RowList, tuple)
	return list.Value
}

// IsPaired reports whether a tuple is in a row of the kind RowSend or RowSet.
func (t *Table) IsPaired(tuple []value.Value) bool {
	return slices.ContainsFunc(t.Rows, func(r Row) bool { return r.isPair() && r.has(tuple) })
}

// row returns the row of a pact value.
func (t *Table) row(v value.Value) (Row, bool) {
	if i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.Value.Equal(v) }); i >= 0 {
		return t.Rows[i], true
	}
	return Row{}, false
}

// keeps reports whether a ticket that has the given tuple needs no write when v is received.
//
// No write is needed if the tuple is the very tuple that v writes, or its row's Keep. Another tuple that stands for v usually
// stays too: with `done: [Closed, Rejected]`, a rejected ticket stays rejected. Such a tuple is overwritten in two cases:
//   - The row of v is a pair, or the tuple is in a pair.
//   - Another list writes the tuple, and lacks the tuple that v writes. With `waiting: [Pending]` and
//     `in_progress: [Working, Pending]`, receiving in_progress changes Pending to Working.
func (t *Table) keeps(v value.Value, tuple []value.Value) bool {
	row, ok := t.row(v)
	if row.Keep != nil && sameTuple(row.Keep, tuple) {
		return true
	}
	if !ok || !t.Lists(row, tuple) {
		return false
	}
	isOtherListThatWritesTuple := func(r Row) bool {
		return sameTuple(r.Tuples[0], tuple) && r.Kind == RowList && !r.has(row.Tuples[0])
	}
	return sameTuple(row.Tuples[0], tuple) || !row.isPair() && !t.IsPaired(tuple) && !slices.ContainsFunc(t.Rows, isOtherListThatWritesTuple)
}

func sameTuple(a, b []value.Value) bool { return slices.EqualFunc(a, b, SameLocal) }

// appendTuple appends a key that is equal for tuples whose values are SameLocal.
func appendTuple(b []byte, tuple []value.Value) []byte {
	for _, v := range tuple {
		v = Canonical(v)
		if n, ok := asInt(v); ok {
			v = n
		}
		b = v.Append(b)
	}
	return b
}

// HasLabel reports whether some list has the local value label for the rule's i-th local field.
func (t *Table) HasLabel(i int, label string) bool {
	return slices.ContainsFunc(t.Rows, func(r Row) bool {
		return r.Kind == RowList && slices.ContainsFunc(r.Tuples, func(tuple []value.Value) bool {
			return LabelText(tuple[i]) == label
		})
	})
}
