package connections

import (
	"slices"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Fields is a form that was generated from a connector's settings.
type Fields struct {
	// Advanced is shown folded.
	Basic, Advanced []web.Field
}

// Add adds a control for each setting, whose name is prefix and its key. values has the current ones, and may be nil.
func (f *Fields) Add(prefix string, settings []*adminv1.ConnectorSetting, values map[string]string) {
	for _, s := range settings {
		field := web.Field{Name: prefix + s.Key, Label: s.Label, Value: values[s.Key], Required: s.Required, Help: web.Sentence(s.Help)}
		switch {
		case s.Type == "boolean":
			field.Type = "checkbox"
		case s.Type == "secret":
			if field.Type = "password"; field.Value != "" {
				field.Help, field.Required = "One is stored. Leave this empty to keep it.", false
			}
		case s.Type == "list":
			field.Help += " Separate several with commas."
		case len(s.Values) > 0:
			field.Options = web.Options(append([]string{"=Default"}, s.Values...)...)
		}
		if s.Advanced {
			f.Advanced = append(f.Advanced, field)
		} else {
			f.Basic = append(f.Basic, field)
		}
	}
}

// Has reports whether the form has a control with the name.
func (f *Fields) Has(name string) bool {
	return slices.ContainsFunc(slices.Concat(f.Basic, f.Advanced), func(field web.Field) bool { return field.Name == name })
}

// Mark marks the control of a problem with a connection's settings, or else the whole form. prefix is as in Add, and
// auth is the way to sign in that the form shows.
func (f *Fields) Mark(form *web.Form, prefix string, auth *adminv1.ConnectorAuth, p *adminv1.Problem) {
	if f.Has(prefix+p.Path) || p.Path == "secret" && auth.SecretLabel != "" {
		form.Fail(prefix+p.Path, p.Message)
	} else {
		form.Reject(p.Message)
	}
}

// Unfolded reports whether an advanced control has an error in a submitted form.
func (f *Fields) Unfolded(form *web.Form) bool {
	return slices.ContainsFunc(f.Advanced, func(field web.Field) bool { return form.FieldError(field.Name) != "" })
}
