package ledger_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

// withTerms returns a ledger with a further version for each change, as an agent loads it.
func withTerms(t *testing.T, changes ...func(*pact.Pact)) *ledger.Ledger {
	t.Helper()
	both := []crdt.Site{"acme", "globex"}
	l := ledgertest.FoundWithoutKeys(&pact.Pact{
		Name: "ops", Version: 1, Members: both, Record: "ticket", Deletes: both, Merges: both,
		Fields: []pact.Field{{Name: "note", Type: pact.TypeText}, {Name: "status", Type: pact.TypeEnum, Values: []string{"new"}}},
	})
	for _, change := range changes {
		terms := *l.Active().Pact
		terms.Fields = slices.Clone(terms.Fields)
		change(&terms)
		l = ledgertest.Next(l, &terms)
	}
	l, err := ledger.Load(l.Name, l.Entries())
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestEarlierOpsStayValid(t *testing.T) {
	acme := []crdt.Site{"acme"}
	for name, tc := range map[string]struct {
		field         crdt.Field
		change        func(*pact.Pact)
		publish, feed string
	}{
		"writers":       {"note", func(p *pact.Pact) { p.Fields[0].Writers = acme }, pact.ReasonWriter, ""},
		"deletes":       {crdt.FieldLifecycle, func(p *pact.Pact) { p.Deletes = acme }, pact.ReasonDelete, ""},
		"merges":        {crdt.FieldMergedInto, func(p *pact.Pact) { p.Merges = nil }, pact.ReasonField, ""},
		"removed field": {"note", func(p *pact.Pact) { p.Fields = p.Fields[1:] }, pact.ReasonField, pact.ReasonField},
		"other type":    {"note", func(p *pact.Pact) { p.Fields[0].Type = pact.TypeDate }, pact.ReasonVersion, pact.ReasonVersion},
		"other type and writers": {
			"note", func(p *pact.Pact) { p.Fields[0].Type, p.Fields[0].Writers = pact.TypeDate, acme }, pact.ReasonWriter, pact.ReasonVersion,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerms(t, func(*pact.Pact) {}, tc.change, func(*pact.Pact) {}).Active().Pact
			op := &crdt.Op{
				Key: crdt.Key{Pact: "ops", Type: "ticket", Field: tc.field}, Author: crdt.Author{Site: "globex"}, PactVersion: 1,
				Value: crdt.Lifecycle{Deleted: true}.Envelope(),
			}
			got := []string{p.CheckOp("globex", op), p.CheckStoredOp(op), p.CheckFeedOp(op)}
			if want := []string{tc.publish, "", tc.feed}; !slices.Equal(got, want) {
				t.Errorf("publish, reseed and feed: %q, want %q", got, want)
			}
			if got := p.WithdrawnIn(op); got != 3 {
				t.Errorf("withdrawn in version %d, want 3", got)
			}
			if tc.publish == pact.ReasonVersion {
				return
			}
			for _, op.PactVersion = range []uint32{0, 3, 4, 5} {
				if p.CheckStoredOp(op) == "" || p.CheckFeedOp(op) == "" || p.WithdrawnIn(op) != 0 {
					t.Errorf("an op that names version %d counts as once allowed", op.PactVersion)
				}
			}
		})
	}
}

func TestSinceIsSetOnlyIfValuesBecomeInvalid(t *testing.T) {
	setType := func(i int, typ pact.FieldType) func(*pact.Pact) {
		return func(p *pact.Pact) { p.Fields[i].Type, p.Fields[i].Values = typ, nil }
	}
	remove := func(p *pact.Pact) { p.Fields = p.Fields[:1] }
	add := func(p *pact.Pact) { p.Fields = append(p.Fields, pact.Field{Name: "status", Type: pact.TypeBool}) }
	type changes = []func(*pact.Pact)
	for name, tc := range map[string]struct {
		changes changes
		want    [2]uint32
	}{
		"text to richtext and back":     {changes: changes{setType(0, pact.TypeRichText), setType(0, pact.TypeText)}},
		"enum to text":                  {changes: changes{setType(1, pact.TypeText)}},
		"text to date, and back":        {changes{setType(0, pact.TypeDate), setType(0, pact.TypeText), setType(0, pact.TypeRichText)}, [2]uint32{3, 0}},
		"added again with another type": {changes{remove, add}, [2]uint32{0, 3}},
	} {
		fields := withTerms(t, tc.changes...).Active().Pact.Fields
		if got := [2]uint32{fields[0].Since, fields[1].Since}; got != tc.want {
			t.Errorf("%s: since %v, want %v", name, got, tc.want)
		}
	}
}
