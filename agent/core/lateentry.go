package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// findLateAdd returns the unconfirmed write that added c, or nil. Equal content is preferred to
// a match by correlation key or by enclosed text.
func (rc *recordCtx) findLateAdd(collection connectors.Collection, c *connectors.Entry) (match *intent) {
	for _, late := range rc.unconfirmed {
		other := c.Correlation != "" && c.Correlation != late.Child.String()
		if late.Kind != connectors.WriteAddEntry || late.Collection != collection || other || !rc.mayBeAddedBy(late, c) {
			continue
		}
		if rc.entryMatches(collection, c, &late.Entry) {
			return late
		}
		if match == nil {
			match = late
		}
	}
	return match
}

// addedEarlier reports whether c has the content of an unconfirmed write and not that of the
// open write in.
func (rc *recordCtx) addedEarlier(in *intent, c *connectors.Entry) bool {
	late := rc.findLateAdd(in.Collection, c)
	return late != nil && rc.entryMatches(in.Collection, c, &late.Entry) && !rc.entryMatches(in.Collection, c, &in.Entry)
}

// captureLateEntry handles an unlinked entry that an unconfirmed write added, and reports whether c
// is one. It becomes the copy of its child record, or a duplicate if there is a copy already. in is
// the open write of the record, or nil.
func (t *step) captureLateEntry(rc *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry) (bool, error) {
	late := rc.findLateAdd(l.rule.Collection(), c)
	if late == nil {
		return false, nil
	}
	if in != nil && in.Child == late.Child {
		return true, nil // decided once that write is confirmed
	}
	if err := t.dropUnconfirmed(rc, late); err != nil {
		return false, err
	}
	link, linked, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, late.Child)
	if err != nil {
		return false, err
	}
	if !linked || link.Key == "" {
		return true, t.linkEntry(rc, l, c, late.Child, late.ContentDigest)
	}
	return true, t.markDuplicateEntry(rc, l, c)
}

// markDuplicateEntry links c to a child record that no pact has, so that it is never exported.
func (t *step) markDuplicateEntry(rc *recordCtx, l *collectionCtx, c *connectors.Entry) error {
	link := shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: t.childIDOf(rc, l, c), Duplicate: true,
		ObservedDigest: digest(entryContent(l.rule.Collection(), c)), AtMillis: millis(c.At),
	}
	rc.duplicates = append(rc.duplicates, link)
	t.reportLateWrite(rc, rc.shadow.ID, l.rule.Field(), "a late write added the duplicate entry "+c.Key)
	return t.putEntryLink(rc, &link)
}

// holdPossibleCopy keeps a new entry of the agent's account from being exported if a write of the
// agent may have added it: the collection has an ambiguous write whose content the system may have
// rewritten, or the entry repeats the copy of an entry from another site. It reports whether c is
// held.
func (t *step) holdPossibleCopy(rc *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry) (held bool, err error) {
	if !c.Author.Self {
		return false, nil
	}
	collection, child := l.rule.Collection(), t.childIDOf(rc, l, c)
	known, err := t.loadEntries(rc, l.rule)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(known, func(e entry) bool { return e.child == child }) {
		return false, nil // exported already
	}
	mayHaveAdded := func(w *intent) bool {
		return w != nil && w.Kind == connectors.WriteAddEntry && w.Collection == collection && w.ambiguous() && isAfterMark(l.observed, w.Mark, c.Key)
	}
	repeats := func(e entry) bool {
		input := entryInputOf(l.rule, &e)
		return c.Correlation == e.child.String() || e.site != t.cfg.Site && !e.deleted && rc.entryMatches(collection, c, &input)
	}
	return t.holdUnrecognized(Hold{
		System: rc.system, Record: child, Field: l.rule.Field(), Key: rc.shadow.Key,
		Message: "the agent's account added entry " + c.Key + ", and it may duplicate one that is synced already; it is not exported",
	}, mayHaveAdded(in) || slices.ContainsFunc(rc.unconfirmed, mayHaveAdded) || slices.ContainsFunc(known, repeats))
}

// removeDuplicateEntry opens the delete of one duplicate entry, and reports whether it did.
// It opens a hold for each one that the connector cannot delete.
func (t *step) removeDuplicateEntry(rc *recordCtx) (opened bool, err error) {
	for i := range rc.duplicates {
		link := &rc.duplicates[i]
		_, held, err := t.loadHold(rc.system, link.Child, "")
		if err != nil {
			return false, err
		}
		if held {
			continue
		}
		if !rc.sys.Capabilities.Collections[link.Collection].Delete {
			if err := t.holdDuplicateEntry(rc.system, rc.shadow.Key, link, "the connector cannot delete it"); err != nil {
				return false, err
			}
			continue
		}
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: rc.rec.Key, Collection: link.Collection, Entry: connectors.EntryInput{Key: link.Key}}
		in := &intent{Kind: w.Kind, Record: rc.shadow.ID, Child: link.Child, Key: w.Key, Revision: rc.rec.Revision, Collection: link.Collection, Entry: w.Entry}
		return true, t.startWrite(rc.system, in, w)
	}
	return false, nil
}

func (t *step) holdDuplicateEntry(system string, key connectors.Key, link *shadow.EntryLink, reason string) error {
	return t.holdDuplicate(system, link.Child, key, "entry "+link.Key+" in "+string(link.Collection), reason)
}

// undoLateEntryUpdate handles a copy whose content an unconfirmed update set back, and reports
// whether c is one. Reconcile then writes the current content again.
func (t *step) undoLateEntryUpdate(rc *recordCtx, field crdt.Field, c *connectors.Entry, link *shadow.EntryLink) (bool, error) {
	for _, late := range rc.unconfirmed {
		if late.Kind != connectors.WriteUpdateEntry || late.Child != link.Child || !rc.entryMatches(link.Collection, c, &late.Entry) {
			continue
		}
		if err := t.dropUnconfirmed(rc, late); err != nil {
			return false, err
		}
		t.reportLateWrite(rc, rc.shadow.ID, field, "a late write changed entry "+c.Key)
		link.ObservedDigest, link.SharedDigest = digest(entryContent(link.Collection, c)), late.ContentDigest
		return true, t.putEntryLink(rc, link)
	}
	return false, nil
}
