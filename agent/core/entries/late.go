package entries

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// findLateAdd returns the unconfirmed write that added c, or nil. Equal content is preferred to
// a match by correlation key or by enclosed text.
func findLateAdd(t *txn.Txn, rc *record.Context, collection connectors.Collection, c *connectors.Entry) (match *plan.Intent) {
	for _, late := range rc.Unconfirmed {
		other := c.Correlation != "" && c.Correlation != t.Correlation(rc.Pact, late.Child)
		if late.Kind != connectors.WriteAddEntry || late.Collection != collection || other || !mayBeAddedBy(t, rc, late, c) {
			continue
		}
		if entryMatches(rc, collection, c, &late.Entry) {
			return late
		}
		if match == nil {
			match = late
		}
	}
	return match
}

// addedEarlier reports whether c has the content of an unconfirmed write and not that of the open
// write.
func addedEarlier(t *txn.Txn, rc *record.Context, in *plan.Intent, c *connectors.Entry) bool {
	late := findLateAdd(t, rc, in.Collection, c)
	return late != nil && entryMatches(rc, in.Collection, c, &late.Entry) && !entryMatches(rc, in.Collection, c, &in.Entry)
}

// captureLateEntry handles an unlinked entry that an unconfirmed write added, and reports whether c
// is one. It becomes the copy of its child record, or a duplicate if there is a copy already. in is
// the open write of the record, or nil.
func captureLateEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, in *plan.Intent, c *connectors.Entry) (bool, error) {
	late := findLateAdd(t, rc, l.rule.Collection(), c)
	if late == nil {
		return false, nil
	}
	if in != nil && in.Child == late.Child {
		return true, nil // decided once that write is confirmed
	}
	if err := record.DropUnconfirmed(t, rc, late); err != nil {
		return false, err
	}
	link, linked, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, late.Child)
	if err != nil {
		return false, err
	}
	corrects := strings.Contains(late.Entry.Body, correctionMark) && link.SharedDigest != late.ContentDigest
	if !linked || link.Key == "" || corrects {
		return true, linkEntry(t, rc, l, c, late.Child, late.ContentDigest)
	}
	return true, markDuplicateEntry(t, rc, l, c)
}

// markDuplicateEntry links c to a child record that no pact has, so that it is never shared.
func markDuplicateEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) error {
	link := shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: childIDOf(t, rc, l, c), Duplicate: true,
		ObservedDigest: model.Digest(entryContent(l.rule.Collection(), c)), AtMillis: model.Millis(c.At),
	}
	rc.Duplicates = append(rc.Duplicates, link)
	record.ReportLateWrite(t, rc, rc.Shadow.ID, l.rule.Field(), "a late write added the duplicate entry "+c.Key)
	return putEntryLink(t, rc, &link)
}

// holdPossibleCopy keeps a new entry of the agent's account from being shared if a write of the
// agent may have added it: the collection has an ambiguous write whose content the system may have
// rewritten, or the entry repeats the copy of an entry from another site. It reports whether c is
// held.
func holdPossibleCopy(t *txn.Txn, rc *record.Context, l *collectionCtx, in *plan.Intent, c *connectors.Entry) (held bool, err error) {
	if !c.Author.Self {
		return false, nil
	}
	collection, child := l.rule.Collection(), childIDOf(t, rc, l, c)
	known, err := loadEntries(t, rc, l.rule)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(known, func(e entry) bool { return e.child == child }) {
		return false, nil // shared already
	}
	mayHaveAdded := func(w *plan.Intent) bool {
		return w != nil && w.Kind == connectors.WriteAddEntry && w.Collection == collection && w.Ambiguous() && isAfterMark(l.observed, w.Mark, c.Key)
	}
	repeats := func(e entry) bool {
		input := entryInputOf(l.rule, e.shownBy(c))
		return c.Correlation == t.Correlation(rc.Pact, e.child) || e.site != t.Config.Site && !e.deleted && entryMatches(rc, collection, c, &input)
	}
	return waits.HoldUnrecognized(t, model.Hold{
		System: rc.System, Record: child, Field: l.rule.Field(), Key: rc.Shadow.Key,
		Message: "the agent's account added entry " + c.Key + ", and it may duplicate one that is synced already; it is not shared",
	}, mayHaveAdded(in) || slices.ContainsFunc(rc.Unconfirmed, mayHaveAdded) || slices.ContainsFunc(known, repeats))
}

// RemoveDuplicateEntry starts the delete of one duplicate entry, and reports whether it did. It
// opens a hold for each one that the connector cannot delete.
func RemoveDuplicateEntry(t *txn.Txn, rc *record.Context) (opened bool, err error) {
	for i := range rc.Duplicates {
		link := &rc.Duplicates[i]
		_, held, err := waits.LoadHold(t, rc.System, link.Child, "")
		if err != nil {
			return false, err
		}
		if held {
			continue
		}
		if !rc.Sys.Capabilities.Collections[link.Collection].Delete {
			if err := holdDuplicateEntry(t, rc.System, rc.Shadow.Key, link, "the connector cannot delete it"); err != nil {
				return false, err
			}
			continue
		}
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: rc.Rec.Key, Collection: link.Collection, Entry: connectors.EntryInput{Key: link.Key}}
		in := &plan.Intent{Kind: w.Kind, Record: rc.Shadow.ID, Child: link.Child, Key: w.Key, Revision: rc.Rec.Revision, Collection: link.Collection, Entry: w.Entry}
		return true, intents.StartWrite(t, rc.System, rc.Attempts, in, w)
	}
	return false, nil
}

func holdDuplicateEntry(t *txn.Txn, system string, key connectors.Key, link *shadow.EntryLink, reason string) error {
	return HoldDuplicate(t, system, link.Child, key, "entry "+link.Key+" in "+string(link.Collection), reason)
}

// undoLateEntryUpdate handles a copy whose content an unconfirmed update set back, and reports
// whether c is one. Reconcile then writes the current content again.
func undoLateEntryUpdate(t *txn.Txn, rc *record.Context, field crdt.Field, c *connectors.Entry, link *shadow.EntryLink) (bool, error) {
	for _, late := range rc.Unconfirmed {
		if late.Kind != connectors.WriteUpdateEntry || late.Child != link.Child || !entryMatches(rc, link.Collection, c, &late.Entry) {
			continue
		}
		if err := record.DropUnconfirmed(t, rc, late); err != nil {
			return false, err
		}
		record.ReportLateWrite(t, rc, rc.Shadow.ID, field, "a late write changed entry "+c.Key)
		link.ObservedDigest, link.SharedDigest = model.Digest(entryContent(link.Collection, c)), late.ContentDigest
		return true, putEntryLink(t, rc, link)
	}
	return false, nil
}

// HoldDuplicate opens the hold of a duplicate record or entry. subject names it for the operator.
func HoldDuplicate(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key, subject, reason string) error {
	return waits.OpenHold(t, model.Hold{
		System: system, Record: id, Key: key, Code: model.CodeDuplicate,
		Message: "a write that had timed out took effect after its retry and left a duplicate " + subject +
			", which is not synced; delete it by hand (" + reason + ")",
	})
}
