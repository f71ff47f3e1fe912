package entries

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// markdownRule is the rule of a system that stores the pact's markup.
type markdownRule struct {
	model.CollectionRule
	collection connectors.Collection
}

func (r markdownRule) Collection() connectors.Collection { return r.collection }

func (markdownRule) Text(body string, _ connectors.TextFormat) string { return body }

func TestCopyOfV02DiffersOnlyInItsByline(t *testing.T) {
	const byline = "Ann Lee (acme, 2026-03-01 14:05 UTC):\n\n"
	input := connectors.EntryInput{Body: "Ann Lee (Jira): Try again."}
	for _, c := range []struct {
		collection connectors.Collection
		copied     string
		want       bool
	}{
		{connectors.Comments, byline + "Try again.", true},
		{connectors.Comments, byline + "Try again!", false},
		{connectors.Comments, byline + "The password is 42. Try again.", false},
		{connectors.Comments, "> " + byline + "Try again.", false},
		{connectors.Comments, "Bob (acme, 2026-03-01 14:05 UTC):\n\nTry again.", false},
		{connectors.Comments, "Ann Lee (Zendesk): Try again.", false},
		{connectors.Worklogs, "Ann Lee (acme): Try again.", true},
		{connectors.Worklogs, "Bob (acme): Try again.", false},
	} {
		if got := isV02CopyOf(markdownRule{collection: c.collection}, &connectors.Entry{Body: c.copied}, &input); got != c.want {
			t.Errorf("%s %q: got %t", c.collection, c.copied, got)
		}
	}
}
