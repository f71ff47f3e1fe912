package partners

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/internal/console/connections"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	"github.com/entente-sync/entente/cmd/entente/internal/pactview"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// somethingElse takes the place of a built-in pact's name if the pact is drafted from a system's fields.
const somethingElse = "other"

// addedRows is the number of fields that the wizard can add to a pact.
const addedRows = 4

// chooseSource asks for the table or file from which a pact is drafted, and leads to chooseFields.
func (p *pages) chooseSource(r *http.Request) (web.Response, error) {
	const title = "Choose a table or file"
	ctx, query := r.Context(), r.URL.Query()
	if query.Get("connection") == "" {
		list, err := p.api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
		if err != nil {
			return nil, err
		}
		return p.views.Page("source.html", title, map[string]any{"Form": nil, "Connections": list.Connections}), nil
	}
	f, err := connections.NewScopeForm(ctx, p.api, query.Get("connection"), true)
	if err != nil {
		return nil, err
	}
	form, posted := submitted(r)
	page := p.views.Page("source.html", title, map[string]any{"Form": f}).WithForm(form)
	if !posted || !f.ReadColumns(ctx, form, nil) {
		return page, nil
	}
	scope := f.Scope(form)
	resp, err := p.api.DescribeSource(ctx, &adminv1.DescribeSourceRequest{Connection: f.Connection.Name, Scope: scope})
	form.SetError(err)
	if f.Mark(form, resp.GetProblems(), nil); !form.Valid() {
		return page, nil
	}
	query.Set("source", connections.EncodeScope(scope))
	return web.Redirect("/setup/pact/fields?"+query.Encode(), ""), nil
}

// draftPact returns a pact with the fields of the source that chooseSource has added to choice.
func (p *pages) draftPact(ctx context.Context, choice *web.Form, members []crdt.Site) (*pact.Pact, error) {
	resp, err := p.api.DescribeSource(ctx, &adminv1.DescribeSourceRequest{Connection: choice.Get("connection"), Scope: connections.DecodeScope(choice.Get("source"))})
	if err != nil {
		return nil, err
	}
	if len(resp.Problems) > 0 {
		return nil, adminrpc.Errorf(adminrpc.Refused, "", "%s", resp.Problems[0].Message).WithHint("go back, and choose the table or file again")
	}
	terms, err := pactview.Decode(resp.Document)
	if err != nil {
		return nil, err
	}
	terms.Members = members
	return terms, nil
}

// offerKey removes the key of the first record type from terms, and returns the control that chooses it.
func offerKey(terms *pact.Pact) web.Field {
	control := web.Field{
		Name: "key", Label: "Which field identifies a record?", Type: "checkboxes",
		Help: "Records that have the same value on both sides are linked instead of copied. Every record needs a value. " +
			"Without such a field, records that both sides already have are duplicated.",
	}
	var chosen []string
	for i := range terms.Fields {
		f := &terms.Fields[i]
		if slices.Contains(terms.Key, f.Name) {
			f.Required, chosen = false, append(chosen, string(f.Name))
		}
		if f.Type == pact.TypeText || f.Type == pact.TypeNumber || f.Type == pact.TypeEnum {
			control.Options = append(control.Options, web.Option{Value: string(f.Name), Label: string(f.Name)})
		}
	}
	terms.Key, control.Value = nil, strings.Join(chosen, ",")
	return control
}

// setKey applies the control of offerKey, or marks it.
func setKey(terms *pact.Pact, form *web.Form) {
	for _, name := range form.Values["key"] {
		i := slices.IndexFunc(terms.Fields, func(f pact.Field) bool { return string(f.Name) == name })
		if i < 0 {
			form.Fail("key", name+" identifies a record, so it must be checked in the table above")
			return
		}
		terms.Key, terms.Fields[i].Required = append(terms.Key, crdt.Field(name)), true
	}
	for _, problem := range terms.Problems() {
		if problem.Path == "/key" {
			form.Fail("key", problem.Message)
		}
	}
}

func addedPrefix(row int) string { return fmt.Sprintf("add%d-", row) }

// addedControls returns the rows in which a user adds fields, and whether form uses one.
func addedControls(form *web.Form) (rows [][]web.Field, used bool) {
	for n := 1; n <= addedRows; n++ {
		prefix := addedPrefix(n)
		row := []web.Field{
			{Name: prefix + "name", Label: fmt.Sprint("New field ", n)},
			{Name: prefix + "type", Label: fmt.Sprint("Type of field ", n), Options: typeOptions()},
			{Name: prefix + "values", Label: fmt.Sprint("Values of field ", n)},
		}
		if n == 1 {
			row[0].Help, row[2].Help = "In lower case, such as due_date.", "Only for a choice. Separate them with commas."
		}
		rows, used = append(rows, row), used || form.Get(prefix+"name") != ""
	}
	return rows, used
}

// addFields adds the fields of addedControls to the first record type of terms, or marks their controls.
func addFields(terms *pact.Pact, form *web.Form, writers []crdt.Site) {
	for n := 1; n <= addedRows; n++ {
		prefix, before := addedPrefix(n), terms.Fields
		f := newField(crdt.Field(form.Get(prefix+"name")), form, prefix)
		if f.Writers = writers; f.Name == "" {
			continue
		}
		if slices.ContainsFunc(before, func(other pact.Field) bool { return other.Name == f.Name }) {
			form.Fail(prefix+"name", "the pact has this field already")
			continue
		}
		known := terms.Problems()
		terms.Fields = append(slices.Clone(before), f)
		slices.SortFunc(terms.Fields, func(a, b pact.Field) int { return cmp.Compare(a.Name, b.Name) })
		for _, problem := range terms.Problems() {
			switch {
			case slices.Contains(known, problem):
				continue
			case strings.HasSuffix(problem.Path, "/values") && len(f.Values) == 0:
				form.Fail(prefix+"values", "list the values of the choice")
			case strings.HasSuffix(problem.Path, "/values"):
				form.Fail(prefix+"values", problem.Message)
			default:
				form.Fail(prefix+"name", problem.Message)
			}
			terms.Fields = before
		}
	}
}
