package binding_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// drawnRule is a random rule with its expected behavior.
type drawnRule struct {
	keys     []string
	writable []string               // local fields that it may write
	reads    map[string]value.Value // values that read back as another value, by their String
	held     map[string]bool        // values without a row
	lossy    bool                   // the format may lose content, so only idempotence is checked
}

func (r *drawnRule) addKey(format string, args ...any) {
	r.keys = append(r.keys, fmt.Sprintf(format, args...))
}

// drawTable draws a table for an enum, with one or two local fields and all kinds of rows.
func (r *drawnRule) drawTable(t *rapid.T, f *pact.Field) {
	wide := rapid.Bool().Draw(t, "wide")
	var cells, rows []string
	for _, n := range rapid.Permutation([]int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}).Draw(t, "cells") {
		cell := fmt.Sprint(n)
		if wide {
			cell = fmt.Sprintf("[%d, %d]", n/3, n%3)
		}
		cells = append(cells, cell)
	}
	if wide {
		r.writable = append(r.writable, r.writable[0]+"_too")
		r.keys[0] = "fields: [" + strings.Join(r.writable, ", ") + "]"
	}
	unmapped := rapid.SampledFrom([]string{"hold", "keep", "clear"}).Draw(t, "unmapped")
	for i, v := range f.Values {
		switch kind, name := rapid.IntRange(0, 3).Draw(t, v), value.Text(v).String(); {
		case i == 0 || kind < 2:
			rows = append(rows, v+": ["+strings.Join(cells[2*i:2*i+1+kind%2], ", ")+"]")
		case kind == 2:
			rows, r.reads[name] = append(rows, v+": {write: "+cells[0]+"}"), value.Text(f.Values[0])
		case unmapped == "clear":
			r.reads[name] = value.Null()
		default:
			r.held[name] = true
		}
	}
	r.addKey("map: {%s}, unmapped: %s", strings.Join(rows, ", "), unmapped)
	if rapid.Bool().Draw(t, "with") {
		r.writable = append(r.writable, r.writable[0]+"_extra")
		r.addKey("with: {%s: {%s_extra: 1}}", f.Values[0], r.writable[0])
	}
}

func drawRule(t *rapid.T, f *pact.Field) *drawnRule {
	r := &drawnRule{writable: []string{"my_" + string(f.Name)}, reads: map[string]value.Value{}, held: map[string]bool{}}
	r.addKey("field: %s", r.writable[0])
	if f.Type == pact.TypePerson {
		r.addKey("match_by: email")
	}
	n := rapid.IntRange(0, 4).Draw(t, "variant")
	switch {
	case n == 0:
	case f.Type == pact.TypeEnum:
		r.drawTable(t, f)
	case f.Type == pact.TypeRichText:
		r.lossy = true
		r.addKey("format: %s", rapid.SampledFrom(markup.Formats()).Draw(t, "format"))
	case f.Type == pact.TypePerson:
		r.addKey("people: {a@a.example: a%d@here.example}", n)
	case f.Type == pact.TypeBool:
		r.addKey("map: {true: %d, false: [0, 9]}", n)
	case f.Type == pact.TypeNumber:
		r.reads[value.Null().String()] = value.Int(int64(n))
		r.addKey("default: %d", n)
	case f.Pattern != "":
		r.addKey(`read: 'it.?value.optMap(v, string(int(v) - %d) + " pts")', write: 'int(it.replace(" pts", "")) + %[1]d'`, n)
	}
	return r
}

// TestLawsOfRandomBindings draws a binding, and 20 records and values for it.
func TestLawsOfRandomBindings(t *testing.T) {
	p := samplePact(t)
	names := []crdt.Field{"status", "priority", "description", "assignee", "effort", "urgent", "votes", "due", "hours", "seen"}
	rapid.Check(t, func(t *rapid.T) {
		src := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops-incidents\nsystem: {name: s}\nfields:\n"
		rules, local := map[crdt.Field]*drawnRule{}, locals{}
		for _, name := range rapid.SliceOfNDistinct(rapid.SampledFrom(names), 1, 5, rapid.ID).Draw(t, "fields") {
			f, _ := p.Field(name)
			rules[name] = drawRule(t, f)
			src += fmt.Sprintf("  %s: {%s}\n", name, strings.Join(rules[name].keys, ", "))
		}
		t.Log(src)
		b, findings := binding.Load("b.yaml", []byte(src), p)
		if b == nil {
			t.Fatal(findings)
		}
		for range 20 {
			f, _ := p.Field(rapid.SampledFrom(b.Fields()).Draw(t, "field"))
			for _, name := range b.Locals(f.Name) {
				local[name] = rapid.SampledFrom([]value.Value{
					local[name], value.Null(), value.Int(rapid.Int64Range(0, 10).Draw(t, "cell")), value.Text(drawText(t, "text")),
				}).Draw(t, name)
			}
			rules[f.Name].checkLaws(t, b, f, local)
		}
	})
}

// checkLaws checks the mapping laws for one random value, and applies the writes to local.
func (r *drawnRule) checkLaws(t *rapid.T, b *binding.Binding, f *pact.Field, local locals) {
	if v, p := b.Get(f.Name, shadow.TupleFrom(local)); p == nil && !writesNothing(b, f.Name, v, local) {
		t.Fatalf("get-put: the current value %s is written again", v)
	}
	v := drawPactValue(t, f)
	writes, p := b.Put(f.Name, v, local)
	if (p != nil) != r.held[v.String()] {
		t.Fatalf("total tables: %s: %v", v, p)
	} else if p != nil {
		return
	}
	for name := range writes.All() {
		if !slices.Contains(r.writable, name) {
			t.Fatalf("locality: %s wrote %s", f.Name, name)
		}
	}
	maps.Insert(local, writes.All())
	want, other := r.reads[v.String()]
	if !other {
		want = withLF(v)
	}
	got, p := b.Get(f.Name, shadow.TupleFrom(local))
	if p != nil || !r.lossy && !got.Equal(want) {
		t.Fatalf("put-get: wrote %s, reads %s (%v)", v, got, p)
	}
	if !writesNothing(b, f.Name, v, local) || !writesNothing(b, f.Name, got, local) {
		t.Fatalf("idempotence: %s, read as %s, is written again", v, got)
	}
}
