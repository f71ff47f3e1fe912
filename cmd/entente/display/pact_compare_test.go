package display

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestWarnings(t *testing.T) {
	both := []crdt.Site{"acme", "globex"}
	invite := func(p *pact.Pact) { p.Members = []crdt.Site{"acme", "globex", "initech"} }
	remove := func(p *pact.Pact) { p.Fields = p.Fields[2:] }
	retype := func(p *pact.Pact) { p.Fields[1] = pact.Field{Name: "note", Type: pact.TypeDate, Since: p.Version} }
	type changes = []func(*pact.Pact)
	for name, tc := range map[string]struct {
		changes changes
		want    string
	}{
		"new member":            {changes: changes{invite}},
		"no new member":         {changes: changes{invite, remove}},
		"removed earlier":       {changes: changes{remove, func(*pact.Pact) {}, invite}},
		"removed record type":   {changes: changes{func(p *pact.Pact) { p.Related = nil }, invite}},
		"other type":            {changes{retype}, "existing values of note stop syncing"},
		"other type in a file":  {changes{retype, func(p *pact.Pact) { p.Fields[1].Type = pact.TypeBool }}, "existing values of note stop syncing"},
		"other type earlier":    {changes: changes{retype, func(*pact.Pact) {}}},
		"compatible type":       {changes: changes{func(p *pact.Pact) { p.Fields[2].Type, p.Fields[2].Values = pact.TypeText, nil }}},
		"higher limit":          {changes: changes{func(p *pact.Pact) { p.Fields[1].MaxLength = 0 }}},
		"lower limit":           {changes{func(p *pact.Pact) { p.Fields[1].MaxLength = 5 }}, "values of note that this version does not allow"},
		"removed value of enum": {changes{func(p *pact.Pact) { p.Fields[2].Values = []string{"new"} }}, "values of status that"},
	} {
		p := pact.Pact{
			Name: "ops", Version: 1, Members: both, Record: "ticket",
			Fields: []pact.Field{
				{Name: "cost", Type: pact.TypeText},
				{Name: "note", Type: pact.TypeText, MaxLength: 10},
				{Name: "status", Type: pact.TypeEnum, Values: []string{"new", "done"}},
			},
			Related: []pact.RecordType{{Name: "contact", Fields: []pact.Field{{Name: "email", Type: pact.TypeText}}}},
		}
		history := []*adminv1.PactVersion{{Number: 1, Document: p.Encode()}}
		for _, change := range tc.changes {
			p.Version, p.Fields = p.Version+1, slices.Clone(p.Fields)
			change(&p)
			history = append(history, &adminv1.PactVersion{Number: p.Version, Document: p.Encode()})
		}
		d, err := ComparePacts(history, history[len(history)-2], history[len(history)-1])
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := strings.Join(d.Warnings, "\n"); !strings.Contains(got, tc.want) || len(d.Warnings) != min(len(tc.want), 1) {
			t.Errorf("%s: got\n%s\nwant the warning %q", name, got, tc.want)
		}
	}
}
