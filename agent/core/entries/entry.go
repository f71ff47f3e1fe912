// Package entries syncs the child collections of a linked record: comments, worklogs and
// attachments.
//
// In the pact, each entry is a child record with two registers, its content and its lifecycle. In a
// system, an entry link (shadow.EntryLink) connects that child record to the local entry, which is
// either the original or a copy. Changes sync only from the original.
//
// For each read, package pipeline calls [ConfirmWrite] for an open write, [Capture] to emit local
// changes, and [Reconcile] to write remote ones. A record may have thousands of entries, so these
// stop when the step's write budget is used up, and enqueue the record again.
//
// The package owns the tables FileSums, FetchedFiles and Rechecks.
//
// Within agent, it may import store/..., effect, event, fields, intents, links, model, plan, record, txn and
// waits.
package entries

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// helpDeskPrefix precedes the name of a help desk in the author of an entry. Only an unnamed site sends that name.
const helpDeskPrefix = "desk:"

// entry is the pact's view of one entry in a child collection.
type entry struct {
	child         crdt.RecordID
	author        string
	authorEmail   string    // "" unless the pact shares it
	site          crdt.Site // the site that wrote it
	system        string    // the system that wrote it; "" for a help desk, whose comments no follower receives
	source        crdt.Site // what its byline shows: the site, or the system of an unnamed one
	atMillis      int64
	content       map[string]value.Value // see entryContent
	deleted       bool
	forceInternal bool // the pact or the binding makes every copy internal
	// version is the op that set the entry's current state: its content op, or its lifecycle op if it
	// was deleted with its content in place.
	version crdt.OpID
	// overflow is the content of the file of a shortened text; see overflowEntries.
	overflow string
	// correction means that the copy in question is a correction; see asCorrection.
	correction bool
}

func (e *entry) text(part string) string { return e.content[part].AsText() }
func (e *entry) internal() bool          { return e.forceInternal || e.content["internal"].AsBool() }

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

// sharedEntryContent is entryContent with the body converted to the pact's markup.
func sharedEntryContent(rule model.CollectionRule, e *connectors.Entry) map[string]value.Value {
	shared := *e
	shared.Body = rule.Text(e.Body, e.Format)
	return entryContent(rule.Collection(), &shared)
}

// isImmutablePart reports whether a part of an entry is sent only once.
func isImmutablePart(part string) bool { return part == "parent" || part == "author" || part == "at" }

