package redmine

import (
	"context"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/mention"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// mentionPattern matches "@login". A login may be an e-mail address.
var mentionPattern = regexp.MustCompile(`(?:^|[^\w@/])@(\w(?:[\w.@-]*\w)?)`)

// nameMentions adds the names of the project's members that the texts of rec mention.
func (p *project) nameMentions(ctx context.Context, rec *connectors.Record) error {
	return mention.Resolve(ctx, rec, mentionPattern, func(ctx context.Context, login string) (string, error) {
		names, err := p.logins.Get(ctx, p.loadLogins)
		return names[strings.ToLower(login)], err
	})
}

// searchNames implements mention.Search with the project's members. The ID of each is the login.
func (p *project) searchNames(ctx context.Context, _ string) (people []connectors.Person, err error) {
	names, err := p.logins.Get(ctx, p.loadLogins)
	for login, name := range names {
		if login != "" {
			people = append(people, connectors.Person{ID: login, Name: name})
		}
	}
	return people, err
}

// loadLogins returns the names of the first page of members by their logins. It reads them one by one,
// because only administrators can search for users.
func (p *project) loadLogins(ctx context.Context) (map[string]string, error) {
	const op = "read the logins of the project's members"
	var page struct {
		Memberships []struct{ User *schema.Option }
	}
	err := p.Get(ctx, op, httpx.Path("projects", p.identifier, "memberships.json"), url.Values{"limit": {strconv.Itoa(pageSize)}}, &page)
	if err != nil && !httpx.IsHidden(err) {
		return nil, err
	}
	names := map[string]string{}
	for _, member := range page.Memberships {
		if member.User == nil { // a group
			continue
		}
		var out struct{ User struct{ Login string } }
		if err := p.Get(ctx, op, "users/"+strconv.Itoa(member.User.ID)+".json", nil, &out); err != nil && !httpx.IsHidden(err) {
			return nil, err
		}
		names[strings.ToLower(out.User.Login)] = member.User.Name
	}
	return names, nil
}
