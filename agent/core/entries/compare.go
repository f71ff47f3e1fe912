package entries

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file compares a record's comments, worklogs and files with the pact for "entente verify", and gives a reason for each
// difference. It starts at [Compare]. A local entry is an original if it was added in this system, and a copy if the agent wrote
// it.

const hiddenEntries = "the system does not return all entries to Entente's account"

// Compare returns the entries in which the record that was just read differs from the pact. It uses the entry links to find which
// local entry belongs to which shared entry, and then compares the actual contents. It leaves out the local entries that the
// binding does not send, and the files that stand in for long texts. The step must be a dry run.
func Compare(p *Planner) (out []verified.Difference) {
	for _, rule := range p.Sys.Binding.Collections() {
		l := loadCollection(p, rule)
		shared := loadEntries(p, rule)
		c := comparison{p: p, l: l, unpaired: map[string]*connectors.Entry{}}
		for i := range l.observed {
			c.unpaired[l.observed[i].Key] = &l.observed[i]
		}
		superseded := supersededCopies(p, rule.Collection())
		for i := range shared {
			c.compareShared(&shared[i])
			for _, exposed := range exposingCopies(p, rule, &shared[i], superseded[shared[i].child]) {
				c.add(shared[i].child, verified.Difference{Kind: verified.KindExtraEntry, Entry: exposed.link.Key, Reason: verified.Unwritten})
			}
		}
		for i := range l.observed {
			if local := c.unpaired[l.observed[i].Key]; local != nil {
				c.compareUnpaired(local)
			}
		}
		if name := rule.Collection(); slices.Contains(p.Rec.Partial, name) && !slices.Contains(p.Rec.PublicOnly, name) {
			out = append(out, verified.Difference{Kind: verified.KindField, Field: rule.Field(), Reason: verified.Unread, Message: hiddenEntries})
		}
		out = append(out, c.found...)
	}
	return out
}

// comparison holds the state of Compare for one collection.
type comparison struct {
	p *Planner
	l *collectionCtx
	// unpaired has the local entries for which no shared entry was found so far, by local key.
	unpaired map[string]*connectors.Entry
	found    []verified.Difference
}

// add adds the difference d for the entry child. If the entry has a hold, the hold replaces the reason in d.
func (c *comparison) add(child crdt.RecordID, d verified.Difference) {
	p := c.p
	d.Field, d.Entry = c.l.field, cmp.Or(d.Entry, child.String())
	for _, f := range []crdt.Field{d.Field, ""} {
		if h, held := p.Hold(child, f); held {
			d = p.Explain(d, &h)
			d.InInbox = !h.Quiet
			break
		}
	}
	c.found = append(c.found, d)
}

// compareShared compares the shared entry e with its local entry, or adds a difference if the local entry is missing.
func (c *comparison) compareShared(e *entry) {
	p := c.p
	link, linked := p.Links.Of(e.child)
	var local *connectors.Entry
	if found := c.unpaired[link.Key]; linked && found != nil && !entryKeyReused(&link, found) {
		local = found
		delete(c.unpaired, link.Key)
	}
	switch {
	// The files that stand in for long texts are not compared, and a deleted entry rightly has no local entry.
	case isOverflow(e.child), IsFullText(link.Key), local == nil && e.deleted:
		return
	case !linked:
		c.addUncopied(e)
		return
	case local == nil:
		c.addAbsent(e, &link)
		return
	case c.l.replaced[local.Key] && !e.deleted:
		c.addProblem(e.child, verified.Difference{Kind: verified.KindEntry, Entry: local.Key}, replacedProblem(isLocalOriginal(p, &link)))
		return
	case isLocalOriginal(p, &link):
		c.compareOriginal(e, &link, local)
		return
	}
	c.compareCopy(e, &link, local)
}

