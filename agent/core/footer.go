package core

import (
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Some systems put a header or a footer on every comment. Where comments carry no key
// either, a copy is known only by the words inside it.

// keyless reports whether c is a comment of our account that does not say whose copy it is.
func keyless(log connectors.Collection, c *connectors.Entry) bool {
	return log == connectors.Comments && c.Author.Self && c.Correlation == ""
}

// wordsOf is what a comment says, whatever a system makes of its case, space and markup.
func wordsOf(body string) string { return spelling(value.Text(body)).AsText() }

// encloses reports whether c may be a copy of d with more around it.
func encloses(log connectors.Collection, c *connectors.Entry, d *connectors.EntryInput) bool {
	words := wordsOf(d.Body)
	return keyless(log, c) && words != "" && strings.Contains(wordsOf(c.Body), words)
}

// enclosed returns the entry of another site whose words are the most of c, among those that
// a lost store may have copied; nil if c has none of them inside.
func (s *step) enclosed(l *collectionCtx, c *connectors.Entry, untied []*entry) (most *entry) {
	if s.self.Generation == 1 || !keyless(l.rule.Collection(), c) {
		return nil
	}
	around, longest := wordsOf(c.Body), 0
	for _, e := range untied {
		draft := draftOf(l.rule, e)
		if e.site != s.cfg.Site && most == nil && isTruncatedCopy(l.rule.Collection(), c, &draft) {
			most = e
		}
		if words := wordsOf(draft.Body); e.site != s.cfg.Site && len(words) > longest && strings.Contains(around, words) {
			most, longest = e, len(words)
		}
	}
	return most
}

// afterWithdrawal reports whether c was made after e was taken back: as its copy it would be deleted.
func (s *step) afterWithdrawal(v *recordCtx, l *collectionCtx, c *connectors.Entry, e *entry) (bool, error) {
	if !e.deleted {
		return false, nil
	}
	life, err := s.desiredRegister(v.childKey(l.rule.Field(), e.child, crdt.FieldLifecycle))
	return c.At.Add(-v.clockAhead).UnixMilli()-s.self.AheadMillis > life.Op.Stamp.Millis(), err
}
