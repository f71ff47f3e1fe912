package entries

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// unconfirmedAdds returns [plan.Intent.Adds] for all unconfirmed writes of the record.
func unconfirmedAdds(p *Planner, collection connectors.Collection) (adds []*plan.Intent) {
	for _, late := range p.Unconfirmed() {
		adds = append(adds, late.Adds(collection)...)
	}
	return adds
}

// findLateAdd returns the unconfirmed write that added c, or nil. Equal content is preferred to
// a match by correlation key or by enclosed text.
func findLateAdd(p *Planner, collection connectors.Collection, c *connectors.Entry) (match *plan.Intent) {
	for _, late := range unconfirmedAdds(p, collection) {
		isOwnWrite := slices.Contains(p.Unconfirmed(), late) // otherwise it is a file, which may have the key of its comment
		other := isOwnWrite && c.Correlation != "" && c.Correlation != p.Correlation(p.Pact, late.Child)
		if other || !mayBeAddedBy(p, late, c) {
			continue
		}
		if entryMatches(p, collection, c, &late.Entry) {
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
func addedEarlier(p *Planner, in *plan.Intent, c *connectors.Entry) bool {
	late := findLateAdd(p, in.Collection, c)
	return late != nil && entryMatches(p, in.Collection, c, &late.Entry) && !entryMatches(p, in.Collection, c, &in.Entry)
}

// captureLateEntry handles an unlinked entry that an unconfirmed write added, and reports whether c
// is one. It becomes the copy of its child record, or a duplicate if there is a copy already. in is
// the open write of the record, or nil.
func captureLateEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) bool {
	late := findLateAdd(p, l.collection, c)
	if late == nil {
		return false
	}
	if in.WritesEntry(late.Child) {
		return true // decided once that write is confirmed
	}
	if len(late.Files) == 0 && slices.Contains(p.Unconfirmed(), late) { // a write of several entries stays until it expires
		p.DropUnconfirmed(late)
	}
	link, linked := p.Links.Of(late.Child)
	corrects := strings.Contains(late.Entry.Body, wording.Correction) && link.SharedDigest != late.ContentDigest
	if !linked || link.Key == "" || corrects {
		linkEntry(p, l, c, late.Child, late.ContentDigest)
		return true
	}
	markDuplicateEntry(p, l, c)
	return true
}

// markDuplicateEntry links c to a child record that no pact has, so that it is never shared.
func markDuplicateEntry(p *Planner, l *collectionCtx, c *connectors.Entry) {
	link := shadow.EntryLink{
		Collection: l.collection, Key: c.Key, Child: childIDOf(p, l, c), Duplicate: true,
		ObservedDigest: localDigest(l.collection, c), AtMillis: model.Millis(c.At),
	}
	p.duplicates = append(p.duplicates, link)
	plan.ReportLateWrite(p.Planner, p.Shadow.ID, l.field, "a late write added the duplicate entry "+c.Key)
	putEntryLink(p, &link)
}

// holdPossibleCopy keeps a new entry of the agent's account from being shared if a write of the
// agent may have added it: the collection has an ambiguous write whose content the system may have
// rewritten, or the entry repeats the copy of an entry from another site. It reports whether c is
// held.
func holdPossibleCopy(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) (held bool) {
	if !c.Author.Self {
		return false
	}
	collection, child := l.collection, childIDOf(p, l, c)
	known := loadEntries(p, l.rule)
	if slices.ContainsFunc(known, func(e entry) bool { return e.child == child }) {
		return false // shared already
	}
	mayHaveAdded := func(w *plan.Intent) bool { return w.Ambiguous() && isAfterMark(l.observed, w.Mark, c.Key) }
	repeats := func(e entry) bool {
		input := entryInputOf(l.rule, e.shownBy(p, c))
		return c.Correlation == p.Correlation(p.Pact, e.child) || e.site != p.Config.Site && !e.deleted && entryMatches(p, collection, c, &input)
	}
	return p.HoldUnrecognized(model.Hold{
		Record: child, Field: l.field, Key: p.Shadow.Key,
		Message: "Entente's account added entry " + c.Key + ", and it may duplicate one that is synced already; it is not shared",
	}, slices.ContainsFunc(append(in.Adds(collection), unconfirmedAdds(p, collection)...), mayHaveAdded) || slices.ContainsFunc(known, repeats))
}

// RemoveDuplicateEntry starts the delete of one duplicate entry, and reports whether it did. It
// opens a hold for each duplicate that the connector cannot delete. duplicates is the result of [Capture].
func RemoveDuplicateEntry(p *Planner, duplicates []shadow.EntryLink) (opened bool) {
	for i := range duplicates {
		link := &duplicates[i]
		_, held := p.Hold(link.Child, "")
		if held {
			continue
		}
		if !capabilitiesOf(p, link.Collection).Delete {
			holdDuplicateEntry(p, p.Shadow.Key, link, "Entente cannot delete it")
			continue
		}
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: p.Rec.Key, Collection: link.Collection, Entry: connectors.EntryInput{Key: link.Key}}
		in := &plan.Intent{Kind: w.Kind, Record: p.Shadow.ID, Child: link.Child, Key: w.Key, Revision: p.Rec.Revision, Collection: link.Collection, Entry: w.Entry}
		p.StartWrite(in, w)
		return true
	}
	return false
}

func holdDuplicateEntry(p *Planner, key connectors.Key, link *shadow.EntryLink, reason string) {
	p.OpenHold(DuplicateHold(link.Child, key, "entry "+link.Key+" in "+string(link.Collection), reason))
}

// undoLateEntryUpdate handles a copy whose content an unconfirmed update set back, and reports
// whether c is one. Reconcile then writes the current content again.
func undoLateEntryUpdate(p *Planner, field crdt.Field, c *connectors.Entry, link *shadow.EntryLink) bool {
	for _, late := range p.Unconfirmed() {
		if late.Kind != connectors.WriteUpdateEntry || late.Child != link.Child || !entryMatches(p, link.Collection, c, &late.Entry) {
			continue
		}
		p.DropUnconfirmed(late)
		plan.ReportLateWrite(p.Planner, p.Shadow.ID, field, "a late write changed entry "+c.Key)
		link.ObservedDigest, link.SharedDigest = localDigest(link.Collection, c), late.ContentDigest
		putEntryLink(p, link)
		return true
	}
	return false
}

// DuplicateHold returns the hold of a duplicate record or entry. subject names it for the operator.
func DuplicateHold(id crdt.RecordID, key connectors.Key, subject, reason string) model.Hold {
	return model.Hold{
		Record: id, Key: key, Code: model.CodeDuplicate,
		Message: "a write that had timed out took effect after its retry and left a duplicate " + subject +
			", which is not synced; delete it by hand (" + reason + ")",
	}
}
