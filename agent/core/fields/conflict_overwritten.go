package fields

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file keeps local values that the agent overwrites although they were never shared, such as a user's edit of a field that
// the system only receives. An operator can restore such a value ([ResolveOverwritten]).
//
// A conflict record at the hub keeps only a value that was shared. A value that was not shared must not reach the partners, so
// the agent keeps it in its own store. An overwritten value is routine if overwriting it is part of ordinary syncing and needs
// no review.

const (
	// maxOverwritten is how many overwritten values of one field are kept. Routine values are dropped first.
	maxOverwritten = 5
	// overwrittenIncarnation is the incarnation in the IDs of overwritten values. No agent has that incarnation, so such an ID
	// can stand in a command in place of an op's ID.
	overwrittenIncarnation = 1
)

// Overwritten is a local value that the agent replaced without having shared it.
type Overwritten struct {
	System string
	Record crdt.RecordID
	// Number identifies the value, and is unique in the store.
	Number uint64
	// AtMillis is the time at which the value was replaced, on the agent's clock.
	AtMillis int64
	plan.KeepOverwritten
}

// ID returns the name of o in an [event.RestoreCommand]. No op has that ID.
func (o *Overwritten) ID(c *model.Config) crdt.OpID {
	return crdt.OpID{Author: crdt.Author{Site: c.Site, Agent: c.Agent, Incarnation: overwrittenIncarnation}, Seq: crdt.Seq(o.Number)}
}

// IsOverwrittenID reports whether id may be a result of [Overwritten.ID].
func IsOverwrittenID(t *txn.Txn, id crdt.OpID) bool {
	return id.Author.Incarnation == overwrittenIncarnation && t.IsOwnAuthor(id.Author)
}

func (o *Overwritten) row() table.Row[Overwritten] {
	return overwrittenValues.At(o.System, table.ID(o.Record), string(o.Field), table.Number(o.Number))
}

var overwrittenValues = table.Convert(table.OverwrittenValues, encodeOverwritten, decodeOverwritten)

func encodeOverwritten(o Overwritten) *agentv1.OverwrittenValue {
	m := &agentv1.OverwrittenValue{Reason: string(o.Reason), AtMillis: o.AtMillis, User: o.User, Locals: table.EncodeValues(o.Locals.Map())}
	if o.Converted {
		m.Value = table.EncodeValue(o.Value)
	}
	return m
}

func decodeOverwritten(d *table.Decoder, m *agentv1.OverwrittenValue) Overwritten {
	o := plan.KeepOverwritten{Reason: shadow.Unshared(m.Reason), User: m.User, Locals: shadow.TupleFrom(d.Values(m.Locals)), Converted: len(m.Value) > 0}
	if o.Converted {
		o.Value = d.Value(m.Value)
	}
	return Overwritten{AtMillis: m.AtMillis, KeepOverwritten: o}
}

// ScanOverwritten calls fn for the overwritten values of a record, or of all records if id is zero,
// until fn returns store.ErrStop. They are ordered by record, field and time.
func ScanOverwritten(tx store.Tx, system string, id crdt.RecordID, fn func(Overwritten) error) error {
	rows := overwrittenValues.Range(system)
	if !id.IsZero() {
		rows = overwrittenValues.Range(system, table.ID(id))
	}
	return rows.Scan(tx, func(k table.Key, o Overwritten) error {
		o.System, o.Record, o.Field, o.Number = system, k.ID(1), crdt.Field(k.Text(2)), k.Number(3)
		return fn(o)
	})
}

// listOverwritten returns the overwritten values of one field of a record, oldest first.
func listOverwritten(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field) (all []Overwritten, err error) {
	err = ScanOverwritten(t.Tx, system, id, func(o Overwritten) error {
		if o.Field == f {
			all = append(all, o)
		}
		return nil
	})
	return all, err
}

// KeepOverwritten stores an overwritten value of the record in rc, and sets the System, Record, Number and AtMillis of o. It
// does nothing if an equal value is already stored, as when a write is retried. As an exception, a value that is not routine
// replaces an equal routine value.
func KeepOverwritten(t *txn.Txn, rc *plan.Context, o *Overwritten) error {
	all, err := listOverwritten(t, rc.System, rc.Shadow.ID, o.Field)
	if err != nil {
		return err
	}
	drop := slices.IndexFunc(all, func(old Overwritten) bool { return model.EqualTuple(old.Locals, o.Locals) })
	if drop >= 0 && (o.Reason.IsRoutine() || !all[drop].Reason.IsRoutine()) {
		return nil
	}
	if drop < 0 && len(all) >= maxOverwritten {
		// Drop the oldest routine value, or the oldest value if none is routine.
		drop = max(0, slices.IndexFunc(all, func(old Overwritten) bool { return old.Reason.IsRoutine() }))
	}
	if drop >= 0 {
		if err := all[drop].row().Delete(t.Tx); err != nil {
			return err
		}
	}
	// The counter of intent IDs also gives overwritten values their unique numbers.
	t.Self.NextIntent++
	if err := t.SaveIdentity(); err != nil {
		return err
	}
	o.System, o.Record, o.Number, o.AtMillis = rc.System, rc.Shadow.ID, uint64(t.Self.NextIntent), t.Now
	for _, v := range o.Locals.All() {
		t.SpendBytes(2 * v.Size())
	}
	t.AddJournalLine(rc.Pact.Name, o.Record, journal.Line{
		Kind: journal.Overwritten, System: rc.System, Field: o.Field, Binding: rc.Sys.Binding.Revision(), Code: string(o.Reason),
	})
	t.AddEffect(effect.Notice{
		Kind: effect.NoticeOverwritten, System: rc.System, Pact: rc.Pact.Name, Record: o.Record, Field: o.Field, Code: string(o.Reason),
		// Repeated keeps routine values, and the many values of an initial sync, from filling the log.
		Repeated: o.Reason.IsRoutine() || o.Reason == shadow.UnsharedInitial,
	})
	return o.row().Put(t.Tx, *o)
}

