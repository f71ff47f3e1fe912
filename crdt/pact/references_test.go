package pact_test

import (
	"bytes"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func TestViewsAndPrecedence(t *testing.T) {
	ref := func(to crdt.Type) []pact.Field { return []pact.Field{{Name: "ref", Type: pact.TypeRef, To: to}} }
	p := &pact.Pact{Name: "shop", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "order", Fields: ref("contact"), Related: []pact.RecordType{
		{Name: "company", Fields: ref("contact")},
		{Name: "contact", Fields: ref("company")},
		{Name: "folder", Fields: ref("")},
	}}
	if err := p.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, view := range p.Views() {
		f, _ := view.Field("ref")
		if got, want := view.Precedes(view.Target(f)), view.Record == "order"; got != want {
			t.Errorf("%s precedes %s: %t, want %t", view.Target(f), view.Record, got, want)
		}
		if !bytes.Equal(view.Encode(), p.Encode()) {
			t.Errorf("the view for %s has another encoding", view.Record)
		}
	}
	p.Fields[0].To = "invoice"
	if p.Validate() == nil {
		t.Error("a reference to an unknown type is valid")
	}
}
