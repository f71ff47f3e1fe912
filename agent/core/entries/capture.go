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

// collectionCtx holds one child collection of a freshly read record, with its entry links.
type collectionCtx struct {
	rule       model.CollectionRule
	field      crdt.Field            // of rule
	collection connectors.Collection // of rule
	observed   []connectors.Entry
	entryLinks map[string]shadow.EntryLink // by local key
	position   int                         // index in observed of the entry being captured
	searched   int                         // entryTime found no sent entry before this index
	withheld   map[string]withholding      // the files that their comments keep from being sent, by local key
	foreign    map[string]bool             // the entries that came from a sync that does not pass them on, by local key
	replaced   map[string]bool             // the linked files whose content has changed, by local key
	counted    bool                        // a withdrawal of this read has passed the brake
	files      *newFiles                   // nil outside Capture, and unless a new file has a comment
	// fullTextLinks has the links of the files of long texts, which are not in entryLinks.
	fullTextLinks map[string]shadow.EntryLink
	// Computed on first use:
	candidates []entry                        // shared entries that an unlinked entry may match
	byContent  map[string][]*connectors.Entry // observed entries by content digest
}

func newCollection(rule model.CollectionRule, observed []connectors.Entry, links map[string]shadow.EntryLink) *collectionCtx {
	return &collectionCtx{rule: rule, field: rule.Field(), collection: rule.Collection(), observed: observed, entryLinks: links}
}

func (l *collectionCtx) isUnlinked(c *connectors.Entry) bool {
	link, linked := l.entryLinks[c.Key]
	return !linked || entryKeyReused(&link, c)
}

// originalLink returns the link of a local entry that is the original of child.
func (l *collectionCtx) originalLink(c *connectors.Entry, child crdt.RecordID) shadow.EntryLink {
	return shadow.EntryLink{Collection: l.collection, Key: c.Key, Child: child, AtMillis: model.Millis(c.At), CreatedHere: true}
}

func loadCollection(p *Planner, rule model.CollectionRule) *collectionCtx {
	entryLinks := p.Links.In(rule.Collection())
	l := newCollection(rule, p.Rec.Children[rule.Collection()], entryLinks)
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

// Capture emits ops for the entries that users added, changed or deleted in a record's
// child collections. in is the record's open intent, or nil.
//
// The result has the links of the entries that a late write of the agent has added a second time.
func Capture(p *Planner, in *plan.Intent) (duplicates []shadow.EntryLink) {
	p = &Planner{Planner: p.Planner, EntryFacts: p.EntryFacts, LastWriteFailed: p.LastWriteFailed}
	captureCollections(p, in)
	return p.duplicates
}

func captureCollections(p *Planner, in *plan.Intent) {
	if p.Shadow.Updated == 0 && !p.Rec.CreatedBy.Self && len(p.Sys.Binding.Collections()) > 0 { // its description was just shared
		p.Do(plan.RecheckSoon)
	}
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
		captureMissingEntries(p, l, in)
		recoverCopyReports(p, rule)
	}
	captureFullTexts(p, in, attachments)
}

// filesLast returns the rules with the one for attachments at the end, so that each comment can take its files along.
func filesLast(rules []model.CollectionRule) []model.CollectionRule {
	i := slices.IndexFunc(rules, func(rule model.CollectionRule) bool { return rule.Collection() == connectors.Attachments })
	if i < 0 || i == len(rules)-1 {
		return rules
	}
	return slices.Concat(rules[:i], rules[i+1:], rules[i:i+1])
}

// captureEntry compares a linked entry with its link. It links an unlinked one if that is a copy,
// and otherwise emits it as new.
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
	if !ready || problem == nil && emitFilesOf(p, l, in, c, childIDOf(p, l, c)) {
		return
	}
	if comment, wait := sentCommentOf(p, l, c); !wait && !holdPossibleCopy(p, l, in, c) {
		emitNewEntry(p, l, c, problem, comment)
	}
}

// prepareNewEntry reports whether an unlinked entry is ready to be emitted, or to be held for the problem that it returns.
// Otherwise it links the entry as a copy, leaves it out, or starts what the entry waits for.
func prepareNewEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) (ready bool, problem *model.Problem) {
	if skipCarriedEntry(p, l, c) || c.Author.Self && recognizeOwnEntry(p, l, in, c) {
		return false, nil
	}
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
		return problem != nil || !keepLooseFile(p, l, c) && !requestFileSum(p, l.rule, c), problem
	}
	return false, nil
}

// recognizeOwnEntry reports whether the agent has written an unlinked entry of its account, and links it if it can.
func recognizeOwnEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry) bool {
	if slices.ContainsFunc(in.Adds(l.collection), func(add *plan.Intent) bool { return mayBeAddedBy(p, add, c) }) {
		return true // the open write may have added it; ConfirmWrite decides
	}
	return captureLateEntry(p, l, in, c) || matchOwnEntry(p, l, c) || isFormerCopy(p, c) || IsDeleteComment(p, l.collection, c) ||
		textFileName.MatchString(c.Name) // a lost store wrote it for a text that has changed since
}

// agentMillis converts a time on the system's clock to the agent's.
func agentMillis(p *Planner, at time.Time) int64 {
	return model.Millis(at) - p.ClockAhead.Milliseconds()
}

