package zendesk

import (
	"context"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
)

const maxUsersPerCall = 100

// account returns the user whose credentials the connection has.
func (c *connection) account(ctx context.Context) (user, error) { return c.self.Get(ctx, c.loadSelf) }

func (c *connection) loadSelf(ctx context.Context) (user, error) {
	const op = "read the account"
	var body struct{ User *user }
	if err := c.Get(ctx, op, apiPath+"users/me", nil, &body); err != nil {
		return user{}, err
	}
	switch {
	case body.User == nil:
		return user{}, c.Lacks(op, "user")
	case body.User.ID == 0: // this endpoint also answers anonymous callers with 200
		return user{}, c.Failure(op, connectors.ClassUnauthenticated, "", "Zendesk did not accept the credentials")
	}
	c.users.Put(body.User.ID, *body.User)
	return *body.User, nil
}

// usersByID returns the users with the given ids. It reads those that no sideload has
// supplied. Of a user that Zendesk does not return, only the id is known.
func (c *connection) usersByID(ctx context.Context, ids []int64) (map[int64]user, error) {
	const op = "read users"
	found := map[int64]user{}
	var missing []string
	for _, id := range ids {
		if _, seen := found[id]; seen || id <= 0 {
			continue
		}
		if found[id] = c.users.Peek(id); found[id].ID == 0 {
			found[id], missing = user{ID: id}, append(missing, formatID(id))
		}
	}
	for chunk := range slices.Chunk(missing, maxUsersPerCall) {
		var body struct{ Users []user }
		if err := c.Get(ctx, op, apiPath+"users/show_many", url.Values{"ids": {strings.Join(chunk, ",")}}, &body); err != nil {
			return nil, err
		}
		if body.Users == nil {
			return nil, c.Lacks(op, "users")
		}
		for _, u := range body.Users {
			found[u.ID] = u
		}
		for _, id := range chunk {
			c.users.Put(parseID(id), found[parseID(id)])
		}
	}
	return found, nil
}

// emailAddress excludes the characters that have a meaning within a quoted search term.
var emailAddress = regexp.MustCompile(`^[\pL\pN._%+'=-]+@[\pL\pN.-]+$`)

func isEmailAddress(s string) bool {
	user, domain, _ := strings.Cut(s, "@")
	return emailAddress.MatchString(s) && utf8.RuneCountInString(user) <= 64 && utf8.RuneCountInString(domain) <= 255
}

// agentID returns the id of the agent that a person field names.
func (c *connection) agentID(ctx context.Context, ref string) (int64, error) {
	const op = "find the assignee"
	if id := parseID(ref); id != 0 {
		return id, nil
	}
	if !isEmailAddress(ref) {
		return 0, c.Rejected(op, fieldAssignee, "want an e-mail address or a user id")
	}
	return c.agents.Get(ctx, strings.ToLower(ref), func(ctx context.Context) (int64, error) {
		var body struct{ Users []user }
		if err := c.Get(ctx, op, apiPath+"users/search", url.Values{"query": {`email:"` + ref + `"`}}, &body); err != nil {
			return 0, err
		}
		if body.Users == nil {
			return 0, c.Lacks(op, "users")
		}
		for _, u := range body.Users { // the search also matches parts of addresses
			if u.isAgent() && strings.EqualFold(u.Email, ref) {
				c.users.Put(u.ID, u)
				return u.ID, nil
			}
		}
		return 0, c.Rejected(op, fieldAssignee, "no team member has this primary e-mail address")
	})
}
