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

// saidBytesMax bounds the entries that one step says: a record may come with
// thousands, and a store's transaction is small. Only what the next step need not do
// again counts, or that step would end at the same entry.
const saidBytesMax = 256 << 10

// opBytes is what the rows of one said entry take besides its text.
const opBytes = 1 << 10

// full reports whether the rest of a log is left to another step.
func (s *step) full() bool { return s.saidBytes > saidBytesMax }

// putTie stores a tie that is new or changed, and counts the room that it takes.
func (s *step) putTie(v *view, tie *shadow.EntryLink) error {
	s.saidBytes += opBytes
	return shadow.PutEntryLink(s.tx, v.system, v.sh.ID, tie)
}

// logView is one log of a record before the agent's eyes.
type logView struct {
	rule     CollectionRule
	shown    []connectors.Entry
	ties     map[string]shadow.EntryLink // by local key
	position int                         // in shown, of the entry that is being captured
	searched int                         // entryTime found no sent entry before this position
	// Made when first needed:
	loose []entry                        // of the pact, which an untied entry may be
	alike map[string][]*connectors.Entry // shown, by the digest of their content
}

// captureLogs turns what people added to the logs of a record, changed or deleted
// there into child records. in is the open write of the record, or nil.
func (s *step) captureLogs(v *view, in *intent) error {
	for _, rule := range v.sys.Binding.Collections() {
		ties, err := shadow.EntryLinks(s.tx, v.system, v.sh.ID, rule.Collection())
		if err != nil {
			return err
		}
		if rule.Collection() == connectors.Attachments {
			if err := s.sums(v.system, v.sh.Key, v.rec.Attachments()); err != nil {
				return err
			}
		}
		l := &logView{rule: rule, shown: v.rec.Children[rule.Collection()], ties: ties}
		if err := s.adoptOrphans(v, l, in); err != nil {
			return err
		}
		for i := range l.shown {
			if s.full() {
				return s.look(v.system, keyItem(v.rec.Key)) // the rest in a transaction of its own
			}
			l.position = i
			if err := s.captureEntry(v, l, in, &l.shown[i]); err != nil {
				return err
			}
		}
		if err := s.captureMissing(v, l, in); err != nil {
			return err
		}
	}
	return nil
}

func (s *step) captureEntry(v *view, l *logView, in *intent, c *connectors.Entry) error {
	if tie, tied := l.ties[c.Key]; tied && !outlived(&tie, c) {
		if tie.Duplicate {
			if !tie.Gone {
				v.duplicates = append(v.duplicates, tie)
			}
			return nil
		}
		return s.compareEntry(v, l, in, c, &tie)
	}
	if carried, err := s.skipCarriedEntry(v, l, c); err != nil || carried {
		return err
	}
	if c.Author.Self {
		if in != nil && in.Kind == connectors.WriteAddEntry && in.Log == l.rule.Collection() && v.appended(in, c) {
			return nil // it may be that write's, which its answer tells
		}
		if late, err := s.captureLateEntry(v, l, in, c); err != nil || late {
			return err
		}
		if matched, err := s.matchOwn(v, l, c); err != nil || matched || v.isNote(l.rule.Collection(), c) {
			return err
		}
	}
	if old, err := s.beforeCutoff(v, s.childOf(v, l, c), millis(c.At)-v.ahead.Milliseconds()); err != nil || old {
		return err
	}
	sends, problem := l.rule.Sends(*c)
	if !sends && problem == nil {
		return s.staysHome(v, l, c)
	}
	if c.Author.Self {
		if abreast, err := s.abreast(v.pact.Name); err != nil {
			return err
		} else if !abreast {
			return s.lookAt(v.system, keyItem(v.rec.Key), s.now+s.cfg.backoffMin().Milliseconds())
		}
	}
	if problem == nil {
		if waits, err := s.untaken(v, l.rule, c); err != nil || waits {
			return err
		}
	}
	if held, err := s.holdPossibleCopy(v, l, in, c); err != nil || held {
		return err
	}
	return s.newEntry(v, l, c, problem)
}

// staysHome looks at an untied entry that is not for others. A store that is lost may have
// said it while it was.
func (s *step) staysHome(v *view, l *logView, c *connectors.Entry) error {
	tie := &shadow.EntryLink{Collection: l.rule.Collection(), Key: c.Key, Child: s.childOf(v, l, c), AtMillis: millis(c.At), CreatedHere: true}
	if _, said, err := s.entry(v, l.rule, tie.Child); err != nil || !said {
		return errors.Join(err, s.free(v.system, tie.Child, l.rule.Field()))
	}
	return errors.Join(s.putTie(v, tie), s.compareEntry(v, l, nil, c, tie))
}

// childOf names the child record that an untied entry is to be.
func (s *step) childOf(v *view, l *logView, c *connectors.Entry) crdt.RecordID {
	name := c.Key
	if _, reused := l.ties[c.Key]; reused {
		name += "\x00" + strconv.FormatInt(millis(c.At), 10)
	}
	return s.entryID(v.system, cmp.Or(c.MergedFrom, v.sh.Key), l.rule.Collection(), name) // the same after a merge
}

