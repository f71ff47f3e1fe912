package zendesk

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/crdt/value"
)

// The table of fields has the ids of groups and organizations. This file replaces them by names.

const (
	fieldOrganization = "organization"
	// maxListedOrganizations limits the calls that a schema takes to ten.
	maxListedOrganizations = 1000
)

func (m *metadata) groupItems() (items []lookup.Item) {
	for _, g := range m.groups {
		items = append(items, lookup.Item{ID: formatID(g.ID), Name: g.Name, Retired: g.Deleted})
	}
	return items
}

// groupDirectory serves the groups that the cached metadata lacks. It loads all metadata again, so that a new group's
// name and privacy are known at once.
func (c *connection) groupDirectory() *lookup.Directory {
	return c.directories.Directory(c.env, "groups", lookup.Source{
		Noun: fieldGroup, Owner: "Zendesk",
		List: func(ctx context.Context) ([]lookup.Item, error) {
			m, err := c.meta.GetFresh(ctx, 0, c.loadMetadata)
			if err != nil {
				return nil, err
			}
			return m.groupItems(), nil
		},
		Create: func(ctx context.Context, name string) (string, error) {
			var created struct{ Group group }
			r := httpx.Post("create group", apiPath+"groups", map[string]any{"group": map[string]string{"name": name}})
			_, err := c.JSON(ctx, r, &created)
			return formatID(created.Group.ID), err
		},
	})
}

// organizationDirectory creates none, because a ticket can only have an organization of its requester.
// https://developer.zendesk.com/api-reference/ticketing/organizations/organizations/
func (c *connection) organizationDirectory() *lookup.Directory {
	const op = "list organizations"
	itemsOf := func(p listPage) (items []lookup.Item) {
		for _, org := range p.Organizations {
			items = append(items, lookup.Item{ID: formatID(org.ID), Name: org.Name})
		}
		return items
	}
	get := func(ctx context.Context, path string, query url.Values) ([]lookup.Item, error) {
		var page listPage
		err := c.Get(ctx, op, apiPath+path, query, &page)
		return itemsOf(page), err
	}
	return c.directories.Directory(c.env, "organizations", lookup.Source{
		Noun: fieldOrganization, Owner: "Zendesk",
		List: func(ctx context.Context) (items []lookup.Item, err error) {
			err = c.eachPage(ctx, op, "organizations", nil, func(p listPage) error {
				if items = append(items, itemsOf(p)...); len(items) > maxListedOrganizations {
					return lookup.ErrTooMany
				}
				return nil
			})
			return items, err
		},
		Find: func(ctx context.Context, name string) ([]lookup.Item, error) {
			return get(ctx, "organizations/search", url.Values{"name": {name}})
		},
		Get: func(ctx context.Context, ids []string) (items []lookup.Item, err error) {
			for chunk := range slices.Chunk(ids, 100) {
				more, err := get(ctx, "organizations/show_many", url.Values{"ids": {strings.Join(chunk, ",")}})
				if err != nil {
					return nil, err
				}
				items = append(items, more...)
			}
			return items, nil
		},
	})
}

// describeNames adds the names to the fields of a schema.
func (c *connection) describeNames(ctx context.Context, m *metadata, fields []connectors.FieldSchema) error {
	for i := range fields {
		switch f := &fields[i]; f.Name {
		case fieldGroup:
			lookup.Describe(f, fieldGroup, m.groupItems())
			f.Lookup.Creatable = true
		case fieldOrganization:
			if err := c.organizationDirectory().Describe(ctx, f); err != nil {
				return err
			}
			f.Lookup.Aliases = []string{"organization_id"}
		}
	}
	return nil
}

// metadataFor returns metadata that describes a ticket as far as possible.
func (c *connection) metadataFor(ctx context.Context, t *ticket) (*metadata, error) {
	m, err := c.metadataWith(ctx, func(m *metadata) bool { return m.describes(t) })
	if err != nil {
		return nil, err
	}
	if m.group(t.GroupID).ID == t.GroupID {
		return m, nil
	}
	if _, err := c.groupDirectory().Names(ctx, []string{formatID(t.GroupID)}); err != nil {
		return nil, err
	}
	return c.metadata(ctx)
}

// nameRecord replaces the ids of the group and the organization in a record by their names.
func (c *connection) nameRecord(ctx context.Context, m *metadata, rec *connectors.Record) error {
	lookup.Rename(rec, fieldGroup, m.groupNames)
	return c.organizationDirectory().Rename(ctx, rec, fieldOrganization)
}

// resolveNames returns the fields of a write with the ids of its group and its organization.
func (c *connection) resolveNames(ctx context.Context, m *metadata, scope filter, w connectors.Write) (fields map[string]value.Value, err error) {
	fields = maps.Clone(w.Fields)
	if v, ok := fields[fieldGroup]; ok {
		if id, err := (lookup.Source{}).Choose(m.groupItems(), v.AsText()); err == nil {
			fields[fieldGroup] = value.Text(id)
		} else if fields[fieldGroup], err = c.groupDirectory().IDs(ctx, fieldGroup, v, scope.group == 0 && slices.Contains(w.CreateMissing, fieldGroup)); err != nil {
			return nil, err
		}
	}
	if v, ok := fields[fieldOrganization]; ok {
		fields[fieldOrganization], err = c.organizationDirectory().IDs(ctx, fieldOrganization, v, false)
	}
	return fields, err
}
