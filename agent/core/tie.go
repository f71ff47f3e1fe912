package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// tableApart lists the local records that a person told apart from one of the pact:
// they do not enter. The pact's record has the same in its link register.
const tableApart = 'A' // system, local key -> record

const apartVersion = 1

// Tied is a person's word that a record of the pact and a local one are the same
// thing, or with Apart that they are not. Nothing is created or deleted: tied, their
// fields meet by on_meet; apart, both stay as they are, and each is one's undo of the
// other. The answer is an Answer.
type Tied struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Key       connectors.Key // apart: "" means whatever it is tied to
	Apart     bool
}

func (e Tied) now() int64 { return e.NowMillis }

// Codes of refusals of a word on ties.
const (
	refusedRecord  = "link.record"
	refusedDead    = "link.deleted"
	refusedTied    = "link.tied"
	refusedWriting = "link.busy"
	refusedLoose   = "link.none"
)

func (s *step) tieTold(e Tied) error {
	refusal, already, err := s.tieHere(e)
	if err == nil {
		s.emit(CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func (s *step) tieHere(e Tied) (r Refusal, already bool, err error) {
	p := s.pactOf(e.System)
	if p == nil {
		return Refusal{Code: refusedSystem, Message: "this agent has no such system, or its pact is not in force"}, false, nil
	}
	sh, err := s.shadow(e.System, e.Record)
	if err != nil {
		return r, false, err
	}
	in, err := s.intent(e.System, e.Record)
	if err != nil {
		return r, false, err
	}
	if in != nil {
		return Refusal{Code: refusedWriting, Message: "a write of the record is under way", Temporary: true}, false, nil
	}
	if e.Apart {
		return s.part(e, sh)
	}
	life, err := s.desired(crdt.Key{Pact: p.Name, Type: p.Record, Record: e.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return r, false, err
	}
	other, taken, err := s.linked(e.System, e.Key)
	if err != nil {
		return r, false, err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	switch {
	case life.IsZero() || lifeErr != nil:
		return Refusal{Code: refusedRecord, Message: "the pact has no such record"}, false, nil
	case l.Deleted:
		return Refusal{Code: refusedDead, Message: "the record is deleted in the pact"}, false, nil
	case sh != nil && sh.Key == e.Key:
		return r, true, nil
	case sh != nil:
		return Refusal{Code: refusedTied, Message: "the record is " + string(sh.Key) + " here: unlink it first"}, false, nil
	case taken:
		return Refusal{Code: refusedTied, Message: "the local record is " + other.String() + " already: unlink it first, or merge the two"}, false, nil
	}
	if sh, err = s.link(e.System, e.Record, e.Key, s.self.Generation); err != nil {
		return r, false, err
	}
	s.line(p.Name, e.Record, journal.Line{Kind: journal.Linked, System: e.System, Note: "tied to " + string(e.Key)})
	return r, false, errors.Join(
		shadow.ReattachEntries(s.tx, e.System, sh), s.endApart(e.System, e.Key), s.sayLink(e.System, e.Record, e.Key), s.look(e.System, keyItem(e.Key)))
}

// part tells a record and its local one apart.
func (s *step) part(e Tied, sh *shadow.Record) (r Refusal, already bool, err error) {
	if sh == nil || e.Key != "" && sh.Key != e.Key {
		return Refusal{Code: refusedLoose, Message: "the two are not tied"}, false, nil
	}
	key := sh.Key
	s.line(s.pactOf(e.System).Name, e.Record, journal.Line{Kind: journal.Unlinked, System: e.System, Note: "told apart from " + string(key)})
	return r, false, errors.Join(s.unlinkForNow(e.System, sh), s.sayApart(e.System, e.Record, key))
}

// unlinkForNow is unlink of two that may be tied again: only the ties of their logs tell then
// what was deleted meanwhile.
func (s *step) unlinkForNow(system string, sh *shadow.Record) error {
	return errors.Join(shadow.UnlinkKeepingEntries(s.tx, system, sh), s.unlinked(system, sh))
}

// sayApart tells the pact, sealed, that a record is not that local one, and keeps
// both from meeting again by themselves.
func (s *step) sayApart(system string, id crdt.RecordID, key connectors.Key) error {
	return errors.Join(s.setApart(system, id, key), s.sayTie(system, id, value.List(value.Text(string(key)))),
		s.stopSyncing(system, id), s.emitAbsence(system, id, value.Null()))
}

// apartID names a record that is none. Its link register keeps a local key apart once that
// of the key's record says something else.
func (s *step) apartID(system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(s.derive("apart", system, string(key))[:16])
}

// keepApart says under apartID what the word old, which is being replaced, tells apart.
func (s *step) keepApart(system string, old value.Value) error {
	key, apart := keyOfTie(old)
	if !apart {
		return nil
	}
	if still, err := s.apart(system, key); err != nil || !still {
		return err
	}
	if _, taken, err := s.linked(system, key); err != nil || taken {
		return err
	}
	return s.sayTie(system, s.apartID(system, key), old)
}

// endApart takes back all that keeps a local record apart.
func (s *step) endApart(system string, key connectors.Key) error {
	id := s.apartID(system, key)
	if err := s.tx.Delete(apartKey(system, key)); err != nil {
		return err
	}
	if _, kept, err := s.apartFrom(s.pactOf(system), system, id); err != nil || !kept {
		return err
	}
	return s.sayTie(system, id, value.Text(""))
}

// keyOfTie reads an opened link register: the local key, "" for none, and whether it is told apart.
func keyOfTie(v value.Value) (key connectors.Key, apart bool) {
	if v.Kind() == value.KindList && v.Len() == 1 {
		return connectors.Key(v.At(0).AsText()), true
	}
	return connectors.Key(withoutCheckpoint(v).AsText()), false
}

func (s *step) setApart(system string, id crdt.RecordID, key connectors.Key) error {
	w := pack.NewWriter(apartVersion)
	w.Record(id)
	return s.tx.Set(apartKey(system, key), w.Bytes())
}

func apartKey(system string, key connectors.Key) []byte {
	return pack.Key(tableApart, system, string(key))
}

// apart reports whether a person told a local record apart from the pact's.
func (s *step) apart(system string, key connectors.Key) (bool, error) {
	_, ok, err := s.tx.Get(apartKey(system, key))
	return ok, err
}

// tiedToAnother reports whether a record has a local one that is not known to be gone.
func (s *step) tiedToAnother(system string, id crdt.RecordID) (bool, error) {
	sh, err := s.shadow(system, id)
	if err != nil || sh == nil {
		return false, err
	}
	gone, err := s.vanished(system, sh)
	return !gone, err
}

// ToldApart returns the record of the pact that a local one was told apart from, by an
// unlink or by a merge.
func ToldApart(tx store.Tx, system string, key connectors.Key) (id crdt.RecordID, ok bool, err error) {
	b, ok, err := tx.Get(apartKey(system, key))
	if err != nil || !ok {
		return id, false, err
	}
	r := pack.NewReader(b, apartVersion)
	id = r.Record()
	err = r.Close("record told apart")
	return id, err == nil, err
}

// tieOf is what the link register of a record says.
type tieOf uint8

const (
	tieNone   tieOf = iota // it was never tied here
	tieKey                 // it was tied to a local record, which is gone
	tieApart               // a person told it apart
	tieSealed              // this store cannot read it
)

func (s *step) tieOf(r *crdt.Register) tieOf {
	if r.IsZero() {
		return tieNone
	}
	v, err := seal.Open(s.linkKey(), &r.Op)
	switch {
	case err != nil:
		return tieSealed
	case v.Kind() == value.KindList:
		return tieApart
	}
	return tieKey
}

// apartFrom returns the local record that a record of the pact was told apart from.
func (s *step) apartFrom(p *pact.Pact, system string, id crdt.RecordID) (key connectors.Key, ok bool, err error) {
	r, err := s.desired(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.LinkField(s.cfg.Site, system)})
	if err != nil || s.tieOf(&r) != tieApart {
		return "", false, err
	}
	v, err := seal.Open(s.linkKey(), &r.Op)
	key, ok = keyOfTie(v)
	return key, ok, err
}
