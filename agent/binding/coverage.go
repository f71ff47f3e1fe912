package binding

import (
	"fmt"
	"maps"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/value"
)

// This file helps the author of a binding to test it. Coverage finds the table rows that no test case uses, and RoundTrips
// generates tests of its own.

// TableRow identifies a row of a mapping table.
type TableRow struct {
	Field string `json:"field"`
	Value string `json:"value"`
	File  string `json:"file"`
	Line  int    `json:"line"`
}

// Coverage reports which table rows the test cases use.
type Coverage struct {
	Rows     int        `json:"rows"`
	Untested []TableRow `json:"untested,omitempty"` // by field, then in table order
}

// Coverage runs the test cases and counts the table rows that they read or write. The implicit
// table of an enum without a map key is not counted.
func (b Checks) Coverage() Coverage {
	_, covered := runTests(b.Binding)
	var out Coverage
	for _, name := range b.names {
		r := b.fields[name]
		if r.Table == nil || !r.ExplicitTable {
			continue
		}
		for _, row := range r.Table.Rows {
			out.Rows++
			if !covered[row.Path] {
				out.Untested = append(out.Untested, TableRow{
					Field: string(name), Value: mapping.Labels(row.Value), File: b.doc.File, Line: b.doc.At(row.Path).Line,
				})
			}
		}
	}
	return out
}

// RoundTrips runs a generated test for each field, with the rows of its table or with sample
// values. A value written to an empty record must read back unchanged, and a value that the record
// already has must not be written again.
func (b Checks) RoundTrips() []TestResult {
	var out []TestResult
	for _, name := range b.names {
		r := b.fields[name]
		t := roundTripTest{b: b.Binding, r: r}
		values := ruleSamples(r)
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
		if t.valuesChecked > 0 {
			out = append(out, TestResult{
				Name: fmt.Sprintf("round trip of %s (%d values)", name, t.valuesChecked), Automatic: true,
				File: b.doc.File, Line: b.doc.At(r.Path).Line, Failures: t.failures,
			})
		}
	}
	return out
}

// roundTripTest is the generated test for one rule.
type roundTripTest struct {
	b             *Binding
	r             *mapping.Rule
	valuesChecked int
	failures      []TestFailure
}

func (t *roundTripTest) fail(path string, want, got any, format string, args ...any) {
	f := t.b.doc.Finding("binding.expression", path, "", "%s: %s", t.r.Field.Name, fmt.Sprintf(format, args...))
	t.failures = append(t.failures, TestFailure{Finding: f, Field: string(t.r.Field.Name), Want: fmt.Sprint(want), Got: fmt.Sprint(got)})
}

// checkRow checks that each local value of a row reads as the row's pact value and is not
// rewritten.
func (t *roundTripTest) checkRow(row mapping.Row) {
	if !row.IsRead() || t.r.Direction == mapping.Receive {
		return
	}
	for _, tuple := range row.Tuples {
		if row.Kind == mapping.RowList && t.r.Table.IsPaired(tuple) {
			continue // this local value is also in a {send: ...} or {set: ...} row, which is checked separately
		}
		local := map[string]value.Value{}
		for i, name := range t.r.Locals {
			local[name] = tuple[i]
		}
		t.valuesChecked++
		v, p := t.r.Get(model.Pick(local, t.r.Locals))
		if p != nil || !v.Equal(row.Value) {
			t.fail(row.Path, row.Value, v, "%s reads as a different value", mapping.Labels(tuple...))
			continue
		}
		if writes, p := t.r.Put(v, local); p != nil || len(writes) > 0 {
			t.fail(row.Path, "nothing", value.Map(writes.Map()), "%s is written although the record already has it", mapping.Labels(tuple...))
		}
	}
}

// checkValue checks that v reads back unchanged after a write, and is not written twice.
func (t *roundTripTest) checkValue(v value.Value) {
	if t.r.Direction == mapping.Send || mapping.IsDerived(t.r) || mapping.CheckValue(t.r.Checker, t.r.Field, v) != nil {
		return
	}
	t.valuesChecked++
	record := map[string]value.Value{}
	for _, name := range t.r.Locals {
		record[name] = value.Null()
	}
	writes, p := t.r.Put(v, record)
	if p != nil {
		t.fail(t.r.Path, v, "", "%s", p.Message)
		return
	}
	maps.Insert(record, writes.All())
	if got, p := t.r.Get(model.Pick(record, t.r.Locals)); p != nil {
		t.fail(t.r.Path, v, "", "%s", p.Message)
	} else if !got.Equal(mapping.Canonical(v)) && !t.r.IsWriteOnly(v) {
		t.fail(t.r.Path, v, got, "%s reads back as %s", v, got)
	}
	if again, p := t.r.Put(v, record); p != nil || len(again) > 0 {
		t.fail(t.r.Path, "nothing", value.Map(again.Map()), "%s is written twice", v)
	}
}
