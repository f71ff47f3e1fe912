package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/console/connections"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// These controls are not scope settings. A setting's key has no hyphen.
	fieldTyped     = "by-name"
	fieldColumnsOf = "columns-of"
	fieldObject    = "with-object"
	fieldRecord    = "with-record"
	fieldSystem    = "with-system"
	fieldAllFiles  = "all-files"
	// fieldProject has the project of a pasted address, which is then the default.
	fieldProject = "in-address"

	settingKey  = "key"
	typesPrefix = "types/"
)

// scopeForm is the part of a form in which a user chooses a project, tables or a file.
type scopeForm struct {
	connections.Fields
	// Prefix begins the name of each control.
	Prefix, Title string
	Connection    *adminv1.ConnectionInfo
	Connector     *adminv1.ConnectorInfo
	// ListError is why the choices for the first setting are missing.
	ListError string
	// Columns has a control for the type of each column of the file ColumnsOf. readColumns sets both.
	Columns   []web.Field
	ColumnsOf string

	// objects chooses the objects of a CRM to keep as tables. usualObjects are preselected.
	objects      web.Field
	usualObjects []string
	api          *admin.API
}

// newScopeForm returns the form for a picker's connection. terms is the pact to join, or nil.
func (p *pages) newScopeForm(ctx context.Context, k *picker, terms *pact.Pact) *scopeForm {
	prefix := k.Name + "."
	f := &scopeForm{Prefix: prefix, Title: k.Title, Connection: k.Connection, Connector: k.Connector, api: p.api}
	if f.Add(prefix, f.Connector.Scope, nil); len(f.Basic) > 0 {
		resp, err := p.api.ListScopes(ctx, &adminv1.ListScopesRequest{Connection: f.Connection.Name})
		if err != nil {
			f.ListError = web.ErrorText(err)
		}
		f.offer(resp.GetScopes())
		f.offerObjects(resp.GetScopes())
	}
	if i := slices.IndexFunc(f.Basic, func(field web.Field) bool { return field.Name == prefix+setup.NewPeopleKey }); i >= 0 {
		people := &f.Basic[i]
		people.Label, people.Help = "New people", "What a person becomes whom "+f.Title+" does not have yet."
		people.Options = web.Options("=Become leads", "contact=Become contacts")
	}
	if terms != nil && len(terms.Related) > 0 {
		options := append(web.Options("=All that fit"), web.Options(display.RecordTypes(terms)...)...)
		f.Advanced = append(f.Advanced, web.Field{Name: prefix + fieldRecord, Label: "Record types", Options: options})
	}
	if len(f.Connector.Objects) > 1 {
		f.Advanced = append(f.Advanced, web.Field{
			Name: prefix + fieldObject, Label: "Kind of records in " + f.Title, Options: web.Options(append([]string{"=Default"}, f.Connector.Objects...)...),
			Help: "Only if the sync has all fields of a system.",
		})
	}
	f.Advanced = append(f.Advanced, web.Field{Name: prefix + fieldSystem, Label: "Short name", Help: "How commands and files refer to these records."})
	return f
}

// offerObjects sets f.objects and f.usualObjects. It offers only the objects that the account has, with the usual ones first.
func (f *scopeForm) offerObjects(scopes []*adminv1.ScopeChoice) {
	names := f.Connector.Objects
	if len(names) == 1 { // the scopes are the objects
		names = lists.Map(scopes, (*adminv1.ScopeChoice).GetValue)
	}
	f.usualObjects = f.Connector.DefaultTables
	if len(names) > 0 { // otherwise the account's objects could not be listed
		f.usualObjects = lists.Filter(f.usualObjects, func(name string) bool { return slices.Contains(names, name) })
	}
	names = slices.Concat(f.usualObjects, display.Except(names, f.usualObjects))
	f.objects = web.Field{Name: "objects", Label: "Which objects should become tables?", Type: "checkboxes", Options: web.Options(names...)}
}

