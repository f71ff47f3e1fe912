package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// maxEntryRelinks limits the entry links that one step changes, to keep the transaction small.
const maxEntryRelinks = 512

// linkedEntry returns the observed entry of a link, or nil. A restored system reuses keys, so the
// time must match too.
func linkedEntry(observed []connectors.Entry, link *shadow.EntryLink) *connectors.Entry {
	for i := range observed {
		if c := &observed[i]; c.Key == link.Key && (link.AtMillis == 0 || link.AtMillis == millis(c.At)) {
			return c
		}
	}
	return nil
}

// entryKeyReused reports whether link belongs to a missing entry whose key c has reused.
func entryKeyReused(link *shadow.EntryLink, c *connectors.Entry) bool {
	return (link.Gone || link.MissingMillis != 0) && link.AtMillis != 0 && link.AtMillis != millis(c.At)
}

// eachEntryLink calls fn for the entry links of a record's collections in key order, with the
// observed entry or nil.
func (t *step) eachEntryLink(rc *recordCtx, fn func(*collectionCtx, *shadow.EntryLink, *connectors.Entry) error) error {
	for _, rule := range rc.sys.Binding.Collections() {
		entryLinks, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, rule.Collection())
		observed := slices.Clone(rc.rec.Children[rule.Collection()]) // cloned: a stored hash may belong to the key's previous file
		if err == nil && rule.Collection() == connectors.Attachments {
			err = t.fillFileSums(rc.system, rc.shadow.Key, observed)
		}
		if err != nil {
			return err
		}
		l := &collectionCtx{rule: rule, observed: observed, entryLinks: entryLinks}
		byKey := make(map[string][]connectors.Entry, len(observed))
		for i := range observed {
			byKey[observed[i].Key] = observed[i : i+1]
		}
		for _, key := range slices.Sorted(maps.Keys(entryLinks)) {
			link := entryLinks[key]
			c := linkedEntry(byKey[key], &link)
			if c == nil && (link.Gone || link.MissingMillis != 0 || slices.Contains(rc.rec.Partial, link.Collection)) {
				continue // already known to be missing, or not read
			}
			if err := fn(l, &link, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// collectionsDiffer reports whether a linked entry is missing, has changed or has reappeared.
func (t *step) collectionsDiffer(rc *recordCtx) (differ bool, err error) {
	err = t.eachEntryLink(rc, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		differ = differ || c == nil || link.Gone || link.ObservedDigest != "" && link.ObservedDigest != digest(entryContent(link.Collection, c))
		return nil
	})
	return differ, err
}

// relinkEntries updates the entry links of a local record that was restored, moved or recreated.
// Missing entries do not count as deleted, and are written again. Copies get the shared content. If
// discard is set, changes of original entries are not sent.
//
// more reports that only one batch was done and another read is queued. The caller must not process
// the record further.
func (t *step) relinkEntries(rc *recordCtx, discard bool) (more bool, err error) {
	changed := 0
	err = t.eachEntryLink(rc, func(l *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		if more = changed == maxEntryRelinks; more {
			return nil
		}
		was := *link
		link.CreatedHere = t.isLocalOriginal(rc, link)
		if c == nil {
			changed++
			return t.relinkByContent(rc, l, *link)
		}
		observed := digest(entryContent(link.Collection, c))
		switch sends, _ := l.rule.Sends(*c); {
		case link.ObservedDigest == observed && !link.Gone:
		case !link.CreatedHere:
			if current, linked, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, link.Child); err != nil {
				return err
			} else if linked && current.Key != link.Key && linkedEntry(l.observed, &current) != nil {
				return nil // the entry has a newer copy
			}
			link.ObservedDigest, link.SharedDigest, link.Gone, link.MissingMillis = observed, "", false, 0
		case discard && sends:
			link.ObservedDigest, link.Gone, link.MissingMillis = observed, false, 0
			if err := t.closeHold(rc.system, link.Child, l.rule.Field()); err != nil {
				return err
			}
		}
		if *link != was {
			changed++
		} else if current, _, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, link.Child); err != nil || current == was {
			return err
		}
		return shadow.PutEntryLink(t.tx, rc.system, rc.shadow.ID, link)
	})
	if err != nil || !more {
		return false, err
	}
	return true, t.enqueueNow(rc.system, keyItem(rc.rec.Key))
}

// moveCollections calls relinkEntries for a record under a new key, and then moves its file hashes
// and holds. more is as for relinkEntries.
func (t *step) moveCollections(rc *recordCtx) (more bool, err error) {
	if more, err := t.relinkEntries(rc, false); err != nil || more {
		return more, err
	}
	if err := errors.Join(t.copyFileSums(rc), t.moveEntryHolds(rc)); err != nil || !t.budgetExhausted() {
		return false, err
	}
	return true, t.enqueueNow(rc.system, keyItem(rc.rec.Key))
}

// relinkByContent moves the link of a missing entry to an unlinked entry with the same content, or
// else deletes it.
func (t *step) relinkByContent(rc *recordCtx, l *collectionCtx, link shadow.EntryLink) error {
	old := link
	if old.AtMillis == 0 {
		old.AtMillis = -1 // any later entry with this key is a different one
	}
	err := errors.Join(
		shadow.UnlinkEntry(t.tx, rc.system, rc.shadow.ID, &old), t.closeHold(rc.system, link.Child, ""), t.closeHold(rc.system, link.Child, l.rule.Field()))
	if link.Collection == connectors.Attachments { // a later file with this key is a different one
		err = errors.Join(err, t.tx.Delete(pack.Key(tableFileSum, rc.system, string(rc.shadow.Key), link.Key)))
	}
	delete(l.entryLinks, link.Key)
	if l.byContent == nil {
		l.byContent = map[string][]*connectors.Entry{}
		for i := range l.observed {
			content := digest(entryContent(link.Collection, &l.observed[i]))
			l.byContent[content] = append(l.byContent[content], &l.observed[i])
		}
	}
	for _, c := range l.byContent[link.ObservedDigest] {
		if _, linked := l.entryLinks[c.Key]; !linked {
			link.Key, link.AtMillis = c.Key, millis(c.At)
			l.entryLinks[c.Key] = link
			return errors.Join(err, shadow.PutEntryLink(t.tx, rc.system, rc.shadow.ID, &link))
		}
	}
	return err
}
