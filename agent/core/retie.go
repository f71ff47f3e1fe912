package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// retiedMax bounds the ties that one step changes: a store's transaction is small.
const retiedMax = 512

// tiedEntry finds the entry that a tie was made for; nil if it is not shown. A restored
// system gives keys out again, so that the time counts, too.
func tiedEntry(shown []connectors.Entry, tie *shadow.EntryLink) *connectors.Entry {
	for i := range shown {
		if c := &shown[i]; c.Key == tie.Key && (tie.AtMillis == 0 || tie.AtMillis == millis(c.At)) {
			return c
		}
	}
	return nil
}

// outlived reports whether a tie is of an entry that is gone, and whose key c has now.
func outlived(tie *shadow.EntryLink, c *connectors.Entry) bool {
	return (tie.Gone || tie.MissingMillis != 0) && tie.AtMillis != 0 && tie.AtMillis != millis(c.At)
}

// eachTie calls fn with every tie of the logs that a record shows, in order, and with the
// entry that it was made for, or nil.
func (s *step) eachTie(v *view, fn func(*logView, *shadow.EntryLink, *connectors.Entry) error) error {
	for _, rule := range v.sys.Binding.Collections() {
		ties, err := shadow.EntryLinks(s.tx, v.system, v.sh.ID, rule.Collection())
		shown := slices.Clone(v.rec.Children[rule.Collection()]) // a sum may be of the file that had the key before
		if err == nil && rule.Collection() == connectors.Attachments {
			err = s.sums(v.system, v.sh.Key, shown)
		}
		if err != nil {
			return err
		}
		l := &logView{rule: rule, shown: shown, ties: ties}
		byKey := make(map[string][]connectors.Entry, len(shown))
		for i := range shown {
			byKey[shown[i].Key] = shown[i : i+1]
		}
		for _, key := range slices.Sorted(maps.Keys(ties)) {
			tie := ties[key]
			c := tiedEntry(byKey[key], &tie)
			if c == nil && (tie.Gone || tie.MissingMillis != 0 || slices.Contains(v.rec.Partial, tie.Collection)) {
				continue // nothing new
			}
			if err := fn(l, &tie, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// logsDiffer reports whether an entry that was known is missing, changed or back.
func (s *step) logsDiffer(v *view) (differ bool, err error) {
	err = s.eachTie(v, func(_ *logView, tie *shadow.EntryLink, c *connectors.Entry) error {
		differ = differ || c == nil || tie.Gone || tie.ObservedDigest != "" && tie.ObservedDigest != digest(contentOf(tie.Collection, c))
		return nil
	})
	return differ, err
}

// retie fits the ties of a record's logs to a local record that was restored, moved or made
// again. What that lacks nobody took back: it is written again. Copies follow the pact.
// With discard, what entries that were written here show now does not travel.
// With more, it did a portion and has the record read again: nothing else may happen to it yet.
func (s *step) retie(v *view, discard bool) (more bool, err error) {
	changed := 0
	err = s.eachTie(v, func(l *logView, tie *shadow.EntryLink, c *connectors.Entry) error {
		if more = changed == retiedMax; more {
			return nil
		}
		was := *tie
		tie.CreatedHere = s.writtenHere(v, tie)
		if c == nil {
			changed++
			return s.rekey(v, l, *tie)
		}
		shown := digest(contentOf(tie.Collection, c))
		switch sends, _ := l.rule.Sends(*c); {
		case tie.ObservedDigest == shown && !tie.Gone:
		case !tie.CreatedHere:
			if now, tied, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, tie.Child); err != nil {
				return err
			} else if tied && now.Key != tie.Key && tiedEntry(l.shown, &now) != nil {
				return nil // it has a newer copy
			}
			tie.ObservedDigest, tie.SharedDigest, tie.Gone, tie.MissingMillis = shown, "", false, 0
		case discard && sends:
			tie.ObservedDigest, tie.Gone, tie.MissingMillis = shown, false, 0
			if err := s.free(v.system, tie.Child, l.rule.Field()); err != nil {
				return err
			}
		}
		if *tie != was {
			changed++
		} else if now, _, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, tie.Child); err != nil || now == was {
			return err
		}
		return shadow.PutEntryLink(s.tx, v.system, v.sh.ID, tie)
	})
	if err != nil || !more {
		return false, err
	}
	return true, s.look(v.system, keyItem(v.rec.Key))
}

// moveLogs is retie for a record under a new key, which sums and holds follow.
func (s *step) moveLogs(v *view) (more bool, err error) {
	if more, err := s.retie(v, false); err != nil || more {
		return more, err
	}
	if err := errors.Join(s.moveSums(v), s.moveHolds(v)); err != nil || !s.full() {
		return false, err
	}
	return true, s.look(v.system, keyItem(v.rec.Key))
}

// rekey moves a tie whose entry is not shown to an untied one of the same content, or ends it.
func (s *step) rekey(v *view, l *logView, tie shadow.EntryLink) error {
	lost := tie
	if lost.AtMillis == 0 {
		lost.AtMillis = -1 // whatever has its key from now on is another entry
	}
	err := errors.Join(
		shadow.UnlinkEntry(s.tx, v.system, v.sh.ID, &lost), s.free(v.system, tie.Child, ""), s.free(v.system, tie.Child, l.rule.Field()))
	if tie.Collection == connectors.Attachments { // the next file under its key is another
		err = errors.Join(err, s.tx.Delete(pack.Key(tableSum, v.system, string(v.sh.Key), tie.Key)))
	}
	delete(l.ties, tie.Key)
	if l.alike == nil {
		l.alike = map[string][]*connectors.Entry{}
		for i := range l.shown {
			content := digest(contentOf(tie.Collection, &l.shown[i]))
			l.alike[content] = append(l.alike[content], &l.shown[i])
		}
	}
	for _, c := range l.alike[tie.ObservedDigest] {
		if _, tied := l.ties[c.Key]; !tied {
			tie.Key, tie.AtMillis = c.Key, millis(c.At)
			l.ties[c.Key] = tie
			return errors.Join(err, shadow.PutEntryLink(s.tx, v.system, v.sh.ID, &tie))
		}
	}
	return err
}
