package rt

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	loginNobody = "Nobody" // the owner of an unassigned ticket
	loginSystem = "RT_System"
	// userFields expands a reference to a user into the members of type user.
	userFields = "Name,RealName,EmailAddress"
)

// tokenPattern matches an auth token. The second number is its owner's id.
var tokenPattern = regexp.MustCompile(`^\d+-(\d+)-[0-9a-f]+$`)

type user struct {
	Login string `json:"Name"`
	Name  string `json:"RealName"`
	Email string `json:"EmailAddress"`
	// Organization and Privileged are known only from connection.user. Privileged is 1 for staff, and 0 for others.
	Organization string
	Privileged   json.Number
	// Timezone is known only from connection.account, and is empty if the user has RT's default.
	Timezone string
}

// person uses the login name as Person.ID.
func (u user) person() connectors.Person {
	return connectors.Person{ID: u.Login, Email: strings.ToLower(u.Email), Name: cmp.Or(u.Name, u.Login)}
}

func (u user) actor(m *metadata) connectors.Actor {
	return connectors.Actor{Person: u.person(), Self: u.Login == m.login, Automation: u.Login == loginSystem}
}

// asOwner returns the value of the Owner field.
func (u user) asOwner() value.Value {
	if u.Login == loginNobody {
		return value.Null()
	}
	return schema.Text(u.person().Ref())
}

// account returns the connection's user. REST 2 has no
// call for the current user.
func (c *connection) account(ctx context.Context) (user, error) {
	const op = "read account"
	id := c.env.Auth.Username
	if c.env.Auth.Method != connectors.AuthBasic {
		match := tokenPattern.FindStringSubmatch(c.env.Auth.Secret.Reveal())
		if match == nil {
			return user{}, c.Failure(op, connectors.ClassUnauthenticated, "auth", "the secret is not an RT 5 auth token, which looks like 1-27-0123abcd")
		}
		id = match[1]
	}
	var account user
	if err := c.Get(ctx, op, apiPath("user", id), nil, &account); err != nil {
		return user{}, err
	}
	if account.Login == "" {
		return user{}, c.Missing(op, "Name")
	}
	return account, nil
}

// user returns the user with the given number, or the zero user if it is hidden.
func (c *connection) user(ctx context.Context, id string) (user, error) {
	return c.users.Get(ctx, id, func(ctx context.Context) (user, error) {
		var u user
		err := c.Get(ctx, "read user", apiPath("user", id), nil, &u)
		if httpx.IsHidden(err) {
			return user{}, nil
		}
		return u, err
	})
}

// markCustomers sets Actor.Customer for the unprivileged users among the requester and the authors of entries. Only a
// user's own record has that flag, so each user takes a call unless it is cached.
func (c *connection) markCustomers(ctx context.Context, rec *connectors.Record) error {
	actors := []*connectors.Actor{&rec.Requester}
	for _, entries := range [][]connectors.Entry{rec.Comments(), rec.Attachments()} {
		for i := range entries {
			actors = append(actors, &entries[i].Author)
		}
	}
	for _, a := range actors {
		if a.ID == "" || a.Self || a.Automation || schema.IsID(a.ID) { // RT would take a numeric name for an id
			continue
		}
		u, err := c.user(ctx, a.ID)
		if err != nil {
			return err
		}
		a.Customer = u.Privileged == "0"
	}
	return nil
}

// ownerLogin resolves a Person.Ref, or "" for no owner, to a login name.
func (c *connection) ownerLogin(ctx context.Context, ref string) (string, error) {
	if ref == "" {
		return loginNobody, nil
	}
	return c.logins.Get(ctx, strings.ToLower(ref), func(ctx context.Context) (string, error) {
		const op = "find user"
		// A login name can look like an e-mail address, so both are tried.
		for _, field := range []string{"EmailAddress", "Name"} {
			filter, _ := json.Marshal([]map[string]string{{"field": field, "value": ref}}) // strings always marshal
			users, _, err := listPage[user](ctx, c, op, apiPath("users"), url.Values{"query": {string(filter)}, "fields": {userFields}})
			if err != nil {
				return "", err
			}
			for _, u := range users {
				if u.Login == "" {
					return "", c.Missing(op, "Name")
				}
				if strings.EqualFold(u.Email, ref) || strings.EqualFold(u.Login, ref) {
					return u.Login, nil
				}
			}
		}
		return "", c.Rejected(op, fieldOwner, "no user has this e-mail address or login name")
	})
}