// entryInputOf returns the input for writing a local copy of an entry.
func entryInputOf(rule model.CollectionRule, e *entry) connectors.EntryInput {
	if rule.Collection() == connectors.Attachments {
		input := connectors.EntryInput{
			At: time.UnixMilli(e.atMillis).UTC(), Internal: e.internal(), Name: e.text("name"), Media: e.text("media"), Bytes: e.content["bytes"].AsInt(),
		}
		copy(input.Sum[:], e.content["sha256"].AsBytes())
		return input
	}
	at := time.UnixMilli(e.atMillis).UTC()
	input := connectors.EntryInput{
		At: at, Body: rule.Body(e.author, e.source, at, e.copyText()), Internal: e.internal(), Seconds: e.content["seconds"].AsInt(),
	}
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
func entryMatches(rc *record.Context, collection connectors.Collection, c *connectors.Entry, input *connectors.EntryInput) bool {
	diff := c.Seconds - input.Seconds
	same := model.TrimText(c.Body) == model.TrimText(input.Body) || slices.ContainsFunc(rc.Sys.Binding.Collections(), func(rule model.CollectionRule) bool {
		return rule.Collection() == collection && (rule.Text(c.Body, c.Format) == rule.Text(input.Body, "") || differsOnlyInURLs(rule, c.Body, input.Body))
	})
	return same && -secondsTolerance < diff && diff < secondsTolerance &&
		c.Bytes == input.Bytes && model.NormalizeText(value.Text(c.Name)).Equal(model.NormalizeText(value.Text(input.Name)))
}

// loadEntries returns the pact's entries in one collection of a record, including deleted ones,
// oldest first.
func loadEntries(t *txn.Txn, rc *record.Context, rule model.CollectionRule) ([]entry, error) {
	children, err := inbox.Children(t.Tx, rc.Pact.Name, rc.Shadow.Shared())
	if err != nil {
		return nil, err
	}
	out, err := mergedEntries(t, rc, rule)
	if err != nil {
		return nil, err
	}
	overflows, err := overflowEntries(t, rc, rule)
	if err != nil {
		return nil, err
	}
	out = slices.Grow(append(out, overflows...), len(children))
	for _, child := range children {
		e, ok, err := loadEntry(t, rc, rule, rc.AliasOf(child))
		if err != nil {
			return nil, err
		}
		if ok {
			out = append(out, e)
		}
	}
	slices.SortFunc(out, func(a, b entry) int {
		if c := cmp.Compare(a.atMillis, b.atMillis); c != 0 {
			return c
		}
		return bytes.Compare(a.child[:], b.child[:])
	})
	return out, nil
}

// loadEntry reads one entry. ok is false if it is incomplete, violates the pact, or belongs to
// another collection or record. For a follower, it is also false unless the followed system wrote the entry.
func loadEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, child crdt.RecordID) (e entry, ok bool, err error) {
	field, ok := rc.Pact.Field(rule.Field())
	if !ok {
		return e, false, nil
	}
	if isOverflow(child) {
		return loadOverflow(t, rc, rule, child)
	}
	at := rc.ChildKey(rule.Field(), child, pact.FieldEntry)
	r, err := t.DesiredRegister(at)
	if err != nil {
		return e, false, err
	}
	life, err := t.DesiredRegister(at.Sibling(crdt.FieldLifecycle))
	if err != nil || life.IsZero() {
		return e, false, err
	}
	val, isReadable := txn.ReadableValue(t, rc.Pact, &r)
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	if !isReadable || lifeErr != nil || rc.Pact.CheckFeedOp(&life.Op) != "" || pact.CheckValue(field, val) != nil {
		return e, false, nil
	}
	parent, _ := val.Get("parent")
	if owned, err := ownsEntry(t, rc, parent.AsBytes()); err != nil || !owned {
		return e, false, err
	}
	e = decodeEntry(child, &r, val)
	e.forceInternal = field.Visibility == pact.VisibilityInternal || rule.Hides()
	if rc.Shadow.IsFollower() {
		if !record.FollowsSystem(rc.Shadow, e.site, e.system) {
			return entry{}, false, nil
		}
		// Developers may quote or address another customer.
		e.forceInternal = e.forceInternal || rc.Sys.Capabilities.Collections[rule.Collection()].Internal
	}
	switch {
	case e.isBlank(): // the two ops of a withdrawal may arrive apart
		e.deleted = l.Deleted || mayWithdraw(rc.Pact, field, e.site)
	case l.Deleted:
		e.deleted, e.version = true, life.Op.ID()
	}
	return e, true, nil
}

func decodeEntry(child crdt.RecordID, r *crdt.Register, val value.Value) entry {
	author, _ := val.Get("author")
	name, _ := author.Get("name")
	email, _ := author.Get("email")
	system, _ := author.Get("system")
	at, _ := val.Get("at")
	e := entry{
		child: child, author: name.AsText(), authorEmail: email.AsText(), site: r.Op.Author.Site, system: system.AsText(), atMillis: at.AsTime().UnixMilli(),
		content: map[string]value.Value{}, version: r.Op.ID(),
	}
	writer, isHelpDesk := strings.CutPrefix(e.system, helpDeskPrefix)
	if isHelpDesk {
		e.system = ""
	}
	if e.source = e.site; e.site == model.UnnamedSite {
		e.source = crdt.Site(cmp.Or(model.SystemTitle(writer), "another system"))
	}
	for _, part := range val.Keys() {
		if !isImmutablePart(part) {
			e.content[part], _ = val.Get(part)
		}
	}
	return e
}

