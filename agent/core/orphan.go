package core

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// The id of an entry comes from the local keys under which it was first said. After a move
// only its tie leads to it. An orphan is an entry of this site that has lost that tie: with
// the store, or as a file under a new key, of which nothing is known until it is read.

// orphanApartMax is how far two measurements of a system's clock may set one entry apart.
const orphanApartMax = time.Minute

// adoptOrphans ties orphans to the local entries that show them, also as internal ones.
// in is the open write of the record, or nil.
func (s *step) adoptOrphans(v *view, l *logView, in *intent) error {
	st, err := systemOf(s.tx, v.system)
	if err != nil {
		return err
	}
	// Without its recovery key, a new store derives other ids for the same entries.
	if len(v.pact.Key) == 0 && !st.Sealed {
		return nil
	}
	storeLost := s.self.Generation > 1 || st.Sealed
	unsaid, named, err := s.unsaidEntries(v, l)
	if err != nil || len(unsaid) == 0 {
		return err
	}
	known, err := s.entries(v, l.rule)
	if err != nil {
		return err
	}
	wasHere := map[crdt.RecordID]bool{}
	for _, tie := range l.ties {
		wasHere[tie.Child] = wasHere[tie.Child] || tie.CreatedHere
	}
	for i := 0; i < len(known) && !s.full(); i++ {
		e := &known[i]
		if e.deleted || e.site != s.cfg.Site || named[e.child] || in != nil && in.Child == e.child {
			continue
		}
		if err := s.adoptOrphan(v, l, e, unsaid[digest(e.content)], wasHere[e.child], storeLost); err != nil {
			return err
		}
	}
	return nil
}

// adoptOrphan ties e, unless it is tied, to the first free one of alike. Without an ended
// tie that says it was written here, author and time must say so.
func (s *step) adoptOrphan(v *view, l *logView, e *entry, alike []*connectors.Entry, wasHere, storeLost bool) error {
	at := slices.IndexFunc(alike, func(c *connectors.Entry) bool {
		apart := c.At.Add(-v.ahead).Sub(time.UnixMilli(e.atMillis)).Abs()
		return l.untied(c) && (wasHere || storeLost && c.Author.Name == e.author && apart <= orphanApartMax)
	})
	if at < 0 {
		return nil
	}
	if _, tied, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, e.child); err != nil || tied {
		return err
	}
	tie := shadow.EntryLink{Collection: l.rule.Collection(), Key: alike[at].Key, Child: e.child, AtMillis: millis(alike[at].At), CreatedHere: true}
	l.ties[tie.Key] = tie
	return s.putTie(v, &tie)
}

func (l *logView) untied(c *connectors.Entry) bool {
	tie, tied := l.ties[c.Key]
	return !tied || outlived(&tie, c)
}

// unsaidEntries sorts the untied entries of people. named are those that the pact has under
// the ids of their keys. The others stand by the digest of their content, and internal ones
// also, last, by what that was if they were public once.
func (s *step) unsaidEntries(v *view, l *logView) (unsaid map[string][]*connectors.Entry, named map[crdt.RecordID]bool, err error) {
	unsaid, named = map[string][]*connectors.Entry{}, map[crdt.RecordID]bool{}
	var internal []*connectors.Entry
	for i := range l.shown {
		c := &l.shown[i]
		if c.Author.Self || !l.untied(c) {
			continue
		}
		child := s.childOf(v, l, c)
		if _, named[child], err = s.entry(v, l.rule, child); err != nil {
			return nil, nil, err
		} else if named[child] {
			continue
		}
		content := digest(saidOf(l.rule, c))
		if unsaid[content] = append(unsaid[content], c); c.Internal {
			internal = append(internal, c)
		}
	}
	for _, c := range internal {
		public := *c
		public.Internal = false
		content := digest(saidOf(l.rule, &public))
		unsaid[content] = append(unsaid[content], c)
	}
	return unsaid, named, nil
}

// maybeHere reports whether a file of this site may be a local one that is yet to be read.
func (s *step) maybeHere(v *view, e *entry) (bool, error) {
	for i := range v.rec.Attachments() {
		if c := &v.rec.Attachments()[i]; e.site == s.cfg.Site && fileName(c.Name) == e.text("name") {
			if _, listed, err := s.work(filesOf(v.system), takeItem(v.sh.Key, c.Key)); err != nil || listed {
				return listed, err
			}
		}
	}
	return false, nil
}
