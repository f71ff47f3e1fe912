package redmine

import (
	"context"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// maxMemberCalls limits the calls that one write makes to resolve an e-mail address.
const maxMemberCalls = 200

// person describes a user or a group. Person.ID is the numeric id, because
// Redmine can hide the login name.
func (p *project) person(ctx context.Context, user schema.Option) (connectors.Person, error) {
	email, err := p.emails.Get(ctx, user.ID, func(ctx context.Context) (string, error) { return p.loadEmail(ctx, user.ID) })
	return connectors.Person{ID: strconv.Itoa(user.ID), Email: email, Name: user.Name}, err
}

func (p *project) actor(ctx context.Context, m *metadata, user schema.Option) (connectors.Actor, error) {
	person, err := p.person(ctx, user)
	return connectors.Actor{Person: person, Self: user.ID == m.accountID}, err
}

// loadEmail returns "" for a group and for a user or an address that is hidden.
func (p *project) loadEmail(ctx context.Context, id int) (string, error) {
	const op = "read user"
	var out struct{ User *struct{ Mail string } }
	err := p.Get(ctx, op, "users/"+strconv.Itoa(id)+".json", nil, &out)
	switch {
	case httpx.IsHidden(err):
		return "", nil
	case err != nil:
		return "", err
	case out.User == nil:
		return "", p.Missing(op, "user")
	}
	return strings.ToLower(out.User.Mail), nil
}

// userID resolves a Person.Ref.
func (p *project) userID(ctx context.Context, ref string) (int, error) {
	if schema.IsID(ref) {
		return strconv.Atoi(ref)
	}
	email := strings.ToLower(ref)
	return p.members.Get(ctx, email, func(ctx context.Context) (int, error) { return p.findMember(ctx, email) })
}

// findMember checks the project's members one by one, because only administrators
// can search for users.
func (p *project) findMember(ctx context.Context, email string) (int, error) {
	const op = "find project member"
	calls := 0
	for offset := 0; calls < maxMemberCalls; {
		var page struct {
			Memberships []struct{ User *schema.Option }
			Total       int `json:"total_count"`
		}
		calls++
		query := url.Values{"limit": {strconv.Itoa(pageSize)}, "offset": {strconv.Itoa(offset)}}
		if err := p.Get(ctx, op, httpx.Path("projects", p.identifier, "memberships.json"), query, &page); err != nil {
			return 0, err
		}
		if page.Memberships == nil {
			return 0, p.Missing(op, "memberships")
		}
		for _, member := range page.Memberships {
			if member.User == nil || calls >= maxMemberCalls {
				continue
			}
			address, err := p.emails.Get(ctx, member.User.ID, func(ctx context.Context) (string, error) {
				calls++
				return p.loadEmail(ctx, member.User.ID)
			})
			if err != nil {
				return 0, err
			}
			if address == email {
				return member.User.ID, nil
			}
		}
		offset += len(page.Memberships)
		if last := len(page.Memberships) == 0 || page.Total > 0 && offset >= page.Total; last && calls < maxMemberCalls {
			return 0, p.Rejected(op, fieldAssignee, "no member of the project has this e-mail address, or the address is hidden")
		}
	}
	// Not ClassInvalid, which would mean that the person is unknown. The retry skips the cached members.
	return 0, p.Failure(op, connectors.ClassThrottled, fieldAssignee,
		fmt.Sprintf("the e-mail address was not found in %d calls; the next attempt checks the remaining members", maxMemberCalls))
}
