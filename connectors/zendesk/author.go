package zendesk

import (
	"context"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// metaAuthor is the member of the audit metadata that has the id of the user in whose name the agent has commented.
const metaAuthor = "entente_author"

// isOnBehalf reports whether an agent added the comment e in another user's name. Only the clients of team members
// can write metadata.
func (a *audit) isOnBehalf(e *event) bool {
	custom, _ := a.Metadata.Custom.(map[string]any)
	return e.isComment() && e.AuthorID > 0 && custom[metaAuthor] == formatID(e.AuthorID)
}

// findAuthor returns the user that w names as its author, or the zero user.
func (c *connection) findAuthor(ctx context.Context, w connectors.Write) (user, error) {
	address := strings.ToLower(w.Entry.Author)
	if !isEmailAddress(address) {
		return user{}, nil
	}
	return c.authors.Get(ctx, address, func(ctx context.Context) (user, error) {
		var body struct{ Users []user }
		err := c.Get(ctx, "find the author", apiPath+"users/search", url.Values{"query": {`email:"` + address + `"`}}, &body)
		if err != nil && !httpx.IsDenied(err) {
			return user{}, connectors.NotWritten(err)
		}
		author := lists.Find(body.Users, func(u user) bool { return strings.EqualFold(u.Email, address) }) // the search also matches parts
		if author != (user{}) {
			c.users.Put(author.ID, author)
		}
		return author, nil
	})
}

// mayAuthor reports whether Zendesk keeps the visibility of a comment by u. It makes those of a light agent and of
// a stranger internal.
func (u user) mayAuthor(t *ticket, internal bool) bool {
	if u.isAgent() {
		return internal || !u.OnlyPrivateComments
	}
	return u.ID != 0 && u.ID == t.RequesterID && !internal
}
