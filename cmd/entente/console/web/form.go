package web

import (
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Form holds the values that a user has submitted, and their errors.
type Form struct {
	// Values is nil if nothing was submitted.
	Values url.Values

	request *http.Request // nil unless the form was read from one
	raw     url.Values    // as submitted
	problem string
	errors  map[string]string // by field
}

// readForm returns the form in a request's body, or in its query for GET. Line endings are "\n".
func readForm(r *http.Request) *Form {
	values := r.PostForm // parsed by the Site
	if r.Method == http.MethodGet {
		values = r.URL.Query()
	}
	form := &Form{Values: url.Values{}, request: r, raw: values}
	for name, list := range values {
		for _, value := range list {
			form.Values.Add(name, strings.ReplaceAll(strings.ToValidUTF8(value, "\uFFFD"), "\r\n", "\n"))
		}
	}
	return form
}

// Get returns a field's value without surrounding white space.
func (f *Form) Get(name string) string { return strings.TrimSpace(f.Values.Get(name)) }

// File returns the bytes of an uploaded file, which need not be UTF-8.
func (f *Form) File(name string) []byte { return []byte(f.raw.Get(name)) }

// Has reports whether value was submitted for a field, such as a group of checkboxes.
func (f *Form) Has(name, value string) bool { return slices.Contains(f.Values[name], value) }

// Required is like Get, and marks the field if it is empty.
func (f *Form) Required(name string) string {
	value := f.Get(name)
	if value == "" {
		f.Fail(name, "this field is required")
	}
	return value
}

// Fail marks a field as invalid. Only its first message is kept.
func (f *Form) Fail(name, message string) {
	if f.errors == nil {
		f.errors = map[string]string{}
	}
	f.errors[name] = cmp.Or(f.errors[name], Sentence(message))
}

// SetError marks the whole form as invalid, unless err is nil.
func (f *Form) SetError(err error) {
	switch {
	case err == nil:
	case f.request == nil:
		f.problem = ErrorText(err)
	default:
		f.problem = errorText(f.request.Context(), err)
	}
}

// FieldError returns a field's error, or "".
func (f *Form) FieldError(name string) string { return f.errors[name] }

// Valid reports whether the form has no errors.
func (f *Form) Valid() bool { return f.problem == "" && len(f.errors) == 0 }

// summary returns the text above an invalid form.
func (f *Form) summary() string {
	if f.problem != "" || f.Valid() {
		return f.problem
	}
	return "Correct the " + strings.TrimPrefix(Count(len(f.errors), "marked field"), "1 ") + ", and try again."
}

// Field describes a form control. In a template, the keys of the function field are the names of
// these fields in lower case.
type Field struct {
	Name, Label string
	// ID defaults to "f-" and the name. Set it if several forms of a page use one name.
	ID string
	// Type is a type of the input element, "textarea", "code" (a monospaced textarea), "select",
	// "radio" or "checkboxes". The default is "select" if there are Options, and otherwise "text".
	// A password is never sent back to the browser. A checked checkbox submits "true".
	Type string
	// Value is shown until the form is submitted. For "checkboxes" it lists values with commas.
	Value   string
	Help    string
	Options []Option
	// Rows is the height of a textarea.
	Rows               int
	Required, Disabled bool
	// Lazy makes a form with data-draft post a text only when it is complete.
	Lazy bool
	// List is the ID of a datalist with suggestions for a text.
	List string
	// Autocomplete lets browsers fill in a text, such as "username".
	Autocomplete string
}

// Option is one choice of a Field. Help is shown beside a radio button or checkbox.
type Option struct{ Value, Label, Help string }

// NamedOptions returns an option for each ID, whose label is the result of name.
func NamedOptions(ids []string, name func(string) string) (options []Option) {
	for _, id := range ids {
		options = append(options, Option{Value: id, Label: name(id)})
	}
	return options
}

// Options returns one option for each "value" or "value=Label".
func Options(items ...string) []Option {
	options := make([]Option, len(items))
	for i, item := range items {
		value, label, _ := strings.Cut(item, "=")
		options[i] = Option{Value: value, Label: cmp.Or(label, value)}
	}
	return options
}

// HasOption reports whether one of options has a value.
func HasOption(options []Option, value string) bool {
	return slices.ContainsFunc(options, func(o Option) bool { return o.Value == value })
}

type fieldData struct {
	Field
	Error  string
	chosen []string
}

// Chosen reports whether an option is selected.
func (d fieldData) Chosen(value string) bool { return slices.Contains(d.chosen, value) }

// render implements the template function field.
func (f *Form) render(first any, rest []any) (template.HTML, error) {
	if p, ok := first.(*Field); ok {
		first = *p
	}
	field, ok := first.(Field)
	if !ok {
		var err error
		if field, err = parseField(fmt.Sprint(first), rest); err != nil {
			return "", err
		}
	}
	if field.Type == "" && field.Options != nil {
		field.Type = "select"
	}
	field.ID, field.Type, field.Rows = cmp.Or(field.ID, "f-"+field.Name), cmp.Or(field.Type, "text"), cmp.Or(field.Rows, 4)
	data := fieldData{Field: field, Error: f.FieldError(field.Name), chosen: []string{field.Value}}
	if field.Type == "checkboxes" {
		data.chosen = strings.Split(field.Value, ",")
	}
	// Browsers submit nothing for a checkbox that is not checked.
	if f.Values.Has(field.Name) || len(f.Values) > 0 && !field.Disabled && strings.HasPrefix(field.Type, "checkbox") {
		data.Value, data.chosen = f.Values.Get(field.Name), f.Values[field.Name]
	}
	if field.Type == "password" {
		data.Value = ""
	}
	return component("field", data)
}

func parseField(name string, args []any) (Field, error) {
	if len(args)%2 != 1 {
		return Field{}, fmt.Errorf("field %s: want a label, and pairs of keys and values", name)
	}
	field := Field{Name: name, Label: fmt.Sprint(args[0])}
	texts := map[string]*string{"id": &field.ID, "type": &field.Type, "value": &field.Value, "help": &field.Help, "autocomplete": &field.Autocomplete}
	for key, value := range dict(args[1:]...) {
		var ok bool
		switch key {
		case "options":
			field.Options, ok = value.([]Option)
		case "rows":
			field.Rows, ok = value.(int)
		case "required":
			field.Required, ok = value.(bool)
		case "disabled":
			field.Disabled, ok = value.(bool)
		default:
			if ok = texts[key] != nil; ok {
				*texts[key] = fmt.Sprint(value)
			}
		}
		if !ok {
			return Field{}, fmt.Errorf("field %s: unknown key %q, or a %T as its value", name, key, value)
		}
	}
	return field, nil
}

// Reject marks the whole form as invalid.
func (f *Form) Reject(message string) { f.problem = Sentence(message) }
