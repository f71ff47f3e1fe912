package entries

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// collectionCtx holds one child collection of a freshly read record, with its entry links.
type collectionCtx struct {
	rule       model.CollectionRule
	observed   []connectors.Entry
	entryLinks map[string]shadow.EntryLink // by local key
	position   int                         // index in observed of the entry being captured
	searched   int                         // entryTime found no sent entry before this index
	withheld   map[string]withholding      // the files that their comments keep from being sent, by local key
	foreign    map[string]bool             // the entries that came from a sync that does not pass them on, by local key
	replaced   map[string]bool             // the linked files whose content has changed, by local key
	counted    bool                        // a withdrawal of this read has passed the brake
	// fullTextLinks has the links of the files of long texts, which are not in entryLinks.
	fullTextLinks map[string]shadow.EntryLink
	// Computed on first use:
	candidates []entry                        // shared entries that an unlinked entry may match
	byContent  map[string][]*connectors.Entry // observed entries by content digest
}

func (l *collectionCtx) isUnlinked(c *connectors.Entry) bool {
	link, linked := l.entryLinks[c.Key]
	return !linked || entryKeyReused(&link, c)
}

func loadCollection(t *txn.Txn, rc *record.Context, rule model.CollectionRule) (*collectionCtx, error) {
	entryLinks, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, rule.Collection())
	if err != nil {
		return nil, err
	}
	l := &collectionCtx{rule: rule, observed: rc.Rec.Children[rule.Collection()], entryLinks: entryLinks}
	if l.foreign, err = foreignEntries(t, rc, l); err != nil || rule.Collection() != connectors.Attachments {
		return l, err
	}
	l.fullTextLinks = maps.Clone(entryLinks)
	maps.DeleteFunc(l.fullTextLinks, func(key string, _ shadow.EntryLink) bool { return !IsFullText(key) })
	maps.DeleteFunc(l.entryLinks, func(key string, _ shadow.EntryLink) bool { return IsFullText(key) })
	if l.replaced, err = trackFileContents(t, rc, l); err != nil {
		return nil, err
	}
	if err := fillFileSums(t, rc.System, rc.Shadow.Key, l.observed); err != nil {
		return nil, err
	}
	l.withheld, err = trackFileComments(t, rc)
	return l, err
}

// Capture emits ops for the entries that users added, changed or deleted in a record's
// child collections. in is the record's open intent, or nil.
func Capture(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	if rc.Shadow.Updated == 0 && !rc.Rec.CreatedBy.Self && len(rc.Sys.Binding.Collections()) > 0 { // its description was just shared
		if err := recheckSoon(t, rc); err != nil {
			return err
		}
	}
	var attachments *collectionCtx
	for _, rule := range rc.Sys.Binding.Collections() {
		l, err := loadCollection(t, rc, rule)
		if err != nil {
			return err
		}
		if rule.Collection() == connectors.Attachments {
			attachments = l
		}
		if err := adoptOrphans(t, rc, l, in); err != nil {
			return err
		}
		for i := range l.observed {
			if t.BudgetExhausted() {
				return waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key)) // continue in another transaction
			}
			l.position = i
			if err := captureEntry(t, rc, l, in, &l.observed[i]); err != nil {
				return err
			}
		}
		if err := captureMissingEntries(t, rc, l, in); err != nil {
			return err
		}
		if err := recoverCopyReports(t, rc, rule); err != nil {
			return err
		}
	}
	return captureFullTexts(t, rc, in, attachments)
}