// addUncopied adds a difference for a shared entry that was never copied to the system, unless the entry needs no copy.
func (c *comparison) addUncopied(e *entry) {
	p := c.p
	rule := c.l.rule
	if !needsCopy(p, rule, e) {
		return
	}
	d := verified.Difference{Kind: verified.KindMissingEntry, Reason: verified.Unwritten}
	if !rule.Receives() {
		d.Reason = verified.OneWay
	} else if !capabilitiesOf(p, rule.Collection()).Add {
		d.Reason = verified.Unsupported
	} else if isTransferring(p, model.FetchFileItem(p.Shadow.ID, e.child)) {
		d.Reason = verified.Writing
	}
	c.add(e.child, d)
}

// addAbsent adds a difference for a linked entry that the read lacks.
func (c *comparison) addAbsent(e *entry, link *shadow.EntryLink) {
	p := c.p
	collection, rec, original := c.l.collection, p.Rec, isLocalOriginal(p, link)
	d := verified.Difference{Kind: verified.KindMissingEntry, Entry: link.Key, Reason: verified.Unsent}
	internal := e.content["internal"].AsBool() || e.forceInternal && !original
	hidden := slices.Contains(rec.Partial, collection) && (!slices.Contains(rec.PublicOnly, collection) || internal)
	switch {
	// A user has deleted the original, but the pact does not let this site withdraw the entry.
	case link.Gone && original:
		d.Reason = verified.OneWay
	// The entry may exist although the read lacks it: the account may not see it, its key is unknown, or reads are never complete.
	case !link.Gone && (hidden || link.Key == "" || !capabilitiesOf(p, collection).Complete):
		d.Reason, d.Message = verified.Unread, hiddenEntries
	case !original:
		d.Reason, d.Code, d.Message = verified.Held, model.CodeEntryCopyChanged, "a user deleted the copy of an entry from another system; the delete is not synced"
	}
	c.add(e.child, d)
}

// compareOriginal compares the shared entry e with its original, local, which was added in this system.
func (c *comparison) compareOriginal(e *entry, link *shadow.EntryLink, local *connectors.Entry) {
	d := verified.Difference{Kind: verified.KindEntry, Entry: local.Key, Reason: verified.Unsent}
	sends, problem := c.l.sends(local)
	same := model.Digest(sharedEntryContent(c.p, c.l.rule, local)) == e.digest()
	unchanged := link.ObservedDigest == localDigest(link.Collection, local)
	switch {
	// The two agree. Either the entry is rightly withdrawn, by itself or with its comment, or it is rightly shared and has equal
	// content.
	case e.deleted && (!sends || e.text("name") == nameWithComment), !e.deleted && same && !c.l.excludes(local):
		return
	case problem != nil:
		c.addProblem(e.child, d, problem)
		return
	case !sends && !c.l.excludes(local):
		d.Reason = verified.OneWay
	// The contents differ, although the link shows no local edit. So no ordinary read would send the difference.
	case sends && unchanged && !e.deleted:
		if link.Collection == connectors.Attachments || normalizedBody(c.l.rule.Text(local.Body, local.Format)) == normalizedBody(e.text("body")) {
			return // the entry is unchanged, and only the binding's conversion of it differs now
		}
		d.Reason, d.Outgoing = verified.Drifted, true
	}
	c.add(e.child, d)
}

// addProblem adds the difference d, and explains it as if the entry were held for the problem.
func (c *comparison) addProblem(child crdt.RecordID, d verified.Difference, problem *model.Problem) {
	d = c.p.Explain(d, &model.Hold{
		Record: child, Field: c.l.field, Code: problem.Code, Message: problem.Message, Outgoing: true, Quiet: problem.Keep,
	})
	c.add(child, d)
}

