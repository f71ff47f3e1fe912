package config

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ScopeFindings converts errors in the object or scope of b to findings with positions in the
// binding's file.
func ScopeFindings(b *binding.Header, errs []*ScopeError) []yamlfile.Finding {
	var findings []yamlfile.Finding
	for _, e := range errs {
		findings = append(findings, b.Finding("config.scope", "/system"+e.Path, e.Suggestion, e.Message))
	}
	return findings
}

// ScopeSchema returns the JSON Schema of a binding's system.scope for a connector.
// It differs from [SettingsSchema] in that a list may also be written as text with commas.
func ScopeSchema(spec connectors.Spec) *yamlfile.Schema {
	s := SettingsSchema(spec.Scope)
	if options.AcceptsAnyKey(spec.Scope) {
		s.AdditionalProperties = nil
	}
	for i, p := range s.Properties {
		if p.Schema.Items != nil {
			either := yamlfile.AnyOf(p.Schema, &yamlfile.Schema{Type: "string"})
			either.Description, p.Schema.Description = p.Schema.Description, ""
			s.Properties[i].Schema = either
		}
	}
	return s
}

// BindingSchema returns the JSON Schema of a binding file, including the objects
// and the scope of each connector.
func BindingSchema(opts binding.SchemaOptions, specs map[string]connectors.Spec) (*yamlfile.Schema, error) {
	s, err := opts.Schema()
	if err != nil {
		return nil, err
	}
	system := s.Properties.Get("system")
	for _, name := range lists.SortedKeys(specs) {
		system.When("connector", name, "connector").
			Add("object", "", yamlfile.Enum(specs[name].Objects...)).
			Add("scope", "", ScopeSchema(specs[name]))
	}
	return s, nil
}
