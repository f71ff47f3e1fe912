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

// This file handles late writes of entries. For example, the write of a comment times out, the agent gives it up and adds the
// comment again, and then the first write takes effect after all. The ticket now has the comment twice. The second copy is a
// duplicate, which must not be shared as a new comment, and which the agent deletes if it can.
//
// To recognize such entries, the store keeps each write that was given up for a while, as an unconfirmed write.

// unconfirmedAdds returns [plan.Intent.Adds] for all unconfirmed writes of the record.
func unconfirmedAdds(p *Planner, collection connectors.Collection) (adds []*plan.Intent) {
	for _, late := range p.Unconfirmed() {
		adds = append(adds, late.Adds(collection)...)
	}
	return adds
}

// findLateAdd returns the unconfirmed write that added the local entry c, or nil. A write with equal content is preferred to a
// write that matches only by its correlation key or by a part of the text.
func findLateAdd(p *Planner, collection connectors.Collection, c *connectors.Entry) (match *plan.Intent) {
	for _, late := range unconfirmedAdds(p, collection) {
		// If late is not a write of its own, it is a file in the write of a comment, and may have the comment's correlation key.
		isOwnWrite := slices.Contains(p.Unconfirmed(), late)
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

// addedEarlier reports whether c has the content of an unconfirmed write, and not the content of the open write, which is the
// intent in.
func addedEarlier(p *Planner, in *plan.Intent, c *connectors.Entry) bool {
	late := findLateAdd(p, in.Collection, c)
	return late != nil && entryMatches(p, in.Collection, c, &late.Entry) && !entryMatches(p, in.Collection, c, &in.Entry)
}

// captureLateEntry reports whether an unconfirmed write added the unlinked entry c. If so, it links c as the copy of the write's
// shared entry, or marks c as a duplicate if that entry has a copy already. in is the record's open write, or nil.
func captureLateEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) bool {
	late := findLateAdd(p, l.collection, c)
	if late == nil {
		return false
	}
	if in.WritesEntry(late.Child) {
		return true // the open write concerns the same entry, and must be confirmed first
	}
	// The write of a comment with files is kept until it expires, because it may explain further entries.
	if len(late.Files) == 0 && slices.Contains(p.Unconfirmed(), late) {
		p.DropUnconfirmed(late)
	}
	link, linked := p.Links.Of(late.Child)
	// A correction is a further comment with an edited text, in a system that cannot edit the copy. It is rightly a second copy,
	// unless the linked copy has that text already.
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

// holdPossibleCopy keeps a new entry of the agent's account from being shared if the agent itself may have added it, and reports
// whether c is held. There are two reasons for that suspicion. The collection may have a write with an unknown outcome, whose
// content the system may have rewritten. Or c may repeat a shared entry: it has that entry's correlation key, or the content of
// an entry from another site.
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
		return c.Correlation == p.Correlation(p.Pact, e.child) || !cameFromHere(p, &e) && !e.deleted && entryMatches(p, collection, c, &input)
	}
	return p.HoldUnrecognized(model.Hold{
		Record: child, Field: l.field, Key: p.Shadow.Key,
		Message: "Entente's account added entry " + c.Key + ", and it may duplicate one that is synced already; it is not shared",
	}, slices.ContainsFunc(append(in.Adds(collection), unconfirmedAdds(p, collection)...), mayHaveAdded) || slices.ContainsFunc(known, repeats))
}

// RemoveDuplicateEntry starts the delete of one duplicate entry, and reports whether it started a write. It opens a hold for each
// duplicate that the connector cannot delete. duplicates is the result of [Capture].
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

// undoLateEntryUpdate reports whether an unconfirmed update has taken effect late, and has set the copy c back to an older text.
// If so, it stores the older text's digest in the link, so that [Reconcile] writes the current text again.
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

// DuplicateHold returns the hold of a duplicate record or entry. subject names the duplicate for the operator, and reason says
// why the agent has not deleted it.
func DuplicateHold(id crdt.RecordID, key connectors.Key, subject, reason string) model.Hold {
	return model.Hold{
		Record: id, Key: key, Code: model.CodeDuplicate,
		Message: "a write that had timed out took effect after its retry and left a duplicate " + subject +
			", which is not synced; delete it by hand (" + reason + ")",
	}
}
