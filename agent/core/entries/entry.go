// Package entries has the rules for the child collections of a linked record: comments, worklogs and attachments.
//
// In the pact, each entry is a child record with two registers, its content and its lifecycle. In a system, an entry link
// (shadow.EntryLink) connects that child record to a local entry. The local entry is the original if it was added in that system,
// and a copy if the agent wrote it. Changes sync only from the original. An original that is deleted or made internal is
// withdrawn, and the other systems then remove their copies.
//
// For each read, package stages calls [ConfirmWrite] for an open write, [Capture] to emit local changes, and [Reconcile] to write
// the changes from other systems. A record may have thousands of entries, so Capture and Reconcile stop when the step has used up
// its budget for writes to the store, and queue the record again.
//
// In the rules, c is a local entry as it was just read, e is a shared entry, child is the ID of a shared entry, and in is the
// intent of a write. Author.Self is true for an entry of the agent's account. The Mark of a write is the key of the entry that was
// newest before the write, and not the glossary's mark. Package plan describes the clocks.
//
// An entry may have two holds. The hold under the field "" concerns the writes of its copy, and the hold under the collection's
// field concerns a local change.
//
// A former copy is a copy that an earlier sync has added. A copy is superseded if the agent could not edit it, and has added the
// new text as a further comment. A copy exposes content if it still shows what its author has deleted or edited out. To redact is
// to black out content with the system's own function for that, which some systems allow in place of an update. An overflow is a
// file that the agent attaches because a text is too long for the system.
//
// Within agent, it may import keys/..., store/shadow, store/verified, effect, event, model, plan and wording.
package entries

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file converts between the three forms of an entry: the local entry that a read returns (connectors.Entry), the shared
// entry in the pact (entry), and the input for writing a copy (connectors.EntryInput). It also decides which shared entries
// belong to a record. Three special cases recur:
//
// A follower is a ticket that only receives the status and the comments of another shared record, as when a second customer has
// reported the same bug.
//
// A ticket into which a user has merged other tickets also receives the entries of those tickets. An entry that such a merge has
// moved here is called carried.
//
// A record's cutoff names the entries that another tool had synced before an operator paired the record, which means linking it
// with an existing copy. Those entries are not synced again.
//
// A help desk is a system in which customers write to a company.

// roleCustomer is the role of an author who is a customer.
const roleCustomer = "customer"

// entry is the pact's view of one entry in a child collection.
type entry struct {
	// child is the ID of the entry's child record.
	child       crdt.RecordID
	author      wording.Author
	authorEmail string    // "" unless the pact shares it
	site        crdt.Site // the site that has the original
	// system is the system that has the original. It is "" for a help desk, so that no follower receives a help desk's comments.
	system string
	// atMillis is when the entry was added, on the clock of the agent that shared it.
	atMillis int64
	content  map[string]value.Value // see entryContent
	deleted  bool
	// forceInternal is true if the copy must be internal even if the original is public, for example because the pact says so.
	forceInternal bool
	// version is the op that set the entry's current state: its content op, or its lifecycle op if it
	// was deleted with its content in place.
	version crdt.OpID
	// comment is the ID of the comment with which a file was sent, or zero. The sender chooses the ID, so no entry may have it.
	comment crdt.RecordID
	// overflow is set only for a file that the agent attaches because a text is too long for the system. It has the whole text.
	overflow string
	// correction is true if the copy that is being written or compared is a correction: a further comment with the edited text.
	correction bool
	// attached has the names of the files that the system shows with the copy of a comment. The copy's text omits these names.
	attached []string
	// absent has the names of the images that the copy of a comment only names, because the record lacks their files. address is
	// the URL to which the names of such images link, or "".
	absent  []string
	address string
	// parent is the shared record to which the entry was added.
	parent crdt.RecordID
}

func (e *entry) text(part string) string { return e.content[part].AsText() }

func (e *entry) digest() string { return model.Digest(e.content) }

// internal reports whether a copy of e must be internal.
func (e *entry) internal() bool { return e.forceInternal || e.content["internal"].AsBool() }

// entryContent returns the editable parts of an entry, under the pact's names. The author, time and
// parent are sent only once.
func entryContent(collection connectors.Collection, e *connectors.Entry) map[string]value.Value {
	switch collection {
	case connectors.Attachments:
		return map[string]value.Value{
			"name": value.Text(sanitizeFileName(e.Name)), "media": value.Text(e.Media), "bytes": value.Int(e.Bytes),
			"sha256": value.Bytes(e.Sum[:]), "internal": value.Bool(e.Internal),
		}
	case connectors.Worklogs:
		return map[string]value.Value{"body": value.Text(e.Body), "seconds": value.Int(e.Seconds)}
	}
	return map[string]value.Value{"body": value.Text(e.Body), "internal": value.Bool(e.Internal)}
}

