package binding_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

func drawText(t *rapid.T, label string) string {
	return rapid.OneOf(rapid.StringMatching(`[a-zA-Z ]{1,8}`), rapid.StringMatching("[ab\r\n]{1,6}"), rapid.String()).Draw(t, label)
}

// drawPactValue draws a value that the pact allows for f.
func drawPactValue(t *rapid.T, f *pact.Field) value.Value {
	if !f.Required && rapid.IntRange(0, 5).Draw(t, "null") == 0 {
		return value.Null()
	}
	switch f.Type {
	case pact.TypeEnum:
		return value.Text(rapid.SampledFrom(f.Values).Draw(t, "enum"))
	case pact.TypePerson:
		return value.Text(rapid.StringMatching(`[a-z]{1,5}@[a-z]{1,5}\.example`).Draw(t, "person"))
	case pact.TypeBool:
		return value.Bool(rapid.Bool().Draw(t, "bool"))
	case pact.TypeDate:
		return value.Date(time.Unix(rapid.Int64Range(-1e9, 4e9).Draw(t, "day"), 0).UTC())
	case pact.TypeDateTime:
		return value.Millis(rapid.Int64Range(0, 4e12).Draw(t, "ms"))
	case pact.TypeNumber:
		return value.Int(rapid.Int64().Draw(t, "int"))
	case pact.TypeDecimal:
		v, _ := value.ParseDecimal(rapid.StringMatching(`-?[0-9]{1,9}(\.[0-9]{1,9})?`).Draw(t, "decimal"))
		return v
	}
	if f.Pattern != "" {
		return value.Text(fmt.Sprint(rapid.Int64Range(0, 1e15).Draw(t, "points")) + " pts")
	}
	return value.Text("x" + drawText(t, "text"))
}

// drawLocal draws local values for the sample binding, including invalid ones.
func drawLocal(t *rapid.T) locals {
	local := sampleRecord()
	some := []value.Value{
		value.Null(), value.Text(""), value.Text("Done"), value.Text("Blocked"), value.Text("Weird"),
		value.Text("Yes"), value.Int(1), value.Int(2), value.Int(7), value.Bool(true), value.Millis(9), value.Text("a@b"),
	}
	for _, name := range slices.Sorted(maps.Keys(local)) {
		switch rapid.IntRange(0, 4).Draw(t, name) {
		case 0:
			local[name] = rapid.SampledFrom(some).Draw(t, "value")
		case 1:
			local[name] = value.Text(drawText(t, "text"))
		case 2:
			delete(local, name)
		}
	}
	return local
}

// Get and Put of the sample binding are inverses, for any local record and any valid pact value.
func TestLaws(t *testing.T) {
	b, p := sample(t), samplePact(t)
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.SampledFrom(b.Fields()).Draw(t, "field")
		f, _ := p.Field(name)
		local := drawLocal(t)
		before := maps.Clone(local)

		// Get-put: a value that was read is not written back.
		if v, problem := b.Get(name, shadow.TupleFrom(local)); problem == nil {
			if err := pact.CheckValue(f, v); err != nil {
				t.Fatalf("read a value that the pact does not allow: %v", err)
			}
			if writes, problem := b.Put(name, v, local); problem != nil || len(writes) != 0 {
				t.Fatalf("%s: the current value is written again: %v %v", name, writes, problem)
			}
		}
		// Put-get: a value that was written reads back unchanged.
		v := drawPactValue(t, f)
		writes, problem := b.Put(name, v, local)
		if problem != nil {
			t.Fatalf("%s: an allowed value cannot be written: %v", name, problem)
		}
		after := maps.Clone(local)
		maps.Insert(after, writes.All())
		want := v
		switch {
		case name == "status" && v.AsText() == "closed":
			want = value.Text("resolved") // a write-only row reads as another value
		case name == "urgent" && v.IsNull():
			want = value.Bool(false) // a row reads empty as false
		case name == "description" && !v.IsNull(): // rich text is normalized
			text, err := markup.Canonical(v.AsText())
			if want = value.Text(text); err != nil || text == "" {
				want = value.Null()
			}
		}
		if got, problem := b.Get(name, shadow.TupleFrom(after)); problem != nil || !got.Equal(withLF(want)) && !got.Equal(v) {
			t.Fatalf("%s: wrote %s, reads %s (%v)", name, v, got, problem)
		}
		if again, problem := b.Put(name, v, after); problem != nil || len(again) != 0 {
			t.Fatalf("%s: written twice: %v %v", name, again, problem)
		}
		// Locality: only the rule's fields are written, and the input is not modified.
		for local := range writes.All() {
			if !slices.Contains(b.Locals(name), local) && (name != "status" || local != "resolution") {
				t.Fatalf("%s wrote %s", name, local)
			}
		}
		if !maps.EqualFunc(before, local, value.Value.Equal) {
			t.Fatal("Put or Get changed its input")
		}
	})
}

// withLF is an independent implementation of the canonical form of text.
func withLF(v value.Value) value.Value {
	if v.Kind() != value.KindText {
		return v
	}
	return value.Text(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(v.AsText()))
}

func TestCanonicalIsIdempotent(t *testing.T) {
	b := sample(t)
	rapid.Check(t, func(t *rapid.T) {
		text := drawText(t, "text")
		once, _ := b.Get("description", shadow.TupleFrom(locals{"description": value.Text(text)}))
		twice, _ := b.Get("description", shadow.TupleFrom(locals{"description": once}))
		if !once.Equal(twice) {
			t.Fatalf("%q: %s, then %s", text, once, twice)
		}
	})
}

