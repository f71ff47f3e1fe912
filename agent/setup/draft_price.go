package setup

import (
	"context"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file makes sure that a price means the same in both systems of a new sync.

// addPriceInForce gives a system that has a variant's price, but no field for its sale price, the price that a buyer pays.
func addPriceInForce(d *Source, out *Draft, p *pact.Pact) {
	const price = "price"
	if builtin.Identify(p) != "catalog" || d.Spec.WriteOnly {
		return
	}
	for _, rules := range out.rules {
		if rules.Node("record").AsText() == "variant" && rules.HasRule(price) && !rules.HasRule(string(model.SalePrice(price))) {
			rules.SetInRule(price, true, "in_force")
		}
	}
}

// readTaxation finds out whether the prices in a store's catalog include the tax.
func readTaxation(ctx context.Context, d *Source, out *Draft, p *pact.Pact) {
	store, ok := d.Object.(connectors.TaxReader)
	if !ok || builtin.Identify(p) != "catalog" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	if taxation, err := store.ReadTaxation(ctx); err != nil {
		out.Notes = append(out.Notes, "check that prices include the tax in both systems or in neither, because the setting could not be read: "+detailOf(err))
	} else {
		out.taxation = taxation
	}
}

// passTaxation has a payment system mark its new prices as net or gross, like those of the store.
func passTaxation(c *proposal) {
	for i, one := range c.sides {
		taxation := c.sides[1-i].file.taxation
		if one.spec.TaxField != "" && taxation != connectors.Untaxed && one.file.headers[0].Direction() != mapping.Send {
			one.file.rules.SetKey("on_create", yamlfile.Line{{Key: one.spec.TaxField, Value: taxation == connectors.GrossPrices}})
		}
	}
}

// checkTaxation refuses to copy net prices as gross prices.
func checkTaxation(c *proposal) {
	for i, gross := range c.sides {
		if net := c.sides[1-i]; gross.file.taxation == connectors.GrossPrices && net.file.taxation == connectors.NetPrices {
			c.rejectf(0, "", "prices include the tax in %s, but not in %s, so buyers would pay different amounts; give both stores the same tax setting",
				gross.opts.Part.Connection, net.opts.Part.Connection)
		}
	}
}
