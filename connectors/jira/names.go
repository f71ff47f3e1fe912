package jira

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
)

// The kinds of a project's items that fields refer to by name.
const (
	nounComponent    = "component"
	nounVersion      = "version"
	nounSprint       = "sprint"
	nounOrganization = "organization"
)

// withNoun returns f as a field that holds the names of a project's items.
func withNoun(f field, noun string) field {
	f.Lookup = &connectors.Lookup{Noun: noun}
	return f
}

// directory returns the project's items of one kind.
func (o *object) directory(noun string) *lookup.Directory {
	source := lookup.Source{Noun: noun, Owner: "project " + o.project}
	switch noun {
	case nounSprint:
		source.List = func(ctx context.Context) ([]lookup.Item, error) { return o.listSprints(ctx, maxListedBoards) }
		source.Find = func(ctx context.Context, _ string) ([]lookup.Item, error) { return o.listSprints(ctx, 0) }
		source.Create = o.createSprint
	case nounOrganization:
		source.List, source.Create = o.listOrganizations, o.addOrganization
	default:
		source.List = func(ctx context.Context) ([]lookup.Item, error) { return o.listProjectItems(ctx, noun) }
		source.Create = func(ctx context.Context, name string) (string, error) { return o.createProjectItem(ctx, noun, name) }
		source.Unique = true
	}
	return o.directories.Directory(o.env, noun+"/"+o.project, source)
}

// describeNames sets the values of the fields that hold names, with one listing for each kind.
func (o *object) describeNames(ctx context.Context, fields []connectors.FieldSchema) error {
	described := map[string]*connectors.FieldSchema{}
	for i := range fields {
		f := &fields[i]
		if f.Lookup == nil {
			continue
		}
		noun := f.Lookup.Noun
		if described[noun] == nil {
			described[noun] = &connectors.FieldSchema{}
			if err := o.directory(noun).Describe(ctx, described[noun]); err != nil {
				return err
			}
		}
		f.Values, f.Lookup = slices.Clone(described[noun].Values), new(*described[noun].Lookup)
		f.ValueIDs = described[noun].ValueIDs
	}
	return nil
}

// createMissing creates the items that a write names in the fields of Write.CreateMissing. Jira itself finds
// components and versions by name, so other writes need no lookup.
func (o *object) createMissing(ctx context.Context, table fieldTable, w connectors.Write) error {
	for _, name := range w.CreateMissing {
		f := table[name]
		if f.Lookup == nil {
			continue
		}
		added := connectors.SetOf(slices.Concat(connectors.Elements(w.Fields[name]), w.Deltas[name].Add, []string{w.Fields[name].AsText()}))
		if _, err := o.directory(f.Lookup.Noun).IDs(ctx, name, added, true); err != nil {
			return err
		}
	}
	return nil
}

// listProjectItems returns the project's components or versions.
func (o *object) listProjectItems(ctx context.Context, noun string) (items []lookup.Item, err error) {
	var all []struct {
		ID, Name string
		Archived bool
	}
	err = o.get(ctx, "list "+noun+"s", "project/"+o.project+"/"+noun+"s", nil, &all)
	for _, it := range all {
		items = append(items, lookup.Item{ID: it.ID, Name: it.Name, Retired: it.Archived})
	}
	return items, err
}

// createProjectItem adds a component or a version, which takes the permission Administer Projects.
func (o *object) createProjectItem(ctx context.Context, noun, name string) (string, error) {
	body := map[string]any{"name": name, "project": o.project}
	if noun == nounVersion && o.cloud { // Cloud has deprecated the key
		var project struct{ ID string }
		if err := o.get(ctx, "read project", "project/"+o.project, nil, &project); err != nil {
			return "", connectors.NotWritten(err)
		}
		if !isID(project.ID) {
			return "", connectors.NotWritten(o.Malformed("read project", "the response has no id"))
		}
		body = map[string]any{"name": name, "projectId": json.Number(project.ID)}
	}
	var created struct{ ID string }
	err := o.send(ctx, httpx.Post("create "+noun, noun, body), &created)
	return created.ID, err
}

func (o *object) listOrganizations(ctx context.Context) (items []lookup.Item, err error) {
	id, err := o.deskID(ctx)
	if err != nil {
		return nil, err
	}
	all, err := listDesk[deskItem](ctx, o.connection, "list organizations", "servicedesk/"+id+"/organization", nil)
	for _, it := range all {
		if isID(it.ID) {
			items = append(items, lookup.Item{ID: it.ID, Name: it.Name})
		}
	}
	return items, err
}

// addOrganization adds an organization to the project, and first to the site if that lacks it too.
func (o *object) addOrganization(ctx context.Context, name string) (string, error) {
	desk, err := o.deskID(ctx)
	if err != nil {
		return "", connectors.NotWritten(err)
	}
	all, err := listDesk[deskItem](ctx, o.connection, "list the site's organizations", "organization", nil)
	if err != nil {
		return "", connectors.NotWritten(err)
	}
	var org deskItem
	switch all = slices.DeleteFunc(all, func(it deskItem) bool { return it.Name != name }); len(all) {
	case 0:
		if err := o.send(ctx, deskRequest(httpx.Post("create organization", "organization", map[string]string{"name": name})), &org); err != nil {
			return "", err
		}
	case 1:
		org = all[0]
	default:
		return "", o.Invalid(fieldOrganizations, "the name is ambiguous: Jira has several organizations with it; add one to project "+o.project)
	}
	if !isID(org.ID) {
		return "", o.Unconfirmed("create organization", "the response has no id")
	}
	r := httpx.Post("add organization to the project", "servicedesk/"+desk+"/organization", map[string]any{"organizationId": json.Number(org.ID)})
	return org.ID, o.send(ctx, deskRequest(r), nil)
}