// foldUnused moves the settings that mean nothing for these kinds of records to the advanced ones. kinds is nil while they
// are unknown. isFirst is true for the first system of a new sync, whose tables are those of the sync.
func (f *scopeForm) foldUnused(kinds []string, isFirst bool) {
	has := func(kind string) bool { return slices.Contains(kinds, kind) }
	isUnused := func(field web.Field) bool {
		switch key := strings.TrimPrefix(field.Name, f.Prefix); {
		case key == setup.NewPeopleKey:
			return !has("contact")
		case key != f.Connector.Scope[0].Key:
			return false
		case f.Connector.Database:
			return !isFirst || !has(kindFields)
		}
		return len(f.Connector.DefaultTables) > 0 && !has(kindFields) // a CRM's object or pipeline
	}
	f.Basic, f.Advanced = lists.Without(f.Basic, isUnused), slices.Concat(lists.Filter(f.Basic, isUnused), f.Advanced)
}

// offer turns the first setting into a list. A value that is not listed can still be typed.
func (f *scopeForm) offer(scopes []*adminv1.ScopeChoice) {
	first := &f.Basic[0]
	typed := web.Field{Name: f.Prefix + fieldTyped, Label: "Another " + strings.ToLower(first.Label), Help: "For one that is not in the list. " + first.Help}
	switch {
	case f.Connector.Database:
		first.Label, first.Type, first.Help = "Tables", "checkboxes", "If you check none, all tables sync."
		typed.Help = "Replaces the checked tables. List tables with commas, and add child tables with a plus: customers,orders+order_lines."
	case len(scopes) == 0:
		return
	case first.Required:
		first.Help, first.Options = "", web.Options("=Choose…")
		if choice := lists.Find(scopes, func(s *adminv1.ScopeChoice) bool { return len(scopes) == 1 || s.Value == f.Connector.UsualScope }); choice != nil {
			first.Value = choice.Value
		}
	case strings.Contains(first.Help, "default all"):
		first.Help, first.Options = "", web.Options("=All")
	default:
		first.Options = web.Options("=Default")
	}
	for _, s := range scopes {
		option := web.Option{Value: s.Value, Label: s.Value}
		if s.Title != s.Value {
			option.Label = s.Title + " (" + s.Value + ")"
		}
		first.Options = append(first.Options, option)
	}
	f.Advanced = slices.Insert(f.Advanced, 0, typed)
}

// preselect makes a project, which may be empty, the default of the first setting.
func (f *scopeForm) preselect(project string) {
	if project == "" || len(f.Basic) == 0 {
		return
	}
	first := &f.Basic[0]
	first.Value = project
	if first.Options != nil && !slices.ContainsFunc(first.Options, func(o web.Option) bool { return o.Value == project }) {
		first.Options = append(first.Options, web.Option{Value: project, Label: project})
	}
}

// control returns the name of the control that has the value of a setting, or of a field of SetupSide.
func (f *scopeForm) control(form *web.Form, key string) string {
	switch {
	case len(f.Connector.Scope) > 0 && key == f.Connector.Scope[0].Key && form.Get(f.Prefix+fieldTyped) != "":
		key = fieldTyped
	case key == "record":
		key = fieldRecord
	case key == "system":
		key = fieldSystem
	}
	return f.Prefix + key
}

// AllFiles returns the choice for a system that does not record the comment of a file, or nil.
func (f *scopeForm) AllFiles() []web.Field {
	help := f.Connector.AllFilesHelp
	if help == "" {
		return nil
	}
	return []web.Field{{Name: f.Prefix + fieldAllFiles, Label: "Send all files of " + f.Title, Type: "checkbox", Help: help}}
}

// request returns the side that a submitted form selects.
func (f *scopeForm) request(form *web.Form) *adminv1.SetupSide {
	side := &adminv1.SetupSide{
		Connection: f.Connection.Name, Scope: map[string]string{},
		Object: form.Get(f.Prefix + fieldObject), Record: form.Get(f.Prefix + fieldRecord), System: form.Get(f.Prefix + fieldSystem),
		AllFiles: form.Get(f.Prefix+fieldAllFiles) == "true",
	}
	set := func(key, control string) {
		if value := strings.TrimSpace(strings.Join(form.Values[control], ",")); value != "" {
			side.Scope[key] = value
		}
	}
	for _, s := range f.Connector.Scope {
		set(s.Key, f.control(form, s.Key))
	}
	for _, column := range f.Columns {
		set(strings.TrimPrefix(column.Name, f.Prefix), column.Name)
	}
	return side
}