// captureEntry compares a linked entry with its link. It links an unlinked one if that is a copy,
// and otherwise emits it as new.
func captureEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, in *plan.Intent, c *connectors.Entry) error {
	if link, linked := l.entryLinks[c.Key]; linked && !entryKeyReused(&link, c) {
		if link.Duplicate {
			if !link.Gone {
				rc.Duplicates = append(rc.Duplicates, link)
			}
			return nil
		}
		return compareEntry(t, rc, l, in, c, &link)
	}
	if carried, err := skipCarriedEntry(t, rc, l, c); err != nil || carried {
		return err
	}
	if c.Author.Self {
		if in != nil && in.Kind == connectors.WriteAddEntry && in.Collection == l.rule.Collection() && mayBeAddedBy(t, rc, in, c) {
			return nil // the open write may have added it; ConfirmWrite decides
		}
		if late, err := captureLateEntry(t, rc, l, in, c); err != nil || late {
			return err
		}
		if matched, err := matchOwnEntry(t, rc, l, c); err != nil || matched || IsDeleteComment(rc, l.rule.Collection(), c) {
			return err
		}
		if textFileName.MatchString(c.Name) { // a lost store wrote it for a text that has changed since
			return nil
		}
	}
	if old, err := beforeCutoff(t, rc, childIDOf(t, rc, l, c), model.Millis(c.At)-rc.ClockAhead.Milliseconds()); err != nil || old {
		return err
	}
	if rc.Origin.IsUndecided(t, l.rule.Collection(), c) {
		return waits.RetryLater(t, rc.System, model.KeyItem(rc.Rec.Key), rc.Attempts, 0)
	}
	sends, problem := l.sends(c)
	if !sends && problem == nil {
		return captureLocalOnlyEntry(t, rc, l, c)
	}
	if c.Author.Self {
		if caughtUp, err := t.FeedCaughtUp(rc.Pact.Name); err != nil {
			return err
		} else if !caughtUp {
			return waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
		}
		if waiting, err := inbox.CountKeyWaits(t.Tx, rc.Pact.Name); err != nil {
			return err
		} else if waiting.Entries > 0 { // it may be the copy of an entry that cannot be opened yet
			return waits.RetryLater(t, rc.System, model.KeyItem(rc.Rec.Key), rc.Attempts, 0)
		}
	}
	if problem == nil {
		if waits, err := requestFileSum(t, rc, l.rule, c); err != nil || waits {
			return err
		}
	}
	if held, err := holdPossibleCopy(t, rc, l, in, c); err != nil || held {
		return err
	}
	return emitNewEntry(t, rc, l, c, problem)
}

// captureLocalOnlyEntry handles an unlinked entry that the binding does not send. If a lost store
// sent it while it was still public, it is linked again so that it can be withdrawn.
func captureLocalOnlyEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) error {
	link := &shadow.EntryLink{Collection: l.rule.Collection(), Key: c.Key, Child: childIDOf(t, rc, l, c), AtMillis: model.Millis(c.At), CreatedHere: true}
	_, emitted, err := loadEntry(t, rc, l.rule, link.Child)
	if err != nil {
		return err
	}
	if !emitted {
		return waits.CloseHold(t, rc.System, link.Child, l.rule.Field())
	}
	if err := putEntryLink(t, rc, link); err != nil {
		return err
	}
	return compareEntry(t, rc, l, nil, c, link)
}

// childIDOf returns the ID of the child record for an unlinked entry.
func childIDOf(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) crdt.RecordID {
	name := c.Key
	if _, reused := l.entryLinks[c.Key]; reused {
		name += "\x00" + strconv.FormatInt(model.Millis(c.At), 10)
	}
	return t.EntryID(rc.System, cmp.Or(c.MergedFrom, rc.Shadow.Key), l.rule.Collection(), name) // stable across a local merge
}

// matchOwnEntry links an entry written by the agent's account to a shared entry that has no other
// local key and matches by content or correlation key. Such an entry is a copy whose write the
// store has forgotten. It reports whether it found a match.
func matchOwnEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) (matched bool, err error) {
	if l.candidates == nil {
		if l.candidates, err = candidateEntries(t, rc, l); err != nil {
			return false, err
		}
	}
	candidates := l.candidates
	if strings.Contains(c.Body, correctionMark) { // it follows a copy that may be linked
		if candidates, err = loadEntries(t, rc, l.rule); err != nil {
			return false, err
		}
	}
	saved, err := record.SavedCheckpoint(t, rc)
	if err != nil {
		return false, err
	}
	var unlinked []*entry
	for i := range candidates {
		e, sourceDigest := candidates[i].shownBy(c), ""
		link, linked, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, e.child)
		if err != nil {
			return false, err
		}
		switch input := entryInputOf(l.rule, e); {
		case linked && link.Key != "" && link.Key != c.Key && (!e.correction || link.CreatedHere):
			continue
		case !e.deleted && entryMatches(rc, l.rule.Collection(), c, &input):
			sourceDigest = model.Digest(e.content)
		case c.Correlation == t.Correlation(rc.Pact, e.child), linked && link.Key == c.Key && !link.Gone, // changed or deleted since
			slices.Contains(saved.Copies, model.CopyHash(c.Key, e.child)):
		default:
			if after, err := addedAfterDeletion(t, rc, l, c, e); err != nil {
				return false, err
			} else if !after {
				unlinked = append(unlinked, e)
			}
			continue
		}
		return true, linkEntry(t, rc, l, c, e.child, sourceDigest)
	}
	if e := findEnclosedEntry(t, l, c, unlinked); e != nil {
		return true, linkEntry(t, rc, l, c, e.child, model.Digest(e.content))
	}
	return false, nil
}

