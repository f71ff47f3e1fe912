package mapping

import (
	"slices"

	"github.com/entente-sync/entente/crdt/value"
)

// Table maps pact values to tuples of local values. Several tuples may read as one value, but each
// value writes one tuple.
type Table struct {
	Rows   []Row
	reads  map[string]value.Value   // by tuple key
	writes map[string][]value.Value // by encoded pact value
}

// Row is a pact value with its local tuples.
type Row struct {
	Value  value.Value
	Tuples [][]value.Value // the first is written; all are read, unless WriteOnly
	// WriteOnly means that the tuple reads as the value of another row.
	WriteOnly bool
	Path      string
}

// NewTable indexes rows. If two rows read the same tuple, the first wins; the linter reports the
// second.
func NewTable(rows []Row) *Table {
	t := &Table{Rows: rows, reads: map[string]value.Value{}, writes: map[string][]value.Value{}}
	for _, r := range rows {
		t.writes[string(r.Value.Canonical())] = r.Tuples[0]
		if r.WriteOnly {
			continue
		}
		for _, tuple := range r.Tuples {
			if key := string(appendTuple(nil, tuple)); !t.has(key) {
				t.reads[key] = r.Value
			}
		}
	}
	return t
}

func (t *Table) has(key string) bool { _, ok := t.reads[key]; return ok }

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

// HasLabel reports whether a row that is not write-only has label in column i.
func (t *Table) HasLabel(i int, label string) bool {
	return slices.ContainsFunc(t.Rows, func(r Row) bool {
		return !r.WriteOnly && slices.ContainsFunc(r.Tuples, func(tuple []value.Value) bool {
			return LabelText(tuple[i]) == label
		})
	})
}
