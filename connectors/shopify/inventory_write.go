package shopify

import (
	"cmp"
	"context"
	"crypto/rand"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	opCreateLevel = "create inventory level"
	codedErrors   = `userErrors { field message code }`
	// maxQuantity is Shopify's limit for a quantity or a delta, in either direction.
	maxQuantity = 1_000_000_000
)

// Write implements connectors.Sink. Shopify executes requests with the same idempotency key and
// variables once, so the variables depend only on the write.
// https://shopify.dev/docs/api/usage/implementing-idempotency
func (v *inventory) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(catalog.WithinWrite(ctx), ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		w.Correlation = cmp.Or(w.Correlation, rand.Text()) // Shopify requires a key
		input, err := v.fields.Write(v.env.Name, w.Fields)
		if err == nil {
			err = v.checkQuantities(w)
		}
		switch {
		case err != nil:
		case w.Kind == connectors.WriteCreate:
			w.Key, err = v.create(ctx, w, input)
		case w.Kind == connectors.WriteUpdate:
			err = v.update(ctx, w, input)
		default:
			err = v.invalid("", "the object does not support the operation "+w.Kind.String())
		}
		return batch.Result(connectors.Receipt{Key: w.Key}, err)
	})
}

func (v *inventory) checkQuantities(w connectors.Write) error {
	if !w.Fields[fieldProduct].IsNull() { // without a field name, or the stock would become that of one variant
		return v.invalid("", "Shopify cannot share one stock among the variants of a product; track the stock of each variant in the other system")
	}
	for name, d := range w.Deltas {
		if name != fieldAvailable || len(d.Add)+len(d.Remove) > 0 {
			return v.invalid(name, "the field does not accept this delta")
		}
	}
	quantity, by := w.Fields[fieldAvailable], w.Deltas[fieldAvailable].By
	if !quantity.IsNull() && quantity.Kind() != value.KindInt || max(quantity.AsInt(), by) > maxQuantity || min(quantity.AsInt(), by) < -maxQuantity {
		return v.invalid(fieldAvailable, "want a whole number between -1,000,000,000 and 1,000,000,000")
	}
	return nil
}

// create stocks a variant at a location and turns on its tracking. The level may exist already, as
// it does at the primary location. The mutations are one request, so that a crash of the agent
// cannot separate them.
func (v *inventory) create(ctx context.Context, w connectors.Write, input node) (connectors.Key, error) {
	item, location, err := v.locate(ctx, w, input)
	if err == nil {
		err = v.defineMetafield(ctx, "ProductVariant", levelMetafield(location))
	}
	if err != nil {
		return "", connectors.NotWritten(err)
	}
	key := w.Correlation + "-" + item // a record may be created again after its variant was deleted
	metafield := metafieldInput(levelMetafield(location), "id", w.Correlation)
	metafield["ownerId"] = input[fieldVariant]
	_, err = v.execute(ctx, opCreateLevel, `mutation Stock(
		$metafield: MetafieldsSetInput!, $item: ID!, $location: ID!, $quantity: Int!, $activateKey: String!, $setKey: String!
	) {
		step1: metafieldsSet(metafields: [$metafield]) { `+userErrors+` }
		step2: inventoryItemUpdate(id: $item, input: {tracked: true}) { `+userErrors+` }
		step3: inventoryActivate(inventoryItemId: $item, locationId: $location) @idempotent(key: $activateKey) { `+userErrors+` }
		step4: inventorySetQuantities(input: {name: "available", reason: "correction",
			quantities: [{inventoryItemId: $item, locationId: $location, quantity: $quantity, changeFromQuantity: null}]
		}) @idempotent(key: $setKey) { `+codedErrors+` } }`, node{
		"metafield": metafield, "item": globalID("InventoryItem", item), "location": globalID("Location", location),
		"quantity": w.Fields[fieldAvailable].AsInt(), "activateKey": key + "-activate", "setKey": key + "-set",
	})
	return levelKey(item, location), err
}

