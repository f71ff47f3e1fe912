package redmine

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/anonymous"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// permissionsMaxAge is shorter than the time between the two reads after which an
// agent treats a missing entry as deleted. A permission that was revoked before the
// first read is therefore noticed by the second.
const permissionsMaxAge = 2 * time.Second

// permissions lists the collections in which the account sees every entry.
type permissions map[connectors.Collection]bool

// role is a role of a user in the project.
type role struct {
	TimeEntries string `json:"time_entries_visibility"`
	// Permissions is nil if the role cannot be read.
	Permissions []string
}

func (r role) has(permission string) bool { return slices.Contains(r.Permissions, permission) }

// anyRoleHas reports whether one of the roles has one of the permissions.
func anyRoleHas(roles []role, anyOf ...string) bool {
	return slices.ContainsFunc(roles, func(r role) bool { return slices.ContainsFunc(anyOf, r.has) })
}

// currentUser stands for the account where a user's id is expected.
const currentUser = "current"

// loadRoles reads a user's roles in the project, unless that is an administrator. Only an administrator can tell
// that another user is one.
func (p *project) loadRoles(ctx context.Context, user string) (roles []role, admin bool, err error) {
	const op = "read permissions"
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err != nil {
		return nil, false, err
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
	if err := p.Get(ctx, op, "users/"+user+".json", url.Values{"include": {"memberships"}}, &account); err != nil {
		return nil, false, err
	}
	if account.User.Admin {
		return nil, true, nil
	}
	for _, membership := range account.User.Memberships {
		if membership.Project.ID != m.projectID {
			continue
		}
		for _, r := range membership.Roles {
			var out struct{ Role role }
			if err := p.Get(ctx, op, "roles/"+strconv.Itoa(r.ID)+".json", nil, &out); err != nil && !httpx.IsHidden(err) {
				return nil, false, err
			}
			roles = append(roles, out.Role)
		}
	}
	return roles, false, nil
}

// loadPermissions returns what the account's roles let it see. A role that cannot be read grants nothing.
func (p *project) loadPermissions(ctx context.Context) (permissions, error) {
	roles, admin, err := p.loadRoles(ctx, currentUser)
	if err != nil {
		return nil, err
	}
	return permissions{
		connectors.Comments: admin || anyRoleHas(roles, "view_private_notes"),
		connectors.Worklogs: admin || slices.ContainsFunc(roles, func(r role) bool { return r.has("view_time_entries") && r.TimeEntries == "all" }),
	}, nil
}

// CheckWrites implements connectors.WriteChecker.
func (p *project) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	roles, admin, err := p.loadRoles(ctx, currentUser)
	switch {
	case err != nil:
		return "", err
	case admin:
		return "", nil
	case len(roles) == 0:
		return "", p.Denied("check permissions", "the account is not a member of the project")
	}
	notes, times := needs.Adds(connectors.Comments), needs.Adds(connectors.Worklogs)
	var missing []string
	require := func(needed bool, name string, anyOf ...string) {
		if needed && !anyRoleHas(roles, anyOf...) {
			missing = append(missing, name)
		}
	}
	require(needs.Creates, "Add issues", "add_issues")
	require(len(needs.Fields) > 0 || needs.Adds(connectors.Attachments), "Edit issues", "edit_issues")
	require(needs.Sets(fieldParent), "Manage subtasks", "manage_subtasks")
	require(needs.CreatesValues("category"), "Manage issue categories", "manage_categories")
	require(needs.CreatesValues("fixed_version"), "Manage versions", "manage_versions")
	require(notes, "Add notes", "add_issue_notes")
	require(notes, "Edit own notes", "edit_own_issue_notes", "edit_issue_notes")
	require(times, "Log spent time", "log_time")
	require(times, "Edit own time logs", "edit_own_time_entries", "edit_time_entries")
	switch list := strings.Join(missing, ", "); {
	case list == "":
		return "", nil
	case slices.ContainsFunc(roles, func(r role) bool { return r.Permissions == nil }):
		return list + ", because a role of the account cannot be read", nil
	default:
		return "", p.Denied("check permissions", "the account's roles lack these permissions: "+list)
	}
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
		if !complete && (name == connectors.Comments || p.options.Activity != "") {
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

// checkPrivateNotes returns an error unless the account may add a private note. Redmine would otherwise add it as a
// public one, without an error. The roles are not cached, because that cannot be undone.
func (p *project) checkPrivateNotes(ctx context.Context, op string) error {
	roles, admin, err := p.loadRoles(ctx, currentUser)
	if err != nil {
		return err
	}
	if !admin && !anyRoleHas(roles, "set_notes_private") {
		return p.Denied(op, `the role lacks "Set notes as private", so Redmine would make the note public`)
	}
	return nil
}

// writesPrivateNotes reports whether a user is known to have the permission for private notes. Those of other users
// came by e-mail: Redmine makes the answer to a private note private, whoever sends it, and its header is easy to guess.
func (p *project) writesPrivateNotes(ctx context.Context, user int) (bool, error) {
	return p.staff.Get(ctx, user, func(ctx context.Context) (bool, error) {
		roles, admin, err := p.loadRoles(ctx, strconv.Itoa(user))
		if httpx.IsHidden(err) {
			return false, nil
		}
		return admin || anyRoleHas(roles, "set_notes_private"), err
	})
}

// isPublic reports whether the issues can be read without signing in. The project's setting is not enough: the server
// may require authentication, or the role Anonymous may lack "View issues".
func (p *project) isPublic(ctx context.Context, m *metadata) (bool, error) {
	if !m.isPublic {
		return false, nil
	}
	return anonymous.CanRead(ctx, p.env, httpx.Request{Path: "issues.json", Query: p.issueQuery("id:desc", 1)}, "issues")
}
