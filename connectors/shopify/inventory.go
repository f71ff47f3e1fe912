package shopify

import (
	"context"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

const (
	levelFragment = `fragment level on InventoryLevel { createdAt updatedAt location { id } quantities(names: ["available"]) { name quantity }
		item { id tracked variants(first: 1) { nodes { ` + stockKeys + ` ` + identityFields + ` } } } }`
	stockKeys = `id metafields(first: 250, namespace: "` + metafieldNamespace + `") { nodes { key value } }`

	// defaultLocation is the name under which one location is synced with systems that have no others.
	defaultLocation = "default"

	levelPageSize, levelReadBatch = 250, 25
)

// inventory is the inventory levels of the items that are tracked.
// https://shopify.dev/docs/api/admin-graphql/2026-07/objects/InventoryLevel
type inventory struct{ object }

func newInventory(c *connection) *inventory {
	return &inventory{object{c, typeInventory, schema.Table{
		textField(fieldSKU, "", "", maxName),
		refField(fieldProduct, typeProduct, "Product", ""), // always empty
		required(field(fieldLocation, connectors.FieldText, "locationName", fieldLocation)),
		required(refField(fieldVariant, typeVariant, "ProductVariant", "")),
		field(fieldAvailable, connectors.FieldNumber, "", ""),
	}, []string{"INVENTORY_LEVELS_CONNECT", "INVENTORY_LEVELS_UPDATE", "INVENTORY_ITEMS_UPDATE"}}}
}

// Capabilities implements connectors.Object. Shopify keeps an idempotency key for 24 hours.
func (v *inventory) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, ExactRevisions: true, Correlation: true, IdempotentCreate: true,
		Deltas: []string{fieldAvailable}, IdempotentDeltas: true, Quiet: true,
		MaxStaleness: v.options.SearchLag, ReadBatch: levelReadBatch, Partition: typeInventory,
	}
}

func levelKey(item, location string) connectors.Key { return connectors.Key(item + "@" + location) }

func splitLevelKey(key connectors.Key) (item, location string, ok bool) {
	item, location, _ = strings.Cut(string(key), "@")
	return item, location, isID(item) && isID(location)
}

// locationNames returns the synced name of each location by id. It reloads them if has rejects them.
func (c *connection) locationNames(ctx context.Context, has func(map[string]string) bool) (map[string]string, error) {
	names, err := c.locations.Get(ctx, c.loadLocations)
	if err == nil && !has(names) {
		return c.locations.GetFresh(ctx, time.Second, c.loadLocations)
	}
	return names, err
}

func (c *connection) loadLocations(ctx context.Context) (map[string]string, error) {
	req := request{op: "list locations", query: `query Locations($after: String) {
		location { id } locations(first: 250, after: $after, includeLegacy: true) { nodes { id name } ` + pageInfo + ` } }`}
	resp, err := c.call(ctx, req)
	if err != nil {
		return nil, err
	}
	locations, err := c.allNodes(ctx, req, resp.data, "locations")
	if err != nil {
		return nil, err
	}
	names, hasDefault := map[string]string{}, false
	for _, l := range locations {
		name, chosen := text(l, "name"), c.options.DefaultLocation
		if name == chosen || chosen == "" && idOf(l) == idOf(resp.data, "location") {
			name, hasDefault = defaultLocation, true
		}
		names[idOf(l)] = name
	}
	if !hasDefault {
		return nil, c.Fail(req.http(), connectors.ClassInvalid, "options.default_location", "set it to the name of an active location")
	}
	return names, nil
}

// decode converts a level. ok is false if it is outside the scope.
func (v *inventory) decode(ctx context.Context, raw any) (key connectors.Key, result connectors.ReadResult, ok bool) {
	level, _ := raw.(node)
	variant := first(level, "item", "variants", "nodes")
	state := variantStateOf(variant, at(variant, "product"))
	if at(level, "item", "tracked") != true || state.CloneOf != "" {
		return "", result, false
	}
	location := idOf(level, "location")
	key = levelKey(idOf(level, "item"), location)
	names, err := v.locationNames(ctx, func(names map[string]string) bool { return names[location] != "" })
	if err != nil {
		return key, connectors.ReadResult{Err: err}, true
	}
	if names[location] == "" {
		return key, connectors.ReadResult{Err: v.lacks(request{op: "list locations"}, "the location "+location)}, true
	}
	level["locationName"], level[fieldVariant] = names[location], variant
	level[fieldSKU], level[fieldProduct] = skuOf(variant, at(variant, "product")), nil
	for _, q := range list(level, "quantities") {
		if text(q, "name") == fieldAvailable {
			level[fieldAvailable] = at(q, "quantity")
		}
	}
	result = v.record(key, level)
	result.Record.Correlation = levelCorrelation(variant, location)
	if state.Blocked && result.Record.Correlation == "" {
		stocked, err := v.wasStocked(key, text(level, fieldAvailable))
		if err != nil {
			return key, connectors.ReadResult{Err: err}, true
		}
		return key, result, stocked
	}
	return key, result, true
}

// wasStocked reports whether a person has entered a quantity for a level of a variant with variantState.Blocked.
// The level then stays a record when it is sold out.
func (v *inventory) wasStocked(key connectors.Key, quantity string) (bool, error) {
	name := "shopify/stocked/" + string(key)
	stored, err := v.env.State.Get(name)
	if err == nil && stored == nil && quantity != "0" {
		stored = []byte{1}
		err = v.env.State.Set(name, stored)
	}
	if err != nil {
		return false, v.Unavailable("read inventory", err.Error(), nil)
	}
	return stored != nil, nil
}

