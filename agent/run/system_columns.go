package run

import (
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// retypedFields returns model.System.Retyped for the binding b of the pact's view p. columns may be nil.
func retypedFields(p *pact.Pact, b *binding.Binding, columns *connectors.Columns) []crdt.Field {
	if columns == nil {
		return nil
	}
	return lists.Filter(b.Fields(), func(name crdt.Field) bool {
		f, ok := p.Field(name)
		if !ok || len(b.Locals(name)) != 1 {
			return false
		}
		agreed, described := tables.SourceType(p, f)
		local := columns.Types[b.Locals(name)[0]].Name
		isCreatedAs := func(indexed bool) bool {
			created, _, _ := strings.Cut(agreed.In(sqlkit.Dialect(columns.Dialect), indexed).Name, " CHARACTER SET ")
			return strings.EqualFold(created, local)
		}
		return described && len(agreed.Labels) == 0 && agreed.Name != local && !isCreatedAs(false) && !isCreatedAs(true)
	})
}
