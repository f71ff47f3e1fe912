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
func (s *step) budgetExhausted() bool { return s.usedBytes > maxStepBytes }

// putEntryLink stores a new or changed entry link and charges it to the step's budget.
func (s *step) putEntryLink(v *recordCtx, link *shadow.EntryLink) error {
	s.usedBytes += opOverheadBytes
	return shadow.PutEntryLink(s.tx, v.system, v.shadow.ID, link)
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
func (s *step) captureCollections(v *recordCtx, in *intent) error {
	for _, rule := range v.sys.Binding.Collections() {
		entryLinks, err := shadow.EntryLinks(s.tx, v.system, v.shadow.ID, rule.Collection())
		if err != nil {
			return err
		}
		if rule.Collection() == connectors.Attachments {
			if err := s.fillFileSums(v.system, v.shadow.Key, v.rec.Attachments()); err != nil {
				return err
			}
		}
		l := &collectionCtx{rule: rule, observed: v.rec.Children[rule.Collection()], entryLinks: entryLinks}
		if err := s.adoptOrphans(v, l, in); err != nil {
			return err
		}
		for i := range l.observed {
			if s.budgetExhausted() {
				return s.enqueueNow(v.system, keyItem(v.rec.Key)) // continue in another transaction
			}
			l.position = i
			if err := s.captureEntry(v, l, in, &l.observed[i]); err != nil {
				return err
			}
		}
		if err := s.captureMissingEntries(v, l, in); err != nil {
			return err
		}
	}
	return nil
}

func (s *step) captureEntry(v *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry) error {
	if link, linked := l.entryLinks[c.Key]; linked && !entryKeyReused(&link, c) {
		if link.Duplicate {
			if !link.Gone {
				v.duplicates = append(v.duplicates, link)
			}
			return nil
		}
		return s.compareEntry(v, l, in, c, &link)
	}
	if carried, err := s.skipCarriedEntry(v, l, c); err != nil || carried {
		return err
	}
	if c.Author.Self {
		if in != nil && in.Kind == connectors.WriteAddEntry && in.Collection == l.rule.Collection() && v.mayBeAddedBy(in, c) {
			return nil // the open write may have added it; its result decides
		}
		if late, err := s.captureLateEntry(v, l, in, c); err != nil || late {
			return err
		}
		if matched, err := s.matchOwnEntry(v, l, c); err != nil || matched || v.isDeleteComment(l.rule.Collection(), c) {
			return err
		}
	}
	if old, err := s.beforeCutoff(v, s.childIDOf(v, l, c), millis(c.At)-v.clockAhead.Milliseconds()); err != nil || old {
		return err
	}
	sends, problem := l.rule.Sends(*c)
	if !sends && problem == nil {
		return s.captureLocalOnlyEntry(v, l, c)
	}
	if c.Author.Self {
		if caughtUp, err := s.feedCaughtUp(v.pact.Name); err != nil {
			return err
		} else if !caughtUp {
			return s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+s.cfg.backoffMin().Milliseconds())
		}
	}
	if problem == nil {
		if waits, err := s.requestFileSum(v, l.rule, c); err != nil || waits {
			return err
		}
	}
	if held, err := s.holdPossibleCopy(v, l, in, c); err != nil || held {
		return err
	}
	return s.emitNewEntry(v, l, c, problem)
}

// captureLocalOnlyEntry handles an unlinked entry that the binding does not send. If a lost store
// sent it while it was still public, it is linked again so that it can be withdrawn.
func (s *step) captureLocalOnlyEntry(v *recordCtx, l *collectionCtx, c *connectors.Entry) error {
	link := &shadow.EntryLink{Collection: l.rule.Collection(), Key: c.Key, Child: s.childIDOf(v, l, c), AtMillis: millis(c.At), CreatedHere: true}
	if _, emitted, err := s.loadEntry(v, l.rule, link.Child); err != nil || !emitted {
		return errors.Join(err, s.closeHold(v.system, link.Child, l.rule.Field()))
	}
	return errors.Join(s.putEntryLink(v, link), s.compareEntry(v, l, nil, c, link))
}

// childIDOf returns the ID of the child record for an unlinked entry.
func (s *step) childIDOf(v *recordCtx, l *collectionCtx, c *connectors.Entry) crdt.RecordID {
	name := c.Key
	if _, reused := l.entryLinks[c.Key]; reused {
		name += "\x00" + strconv.FormatInt(millis(c.At), 10)
	}
	return s.entryID(v.system, cmp.Or(c.MergedFrom, v.shadow.Key), l.rule.Collection(), name) // stable across a local merge
}

// matchOwnEntry links an entry written by the agent's account to a shared entry that has no other
// local key and matches by content or correlation key. Such an entry is a copy whose write the
// store has forgotten. It reports whether it found a match.
func (s *step) matchOwnEntry(v *recordCtx, l *collectionCtx, c *connectors.Entry) (matched bool, err error) {
	if l.candidates == nil {
		if l.candidates, err = s.candidateEntries(v, l); err != nil {
			return false, err
		}
	}
	saved, err := s.savedCheckpoint(v)
	if err != nil {
		return false, err
	}
	var unlinked []*entry
	for i := range l.candidates {
		e, sourceDigest := &l.candidates[i], ""
		link, linked, err := shadow.EntryLinkOf(s.tx, v.system, v.shadow.ID, e.child)
		if err != nil {
			return false, err
		}
		switch input := entryInputOf(l.rule, e); {
		case linked && link.Key != "" && link.Key != c.Key:
			continue
		case !e.deleted && v.entryMatches(l.rule.Collection(), c, &input):
			sourceDigest = digest(e.content)
		case c.Correlation == e.child.String(), linked && link.Key == c.Key && !link.Gone, // changed or deleted since
			slices.Contains(saved.copies, copyHash(c.Key, e.child)):
		default:
			if after, err := s.addedAfterDeletion(v, l, c, e); err != nil {
				return false, err
			} else if !after {
				unlinked = append(unlinked, e)
			}
			continue
		}
		return true, s.linkEntry(v, l, c, e.child, sourceDigest)
	}
	if e := s.findEnclosedEntry(l, c, unlinked); e != nil {
		return true, s.linkEntry(v, l, c, e.child, digest(e.content))
	}
	return false, nil
}

