package agent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/dryrun"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/revision"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// story is what this agent knows of one record and the entries of its logs, or of one
// field of it. People know a set, a counter and a log as one field, of whatever registers
// it is made.
type story struct {
	pact     *pact.Pact
	standing []crdt.Register
	events   []timelineEvent // oldest first
	known    map[crdt.OpID]crdt.Op
	elements map[crdt.Field]string       // what the registers of sets stand for, where a version tells
	rules    map[uint32]*binding.Binding // of this agent, by revision, as far as events name them
}

// timelineEvent is a line of the journal, and the register or record that it is about.
type timelineEvent struct {
	journal.Line
	key crdt.Key
}

// storyOf reads the story of a record from a time on; of one field, if key names one.
func (a *Agent) storyOf(tx store.Tx, key crdt.Key, sinceMillis int64) (*story, error) {
	s := &story{pact: a.pact(key.Pact), known: map[crdt.OpID]crdt.Op{}, elements: map[crdt.Field]string{}}
	all, err := txn.RegistersOf(tx, s.pact, key.Record)
	if err != nil {
		return nil, err
	}
	records := []crdt.Key{key}
	for _, r := range all {
		if key.Field != "" && s.pact.FieldOf(r.Op.Key) != key.Field {
			continue
		}
		s.standing = append(s.standing, r)
		s.learn(&r.Op)
		if r.Op.Key.Type != key.Type && r.Op.Key.Field == pact.FieldEntry {
			records = append(records, r.Op.Key)
		}
	}
	known, err := a.versions(tx, key)
	for _, op := range known {
		s.learn(&op)
	}
	for i := 0; err == nil && i < len(records); i++ {
		err = s.read(tx, records[i], key.Field, sinceMillis)
	}
	slices.SortStableFunc(s.events, func(a, b timelineEvent) int { return cmp.Compare(a.AtMillis, b.AtMillis) })
	s.events = s.events[max(0, len(s.events)-traceLinesMax):]
	return s, errors.Join(err, a.findRules(tx, s))
}

// read adds the journal of a record: what concerns field, or all for "".
func (s *story) read(tx store.Tx, record crdt.Key, field crdt.Field, sinceMillis int64) error {
	writes := map[uint64]bool{} // that concern it
	return journal.Scan(tx, record.Pact, record.Record, sinceMillis, func(l journal.Line) error {
		e := timelineEvent{l, record.Sibling(l.Field)}
		if of := s.pact.FieldOf(e.key); field != "" && of != field && (of != "" || l.Intent != 0 && !writes[l.Intent]) {
			return nil
		}
		writes[l.Intent] = true
		if s.events = append(s.events, e); len(s.events) > 2*traceLinesMax {
			s.events = s.events[1:]
		}
		return nil
	})
}

// findRules looks up the bindings that are in force, and those that were when the story
// happened.
func (a *Agent) findRules(tx store.Tx, s *story) error {
	s.rules = map[uint32]*binding.Binding{}
	for _, system := range a.config.Systems {
		b := a.binding(system.Name)
		s.rules[b.Revision()] = b
		kept, err := revision.List(tx, system.Name)
		if err != nil {
			return err
		}
		for _, v := range kept {
			if s.rules[v.Revision] == nil && slices.ContainsFunc(s.events, func(e timelineEvent) bool { return e.Binding == v.Revision }) {
				s.rules[v.Revision], _ = binding.Load(fmt.Sprintf("%s@%d", v.File, v.Number), v.Source, a.config.Pacts...) // nil if it is of an older pact
			}
		}
	}
	return nil
}

// learn takes in the value of a version.
func (s *story) learn(op *crdt.Op) {
	s.known[op.ID()] = *op
	if _, element := op.Key.Field.ElementOf(); element {
		if v, err := crdt.OpenPlain(op.Value); err == nil && !v.IsNull() {
			s.elements[op.Key.Field] = showValue(v)
		}
	}
}

// eventOf is a version as something that happened.
func eventOf(what journal.Kind, atMillis int64, op *crdt.Op) timelineEvent {
	return timelineEvent{journal.Line{
		AtMillis: atMillis, Kind: what, Op: op.ID(), Base: op.Base.Pred, Stamp: op.Stamp, Evidence: op.Evidence, Binding: op.Binding,
	}, op.Key}
}

// line makes an event one for people.
func (s *story) line(e *timelineEvent) admin.TraceLine {
	field := s.pact.FieldOf(e.key)
	out := admin.TraceLine{
		At: time.UnixMilli(e.AtMillis).UTC(), What: string(e.Kind), System: e.System, Field: string(field), Part: s.part(e.key),
		Write: e.Intent, Code: e.Code, Note: e.Note, By: e.By,
	}
	if op, ok := s.known[e.Op]; ok {
		out.Version, out.By = new(shownVersion(s.pact, &op)), cmp.Or(e.By, authorOf(s.pact, &op))
	} else if !e.Op.IsZero() {
		out.Version = new(versionOf(e.Op, e.Stamp, nil))
	}
	if !e.Base.IsZero() {
		out.Base = e.Base.String()
	}
	if e.Evidence.Class != 0 {
		out.Evidence, out.UncertainMillis = e.Evidence.Class.String(), e.Evidence.UncertaintyMillis
	}
	if e.Binding != 0 {
		out.Binding = fmt.Sprintf("%08x", e.Binding)
	}
	if b := s.rules[e.Binding]; b != nil {
		out.Rule = b.Rule(field)
	}
	return out
}

// part names a register within its field: an element, whose share, which entry.
func (s *story) part(key crdt.Key) string {
	if key.Type != s.pact.Record {
		return key.Record.String()[:8]
	}
	if _, start := key.Field.BaselineOf(); start {
		return "stocktake"
	}
	if _, part, _ := strings.Cut(string(key.Field), "/"); key.Field.IsPart() {
		return cmp.Or(s.elements[key.Field], part)
	}
	return ""
}

// shownVersion is a version with its value as people know it.
func shownVersion(p *pact.Pact, op *crdt.Op) admin.Version {
	out := versionOf(op.ID(), op.Stamp, op.Value)
	v, err := crdt.OpenPlain(op.Value)
	_, _, share := op.Key.Field.ShareOf()
	_, start := op.Key.Field.BaselineOf()
	switch {
	case err != nil:
	case deleted(op):
		*out.Value = "(deleted)"
	case op.Key.Type != p.Record && op.Key.Field == pact.FieldEntry:
		*out.Value = dryrun.EntryText(v)
	case share:
		*out.Value = fmt.Sprintf("%+d in all", v.AsInt())
	case start:
		found, _ := v.Get("found")
		*out.Value = showValue(found)
	case op.Key.Field.IsPart() && v.IsNull():
		*out.Value = takenOff
	}
	return out
}

// takenOff is shown for an element that is not in its set.
const takenOff = "(taken off)"

// deleted reports whether op ends the life of a record or an entry.
func deleted(op *crdt.Op) bool {
	l, err := crdt.DecodeLifecycle(op.Value)
	return op.Key.Field == crdt.FieldLifecycle && err == nil && l.Deleted
}

// authorOf returns who wrote an entry of a log; "" for other versions.
func authorOf(p *pact.Pact, op *crdt.Op) string {
	v, err := crdt.OpenPlain(op.Value)
	if err != nil || op.Key.Type == p.Record {
		return ""
	}
	author, _ := v.Get("author")
	name, _ := author.Get("name")
	email, _ := author.Get("email")
	return cmp.Or(email.AsText(), name.AsText())
}