// ResolveOverwritten restores the overwritten value that e names, and then forgets the value. If e.Keep is set, the field keeps
// its current value, and the overwritten value is only forgotten.
func ResolveOverwritten(t *txn.Txn, p *pact.Pact, key crdt.Key, e event.RestoreCommand) (result effect.CommandResult, err error) {
	for _, system := range t.SystemsForKey(key) {
		all, err := listOverwritten(t, system, key.Record, key.Field)
		if err != nil {
			return result, err
		}
		i := slices.IndexFunc(all, func(o Overwritten) bool { return o.ID(t.Config) == e.Op })
		if i < 0 {
			continue
		}
		if !e.Keep {
			if result, err = restoreOverwritten(t, p, key, &all[i], e.Current); err != nil || result.Refusal.Code != "" {
				return result, err
			}
			t.AddEffect(effect.Notice{Kind: effect.NoticeRestored, Pact: key.Pact, Record: key.Record, Field: key.Field})
		}
		return result, all[i].row().Delete(t.Tx)
	}
	return effect.Refuse(effect.RefusedNoConflict, "this field has no such overwritten value; it may have been restored already"), nil
}

// restoreOverwritten emits o as a new edit if the system sends the field. Otherwise it restores o only in its system. seen is
// the field's version that the operator was shown, or zero. The command is refused if the field has another version by now.
func restoreOverwritten(t *txn.Txn, p *pact.Pact, key crdt.Key, o *Overwritten, seen crdt.OpID) (none effect.CommandResult, err error) {
	current, err := t.DesiredRegister(key)
	if err != nil {
		return none, err
	}
	if !seen.IsZero() && seen != current.Op.ID() {
		return effect.Refuse(effect.RefusedChanged, "the field has been edited since its values were shown"), nil
	}
	field, known := p.FieldForRegister(key.Field)
	// Converted is true if the local value could be converted to the pact's form.
	if !known || !o.Converted || !field.MayWrite(t.Config.Site) || !t.BindingOf(o.System).Sends(field.Name) {
		return restoreLocally(t, o, &current)
	}
	// The parts of an address or a list that the binding does not map keep their current values.
	val := plan.WithUnmappedParts(t.BindingOf(o.System), p, key.Field, o.Value, plan.OpenRegister(txn.Keys(t), p, current))
	if refusal, err := CheckRestoredValue(t, p, key, val); err != nil || refusal.Code != "" {
		return effect.CommandResult{Refusal: refusal}, err
	}
	version, err := t.ShadowVersionOf(&current)
	if err != nil {
		return none, err
	}
	op, ok, err := record.EmitOp(t, o.System, &plan.Op{
		Key: key, Value: val, When: plan.EditTime{Class: crdt.EvidenceCommit}, Code: "conflict.restored", Restores: true,
		Base: version.Base(), Above: current.Op.Stamp,
	})
	if err != nil {
		return none, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the field's current version has the highest possible stamp"), nil
	}
	record.KeepLocals(t, o.System, key, op.ID, shadow.ValuesOf(o.Locals))
	return effect.CommandResult{Op: op.ID}, waits.EnqueueInOtherSystems(t, "", p, key.Record)
}

// restoreLocally restores o in its system without sharing it. It puts o into the shadow, and sets the field's Reverting to a
// digest of the values that o is to replace. That makes the next read write the shadow's value to the system. The value then
// stays until the pact has a newer version than current.
func restoreLocally(t *txn.Txn, o *Overwritten, current *crdt.Register) (none effect.CommandResult, err error) {
	sh, err := t.LoadShadow(o.System, o.Record)
	if err != nil {
		return none, err
	}
	if sh == nil || sh.State() != shadow.Synced {
		return effect.Refuse(effect.RefusedNotLinked, "the record is not synced with your side's system; enter the value there"), nil
	}
	writing, err := intents.WriteOpen(t.Tx, o.System, o.Record)
	if err != nil {
		return none, err
	}
	f := sh.Fields.Get(o.Field)
	switch {
	// The field has an unsubscribe, such as an opt-out from e-mail, which only a new opt-in may replace.
	case txn.Prevails(t, current):
		return effect.Refuse(effect.RefusedUnsubscribed, "the person has unsubscribed; only a new opt-in in one of the systems subscribes again"), nil
	case writing || f.Reverting != "" || f.Version.ID != current.Op.ID():
		return effect.RefuseForNow(effect.RefusedBusy, "the field's current version has not been written yet; try again shortly"), nil
	}
	local := f.Observed.Tuple()
	next := shadow.Field{Version: f.Version, Reverting: local.Digest(), Unshared: o.Reason}
	local.SetAll(o.Locals)
	// Unshared is the reason why the shadow's value is not shared. With UnsharedWith, o has only local fields that are written
	// along with the mapped field, so the mapped value keeps its own reason.
	if next.Observed = shadow.ValuesOf(local); o.Reason == shadow.UnsharedWith {
		next.Unshared = f.Unshared
	}
	sh.Fields.Set(o.Field, next)
	t.MarkShadowDirty(o.System, sh)
	return none, waits.EnqueueKey(t, o.System, sh.Key)
}
