package service

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxEvents limits the events of a timeline to the latest ones.
const maxEvents = 10_000

// timeline holds the agent's data about one record with its comments and other entries,
// or about one field. A set, counter or collection counts as one field, although it
// consists of several registers.
type timeline struct {
	env      *Env
	pact     *pact.Pact
	current  []crdt.Register
	events   []timelineEvent             // oldest first
	ops      map[crdt.OpID]crdt.Op       // the ops whose values are known
	elements map[crdt.Field]string       // the element that each register of a set stands for
	bindings map[uint32]*binding.Binding // this agent's bindings, by revision
	consents map[crdt.Field]ConsentTimes
}

// timelineEvent is a journal line with the register or record that it concerns.
type timelineEvent struct {
	journal.Line
	key    crdt.Key
	number string // of the local record, if it was unlinked
}

func opEvent(kind journal.Kind, atMillis int64, op *crdt.Op) timelineEvent {
	return timelineEvent{Line: journal.Line{
		AtMillis: atMillis, Kind: kind, Op: op.ID(), Base: op.Base.Pred, Stamp: op.Stamp, Evidence: op.Evidence, Binding: op.Binding,
	}, key: op.Key}
}

// loadTimeline reads the timeline of a record, or of a field if key names one.
func (e *Env) loadTimeline(tx store.Tx, key crdt.Key, sinceMillis int64) (*timeline, error) {
	t := &timeline{env: e, pact: e.PactFor(key), ops: map[crdt.OpID]crdt.Op{}, elements: map[crdt.Field]string{}}
	registers, err := txn.RegistersOf(tx, t.pact, key.Record)
	if err != nil {
		return nil, err
	}
	for _, r := range registers {
		if key.Field == "" || t.pact.FieldOf(r.Op.Key) == key.Field {
			t.current = append(t.current, r)
			t.addOp(&r.Op)
		}
	}
	if err := t.loadOps(tx, key); err != nil {
		return nil, err
	}
	t.consents = map[crdt.Field]ConsentTimes{}
	for _, f := range t.pact.Fields {
		if t.consents[f.Name], err = LoadConsentTimes(tx, t.pact, key.Sibling(f.Name)); err != nil {
			return nil, err
		}
	}
	for _, record := range t.withEntries(key) {
		if err := t.loadJournal(tx, record, key.Field, sinceMillis); err != nil {
			return nil, err
		}
	}
	t.sortEvents()
	t.events = t.events[max(0, len(t.events)-maxEvents):]
	return t, t.loadBindings(tx)
}

// withEntries returns key followed by the keys of the record's entries.
func (t *timeline) withEntries(key crdt.Key) []crdt.Key {
	keys := []crdt.Key{key}
	for i := range t.current {
		if k := t.current[i].Op.Key; k.Type != key.Type && k.Field == pact.FieldEntry {
			keys = append(keys, k)
		}
	}
	return keys
}

func (t *timeline) sortEvents() {
	slices.SortStableFunc(t.events, func(a, b timelineEvent) int { return cmp.Compare(a.AtMillis, b.AtMillis) })
}

// loadOps adds the ops of a record whose values are still stored: the winners and the
// conflict losers in the inbox, and the ops in the outbox.
func (t *timeline) loadOps(tx store.Tx, key crdt.Key) error {
	registers, err := localfeed.OfRecord(tx, key)
	if err != nil {
		return err
	}
	for i := range registers {
		if op := &registers[i].Op; !op.Key.Field.IsConflict() {
			t.addOp(op)
		} else if conflict, err := crdt.DecodeConflict(op); err == nil {
			t.addOp(&conflict.Loser)
		}
	}
	for _, f := range t.pact.Fields {
		pending, err := outbox.Pending(tx, key.Sibling(f.Name))
		if err != nil {
			return err
		}
		for i := range pending {
			t.addOp(&pending[i].Op)
		}
	}
	return nil
}

func (t *timeline) addOp(op *crdt.Op) {
	t.ops[op.ID()] = *op
	if _, isElement := op.Key.Field.ElementOf(); isElement {
		if v, err := t.env.Keyring().Open(op); err == nil && !v.IsNull() {
			t.elements[op.Key.Field] = Value(v).Text
		}
	}
}

