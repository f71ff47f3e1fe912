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
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file finds the comments, worklogs and files that users have added to a linked record, and shares them. It starts at
// [Capture]. Changes and deletes of entries that are linked already are in edit.go.
//
// The main risk is to mistake a copy without a link for a new entry, and so to send a comment back to its author.

// collectionCtx holds one child collection of a freshly read record, with its entry links.
type collectionCtx struct {
	// rule is the binding's rule for the collection.
	rule model.CollectionRule
	// field is rule.Field(), the pact's field for the collection.
	field      crdt.Field
	collection connectors.Collection
	// observed has the local entries, as the read returned them.
	observed []connectors.Entry
	// entryLinks has the entry links by local key.
	entryLinks map[string]shadow.EntryLink
	// position is the index in observed of the entry that is being captured.
	position int
	// searched is the index in observed at which entryTime stops searching backward, because it has searched there before.
	searched int
	// withheld says, by the local key of a file, whether the file's comment keeps the file from being sent.
	withheld map[string]withholding
	// foreign has the local keys of the entries that the agent wrote for another sync, and that this sync must not pass on.
	foreign map[string]bool
	// replaced has the local keys of the linked files whose content has changed.
	replaced map[string]bool
	// counted is true if a withdrawal of this read has passed the brake; see holdWithdrawal.
	counted bool
	// files groups the new files by their comments. It is set only during Capture, and only if a new file has a comment.
	files *newFiles
	// fullTextLinks has the links of the files that carry over-long texts; see fulltext.go. These links are not in entryLinks.
	fullTextLinks map[string]shadow.EntryLink
	// candidates has the shared entries that an unlinked local entry may match. It is computed on first use.
	candidates []entry
	// byContent has the observed entries by the digest of their content. It is computed on first use.
	byContent map[string][]*connectors.Entry
}

func newCollection(rule model.CollectionRule, observed []connectors.Entry, links map[string]shadow.EntryLink) *collectionCtx {
	return &collectionCtx{rule: rule, field: rule.Field(), collection: rule.Collection(), observed: observed, entryLinks: links}
}

// isUnlinked reports whether c has no entry link. The link of an earlier entry with the same key does not count.
func (l *collectionCtx) isUnlinked(c *connectors.Entry) bool {
	link, linked := l.entryLinks[c.Key]
	return !linked || entryKeyReused(&link, c)
}

// originalLink returns the link of a local entry that is the original of child.
func (l *collectionCtx) originalLink(c *connectors.Entry, child crdt.RecordID) shadow.EntryLink {
	return shadow.EntryLink{Collection: l.collection, Key: c.Key, Child: child, AtMillis: model.Millis(c.At), CreatedHere: true}
}

// loadCollection returns one collection of the record that was just read. For attachments, it also updates what the store has
// about each file, and fills in the known hashes.
func loadCollection(p *Planner, rule model.CollectionRule) *collectionCtx {
	entryLinks := p.Links.In(rule.Collection())
	l := newCollection(rule, observedEntries(p, rule.Collection()), entryLinks)
	if l.foreign = foreignEntries(p, l); rule.Collection() != connectors.Attachments {
		return l
	}
	l.observed, l.fullTextLinks = slices.Clone(l.observed), maps.Clone(entryLinks)
	maps.DeleteFunc(l.fullTextLinks, func(key string, _ shadow.EntryLink) bool { return !IsFullText(key) })
	maps.DeleteFunc(l.entryLinks, func(key string, _ shadow.EntryLink) bool { return IsFullText(key) })
	l.replaced = trackFileContents(p, l)
	fillFileSums(p, l.observed)
	l.withheld = trackFileComments(p)
	return l
}

// Capture emits ops for the entries that users added, changed or deleted in a record's child collections. in is the record's open
// write, or nil.
//
// It returns the links of the duplicates. A duplicate is a second copy of an entry, which appears if a write times out, is
// repeated, and then takes effect after all. Pass the result to [RemoveDuplicateEntry].
func Capture(p *Planner, in *plan.Intent) (duplicates []shadow.EntryLink) {
	p = &Planner{Planner: p.Planner, EntryFacts: p.EntryFacts, LastWriteFailed: p.LastWriteFailed}
	captureCollections(p, in)
	return p.duplicates
}