// mark marks the control of a problem, or else the whole form.
func (f *scopeForm) mark(form *web.Form, problem *adminv1.Problem) {
	name := f.control(form, problem.Path)
	if f.Has(name) || slices.ContainsFunc(f.Columns, func(c web.Field) bool { return c.Name == name }) {
		form.Fail(name, problem.Message)
	} else {
		form.Reject(problem.Message)
	}
}

// readColumns adds the controls for the key and the column types of the file that form names. A column's default is
// its detected type, unless its field in terms needs another. terms may be nil. readColumns reports whether the form is complete: the user has
// seen those controls, or the connector needs none.
func (f *scopeForm) readColumns(ctx context.Context, form *web.Form, terms *pact.Pact) bool {
	if !f.Connector.UntypedColumns {
		return true
	}
	scope := f.request(form).Scope
	resp, err := f.api.ListColumns(ctx, &adminv1.ListColumnsRequest{Connection: f.Connection.Name, Scope: scope})
	if len(resp.GetColumns()) == 0 {
		form.SetError(err)
		for _, problem := range resp.GetProblems() {
			f.mark(form, problem)
		}
		return form.Valid()
	}
	f.ColumnsOf = scope[f.Connector.Scope[0].Key]
	key := web.Field{
		Name: f.Prefix + settingKey, Label: "Which column identifies a row?", Type: "checkboxes",
		Help: "Its value must be different in every row. Check several if only their combination is.",
	}
	var defaultKey []string
	for i, c := range resp.Columns {
		key.Options = append(key.Options, web.Option{Value: c.Name, Label: c.Name})
		control := web.Field{Name: f.Prefix + typesPrefix + c.Name, ID: fmt.Sprint("f-", f.Prefix, "type-", i), Label: "Type of " + c.Name, Options: columnTypes(c.DetectedType)}
		if terms != nil {
			if field, ok := terms.Field(crdt.Field(c.Field)); ok {
				if detected, _, _ := strings.Cut(c.DetectedType, " "); detected != defaultColumnTypes[field.Type] {
					control.Value = defaultColumnTypes[field.Type]
				}
			}
			if slices.Contains(terms.Key, crdt.Field(c.Field)) {
				defaultKey = append(defaultKey, c.Name)
			}
		}
		if !strings.Contains(c.Name, "/") { // a slash separates the keys of a scope
			f.Columns = append(f.Columns, control)
		}
	}
	f.Advanced = slices.DeleteFunc(f.Advanced, func(field web.Field) bool { return field.Name == key.Name })
	f.Basic = slices.Insert(f.Basic, 1, key)
	seen := form.Get(f.Prefix+fieldColumnsOf) == f.ColumnsOf
	if !seen && scope[settingKey] == "" {
		if form.Values[key.Name] = defaultKey; defaultKey == nil {
			form.Values.Set(key.Name, "id")
		}
	}
	return seen
}

// columnTypes returns the common values of the CSV connector's setting types. The first leaves the type to the setup,
// which shows it again in the preview.
func columnTypes(detected string) []web.Option {
	return web.Options(
		"=As detected: "+cmp.Or(detected, "text"), "text=Text", "integer=Whole number", "decimal=Decimal, such as 12.5", "decimal 0,=Decimal, such as 12,5", "bool=Yes or no",
		"date=Date, such as 2026-12-31", "date DD.MM.YYYY=Date, such as 31.12.2026", "date DD/MM/YYYY=Date, such as 31/12/2026",
		"date MM/DD/YYYY=Date, such as 12/31/2026", "datetime=Time, such as 2026-12-31T09:30:00Z", "set=Several values, separated by |",
	)
}

var defaultColumnTypes = map[pact.FieldType]string{
	pact.TypeText: "text", pact.TypeNumber: "integer", pact.TypeDecimal: "decimal", pact.TypeBool: "bool", pact.TypeDate: "date", pact.TypeDateTime: "datetime", pact.TypeTextSet: "set",
}
