package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// MaxStepBytes limits how much one step writes for comments and files, because a record may have thousands of them and a
	// transaction is small.
	MaxStepBytes = 256 << 10
	// RowOverheadBytes estimates the size of the rows of one op, link or hold, without any text.
	RowOverheadBytes = 1 << 10
)

// Planner is what every rule gets: the record in its system, the shared registers, the holds and the open write. It collects
// the actions that the rules decide on, and changes nothing in the store.
//
// A method that adds an action also updates the planner's own copy of the facts. After OpenHold, for example, Hold returns the
// new hold, although the store gets it only when the stage has ended.
//
// The rules for one subject get further facts through a type that embeds Planner, such as [FieldPlanner].
type Planner struct {
	*Env
	*Context
	Facts

	actions []Action
	// draft is the copy of the shadow that this stage may change, or nil; see EditShadow.
	draft *shadow.Record

	// The results of Keys and ShadowDigest, which are expensive.
	keys         *keyring.Keyring
	shadowDigest *model.ShadowDigest
}

// Do adds an action.
func (p *Planner) Do(a Action) { p.actions = append(p.actions, a) }

// Plan calls one stage. It returns the stage's actions, and the IDs of the records whose facts these actions change. err is the
// first error that a rule has met, such as [ErrFact]. After an error, the actions must not be applied.
//
// A stage may replace fields of its [Context], such as the view or the shadow, but Plan puts the old values back. So a stage cannot
// leave a result there. It must add an action, or return the result to its caller. Plan does not copy the record or the shadow, so
// a rule must not modify either in place; see [Planner.EditShadow].
func (p *Planner) Plan(stage func()) (actions []Action, edited []crdt.RecordID, err error) {
	given := *p.Context
	stage()
	*p.Context = given
	actions, edited = p.actions, p.edited
	p.actions, p.edited, p.draft = nil, nil, nil
	for _, id := range edited {
		p.Records[id].edited = false
	}
	return actions, edited, p.err
}

// Life returns the lifecycle register of a shared record, which says whether the record is live or deleted.
func (p *Planner) Life(id crdt.RecordID) crdt.Register {
	return p.Desired(p.KeyOf(id, crdt.FieldLifecycle))
}

// IsShared reports whether id is a record of the system's type, live or deleted.
func (p *Planner) IsShared(id crdt.RecordID) bool {
	return !p.DesiredID(p.KeyOf(id, crdt.FieldLifecycle)).IsZero()
}

// IsMerged reports whether a shared record is merged into another shared record.
func (p *Planner) IsMerged(id crdt.RecordID) bool {
	target, _ := p.Registers(p.KeyOf(id, "")).MergeTarget(p.Keys(), p.Pact)
	return !target.IsZero()
}

// SharingEnd returns the op that ended the sharing of key's record or entry, or nil; see [Env.SharingEnd].
func (p *Planner) SharingEnd(key crdt.Key, except string) *crdt.Op {
	return p.Env.SharingEnd(p.Keys(), p.Registers(key), except)
}

// Keys returns the keyring, together with the value keys that were disclosed to this site. A value key opens a single value, which
// was sealed with a key of the pact that this site lacks.
func (p *Planner) Keys() *keyring.Keyring {
	if p.keys == nil {
		p.keys = p.Config.Keyring.WithValueKeys(func(key crdt.Key) (ops []crdt.Op, _ error) {
			r := p.Registers(key)
			for _, f := range r.Received.Fields(crdt.Field.IsValueKeys) {
				ops = append(ops, r.Delivered(f).Op)
			}
			return ops, nil
		})
	}
	return p.keys
}

// Open returns the value of op; see [keyring.Keyring.Open].
func (p *Planner) Open(op *crdt.Op) (value.Value, error) { return p.Keys().Open(op) }

// Readable returns the value of r. It reports false if the register is unwritten, cannot be opened, or violates the pact.
func (p *Planner) Readable(r *crdt.Register) (value.Value, bool) {
	return p.ReadableValue(p.Keys(), p.Pact, r)
}

// Prevails reports whether r has a value that wins over every edit that has not seen it: an unsubscribe.
func Prevails(p *FieldPlanner, r *crdt.Register) bool {
	v, ok := p.Readable(r)
	return ok && RankOf(p.Pact, r.Op.Key, v) == RankPrevails
}

