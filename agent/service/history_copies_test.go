package service

import (
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestViewerGetsNoLocalValueThatMayBeUnshared(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", []byte(`{apiVersion: entente/v1, kind: Pact, metadata: {name: ops, version: 1}, members: [acme, globex], record: ticket,
  fields: {title: {type: text, max: 255}, priority: {type: enum, values: [low, high]}}}`))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	b, problems := binding.Load("desk.yaml", []byte(`{apiVersion: entente/v1, kind: Binding, metadata: {name: desk}, pact: ops@1, system: {name: desk, connector: memory},
  fields: {title: title, priority: priority}}`), p)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	for _, test := range []struct {
		field     crdt.Field
		unshared  shadow.Unshared
		forViewer string
	}{{"priority", "", "high"}, {"priority", shadow.UnsharedOneWay, ""}, {"title", "", ""}} {
		f, _ := p.Field(test.field)
		local := &shadow.Field{Unshared: test.unshared, Observed: shadow.ValuesOf(shadow.TupleFrom(map[string]value.Value{string(test.field): value.Text("high")}))}
		for readOnly, want := range map[bool]string{true: test.forViewer, false: "high"} {
			out := &adminv1.FieldInCopy{}
			if addLocalValue(out, &System{Binding: b}, f, local, readOnly); out.Value.GetText() != want {
				t.Errorf("%+v, read-only %t: got %v, want %q", test, readOnly, out.Value, want)
			}
		}
	}
}
