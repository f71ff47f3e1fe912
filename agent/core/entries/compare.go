package entries

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const hiddenEntries = "the system does not return all entries to the agent's account"

// Compare returns the entries in which a read differs from the pact. Entry links only pair the entries, whose
// contents it then compares. It leaves out the local entries that the binding does not send, and the files that stand
// in for long texts. t must be a dry run.
func Compare(t *txn.Txn, rc *record.Context) (out []verified.Difference, err error) {
	for _, rule := range rc.Sys.Binding.Collections() {
		l, err := loadCollection(t, rc, rule)
		if err != nil {
			return nil, err
		}
		shared, err := loadEntries(t, rc, rule)
		if err != nil {
			return nil, err
		}
		c := comparison{t: t, rc: rc, l: l, unpaired: map[string]*connectors.Entry{}}
		for i := range l.observed {
			c.unpaired[l.observed[i].Key] = &l.observed[i]
		}
		superseded, err := supersededCopies(t, rc, rule.Collection())
		if err != nil {
			return nil, err
		}
		for i := range shared {
			if err := c.compareShared(&shared[i]); err != nil {
				return nil, err
			}
			if err := c.compareSuperseded(&shared[i], superseded[shared[i].child]); err != nil {
				return nil, err
			}
		}
		for i := range l.observed {
			if local := c.unpaired[l.observed[i].Key]; local != nil {
				if err := c.compareUnpaired(local); err != nil {
					return nil, err
				}
			}
		}
		if name := rule.Collection(); slices.Contains(rc.Rec.Partial, name) && !slices.Contains(rc.Rec.PublicOnly, name) {
			out = append(out, verified.Difference{Kind: verified.KindField, Field: rule.Field(), Reason: verified.Unread, Message: hiddenEntries})
		}
		out = append(out, c.found...)
	}
	return out, nil
}

// comparison holds the state of Compare for one collection.
type comparison struct {
	t        *txn.Txn
	rc       *record.Context
	l        *collectionCtx
	unpaired map[string]*connectors.Entry // by local key
	found    []verified.Difference
}

// add adds a difference of the child record. Its hold, if it has one, replaces the reason.
func (c *comparison) add(child crdt.RecordID, d verified.Difference) error {
	d.Field, d.Entry = c.l.rule.Field(), cmp.Or(d.Entry, child.String())
	for _, f := range []crdt.Field{d.Field, ""} {
		h, held, err := waits.LoadHold(c.t, c.rc.System, child, f)
		if err != nil {
			return err
		}
		if held {
			d, err = waits.ExplainHold(c.t.Tx, d, &h)
			c.found = append(c.found, d)
			return err
		}
	}
	c.found = append(c.found, d)
	return nil
}

// compareShared compares an entry of the pact with its local entry, if it has one.
func (c *comparison) compareShared(e *entry) error {
	link, linked, err := shadow.EntryLinkOf(c.t.Tx, c.rc.System, c.rc.Shadow.ID, e.child)
	if err != nil {
		return err
	}
	var local *connectors.Entry
	if found := c.unpaired[link.Key]; linked && found != nil && !entryKeyReused(&link, found) {
		local = found
		delete(c.unpaired, link.Key)
	}
	switch {
	case isOverflow(e.child), IsFullText(link.Key), local == nil && e.deleted:
		return nil
	case !linked:
		return c.addUncopied(e)
	case local == nil:
		return c.addAbsent(e, &link)
	case c.l.replaced[local.Key] && !e.deleted:
		return c.addProblem(e.child, verified.Difference{Kind: verified.KindEntry, Entry: local.Key}, replacedProblem(isLocalOriginal(c.t, c.rc, &link)))
	case isLocalOriginal(c.t, c.rc, &link):
		return c.compareOriginal(e, &link, local)
	}
	return c.compareCopy(e, &link, local)
}