// captureCollections does the work of [Capture]. If the step's budget runs out, it queues the record again and stops.
func captureCollections(p *Planner, in *plan.Intent) {
	// A user's record has just been shared, so its shadow has no update time yet. The user may soon correct its description.
	// RecheckSoon has the record read again for a while, in a system that does not list edits of comments.
	if p.Shadow.Updated == 0 && !p.Rec.CreatedBy.Self && len(p.Sys.Binding.Collections()) > 0 {
		p.Do(plan.RecheckSoon)
	}
	saveAccount(p)
	saveLossTime(p)
	saveLooseFileTime(p)
	var attachments *collectionCtx
	files := loadNewFiles(p, in)
	for _, rule := range filesLast(p.Sys.Binding.Collections()) {
		l := loadCollection(p, rule)
		if l.files = files; rule.Collection() == connectors.Attachments {
			attachments = l
		}
		adoptOrphans(p, l, in)
		for i := range l.observed {
			if p.BudgetExhausted() {
				p.Requeue() // continue in another transaction
				return
			}
			l.position = i
			captureEntry(p, l, in, &l.observed[i])
		}
		withdrawFormerOriginals(p, l)
		unshareMissingOriginals(p, l)
		captureMissingEntries(p, l, in)
		recoverCopyReports(p, rule)
	}
	captureFullTexts(p, in, attachments)
}

// filesLast returns the rules with the rule for attachments at the end, so that each comment can take its files along.
func filesLast(rules []model.CollectionRule) []model.CollectionRule {
	i := slices.IndexFunc(rules, func(rule model.CollectionRule) bool { return rule.Collection() == connectors.Attachments })
	if i < 0 || i == len(rules)-1 {
		return rules
	}
	return slices.Concat(rules[:i], rules[i+1:], rules[i:i+1])
}

// captureEntry handles the local entry c. A linked entry is checked for changes. An unlinked entry is linked if it turns out to
// be a copy, and is otherwise shared as a new entry.
func captureEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) {
	if link, linked := l.entryLinks[c.Key]; linked && !entryKeyReused(&link, c) {
		if link.Duplicate {
			if !link.Gone {
				p.duplicates = append(p.duplicates, link)
			}
			return
		}
		compareEntry(p, l, in, c, &link)
		return
	}
	ready, problem := prepareNewEntry(p, l, in, c)
	// A comment's new files are emitted before the comment. emitFilesOf does that, and returns true if the comment must wait for
	// them. A comment that the pact has already does not wait: without its link, it would be copied into its own record.
	if !ready || problem == nil && !isSent(p, l, c) && emitFilesOf(p, l, in, c, childIDOf(p, l, c)) {
		return
	}
	if comment, wait := sentCommentOf(p, l, c); !wait && !holdPossibleCopy(p, l, in, c) {
		emitNewEntry(p, l, c, problem, comment)
	}
}

// prepareNewEntry decides what happens to the unlinked entry c. If ready is true and problem is nil, the caller shares the entry.
// If ready is true and problem is set, the caller holds the entry. If ready is false, nothing is left to do: the entry was linked
// as a copy, is not meant to be shared, or waits, for example for the hash of a file.
func prepareNewEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) (ready bool, problem *model.Problem) {
	// The entry was synced as part of a ticket that a user has merged into this ticket, or the agent wrote the entry itself.
	if skipCarriedEntry(p, l, c) || c.Author.Self && !isSent(p, l, c) && recognizeOwnEntry(p, l, in, c) {
		return false, nil
	}
	// Another tool had synced the entry before an operator linked the record with its existing copy.
	if beforeCutoff(p, p.Shadow.ID, childIDOf(p, l, c), agentMillis(p, c.At)) {
		return false, nil
	}
	if p.Origin.IsUndecided(p.Env, l.collection, c) {
		p.WaitLonger("another sync may be adding the same entry")
		return false, nil
	}
	sends, problem := l.sends(c)
	switch {
	case !sends && problem == nil:
		captureLocalOnlyEntry(p, l, c)
	case c.Author.Self && !p.IsCaughtUp():
		p.WaitBriefly("the feed may show that an entry is a copy")
	case c.Author.Self && p.KeyWaits.GetEntries() > 0:
		p.WaitLonger("an entry may be the copy of one whose encryption key has not arrived")
	default:
		// An entry with a problem is ready to be held. A file may still have to wait, for two reasons: it is loose, which means that
		// its comment is unknown, or its hash is unknown. The two calls arrange that wait, or hold the file.
		return problem != nil || !keepLooseFile(p, l, c) && !requestFileSum(p, l.rule, c), problem
	}
	return false, nil
}

