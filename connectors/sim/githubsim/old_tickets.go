package githubsim

import (
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (g *GitHub) CopyTicket(original connectors.Key, title string) {
	number, _ := strconv.Atoi(string(original)) // Create made it
	from := g.repos[Repository].issue(number)
	is := g.addIssue(from.repo, from.author)
	is.title, is.body, is.closed, is.reason, is.labels = title, from.body, from.closed, from.reason, slices.Clone(from.labels)
	if is.closed {
		is.closedAt = is.updated
	}
}
