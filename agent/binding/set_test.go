package binding_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const labelRule = `fields:
  labels: {field: tags, except: [todev], map: {bug: [Defect, Fault], idea: {write: Wish}, wish: Wish}}
`

func listOf(all ...string) value.Value {
	var out []value.Value
	for _, text := range all {
		out = append(out, value.Text(text))
	}
	return value.List(out...)
}

func drawSet(t *rapid.T, label string, from ...string) []string {
	all := rapid.SliceOfNDistinct(rapid.SampledFrom(from), 0, 4, rapid.ID).Draw(t, label)
	slices.Sort(all)
	return all
}

// A set that was read is not written back, a written set reads back unchanged, and excepted
// elements are neither read nor changed.
func TestSetLaws(t *testing.T) {
	b := load(t, labelRule)
	rapid.Check(t, func(t *rapid.T) {
		local := locals{"tags": listOf(drawSet(t, "local", "Defect", "Fault", "Wish", "todev", " x ", "bug", "New one")...)}
		v, problem := b.Get("labels", shadow.TupleFrom(local))
		if problem != nil {
			t.Fatal(problem)
		}
		if writes, problem := b.Put("labels", v, local); problem != nil || len(writes) > 0 {
			t.Fatalf("%s reads as %s, and is written as %v (%v)", local["tags"], v, writes, problem)
		}
		received := listOf(drawSet(t, "received", "bug", "wish", "x", "y", "todev")...)
		writes, problem := b.Put("labels", received, local)
		if problem != nil {
			t.Fatal(problem)
		}
		after := locals{"tags": local["tags"]}
		if w, ok := writes.Lookup("tags"); ok {
			after["tags"] = w
		}
		want := slices.DeleteFunc(textsOf(received), func(s string) bool { return s == "todev" })
		if got, problem := b.Get("labels", shadow.TupleFrom(after)); problem != nil || !got.Equal(listOf(want...)) {
			t.Fatalf("%s on %s is written as %v and reads as %s", received, local["tags"], writes, got)
		}
		if slices.Contains(textsOf(local["tags"]), "todev") != slices.Contains(textsOf(after["tags"]), "todev") {
			t.Fatalf("%s on %s is written as %v", received, local["tags"], writes)
		}
	})
}

func textsOf(v value.Value) (out []string) {
	for i := range v.Len() {
		out = append(out, v.At(i).AsText())
	}
	return out
}

// Writing a set requires conditional writes or deltas.
func TestCheckWrites(t *testing.T) {
	b := load(t, labelRule)
	for _, tc := range []struct {
		caps connectors.Capabilities
		good bool
	}{
		{connectors.Capabilities{}, false},
		{connectors.Capabilities{History: true}, false},
		{connectors.Capabilities{Conditional: true}, true},
		{connectors.Capabilities{Deltas: []string{"tags"}}, true},
	} {
		if got := b.Checks().CheckWrites(tc.caps); (len(got) == 0) != tc.good {
			t.Errorf("%+v: %v", tc.caps, got)
		}
	}
}

func TestSetCases(t *testing.T) {
	b := load(t, labelRule+`tests:
  - name: an excepted label is not sent
    local: {tags: [todev, Fault]}
    expect: {sent: {labels: [bug]}}
  - name: an excepted label survives a write
    local: {tags: [todev, Fault]}
    receive: {labels: [new]}
    expect: {writes: {tags: [new, todev]}}
`)
	for _, r := range append(b.Checks().Test(), b.Checks().RoundTrips()...) {
		if len(r.Failures) > 0 {
			t.Errorf("%s: %v", r.Name, r.Failures)
		}
	}
	if c := b.Checks().Coverage(); c.Rows != 3 || len(c.Untested) != 2 {
		t.Errorf("%+v", c)
	}
}
