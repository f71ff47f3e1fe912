package core

import (
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Some systems put a header or a footer on every comment. Where comments carry no key
// either, a copy is known only by the words inside it.

// isKeylessOwnComment reports whether c is a comment of our account that does not say whose copy it is.
func isKeylessOwnComment(collection connectors.Collection, c *connectors.Entry) bool {
	return collection == connectors.Comments && c.Author.Self && c.Correlation == ""
}

// normalizedBody is what a comment says, whatever a system makes of its case, space and markup.
func normalizedBody(body string) string { return normalizeText(value.Text(body)).AsText() }

// enclosesEntry reports whether c may be a copy of d with more around it.
func enclosesEntry(collection connectors.Collection, c *connectors.Entry, d *connectors.EntryInput) bool {
	words := normalizedBody(d.Body)
	return isKeylessOwnComment(collection, c) && words != "" && strings.Contains(normalizedBody(c.Body), words)
}

// findEnclosedEntry returns the entry of another site whose words are the most of c, among those that
// a lost store may have copied; nil if c has none of them inside.
func (s *step) findEnclosedEntry(l *collectionCtx, c *connectors.Entry, unlinked []*entry) (best *entry) {
	if s.self.Generation == 1 || !isKeylessOwnComment(l.rule.Collection(), c) {
		return nil
	}
	body, longest := normalizedBody(c.Body), 0
	for _, e := range unlinked {
		input := entryInputOf(l.rule, e)
		if e.site != s.cfg.Site && best == nil && isTruncatedCopy(l.rule.Collection(), c, &input) {
			best = e
		}
		if words := normalizedBody(input.Body); e.site != s.cfg.Site && len(words) > longest && strings.Contains(body, words) {
			best, longest = e, len(words)
		}
	}
	return best
}

// addedAfterDeletion reports whether c was made after e was taken back: as its copy it would be deleted.
func (s *step) addedAfterDeletion(v *recordCtx, l *collectionCtx, c *connectors.Entry, e *entry) (bool, error) {
	if !e.deleted {
		return false, nil
	}
	life, err := s.desiredRegister(v.childKey(l.rule.Field(), e.child, crdt.FieldLifecycle))
	return c.At.Add(-v.clockAhead).UnixMilli()-s.self.AheadMillis > life.Op.Stamp.Millis(), err
}