// recognizeOwnEntry reports whether the agent itself wrote c, an unlinked entry of the agent's account, and links c if it can.
// The account alone does not prove that, because a person or a script may use the same account.
func recognizeOwnEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) bool {
	if slices.ContainsFunc(in.Adds(l.collection), func(add *plan.Intent) bool { return mayBeAddedBy(p, add, c) }) {
		// The open write may have added the entry, and ConfirmWrite decides whether it did.
		return true
	}
	// The entry is the agent's if it comes from a write that had timed out, if it matches a shared entry, if an earlier sync has
	// added it, or if it is the comment of on_delete. The first two calls also link the entry.
	return captureLateEntry(p, l, in, c) || matchOwnEntry(p, l, c) || isFormerCopy(p, c) || IsDeleteComment(p, l.collection, c) ||
		textFileName.MatchString(c.Name) // the file of a long text that has changed since, written before the store was lost
}

// agentMillis converts a time on the system's clock to the agent's.
func agentMillis(p *Planner, at time.Time) int64 {
	return model.Millis(at) - p.ClockAhead.Milliseconds()
}

// captureLocalOnlyEntry handles an unlinked entry that the binding does not send, such as an internal note. Usually the entry
// just stays here. But the agent may have sent the entry while it was public, and then lost its store. In that case the entry is
// linked again, so that it can be withdrawn.
func captureLocalOnlyEntry(p *Planner, l *collectionCtx, c *connectors.Entry) {
	link := new(l.originalLink(c, childIDOf(p, l, c)))
	_, emitted := loadEntry(p, l.rule, link.Child)
	if !emitted {
		// This system sends nothing, but the comment seems to be meant for the other side. Its author gets a note that nobody there
		// sees it.
		if l.collection == connectors.Comments && p.Sys.IntroField != "" && plan.IsUnheard(c, p.Now) && p.IsOneWayCopy() {
			p.Notify(effect.Notice{Kind: effect.NoticeUnheard, Record: p.Shadow.ID})
		}
		p.CloseHold(link.Child, l.field)
		return
	}
	putEntryLink(p, link)
	compareEntry(p, l, nil, c, link)
}

// childIDOf returns the ID of the child record for an unlinked entry.
func childIDOf(p *Planner, l *collectionCtx, c *connectors.Entry) crdt.RecordID {
	_, reused := l.entryLinks[c.Key]
	return LocalEntryID(p, p.Shadow.Key, l.collection, c, reused || isSharedElsewhere(p, l, c))
}

// isSharedElsewhere reports whether the usual ID of c belongs to an entry of another shared record. That happens if an operator
// unlinks a ticket whose comments have synced, and links it to another record. The comments are then new in that record.
func isSharedElsewhere(p *Planner, l *collectionCtx, c *connectors.Entry) bool {
	child := LocalEntryID(p, p.Shadow.Key, l.collection, c, false)
	val, shared := p.Readable(new(p.Desired(p.ChildKey(l.field, child, pact.FieldEntry))))
	parent, hasParent := val.Get("parent")
	// An entry keeps its ID when a user merges its ticket into another.
	return shared && hasParent && c.MergedFrom == "" && !ownsEntry(p, parent.AsBytes())
}

