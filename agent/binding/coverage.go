package binding

import (
	"fmt"
	"maps"

	"github.com/entente-sync/entente/crdt/value"
)

// TableRow is one row of a table, by the place where it stands.
type TableRow struct {
	Field string `json:"field"`
	Value string `json:"value"`
	File  string `json:"file"`
	Line  int    `json:"line"`
}

// Coverage says which table rows the cases use.
type Coverage struct {
	Rows     int        `json:"rows"`
	Untested []TableRow `json:"untested,omitempty"` // in the order of fields, then of the table
}

// Coverage runs the cases and counts the rows that they read or write. Tables
// that the file does not spell out have no rows to count.
func (b *Binding) Coverage() Coverage {
	_, seen := b.runTests()
	var out Coverage
	for _, name := range b.names {
		r := b.fields[name]
		if r.Table == nil || !r.ExplicitTable {
			continue
		}
		for _, row := range r.Table.Rows {
			out.Rows++
			if !seen[row.Path] {
				out.Untested = append(out.Untested, TableRow{
					Field: string(name), Value: Labels([]value.Value{row.Value}), File: b.doc.File, Line: b.doc.At(row.Path).Line,
				})
			}
		}
	}
	return out
}

// RoundTrips are cases that nobody has to write: for every field, each row of its
// table, or made-up values that fit the pact, written into an empty record read
// as what arrived, and neither that nor what a row reads is ever written again.
func (b *Binding) RoundTrips() []TestResult {
	var out []TestResult
	for _, name := range b.names {
		r := b.fields[name]
		t := roundTripTest{b: b, r: r}
		values := samples(r.Field)
		if r.Table != nil && !r.Field.Type.IsSet() {
			values = nil
			for _, row := range r.Table.Rows {
				values = append(values, row.Value)
				t.checkRow(row)
			}
		}
		for _, v := range values {
			t.checkValue(v)
		}
		if t.count > 0 {
			out = append(out, TestResult{
				Name: fmt.Sprintf("round trip of %s (%d values)", name, t.count), Automatic: true,
				File: b.doc.File, Line: b.doc.At(r.Path).Line, Failures: t.failures,
			})
		}
	}
	return out
}

type roundTripTest struct {
	b        *Binding
	r        *Rule
	count    int
	failures []TestFailure
}

func (t *roundTripTest) fail(path, want, got, format string, args ...any) {
	f := t.b.finding("binding.round_trip", path, "", "%s: %s", t.r.Field.Name, fmt.Sprintf(format, args...))
	t.failures = append(t.failures, TestFailure{Finding: f, Field: string(t.r.Field.Name), Want: want, Got: got})
}

// checkRow: what a row reads is not written back as another of its labels.
func (t *roundTripTest) checkRow(row Row) {
	if row.WriteOnly || t.r.Direction == Receive {
		return
	}
	for _, tuple := range row.Tuples {
		local := map[string]value.Value{}
		for i, name := range t.r.Locals {
			local[name] = tuple[i]
		}
		t.count++
		v, p := t.r.Get(local)
		if p != nil || !v.Equal(row.Value) {
			t.fail(row.Path, row.Value.String(), v.String(), "%s reads as something else", Labels(tuple))
			continue
		}
		if writes, p := t.r.Put(v, local); p != nil || len(writes) > 0 {
			t.fail(row.Path, "nothing", value.Map(writes).String(), "%s is written again though it is shown", Labels(tuple))
		}
	}
}

// checkValue: what was written reads as what arrived, or stays as it is.
func (t *roundTripTest) checkValue(v value.Value) {
	if t.r.Direction == Send || CheckValue(t.r.Checker, t.r.Field, v) != nil {
		return
	}
	t.count++
	empty := map[string]value.Value{}
	for _, name := range t.r.Locals {
		empty[name] = value.Null()
	}
	writes, p := t.r.Put(v, empty)
	if p != nil {
		t.fail(t.r.Path, v.String(), "", "%s", p.Message)
		return
	}
	maps.Copy(empty, writes)
	if got, p := t.r.Get(empty); p != nil {
		t.fail(t.r.Path, v.String(), "", "%s", p.Message)
	} else if !got.Equal(Canonical(v)) && !t.r.IsWriteOnly(v) {
		t.fail(t.r.Path, v.String(), got.String(), "written as %s it reads as %s", v, got)
	}
	if again, p := t.r.Put(v, empty); p != nil || len(again) > 0 {
		t.fail(t.r.Path, "nothing", value.Map(again).String(), "%s is written twice", v)
	}
}

// IsWriteOnly reports whether v has a write-only row: it reads as that row's twin.
func (r *Rule) IsWriteOnly(v value.Value) bool {
	if r.Table == nil {
		return false
	}
	for _, row := range r.Table.Rows {
		if row.WriteOnly && row.Value.Equal(v) {
			return true
		}
	}
	return false
}
