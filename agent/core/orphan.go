package core

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// An entry's ID derives from the local keys under which it was first emitted, so after a move only
// its entry link identifies it. An orphan is a shared entry of this site without that link. Either
// the store was lost, or the entry is a file under a new key that has not been read yet.

// maxOrphanTimeDiff is how much two estimates of a system's clock may shift an entry's time.
const maxOrphanTimeDiff = time.Minute

// adoptOrphans links orphans to the matching local entries, even if those have become internal. in
// is the record's open intent, or nil.
func (t *step) adoptOrphans(rc *recordCtx, l *collectionCtx, in *intent) error {
	st, err := loadSystemState(t.tx, rc.system)
	if err != nil {
		return err
	}
	// Without its recovery key, a new store derives other ids for the same entries.
	if len(rc.pact.Key) == 0 && !st.LinksUnreadable {
		return nil
	}
	storeLost := t.self.Generation > 1 || st.LinksUnreadable
	unsent, shared, err := t.unsentEntries(rc, l)
	if err != nil || len(unsent) == 0 {
		return err
	}
	known, err := t.loadEntries(rc, l.rule)
	if err != nil {
		return err
	}
	wasOriginal := map[crdt.RecordID]bool{}
	for _, link := range l.entryLinks {
		wasOriginal[link.Child] = wasOriginal[link.Child] || link.CreatedHere
	}
	for i := 0; i < len(known) && !t.budgetExhausted(); i++ {
		e := &known[i]
		if e.deleted || e.site != t.cfg.Site || shared[e.child] || in != nil && in.Child == e.child {
			continue
		}
		if err := t.adoptOrphan(rc, l, e, unsent[digest(e.content)], wasOriginal[e.child], storeLost); err != nil {
			return err
		}
	}
	return nil
}

// adoptOrphan links e, unless it is linked, to the first unlinked entry of sameContent. Author and
// time must match too, unless an old link shows that e was a local original.
func (t *step) adoptOrphan(rc *recordCtx, l *collectionCtx, e *entry, sameContent []*connectors.Entry, wasOriginal, storeLost bool) error {
	at := slices.IndexFunc(sameContent, func(c *connectors.Entry) bool {
		diff := c.At.Add(-rc.clockAhead).Sub(time.UnixMilli(e.atMillis)).Abs()
		return l.isUnlinked(c) && (wasOriginal || storeLost && c.Author.Name == e.author && diff <= maxOrphanTimeDiff)
	})
	if at < 0 {
		return nil
	}
	if _, linked, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, e.child); err != nil || linked {
		return err
	}
	link := shadow.EntryLink{Collection: l.rule.Collection(), Key: sameContent[at].Key, Child: e.child, AtMillis: millis(sameContent[at].At), CreatedHere: true}
	l.entryLinks[link.Key] = link
	return t.putEntryLink(rc, &link)
}

func (l *collectionCtx) isUnlinked(c *connectors.Entry) bool {
	link, linked := l.entryLinks[c.Key]
	return !linked || entryKeyReused(&link, c)
}

// unsentEntries classifies the unlinked entries that users wrote. shared has the IDs of those that
// are already shared under their current keys. unsent has the others by content digest. An internal
// entry is also listed, last, under the digest that it would have if it were public.
func (t *step) unsentEntries(rc *recordCtx, l *collectionCtx) (unsent map[string][]*connectors.Entry, shared map[crdt.RecordID]bool, err error) {
	unsent, shared = map[string][]*connectors.Entry{}, map[crdt.RecordID]bool{}
	var internal []*connectors.Entry
	for i := range l.observed {
		c := &l.observed[i]
		if c.Author.Self || !l.isUnlinked(c) {
			continue
		}
		child := t.childIDOf(rc, l, c)
		if _, shared[child], err = t.loadEntry(rc, l.rule, child); err != nil {
			return nil, nil, err
		} else if shared[child] {
			continue
		}
		content := digest(sharedEntryContent(l.rule, c))
		if unsent[content] = append(unsent[content], c); c.Internal {
			internal = append(internal, c)
		}
	}
	for _, c := range internal {
		public := *c
		public.Internal = false
		content := digest(sharedEntryContent(l.rule, &public))
		unsent[content] = append(unsent[content], c)
	}
	return unsent, shared, nil
}

// mayBeUnreadLocalFile reports whether a shared file of this site may be a local file that is still
// queued for reading.
func (t *step) mayBeUnreadLocalFile(rc *recordCtx, e *entry) (bool, error) {
	for i := range rc.rec.Attachments() {
		if c := &rc.rec.Attachments()[i]; e.site == t.cfg.Site && sanitizeFileName(c.Name) == e.text("name") {
			if _, listed, err := t.loadWork(transferQueue(rc.system), readFileItem(rc.shadow.Key, c.Key)); err != nil || listed {
				return listed, err
			}
		}
	}
	return false, nil
}
