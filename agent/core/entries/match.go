package entries

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file matches local entries that have no link with shared entries, by their content. That is needed after the store was
// lost, after a record has moved, or when a new sync continues an earlier sync. The first half finds copies that the agent wrote.
// The second half, from adoptOrphans on, finds originals that users wrote.
//
// Some systems add a header or a footer to every comment. If their comments have no correlation key either, a copy can be
// recognized only by the text that it contains.

// IsKeylessOwnComment reports whether c is a comment by the agent's account without a correlation
// key.
func IsKeylessOwnComment(collection connectors.Collection, c *connectors.Entry) bool {
	return collection == connectors.Comments && c.Author.Self && c.Correlation == ""
}

// normalizedBody returns a comment's text without differences in case, white space and markup.
func normalizedBody(body string) string { return model.NormalizeText(value.Text(body)).AsText() }

// enclosesEntry reports whether c may be a copy of input with a header or footer.
func enclosesEntry(collection connectors.Collection, c *connectors.Entry, input *connectors.EntryInput) bool {
	text := normalizedBody(input.Body)
	return IsKeylessOwnComment(collection, c) && text != "" && strings.Contains(normalizedBody(c.Body), text)
}

// findEnclosedEntry finds the shared entry for a copy c that was written before a store was lost. Among the unlinked entries from
// other systems, it returns the entry with the longest text that c contains. Failing that, it returns an entry of which c is a
// truncated copy, or nil.
func findEnclosedEntry(p *Planner, l *collectionCtx, c *connectors.Entry, unlinked []*entry) (best *entry) {
	// IsRecovered is true if the store was ever restored from a backup or rebuilt.
	if !p.Self.IsRecovered() || !IsKeylessOwnComment(l.collection, c) {
		return nil
	}
	body, longest := normalizedBody(c.Body), 0
	for _, e := range unlinked {
		if cameFromHere(p, e) {
			continue
		}
		input := entryInputOf(l.rule, e.shownBy(p, c))
		if best == nil && isTruncatedCopy(l.collection, c, &input) {
			best = e
		}
		if text := normalizedBody(input.Body); len(text) > longest && strings.Contains(body, text) {
			best, longest = e, len(text)
		}
	}
	return best
}

// findFormerOriginal finds the shared entry for a copy c from an earlier sync, or returns nil. Among the unlinked entries that
// are not newer than c, it returns the entry with the longest text that c contains. It ignores the line that names the author,
// which may have had another form then. It compares only letters and digits, because the copy was converted to the system's
// markup.
func findFormerOriginal(p *Planner, l *collectionCtx, c *connectors.Entry, unlinked []*entry) (best *entry) {
	if len(unlinked) == 0 || !isFormerCopy(p, c) {
		return nil
	}
	body, longest := wordsOf(l.rule.Text(c.Body, c.Format)), 0
	for _, e := range unlinked {
		isEarlier := e.atMillis <= model.Millis(c.At.Add(plan.MinClockCorrection-p.ClockAhead))
		if text := wordsOf(e.shownBy(p, c).shownBody(l.rule)); isEarlier && len(text) > longest && strings.Contains(" "+body+" ", " "+text+" ") {
			best, longest = e, len(text)
		}
	}
	return best
}

// isOutdatedFormerCopy reports whether an earlier sync added c as the copy of e, and e was edited or deleted afterward.
func isOutdatedFormerCopy(p *Planner, l *collectionCtx, c *connectors.Entry, e *entry) bool {
	if len(p.Former.Copies) == 0 || l.collection != connectors.Comments {
		return false
	}
	return p.Former.HadOtherContent(&shadow.EntryLink{Collection: l.collection, Key: c.Key, OriginalMillis: e.atMillis, SharedDigest: e.digest()})
}

// wordsOf returns the runs of letters and digits in text, separated by single spaces.
func wordsOf(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), " ")
}

// addedAfterDeletion reports whether the local entry c was added after the shared entry e was deleted. Such an entry must not be
// linked as a copy of e, because the agent would then delete it too.
func addedAfterDeletion(p *Planner, l *collectionCtx, c *connectors.Entry, e *entry) bool {
	if !e.deleted {
		return false
	}
	life := p.Desired(p.ChildKey(l.field, e.child, crdt.FieldLifecycle))
	return c.At.Add(-p.ClockAhead).UnixMilli()-p.Self.AheadMillis > life.Op.Stamp.Millis()
}

// An entry's ID derives from the local keys that the record and the entry had when the entry was first shared. After a move, only
// the entry link connects the local entry with that ID. An orphan is a shared entry from this site that lacks the link. Either
// the store was lost, or the entry is a file under a new key whose content has not been read yet.

