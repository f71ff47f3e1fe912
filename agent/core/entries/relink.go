package entries

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxEntryRelinks limits the entry links that one step changes, to keep the transaction small.
const maxEntryRelinks = 512

// linkedEntry returns the observed entry of a link, or nil. A restored system reuses keys, so the
// time must match too.
func linkedEntry(observed []connectors.Entry, link *shadow.EntryLink) *connectors.Entry {
	for i := range observed {
		if c := &observed[i]; c.Key == link.Key && (link.AtMillis == 0 || link.AtMillis == model.Millis(c.At)) {
			return c
		}
	}
	return nil
}

// entryKeyReused reports whether link belongs to a missing entry whose key c has reused.
func entryKeyReused(link *shadow.EntryLink, c *connectors.Entry) bool {
	return (link.Gone || link.MissingMillis != 0) && link.AtMillis != 0 && link.AtMillis != model.Millis(c.At)
}

// eachEntryLink calls fn for the entry links of a record's collections in key order, with the
// observed entry or nil.
func eachEntryLink(t *txn.Txn, rc *record.Context, fn func(*collectionCtx, *shadow.EntryLink, *connectors.Entry) error) error {
	for _, rule := range rc.Sys.Binding.Collections() {
		entryLinks, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, rule.Collection())
		observed := slices.Clone(rc.Rec.Children[rule.Collection()]) // cloned: a stored hash may belong to the key's previous file
		if err == nil && rule.Collection() == connectors.Attachments {
			err = fillFileSums(t, rc.System, rc.Shadow.Key, observed)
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
			if c == nil && (IsFullText(key) || link.Gone || link.MissingMillis != 0 || slices.Contains(rc.Rec.Partial, link.Collection)) {
				continue // never in a read, already known to be missing, or not read
			}
			if err := fn(l, &link, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// CollectionsDiffer reports whether a linked entry is missing, has changed or has reappeared.
func CollectionsDiffer(t *txn.Txn, rc *record.Context) (differ bool, err error) {
	err = eachEntryLink(t, rc, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		differ = differ || c == nil || link.Gone || link.ObservedDigest != "" && link.ObservedDigest != model.Digest(entryContent(link.Collection, c))
		return nil
	})
	return differ, err
}

// RelinkEntries updates the entry links of a local record that was restored, moved or recreated.
// Missing entries do not count as deleted, and are written again. Copies get the shared content. If
// discard is set, changes of original entries are not sent.
//
// more reports that only one batch was done and another read is queued. The caller must not process
// the record further.
func RelinkEntries(t *txn.Txn, rc *record.Context, discard bool) (more bool, err error) {
	changed := 0
	err = eachEntryLink(t, rc, func(l *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		if more = changed == maxEntryRelinks; more {
			return nil
		}
		was := *link
		link.CreatedHere = isLocalOriginal(t, rc, link)
		if c == nil {
			changed++
			return relinkByContent(t, rc, l, *link)
		}
		observed := model.Digest(entryContent(link.Collection, c))
		switch sends, _ := l.rule.Sends(*c); {
		case link.ObservedDigest == observed && !link.Gone:
		case !link.CreatedHere:
			if current, linked, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, link.Child); err != nil {
				return err
			} else if linked && current.Key != link.Key && linkedEntry(l.observed, &current) != nil {
				return nil // the entry has a newer copy
			}
			link.ObservedDigest, link.SharedDigest, link.Gone, link.MissingMillis = observed, "", false, 0
		case discard && sends:
			link.ObservedDigest, link.Gone, link.MissingMillis = observed, false, 0
			if err := waits.CloseHold(t, rc.System, link.Child, l.rule.Field()); err != nil {
				return err
			}
		}
		if *link != was {
			changed++
		} else if current, _, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, link.Child); err != nil || current == was {
			return err
		}
		return shadow.PutEntryLink(t.Tx, rc.System, rc.Shadow.ID, link)
	})
	if err != nil || !more {
		return false, err
	}
	return true, waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
}

// MoveCollections calls RelinkEntries for a record under a new key, and then moves its file hashes
// and holds. more is as for RelinkEntries.
func MoveCollections(t *txn.Txn, rc *record.Context) (more bool, err error) {
	if more, err := RelinkEntries(t, rc, false); err != nil || more {
		return more, err
	}
	if err := copyFileSums(t, rc); err != nil {
		return false, err
	}
	if err := moveEntryHolds(t, rc); err != nil || !t.BudgetExhausted() {
		return false, err
	}
	return true, waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
}

// relinkByContent moves the link of a missing entry to an unlinked entry with the same content, or
// else deletes it.
func relinkByContent(t *txn.Txn, rc *record.Context, l *collectionCtx, link shadow.EntryLink) error {
	old := link
	if old.AtMillis == 0 {
		old.AtMillis = -1 // any later entry with this key is a different one
	}
	if err := shadow.UnlinkEntry(t.Tx, rc.System, rc.Shadow.ID, &old); err != nil {
		return err
	}
	for _, f := range []crdt.Field{"", l.rule.Field()} {
		if err := waits.CloseHold(t, rc.System, link.Child, f); err != nil {
			return err
		}
	}
	if link.Collection == connectors.Attachments { // a later file with this key is a different one
		if err := table.FileSums.At(rc.System, string(rc.Shadow.Key), link.Key).Delete(t.Tx); err != nil {
			return err
		}
	}
	delete(l.entryLinks, link.Key)
	if l.byContent == nil {
		l.byContent = map[string][]*connectors.Entry{}
		for i := range l.observed {
			content := model.Digest(entryContent(link.Collection, &l.observed[i]))
			l.byContent[content] = append(l.byContent[content], &l.observed[i])
		}
	}
	for _, c := range l.byContent[link.ObservedDigest] {
		if _, linked := l.entryLinks[c.Key]; !linked {
			link.Key, link.AtMillis = c.Key, model.Millis(c.At)
			l.entryLinks[c.Key] = link
			return shadow.PutEntryLink(t.Tx, rc.System, rc.Shadow.ID, &link)
		}
	}
	return nil
}

// UnlinkMissingCopies unlinks the copies of entries that the system no longer has. The agent may
// have deleted them itself, so they are written again if their originals exist.
func UnlinkMissingCopies(t *txn.Txn, rc *record.Context) error {
	for _, rule := range rc.Sys.Binding.Collections() {
		collection := rule.Collection()
		if !rc.Sys.Capabilities.Collections[collection].Complete || slices.Contains(rc.Rec.Partial, collection) {
			continue
		}
		entryLinks, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, collection)
		if err != nil {
			return err
		}
		for _, observed := range rc.Rec.Children[collection] {
			delete(entryLinks, observed.Key)
		}
		for _, key := range slices.Sorted(maps.Keys(entryLinks)) {
			link := entryLinks[key]
			if t.BudgetExhausted() || link.Gone || link.ObservedDigest == "" || isLocalOriginal(t, rc, &link) {
				continue
			}
			t.SpendRow()
			if err := shadow.UnlinkEntry(t.Tx, rc.System, rc.Shadow.ID, &link); err != nil {
				return err
			}
		}
	}
	return nil
}
