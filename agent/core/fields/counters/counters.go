// Package counters reads and repairs the registers of counters.
//
// A counter's value is the sum of a baseline register and one share register per author. An agent
// adds local deltas to its own share, and writes the sum. Its shadow has the local number up to
// which all deltas were emitted. If that number is unknown, the field is held: a guess could count
// a delta twice. Package fields captures and writes counters.
package counters

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// State is the pact's state of a counter.
type State struct {
	crdt.Counter
	BaselineRegister crdt.Register
	Newest           crdt.Register // the newest of its registers; zero if it was never written
	Sum              int64
}

// Load reads the counter f of a record. A Problem means that the sum is unknown.
func Load(t *txn.Txn, p *pact.Pact, id crdt.RecordID, f crdt.Field) (c State, problem *model.Problem, err error) {
	c.Shares = map[crdt.Author]int64{}
	parts, err := t.PartRegisters(crdt.Key{Pact: p.Name, Type: p.Record, Record: id})
	if err != nil {
		return c, nil, err
	}
	for i := range parts {
		r := &parts[i]
		if !isPartOf(r, f) {
			continue
		}
		val, code, message := txn.CheckRegister(t, p, r)
		if code != "" {
			return c, &model.Problem{Code: code, Message: message}, nil
		}
		if _, author, share := r.Op.Key.Field.ShareOf(); share {
			c.Shares[author] = val.AsInt()
		} else if c.Baseline, err = crdt.DecodeBaseline(val); err == nil {
			c.BaselineRegister = *r
		}
		if r.Compare(&c.Newest) > 0 {
			c.Newest = *r
		}
	}
	total, overflow := c.Total()
	if overflow != nil {
		problem = &model.Problem{Code: "counter.overflow", Message: overflow.Error()}
	}
	c.Sum = total
	return c, problem, err
}

// isPartOf reports whether r is the baseline or a share of the counter f.
func isPartOf(r *crdt.Register, f crdt.Field) bool {
	return strings.HasPrefix(string(r.Op.Key.Field), string(f)+"/")
}

// Total returns the value of a counter. ok is false if it is unknown.
func Total(tx store.Tx, cfg *model.Config, p *pact.Pact, id crdt.RecordID, f crdt.Field) (n int64, ok bool, err error) {
	c, problem, err := Load(txn.New(tx, cfg, 0), p, id, f)
	return c.Sum, problem == nil && !c.Newest.IsZero(), err
}

// Lags reports whether other agents changed a counter and the history shows that the agent's
// writes here add up to a different amount.
func Lags(t *txn.Txn, rc *record.Context, f crdt.Field, c *State, observed model.Tuple) bool {
	locals := rc.Sys.Binding.Locals(f)
	unwritten, changed := int64(0), false
	for author, delta := range c.Shares { // order does not matter
		if !t.IsOwnAuthor(author) {
			unwritten, changed = unwritten+delta, true
		}
	}
	if !changed || !history.Covers(&rc.Sys.Capabilities, locals) {
		return false
	}
	if !t.IsOwnAuthor(c.BaselineRegister.Op.Author) {
		unwritten += c.Baseline.Total
	}
	if rc.Rec.CreatedBy.Self {
		unwritten -= history.InitialValues(rc.Rec.History, locals, observed)[locals[0]].AsInt()
	}
	for _, h := range rc.Rec.History {
		if h.Actor.Self && h.Field == locals[0] {
			unwritten -= h.New.AsInt() - h.Old.AsInt()
		}
	}
	return unwritten != 0
}

// HoldAmbiguous holds a number until an operator confirms or discards it.
func HoldAmbiguous(t *txn.Txn, rc *record.Context, f crdt.Field, version crdt.OpID) error {
	sh := rc.Shadow.Fields.Get(f)
	sh.Version.ID = cmp.Or(sh.Version.ID, version)
	rc.Shadow.Fields.Set(f, sh)
	t.MarkShadowDirty(rc.System, rc.Shadow)
	return record.HoldLocalEdit(t, rc, f, holds.CodeCounterAmbiguous,
		"it is unknown which changes this number includes; correct it and retry the hold to make it the new total, or skip the hold to use the pact's total", false)
}

// ConvertToDeltas replaces the counters in an update with deltas where the system accepts those. It
// reports whether an absolute number remains that only the revision check protects.
func ConvertToDeltas(rc *record.Context, w *connectors.Write) (replaces bool) {
	for _, f := range rc.Sys.Binding.Fields() {
		if !model.IsCounter(rc.Pact, f) {
			continue
		}
		local := rc.Sys.Binding.Locals(f)[0]
		total, written := w.Fields[local]
		observed := rc.Rec.Fields[local]
		switch {
		case !written:
		case slices.Contains(rc.Sys.Capabilities.Deltas, local):
			if w.Deltas == nil {
				w.Deltas = map[string]connectors.Delta{}
			}
			w.Deltas[local] = connectors.Delta{By: total.AsInt() - observed.AsInt()}
			delete(w.Fields, local)
		default:
			replaces = replaces || !history.Covers(&rc.Sys.Capabilities, []string{local})
		}
	}
	return replaces
}

