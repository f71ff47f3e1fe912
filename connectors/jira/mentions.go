package jira

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/mention"
)

var (
	// wikiMention matches [~jdoe] and [~accountid:ID].
	wikiMention = regexp.MustCompile(`\[~([^\[\]\\\x00-\x1f]+)\]`)
	// namelessMention matches an ADF mention without a text, as API clients write it. decodeADF sorts the members.
	namelessMention = regexp.MustCompile(`"id":"([^"]+)"(?:,"localId":"[^"]*")?(?:,"text":"")?(?:,"userType":"\w*")?\},"type":"mention"`)
)

// nameMentions adds the names of the users that the texts of rec mention only by a login or an ID.
func (c *connection) nameMentions(ctx context.Context, rec *connectors.Record) error {
	pattern := wikiMention
	if c.format == connectors.FormatADF {
		pattern = namelessMention
	}
	return mention.Resolve(ctx, rec, pattern, func(ctx context.Context, id string) (string, error) {
		if key, isAccount := strings.CutPrefix(id, "accountid:"); c.cloud || isAccount || strings.HasPrefix(key, "JIRAUSER") {
			p, err := c.personByKey(ctx, key)
			return cmp.Or(p.Name, mention.Unknown), err
		}
		p, err := c.personBy(ctx, "~"+id, "username", id)
		return p.Name, err
	})
}
