package pact_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func withContacts() *pact.Pact {
	p := sample()
	p.Related = []pact.RecordType{{Name: "contact", Key: []crdt.Field{"email"}, Fields: []pact.Field{
		{Name: "comments", Type: pact.TypeComments, Writers: []crdt.Site{"globex"}},
		{Name: "email", Type: pact.TypeText, Required: true},
	}}}
	return p
}

func TestRelatedRecordTypes(t *testing.T) {
	p, err := pact.Decode(withContacts().Encode())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		typ   crdt.Type
		field crdt.Field
		want  string
	}{
		{"contact", "email", ""},
		{"contact", "title", pact.ReasonField},
		{"ticket", "email", pact.ReasonField},
		{"ticket.comments", pact.FieldEntry, ""},
		{"contact.comments", pact.FieldEntry, pact.ReasonWriter}, // acme is not a writer
		{"contact.email", pact.FieldEntry, pact.ReasonType},
		{"account", "email", pact.ReasonType},
	} {
		op := crdt.Op{Key: crdt.Key{Pact: p.Name, Type: c.typ, Record: crdt.EntryID("acme", crdt.RecordID{1}), Field: c.field}, Author: crdt.Author{Site: "acme"}, PactVersion: p.Version}
		if got := p.CheckOp("acme", &op); got != c.want {
			t.Errorf("%s/%s: %q, want %q", c.typ, c.field, got, c.want)
		}
	}
}

func TestInvalidRecordTypes(t *testing.T) {
	for want, change := range map[string]func(*pact.Pact){
		"/related/contact/fields/email/type":    func(p *pact.Pact) { p.Related[0].Key, p.Related[0].Fields[1].Type = nil, "" },
		"/related/a.b/record":                   func(p *pact.Pact) { p.Related[0].Name = "a.b" },
		"/related: record types are not sorted": func(p *pact.Pact) { p.Related[0].Name = p.Record },
	} {
		p := withContacts()
		change(p)
		if err := p.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
