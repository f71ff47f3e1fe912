package mapping

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// target is what a request's address names.
type target struct {
	*Sync
	Record, Field string
	// Back is the page to return to.
	Back string
}

func (p *pages) withTarget(h func(*web.Request, target) (web.Response, error)) web.Handler {
	return func(r *web.Request) (web.Response, error) {
		s, err := OpenSync(r.Ctx, p.api, r.PathValue("sync"))
		if err != nil {
			return nil, err
		}
		query := r.URL.Query()
		return h(r, target{Sync: s, Record: query.Get("type"), Field: query.Get("field"), Back: r.Back(s.FieldsPath(query.Get("partner")))})
	}
}

// URL returns the address of another form for the same field.
func (t target) URL(form string) string {
	return web.URL(t.Path()+"/fields/"+form, "type", t.Record, "field", t.Field, "back", t.Back)
}

// nextTable loads the table that a change of the pact starts from.
func (t target) nextTable(r *web.Request) (*fieldtable.Table, error) {
	if !r.Admin {
		return nil, adminrpc.ReadOnlyError()
	}
	table, err := t.Table(r.Ctx, Query{Record: t.Record, Version: t.OwnProposal()})
	if err == nil && len(table.Own()) == 0 {
		return nil, adminrpc.Refusedf("", "none of your systems has these records").WithHint("finish the setup first")
	}
	return table, err
}

func (t target) row(table *fieldtable.Table) (fieldtable.Row, error) {
	row, ok := table.Row(t.Field)
	if !ok {
		return row, web.NotFoundf("the sync %s has no such field", t.Name)
	}
	return row, nil
}

// apply makes a change, and returns to the table. done is the message for a change that has taken effect.
func (t target) apply(r *web.Request, e *adminv1.FieldEdit, done string) (web.Response, error) {
	e.Record, e.Field = t.Record, t.Field
	applied, err := t.api.ApplyChange(r.Ctx, &adminv1.SyncChange{Pact: t.Name, Fields: []*adminv1.FieldEdit{e}})
	if err != nil {
		return nil, err
	}
	if len(applied.WaitingFor) > 0 {
		return web.Redirect(t.Back, "Proposed the change to "+display.Join(applied.WaitingFor)+". It starts by itself once it is accepted, and the sync keeps running meanwhile."), nil
	}
	return web.Redirect(t.Back, done), nil
}

// FieldOptions returns an option for each of names, sorted by label, after an empty one unless none is "".
func FieldOptions(fields []*adminv1.LocalField, none string, names []string) (options []web.Option) {
	for _, name := range lists.SortedSet(names) {
		options = append(options, web.Option{Value: name, Label: fieldtable.Label(fields, name)})
	}
	slices.SortStableFunc(options, func(a, b web.Option) int { return cmp.Compare(strings.ToLower(a.Label), strings.ToLower(b.Label)) })
	if none == "" {
		return options
	}
	return append([]web.Option{{Label: none}}, options...)
}

// ValueOptions returns an option for each value, after an empty one unless none is "". It returns nil without values.
func ValueOptions(none string, values []*adminv1.ValueChoice) (options []web.Option) {
	if none != "" && len(values) > 0 {
		options = []web.Option{{Label: none}}
	}
	for _, v := range values {
		options = append(options, web.Option{Value: v.Value, Label: v.Label})
	}
	return options
}