// localDigest returns the digest of a local entry's content.
func localDigest(collection connectors.Collection, e *connectors.Entry) string {
	return model.Digest(entryContent(collection, e))
}

// sharedEntryContent is entryContent with the body converted to the pact's markup.
func sharedEntryContent(p *Planner, rule model.CollectionRule, e *connectors.Entry) map[string]value.Value {
	shared := *e
	_, shared.Body = authorAndText(p, rule, e)
	return entryContent(rule.Collection(), &shared)
}

// authorAndText returns who has written a local entry, and its text in the pact's markup. The entry may be a copy from another
// sync that this sync passes on. The author is then taken from the copy's byline, the line that names the original author, and
// the text is returned without that line.
func authorAndText(p *Planner, rule model.CollectionRule, c *connectors.Entry) (wording.Author, string) {
	text := rule.Text(c.Body, c.Format)
	if p.Copies[rule.Collection()][c.Key] {
		if author, rest, found := wording.CutByline(text); found {
			return author, rest
		}
	}
	return wording.Author{Name: c.Author.Name, Customer: c.Author.Customer}, text
}

// isImmutablePart reports whether a part of an entry is sent only once.
func isImmutablePart(part string) bool {
	return part == "parent" || part == "author" || part == "at" || part == partComment
}

// partComment is the part of an attachment that has the ID of the comment with which it was sent.
const partComment = "comment"

// entryInputOf returns the input for writing a local copy of an entry.
func entryInputOf(rule model.CollectionRule, e *entry) connectors.EntryInput {
	input := connectors.EntryInput{At: time.UnixMilli(e.atMillis).UTC(), Internal: e.internal()}
	if rule.Collection() == connectors.Attachments {
		input.Name, input.Media, input.Bytes = e.text("name"), e.text("media"), e.content["bytes"].AsInt()
		copy(input.Sum[:], e.content["sha256"].AsBytes())
		return input
	}
	input.Body, input.Seconds = rule.Body(e.author, e.copyText(rule)), e.content["seconds"].AsInt()
	if r, ok := rule.(model.PeopleRule); ok {
		var asAuthor bool
		if asAuthor, input.Mentions = r.People(); asAuthor {
			input.Author = e.authorEmail
		}
	}
	return input
}

// secondsTolerance is how much the durations of a worklog may differ between systems. Some store
// minutes, or hundredths of an hour.
const secondsTolerance = 60

// entryMatches reports whether the local entry c is the result of writing input. It ignores changes to
// white space, line ends, and the spelling of the binding's markup.
func entryMatches(p *Planner, collection connectors.Collection, c *connectors.Entry, input *connectors.EntryInput) bool {
	diff := c.Seconds - input.Seconds
	same := model.TrimText(c.Body) == model.TrimText(input.Body) || slices.ContainsFunc(p.Sys.Binding.Collections(), func(rule model.CollectionRule) bool {
		return rule.Collection() == collection &&
			(rule.Text(c.Body, c.Format) == rule.Text(input.Body, "") || differsOnlyInURLs(rule, c.Body, input.Body) || isV02CopyOf(rule, c, input) ||
				isShortenedCopy(rule, c, input))
	})
	return same && -secondsTolerance < diff && diff < secondsTolerance &&
		c.Bytes == input.Bytes && model.NormalizeText(value.Text(c.Name)).Equal(model.NormalizeText(value.Text(input.Name)))
}

// loadEntries returns the pact's entries in one collection of a record, including deleted ones,
// oldest first.
func loadEntries(p *Planner, rule model.CollectionRule) []entry {
	children := p.Children[p.Shadow.Shared()]
	out := mergedEntries(p, rule)
	out = slices.Grow(append(out, overflowEntries(p, rule)...), len(children))
	for _, child := range children {
		// A follower knows each entry under an ID of its own, the alias. For any other record, the alias is the ID itself.
		e, ok := loadEntry(p, rule, p.AliasOf(child))
		if ok {
			out = append(out, e)
		}
	}
	slices.SortFunc(out, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.atMillis, b.atMillis), model.CompareIDs(a.child, b.child))
	})
	return out
}

