package core

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// maxStepBytes limits how much one step writes for child entries, because a record may have
// thousands and a transaction is small. Only work that the next step need not repeat is counted;
// otherwise that step would stop at the same entry.
const maxStepBytes = 256 << 10

// opOverheadBytes estimates the size of the rows of one emitted entry, without its text.
const opOverheadBytes = 1 << 10

// budgetExhausted reports whether the remaining entries must be left to a later step.
func (t *step) budgetExhausted() bool { return t.usedBytes > maxStepBytes }

// putEntryLink stores a new or changed entry link and charges it to the step's budget.
func (t *step) putEntryLink(rc *recordCtx, link *shadow.EntryLink) error {
	t.usedBytes += opOverheadBytes
	return shadow.PutEntryLink(t.tx, rc.system, rc.shadow.ID, link)
}

// collectionCtx holds one child collection of a freshly read record, with its entry links.
type collectionCtx struct {
	rule       CollectionRule
	observed   []connectors.Entry
	entryLinks map[string]shadow.EntryLink // by local key
	position   int                         // index in observed of the entry being captured
	searched   int                         // entryTime found no sent entry before this index
	// Computed on first use:
	candidates []entry                        // shared entries that an unlinked entry may match
	byContent  map[string][]*connectors.Entry // observed entries by content digest
}

// captureCollections emits ops for the entries that users added, changed or deleted in a record's
// child collections. in is the record's open intent, or nil.
func (t *step) captureCollections(rc *recordCtx, in *intent) error {
	for _, rule := range rc.sys.Binding.Collections() {
		entryLinks, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, rule.Collection())
		if err != nil {
			return err
		}
		if rule.Collection() == connectors.Attachments {
			if err := t.fillFileSums(rc.system, rc.shadow.Key, rc.rec.Attachments()); err != nil {
				return err
			}
		}
		l := &collectionCtx{rule: rule, observed: rc.rec.Children[rule.Collection()], entryLinks: entryLinks}
		if err := t.adoptOrphans(rc, l, in); err != nil {
			return err
		}
		for i := range l.observed {
			if t.budgetExhausted() {
				return t.enqueueNow(rc.system, keyItem(rc.rec.Key)) // continue in another transaction
			}
			l.position = i
			if err := t.captureEntry(rc, l, in, &l.observed[i]); err != nil {
				return err
			}
		}
		if err := t.captureMissingEntries(rc, l, in); err != nil {
			return err
		}
	}
	return nil
}

func (t *step) captureEntry(rc *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry) error {
	if link, linked := l.entryLinks[c.Key]; linked && !entryKeyReused(&link, c) {
		if link.Duplicate {
			if !link.Gone {
				rc.duplicates = append(rc.duplicates, link)
			}
			return nil
		}
		return t.compareEntry(rc, l, in, c, &link)
	}
	if carried, err := t.skipCarriedEntry(rc, l, c); err != nil || carried {
		return err
	}
	if c.Author.Self {
		if in != nil && in.Kind == connectors.WriteAddEntry && in.Collection == l.rule.Collection() && rc.mayBeAddedBy(in, c) {
			return nil // the open write may have added it; its result decides
		}
		if late, err := t.captureLateEntry(rc, l, in, c); err != nil || late {
			return err
		}
		if matched, err := t.matchOwnEntry(rc, l, c); err != nil || matched || rc.isDeleteComment(l.rule.Collection(), c) {
			return err
		}
	}
	if old, err := t.beforeCutoff(rc, t.childIDOf(rc, l, c), millis(c.At)-rc.clockAhead.Milliseconds()); err != nil || old {
		return err
	}
	sends, problem := l.rule.Sends(*c)
	if !sends && problem == nil {
		return t.captureLocalOnlyEntry(rc, l, c)
	}
	if c.Author.Self {
		if caughtUp, err := t.feedCaughtUp(rc.pact.Name); err != nil {
			return err
		} else if !caughtUp {
			return t.enqueueAt(rc.system, keyItem(rc.rec.Key), t.now+t.cfg.MinRetryDelay().Milliseconds())
		}
	}
	if problem == nil {
		if waits, err := t.requestFileSum(rc, l.rule, c); err != nil || waits {
			return err
		}
	}
	if held, err := t.holdPossibleCopy(rc, l, in, c); err != nil || held {
		return err
	}
	return t.emitNewEntry(rc, l, c, problem)
}