// matchOwnEntry looks for the shared entry of which c, an unlinked entry of the agent's account, is a copy. This happens when the
// store has forgotten the write, for example after a restore. The function links c and reports true if it finds the shared entry.
//
// It first looks for equal content, for the correlation key, or for a record of the copy in an old link or in the shadow digest.
// It then falls back on a shared entry whose text c contains. A shared entry that is linked to another local entry does not
// match, unless c is a correction: a further copy with the edited text of a comment that the system cannot update.
func matchOwnEntry(p *Planner, l *collectionCtx, c *connectors.Entry) (matched bool) {
	if l.candidates == nil {
		l.candidates = candidateEntries(p, l)
	}
	candidates := l.candidates
	// A correction follows an earlier copy, so its shared entry may be linked already.
	if strings.Contains(c.Body, wording.Correction) {
		candidates = loadEntries(p, l.rule)
	}
	saved := p.ShadowDigest()
	var unlinked []*entry
	for i := range candidates {
		e, sourceDigest := candidates[i].shownBy(p, c), ""
		link, linked := p.Links.Of(e.child)
		linkedElsewhere := linked && link.Key != "" && link.Key != c.Key
		switch input := entryInputOf(l.rule, e); {
		case linkedElsewhere && (!e.correction || link.CreatedHere):
			continue
		case !e.deleted && entryMatches(p, l.collection, c, &input):
			sourceDigest = e.digest()
		// In these cases c is known to be the copy of e, although e was changed or deleted since: c has the correlation key of e, or a
		// link, the shadow digest or an earlier sync names c as its copy.
		case c.Correlation == p.Correlation(p.Pact, e.child), linked && link.Key == c.Key && !link.Gone,
			slices.Contains(saved.Copies, model.CopyHash(c.Key, e.child)), isOutdatedFormerCopy(p, l, c, e):
			// If e was never edited, the system has added the further text of c, such as a footer.
			if !e.deleted && enclosesEntry(l.collection, c, &input) && p.Desired(p.ChildKey(l.field, e.child, pact.FieldEntry)).Op.Base.Pred.IsZero() &&
				!isOutdatedFormerCopy(p, l, c, e) {
				sourceDigest = e.digest()
			}
		default:
			if !addedAfterDeletion(p, l, c, e) {
				unlinked = append(unlinked, e)
			}
			continue
		}
		linkEntry(p, l, c, e.child, sourceDigest)
		return true
	}
	if e := cmp.Or(findEnclosedEntry(p, l, c, unlinked), findFormerOriginal(p, l, c, unlinked)); e != nil {
		linkEntry(p, l, c, e.child, e.digest())
		return true
	}
	return false
}

// candidateEntries returns the shared entries that are not linked to a local entry. A link does not count if a newer local entry
// has reused its key.
func candidateEntries(p *Planner, l *collectionCtx) []entry {
	known := loadEntries(p, l.rule)
	unlinked := map[string]bool{}
	for i := range l.observed {
		unlinked[l.observed[i].Key] = l.isUnlinked(&l.observed[i])
	}
	return slices.DeleteFunc(known, func(e entry) bool {
		link, _ := p.Links.Of(e.child)
		return link.Key != "" && !unlinked[link.Key]
	})
}

// linkEntry links a local entry to a child record. sourceDigest is the digest of the shared content
// that the entry represents.
func linkEntry(p *Planner, l *collectionCtx, c *connectors.Entry, child crdt.RecordID, sourceDigest string) {
	link := &shadow.EntryLink{
		Collection: l.collection, Key: c.Key, Child: child, ObservedDigest: localDigest(l.collection, c), SharedDigest: sourceDigest,
		AtMillis: model.Millis(c.At), CreatedHere: child == childIDOf(p, l, c),
	}
	original, _ := loadEntry(p, l.rule, child)
	link.OriginalMillis = original.atMillis
	putEntryLink(p, link)
}

