package core

import (
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Some systems add a header or a footer to every comment. If their comments have no correlation key
// either, a copy can be recognized only by the text that it contains.

// isKeylessOwnComment reports whether c is a comment by the agent's account without a correlation
// key.
func isKeylessOwnComment(collection connectors.Collection, c *connectors.Entry) bool {
	return collection == connectors.Comments && c.Author.Self && c.Correlation == ""
}

// normalizedBody returns a comment's text without differences in case, white space and markup.
func normalizedBody(body string) string { return normalizeText(value.Text(body)).AsText() }

// enclosesEntry reports whether c may be a copy of d with a header or footer.
func enclosesEntry(collection connectors.Collection, c *connectors.Entry, d *connectors.EntryInput) bool {
	words := normalizedBody(d.Body)
	return isKeylessOwnComment(collection, c) && words != "" && strings.Contains(normalizedBody(c.Body), words)
}

// findEnclosedEntry returns the unlinked entry of another site with the longest text that c
// contains, or nil. It finds the copies that were written before a store was lost.
func (t *step) findEnclosedEntry(l *collectionCtx, c *connectors.Entry, unlinked []*entry) (best *entry) {
	if t.self.Generation == 1 || !isKeylessOwnComment(l.rule.Collection(), c) {
		return nil
	}
	body, longest := normalizedBody(c.Body), 0
	for _, e := range unlinked {
		input := entryInputOf(l.rule, e)
		if e.site != t.cfg.Site && best == nil && isTruncatedCopy(l.rule.Collection(), c, &input) {
			best = e
		}
		if words := normalizedBody(input.Body); e.site != t.cfg.Site && len(words) > longest && strings.Contains(body, words) {
			best, longest = e, len(words)
		}
	}
	return best
}

// addedAfterDeletion reports whether c was added after e was deleted. If c were linked as a copy of
// e, it would be deleted too.
func (t *step) addedAfterDeletion(rc *recordCtx, l *collectionCtx, c *connectors.Entry, e *entry) (bool, error) {
	if !e.deleted {
		return false, nil
	}
	life, err := t.desiredRegister(rc.childKey(l.rule.Field(), e.child, crdt.FieldLifecycle))
	return c.At.Add(-rc.clockAhead).UnixMilli()-t.self.AheadMillis > life.Op.Stamp.Millis(), err
}