// captureLocalOnlyEntry handles an unlinked entry that the binding does not send. If a lost store
// sent it while it was still public, it is linked again so that it can be withdrawn.
func (t *step) captureLocalOnlyEntry(rc *recordCtx, l *collectionCtx, c *connectors.Entry) error {
	link := &shadow.EntryLink{Collection: l.rule.Collection(), Key: c.Key, Child: t.childIDOf(rc, l, c), AtMillis: millis(c.At), CreatedHere: true}
	if _, emitted, err := t.loadEntry(rc, l.rule, link.Child); err != nil || !emitted {
		return errors.Join(err, t.closeHold(rc.system, link.Child, l.rule.Field()))
	}
	return errors.Join(t.putEntryLink(rc, link), t.compareEntry(rc, l, nil, c, link))
}

// childIDOf returns the ID of the child record for an unlinked entry.
func (t *step) childIDOf(rc *recordCtx, l *collectionCtx, c *connectors.Entry) crdt.RecordID {
	name := c.Key
	if _, reused := l.entryLinks[c.Key]; reused {
		name += "\x00" + strconv.FormatInt(millis(c.At), 10)
	}
	return t.entryID(rc.system, cmp.Or(c.MergedFrom, rc.shadow.Key), l.rule.Collection(), name) // stable across a local merge
}

// matchOwnEntry links an entry written by the agent's account to a shared entry that has no other
// local key and matches by content or correlation key. Such an entry is a copy whose write the
// store has forgotten. It reports whether it found a match.
func (t *step) matchOwnEntry(rc *recordCtx, l *collectionCtx, c *connectors.Entry) (matched bool, err error) {
	if l.candidates == nil {
		if l.candidates, err = t.candidateEntries(rc, l); err != nil {
			return false, err
		}
	}
	saved, err := t.savedCheckpoint(rc)
	if err != nil {
		return false, err
	}
	var unlinked []*entry
	for i := range l.candidates {
		e, sourceDigest := &l.candidates[i], ""
		link, linked, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, e.child)
		if err != nil {
			return false, err
		}
		switch input := entryInputOf(l.rule, e); {
		case linked && link.Key != "" && link.Key != c.Key:
			continue
		case !e.deleted && rc.entryMatches(l.rule.Collection(), c, &input):
			sourceDigest = digest(e.content)
		case c.Correlation == e.child.String(), linked && link.Key == c.Key && !link.Gone, // changed or deleted since
			slices.Contains(saved.copies, copyHash(c.Key, e.child)):
		default:
			if after, err := t.addedAfterDeletion(rc, l, c, e); err != nil {
				return false, err
			} else if !after {
				unlinked = append(unlinked, e)
			}
			continue
		}
		return true, t.linkEntry(rc, l, c, e.child, sourceDigest)
	}
	if e := t.findEnclosedEntry(l, c, unlinked); e != nil {
		return true, t.linkEntry(rc, l, c, e.child, digest(e.content))
	}
	return false, nil
}

// candidateEntries returns the shared entries, except those with a valid link to a local key.
func (t *step) candidateEntries(rc *recordCtx, l *collectionCtx) ([]entry, error) {
	known, err := t.loadEntries(rc, l.rule)
	if err != nil {
		return nil, err
	}
	unlinked := map[string]bool{}
	for i := range l.observed {
		unlinked[l.observed[i].Key] = l.isUnlinked(&l.observed[i])
	}
	candidates := known[:0]
	for i := range known {
		if link, _, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, known[i].child); err != nil {
			return nil, err
		} else if link.Key == "" || unlinked[link.Key] {
			candidates = append(candidates, known[i])
		}
	}
	return candidates, nil
}