// compareCopy compares the shared entry e, which comes from another system, with its copy local.
func (c *comparison) compareCopy(e *entry, link *shadow.EntryLink, local *connectors.Entry) {
	p := c.p
	d := verified.Difference{Kind: verified.KindEntry, Entry: local.Key, Reason: verified.Unwritten}
	input, exposes := entryInputOf(c.l.rule, e.shownBy(p, local)), exposesWithdrawn(p, c.l.rule, e, link, local)
	public := *local
	public.Internal = false // a user may hide a copy
	unchanged := link.ObservedDigest == "" || link.ObservedDigest == localDigest(link.Collection, local) ||
		link.ObservedDigest == localDigest(link.Collection, &public)
	switch {
	case e.deleted && exposes:
		d.Kind = verified.KindExtraEntry
	case e.deleted, !exposes && entryMatches(p, link.Collection, local, &input):
		return
	case !unchanged:
		d.Reason, d.Code, d.Message = verified.Held, model.CodeEntryCopyChanged, "a user changed the copy of an entry from another system; the change is not synced"
	// The original has changed, and the agent has yet to update the copy.
	case link.SharedDigest != e.digest() && link.SharedDigest != digestMissingImages:
		if !c.l.rule.Receives() {
			d.Reason = verified.OneWay
		}
	case link.Collection == connectors.Attachments, isTruncatedCopy(link.Collection, local, &input),
		model.HasWords(local.Body, input.Body), model.HasWords(c.l.rule.Text(local.Body, local.Format), withoutFileNames(c.l.rule, e, looksLikeFileName)):
		// The difference is harmless: the system has rewritten the copy, the line that names the author has changed, or a file of
		// the comment is gone.
		return
	default:
		d.Reason = verified.Drifted
	}
	c.add(e.child, d)
}

// compareUnpaired adds a difference for a local entry that the pact lacks, unless the entry is not meant to be shared.
func (c *comparison) compareUnpaired(local *connectors.Entry) {
	p := c.p
	l := c.l
	d := verified.Difference{Kind: verified.KindExtraEntry, Entry: local.Key, Reason: verified.Unsent}
	if link := l.entryLinks[local.Key]; !l.isUnlinked(local) {
		// A linked entry may rightly lack a shared entry, as an erased entry or the comment of on_delete does.
		if !link.Duplicate {
			return
		}
		d.Reason = verified.Unwritten
		c.add(link.Child, d)
		return
	}
	if local.Author.Self && (IsDeleteComment(p, l.collection, local) || textFileName.MatchString(local.Name)) {
		return
	}
	if skipCarriedEntry(p, l, local) {
		return
	}
	child := childIDOf(p, l, local)
	// The entry is a copy from a sync that was removed, or another tool had synced it before the record was linked.
	if isFormerCopy(p, local) || beforeCutoff(p, p.Shadow.ID, child, agentMillis(p, local.At)) {
		return
	}
	if p.IsErased(p.ChildKey(l.field, child, "")) {
		return
	}
	sends, problem := l.sends(local)
	if problem != nil {
		c.addProblem(child, d, problem)
		return
	}
	if field, ok := p.Pact.Field(l.field); !sends || !ok || !field.MayWrite(p.Config.Site) {
		return
	}
	// A loose file is a file whose comment is unknown. It may stay here for good, or wait for its uploader to finish a comment.
	switch state := looseStateOf(p, l, local); {
	case state == looseStays:
		return
	case state == looseWaits, l.collection != connectors.Worklogs && hashesFiles(p):
		d.Reason = verified.Sending
	}
	c.add(child, d)
}

// hashesFiles reports whether a file of the record is queued for the first attempt to compute its hash. New comments and their
// other files may be waiting for that hash.
func hashesFiles(p *Planner) bool {
	return slices.ContainsFunc(p.Rec.Attachments(), func(file connectors.Entry) bool {
		attempts, queued := p.Transfers[model.ReadFileItem(p.Shadow.Key, file.Key)]
		return queued && attempts == 0
	})
}

// Distrust makes the next read treat a linked entry as changed, whatever its link says. field is the pact's field for the
// collection, and key is the entry's local key.
func Distrust(p *Planner, field crdt.Field, key string) {
	for _, rule := range p.Sys.Binding.Collections() {
		if rule.Field() != field {
			continue
		}
		if link, linked := p.Links.In(rule.Collection())[key]; linked {
			link.ObservedDigest = model.Digest(nil) // no entry has this digest
			putEntryLink(p, &link)
			return
		}
	}
}
