package intents

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// addLargeValues tells the driver about the values of a write that are too large for an op. It sets e.Large to the large values
// that the intent writes, whose content the driver must fetch. It sets e.Replaced to the fields whose large values the intent
// overwrites or deletes, whose content the driver must keep for a restore or an undo. No op has that content.
func addLargeValues(t *txn.Txn, in *plan.Intent, e *effect.Write) error {
	b := t.BindingOf(e.System)
	replace := func(f crdt.Field, before model.Tuple) {
		if locals := b.Locals(f); len(locals) == 1 && before.Get(locals[0]).Abbreviated().Kind() == value.KindLarge {
			e.Replaced = append(e.Replaced, f)
		}
	}
	for f, written := range in.Fields.All() {
		for _, name := range b.Locals(f) {
			if e.Write.Fields[name].Kind() == value.KindLarge {
				e.Large = append(e.Large, effect.LargeValue{Field: f, Local: name, Author: written.Version.ID.Author.Site})
			}
		}
		replace(f, written.Before)
	}
	// A delete that applies another system's deletion destroys all large values of the record. The shadow shows which fields have
	// such a value.
	if in.Kind != connectors.WriteDelete || !in.AppliesDelete() {
		return nil
	}
	sh, linked, err := localfeed.Shadow(t.Tx, e.System, in.Record)
	if !linked {
		return err
	}
	for _, f := range b.Fields() {
		replace(f, sh.Field(f).Observed.Tuple())
	}
	return nil
}
