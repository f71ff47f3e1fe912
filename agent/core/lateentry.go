package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// findLateAdd returns the unconfirmed write that added c, or nil. Equal content is preferred to
// a match by correlation key or by enclosed text.
func (v *recordCtx) findLateAdd(collection connectors.Collection, c *connectors.Entry) (match *intent) {
	for _, late := range v.unconfirmed {
		other := c.Correlation != "" && c.Correlation != late.Child.String()
		if late.Kind != connectors.WriteAddEntry || late.Collection != collection || other || !v.mayBeAddedBy(late, c) {
			continue
		}
		if v.entryMatches(collection, c, &late.Entry) {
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
func (v *recordCtx) addedEarlier(in *intent, c *connectors.Entry) bool {
	late := v.findLateAdd(in.Collection, c)
	return late != nil && v.entryMatches(in.Collection, c, &late.Entry) && !v.entryMatches(in.Collection, c, &in.Entry)
}

// captureLateEntry handles an unlinked entry that an unconfirmed write added, and reports whether c
// is one. It becomes the copy of its child record, or a duplicate if there is a copy already. in is
// the open write of the record, or nil.
func (s *step) captureLateEntry(v *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry) (bool, error) {
	late := v.findLateAdd(l.rule.Collection(), c)
	if late == nil {
		return false, nil
	}
	if in != nil && in.Child == late.Child {
		return true, nil // decided once that write is confirmed
	}
	if err := s.dropUnconfirmed(v, late); err != nil {
		return false, err
	}
	link, linked, err := shadow.EntryLinkOf(s.tx, v.system, v.shadow.ID, late.Child)
	if err != nil {
		return false, err
	}
	if !linked || link.Key == "" {
		return true, s.linkEntry(v, l, c, late.Child, late.ContentDigest)
	}
	return true, s.markDuplicateEntry(v, l, c)
}

// markDuplicateEntry links c to a child record that no pact has, so that it is never exported.
func (s *step) markDuplicateEntry(v *recordCtx, l *collectionCtx, c *connectors.Entry) error {
	link := shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: s.childIDOf(v, l, c), Duplicate: true,
		ObservedDigest: digest(entryContent(l.rule.Collection(), c)), AtMillis: millis(c.At),
	}
	v.duplicates = append(v.duplicates, link)
	s.reportLateWrite(v, v.shadow.ID, l.rule.Field(), "a late write added the duplicate entry "+c.Key)
	return s.putEntryLink(v, &link)
}

// holdPossibleCopy keeps a new entry of the agent's account from being exported if a write of the
// agent may have added it: the collection has an ambiguous write whose content the system may have
// rewritten, or the entry repeats the copy of an entry from another site. It reports whether c is
// held.
func (s *step) holdPossibleCopy(v *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry) (held bool, err error) {
	if !c.Author.Self {
		return false, nil
	}
	collection, child := l.rule.Collection(), s.childIDOf(v, l, c)
	known, err := s.loadEntries(v, l.rule)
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
		return c.Correlation == e.child.String() || e.site != s.cfg.Site && !e.deleted && v.entryMatches(collection, c, &input)
	}
	return s.holdUnrecognized(Hold{
		System: v.system, Record: child, Field: l.rule.Field(), Key: v.shadow.Key,
		Message: "the agent's account added entry " + c.Key + ", and it may duplicate one that is synced already; it is not exported",
	}, mayHaveAdded(in) || slices.ContainsFunc(v.unconfirmed, mayHaveAdded) || slices.ContainsFunc(known, repeats))
}

// removeDuplicateEntry opens the delete of one duplicate entry, and reports whether it did.
// It opens a hold for each one that the connector cannot delete.
func (s *step) removeDuplicateEntry(v *recordCtx) (opened bool, err error) {
	for i := range v.duplicates {
		link := &v.duplicates[i]
		_, held, err := s.loadHold(v.system, link.Child, "")
		if err != nil {
			return false, err
		}
		if held {
			continue
		}
		if !v.sys.Capabilities.Collections[link.Collection].Delete {
			if err := s.holdDuplicateEntry(v.system, v.shadow.Key, link, "the connector cannot delete it"); err != nil {
				return false, err
			}
			continue
		}
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: v.rec.Key, Collection: link.Collection, Entry: connectors.EntryInput{Key: link.Key}}
		in := &intent{Kind: w.Kind, Record: v.shadow.ID, Child: link.Child, Key: w.Key, Revision: v.rec.Revision, Collection: link.Collection, Entry: w.Entry}
		return true, s.startWrite(v.system, in, w)
	}
	return false, nil
}

func (s *step) holdDuplicateEntry(system string, key connectors.Key, link *shadow.EntryLink, reason string) error {
	return s.holdDuplicate(system, link.Child, key, "entry "+link.Key+" in "+string(link.Collection), reason)
}

// undoLateEntryUpdate handles a copy whose content an unconfirmed update set back, and reports
// whether c is one. Reconcile then writes the current content again.
func (s *step) undoLateEntryUpdate(v *recordCtx, field crdt.Field, c *connectors.Entry, link *shadow.EntryLink) (bool, error) {
	for _, late := range v.unconfirmed {
		if late.Kind != connectors.WriteUpdateEntry || late.Child != link.Child || !v.entryMatches(link.Collection, c, &late.Entry) {
			continue
		}
		if err := s.dropUnconfirmed(v, late); err != nil {
			return false, err
		}
		s.reportLateWrite(v, v.shadow.ID, field, "a late write changed entry "+c.Key)
		link.ObservedDigest, link.SharedDigest = digest(entryContent(link.Collection, c)), late.ContentDigest
		return true, s.putEntryLink(v, link)
	}
	return false, nil
}
