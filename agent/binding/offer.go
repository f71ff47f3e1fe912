package binding

import (
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file loads the keys for a system whose product is a whole offer, with one price and one name, while a store has a product,
// its variants and their sales.

// loadInForce loads the key in_force. It has no effect if the pact has no sale price.
func loadInForce(l *loader, r *mapping.Rule, in *fieldFile) {
	if sale, ok := l.pact.Field(model.SalePrice(r.Field.Name)); ok && in.InForce && sale.Type == pact.TypeMoney {
		r.Needs.Sale = sale.Name
	}
}

// loadSeed loads the key seed.
func loadSeed(n yamlfile.Node, r *mapping.Rule, in *fieldFile) {
	if in.Seed && (r.Field.Type.IsSet() || r.Field.Type == pact.TypeCounter || r.Field.Type == pact.TypeConsent) {
		n.Child("seed").FailKey("binding.invalid", "remove the key", "seed does not apply to a set, a counter or a consent")
	}
	r.Seed = in.Seed && r.Direction == mapping.Send
}

// Seeds returns model.System.Seeds.
func Seeds(b *Binding) []crdt.Field {
	return lists.Filter(b.names, func(f crdt.Field) bool { return b.fields[f].Seed })
}