// loadJournal adds the journal of a record. If field is not empty, it adds only the lines
// about that field, about its writes, and about the record as a whole.
func (t *timeline) loadJournal(tx store.Tx, record crdt.Key, field crdt.Field, sinceMillis int64) error {
	writes := map[uint64]bool{}
	return journal.Scan(tx, record.Pact, record.Record, sinceMillis, func(l journal.Line) error {
		if l.Kind == journal.FormerNumber {
			if last := len(t.events) - 1; last >= 0 && t.events[last].Kind == journal.Unlinked {
				t.events[last].number = l.Note
			}
			return nil
		}
		e := timelineEvent{Line: l, key: record.Sibling(l.Field)}
		if field != "" && !t.concerns(&e, field, writes) {
			return nil
		}
		if t.events = append(t.events, e); len(t.events) > 2*maxEvents {
			t.events = t.events[1:]
		}
		return nil
	})
}

// concerns reports whether e is about field, one of its writes, or the record as a whole. writes
// collects the field's writes, so the events must be passed in order.
func (t *timeline) concerns(e *timelineEvent, field crdt.Field, writes map[uint64]bool) bool {
	if of := t.pact.FieldOf(e.key); of != field && (of != "" || e.Intent != 0 && !writes[e.Intent]) {
		return false
	}
	writes[e.Intent] = true
	return true
}

// ofField returns the part of a record's timeline that concerns one field.
func (t *timeline) ofField(field crdt.Field) *timeline {
	part, writes := *t, map[uint64]bool{}
	part.current = lists.Filter(t.current, func(r crdt.Register) bool { return t.pact.FieldOf(r.Op.Key) == field })
	part.events = nil
	for i := range t.events {
		if t.concerns(&t.events[i], field, writes) {
			part.events = append(part.events, t.events[i])
		}
	}
	return &part
}

// loadBindings adds the active bindings, and the earlier ones that the events refer to.
func (t *timeline) loadBindings(tx store.Tx) error {
	t.bindings = map[uint32]*binding.Binding{}
	for _, system := range t.env.Systems {
		active := system.Binding
		t.bindings[active.Revision()] = active
		versions, err := journal.ListBindings(tx, system.Name)
		if err != nil {
			return err
		}
		for _, v := range versions {
			if t.bindings[v.Revision] == nil && slices.ContainsFunc(t.events, func(e timelineEvent) bool { return e.Binding == v.Revision }) {
				// The result is nil for a binding of an older pact version.
				t.bindings[v.Revision], _ = binding.Load(fmt.Sprintf("%s@%d", v.File, v.Number), v.Source, t.env.Pacts...)
			}
		}
	}
	return nil
}

// describe returns the API message for an event.
func (t *timeline) describe(e *timelineEvent) *adminv1.TraceEvent {
	field := t.pact.FieldOf(e.key)
	out := &adminv1.TraceEvent{
		At: Time(e.AtMillis), Kind: string(e.Kind), System: e.System, Field: string(field), Part: t.partName(e.key),
		Write: e.Intent, Code: e.Code, Note: e.Note, By: e.By, Number: e.number, Lifecycle: e.key.Field == crdt.FieldLifecycle,
	}
	if op, ok := t.ops[e.Op]; ok {
		out.Version, out.By = t.env.OpVersion(t.pact, &op), cmp.Or(e.By, t.env.EntryAuthor(t.pact, &op))
		if IsEntry(t.pact, op.Key) {
			content, _ := t.env.Keyring().Open(&op) // an unreadable entry has no author
			out.Author = authorName(content)
		}
	} else if !e.Op.IsZero() {
		out.Version = Version(e.Op, e.Stamp)
	}
	if !e.Base.IsZero() {
		out.Base = e.Base.String()
	}
	if corrected := t.consents[field].Apply(out.Version); e.Evidence.Class != 0 && !corrected {
		out.Evidence, out.Uncertainty = e.Evidence.Class.String(), durationpb.New(time.Duration(e.Evidence.UncertaintyMillis)*time.Millisecond)
	}
	if e.Binding != 0 {
		out.Binding = Revision(e.Binding)
	}
	if b := t.bindings[e.Binding]; b != nil {
		out.Rule = binding.RulePosition(b, field)
	}
	return out
}

// partName names a register within its field: an entry, a counter's baseline or share,
// or a set's element. It returns "" for a scalar.
func (t *timeline) partName(key crdt.Key) string {
	if key.Type != t.pact.Record {
		return key.Record.String()[:8]
	}
	if _, isBaseline := key.Field.BaselineOf(); isBaseline {
		return "baseline"
	}
	if _, part, _ := strings.Cut(string(key.Field), "/"); key.Field.IsPart() {
		return cmp.Or(t.elements[key.Field], part)
	}
	return ""
}
