package core

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Merged is a person's word that two records of a pact are one thing, or with Apart
// that they are two again. The one with the smaller id leads: its fields take over what
// is newer in the other, the follower, which nothing travels to or from any more.
// Nothing is created or deleted in a system. The answer is an Answer.
type Merged struct {
	NowMillis int64
	Pact      crdt.Pact
	One, Two  crdt.RecordID
	Apart     bool

	oversize bool // no transaction takes it: see Lighter
}

func (e Merged) now() int64 { return e.NowMillis }

// Codes of refusals of a word on merges.
const (
	refusedMerge = "merge.grant"
	refusedSame  = "merge.same"
	refusedJoint = "merge.joined"
)

// codeMerged is the code of the hold of a local record whose record follows another
// that has a local one, too.
const codeMerged = "record.merged"

func (s *step) merged(e Merged) error {
	refusal, already, err := s.unite(e)
	if err == nil {
		s.emit(CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func (s *step) unite(e Merged) (r Refusal, already bool, err error) {
	refuse := func(code, message string) (Refusal, bool, error) {
		return Refusal{Code: code, Message: message}, false, nil
	}
	p, systems := s.cfg.Pacts[e.Pact], s.systemsOf(e.Pact)
	leader, follower := e.One, e.Two
	if bytes.Compare(leader[:], follower[:]) > 0 {
		leader, follower = follower, leader
	}
	switch {
	case p == nil || len(systems) == 0:
		return refuse(refusedRecord, "this agent does not serve the pact")
	case !slices.Contains(p.Merges, s.cfg.Site):
		return refuse(refusedMerge, "the pact does not let this site join records: merge: {grant: [...]}")
	case e.oversize:
		return refuse(codeTooMuch, "the two hold more than the agent can store in one step: shorten their longest texts first")
	case leader == follower:
		return refuse(refusedSame, "that is one record already")
	}
	if r, err = s.joinable(p, systems, leader, follower); err != nil || r.Code != "" {
		return r, false, err
	}
	now, _, err := s.leads(p, follower)
	if err != nil {
		return r, false, err
	}
	above, _, err := s.leads(p, leader)
	switch {
	case err != nil:
		return r, false, err
	case e.Apart && now != leader:
		return refuse(refusedJoint, "the two were not joined")
	case !e.Apart && now == leader:
		return r, true, nil
	case !e.Apart && (!now.IsZero() || !above.IsZero()):
		return refuse(refusedJoint, "one of them is joined to a third record: join that one")
	}
	val := value.Bytes(leader[:])
	if e.Apart {
		val = value.Null()
	}
	at := crdt.Key{Pact: p.Name, Type: p.Record, Record: follower, Field: crdt.FieldMergedInto}
	was, err := s.desired(at)
	if err != nil {
		return r, false, err
	}
	base, err := s.versionOf(&was)
	if err != nil {
		return r, false, err
	}
	if _, _, err := s.say(draft{
		key: at, value: val, system: systems[0], base: base.Base(), above: was.Op.Stamp, when: moment{class: crdt.EvidenceCommit},
	}); err != nil {
		return r, false, err
	}
	what := journal.Line{Kind: journal.Linked, Note: "one with " + leader.String()}
	if e.Apart {
		what = journal.Line{Kind: journal.Unlinked, Note: "told apart from " + leader.String()}
	}
	s.line(p.Name, follower, what)
	if !e.Apart {
		err = s.carry(p, follower, leader, true)
	}
	return r, false, errors.Join(err, s.joined(p, follower, true))
}

// joinable says why two records cannot be joined or told apart now; zero if they can.
func (s *step) joinable(p *pact.Pact, systems []string, both ...crdt.RecordID) (r Refusal, err error) {
	for _, id := range both {
		life, err := s.desired(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldLifecycle})
		if err != nil {
			return r, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); life.IsZero() || err != nil || l.Deleted {
			return Refusal{Code: refusedRecord, Message: "the pact has no record " + id.String() + ", or it is deleted"}, nil
		}
		for _, system := range systems {
			if in, err := s.intent(system, id); err != nil {
				return r, err
			} else if in != nil {
				return Refusal{Code: refusedWriting, Message: "a write of the record is under way", Temporary: true}, nil
			}
		}
	}
	return r, nil
}

// leads returns the record that a record follows, zero for none, and whether it ever
// followed one.
func (s *step) leads(p *pact.Pact, id crdt.RecordID) (leader crdt.RecordID, ever bool, err error) {
	if len(p.Merges) == 0 {
		return leader, false, nil
	}
	r, err := s.desired(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldMergedInto})
	if err != nil || r.IsZero() || p.CheckFeedOp(&r.Op) != "" {
		return leader, false, err
	}
	v, err := crdt.OpenPlain(r.Op.Value)
	if b := v.AsBytes(); err == nil && len(b) == len(leader) && bytes.Compare(b, id[:]) < 0 {
		leader = crdt.RecordID(b)
	}
	return leader, true, nil
}

// joined acts on what a record says of whom it follows. An undo is carried out only while it
// is news: a person may have told the record apart since.
func (s *step) joined(p *pact.Pact, follower crdt.RecordID, news bool) error {
	leader, ever, err := s.leads(p, follower)
	if err != nil || !ever || leader.IsZero() && !news {
		return err
	}
	if leader.IsZero() {
		return s.disjoin(p, follower)
	}
	if err := s.carry(p, follower, leader, false); err != nil {
		return err
	}
	for _, system := range s.systemsOf(p.Name) {
		if err := s.follow(system, follower, leader); err != nil {
			return err
		}
		more, err := s.came(system, "r"+string(follower[:]))
		if err == nil && more { // of the links that waited for it: nothing else would ask for the rest
			err = s.repoint(p, follower)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// carry says on the leader what is newer in its follower. The site that joined the two
// does so, also with what members say that had not heard of it. Only the person who
// joins them has seen what that replaces; what is replaced later gets a conflict record.
func (s *step) carry(p *pact.Pact, follower, leader crdt.RecordID, seen bool) error {
	if ours, err := s.joinedHere(p, follower); err != nil || !ours {
		return err
	}
	return errors.Join(s.carryFields(p, follower, leader, seen), s.spread("", p.Name, leader))
}

// carryRest goes on with what carryFields left of a record, if it is a follower.
func (s *step) carryRest(p *pact.Pact, id crdt.RecordID) error {
	leader, _, err := s.leads(p, id)
	if err != nil || leader.IsZero() {
		return err
	}
	if ours, err := s.joinedHere(p, id); err != nil || !ours {
		return err
	}
	before := s.saidBytes
	if err := s.carryFields(p, id, leader, false); err != nil || s.saidBytes == before {
		return err
	}
	return s.spread("", p.Name, leader)
}

func (s *step) joinedHere(p *pact.Pact, follower crdt.RecordID) (bool, error) {
	same, err := s.desired(crdt.Key{Pact: p.Name, Type: p.Record, Record: follower, Field: crdt.FieldMergedInto})
	return s.own(same.Op.Author) && len(s.systemsOf(p.Name)) > 0, err
}

// carryFields says all at once what a person has seen. The rest goes in portions, and only once
// the feed was read to its head: what was carried over before lies behind the merge there.
func (s *step) carryFields(p *pact.Pact, follower, leader crdt.RecordID, seen bool) error {
	feed, err := inbox.GetFeed(s.tx, p.Name)
	if err != nil {
		return err
	}
	system := s.systemsOf(p.Name)[0]
	for i := range p.Fields {
		f := &p.Fields[i]
		if f.Type.IsCollection() || !f.MayWrite(s.cfg.Site) {
			continue
		}
		at := crdt.Key{Pact: p.Name, Type: p.Record, Record: follower, Field: f.Name}
		theirs, err := s.desired(at)
		if err != nil {
			return err
		}
		at.Record = leader
		ours, err := s.desired(at)
		if err != nil {
			return err
		}
		val, ok := readable(p, &theirs)
		now, known := readable(p, &ours)
		if !ok || theirs.Op.Stamp <= ours.Op.Stamp { // an equal value is said too: an older edit may be on its way
			continue
		}
		if !seen && (!feed.CaughtUp || s.full()) {
			return s.lookAt(system, recordItem(follower), s.now+s.cfg.backoffMin().Milliseconds())
		}
		s.saidBytes += opBytes + len(theirs.Op.Value)
		base, err := s.versionOf(&ours)
		if err != nil {
			return err
		}
		if !seen && (!known || !now.Equal(val)) {
			base = shadow.Version{}
		}
		if _, _, err := s.say(draft{
			key: at, value: val, system: system, base: base.Base(), above: max(ours.Op.Stamp, theirs.Op.Stamp),
			when: moment{at: time.UnixMilli(theirs.Op.Stamp.Millis() + s.self.AheadMillis), class: theirs.Op.Evidence.Class},
		}); err != nil {
			return err
		}
	}
	return nil
}

// follow ties the local record of a follower to its leader. Where that has one, too, it
// stays as it is, tied to nothing.
func (s *step) follow(system string, follower, leader crdt.RecordID) error {
	sh, err := s.shadow(system, follower)
	if err != nil {
		return err
	}
	if h, held, err := s.holdOf(system, follower, ""); err != nil || sh == nil && held && h.Code == codeMerged {
		return err
	} else if sh == nil { // whatever kept it from being created is over
		return s.free(system, follower, "")
	}
	in, err := s.intent(system, follower)
	if err != nil {
		return err
	}
	of, err := s.shadow(system, leader)
	if err != nil {
		return err
	}
	create, err := s.intent(system, leader) // one, if the leader has no local record
	if err != nil {
		return err
	}
	if in != nil && in.busy() || of == nil && create != nil {
		return s.lookAt(system, recordItem(follower), s.now+s.cfg.backoffMin().Milliseconds())
	}
	key := sh.Key
	if of != nil {
		return errors.Join(s.shelve(system, sh), s.sayApart(system, follower, key), s.hold(Hold{
			System: system, Record: follower, Key: key, Code: codeMerged, Outgoing: true,
			Message: "this record and " + string(of.Key) + " are one thing; nothing travels from this one: close or delete it by hand",
		}))
	}
	if in != nil {
		err = s.settled(system, in)
	}
	if err := errors.Join(err, s.unlink(system, sh), s.sayApart(system, follower, key)); err != nil {
		return err
	}
	now, err := s.link(system, leader, key, s.self.Generation)
	if err != nil {
		return err
	}
	now.Matched = matchedOnce(sh)
	return errors.Join(s.sayLink(system, leader, key), s.look(system, keyItem(key)))
}

// matchedOnce reports whether a local record is shared only while it matches. That goes with
// it from one record to another, whose first read then finds that it left.
func matchedOnce(sh *shadow.Record) bool { return sh.Matched || sh.Scope == shadow.OutOfScope }

// followLate has a record that was just linked follow its leader, if it has one: its create
// may have been open when the merge came.
func (s *step) followLate(system string, id crdt.RecordID) error {
	leader, _, err := s.leads(s.pactOf(system), id)
	if err != nil || leader.IsZero() {
		return err
	}
	return s.look(system, recordItem(id))
}

// revisit looks at a linked record again: it is read, unless its merge waited for a write.
func (s *step) revisit(system string, sh *shadow.Record) error {
	leader, _, err := s.leads(s.pactOf(system), sh.ID)
	if err != nil || leader.IsZero() {
		return errors.Join(err, s.look(system, keyItem(sh.Key)))
	}
	return s.follow(system, sh.ID, leader)
}

// disjoin makes a record that follows nobody any more one of its own in every system.
func (s *step) disjoin(p *pact.Pact, id crdt.RecordID) error {
	for _, system := range s.systemsOf(p.Name) {
		if err := s.unfollow(p, system, id); err != nil {
			return err
		}
	}
	return s.repoint(p, id)
}

// unfollow ties a record to the local record that it had, or has one made.
func (s *step) unfollow(p *pact.Pact, system string, id crdt.RecordID) error {
	key, ok, err := s.apartFrom(p, system, id)
	if err != nil || !ok {
		return errors.Join(err, s.look(system, recordItem(id)))
	}
	in := false
	if other, taken, err := s.linked(system, key); err != nil {
		return err
	} else if taken { // the leader had none of its own, and is made anew
		sh, err := s.shadow(system, other)
		if err != nil {
			return err
		}
		in = matchedOnce(sh)
		if err := errors.Join(
			s.unlink(system, sh), s.sayTie(system, other, value.Text("")), s.look(system, recordItem(other)), s.repoint(p, other),
		); err != nil {
			return err
		}
	}
	now, err := s.unshelve(system, id, key)
	if err != nil {
		return err
	}
	now.Matched = now.Matched || in
	return errors.Join(s.tx.Delete(apartKey(system, key)), s.sayLink(system, id, key), s.look(system, keyItem(key)))
}