// emitNewEntry shares the new local entry c and links it. It holds the entry instead if problem is set, if the pact rejects the
// content, or if the brake stops it. If c is a file of a comment, comment is the ID of that shared comment. Otherwise it is zero.
func emitNewEntry(p *Planner, l *collectionCtx, c *connectors.Entry, problem *model.Problem, comment crdt.RecordID) {
	rule := l.rule
	field, ok := p.Pact.Field(rule.Field())
	if !ok || !field.MayWrite(p.Config.Site) {
		return
	}
	child := childIDOf(p, l, c)
	key := p.ChildKey(rule.Field(), child, pact.FieldEntry)
	existing := p.Desired(key)
	content := sharedEntryContent(p, rule, c)
	parts := maps.Clone(content)
	if !comment.IsZero() {
		parts[partComment] = value.Bytes(comment[:])
	}
	val := entryValue(p, rule, c, parts, entryTime(p, l, c))
	invalid := pact.CheckValue(field, val)
	if existing.IsZero() && problem == nil && invalid == nil && brakeNewEntry(p, rule, c, child) {
		return
	}
	when := plan.EditTime{At: c.At, Class: crdt.EvidenceHistory}
	live := plan.Op{Key: key.Sibling(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), When: when, Ahead: p.ClockAhead}
	// The pact has the entry already, because it was emitted before the store was restored. Its lifecycle op may be missing.
	if !existing.IsZero() {
		if life := p.Desired(live.Key); life.IsZero() {
			p.Emit(&live)
		}
		// The link is stored first, because an edit of the entry may have to wait.
		link := new(l.originalLink(c, child))
		putEntryLink(p, link)
		compareEntry(p, l, nil, c, link)
		return
	}
	if problem != nil {
		holdEntry(p, rule, child, problem.Code, problem.Message, problem.Keep)
		return
	}
	if invalid != nil {
		holdEntry(p, rule, child, pact.ReasonValue, invalid.Error(), false)
		return
	}
	if _, ok := p.Emit(&plan.Op{Key: key, Value: val, When: when, Ahead: p.ClockAhead}); !ok {
		return
	}
	p.Emit(&live)
	addChild(p, child)
	p.CloseHold(child, rule.Field())
	p.Do(plan.RecheckSoon)
	p.SpendBytes(len(c.Body))
	p.Notify(effect.Notice{Kind: effect.NoticeEdit, Record: child, Parent: p.Shadow.ID, Field: rule.Field()})
	linkEntry(p, l, c, child, model.Digest(content))
	p.Do(plan.WakeOtherSystems)
}

// entryValue returns the value of the shared entry for c: the given content, plus the parent record, the author and the time at.
func entryValue(p *Planner, rule model.CollectionRule, c *connectors.Entry, content map[string]value.Value, at time.Time) value.Value {
	who, _ := authorAndText(p, rule, c)
	author := map[string]value.Value{"name": value.Text(who.Name), "source": value.Text(p.Sys.SourceName())}
	isRelayed := who.Side.Name != ""
	// A comment that is passed on from another sync names its source only within one company, because a partner must not
	// learn the name of another partner.
	if isRelayed && len(p.Pact.Members) == 1 && p.Sys.Company == "" {
		author["source"] = value.Text(who.Side.Name)
	}
	if who.Customer || isRelayed && p.IsCustomersTicket() {
		author["role"] = value.Text(roleCustomer)
	}
	if c.Author.Email != "" && slices.Contains(p.PactField(rule.Field()).Share, "email") && !isRelayed {
		author["email"] = value.Text(c.Author.Email)
	}
	// A ticket that follows another record receives only the comments that name a system. A help desk's comments name none, and so
	// stay out of such tickets.
	if !p.Sys.Capabilities.IsHelpDesk() { // see entry.system
		author["system"] = value.Text(p.System)
	}
	all := maps.Clone(content)
	all["parent"], all["author"], all["at"] = value.Bytes(p.Shadow.ID[:]), value.Map(author), value.Time(at)
	return value.Map(all)
}

// holdEntry holds one local entry. Other entries keep syncing. If quiet is true, the hold alerts nobody.
func holdEntry(p *Planner, rule model.CollectionRule, child crdt.RecordID, code, message string, quiet bool) {
	h := outgoingHold(p, rule, child, code, message)
	h.Quiet = quiet
	p.OpenHold(h)
}