// compareSuperseded adds the copies that corrections have followed, if they show withdrawn content.
func (c *comparison) compareSuperseded(e *entry, copies []localCopy) error {
	for _, exposed := range exposingCopies(c.t, c.l.rule, e, copies) {
		if err := c.add(e.child, verified.Difference{Kind: verified.KindExtraEntry, Entry: exposed.link.Key, Reason: verified.Unwritten}); err != nil {
			return err
		}
	}
	return nil
}

// addUncopied adds an entry that the system never had.
func (c *comparison) addUncopied(e *entry) error {
	rule := c.l.rule
	if old, err := beforeCutoff(c.t, c.rc, e.child, e.atMillis); err != nil || old {
		return err
	}
	if end, err := txn.SharingEnd(c.t, c.rc.ChildKey(rule.Field(), e.child, ""), ""); err != nil || end != nil {
		return err
	}
	d := verified.Difference{Kind: verified.KindMissingEntry, Reason: verified.Unwritten}
	if !rule.Receives() {
		d.Reason = verified.OneWay
	} else if !c.rc.Sys.Capabilities.Collections[rule.Collection()].Add {
		d.Reason = verified.Unsupported
	} else if queued, err := c.isTransferring(model.FetchFileItem(c.rc.Shadow.ID, e.child)); err != nil {
		return err
	} else if queued {
		d.Reason = verified.Writing
	}
	return c.add(e.child, d)
}

func (c *comparison) isTransferring(it model.Item) (bool, error) {
	_, queued, err := waits.LoadWork(c.t, table.TransferQueue(c.rc.System), it)
	return queued, err
}

// addAbsent adds a linked entry that the read lacks.
func (c *comparison) addAbsent(e *entry, link *shadow.EntryLink) error {
	collection, rec, original := c.l.rule.Collection(), c.rc.Rec, isLocalOriginal(c.t, c.rc, link)
	d := verified.Difference{Kind: verified.KindMissingEntry, Entry: link.Key, Reason: verified.Unsent}
	internal := e.content["internal"].AsBool() || e.forceInternal && !original
	hidden := slices.Contains(rec.Partial, collection) && (!slices.Contains(rec.PublicOnly, collection) || internal)
	switch {
	case link.Gone && original: // the pact does not let this site withdraw it
		d.Reason = verified.OneWay
	case !link.Gone && (hidden || link.Key == "" || !c.rc.Sys.Capabilities.Collections[collection].Complete):
		d.Reason, d.Message = verified.Unread, hiddenEntries
	case !original:
		d.Reason, d.Code, d.Message = verified.Held, model.CodeEntryCopyChanged, "a user deleted the copy of an entry from another system; the delete is not synced"
	}
	return c.add(e.child, d)
}

// compareOriginal compares an entry that was created in this system.
func (c *comparison) compareOriginal(e *entry, link *shadow.EntryLink, local *connectors.Entry) error {
	d := verified.Difference{Kind: verified.KindEntry, Entry: local.Key, Reason: verified.Unsent}
	sends, problem := c.l.sends(local)
	same := model.Digest(sharedEntryContent(c.l.rule, local)) == model.Digest(e.content)
	unchanged := link.ObservedDigest == model.Digest(entryContent(link.Collection, local))
	switch {
	case e.deleted && (!sends || e.text("name") == nameWithComment), !e.deleted && same && !c.l.excludes(local):
		return nil
	case problem != nil:
		return c.addProblem(e.child, d, problem)
	case !sends && !c.l.excludes(local):
		d.Reason = verified.OneWay
	case sends && unchanged && !e.deleted:
		if link.Collection == connectors.Attachments || normalizedBody(c.l.rule.Text(local.Body, local.Format)) == normalizedBody(e.text("body")) {
			return nil // the binding converts it differently now
		}
		d.Reason, d.Outgoing = verified.Drifted, true
	}
	return c.add(e.child, d)
}

func (c *comparison) addProblem(child crdt.RecordID, d verified.Difference, problem *model.Problem) error {
	d, err := waits.ExplainHold(c.t.Tx, d, &model.Hold{
		System: c.rc.System, Record: child, Field: c.l.rule.Field(), Code: problem.Code, Message: problem.Message, Outgoing: true, Quiet: problem.Keep,
	})
	if err != nil {
		return err
	}
	return c.add(child, d)
}