// EntryParent returns the parent of an entry register. It reports false if the register is
// unwritten, cannot be opened or violates the pact.
func EntryParent(t *txn.Txn, p *pact.Pact, r *crdt.Register) (crdt.RecordID, bool) {
	if r.IsZero() || p.CheckFeedOp(&r.Op) != "" {
		return crdt.RecordID{}, false
	}
	v, err := t.Open(&r.Op)
	if err != nil {
		return crdt.RecordID{}, false
	}
	b, _ := v.Get("parent")
	if len(b.AsBytes()) != len(crdt.RecordID{}) {
		return crdt.RecordID{}, false
	}
	return crdt.RecordID(b.AsBytes()), true
}

// cutoffMargin covers coarse timestamps and clock skew. Entries this close to the moment of pairing
// are identified by ID, so that a comment made just after it is never skipped.
const cutoffMargin = 10 * time.Minute

// CutoffValue returns the value of a cutoff register, which lists the entries that another tool
// synced before a record was paired: a time in milliseconds, followed by the IDs of the later
// entries that exist already. The hub stores it, so it survives the loss of the agent's store.
func CutoffValue(t *txn.Txn, rc *record.Context, e event.PairCommand) (value.Value, error) {
	if e.SinceMillis != 0 {
		return value.List(value.Int(e.SinceMillis)), nil
	}
	before := t.Now - cutoffMargin.Milliseconds()
	list := []value.Value{value.Int(before)}
	add := func(child crdt.RecordID, atMillis int64) {
		if atMillis >= before {
			list = append(list, value.Bytes(child[:]))
		}
	}
	for _, rule := range rc.Sys.Binding.Collections() {
		for _, c := range e.Entries[rule.Collection()] {
			add(t.EntryID(rc.System, e.Key, rule.Collection(), c.Key), model.Millis(c.At)-e.ClockAhead.Milliseconds())
		}
		shared, err := loadEntries(t, rc, rule)
		if err != nil {
			return value.Value{}, err
		}
		for i := range shared {
			add(shared[i].child, shared[i].atMillis)
		}
	}
	return value.List(list...), nil
}

// ownsEntry reports whether an entry with the given parent belongs in rc's collections.
func ownsEntry(t *txn.Txn, rc *record.Context, parent []byte) (bool, error) {
	if len(parent) != len(rc.Shadow.ID) {
		return false, nil
	}
	if own := crdt.RecordID(parent) == rc.Shadow.Shared(); own || rc.Shadow.IsFollower() {
		return own, nil
	}
	survivor, err := links.SurvivorOf(t, rc.System, crdt.RecordID(parent))
	return survivor == rc.Shadow.ID, err
}

// mergedEntries returns the entries of the records that were merged into rc's.
func mergedEntries(t *txn.Txn, rc *record.Context, rule model.CollectionRule) ([]entry, error) {
	if rc.Shadow.IsFollower() { // they would include those of customers
		return nil, nil
	}
	ids, err := links.MergedInto(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return nil, err
	}
	var out []entry
	for _, id := range ids {
		from := &record.Context{System: rc.System, Sys: rc.Sys, Pact: rc.Pact, Shadow: &shadow.Record{ID: id}}
		children, err := inbox.Children(t.Tx, rc.Pact.Name, id)
		if err != nil {
			return nil, err
		}
		for _, child := range children {
			e, ok, err := loadEntry(t, from, rule, child)
			if err != nil {
				return nil, err
			}
			old, err := beforeCutoff(t, from, child, e.atMillis)
			if err != nil {
				return nil, err
			}
			if ok && !old {
				out = append(out, e)
			}
		}
	}
	return out, nil
}