// locate returns the item and the location of a new level. It fails if the create would overwrite
// a tracked quantity.
func (v *inventory) locate(ctx context.Context, w connectors.Write, input node) (item, location string, err error) {
	if input[fieldVariant] == nil {
		return "", "", v.invalid(fieldVariant, "an inventory level needs a variant")
	}
	names, err := v.locationNames(ctx, func(names map[string]string) bool { return keyOf(names, text(input, fieldLocation)) != "" })
	if err != nil {
		return "", "", err
	}
	if location = keyOf(names, text(input, fieldLocation)); location == "" {
		return "", "", v.invalid(fieldLocation, "the store must have exactly one active location of this name; add it in Shopify")
	}
	resp, err := v.call(ctx, request{
		opCreateLevel, `query Item($id: ID!, $location: ID!) { productVariant(id: $id) { ` + stockKeys + ` ` + stateField + `
		inventoryItem { id tracked inventoryLevel(locationId: $location) { quantities(names: ["available"]) { quantity } } } } }`,
		node{"id": input[fieldVariant], "location": globalID("Location", location)},
	})
	if err != nil {
		return "", "", err
	}
	variant := resp.data["productVariant"]
	if item = idOf(variant, "inventoryItem"); item == "" {
		return "", "", v.invalid(fieldVariant, "the variant does not exist")
	}
	if parseVariantState(variant).Any != nil {
		return "", "", v.invalid("", "the variant leaves an option to the buyer, so Shopify has it several times and cannot share one stock among them; "+
			"give each choice a variant of its own in the other system")
	}
	quantity := text(first(variant, "inventoryItem", "inventoryLevel", "quantities"), "quantity")
	if at(variant, "inventoryItem", "tracked") == true && quantity != "" && quantity != "0" && levelCorrelation(variant, location) != w.Correlation {
		return "", "", v.invalid("", "the variant is already in stock at this location")
	}
	return item, location, nil
}

// keyOf returns the only key that has a value, or "".
func keyOf(m map[string]string, value string) (key string) {
	for k, v := range m {
		if v == value && key != "" {
			return ""
		}
		if v == value {
			key = k
		}
	}
	return key
}

func (v *inventory) update(ctx context.Context, w connectors.Write, input node) error {
	const op = "update inventory level"
	item, location, ok := splitLevelKey(w.Key)
	if !ok {
		return v.notFound()
	}
	if err := v.checkUnmoved(ctx, w); err != nil {
		return err
	}
	item, location = globalID("InventoryItem", item), globalID("Location", location)
	var mutations []mutation
	add := func(field, query string, vars node) {
		mutations = append(mutations, mutation{request{op, query, vars}, field, true})
	}
	if sku, ok := input[fieldSKU]; ok && catalog.IsGenerated(text(sku)) {
		if err := v.renameVariant(ctx, w); err != nil {
			return err
		}
	} else if ok {
		if sku == "" {
			return v.invalid(fieldSKU, "an inventory level must have a SKU")
		}
		if err := v.checkSKUFree(ctx, item, text(sku)); err != nil {
			return err
		}
		add(fieldSKU, `mutation SetSKU($item: ID!, $sku: String!) { inventoryItemUpdate(id: $item, input: {sku: $sku}) { `+userErrors+` } }`,
			node{"item": item, "sku": sku})
	}
	// A null changeFromQuantity turns off the comparison, which every concurrent sale would fail.
	if quantity, ok := w.Fields[fieldAvailable]; ok {
		add(fieldAvailable, `mutation SetQuantity($item: ID!, $location: ID!, $quantity: Int!, $key: String!) {
			inventorySetQuantities(input: {name: "available", reason: "correction",
				quantities: [{inventoryItemId: $item, locationId: $location, quantity: $quantity, changeFromQuantity: null}]
			}) @idempotent(key: $key) { `+codedErrors+` } }`,
			node{"item": item, "location": location, "quantity": quantity.AsInt(), "key": w.Correlation + "-set"})
	}
	if by := w.Deltas[fieldAvailable].By; by != 0 {
		add(fieldAvailable, `mutation Adjust($item: ID!, $location: ID!, $delta: Int!, $key: String!) {
			inventoryAdjustQuantities(input: {name: "available", reason: "correction",
				changes: [{inventoryItemId: $item, locationId: $location, delta: $delta, changeFromQuantity: null}]
			}) @idempotent(key: $key) { `+codedErrors+` } }`,
			node{"item": item, "location": location, "delta": by, "key": w.Correlation})
	}
	_, err := v.mutateAll(ctx, mutations)
	return err
}

// renameVariant writes a generated SKU, which only the variant of a level can store.
func (v *inventory) renameVariant(ctx context.Context, w connectors.Write) error {
	level, err := connectors.ReadOne(ctx, v, w.Key, connectors.Selection{})
	if err != nil {
		return connectors.NotWritten(err)
	}
	_, err = newVariants(v.connection).updateVariant(ctx, connectors.Write{
		Key: connectors.Key(level.Fields[fieldVariant].AsText()), Fields: map[string]value.Value{fieldSKU: w.Fields[fieldSKU]}, Select: only(),
	})
	return err
}

// checkUnmoved rejects an update that changes the variant or the location of a level.
func (v *inventory) checkUnmoved(ctx context.Context, w connectors.Write) error {
	for _, name := range []string{fieldLocation, fieldVariant} {
		written, ok := w.Fields[name]
		if !ok {
			continue
		}
		current, err := connectors.ReadOne(ctx, v, w.Key, connectors.Selection{})
		if err != nil {
			return connectors.NotWritten(err)
		}
		if !written.Equal(current.Fields[name]) {
			return v.invalid(name, "Shopify cannot move an inventory level")
		}
	}
	return nil
}