// LacksKeys reports whether the agent lacks the encryption key for one of a record's registers. Only the registers for which
// [Env.AffectsSync] is true count. KeyWaits counts such registers in the whole pact, so the search is skipped if there are none.
func (p *Planner) LacksKeys(id crdt.RecordID) bool {
	r := p.Registers(p.KeyOf(id, ""))
	return p.KeyWaits.GetAll() > 0 && slices.ContainsFunc(r.Received.Fields(p.AffectsSync), func(f crdt.Field) bool {
		return p.Keys().LacksKey(new(r.Delivered(f).Op))
	})
}

// LocalID returns the record ID that follows from the key of the local record. While the record is unlinked, its holds are stored
// under this ID.
func (p *Planner) LocalID() crdt.RecordID {
	return p.DeriveRecordID(p.System, p.Rec.Key, p.ErasedAs[p.Rec.Key])
}

// EntryID returns the ID that follows from the key of a local comment, worklog or file; see [Env.DeriveEntryID].
func (p *Planner) EntryID(key connectors.Key, collection connectors.Collection, entry string) crdt.RecordID {
	return p.DeriveEntryID(p.System, key, collection, entry, p.ErasedAs[key])
}

// EditShadow returns the record's shadow for a change. The first call in a stage replaces p.Shadow with a copy, and adds the action
// that stores the copy.
func (p *Planner) EditShadow() *shadow.Record {
	if p.draft != p.Shadow {
		draft := *p.Shadow
		draft.Fields = draft.Fields.Clone()
		p.Shadow, p.draft = &draft, &draft
		p.Do(SetShadow{&draft})
	}
	return p.Shadow
}

// Transition moves the shadow to its next state, for example from synced to detached after a delete. Package shadow has the table.
func (p *Planner) Transition(trigger shadow.Trigger) {
	p.fail(p.EditShadow().Apply(trigger))
	// The other sites are told that the record is no longer shared.
	if trigger == shadow.OnRestricted || trigger == shadow.OnLeftScope {
		p.Do(MarkUnshared{p.Shadow.ID})
	}
}

// Link links the local record with the given key to the shared record id, and gives the planner a new shadow. generation is the
// agent's generation, or 0 if the fields must be recovered as after a lost store. A link grants nothing by itself: the record
// syncs only while [Admit] finds it in scope.
func (p *Planner) Link(id crdt.RecordID, key connectors.Key, generation uint64) {
	b := p.BindingOf(p.System)
	p.Shadow = &shadow.Record{ID: id, Key: key, Generation: generation, Binding: b.Revision(), Rules: model.RuleDigests(b)}
	p.draft = p.Shadow
	p.Do(Link{p.Shadow})
}

// Unlinked calls rule with an empty shadow of the shared record p.ID, and discards that shadow afterward. It lets the rules for
// fields, which need a shadow, plan a record that has no link yet.
func (p *Planner) Unlinked(rule func()) {
	linked, draft := p.Shadow, p.draft
	p.Shadow = &shadow.Record{ID: p.ID}
	p.draft = p.Shadow
	rule()
	p.Shadow, p.draft = linked, draft
}

// useView makes the rules see v until restore is called. A rule uses it to show its helpers another form of the record, such as
// the ticket as it was before an automation ran.
func (p *Planner) useView(v View) (restore func()) {
	given := p.View
	p.View = v
	return func() { p.View = given }
}

// Notify reports an event of the system to the operator.
func (p *Planner) Notify(n effect.Notice) {
	n.System, n.Pact = p.System, p.Pact.Name
	p.Do(Notify{n})
}

// Journal adds a line about the system to the journal of a record or entry.
func (p *Planner) Journal(record crdt.RecordID, l journal.Line) {
	l.System = p.System
	p.Do(Journal{Record: record, Line: l})
}

// Note adds a line about the field f to the journal of the linked record. If f is "", the line is about the whole record.
func (p *Planner) Note(f crdt.Field, kind journal.Kind, op crdt.OpID, code string) {
	p.Journal(p.Shadow.ID, journal.Line{Kind: kind, Field: f, Op: op, Binding: p.Sys.Binding.Revision(), Code: code})
}

// SetInMap sets an entry of *m, and first makes the map if it is nil.
func SetInMap[K comparable, V any](m *map[K]V, key K, v V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = v
}
