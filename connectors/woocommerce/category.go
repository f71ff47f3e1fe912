package woocommerce

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const categoriesPath = "products/categories"

// term is a category. The one in a product lacks its Parent.
type term struct {
	ID, Parent int64
	Name, Slug string
}

// categoryTree has the categories by id. It is not modified after it was built.
type categoryTree map[int64]term

func (t term) plainName() string {
	return strings.ReplaceAll(unescape(t.Name), catalog.CategorySeparator, " › ")
}

func (tree categoryTree) path(id int64) string {
	var names []string
	for t, ok := tree[id]; ok && len(names) < len(tree); t, ok = tree[t.Parent] {
		names = append(names, t.plainName())
	}
	slices.Reverse(names)
	return strings.Join(names, catalog.CategorySeparator)
}

// child returns the id of the oldest category with a parent and a name, or 0.
func (tree categoryTree) child(parent int64, name string) (id int64) {
	for _, t := range tree {
		if t.Parent == parent && strings.EqualFold(t.plainName(), name) && (id == 0 || t.ID < id) {
			id = t.ID
		}
	}
	return id
}

func (c *connection) loadCategories(ctx context.Context) (categoryTree, error) {
	tree := categoryTree{}
	_, err := c.each(ctx, source{path: categoriesPath}, url.Values{"_fields": {"id,parent,name,slug"}}, func(r *resource) {
		tree[r.ID] = term{ID: r.ID, Parent: r.Parent, Name: r.Name, Slug: r.Slug}
	})
	return tree, err
}

// categoryPaths returns the sorted paths of a product's categories. It leaves out the one that WooCommerce
// assigns to a product without any.
func (c *connection) categoryPaths(ctx context.Context, terms []term) (paths []string, err error) {
	for _, t := range terms {
		if t.Slug == "uncategorized" || t.Slug == "uncategorised" { // the latter in a British store
			continue
		}
		tree, err := c.categories.Get(ctx, c.loadCategories)
		if err == nil && tree[t.ID].Name != t.Name {
			c.categories.Invalidate()
			tree, err = c.categories.Get(ctx, c.loadCategories)
		}
		if err != nil {
			return nil, err
		}
		if path := tree.path(t.ID); path != "" {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// encodeCategories returns the categories of a request, and creates those that the store lacks.
func (c *connection) encodeCategories(ctx context.Context, paths []string) ([]document, error) {
	encoded := []document{}
	if len(paths) == 0 {
		return encoded, nil
	}
	unlock, err := c.locks.Lock(ctx, "the categories")
	if err != nil {
		return nil, err
	}
	defer unlock()
	for _, path := range paths {
		var id int64
		for name := range strings.SplitSeq(path, catalog.CategorySeparator) {
			if id, err = c.ensureCategory(ctx, id, strings.TrimSpace(name)); err != nil {
				return nil, err
			}
		}
		encoded = append(encoded, document{"id": id})
	}
	return encoded, nil
}

func (c *connection) ensureCategory(ctx context.Context, parent int64, name string) (int64, error) {
	// WooCommerce ignores the id of a deleted category, so the list must be recent.
	tree, err := c.categories.GetFresh(ctx, 10*time.Second, c.loadCategories)
	if id := tree.child(parent, name); err != nil || id != 0 {
		return id, err
	}
	defer c.categories.Invalidate()
	created, err := c.put(ctx, categoriesPath, nil, document{"name": escapeName(name), "parent": parent})
	if httpx.IsInvalid(err) {
		return 0, c.Invalid("categories", fmt.Sprintf("cannot create a category: %v", err))
	}
	if err != nil {
		return 0, err
	}
	return created.ID, nil
}