// skipCarriedEntry reports whether the system moved c here from a record that a user merged into
// rc's, after c was synced as part of that record. An entry that was not synced yet counts as new.
func skipCarriedEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) (bool, error) {
	if c.MergedFrom == "" {
		return false, nil
	}
	id, _, err := t.RecordByKey(rc.System, c.MergedFrom)
	if err != nil {
		return false, err
	}
	sh, err := t.LoadShadow(rc.System, id)
	if err != nil {
		return false, err
	}
	child := childIDOf(t, rc, l, c)
	if sh != nil {
		if err := links.DiscoverMerge(t, rc.System, sh); err != nil {
			return false, err
		}
		if linked, err := shadow.HasEntryLink(t.Tx, rc.System, id, l.rule.Collection(), c.Key); err != nil || linked {
			return true, err
		}
		from := &record.Context{System: rc.System, Sys: rc.Sys, Pact: rc.Pact, Shadow: sh}
		if old, err := beforeCutoff(t, from, child, model.Millis(c.At)-rc.ClockAhead.Milliseconds()); err != nil || old {
			return true, err
		}
	}
	if c.Author.Self { // a copy, which is never shared
		_, err := matchOwnEntry(t, rc, l, c)
		return true, err
	}
	r, err := t.DesiredRegister(rc.ChildKey(l.rule.Field(), child, pact.FieldEntry))
	if err != nil {
		return false, err
	}
	parent, shared := EntryParent(t, rc.Pact, &r)
	if !shared || parent == rc.Shadow.ID {
		return false, nil
	}
	if _, linked, err := shadow.EntryLinkOf(t.Tx, rc.System, parent, child); err != nil || linked {
		return true, err
	}
	// The entry link was lost with a store. Without it, the entry would be written back as a copy.
	t.SpendRow()
	return true, shadow.PutEntryLink(t.Tx, rc.System, parent, &shadow.EntryLink{Collection: l.rule.Collection(), Key: c.Key, Child: child, AtMillis: model.Millis(c.At), CreatedHere: true})
}

// HeldEntry returns the index in entries of the entry that the hold h is about, or -1. entries is a
// collection of the local record h.Key, which is linked to parent.
func HeldEntry(tx store.Tx, cfg *model.Config, h *model.Hold, parent crdt.RecordID, collection connectors.Collection, entries []connectors.Entry) (int, error) {
	t := txn.New(tx, cfg, 0)
	if _, err := t.LoadIdentity(); err != nil {
		return -1, err
	}
	link, linked, err := shadow.EntryLinkOf(tx, h.System, parent, h.Record)
	if err != nil {
		return -1, err
	}
	return slices.IndexFunc(entries, func(c connectors.Entry) bool {
		return linked && link.Key == c.Key || t.EntryID(h.System, h.Key, collection, c.Key) == h.Record
	}), nil
}

// beforeCutoff reports whether another tool synced an entry before its record was paired.
func beforeCutoff(t *txn.Txn, rc *record.Context, child crdt.RecordID, atMillis int64) (bool, error) {
	r, err := t.DesiredRegister(rc.Key(crdt.CutoffField(t.Config.Site, rc.System)))
	if err != nil || r.IsZero() {
		return false, err
	}
	list, unreadable := t.Open(&r.Op)
	if unreadable != nil || list.Kind() != value.KindList || list.Len() == 0 {
		return false, nil
	}
	for i := 1; i < list.Len(); i++ {
		if string(list.At(i).AsBytes()) == string(child[:]) {
			return true, nil
		}
	}
	return atMillis < list.At(0).AsInt(), nil
}

// HoldIfUnreadable holds a received entry that fails authentication, cannot be decoded, or fits only
// an earlier version of the pact, in each system that would receive it, and closes that hold for any
// other version. The hold names no local record, because the entry's parent is part of its value.
func HoldIfUnreadable(t *txn.Txn, p *pact.Pact, content *crdt.Register) error {
	key := content.Op.Key
	isUnreadable := func(code string) bool {
		return code == txn.CodeForged || code == txn.CodeUnreadable || code == pact.ReasonValue || code == pact.ReasonVersion
	}
	val, code, message := txn.CheckRegister(t, p, content)
	if code == "" {
		if message = txn.OutdatedValue(p, &content.Op, val); message != "" {
			code = pact.ReasonValue
		}
	}
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		if !slices.ContainsFunc(t.Config.Systems[system].Binding.Collections(), func(rule model.CollectionRule) bool {
			return rule.Receives() && p.EntriesType(rule.Field()) == key.Type
		}) {
			continue
		}
		old, _, err := waits.LoadHold(t, system, key.Record, "")
		if err != nil {
			return err
		}
		if isUnreadable(code) {
			err = waits.OpenHold(t, model.Hold{System: system, Record: key.Record, Code: code, Message: message, Version: content.Op.ID()})
		} else if isUnreadable(old.Code) && !old.Outgoing {
			err = waits.CloseHold(t, system, key.Record, "")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