// candidateEntries returns the shared entries, except those with a valid link to a local key.
func (s *step) candidateEntries(v *recordCtx, l *collectionCtx) ([]entry, error) {
	known, err := s.loadEntries(v, l.rule)
	if err != nil {
		return nil, err
	}
	unlinked := map[string]bool{}
	for i := range l.observed {
		unlinked[l.observed[i].Key] = l.isUnlinked(&l.observed[i])
	}
	candidates := known[:0]
	for i := range known {
		if link, _, err := shadow.EntryLinkOf(s.tx, v.system, v.shadow.ID, known[i].child); err != nil {
			return nil, err
		} else if link.Key == "" || unlinked[link.Key] {
			candidates = append(candidates, known[i])
		}
	}
	return candidates, nil
}

// linkEntry links a local entry to a child record. sourceDigest is the digest of the shared content
// that the entry represents.
func (s *step) linkEntry(v *recordCtx, l *collectionCtx, c *connectors.Entry, child crdt.RecordID, sourceDigest string) error {
	return s.putEntryLink(v, &shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: child, ObservedDigest: digest(entryContent(l.rule.Collection(), c)), SharedDigest: sourceDigest,
		AtMillis: millis(c.At), CreatedHere: child == s.childIDOf(v, l, c),
	})
}

// emitNewEntry emits a new local entry, or holds it if problem is set or the pact rejects it.
func (s *step) emitNewEntry(v *recordCtx, l *collectionCtx, c *connectors.Entry, problem *Problem) error {
	rule := l.rule
	field, ok := v.pact.Field(rule.Field())
	if !ok || !field.MayWrite(s.cfg.Site) {
		return nil
	}
	child := s.childIDOf(v, l, c)
	key := v.childKey(rule.Field(), child, pact.FieldEntry)
	existing, err := s.desiredRegister(key)
	if err != nil {
		return err
	}
	content := sharedEntryContent(rule, c)
	created, err := s.entryTime(v, l, c)
	if err != nil {
		return err
	}
	val := entryValue(v, field, c, content, created)
	invalid := pact.CheckValue(field, val)
	if existing.IsZero() && problem == nil && invalid == nil {
		if stopped, err := s.brakeNewEntry(v, rule, c, child); err != nil || stopped {
			return err
		}
	}
	when := editTime{at: c.At, class: crdt.EvidenceHistory}
	live := opSpec{key: key.Sibling(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, when: when, ahead: v.clockAhead}
	if !existing.IsZero() { // emitted before the store was restored, perhaps only in part
		if life, err := s.desiredRegister(live.key); err != nil {
			return err
		} else if life.IsZero() {
			if _, _, err := s.emitOp(live); err != nil {
				return err
			}
		}
		return s.compareEntry(v, l, nil, c, &shadow.EntryLink{Collection: rule.Collection(), Key: c.Key, Child: child, CreatedHere: true})
	}
	if problem != nil {
		return s.holdEntry(v, rule, child, problem.Code, problem.Message, problem.Keep)
	}
	if invalid != nil {
		return s.holdEntry(v, rule, child, pact.ReasonValue, invalid.Error(), false)
	}
	if _, ok, err := s.emitOp(opSpec{key: key, value: val, system: v.system, when: when, ahead: v.clockAhead}); err != nil || !ok {
		return err
	}
	if _, _, err := s.emitOp(live); err != nil {
		return err
	}
	if err := inbox.AddChild(s.tx, v.pact.Name, v.shadow.ID, child); err != nil {
		return err
	}
	if err := s.closeHold(v.system, child, rule.Field()); err != nil {
		return err
	}
	s.usedBytes += len(c.Body)
	s.addEffect(Notice{Kind: NoticeEdit, System: v.system, Pact: v.pact.Name, Record: child, Field: rule.Field()})
	return errors.Join(s.linkEntry(v, l, c, child, digest(content)), s.enqueueInOtherSystems(v.system, v.pact.Name, v.shadow.ID))
}

// entryValue returns the pact value of a local entry.
func entryValue(v *recordCtx, field *pact.Field, c *connectors.Entry, content tuple, key time.Time) value.Value {
	author := map[string]value.Value{"name": value.Text(c.Author.Name)}
	if c.Author.Email != "" && slices.Contains(field.Share, "email") {
		author["email"] = value.Text(c.Author.Email)
	}
	all := maps.Clone(content)
	all["parent"], all["author"], all["at"] = value.Bytes(v.shadow.ID[:]), value.Map(author), value.Time(key)
	return value.Map(all)
}

// holdEntry holds one local entry. Other entries keep syncing.
func (s *step) holdEntry(v *recordCtx, rule CollectionRule, child crdt.RecordID, code, message string, quiet bool) error {
	return s.openHold(Hold{
		System: v.system, Record: child, Field: rule.Field(), Key: v.shadow.Key,
		Code: code, Message: message, Outgoing: true, Quiet: quiet,
	})
}
