package github

import (
	"context"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/mention"
)

// mentionPattern matches "@login". A team, "@org/team", has its name in the text.
var mentionPattern = regexp.MustCompile("(?:^|[^\\w`/@])@([A-Za-z0-9][\\w-]{0,38})")

// nameMentions adds the names of the users that the texts of rec mention. A user without a public name
// keeps the login. https://docs.github.com/rest/users/users#get-a-user
func (c *connection) nameMentions(ctx context.Context, rec *connectors.Record) error {
	return mention.Resolve(ctx, rec, mentionPattern, func(ctx context.Context, login string) (string, error) {
		return c.names.Get(ctx, strings.ToLower(login), func(ctx context.Context) (string, error) {
			var profile struct{ Name, Type string }
			err := c.Get(ctx, "read a mentioned user", httpx.Path("users", login), nil, &profile)
			if httpx.IsHidden(err) || err == nil && profile.Type != "User" {
				return "", nil
			}
			return profile.Name, err
		})
	})
}