// outgoingHold returns a hold on a local entry.
func outgoingHold(p *Planner, rule model.CollectionRule, child crdt.RecordID, code, message string) model.Hold {
	return model.Hold{Record: child, Field: rule.Field(), Key: p.Shadow.Key, Code: code, Message: message, Outgoing: true}
}

// entryTime returns the time that the pact stores for the new local entry c. Other sites sort entries by that time, so it is at
// least a millisecond after the time of this site's preceding entry. Two comments thus keep their order even if the system
// reports only whole seconds, or if the estimate of its clock changes between two reads.
func entryTime(p *Planner, l *collectionCtx, c *connectors.Entry) time.Time {
	// A comment that an earlier sync has sent keeps the time that it had then, because other systems recognize its copies by the
	// time.
	if millis, ok := formerOriginals(p, l)[c.Key]; ok {
		return time.UnixMilli(millis)
	}
	at := c.At
	if p.ClockAhead.Abs() >= plan.MinClockCorrection {
		at = at.Add(-p.ClockAhead)
	}
	for i := l.position - 1; i >= l.searched && !at.IsZero(); i-- {
		before := &l.observed[i]
		if diff := c.At.Sub(before.At); diff < 0 || diff > MaxOrphanTimeDiff {
			break
		}
		child := childIDOf(p, l, before)
		if !l.isUnlinked(before) {
			child = l.entryLinks[before.Key].Child
		}
		e, sent := loadEntry(p, l.rule, child)
		if sent && e.site == p.Config.Site {
			return time.UnixMilli(max(at.UnixMilli(), e.atMillis+1))
		}
	}
	if !at.IsZero() {
		l.searched = l.position
	}
	return at
}

// IsDeleteComment reports whether c is the comment that the binding's on_delete adds when another side deletes the record. That
// comment is never shared.
func IsDeleteComment(p *Planner, collection connectors.Collection, c *connectors.Entry) bool {
	note := connectors.EntryInput{Body: p.Sys.OnDelete.Comment}
	return note.Body != "" && collection == connectors.Comments && c.Author.Self && entryMatches(p, collection, c, &note)
}

// putEntryLink stores a new or changed entry link and charges it to the step's budget.
func putEntryLink(p *Planner, link *shadow.EntryLink) {
	p.SpendRow()
	setEntryLink(p, link)
}

// LocalEntryID returns the ID of the child record for the entry c of the local record key. reused is true if the ID that follows from
// the two keys is taken, as when an earlier entry had the same key as c. The ID then also depends on the time of c.
func LocalEntryID(p *Planner, key connectors.Key, collection connectors.Collection, c *connectors.Entry, reused bool) crdt.RecordID {
	name := c.Key
	if reused {
		name += "\x00" + strconv.FormatInt(model.Millis(c.At), 10)
	}
	if c.MergedFrom != connectors.UnknownRecord {
		key = cmp.Or(c.MergedFrom, key) // the entry keeps its ID when a user merges its ticket into another
	}
	return p.EntryID(key, collection, name)
}

// setEntryLink stores a new or changed entry link. Unlike putEntryLink, it does not charge the step's budget.
func setEntryLink(p *Planner, link *shadow.EntryLink) {
	p.Links.Put(*link)
	p.Do(plan.PutEntryLink{Parent: p.Shadow.ID, Link: *link})
}

// unlinkEntry ends an entry link, and marks it as gone.
func unlinkEntry(p *Planner, link *shadow.EntryLink) {
	link.Gone = true
	p.Links.Unlink(*link)
	p.Do(plan.UnlinkEntry{Link: *link})
}

// addChild adds an entry that was just emitted to the record's list of shared entries. The next read then finds the entry even if
// the feed has not returned its ops yet.
func addChild(p *Planner, child crdt.RecordID) {
	if children := p.Children; !slices.Contains(children[p.Shadow.ID], child) {
		children[p.Shadow.ID] = append(children[p.Shadow.ID], child)
		p.Do(plan.AddChild{Child: child})
	}
}