// levelMetafield returns the key of the metafield that holds the correlation key of a level. It
// belongs to the variant, because levels have no metafields.
func levelMetafield(location string) string { return "stock_" + location }

func levelCorrelation(variant any, location string) string {
	for _, m := range list(variant, "metafields", "nodes") {
		if text(m, "key") == levelMetafield(location) {
			return text(m, "value")
		}
	}
	return ""
}

// Find implements connectors.Finder. It makes up to one call for each location.
func (v *inventory) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	names, err := v.locations.Get(ctx, v.loadLocations)
	if err != nil {
		return nil, err
	}
	for location := range names {
		variant, err := v.findBy(ctx, "productVariant", "id inventoryItem { id }", levelMetafield(location), correlation)
		if err != nil {
			return nil, err
		}
		if variant != nil {
			return []connectors.Key{levelKey(idOf(variant, "inventoryItem"), location)}, nil
		}
	}
	return nil, nil
}

// Check implements connectors.Checker.
func (v *inventory) Check(ctx context.Context) error {
	if _, err := v.loadLocations(ctx); err != nil {
		return err
	}
	_, err := v.Scan(ctx, connectors.Query{Limit: 1})
	return err
}

// Scan implements connectors.Source.
func (v *inventory) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return v.listPage(ctx, q, levelPageSize, v.fetch)
}

// Changes implements connectors.Source. The update times of products, variants and inventory items
// do not reliably change with a sale, so it lists the changed levels of each location. It then
// lists the changed items, because a new SKU or the start of tracking does not change a level.
func (v *inventory) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return v.Scan(ctx, q)
}

func (v *inventory) fetch(ctx context.Context, p *position, limit int, page *connectors.Page) (resp response, err error) {
	if p.Items {
		return v.fetchItems(ctx, p, limit, page)
	}
	req := request{
		"list inventory", `query Levels($location: String, $first: Int!, $after: String, $query: String) {
		locations(first: 1, after: $location, sortKey: ID, includeLegacy: true) {
			nodes { inventoryLevels(first: $first, after: $after, query: $query) { nodes { ...level } ` + pageInfo + ` } } ` + pageInfo + ` } } ` + levelFragment,
		node{"location": optional(p.Location), "first": limit, "after": optional(p.After), "query": p.filter()},
	}
	if resp, err = v.call(ctx, req); err != nil {
		return resp, err
	}
	locations, nextLocation, err := v.page(req, resp.data["locations"])
	if err != nil {
		return resp, err
	}
	var levels []any
	if p.After = ""; len(locations) > 0 {
		if levels, p.After, err = v.page(req, at(locations[0], "inventoryLevels")); err != nil {
			return resp, err
		}
	}
	for _, level := range levels {
		if key, result, ok := v.decode(ctx, level); ok {
			page.Items = append(page.Items, itemOf(key, result))
		}
	}
	if p.After == "" {
		p.Location, p.Items = nextLocation, nextLocation == "" && !p.Since.IsZero()
	}
	page.More = p.After != "" || p.Location != "" || p.Items
	return resp, nil
}

func (v *inventory) fetchItems(ctx context.Context, p *position, limit int, page *connectors.Page) (resp response, err error) {
	req := request{
		"list inventory items", `query Items($first: Int!, $after: String, $query: String) {
		inventoryItems(first: $first, after: $after, query: $query) {
			nodes { id tracked inventoryLevels(first: 250) { nodes { location { id } } } } ` + pageInfo + ` } }`,
		node{"first": limit, "after": optional(p.After), "query": p.filter()},
	}
	if resp, err = v.call(ctx, req); err != nil {
		return resp, err
	}
	items, next, err := v.page(req, resp.data["inventoryItems"])
	if err != nil {
		return resp, err
	}
	var keys []connectors.Key
	for _, item := range items {
		if at(item, "tracked") != true {
			continue
		}
		for _, level := range list(item, "inventoryLevels", "nodes") {
			keys = append(keys, levelKey(idOf(item), idOf(level, "location")))
		}
	}
	// Not every tracked level is a record, and the agent would wait for a listed one that it cannot read.
	for i, result := range v.Read(ctx, keys, connectors.Selection{}) {
		if !httpx.IsNotFound(result.Err) {
			page.Items = append(page.Items, itemOf(keys[i], result))
		}
	}
	p.After, page.More = next, next != ""
	return resp, nil
}

// Read implements connectors.Source. It makes one call for each location in a batch.
func (v *inventory) Read(ctx context.Context, keys []connectors.Key, _ connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, v.env.Name, keys, levelReadBatch, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		items := map[string][]string{}
		for _, key := range keys {
			if item, location, ok := splitLevelKey(key); ok {
				items[location] = append(items[location], globalID("InventoryItem", item))
			}
		}
		results := batch.Records{}
		for location, ids := range items {
			req := request{
				"read inventory", `query ReadLevels($ids: [ID!]!, $location: ID!) {
				nodes(ids: $ids) { ... on InventoryItem { inventoryLevel(locationId: $location) { ...level } } } } ` + levelFragment,
				node{"ids": ids, "location": globalID("Location", location)},
			}
			resp, err := v.call(ctx, req)
			if err != nil {
				return nil, err
			}
			if len(list(resp.data, "nodes")) != len(ids) {
				return nil, v.lacks(req, "the items")
			}
			for _, item := range list(resp.data, "nodes") {
				if key, result, ok := v.decode(ctx, at(item, "inventoryLevel")); ok {
					results[key] = result
				}
			}
		}
		return results, nil
	})
}