// loadEntry returns the shared entry child. ok is false if the entry is incomplete, violates the pact, or belongs to another
// collection or record. For a follower, ok is also false unless the entry comes from the system that the follower follows.
func loadEntry(p *Planner, rule model.CollectionRule, child crdt.RecordID) (e entry, ok bool) {
	field, ok := p.Pact.Field(rule.Field())
	if !ok {
		return e, false
	}
	if isOverflow(child) {
		e = lists.Find(overflowEntries(p, rule), func(e entry) bool { return e.child == child })
		return e, e.child == child
	}
	at := p.ChildKey(rule.Field(), child, pact.FieldEntry)
	r := p.Desired(at)
	life := p.Desired(at.Sibling(crdt.FieldLifecycle))
	if life.IsZero() {
		return e, false
	}
	val, isReadable := p.Readable(&r)
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	// CheckFeedOp and CheckValue say why the pact forbids an op or a value. The check is needed because a partner may send anything.
	if !isReadable || lifeErr != nil || p.Pact.CheckFeedOp(&life.Op) != "" || pact.CheckValue(field, val) != nil {
		return e, false
	}
	parent, _ := val.Get("parent")
	if !ownsEntry(p, parent.AsBytes()) {
		return e, false
	}
	e = decodeEntry(child, &r, val)
	e.parent = crdt.RecordID(parent.AsBytes())
	e.author.Side = p.Config.SideOf(e.site, withoutV02Prefix(e.system), e.author.Side.Name)
	// A new copy of an old entry states the time of the original. For an existing copy, shownBy replaces this value.
	e.author.Late = p.Now-e.atMillis > wording.LateAfter.Milliseconds()
	e.forceInternal = field.Visibility == pact.VisibilityInternal || rule.Hides()
	if p.Shadow.IsFollower() {
		if !plan.FollowsSystem(p.Shadow, e.site, e.system) {
			return entry{}, false
		}
		// A follower's copies are internal if the system allows that, because developers may quote or address another customer.
		e.forceInternal = e.forceInternal || capabilitiesOf(p, rule.Collection()).Internal
	}
	switch {
	// A withdrawal first blanks the content and then deletes the entry, and these two ops may arrive apart.
	case e.isBlank():
		e.deleted = l.Deleted || mayWithdraw(p.Pact, field, e.site)
	case l.Deleted:
		e.deleted, e.version = true, life.Op.ID()
	}
	return e, true
}

// decodeEntry returns the entry whose content register r has the decrypted value val.
func decodeEntry(child crdt.RecordID, r *crdt.Register, val value.Value) entry {
	author, _ := val.Get("author")
	name, _ := author.Get("name")
	email, _ := author.Get("email")
	system, _ := author.Get("system")
	source, _ := author.Get("source")
	role, _ := author.Get("role")
	at, _ := val.Get("at")
	e := entry{
		child: child, authorEmail: email.AsText(), site: r.Op.Author.Site, system: system.AsText(), atMillis: at.AsTime().UnixMilli(),
		author:  wording.Author{Name: name.AsText(), Customer: role.AsText() == roleCustomer, Side: wording.Side{Name: source.AsText()}, At: at.AsTime()},
		content: map[string]value.Value{}, version: r.Op.ID(),
	}
	comment, _ := val.Get(partComment)
	copy(e.comment[:], comment.AsBytes())
	for _, part := range val.Keys() {
		if !isImmutablePart(part) {
			e.content[part], _ = val.Get(part)
		}
	}
	return e
}

// SetCutoff sets the cutoff register of a record that an operator pairs. All entries before the time count as synced by another tool.
// The hub stores the register, so it survives the loss of the agent's store.
//
// The register's value is a list that starts with the time. A stored list may go on with the IDs of later entries that count as synced
// too.
func SetCutoff(p *Planner, millis int64) {
	p.SetRegister(p.Key(crdt.CutoffField(p.Config.Site, p.System)), value.List(value.Int(millis)))
}

// mergedEntries returns the entries of the records that were merged into this one.
func mergedEntries(p *Planner, rule model.CollectionRule) (out []entry) {
	// A follower has no merged records, because their entries would include the comments of customers.
	for _, id := range p.Merged {
		for _, child := range p.Children[id] {
			if e, ok := loadEntry(p, rule, child); ok && !beforeCutoff(p, id, child, e.atMillis) {
				out = append(out, e)
			}
		}
	}
	return out
}