// candidateEntries returns the shared entries, except those with a valid link to a local key.
func candidateEntries(t *txn.Txn, rc *record.Context, l *collectionCtx) ([]entry, error) {
	known, err := loadEntries(t, rc, l.rule)
	if err != nil {
		return nil, err
	}
	unlinked := map[string]bool{}
	for i := range l.observed {
		unlinked[l.observed[i].Key] = l.isUnlinked(&l.observed[i])
	}
	candidates := known[:0]
	for i := range known {
		if link, _, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, known[i].child); err != nil {
			return nil, err
		} else if link.Key == "" || unlinked[link.Key] {
			candidates = append(candidates, known[i])
		}
	}
	return candidates, nil
}

// linkEntry links a local entry to a child record. sourceDigest is the digest of the shared content
// that the entry represents.
func linkEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry, child crdt.RecordID, sourceDigest string) error {
	return putEntryLink(t, rc, &shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: child, ObservedDigest: model.Digest(entryContent(l.rule.Collection(), c)), SharedDigest: sourceDigest,
		AtMillis: model.Millis(c.At), CreatedHere: child == childIDOf(t, rc, l, c),
	})
}

// emitNewEntry emits a new local entry, or holds it if problem is set or the pact rejects it.
func emitNewEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry, problem *model.Problem) error {
	rule := l.rule
	field, ok := rc.Pact.Field(rule.Field())
	if !ok || !field.MayWrite(t.Config.Site) {
		return nil
	}
	child := childIDOf(t, rc, l, c)
	key := rc.ChildKey(rule.Field(), child, pact.FieldEntry)
	existing, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	content := sharedEntryContent(rule, c)
	created, err := entryTime(t, rc, l, c)
	if err != nil {
		return err
	}
	val := entryValue(rc, t.Config.Site, field, c, content, created)
	invalid := pact.CheckValue(field, val)
	if existing.IsZero() && problem == nil && invalid == nil {
		if stopped, err := brakeNewEntry(t, rc, rule, c, child); err != nil || stopped {
			return err
		}
	}
	when := plan.EditTime{At: c.At, Class: crdt.EvidenceHistory}
	live := record.OpSpec{Key: key.Sibling(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), System: rc.System, When: when, Ahead: rc.ClockAhead}
	if !existing.IsZero() { // emitted before the store was restored, perhaps only in part
		if life, err := t.DesiredRegister(live.Key); err != nil {
			return err
		} else if life.IsZero() {
			if _, _, err := record.EmitOp(t, live); err != nil {
				return err
			}
		}
		return compareEntry(t, rc, l, nil, c, &shadow.EntryLink{Collection: rule.Collection(), Key: c.Key, Child: child, CreatedHere: true})
	}
	if problem != nil {
		return holdEntry(t, rc, rule, child, problem.Code, problem.Message, problem.Keep)
	}
	if invalid != nil {
		return holdEntry(t, rc, rule, child, pact.ReasonValue, invalid.Error(), false)
	}
	if _, ok, err := record.EmitOp(t, record.OpSpec{Key: key, Value: val, System: rc.System, When: when, Ahead: rc.ClockAhead}); err != nil || !ok {
		return err
	}
	if _, _, err := record.EmitOp(t, live); err != nil {
		return err
	}
	if err := inbox.AddChild(t.Tx, rc.Pact.Name, rc.Shadow.ID, child); err != nil {
		return err
	}
	if err := waits.CloseHold(t, rc.System, child, rule.Field()); err != nil {
		return err
	}
	if err := recheckSoon(t, rc); err != nil {
		return err
	}
	t.SpendBytes(len(c.Body))
	t.AddEffect(effect.Notice{Kind: effect.NoticeEdit, System: rc.System, Pact: rc.Pact.Name, Record: child, Field: rule.Field()})
	if err := linkEntry(t, rc, l, c, child, model.Digest(content)); err != nil {
		return err
	}
	return waits.EnqueueInOtherSystems(t, rc.System, rc.Pact, rc.Shadow.ID)
}