// compareCopy compares the copy of another system's entry.
func (c *comparison) compareCopy(e *entry, link *shadow.EntryLink, local *connectors.Entry) error {
	d := verified.Difference{Kind: verified.KindEntry, Entry: local.Key, Reason: verified.Unwritten}
	input, exposes := entryInputOf(c.l.rule, e.shownBy(local)), exposesWithdrawn(c.t, c.l.rule, e, link, local)
	public := *local
	public.Internal = false // a user may hide a copy
	unchanged := link.ObservedDigest == "" || slices.ContainsFunc([]*connectors.Entry{local, &public}, func(form *connectors.Entry) bool {
		return link.ObservedDigest == model.Digest(entryContent(link.Collection, form))
	})
	switch {
	case e.deleted && exposes:
		d.Kind = verified.KindExtraEntry
	case e.deleted, !exposes && entryMatches(c.rc, link.Collection, local, &input):
		return nil
	case !unchanged:
		d.Reason, d.Code, d.Message = verified.Held, model.CodeEntryCopyChanged, "a user changed the copy of an entry from another system; the change is not synced"
	case link.SharedDigest != model.Digest(e.content) && link.SharedDigest != digestMissingImages:
		if !c.l.rule.Receives() {
			d.Reason = verified.OneWay
		}
	case link.Collection == connectors.Attachments, isTruncatedCopy(link.Collection, local, &input),
		model.HasWords(local.Body, input.Body), model.HasWords(c.l.rule.Text(local.Body, local.Format), e.text("body")):
		return nil // the system has rewritten it, or the byline has changed
	default:
		d.Reason = verified.Drifted
	}
	return c.add(e.child, d)
}

// compareUnpaired adds a local entry that the pact lacks, unless it is not meant to be shared.
func (c *comparison) compareUnpaired(local *connectors.Entry) error {
	t, rc, l := c.t, c.rc, c.l
	d := verified.Difference{Kind: verified.KindExtraEntry, Entry: local.Key, Reason: verified.Unsent}
	if link := l.entryLinks[local.Key]; !l.isUnlinked(local) {
		if !link.Duplicate { // such as an erased entry, or the delete policy's comment
			return nil
		}
		d.Reason = verified.Unwritten
		return c.add(link.Child, d)
	}
	if local.Author.Self && (IsDeleteComment(rc, l.rule.Collection(), local) || textFileName.MatchString(local.Name)) {
		return nil
	}
	if carried, err := skipCarriedEntry(t, rc, l, local); err != nil || carried {
		return err
	}
	child := childIDOf(t, rc, l, local)
	if old, err := beforeCutoff(t, rc, child, model.Millis(local.At)-rc.ClockAhead.Milliseconds()); err != nil || old {
		return err
	}
	if erased, err := txn.IsErased(t, rc.ChildKey(l.rule.Field(), child, "")); err != nil || erased {
		return err
	}
	sends, problem := l.sends(local)
	if problem != nil {
		return c.addProblem(child, d, problem)
	}
	if field, ok := rc.Pact.Field(l.rule.Field()); !sends || !ok || !field.MayWrite(t.Config.Site) {
		return nil
	}
	if queued, err := c.isTransferring(model.ReadFileItem(rc.Shadow.Key, local.Key)); err != nil {
		return err
	} else if queued {
		d.Reason = verified.Sending
	}
	return c.add(child, d)
}

// Distrust makes the next read treat a linked entry as changed, whatever its link says.
func Distrust(t *txn.Txn, rc *record.Context, field crdt.Field, key string) error {
	for _, rule := range rc.Sys.Binding.Collections() {
		if rule.Field() != field {
			continue
		}
		all, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, rule.Collection())
		if err != nil {
			return err
		}
		if link, linked := all[key]; linked {
			link.ObservedDigest = model.Digest(nil) // no entry has it
			return putEntryLink(t, rc, &link)
		}
	}
	return nil
}
