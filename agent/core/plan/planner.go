package plan

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// planner builds one Plan. Its methods return the state as it will be once the plan so far is applied.
type planner struct {
	State // a copy, whose Shadow and Unconfirmed are replaced when they change
	plan  Plan

	ops      []*Op
	holds    map[crdt.Field]plannedHold
	defended map[crdt.Field]*DefendedEdit

	replaced  []crdt.Field             // see Confirm
	unsettled Unsettled                // see Capture
	backdated map[crdt.Field]time.Time // the edit times of reactions to the agent's writes
	// fromShadow means that Rec was not read, but has some values of the shadow; see UpdateFromShadow.
	fromShadow bool
}

// Scratch is memory that plans reuse. A plan that was computed with it is valid until the next one is.
type Scratch struct{ planner planner }

func newPlanner(s *State) *planner {
	if s.Scratch == nil {
		return &planner{State: *s}
	}
	p := &s.Scratch.planner
	needs, actions, ops := p.plan.Needs[:0], p.plan.Actions[:0], p.ops[:0]
	*p = planner{}
	p.State, p.plan.Needs, p.plan.Actions, p.ops = *s, needs, actions, ops
	return p
}

// The values of facts that do not exist or are not loaded. They are never modified.
var (
	noFacts    = new(FieldState)
	noRegister = new(Register)
)

// finish returns the plan.
func (p *planner) finish() Plan {
	if len(p.plan.Needs) > 0 {
		return Plan{Needs: p.plan.Needs}
	}
	return p.plan
}

func (p *planner) do(a Action) {
	p.plan.Actions = append(p.plan.Actions, a)
}

func (p *planner) note(f crdt.Field, kind journal.Kind, op crdt.OpID, code string) {
	p.do(Note{Field: f, Kind: kind, Op: op, Code: code})
}

// require reports whether facts about the record and its field f are loaded. If not, it adds a Need. A rule may
// go on regardless, as if the facts did not exist, because its result is then discarded. The common paths
// require their facts first and stop, so that nothing is computed twice.
func (p *planner) require(f crdt.Field, facts Fact) bool {
	missing := facts & p.Unloaded
	if missing&FieldFacts != 0 {
		missing &^= cmp.Or(p.Fields[f], noFacts).Loaded
	}
	if missing != 0 {
		p.plan.Needs = append(p.plan.Needs, Need{Field: f, Facts: missing})
	}
	return missing == 0
}

// field requires facts, and returns the state of f.
func (p *planner) field(f crdt.Field, facts Fact) *FieldState {
	p.require(f, facts)
	return cmp.Or(p.Fields[f], noFacts)
}

// record requires facts, and returns the state of the record.
func (p *planner) record(facts Fact) *State {
	p.require("", facts)
	return &p.State
}

func (p *planner) key(f crdt.Field) crdt.Key {
	return crdt.Key{Pact: p.Pact.Name, Type: p.Pact.Record, Record: p.Shadow.ID, Field: f}
}

// systemNow returns the current time on the system's clock, in Unix milliseconds.
func (p *planner) systemNow() int64 { return p.Agent.NowMillis + p.ClockAhead.Milliseconds() }

// isRebuilding reports whether the record's field shadows were lost and are not yet recovered.
func (p *planner) isRebuilding() bool { return p.Shadow.Generation == 0 }

func (p *planner) backfilledUntil() int64 { return p.record(FactBackfill).BackfilledUntil }

func (p *planner) checkpoint() *model.Checkpoint {
	return cmp.Or(p.record(FactCheckpoint).Checkpoint, &model.Checkpoint{})
}

// register returns the version of f that the systems should have. It is zero if f is unwritten.
func (p *planner) register(f crdt.Field) *Register {
	r := cmp.Or(p.field(f, FactRegister).Register, noRegister)
	for _, op := range p.ops {
		if op.Key.Field != f {
			continue
		}
		if planned := op.register(); planned.Compare(&r.Register) > 0 {
			r = planned
		}
	}
	return r
}

// withOrigin returns v with its origin, if the feed has delivered that version since v was stored.
func (p *planner) withOrigin(f crdt.Field, v shadow.Version) shadow.Version {
	if v.ID.IsZero() {
		return v
	}
	if delivered := p.field(f, FactDelivered).Delivered; delivered.ID == v.ID && !delivered.Origin.IsZero() {
		v.Origin = delivered.Origin
	}
	return v
}