// entryValue returns the pact value of a local entry.
func entryValue(rc *record.Context, site crdt.Site, field *pact.Field, c *connectors.Entry, content model.Tuple, at time.Time) value.Value {
	author := map[string]value.Value{"name": value.Text(c.Author.Name)}
	if c.Author.Email != "" && slices.Contains(field.Share, "email") {
		author["email"] = value.Text(c.Author.Email)
	}
	isHelpDesk := rc.Sys.Capabilities.IsHelpDesk()
	switch isUnnamed := site == model.UnnamedSite; { // see entry.system and entry.source
	case isHelpDesk && isUnnamed:
		author["system"] = value.Text(helpDeskPrefix + rc.System)
	case !isHelpDesk && (isUnnamed || field.Type == pact.TypeComments):
		author["system"] = value.Text(rc.System)
	}
	all := maps.Clone(content)
	all["parent"], all["author"], all["at"] = value.Bytes(rc.Shadow.ID[:]), value.Map(author), value.Time(at)
	return value.Map(all)
}

// holdEntry holds one local entry. Other entries keep syncing.
func holdEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, child crdt.RecordID, code, message string, quiet bool) error {
	return waits.OpenHold(t, model.Hold{
		System: rc.System, Record: child, Field: rule.Field(), Key: rc.Shadow.Key,
		Code: code, Message: message, Outgoing: true, Quiet: quiet,
	})
}

// entryTime returns the time that the pact stores for the new local entry c. Other sites
// sort by it, so it is at least a millisecond after that of the preceding entry of this
// site. That keeps the source order when a system reports only whole seconds, and when
// the estimate of its clock changes between two reads.
func entryTime(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) (time.Time, error) {
	at := c.At
	if rc.ClockAhead.Abs() >= plan.MinClockCorrection {
		at = at.Add(-rc.ClockAhead)
	}
	for i := l.position - 1; i >= l.searched && !at.IsZero(); i-- {
		before := &l.observed[i]
		if diff := c.At.Sub(before.At); diff < 0 || diff > MaxOrphanTimeDiff {
			break
		}
		child := childIDOf(t, rc, l, before)
		if link, linked := l.entryLinks[before.Key]; linked && !entryKeyReused(&link, before) {
			child = link.Child
		}
		e, sent, err := loadEntry(t, rc, l.rule, child)
		if err != nil {
			return at, err
		}
		if sent && e.site == t.Config.Site {
			return time.UnixMilli(max(at.UnixMilli(), e.atMillis+1)), nil
		}
	}
	if !at.IsZero() {
		l.searched = l.position
	}
	return at, nil
}

// IsDeleteComment reports whether an entry is the delete policy's comment, which is never shared.
func IsDeleteComment(rc *record.Context, collection connectors.Collection, c *connectors.Entry) bool {
	note := connectors.EntryInput{Body: rc.Sys.OnDelete.Comment}
	return note.Body != "" && collection == connectors.Comments && c.Author.Self && entryMatches(rc, collection, c, &note)
}

// putEntryLink stores a new or changed entry link and charges it to the step's budget.
func putEntryLink(t *txn.Txn, rc *record.Context, link *shadow.EntryLink) error {
	t.SpendRow()
	return shadow.PutEntryLink(t.Tx, rc.System, rc.Shadow.ID, link)
}
