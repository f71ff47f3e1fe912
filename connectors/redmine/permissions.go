package redmine

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// permissionsMaxAge is shorter than the time between the two reads after which an
// agent treats a missing entry as deleted. A permission that was revoked before the
// first read is therefore noticed by the second.
const permissionsMaxAge = 2 * time.Second

// permissions lists the collections in which the account sees every entry.
type permissions map[connectors.Collection]bool

// loadPermissions reads the account's roles in the project. A role that cannot be
// read grants nothing.
func (p *project) loadPermissions(ctx context.Context) (permissions, error) {
	const op = "read permissions"
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err != nil {
		return nil, err
	}
	var account struct {
		User struct {
			Admin       bool
			Memberships []struct {
				Project schema.Option
				Roles   schema.Index
			}
		}
	}
	if err := p.conn.get(ctx, op, "users/current.json", url.Values{"include": {"memberships"}}, &account); err != nil {
		return nil, err
	}
	if account.User.Admin {
		return permissions{connectors.Comments: true, connectors.Worklogs: true}, nil
	}
	granted := permissions{}
	for _, membership := range account.User.Memberships {
		if membership.Project.ID != m.projectID {
			continue
		}
		for _, role := range membership.Roles {
			var out struct {
				Role struct {
					TimeEntries string `json:"time_entries_visibility"`
					Permissions []string
				}
			}
			if err := p.conn.get(ctx, op, "roles/"+strconv.Itoa(role.ID)+".json", nil, &out); err != nil && !isHidden(err) {
				return nil, err
			}
			has := func(permission string) bool { return slices.Contains(out.Role.Permissions, permission) }
			if has("view_private_notes") {
				granted[connectors.Comments] = true
			}
			if has("view_time_entries") && out.Role.TimeEntries == "all" {
				granted[connectors.Worklogs] = true
			}
		}
	}
	return granted, nil
}

// partialCollections returns Record.Partial for a record that was read from i.
func (p *project) partialCollections(ctx context.Context, i *issue, rec *connectors.Record, sel connectors.Selection) ([]connectors.Collection, error) {
	notes, timeEntries := sel.HasCollection(connectors.Comments), p.readsTimeEntries(i, sel)
	var partial []connectors.Collection
	for name, complete := range map[connectors.Collection]bool{connectors.Comments: notes, connectors.Worklogs: timeEntries} {
		if complete {
			var err error
			if complete, err = p.seesAllEntries(ctx, rec, name); err != nil {
				return nil, err
			}
		}
		if !complete && (name == connectors.Comments || p.conn.options.Activity != "") {
			partial = append(partial, name)
		}
	}
	slices.Sort(partial)
	return partial, nil
}

// collectionID identifies one collection of one issue.
type collectionID struct {
	issue connectors.Key
	name  connectors.Collection
}

// seesAllEntries reports whether the account may see the whole collection.
//
// Permissions cost two calls or more, and an outdated grant does harm only if an
// entry is missing. So they are reloaded only on the first read of an issue, and
// when an entry of an earlier read is gone.
func (p *project) seesAllEntries(ctx context.Context, rec *connectors.Record, name connectors.Collection) (bool, error) {
	keys := map[string]bool{}
	for _, e := range rec.Children[name] {
		keys[e.Key] = true
	}
	maxAge, seen := cacheTTL, p.seenEntries.Peek(collectionID{rec.Key, name})
	if seen == nil {
		maxAge = permissionsMaxAge
	}
	for key := range seen {
		if !keys[key] {
			maxAge, keys[key] = permissionsMaxAge, true
		}
	}
	if !p.permissions.Peek()[name] {
		maxAge = cacheTTL // an outdated denial only delays deletions
	}
	granted, err := p.permissions.GetFresh(ctx, maxAge, p.loadPermissions)
	if granted[name] {
		p.seenEntries.Put(collectionID{rec.Key, name}, keys)
	}
	return granted[name], err
}