// For random tables, the linter must agree with a brute-force check: every pact value has a row
// unless the rule sets unmapped, and each written value is read, as its own row unless that is write-only.
func TestLinterAgreesWithNaiveTables(t *testing.T) {
	p := samplePact(t)
	status, _ := p.Field("status")
	labels := []string{"A", "B", "C", "D"}
	rapid.Check(t, func(t *rapid.T) {
		rows, writeOnly := map[string][]string{}, map[string]bool{}
		var src strings.Builder
		src.WriteString("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops-incidents\nsystem: {name: s}\nfields:\n  status:\n    field: s\n    map:\n      new: [A]\n")
		rows["new"] = []string{"A"}
		for _, v := range status.Values[1:] {
			cells := rapid.SliceOfNDistinct(rapid.SampledFrom(labels), 0, 2, rapid.ID).Draw(t, v)
			switch {
			case len(cells) == 0:
				continue
			case rapid.IntRange(0, 3).Draw(t, "write only") == 0:
				cells, writeOnly[v] = cells[:1], true
				fmt.Fprintf(&src, "      %s: {write: %s}\n", v, cells[0])
			default:
				fmt.Fprintf(&src, "      %s: [%s]\n", v, strings.Join(cells, ", "))
			}
			rows[v] = cells
		}
		hasUnmappedKey := rapid.Bool().Draw(t, "unmapped")
		if hasUnmappedKey {
			src.WriteString("    unmapped: hold\n")
		}
		reads := map[string]string{} // the first row that lists each local value
		for _, v := range slices.Backward(status.Values) {
			for _, c := range rows[v] {
				if !writeOnly[v] {
					reads[c] = v
				}
			}
		}
		good := hasUnmappedKey || len(rows) == len(status.Values)
		for v, cells := range rows {
			good = good && (reads[cells[0]] == v || writeOnly[v] && reads[cells[0]] != "")
		}
		b, findings := binding.Load("t.yaml", []byte(src.String()), p)
		if (len(findings) == 0) != good {
			t.Fatalf("%s\nlinter: %v, naive: %v", src.String(), findings, good)
		}
		if b == nil {
			return
		}
		for v, cells := range rows {
			w, problem := b.Put("status", value.Text(v), nil)
			if problem != nil || !w.Get("s").Equal(value.Text(cells[0])) {
				t.Fatalf("%s writes %v %v", v, w, problem)
			}
			for _, c := range cells {
				got, problem := b.Get("status", shadow.TupleFrom(locals{"s": value.Text(c)}))
				if problem != nil || got.AsText() != reads[c] {
					t.Fatalf("%s reads %s %v", c, got, problem)
				}
			}
		}
	})
}

// No kind of value makes an expression panic or fail without a code.
func TestExpressionsAcceptEveryKind(t *testing.T) {
	b := load(t, "fields: {description: {field: a, read: 'string(it.value)', write: it}, title: {field: b, read: it.value, write: it}}")
	decimal, _ := value.ParseDecimal("12345678901234567890123.5")
	for _, v := range []value.Value{
		value.Null(), value.Bool(true), value.Int(-1), decimal, value.Text("x"), value.Bytes([]byte{0xff}),
		value.Millis(-1 << 60), value.Date(time.Unix(0, 0)), value.List(value.Null(), value.Map(locals{"k": value.Int(1)})), value.Map(nil),
	} {
		for _, f := range []crdt.Field{"title", "description"} {
			if got, p := b.Get(f, shadow.TupleFrom(locals{"a": v, "b": v})); p != nil && p.Code == "" {
				t.Errorf("%s: %s %v", v, got, p)
			}
		}
	}
}

// A decimal that a double cannot represent is held, not rounded.
func TestExpressionsNeverRound(t *testing.T) {
	b := load(t, "fields: {hours: {field: a, read: it.value, write: it}}")
	long, _ := value.ParseDecimal("0.1234567890123456789")
	short, _ := value.ParseDecimal("0.1234567")
	if _, p := b.Get("hours", shadow.TupleFrom(locals{"a": long})); p == nil || p.Code != expr.CodeExpression {
		t.Errorf("long: %+v", p)
	}
	if _, p := b.Put("hours", long, locals{"a": short}); p == nil || p.Code != expr.CodeExpression {
		t.Errorf("long: %+v", p)
	}
	if got, p := b.Get("hours", shadow.TupleFrom(locals{"a": short})); p != nil || !got.Equal(short) {
		t.Errorf("short: %s %+v", got, p)
	}
}

// A Binding is safe for concurrent use. The race detector does the checking.
func TestConcurrentUse(t *testing.T) {
	b := sample(t)
	done := make(chan bool)
	for range 4 {
		go func() {
			defer func() { done <- true }()
			for range 50 {
				for _, f := range b.Fields() {
					if v, p := b.Get(f, shadow.TupleFrom(sampleRecord())); p == nil && b.Receives(f) {
						if _, p := b.Put(f, v, nil); p != nil {
							t.Errorf("%s: %+v", f, p)
						}
					}
				}
				if _, p := b.InScope(sampleRecord()); p != nil {
					t.Error(p)
				}
				b.Checks().TestFindings()
			}
		}()
	}
	for range 4 {
		<-done
	}
}

// writesNothing reports whether local already represents the pact value v of f.
func writesNothing(b *binding.Binding, f crdt.Field, v value.Value, local locals) bool {
	writes, p := b.Put(f, v, local)
	return p == nil && len(writes) == 0
}