// skipCarriedEntry reports whether c must not be shared, because a merge of two tickets has moved it here after it was synced as
// part of the other ticket. A moved entry that was not synced yet counts as new, and the result is false.
func skipCarriedEntry(p *Planner, l *collectionCtx, c *connectors.Entry) bool {
	if c.MergedFrom == "" {
		return false
	}
	child := childIDOf(p, l, c)
	if from, linked := p.Carried[c.MergedFrom]; linked {
		p.Do(plan.DiscoverMerge{Shadow: from.Shadow})
		synced := from.Linked[plan.EntryKey{Collection: l.collection, Key: c.Key}]
		if synced || beforeCutoff(p, from.Shadow.ID, child, agentMillis(p, c.At)) {
			return true
		}
	}
	if c.Author.Self { // a copy, which is never shared
		matchOwnEntry(p, l, c)
		return true
	}
	parent, shared := EntryParent(p.Keys(), p.Pact, new(p.Desired(p.ChildKey(l.field, child, pact.FieldEntry))))
	if !shared || parent == p.Shadow.ID {
		return false
	}
	// The entry link was lost with a store. Without a link, the shared entry would be written back to this system as a copy.
	if _, linked := p.Links.Of(child); !linked {
		link := l.originalLink(c, child)
		p.SpendRow()
		p.Links.PutChild(link)
		p.Do(plan.PutEntryLink{Parent: parent, Link: link})
	}
	return true
}

// Adopt sets the cutoff register of a record that has just been linked again as it was in an earlier sync. f is that former link.
// The register then has two times and no IDs. The first is the earlier sync's cutoff. The second is the time, on the system's
// clock, up to which the entries of the agent's account count as copies from that sync.
func Adopt(p *Planner, f *shadow.Former) {
	if len(p.Sys.Binding.Collections()) > 0 {
		// The end of the earlier sync is converted to the system's clock, with a margin for the error of that conversion.
		ended := f.EndedMillis + (p.ClockAhead + plan.MinClockCorrection).Milliseconds()
		p.SetRegister(p.Key(crdt.CutoffField(p.Config.Site, p.System)), value.List(value.Int(f.CutoffMillis), value.Int(ended)))
	}
}

// isFormerCopy reports whether the agent's account added c in an earlier sync; see [Adopt]. The original of such a copy may not
// be shared in this sync yet.
func isFormerCopy(p *Planner, c *connectors.Entry) bool {
	list, ok := loadCutoff(p, p.Shadow.ID)
	// Only a cutoff that Adopt has set consists of two times. The second time is the end of the earlier sync.
	return ok && c.Author.Self && list.Len() == 2 && list.At(1).Kind() == value.KindInt && model.Millis(c.At) <= list.At(1).AsInt()
}

// loadCutoff returns the value of a record's cutoff register. ok is false if the register is unwritten or invalid.
func loadCutoff(p *Planner, id crdt.RecordID) (list value.Value, ok bool) {
	r := p.Desired(p.KeyOf(id, crdt.CutoffField(p.Config.Site, p.System)))
	if r.IsZero() {
		return list, false
	}
	list, unreadable := p.Open(&r.Op)
	return list, unreadable == nil && list.Kind() == value.KindList && list.Len() > 0
}

// beforeCutoff reports whether another tool synced the entry child, which was added at atMillis, before its record parent was
// paired.
func beforeCutoff(p *Planner, parent, child crdt.RecordID, atMillis int64) bool {
	list, ok := loadCutoff(p, parent)
	if !ok {
		return false
	}
	for i := 1; i < list.Len(); i++ {
		if string(list.At(i).AsBytes()) == string(child[:]) {
			return true
		}
	}
	return atMillis < list.At(0).AsInt()
}

// RuleOf returns a binding's rule for a collection, or nil.
func RuleOf(b model.Binding, collection connectors.Collection) model.CollectionRule {
	return lists.Find(b.Collections(), func(rule model.CollectionRule) bool { return rule.Collection() == collection })
}

// EntryParent returns the parent of an entry register. It reports false if the register is unwritten, cannot be opened or
// violates the pact.
func EntryParent(keys *keyring.Keyring, view *pact.Pact, r *crdt.Register) (parent crdt.RecordID, ok bool) {
	if r.IsZero() || view.CheckFeedOp(&r.Op) != "" {
		return parent, false
	}
	v, unreadable := keys.Open(&r.Op)
	if b, _ := v.Get("parent"); unreadable == nil && len(b.AsBytes()) == len(parent) {
		return crdt.RecordID(b.AsBytes()), true
	}
	return parent, false
}

// ContentDigest returns the digest of the editable parts of v, the value of an entry's register r.
func ContentDigest(r *crdt.Register, v value.Value) string {
	return model.Digest(decodeEntry(r.Op.Key.Record, r, v).content)
}

// ownsEntry reports whether an entry with the given parent belongs in the record's collections.
func ownsEntry(p *Planner, parent []byte) bool {
	return len(parent) == len(p.Shadow.ID) && (crdt.RecordID(parent) == p.Shadow.Shared() || slices.Contains(p.Merged, crdt.RecordID(parent)))
}

func capabilitiesOf(p *Planner, collection connectors.Collection) connectors.CollectionCapabilities {
	return p.Sys.Capabilities.Collections[collection]
}
