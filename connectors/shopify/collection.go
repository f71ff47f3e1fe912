package shopify

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/catalog"
)

// A category is a collection. Collections have no parents, so one has only the last name of its category as
// its title, and the whole path in a metafield.
const (
	pathKey          = "category"
	collectionFields = `id handle title ruleSet { appliedDisjunctively } path: metafield(namespace: "` + metafieldNamespace + `", key: "` + pathKey + `") { value }`
	// homeCollection is the handle of the collection that Shopify puts the first product of a store into.
	homeCollection = "frontpage"
)

// splitPath returns the parents of a category with their separator, and its own name.
func splitPath(path string) (parents, name string) {
	if i := strings.LastIndex(path, catalog.CategorySeparator); i >= 0 {
		return path[:i+len(catalog.CategorySeparator)], path[i+len(catalog.CategorySeparator):]
	}
	return "", path
}

func pathOf(collection any) string {
	parents, _ := splitPath(text(collection, "path", "value"))
	return parents + text(collection, "title")
}

func categoryPaths(collections []any) (paths []string) {
	for _, c := range collections {
		if text(c, "handle") != homeCollection {
			paths = append(paths, pathOf(c))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// encodeCategories adds the collections that a product joins and leaves to its input. current is nil for a create.
func (p *products) encodeCategories(ctx context.Context, current node, paths []string, input node) error {
	var join, leave []any
	have := list(current, "collections", "nodes")
	for _, c := range have {
		isWanted := slices.ContainsFunc(paths, func(path string) bool { return strings.EqualFold(path, pathOf(c)) })
		if !isWanted && at(c, "ruleSet") == nil && text(c, "handle") != homeCollection {
			leave = append(leave, text(c, "id"))
		}
	}
	for _, path := range paths {
		if slices.ContainsFunc(have, func(c any) bool { return strings.EqualFold(path, pathOf(c)) }) {
			continue
		}
		id, err := p.ensureCollection(ctx, path)
		if err != nil {
			return err
		}
		join = append(join, id)
	}
	if join != nil {
		input["collectionsToJoin"] = join
	}
	if leave != nil {
		input["collectionsToLeave"] = leave
	}
	return nil
}

// ensureCollection returns the id of the collection for a category. It prefers an existing one with the
// category's name to a new one.
func (p *products) ensureCollection(ctx context.Context, path string) (string, error) {
	unlock, err := p.locks.Lock(ctx, "the collections")
	if err != nil {
		return "", err
	}
	defer unlock()
	all, err := p.collections.GetFresh(ctx, 10*time.Second, p.loadCollections)
	if err != nil {
		return "", err
	}
	_, name := splitPath(path)
	metafield := metafieldInput(pathKey, "single_line_text_field", path)
	if i := slices.IndexFunc(all, func(c any) bool { return strings.EqualFold(pathOf(c), path) }); i >= 0 {
		if at(all[i], "ruleSet") != nil {
			return "", p.invalid(fieldCategories, "the collection "+idOf(all[i])+" selects its products by conditions; make the product meet them, or rename the collection")
		}
		return text(all[i], "id"), nil
	}
	defer p.collections.Invalidate()
	if i := slices.IndexFunc(all, func(c any) bool {
		return at(c, "path") == nil && at(c, "ruleSet") == nil && strings.EqualFold(text(c, "title"), name)
	}); i >= 0 {
		metafield["ownerId"] = text(all[i], "id")
		_, err := p.mutate(ctx, mutation{field: fieldCategories, request: request{"update collection", `mutation SetPath($metafield: MetafieldsSetInput!) {
			metafieldsSet(metafields: [$metafield]) { ` + userErrors + ` } }`, node{"metafield": metafield}}})
		return text(all[i], "id"), err
	}
	payload, err := p.mutate(ctx, mutation{field: fieldCategories, request: request{"create collection", `mutation CreateCollection($collection: CollectionInput!) {
		collectionCreate(input: $collection) { collection { id } ` + userErrors + ` } }`, node{"collection": node{"title": name, "metafields": []any{metafield}}}}})
	if err != nil {
		return "", err
	}
	id := text(payload, "collection", "id")
	return id, p.publish(ctx, id)
}

func (c *connection) loadCollections(ctx context.Context) ([]any, error) {
	req := request{op: "list collections", query: `query Collections($after: String) {
		collections(first: 250, after: $after) { nodes { ` + collectionFields + ` } ` + pageInfo + ` } }`}
	resp, err := c.call(ctx, req)
	if err != nil {
		return nil, err
	}
	return c.allNodes(ctx, req, resp.data, "collections")
}
