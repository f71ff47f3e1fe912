package entries

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file repairs the entry links of a record that was restored from a backup, moved, or created anew. Its comments and files
// may then be missing or have other keys, although no user has deleted or added them. It starts at [RelinkEntries].

// maxEntryRelinks limits the entry links that one step changes, to keep the transaction small.
const maxEntryRelinks = 512

// linkedEntry returns the entry in observed that link names, or nil. A restored system reuses keys, so the time must match too.
func linkedEntry(observed []connectors.Entry, link *shadow.EntryLink) *connectors.Entry {
	for i := range observed {
		if c := &observed[i]; c.Key == link.Key && (link.AtMillis == 0 || link.AtMillis == model.Millis(c.At)) {
			return c
		}
	}
	return nil
}

// entryKeyReused reports whether link belongs to an earlier entry that is missing, and c is a different entry with the same key.
func entryKeyReused(link *shadow.EntryLink, c *connectors.Entry) bool {
	return (link.Gone || link.MissingMillis != 0) && link.AtMillis != 0 && link.AtMillis != model.Millis(c.At)
}

// eachEntryLink calls fn for each entry link of the record, in the order of the keys. The last argument of fn is the local entry,
// or nil if that has newly gone missing.
func eachEntryLink(p *Planner, fn func(*collectionCtx, *shadow.EntryLink, *connectors.Entry)) {
	for _, rule := range p.Sys.Binding.Collections() {
		entryLinks := p.Links.In(rule.Collection())
		// The hashes are filled into a clone, because a stored hash may belong to an earlier file with the same key.
		observed := slices.Clone(p.Rec.Children[rule.Collection()])
		if rule.Collection() == connectors.Attachments {
			fillFileSums(p, observed)
		}
		l := newCollection(rule, observed, entryLinks)
		byKey := make(map[string][]connectors.Entry, len(observed))
		for i := range observed {
			byKey[observed[i].Key] = observed[i : i+1]
		}
		for _, key := range lists.SortedKeys(entryLinks) {
			link := entryLinks[key]
			c := linkedEntry(byKey[key], &link)
			if c == nil && (IsFullText(key) || link.Gone || link.MissingMillis != 0 || slices.Contains(p.Rec.Partial, link.Collection)) {
				// The entry's absence is no news: it is the file of a long text, which no read has, or it is known to be missing,
				// or the read is partial.
				continue
			}
			fn(l, &link, c)
		}
	}
}

// CollectionsDiffer reports whether a linked entry is missing, has changed or has reappeared.
func CollectionsDiffer(p *Planner) (differ bool) {
	eachEntryLink(p, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) {
		differ = differ || c == nil || link.Gone || link.ObservedDigest != "" && link.ObservedDigest != localDigest(link.Collection, c)
	})
	return differ
}

// RelinkEntries updates the entry links of a local record that was restored, moved or recreated. A missing entry does not count
// as deleted, and is written again. A copy that differs gets the shared content. If discard is true, the changes of the originals
// are not sent.
//
// more is true if only one batch of links was done, and another read is queued. The caller must then not process the record
// further.
func RelinkEntries(p *Planner, discard bool) (more bool) {
	changed := 0
	eachEntryLink(p, func(l *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) {
		if more = changed == maxEntryRelinks; more {
			return
		}
		was := *link
		link.CreatedHere = isLocalOriginal(p, link)
		if c == nil {
			changed++
			relinkByContent(p, l, *link)
			return
		}
		observed := localDigest(link.Collection, c)
		switch sends, _ := l.rule.Sends(*c); {
		// The entry is unchanged.
		case link.ObservedDigest == observed && !link.Gone:
		case !link.CreatedHere:
			if current, linked := p.Links.Of(link.Child); linked && current.Key != link.Key && linkedEntry(l.observed, &current) != nil {
				return // the entry has a newer copy
			}
			// The copy's present state is accepted, so that it does not count as a user's edit. Which shared content it shows is unknown.
			link.ObservedDigest, link.SharedDigest, link.Gone, link.MissingMillis = observed, "", false, 0
		// The original's present state is accepted, so that Capture finds no change to send.
		case discard && sends:
			link.ObservedDigest, link.Gone, link.MissingMillis = observed, false, 0
			p.CloseHold(link.Child, l.field)
		}
		// An unchanged link is stored too if it is not the shared entry's current link, which it then becomes.
		if *link != was {
			changed++
		} else if current, _ := p.Links.Of(link.Child); current == was {
			return
		}
		setEntryLink(p, link)
	})
	if more {
		p.Requeue()
	}
	return more
}

// MoveCollections calls [RelinkEntries] for a record that has a new local key, and then moves the hashes of its files and the
// holds of its entries to that key. more is true if work remains, and another read is queued.
func MoveCollections(p *Planner) (more bool) {
	if RelinkEntries(p, false) {
		return true
	}
	copyFileSums(p)
	if moveEntryHolds(p); !p.BudgetExhausted() {
		return false
	}
	p.Requeue()
	return true
}

// relinkByContent moves the link of a missing entry to an unlinked entry with the same content. If there is no such entry, it
// ends the link.
func relinkByContent(p *Planner, l *collectionCtx, link shadow.EntryLink) {
	old := link
	if old.AtMillis == 0 {
		old.AtMillis = -1 // any later entry with this key then counts as a different entry
	}
	unlinkEntry(p, &old)
	p.CloseHold(link.Child, "")
	p.CloseHold(link.Child, l.field)
	// The sum is deleted, because a later file with this key is a different file.
	if link.Collection == connectors.Attachments {
		setFileSum(p, p.Shadow.Key, link.Key, nil)
	}
	delete(l.entryLinks, link.Key)
	if l.byContent == nil {
		l.byContent = map[string][]*connectors.Entry{}
		for i := range l.observed {
			content := localDigest(link.Collection, &l.observed[i])
			l.byContent[content] = append(l.byContent[content], &l.observed[i])
		}
	}
	for _, c := range l.byContent[link.ObservedDigest] {
		if _, linked := l.entryLinks[c.Key]; !linked {
			link.Key, link.AtMillis = c.Key, model.Millis(c.At)
			l.entryLinks[c.Key] = link
			setEntryLink(p, &link)
			return
		}
	}
}

// UnlinkMissingCopies unlinks the copies that the system no longer has, without taking them for a user's deletes. The agent may
// have deleted such a copy itself, so the copy is written again if its original exists.
func UnlinkMissingCopies(p *Planner) {
	for _, rule := range p.Sys.Binding.Collections() {
		collection := rule.Collection()
		if !capabilitiesOf(p, collection).Complete || slices.Contains(p.Rec.Partial, collection) {
			continue
		}
		entryLinks := p.Links.In(collection)
		for _, observed := range p.Rec.Children[collection] {
			delete(entryLinks, observed.Key)
		}
		for _, key := range lists.SortedKeys(entryLinks) {
			link := entryLinks[key]
			if p.BudgetExhausted() || link.Gone || link.ObservedDigest == "" || isLocalOriginal(p, &link) {
				continue
			}
			p.SpendRow()
			unlinkEntry(p, &link)
		}
	}
}
