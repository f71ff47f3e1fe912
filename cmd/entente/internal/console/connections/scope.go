package connections

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	// These controls are not scope settings. A setting's key has no hyphen.
	fieldTyped     = "by-name"
	fieldColumnsOf = "columns-of"

	settingKey  = "key"
	typesPrefix = "types/"
)

// ScopeForm is the form in which a user chooses a project, table or file.
type ScopeForm struct {
	Fields
	Connection *adminv1.ConnectionInfo
	Connector  *adminv1.ConnectorInfo
	// ListError is why the choices for the first setting are missing.
	ListError string
	// Columns has a control for the type of each column of the file ColumnsOf, which the page submits
	// as "columns-of". ReadColumns sets both.
	Columns   []web.Field
	ColumnsOf string

	api *admin.API
}

// NewScopeForm returns the form for a connection. severalTypes means that the pact may have several
// record types.
func NewScopeForm(ctx context.Context, api *admin.API, connection string, severalTypes bool) (*ScopeForm, error) {
	list, err := api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list.Connections, func(c *adminv1.ConnectionInfo) bool { return c.Name == connection })
	if i < 0 {
		return nil, web.NotFoundf("there is no connection %q", connection)
	}
	f := &ScopeForm{Connection: list.Connections[i], api: api}
	if f.Connector, err = FindConnector(ctx, api, f.Connection.Connector); err != nil {
		return nil, err
	}
	if f.Add(f.Connector.Scope, nil); len(f.Basic) > 0 {
		resp, err := api.ListScopes(ctx, &adminv1.ListScopesRequest{Connection: connection})
		if err != nil {
			f.ListError = web.ErrorText(err)
		}
		f.offer(resp.GetScopes(), severalTypes)
	}
	return f, nil
}

// offer turns the first setting into a list. A value that is not listed can still be typed.
func (f *ScopeForm) offer(scopes []*adminv1.ScopeChoice, severalTypes bool) {
	if len(scopes) == 0 {
		return
	}
	first := &f.Basic[0]
	typed := web.Field{Name: fieldTyped, Label: "Another " + strings.ToLower(first.Label), Help: "Replaces the choice above. " + first.Help}
	if first.Name == "table" && severalTypes {
		typed.Help = "Replaces the choice above. In a database, list one table for each record type, and add child tables with a plus: customers,orders+order_lines."
	}
	first.Help, first.Options = "", web.Options("=Choose…")
	for _, s := range scopes {
		option := web.Option{Value: s.Value, Label: s.Value}
		if s.Title != s.Value {
			option.Label = s.Title + " (" + s.Value + ")"
		}
		first.Options = append(first.Options, option)
	}
	f.Advanced = slices.Insert(f.Advanced, 0, typed)
}

// control returns the name of the control that has a setting's value.
func (f *ScopeForm) control(form *web.Form, key string) string {
	if len(f.Connector.Scope) > 0 && key == f.Connector.Scope[0].Key && form.Get(fieldTyped) != "" {
		return fieldTyped
	}
	return key
}

// Scope returns the settings in a submitted form that are not empty.
func (f *ScopeForm) Scope(form *web.Form) map[string]string {
	scope := map[string]string{}
	set := func(key, control string) {
		if value := strings.TrimSpace(strings.Join(form.Values[control], ",")); value != "" {
			scope[key] = value
		}
	}
	for _, s := range f.Connector.Scope {
		set(s.Key, f.control(form, s.Key))
	}
	for _, column := range f.Columns {
		set(column.Name, column.Name)
	}
	return scope
}

// Fill is the inverse of Scope.
func (f *ScopeForm) Fill(scope map[string]string) *web.Form {
	form := &web.Form{Values: url.Values{}}
	for key, value := range scope {
		switch {
		case key == settingKey && f.Connector.UntypedColumns:
			form.Values[key] = strings.Split(value, ",")
		case f.Has(fieldTyped) && key == f.Basic[0].Name && !slices.ContainsFunc(f.Basic[0].Options, func(o web.Option) bool { return o.Value == value }):
			form.Values.Set(fieldTyped, value)
		default:
			form.Values.Set(key, value)
		}
	}
	return form
}

