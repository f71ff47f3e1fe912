package binding_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// drawnRule is a random rule, with what its author expects of it.
type drawnRule struct {
	keys  []string
	owns  []string               // local fields that it may write
	reads map[string]value.Value // values that come back as another one, by their String
	held  map[string]bool        // values without a row
	loose bool                   // a markup may say less than the pact: only coming to rest is promised
}

func (r *drawnRule) say(format string, args ...any) {
	r.keys = append(r.keys, fmt.Sprintf(format, args...))
}

// drawTable gives an enum one or two local fields, and rows of every kind.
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
		r.owns = append(r.owns, r.owns[0]+"_too")
		r.keys[0] = "fields: [" + strings.Join(r.owns, ", ") + "]"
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
	r.say("map: {%s}, unmapped: %s", strings.Join(rows, ", "), unmapped)
	if rapid.Bool().Draw(t, "with") {
		r.owns = append(r.owns, r.owns[0]+"_extra")
		r.say("with: {%s: {%s_extra: 1}}", f.Values[0], r.owns[0])
	}
}

func drawRule(t *rapid.T, f *pact.Field) *drawnRule {
	r := &drawnRule{owns: []string{"my_" + string(f.Name)}, reads: map[string]value.Value{}, held: map[string]bool{}}
	r.say("field: %s", r.owns[0])
	if f.Type == pact.TypePerson {
		r.say("match_by: email")
	}
	n := rapid.IntRange(0, 4).Draw(t, "variant")
	switch {
	case n == 0:
	case f.Type == pact.TypeEnum:
		r.drawTable(t, f)
	case f.Type == pact.TypeRichText:
		r.loose = true
		r.say("format: %s", rapid.SampledFrom(markup.Formats()).Draw(t, "format"))
	case f.Type == pact.TypePerson:
		r.say("people: {a@a.example: a%d@here.example}", n)
	case f.Type == pact.TypeBool:
		r.say("map: {true: %d, false: [0, 9]}", n)
	case f.Type == pact.TypeNumber:
		r.reads[value.Null().String()] = value.Int(int64(n))
		r.say("default: %d", n)
	case f.Pattern != "":
		r.say(`read: 'it.?value.optMap(v, string(int(v) - %d) + " pts")', write: 'int(it.replace(" pts", "")) + %[1]d'`, n)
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
			rules[f.Name].obeys(t, b, f, local)
		}
	})
}

// obeys holds one rule to the laws, and leaves what was written in local.
func (r *drawnRule) obeys(t *rapid.T, b *binding.Binding, f *pact.Field, local locals) {
	if v, p := b.Get(f.Name, local); p == nil && !b.Equivalent(f.Name, v, local) {
		t.Fatalf("get-put: %s is shown, yet written", v)
	}
	v := drawPactValue(t, f)
	writes, p := b.Put(f.Name, v, local)
	if (p != nil) != r.held[v.String()] {
		t.Fatalf("total tables: %s: %v", v, p)
	} else if p != nil {
		return
	}
	for name := range writes {
		if !slices.Contains(r.owns, name) {
			t.Fatalf("locality: %s wrote %s", f.Name, name)
		}
	}
	maps.Copy(local, writes)
	want, other := r.reads[v.String()]
	if !other {
		want = normal(v)
	}
	got, p := b.Get(f.Name, local)
	if p != nil || !r.loose && !got.Equal(want) {
		t.Fatalf("put-get: wrote %s, reads %s (%v)", v, got, p)
	}
	if !b.Equivalent(f.Name, v, local) || !b.Equivalent(f.Name, got, local) {
		t.Fatalf("idempotence: %s, read as %s, is written again", v, got)
	}
}