// MaxOrphanTimeDiff is how much two estimates of a system's clock may shift an entry's time.
const MaxOrphanTimeDiff = time.Minute

// adoptOrphans links each orphan to the local entry that matches it, even if the local entry has become internal. Otherwise that
// entry would be shared a second time. in is the record's open write, or nil.
func adoptOrphans(p *Planner, l *collectionCtx, in *plan.Intent) {
	st := p.State
	// Orphans exist only if an entry's ID can change. A record with a natural key can move to another local key. A record can
	// also move to a peer, which is another project of the same account. And a new store without the recovery key derives other
	// IDs.
	if len(p.Pact.Key)+len(p.Sys.Peers) == 0 && !st.LinksUnreadable {
		return
	}
	storeLost := p.Self.IsRecovered() || st.LinksUnreadable
	unsent, shared := unsentEntries(p, l)
	if len(unsent) == 0 {
		return
	}
	known := loadEntries(p, l.rule)
	wasOriginal := map[crdt.RecordID]bool{}
	for _, link := range l.entryLinks {
		wasOriginal[link.Child] = wasOriginal[link.Child] || link.CreatedHere
	}
	for i := 0; i < len(known) && !p.BudgetExhausted(); i++ {
		e := &known[i]
		// An orphan is live and comes from this site. An entry is no orphan if a local entry still has its ID, or if the agent is
		// writing its copy.
		if e.deleted || e.site != p.Config.Site || shared[e.child] || in.WritesEntry(e.child) {
			continue
		}
		adoptOrphan(p, l, e, unsent[e.digest()], wasOriginal[e.child], storeLost)
	}
}

// adoptOrphan links e to the first unlinked entry in sameContent, unless e is linked already. wasOriginal is true if an old link
// shows that the original of e was in this system, and equal content then suffices. Otherwise storeLost must be true, and the
// author and the time must match too.
func adoptOrphan(p *Planner, l *collectionCtx, e *entry, sameContent []*connectors.Entry, wasOriginal, storeLost bool) {
	at := slices.IndexFunc(sameContent, func(c *connectors.Entry) bool {
		diff := c.At.Add(-p.ClockAhead).Sub(time.UnixMilli(e.atMillis)).Abs()
		return l.isUnlinked(c) && (wasOriginal || storeLost && c.Author.Name == e.author.Name && diff <= MaxOrphanTimeDiff)
	})
	if at < 0 {
		return
	}
	if _, linked := p.Links.Of(e.child); linked {
		return
	}
	link := l.originalLink(sameContent[at], e.child)
	l.entryLinks[link.Key] = link
	putEntryLink(p, &link)
}

// unsentEntries classifies the unlinked entries that users wrote. shared is true for the ID of each entry that is already shared
// under its current keys. unsent has the other entries, by the digest of their content. An internal entry is also listed under
// the digest that it would have if it were public, after the public entries.
func unsentEntries(p *Planner, l *collectionCtx) (unsent map[string][]*connectors.Entry, shared map[crdt.RecordID]bool) {
	unsent, shared = map[string][]*connectors.Entry{}, map[crdt.RecordID]bool{}
	var internal []*connectors.Entry
	for i := range l.observed {
		c := &l.observed[i]
		if c.Author.Self || !l.isUnlinked(c) {
			continue
		}
		child := childIDOf(p, l, c)
		if _, shared[child] = loadEntry(p, l.rule, child); shared[child] {
			continue
		}
		content := model.Digest(sharedEntryContent(p, l.rule, c))
		if unsent[content] = append(unsent[content], c); c.Internal {
			internal = append(internal, c)
		}
	}
	for _, c := range internal {
		public := *c
		public.Internal = false
		content := model.Digest(sharedEntryContent(p, l.rule, &public))
		unsent[content] = append(unsent[content], c)
	}
	return unsent, shared
}

// mayBeUnreadLocalFile reports whether a shared file of this site may be a local file that is still
// queued for reading.
func mayBeUnreadLocalFile(p *Planner, e *entry) bool {
	return e.site == p.Config.Site && slices.ContainsFunc(p.Rec.Attachments(), func(c connectors.Entry) bool {
		return sanitizeFileName(c.Name) == e.text("name") && isTransferring(p, model.ReadFileItem(p.Shadow.Key, c.Key))
	})
}

// isTruncatedCopy reports whether c may be a copy of input that the system truncated.
func isTruncatedCopy(collection connectors.Collection, c *connectors.Entry, input *connectors.EntryInput) bool {
	text := normalizedBody(c.Body)
	// A short text may be the beginning of another text by chance.
	return IsKeylessOwnComment(collection, c) && len(text) >= plan.MinTruncatedBytes && strings.HasPrefix(normalizedBody(input.Body), text)
}
