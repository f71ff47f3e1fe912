package setup

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// addMatch adds the key match to a generated binding, unless expression is empty. It fails if the
// expression is invalid or does not fit the system's fields.
func addMatch(file ruletree.File, expression string, schema connectors.Schema, p *pact.Pact) error {
	if expression == "" {
		return nil
	}
	if len(file) > 1 || file[0].Has("match") {
		return optionErrorf("", "--match does not apply to a file with several bindings, or to a ready binding that has a match; "+
			"print it with entente config init --save -, and edit match in each binding")
	}
	file.SetKey("match", expression)
	compiled, findings := binding.Load("", file.Bytes(), p)
	if compiled != nil && len(schema.Fields) > 0 {
		findings = append(findings, compiled.Checks().CheckSchema(schema)...)
	}
	for _, f := range yamlfile.Errors(findings) {
		if f.Path == "/match" {
			return optionErrorf("match", "%s: %s", f.Code, f.Message)
		}
	}
	return nil
}

// checkConsent refuses a side that would send people without the field that may say who has unsubscribed.
func checkConsent(c *proposal, side int) {
	file := c.sides[side].file
	for _, m := range file.Matches {
		if m.IsUnsureConsent() && file.headers[0].Direction() != mapping.Receive {
			c.rejectf(side, "", "%q may say who has unsubscribed, but Entente cannot tell what its values mean, so those people could get mail again; "+
				"add a column named consent with the values subscribed and unsubscribed, or rename %[1]q if it means something else", m.Local)
		}
	}
}