// SeparateDeltas keeps the counters that a system takes as idempotent deltas out of an update of
// other fields, because only an update without other content can be repeated. The counters follow
// in the next one. It reports whether in consists of such counters.
func SeparateDeltas(rc *record.Context, in *intents.Intent) bool {
	caps := &rc.Sys.Capabilities
	if !caps.IdempotentDeltas {
		return false
	}
	others := in.Fields.Clone()
	others.DeleteFunc(func(f crdt.Field, _ intents.Field) bool {
		return model.IsCounter(rc.Pact, f) && slices.Contains(caps.Deltas, rc.Sys.Binding.Locals(f)[0])
	})
	if others.Len() > 0 {
		in.Fields = others
	}
	return others.Len() == 0
}

// ShowsSum reports whether the local values of a counter are those that the binding writes for
// sum. They are less than sum by the binding's safety stock.
func ShowsSum(rc *record.Context, f crdt.Field, sum int64, local model.Tuple) bool {
	writes, problem := rc.Sys.Binding.Put(f, value.Int(sum), local)
	return problem == nil && len(model.ChangedValues(writes, local)) == 0
}

// ReportNegative keeps a hold open while a counter that the pact declares non-negative is below
// zero. The hold is on a part of the field that has no register, so it alerts but blocks nothing.
func ReportNegative(t *txn.Txn, rc *record.Context) error {
	for _, f := range rc.Sys.Binding.Fields() {
		if field, ok := rc.Pact.Field(f); !ok || !field.NonNegative {
			continue
		}
		c, problem, err := Load(t, rc.Pact, rc.Shadow.ID, f)
		switch part := f + "/negative"; {
		case err != nil, problem != nil:
		case c.Sum >= 0:
			err = holds.Close(t, rc.System, rc.Shadow.ID, part)
		default:
			err = holds.Open(t, holds.Hold{
				System: rc.System, Record: rc.Shadow.ID, Field: part, Key: rc.Shadow.Key, Code: holds.CodeCounterNegative,
				Message: "the total is below zero, so more was sold than was available; the number keeps syncing",
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// AddSeen adds a counter's registers to the versions that a local delete has seen, if
// the local number equaled their sum.
func AddSeen(t *txn.Txn, rc *record.Context, f crdt.Field, seen map[crdt.Field]crdt.Base) error {
	c, problem, err := Load(t, rc.Pact, rc.Shadow.ID, f)
	if err != nil || problem != nil || !c.Newest.IsZero() && !ShowsSum(rc, f, c.Sum, rc.Shadow.Fields.Get(f).Observed.Tuple()) {
		return err
	}
	parts, err := t.PartRegisters(rc.Key(f))
	if err != nil {
		return err
	}
	for i := range parts {
		if !isPartOf(&parts[i], f) {
			continue
		}
		version, err := t.ShadowVersionOf(&parts[i])
		if err != nil {
			return err
		}
		seen[parts[i].Op.Key.Field] = version.Base()
	}
	return nil
}

// MoveToOwnShare converts a refused op on the share of an earlier incarnation to an op that adds
// the same delta to the current share. It returns that op without a value, and its new sum. ok is
// false if a share cannot be opened.
func MoveToOwnShare(t *txn.Txn, old crdt.Op, counter crdt.Field, stamp crdt.Stamp) (op crdt.Op, sum value.Value, ok bool, err error) {
	current, err := t.DesiredRegister(old.Key)
	if err != nil {
		return op, sum, false, err
	}
	op = old
	op.Key.Field, op.Value = crdt.ShareField(counter, t.Author()), nil
	ownShare, err := t.DesiredRegister(op.Key)
	if err != nil {
		return op, sum, false, err
	}
	var amounts [3]int64
	for i, share := range []*crdt.Op{&ownShare.Op, &old, &current.Op} {
		v, unreadable := t.Open(share)
		if unreadable != nil && !share.ID().IsZero() {
			return op, sum, false, nil
		}
		amounts[i] = v.AsInt()
	}
	version, err := t.ShadowVersionOf(&ownShare)
	op.Base, op.Stamp = version.Base(), max(stamp, ownShare.Op.Stamp+1)
	return op, value.Int(amounts[0] + amounts[1] - amounts[2]), true, err
}

// ResetShadows drops a counter from the shadows of all systems, which forces an initial
// sync.
func ResetShadows(t *txn.Txn, key crdt.Key, f crdt.Field) error {
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		sh.Fields.Delete(f)
		t.MarkShadowDirty(system, sh)
		if err := queue.EnqueueNow(t, system, queue.KeyItem(sh.Key)); err != nil {
			return err
		}
	}
	return nil
}

// DropFromCreates removes the counters from open creates. A stale store does not know which
// deltas were emitted for them since.
func DropFromCreates(t *txn.Txn, name crdt.Pact) error {
	for _, system := range t.SystemsOf(name) {
		open, err := intents.List(t.Tx, system)
		if err != nil || t.PactOf(system) == nil {
			return err
		}
		for _, in := range open {
			for f := range in.Fields.All() {
				if in.Kind == connectors.WriteCreate && model.IsCounter(t.PactOf(system), f) {
					in.Fields.Delete(f)
				}
			}
			if err := intents.Save(t, system, in); err != nil {
				return err
			}
		}
	}
	return nil
}