// Mark marks the control of each problem, or else the whole form. others has the names of further
// controls by the key of a problem, and may be nil.
func (f *ScopeForm) Mark(form *web.Form, problems []*adminv1.SettingProblem, others map[string]string) {
	for _, problem := range problems {
		name := cmp.Or(others[problem.Key], f.control(form, problem.Key))
		if f.Has(name) || slices.ContainsFunc(f.Columns, func(c web.Field) bool { return c.Name == name }) {
			form.Fail(name, problem.Message)
		} else {
			form.SetError(errors.New(problem.Message))
		}
	}
}

// ReadColumns adds the controls for the key and the column types of the file that form names. A
// column's default is the type of its field in terms, which may be nil. ReadColumns reports whether
// the form is complete: the user has seen those controls, or the connector needs none.
func (f *ScopeForm) ReadColumns(ctx context.Context, form *web.Form, terms *pact.Pact) bool {
	if !f.Connector.UntypedColumns {
		return true
	}
	scope := f.Scope(form)
	resp, err := f.api.DescribeSource(ctx, &adminv1.DescribeSourceRequest{Connection: f.Connection.Name, Scope: scope})
	if len(resp.GetColumns()) == 0 {
		form.SetError(err)
		f.Mark(form, resp.GetProblems(), nil)
		return false
	}
	f.ColumnsOf = scope[f.Connector.Scope[0].Key]
	key := web.Field{Name: settingKey, Label: "Which column identifies a row?", Type: "checkboxes", Help: "Its value must be different in every row. Check several if only their combination is."}
	var defaultKey []string
	for i, c := range resp.Columns {
		key.Options = append(key.Options, web.Option{Value: c.Name, Label: c.Name})
		control := web.Field{Name: typesPrefix + c.Name, ID: fmt.Sprint("f-type-", i), Label: "Type of " + c.Name, Options: columnTypes()}
		if terms != nil {
			if field, ok := terms.Field(crdt.Field(c.Field)); ok {
				control.Value = defaultColumnTypes[field.Type]
			}
			if slices.Contains(terms.Key, crdt.Field(c.Field)) {
				defaultKey = append(defaultKey, c.Name)
			}
		}
		if !strings.Contains(c.Name, "/") { // a slash separates the keys of a scope
			f.Columns = append(f.Columns, control)
		}
	}
	f.Advanced = slices.DeleteFunc(f.Advanced, func(field web.Field) bool { return field.Name == settingKey })
	f.Basic = slices.Insert(f.Basic, 1, key)
	seen := form.Get(fieldColumnsOf) == f.ColumnsOf
	if !seen && scope[settingKey] == "" {
		if form.Values[settingKey] = defaultKey; defaultKey == nil {
			form.Values.Set(settingKey, "id")
		}
	}
	return seen
}

// columnTypes returns the common values of the CSV connector's setting types.
func columnTypes() []web.Option {
	return web.Options(
		"=Text", "integer=Whole number", "decimal=Decimal, such as 12.5", "decimal 0,=Decimal, such as 12,5", "bool=Yes or no",
		"date=Date, such as 2026-12-31", "date DD.MM.YYYY=Date, such as 31.12.2026", "date DD/MM/YYYY=Date, such as 31/12/2026",
		"date MM/DD/YYYY=Date, such as 12/31/2026", "datetime=Time, such as 2026-12-31T09:30:00Z", "set=Several values, separated by |",
	)
}

var defaultColumnTypes = map[pact.FieldType]string{
	pact.TypeNumber: "integer", pact.TypeDecimal: "decimal", pact.TypeBool: "bool", pact.TypeDate: "date", pact.TypeDateTime: "datetime", pact.TypeTextSet: "set",
}

// EncodeScope returns a scope as the value of one query parameter. The result is never empty.
func EncodeScope(scope map[string]string) string {
	values := url.Values{}
	for key, value := range scope {
		values.Set(key, value)
	}
	return cmp.Or(values.Encode(), "&")
}

// DecodeScope is the inverse of [EncodeScope]. It omits malformed settings.
func DecodeScope(encoded string) map[string]string {
	values, _ := url.ParseQuery(encoded)
	scope := map[string]string{}
	for key := range values {
		scope[strings.ToValidUTF8(key, "?")] = strings.ToValidUTF8(values.Get(key), "?")
	}
	return scope
}
