package redmine

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// The fields that hold names. The table of fields has their ids, which this file replaces.
const (
	fieldCategory = "category"
	fieldVersion  = "fixed_version"
)

var namedFields = []string{fieldCategory, fieldVersion}

// directory returns the values of one of namedFields.
// https://www.redmine.org/projects/redmine/wiki/Rest_IssueCategories and Rest_Versions
func (p *project) directory(field string) *lookup.Directory {
	source := lookup.Source{Noun: "category", Owner: "project " + p.identifier, List: p.listCategories, Unique: true}
	resource, member := "issue_categories.json", "issue_category"
	if field == fieldVersion {
		source.Noun, source.List, resource, member = "version", p.listVersions, "versions.json", "version"
	}
	source.Create = func(ctx context.Context, name string) (string, error) {
		var created map[string]schema.Option
		_, err := p.JSON(ctx, httpx.Post("create "+source.Noun, httpx.Path("projects", p.identifier, resource),
			map[string]any{member: map[string]string{"name": name}}), &created)
		if created[member].ID <= 0 {
			return "", err
		}
		return strconv.Itoa(created[member].ID), err
	}
	return p.directories.Directory(p.env, field+"/"+p.identifier, source)
}

// listCategories reads the project, because the list of categories takes the permission to manage them.
func (p *project) listCategories(ctx context.Context) (items []lookup.Item, err error) {
	var out struct {
		Project struct {
			Categories schema.Index `json:"issue_categories"`
		}
	}
	err = p.Get(ctx, "list categories", httpx.Path("projects", p.identifier+".json"), url.Values{"include": {"issue_categories"}}, &out)
	for _, c := range out.Project.Categories {
		items = append(items, lookup.Item{ID: strconv.Itoa(c.ID), Name: c.Name})
	}
	return items, err
}

// listVersions includes the versions that other projects share with this one.
func (p *project) listVersions(ctx context.Context) (items []lookup.Item, err error) {
	var out struct {
		Versions []struct {
			schema.Option
			Status string
		}
	}
	err = p.Get(ctx, "list versions", httpx.Path("projects", p.identifier, "versions.json"), nil, &out)
	for _, v := range out.Versions {
		items = append(items, lookup.Item{ID: strconv.Itoa(v.ID), Name: v.Name, Retired: v.Status != "open"})
	}
	return items, err
}

// describeNames adds the names to the fields of a schema.
func (p *project) describeNames(ctx context.Context, fields []connectors.FieldSchema) error {
	for i := range fields {
		if f := &fields[i]; slices.Contains(namedFields, f.Name) {
			if err := p.directory(f.Name).Describe(ctx, f); err != nil {
				return err
			}
		}
	}
	return nil
}

func (i *issue) named() map[string]schema.Option {
	return map[string]schema.Option{fieldCategory: i.Category, fieldVersion: i.Version}
}

// nameFields replaces the ids in a record without a history by names.
func (i *issue) nameFields(rec *connectors.Record) {
	for field, current := range i.named() {
		lookup.Rename(rec, field, map[string]string{strconv.Itoa(current.ID): current.Name})
	}
}

// nameRecord replaces the ids in a record by names. The issue has the current ones, so only the history may take a call.
func (p *project) nameRecord(ctx context.Context, i *issue, sel connectors.Selection, rec *connectors.Record) error {
	for field, current := range i.named() {
		if !sel.HasField(field) {
			delete(rec.Fields, field)
			continue
		}
		p.directory(field).Remember(strconv.Itoa(current.ID), current.Name)
		if err := p.directory(field).Rename(ctx, rec, field); err != nil {
			return err
		}
	}
	return nil
}

// resolveNames returns the fields of a write with ids in place of names.
func (p *project) resolveNames(ctx context.Context, w connectors.Write) (fields map[string]value.Value, err error) {
	fields = maps.Clone(w.Fields)
	for _, field := range namedFields {
		if v, ok := fields[field]; ok {
			if fields[field], err = p.directory(field).IDs(ctx, field, v, slices.Contains(w.CreateMissing, field)); err != nil {
				return nil, err
			}
		}
	}
	return fields, nil
}