// versionOf returns the version in r in the form that a shadow stores.
func (p *planner) versionOf(r *Register) shadow.Version {
	v := shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
	if !v.Origin.IsZero() {
		return v
	}
	v.Origin = r.Op.Base.Origin // a pending op inherits the origin of its base
	return p.withOrigin(r.Op.Key.Field, v)
}

// covers reports whether the author of an edit on base had seen the version in r.
func (p *planner) covers(base crdt.Base, r *Register) bool {
	// The lineage only adds to what the base shows by itself.
	return !r.IsZero() && (base.HasSeen(&r.Register, nil) || base.HasSeen(&r.Register, p.record(FactFeed).Feed.Lineage))
}

// get is [model.Binding.Get].
func (p *planner) get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	if !p.hasReferences(f) {
		return p.Sys.Binding.Get(f, local)
	}
	c := p.convert(f, &Conversion{Local: local})
	return c.Value, c.Problem
}

// put is [model.Binding.Put].
func (p *planner) put(f crdt.Field, v value.Value, local model.Tuple) (model.Tuple, *model.Problem) {
	if !p.hasReferences(f) {
		return p.Sys.Binding.Put(f, v, local)
	}
	c := p.convert(f, &Conversion{Put: true, Value: v, Local: local})
	return maps.Clone(c.Writes), c.Problem
}

// hasReferences reports whether the conversions of f are stored facts.
func (p *planner) hasReferences(f crdt.Field) bool {
	if p.Unloaded&FactConversion == 0 {
		return false
	}
	field, ok := p.Pact.FieldForRegister(f)
	return ok && len(field.Refs()) > 0
}

// convert returns the result of call. Loading one makes the record wait for a target that is missing, so convert
// adds a Need only if no missing fact can have led to the call.
func (p *planner) convert(f crdt.Field, call *Conversion) *Conversion {
	for _, c := range cmp.Or(p.Fields[f], noFacts).Conversions {
		if c.Put == call.Put && (!c.Put || c.Value.Equal(call.Value)) && (c.Local == nil) == (call.Local == nil) && model.EqualTuple(c.Local, call.Local) {
			return c
		}
	}
	if !slices.ContainsFunc(p.plan.Needs, func(n Need) bool { return n.Field == f || n.Conversion == nil }) {
		call.Local = maps.Clone(call.Local) // the rule goes on, and may change it
		p.plan.Needs = append(p.plan.Needs, Need{Field: f, Facts: FactConversion, Conversion: call})
	}
	return call
}

// editShadow returns the new shadow. The first call copies the old one.
func (p *planner) editShadow() *shadow.Record {
	if p.plan.Shadow == nil {
		next := *p.Shadow
		if next.Fields = next.Fields.Clone(); next.Fields.Len() == 0 && p.Rec != nil { // a new shadow gets all fields
			next.Fields.Grow(len(p.Sys.Binding.Fields()))
		}
		p.Shadow, p.plan.Shadow = &next, &next
	}
	return p.Shadow
}

func (p *planner) setShadow(f crdt.Field, sh shadow.Field) { p.editShadow().Fields.Set(f, sh) }

// setSynced records that the observed local values represent version.
func setSynced(p *planner, f crdt.Field, observed model.Tuple, version shadow.Version) {
	sh := p.Shadow.Fields.Get(f)
	if version.ID != sh.Version.ID {
		sh.Transition, sh.Person, sh.PartnerHasOwn = nil, shadow.PersonShared, false
	}
	values := shadow.ValuesOf(observed)
	if values != sh.Observed || version.ID != sh.Version.ID {
		sh.Unshared = ""
	}
	sh.Debounce, sh.Reverting = nil, ""
	sh.Observed, sh.Version = values, version
	p.setShadow(f, sh)
}

// setUnshared is setSynced for local values that are not sent. If the agent overwrites them, it keeps them for a
// restore.
func setUnshared(p *planner, f crdt.Field, observed model.Tuple, version shadow.Version, why shadow.Unshared) {
	setSynced(p, f, observed, version)
	sh := p.Shadow.Fields.Get(f)
	sh.Unshared = why
	p.setShadow(f, sh)
}

// adoptRegister records that the observed local values represent the version in r.
func adoptRegister(p *planner, f crdt.Field, observed model.Tuple, r *Register) {
	version := p.versionOf(r)
	if p.Shadow.Fields.Get(f).Version.ID != version.ID {
		p.note(f, journal.Unchanged, version.ID, "")
	}
	setSynced(p, f, observed, version)
	if p.Shadow.Fields.Get(f).Person != shadow.PersonShared {
		setPersonState(p, f, shadow.PersonShared, false)
	}
}