// linkEntry links a local entry to a child record. sourceDigest is the digest of the shared content
// that the entry represents.
func (t *step) linkEntry(rc *recordCtx, l *collectionCtx, c *connectors.Entry, child crdt.RecordID, sourceDigest string) error {
	return t.putEntryLink(rc, &shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: child, ObservedDigest: digest(entryContent(l.rule.Collection(), c)), SharedDigest: sourceDigest,
		AtMillis: millis(c.At), CreatedHere: child == t.childIDOf(rc, l, c),
	})
}

// emitNewEntry emits a new local entry, or holds it if problem is set or the pact rejects it.
func (t *step) emitNewEntry(rc *recordCtx, l *collectionCtx, c *connectors.Entry, problem *Problem) error {
	rule := l.rule
	field, ok := rc.pact.Field(rule.Field())
	if !ok || !field.MayWrite(t.cfg.Site) {
		return nil
	}
	child := t.childIDOf(rc, l, c)
	key := rc.childKey(rule.Field(), child, pact.FieldEntry)
	existing, err := t.desiredRegister(key)
	if err != nil {
		return err
	}
	content := sharedEntryContent(rule, c)
	created, err := t.entryTime(rc, l, c)
	if err != nil {
		return err
	}
	val := entryValue(rc, field, c, content, created)
	invalid := pact.CheckValue(field, val)
	if existing.IsZero() && problem == nil && invalid == nil {
		if stopped, err := t.brakeNewEntry(rc, rule, c, child); err != nil || stopped {
			return err
		}
	}
	when := editTime{at: c.At, class: crdt.EvidenceHistory}
	live := opSpec{key: key.Sibling(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: rc.system, when: when, ahead: rc.clockAhead}
	if !existing.IsZero() { // emitted before the store was restored, perhaps only in part
		if life, err := t.desiredRegister(live.key); err != nil {
			return err
		} else if life.IsZero() {
			if _, _, err := t.emitOp(live); err != nil {
				return err
			}
		}
		return t.compareEntry(rc, l, nil, c, &shadow.EntryLink{Collection: rule.Collection(), Key: c.Key, Child: child, CreatedHere: true})
	}
	if problem != nil {
		return t.holdEntry(rc, rule, child, problem.Code, problem.Message, problem.Keep)
	}
	if invalid != nil {
		return t.holdEntry(rc, rule, child, pact.ReasonValue, invalid.Error(), false)
	}
	if _, ok, err := t.emitOp(opSpec{key: key, value: val, system: rc.system, when: when, ahead: rc.clockAhead}); err != nil || !ok {
		return err
	}
	if _, _, err := t.emitOp(live); err != nil {
		return err
	}
	if err := inbox.AddChild(t.tx, rc.pact.Name, rc.shadow.ID, child); err != nil {
		return err
	}
	if err := t.closeHold(rc.system, child, rule.Field()); err != nil {
		return err
	}
	t.usedBytes += len(c.Body)
	t.addEffect(Notice{Kind: NoticeEdit, System: rc.system, Pact: rc.pact.Name, Record: child, Field: rule.Field()})
	return errors.Join(t.linkEntry(rc, l, c, child, digest(content)), t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID))
}

// entryValue returns the pact value of a local entry.
func entryValue(rc *recordCtx, field *pact.Field, c *connectors.Entry, content tuple, key time.Time) value.Value {
	author := map[string]value.Value{"name": value.Text(c.Author.Name)}
	if c.Author.Email != "" && slices.Contains(field.Share, "email") {
		author["email"] = value.Text(c.Author.Email)
	}
	all := maps.Clone(content)
	all["parent"], all["author"], all["at"] = value.Bytes(rc.shadow.ID[:]), value.Map(author), value.Time(key)
	return value.Map(all)
}

// holdEntry holds one local entry. Other entries keep syncing.
func (t *step) holdEntry(rc *recordCtx, rule CollectionRule, child crdt.RecordID, code, message string, quiet bool) error {
	return t.openHold(Hold{
		System: rc.system, Record: child, Field: rule.Field(), Key: rc.shadow.Key,
		Code: code, Message: message, Outgoing: true, Quiet: quiet,
	})
}
