package setup

import (
	"bytes"
	"strconv"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// addMatch adds the key match to a generated binding, unless expression is empty. It fails if the
// expression is invalid or does not fit the system's fields.
func addMatch(b *scaffold.Binding, expression string, schema connectors.Schema, p *pact.Pact) error {
	if expression == "" {
		return nil
	}
	if len(yamlfile.Split(b.Text)) > 1 || bytes.Contains(b.Text, []byte("\nmatch:")) {
		return optionErrorf("", "--match does not apply to a file with several bindings, or to a ready binding that has a match; "+
			"print it with entente config init --save -, and edit match in each binding")
	}
	setKey(b, "match", strconv.Quote(expression))
	compiled, findings := binding.Load("", b.Text, p)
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
