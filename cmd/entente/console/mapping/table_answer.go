package mapping

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Answer is what a site chooses when it accepts a proposal: its own field for each new field, and its own value for
// each new value.
type Answer struct {
	// Questions has a list for each choice.
	Questions []web.Field

	sync    *Sync
	version *adminv1.PactVersion
	// fixed has the edits that follow from the proposal alone, and an entry for every system that it concerns.
	fixed  Edits
	choose []func(e Edits, choice string) // for each question
}

// Answer returns the choices for a proposal.
func (s *Sync) Answer(ctx context.Context, v *adminv1.PactVersion) (*Answer, error) {
	a := &Answer{sync: s, version: v, fixed: Edits{}}
	next, err := display.Terms(v)
	if err != nil {
		return nil, err
	}
	for _, record := range next.RecordTypes() {
		old, exists := s.Terms.RecordType(record.Name)
		if !exists || reflect.DeepEqual(old.Fields, record.Fields) {
			continue
		}
		t, err := s.Table(ctx, Query{Record: string(record.Name), Version: v})
		if err != nil {
			return nil, err
		}
		for _, c := range t.Own() {
			a.fixed[c.System] = nil
		}
		for _, row := range t.Rows() {
			before, _ := old.Field(row.Field.Name)
			for _, cell := range row.Cells[:len(t.Own())] {
				a.ask(cell, before)
			}
		}
	}
	return a, nil
}

// ask adds the questions and edits for a cell whose field was defined as before, which may be nil.
func (a *Answer) ask(cell Cell, before *pact.Field) {
	add := func(question web.Field, choose func(Edits, string)) {
		question.Name = fmt.Sprint("own.", len(a.Questions))
		a.Questions, a.choose = append(a.Questions, question), append(a.choose, choose)
	}
	name := Words(string(cell.Field.Name))
	if before == nil {
		add(web.Field{
			Label: "Your field for " + name + " in " + cell.Title, Value: cell.Rule.Suggestion,
			Options: FieldOptions(cell.Draft.LocalFields, "Not synced", cell.FittingFields()),
			Help:    "The values that your records have already are synced too.",
		}, func(e Edits, local string) { e.Add(cell, adminv1.DraftEdit_KIND_LOCAL_FIELD, "", local) })
		return
	}
	if cell.Label == "" {
		return
	}
	if !slices.Equal(before.Writers, cell.Field.Writers) {
		direction := cell.direction()
		if !slices.Contains(cell.Rule.Directions, direction) {
			direction = cell.Rule.Directions[0]
		}
		a.fixed.Add(cell, adminv1.DraftEdit_KIND_RULE_KEY, "direction", direction)
	}
	for _, shared := range cell.Field.Values {
		if slices.Contains(before.Values, shared) || len(cell.Local().Options) == 0 || len(cell.Rule.Receive) == 0 {
			continue
		}
		question := web.Field{Label: "Your value for " + name + " “" + Words(shared) + "” in " + cell.Title, Options: ValueOptions("Hold it in the inbox", cell.Values())}
		for _, v := range cell.SpareValues() {
			if question.Value == "" && (shared == waiting && isWaiting(v) || Words(v.Label) == Words(shared)) {
				question.Value = v.Value
			}
		}
		add(question, func(e Edits, local string) { cell.addValue(e, shared, local) })
	}
}

// FittingFields returns the names of the local fields that the cell can have.
func (c Cell) FittingFields() []string {
	return append(slices.DeleteFunc(slices.Clone(c.Rule.CompatibleFields), c.isUsed), c.Rule.LocalFields...)
}

// Corrects reports whether accepting corrects what a system's binding has at a path.
func (a *Answer) Corrects(system, path string) bool {
	return slices.ContainsFunc(a.fixed[system], func(e *adminv1.DraftEdit) bool { return IsUnder(path, "/fields/"+e.Field) })
}

// Accept accepts the proposal with the choices in form. They take effect together with it.
func (a *Answer) Accept(ctx context.Context, form *web.Form, reason string) (*adminv1.PactInfo, error) {
	s, edits := a.sync, maps.Clone(a.fixed)
	for i, question := range a.Questions {
		if choice := form.Values.Get(question.Name); choice != "" {
			a.choose[i](edits, choice)
		}
	}
	if err := s.saveEdits(ctx, edits, &adminv1.SaveEditsRequest{Terms: a.version.Document, Reason: fmt.Sprint("Accept version ", a.version.Number, " of the pact")}); err != nil {
		return nil, err
	}
	resp, err := s.api.AcceptProposal(ctx, &adminv1.AcceptProposalRequest{Pact: s.Name, Hash: a.version.Hash, Reason: reason})
	if err != nil {
		return nil, err
	}
	if resp.Pact.GetActive().GetNumber() >= a.version.Number {
		s.awaitEdits(ctx, edits)
	}
	return resp.Pact, nil
}
