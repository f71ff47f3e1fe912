// Package entries has the rules for the child collections of a linked record: comments, worklogs and
// attachments.
//
// In the pact, each entry is a child record with two registers, its content and its lifecycle. In a
// system, an entry link (shadow.EntryLink) connects that child record to the local entry, which is
// either the original or a copy. Changes sync only from the original.
//
// For each read, package stages calls [ConfirmWrite] for an open write, [Capture] to emit local
// changes, and [Reconcile] to write remote ones. A record may have thousands of entries, so these
// stop when the step's write budget is used up, and enqueue the record again.
//
// Within agent, it may import keys/..., store/shadow, store/verified, effect, event, model, plan and wording.
package entries

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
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

// roleCustomer is the role of an author who is a customer.
const roleCustomer = "customer"

// entry is the pact's view of one entry in a child collection.
type entry struct {
	child         crdt.RecordID
	author        wording.Author
	authorEmail   string    // "" unless the pact shares it
	site          crdt.Site // the site that wrote it
	system        string    // the system that wrote it; "" for a help desk, whose comments no follower receives
	atMillis      int64
	content       map[string]value.Value // see entryContent
	deleted       bool
	forceInternal bool // the pact or the binding makes every copy internal
	// version is the op that set the entry's current state: its content op, or its lifecycle op if it
	// was deleted with its content in place.
	version crdt.OpID
	// comment is the partComment of an attachment, or zero. Its author chooses it, so it may name no entry.
	comment crdt.RecordID
	// overflow is the content of the file of a shortened text; see overflowEntries.
	overflow string
	// correction means that the copy in question is a correction; see asCorrection.
	correction bool
	// attached has the names of the files that the system shows with the copy of a comment. Its text does not repeat them.
	attached []string
}

func (e *entry) text(part string) string { return e.content[part].AsText() }

func (e *entry) digest() string { return model.Digest(e.content) }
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

// authorAndText returns who has written a local entry, and its text in the pact's markup. If the entry is a copy that is
// passed on from another sync, the author is the one in its byline, and the text lacks that.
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
		return rule.Collection() == collection && (rule.Text(c.Body, c.Format) == rule.Text(input.Body, "") || differsOnlyInURLs(rule, c.Body, input.Body))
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

// loadEntry reads one entry. ok is false if it is incomplete, violates the pact, or belongs to
// another collection or record. For a follower, it is also false unless the followed system wrote the entry.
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
	if !isReadable || lifeErr != nil || p.Pact.CheckFeedOp(&life.Op) != "" || pact.CheckValue(field, val) != nil {
		return e, false
	}
	parent, _ := val.Get("parent")
	if !ownsEntry(p, parent.AsBytes()) {
		return e, false
	}
	e = decodeEntry(child, &r, val)
	e.author.Side = p.Config.SideOf(e.site, e.system, e.author.Side.Name)
	e.author.Late = p.Now-e.atMillis > wording.LateAfter.Milliseconds() // an existing copy has its own answer; see shownBy
	e.forceInternal = field.Visibility == pact.VisibilityInternal || rule.Hides()
	if p.Shadow.IsFollower() {
		if !plan.FollowsSystem(p.Shadow, e.site, e.system) {
			return entry{}, false
		}
		// Developers may quote or address another customer.
		e.forceInternal = e.forceInternal || capabilitiesOf(p, rule.Collection()).Internal
	}
	switch {
	case e.isBlank(): // the two ops of a withdrawal may arrive apart
		e.deleted = l.Deleted || mayWithdraw(p.Pact, field, e.site)
	case l.Deleted:
		e.deleted, e.version = true, life.Op.ID()
	}
	return e, true
}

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

// cutoffMargin covers coarse timestamps and clock skew. Entries this close to the moment of pairing
// are identified by ID, so that a comment made just after it is never skipped.
const cutoffMargin = 10 * time.Minute

// CutoffValue returns the value of a cutoff register, which lists the entries that another tool
// synced before a record was paired: a time in milliseconds, followed by the IDs of the later
// entries that exist already. The hub stores it, so it survives the loss of the agent's store.
func CutoffValue(p *Planner, e event.PairCommand) value.Value {
	if e.SinceMillis != 0 {
		return value.List(value.Int(e.SinceMillis))
	}
	before := p.Now - cutoffMargin.Milliseconds()
	list := []value.Value{value.Int(before)}
	add := func(child crdt.RecordID, atMillis int64) {
		if atMillis >= before {
			list = append(list, value.Bytes(child[:]))
		}
	}
	for _, rule := range p.Sys.Binding.Collections() {
		for _, c := range e.Entries[rule.Collection()] {
			add(p.EntryID(e.Key, rule.Collection(), c.Key), model.Millis(c.At)-e.ClockAhead.Milliseconds())
		}
		for _, shared := range loadEntries(p, rule) {
			add(shared.child, shared.atMillis)
		}
	}
	return value.List(list...)
}

// mergedEntries returns the entries of the records that were merged into this one.
func mergedEntries(p *Planner, rule model.CollectionRule) (out []entry) {
	for _, id := range p.Merged { // none for a follower, because they would include those of customers
		for _, child := range p.Children[id] {
			if e, ok := loadEntry(p, rule, child); ok && !beforeCutoff(p, id, child, e.atMillis) {
				out = append(out, e)
			}
		}
	}
	return out
}

// skipCarriedEntry reports whether the system moved c here from a record that a user merged into
// this one, after c was synced as part of that record. An entry that was not synced yet counts as new.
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
	if _, linked := p.Links.Of(child); !linked { // the link was lost with a store; without it, the entry would be written back as a copy
		link := l.originalLink(c, child)
		p.SpendRow()
		p.Links.PutChild(link)
		p.Do(plan.PutEntryLink{Parent: parent, Link: link})
	}
	return true
}

// Adopt sets the cutoff register of a record that has just got its former link back. In place of IDs, the register has the time up to
// which the entries of the agent's account are copies, on the system's clock.
func Adopt(p *Planner, f *shadow.Former) {
	if len(p.Sys.Binding.Collections()) > 0 {
		ended := f.EndedMillis + (p.ClockAhead + plan.MinClockCorrection).Milliseconds()
		p.SetRegister(p.Key(crdt.CutoffField(p.Config.Site, p.System)), value.List(value.Int(f.CutoffMillis), value.Int(ended)))
	}
}

// isFormerCopy reports whether the agent's account added c before the record was adopted. Its original may not be shared yet.
func isFormerCopy(p *Planner, c *connectors.Entry) bool {
	list, ok := loadCutoff(p, p.Shadow.ID)
	return ok && c.Author.Self && list.Len() == 2 && list.At(1).Kind() == value.KindInt && model.Millis(c.At) <= list.At(1).AsInt()
}

// loadCutoff returns the value of a record's cutoff register, if it has a valid one.
func loadCutoff(p *Planner, id crdt.RecordID) (list value.Value, ok bool) {
	r := p.Desired(p.KeyOf(id, crdt.CutoffField(p.Config.Site, p.System)))
	if r.IsZero() {
		return list, false
	}
	list, unreadable := p.Open(&r.Op)
	return list, unreadable == nil && list.Kind() == value.KindList && list.Len() > 0
}

// beforeCutoff reports whether another tool synced an entry before its record was paired.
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
