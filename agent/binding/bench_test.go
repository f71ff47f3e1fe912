package binding_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// The benchmark record has three copies of ten fields. %[1]d is the number of the copy.
const (
	copies = 3

	pactFields = `  title%[1]d: {type: text, required: true}
  description%[1]d: {type: richtext}
  status%[1]d: {type: enum, values: [new, in_progress, on_hold, resolved, closed]}
  priority%[1]d: {type: enum, values: [p1, p2, p3, p4]}
  assignee%[1]d: {type: person, share: [email]}
  urgent%[1]d: {type: bool}
  due%[1]d: {type: date}
  hours%[1]d: {type: decimal}
  votes%[1]d: {type: number}
  seen%[1]d: {type: datetime}
`

	tables = `  title%[1]d: a%[1]d
  description%[1]d: b%[1]d
  status%[1]d: {field: c%[1]d, map: {new: New, in_progress: Open, on_hold: Hold, resolved: Done, closed: Shut}}
  priority%[1]d: {fields: [d%[1]d, e%[1]d], map: {p1: [[1, 1]], p2: [[1, 2]], p3: [[2, 2]], p4: [[2, 3]]}}
  assignee%[1]d: {field: f%[1]d, match_by: email}
  urgent%[1]d: {field: g%[1]d, map: {true: "Y", false: "N"}}
  due%[1]d: h%[1]d
  hours%[1]d: i%[1]d
  votes%[1]d: j%[1]d
  seen%[1]d: k%[1]d
`

	expressions = `  title%[1]d: {field: a%[1]d, read: it.value, write: it}
  description%[1]d: {field: b%[1]d, read: it.value, write: it}
  status%[1]d:
    field: c%[1]d
    read: '{"New": "new", "Open": "in_progress", "Hold": "on_hold", "Done": "resolved", "Shut": "closed"}[it.value]'
    write: '{"new": "New", "in_progress": "Open", "on_hold": "Hold", "resolved": "Done", "closed": "Shut"}[it]'
  priority%[1]d: {fields: [d%[1]d, e%[1]d], map: {p1: [[1, 1]], p2: [[1, 2]], p3: [[2, 2]], p4: [[2, 3]]}}
  assignee%[1]d: {field: f%[1]d, match_by: email}
  urgent%[1]d: {field: g%[1]d, read: it.value == "Y", write: 'it ? "Y" : "N"'}
  due%[1]d: {field: h%[1]d, read: it.value, write: it}
  hours%[1]d: {field: i%[1]d, read: it.value, write: it}
  votes%[1]d: {field: j%[1]d, read: it.value, write: it}
  seen%[1]d: {field: k%[1]d, read: it.value, write: it}
`
)

// wideBinding compiles a binding with thirty fields.
func wideBinding(b *testing.B, fields string) *binding.Binding {
	b.Helper()
	pactText := "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: wide, version: 1}\nmembers: [acme, globex]\nrecord: ticket\nfields:\n"
	text := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: wide\nsystem: {name: s}\nfields:\n"
	for i := range copies {
		pactText += fmt.Sprintf(pactFields, i)
		text += fmt.Sprintf(fields, i)
	}
	p, findings := pactfile.Load("wide.yaml", []byte(pactText))
	if p == nil {
		b.Fatal(findings)
	}
	out, findings := binding.Load("b.yaml", []byte(text), p)
	if out == nil || len(out.Fields()) != 10*copies {
		b.Fatal(findings)
	}
	return out
}

// wideRecord returns the local values of a record with thirty fields.
func wideRecord(title, status string, impact int64) locals {
	out := locals{}
	now := time.Unix(1_700_000_000, 0).UTC()
	hours, _ := value.ParseDecimal("1.5")
	some := locals{
		"a": value.Text(title), "b": value.Text(strings.Repeat("text ", 40)), "c": value.Text(status),
		"d": value.Int(impact), "e": value.Int(2), "f": value.Text("ann@example.com"), "g": value.Text("Y"),
		"h": value.Date(now), "i": hours, "j": value.Int(3), "k": value.Time(now),
	}
	for i := range copies {
		for name, v := range some {
			out[fmt.Sprint(name, i)] = v
		}
	}
	return out
}

// BenchmarkRecord maps all thirty fields of a record and finds the nine that differ, from the
// system to the pact (out) and back (in).
func BenchmarkRecord(b *testing.B) {
	before, after := wideRecord("one", "New", 1), wideRecord("two", "Done", 2)
	for _, kind := range []struct{ name, fields string }{{"tables", tables}, {"cel", expressions}} {
		bound := wideBinding(b, kind.fields)
		had, has := map[crdt.Field]value.Value{}, map[crdt.Field]value.Value{}
		for _, f := range bound.Fields() {
			was, p := bound.Get(f, shadow.TupleFrom(before))
			is, q := bound.Get(f, shadow.TupleFrom(after))
			if p != nil || q != nil {
				b.Fatal(p, q)
			}
			had[f], has[f] = was, is
		}
		b.Run(kind.name+"/out", func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				changed := 0
				for _, f := range bound.Fields() {
					if v, p := bound.Get(f, shadow.TupleFrom(after)); p != nil {
						b.Fatal(p)
					} else if !v.Equal(had[f]) {
						changed++
					}
				}
				if changed != 3*copies {
					b.Fatal(changed)
				}
			}
		})
		b.Run(kind.name+"/in", func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				changed := 0
				for _, f := range bound.Fields() {
					if writes, p := bound.Put(f, has[f], before); p != nil {
						b.Fatal(p)
					} else if len(writes) > 0 {
						changed++
					}
				}
				if changed != 3*copies {
					b.Fatal(changed)
				}
			}
		})
	}
}

func BenchmarkLoad(b *testing.B) {
	src, err := os.ReadFile("testdata/acme.yaml")
	if err != nil {
		b.Fatal(err)
	}
	p := samplePact(b)
	for b.Loop() {
		if _, findings := binding.Load("acme.yaml", src, p); len(findings) > 0 {
			b.Fatal(findings)
		}
	}
}