// matchOwn ties an entry by our own account to a known one of equal content, or that its
// correlation key names, and that has no other key here: our write, whose memory was lost.
func (s *step) matchOwn(v *view, l *logView, c *connectors.Entry) (matched bool, err error) {
	if l.loose == nil {
		if l.loose, err = s.looseEntries(v, l); err != nil {
			return false, err
		}
	}
	saved, err := s.savedCheckpoint(v)
	if err != nil {
		return false, err
	}
	var untied []*entry
	for i := range l.loose {
		e, means := &l.loose[i], ""
		tie, tied, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, e.child)
		if err != nil {
			return false, err
		}
		switch draft := draftOf(l.rule, e); {
		case tied && tie.Key != "" && tie.Key != c.Key:
			continue
		case !e.deleted && v.shows(l.rule.Collection(), c, &draft):
			means = digest(e.content)
		case c.Correlation == e.child.String(), tied && tie.Key == c.Key && !tie.Gone, // changed or taken back since
			slices.Contains(saved.copies, copyHash(c.Key, e.child)):
		default:
			if after, err := s.afterWithdrawal(v, l, c, e); err != nil {
				return false, err
			} else if !after {
				untied = append(untied, e)
			}
			continue
		}
		return true, s.tie(v, l, c, e.child, means)
	}
	if e := s.enclosed(l, c, untied); e != nil {
		return true, s.tie(v, l, c, e.child, digest(e.content))
	}
	return false, nil
}

// looseEntries returns the pact's entries without those that stand firmly under a local key.
func (s *step) looseEntries(v *view, l *logView) ([]entry, error) {
	known, err := s.entries(v, l.rule)
	if err != nil {
		return nil, err
	}
	untied := map[string]bool{}
	for i := range l.shown {
		untied[l.shown[i].Key] = l.untied(&l.shown[i])
	}
	loose := known[:0]
	for i := range known {
		if tie, _, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, known[i].child); err != nil {
			return nil, err
		} else if tie.Key == "" || untied[tie.Key] {
			loose = append(loose, known[i])
		}
	}
	return loose, nil
}

// tie notes that a local entry is a child record, and an image of what means.
func (s *step) tie(v *view, l *logView, c *connectors.Entry, child crdt.RecordID, means string) error {
	return s.putTie(v, &shadow.EntryLink{
		Collection: l.rule.Collection(), Key: c.Key, Child: child, ObservedDigest: digest(contentOf(l.rule.Collection(), c)), SharedDigest: means,
		AtMillis: millis(c.At), CreatedHere: child == s.childOf(v, l, c),
	})
}

// newEntry says one local entry, or holds it if the binding has a problem with it.
func (s *step) newEntry(v *view, l *logView, c *connectors.Entry, problem *Problem) error {
	rule := l.rule
	field, ok := v.pact.Field(rule.Field())
	if !ok || !field.MayWrite(s.cfg.Site) {
		return nil
	}
	child := s.childOf(v, l, c)
	at := v.childKey(rule.Field(), child, pact.FieldEntry)
	had, err := s.desired(at)
	if err != nil {
		return err
	}
	content := saidOf(rule, c)
	created, err := s.entryTime(v, l, c)
	if err != nil {
		return err
	}
	val := wholeEntry(v, field, c, content, created)
	unfit := pact.CheckValue(field, val)
	if had.IsZero() && problem == nil && unfit == nil {
		if stopped, err := s.newEntryBraked(v, rule, c, child); err != nil || stopped {
			return err
		}
	}
	when := moment{at: c.At, class: crdt.EvidenceHistory}
	live := draft{key: at.Sibling(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, when: when, ahead: v.ahead}
	if !had.IsZero() { // said before by a newer copy of this store, perhaps half
		if life, err := s.desired(live.key); err != nil {
			return err
		} else if life.IsZero() {
			if _, _, err := s.say(live); err != nil {
				return err
			}
		}
		return s.compareEntry(v, l, nil, c, &shadow.EntryLink{Collection: rule.Collection(), Key: c.Key, Child: child, CreatedHere: true})
	}
	if problem != nil {
		return s.holdEntry(v, rule, child, problem.Code, problem.Message, problem.Keep)
	}
	if unfit != nil {
		return s.holdEntry(v, rule, child, pact.ReasonValue, unfit.Error(), false)
	}
	if _, ok, err := s.say(draft{key: at, value: val, system: v.system, when: when, ahead: v.ahead}); err != nil || !ok {
		return err
	}
	if _, _, err := s.say(live); err != nil {
		return err
	}
	if err := inbox.AddChild(s.tx, v.pact.Name, v.sh.ID, child); err != nil {
		return err
	}
	if err := s.free(v.system, child, rule.Field()); err != nil {
		return err
	}
	s.saidBytes += len(c.Body)
	s.emit(Notice{Kind: NoticeEdit, System: v.system, Pact: v.pact.Name, Record: child, Field: rule.Field()})
	return errors.Join(s.tie(v, l, c, child, digest(content)), s.spread(v.system, v.pact.Name, v.sh.ID))
}

// wholeEntry is the pact's value of a local entry.
func wholeEntry(v *view, field *pact.Field, c *connectors.Entry, content tuple, at time.Time) value.Value {
	author := map[string]value.Value{"name": value.Text(c.Author.Name)}
	if c.Author.Email != "" && slices.Contains(field.Share, "email") {
		author["email"] = value.Text(c.Author.Email)
	}
	all := maps.Clone(content)
	all["parent"], all["author"], all["at"] = value.Bytes(v.sh.ID[:]), value.Map(author), value.Time(at)
	return value.Map(all)
}

// holdEntry parks one local entry; the others flow.
func (s *step) holdEntry(v *view, rule CollectionRule, child crdt.RecordID, code, message string, quiet bool) error {
	return s.hold(Hold{
		System: v.system, Record: child, Field: rule.Field(), Key: v.sh.Key,
		Code: code, Message: message, Outgoing: true, Quiet: quiet,
	})
}