// captureLocalOnlyEntry handles an unlinked entry that the binding does not send. If a lost store
// sent it while it was still public, it is linked again so that it can be withdrawn.
func captureLocalOnlyEntry(p *Planner, l *collectionCtx, c *connectors.Entry) {
	link := new(l.originalLink(c, childIDOf(p, l, c)))
	_, emitted := loadEntry(p, l.rule, link.Child)
	if !emitted {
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
	return LocalEntryID(p, p.Shadow.Key, l.collection, c, reused)
}

// matchOwnEntry links an entry written by the agent's account to a shared entry that has no other
// local key and matches by content or correlation key. Such an entry is a copy whose write the
// store has forgotten. It reports whether it found a match.
func matchOwnEntry(p *Planner, l *collectionCtx, c *connectors.Entry) (matched bool) {
	if l.candidates == nil {
		l.candidates = candidateEntries(p, l)
	}
	candidates := l.candidates
	if strings.Contains(c.Body, wording.Correction) { // it follows a copy that may be linked
		candidates = loadEntries(p, l.rule)
	}
	saved := p.ShadowDigest()
	var unlinked []*entry
	for i := range candidates {
		e, sourceDigest := candidates[i].shownBy(p, c), ""
		link, linked := p.Links.Of(e.child)
		switch input := entryInputOf(l.rule, e); {
		case linked && link.Key != "" && link.Key != c.Key && (!e.correction || link.CreatedHere):
			continue
		case !e.deleted && entryMatches(p, l.collection, c, &input):
			sourceDigest = e.digest()
		case c.Correlation == p.Correlation(p.Pact, e.child), linked && link.Key == c.Key && !link.Gone, // changed or deleted since
			slices.Contains(saved.Copies, model.CopyHash(c.Key, e.child)), isOutdatedFormerCopy(p, l, c, e):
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

// candidateEntries returns the shared entries, except those with a valid link to a local key.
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

// emitNewEntry emits a new local entry, or holds it if problem is set or the pact rejects it. comment is the child
// record of a file's comment, or zero.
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
	if !existing.IsZero() { // emitted before the store was restored, perhaps only in part
		if life := p.Desired(live.Key); life.IsZero() {
			p.Emit(&live)
		}
		compareEntry(p, l, nil, c, &shadow.EntryLink{Collection: rule.Collection(), Key: c.Key, Child: child, CreatedHere: true})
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

// entryValue returns the pact value of a local entry.
func entryValue(p *Planner, rule model.CollectionRule, c *connectors.Entry, content map[string]value.Value, at time.Time) value.Value {
	who, _ := authorAndText(p, rule, c)
	author := map[string]value.Value{"name": value.Text(who.Name), "source": value.Text(p.Sys.Title)}
	isRelayed := who.Side.Name != ""
	if isRelayed && len(p.Pact.Members) == 1 { // a partner must not learn the name of another one
		author["source"] = value.Text(who.Side.Name)
	}
	if who.Customer || isRelayed && p.IsCustomersTicket() {
		author["role"] = value.Text(roleCustomer)
	}
	if c.Author.Email != "" && slices.Contains(p.PactField(rule.Field()).Share, "email") && !isRelayed {
		author["email"] = value.Text(c.Author.Email)
	}
	if !p.Sys.Capabilities.IsHelpDesk() { // see entry.system
		author["system"] = value.Text(p.System)
	}
	all := maps.Clone(content)
	all["parent"], all["author"], all["at"] = value.Bytes(p.Shadow.ID[:]), value.Map(author), value.Time(at)
	return value.Map(all)
}

// holdEntry holds one local entry. Other entries keep syncing.
func holdEntry(p *Planner, rule model.CollectionRule, child crdt.RecordID, code, message string, quiet bool) {
	h := outgoingHold(p, rule, child, code, message)
	h.Quiet = quiet
	p.OpenHold(h)
}

// outgoingHold returns a hold on a local entry.
func outgoingHold(p *Planner, rule model.CollectionRule, child crdt.RecordID, code, message string) model.Hold {
	return model.Hold{Record: child, Field: rule.Field(), Key: p.Shadow.Key, Code: code, Message: message, Outgoing: true}
}

// entryTime returns the time that the pact stores for the new local entry c. Other sites
// sort by it, so it is at least a millisecond after that of the preceding entry of this
// site. That keeps the source order when a system reports only whole seconds, and when
// the estimate of its clock changes between two reads.
func entryTime(p *Planner, l *collectionCtx, c *connectors.Entry) time.Time {
	if millis, ok := formerOriginals(p, l)[c.Key]; ok { // its copies are recognized by that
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

// IsDeleteComment reports whether an entry is the delete policy's comment, which is never shared.
func IsDeleteComment(p *Planner, collection connectors.Collection, c *connectors.Entry) bool {
	note := connectors.EntryInput{Body: p.Sys.OnDelete.Comment}
	return note.Body != "" && collection == connectors.Comments && c.Author.Self && entryMatches(p, collection, c, &note)
}

// putEntryLink stores a new or changed entry link and charges it to the step's budget.
func putEntryLink(p *Planner, link *shadow.EntryLink) {
	p.SpendRow()
	setEntryLink(p, link)
}

// LocalEntryID returns the ID of the child record for an entry of the local record key. reused means that an earlier entry had its key.
func LocalEntryID(p *Planner, key connectors.Key, collection connectors.Collection, c *connectors.Entry, reused bool) crdt.RecordID {
	name := c.Key
	if reused {
		name += "\x00" + strconv.FormatInt(model.Millis(c.At), 10)
	}
	if c.MergedFrom != connectors.UnknownRecord {
		key = cmp.Or(c.MergedFrom, key) // stable across a local merge
	}
	return p.EntryID(key, collection, name)
}

// setEntryLink stores a new or changed entry link.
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

// addChild indexes an entry that was just emitted.
func addChild(p *Planner, child crdt.RecordID) {
	if children := p.Children; !slices.Contains(children[p.Shadow.ID], child) {
		children[p.Shadow.ID] = append(children[p.Shadow.ID], child)
		p.Do(plan.AddChild{Child: child})
	}
}
