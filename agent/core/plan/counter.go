package plan

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A counter's value is the sum of a baseline register and one share register per author. An agent adds local deltas
// to its own share, and writes the sum. Its shadow has the local number up to which all deltas were emitted. If that
// number is unknown, the field is held: a guess could count a delta twice.
//
// All amounts here are in the units of the registers; see pact.Scale. Only the binding converts a local number to them.

// CounterSum is the pact's state of a counter.
type CounterSum struct {
	crdt.Counter
	BaselineRegister *Register // zero if there is none
	Newest           *Register // the newest of its registers; zero if it was never written
	Sum              int64
}

// SumCounter adds up the registers of a counter. A Problem means that the sum is unknown.
func SumCounter(parts []*Register) (c CounterSum, problem *model.Problem) {
	c.Shares, c.BaselineRegister, c.Newest = map[crdt.Author]int64{}, noRegister, noRegister
	for _, r := range parts {
		if r.Problem != nil {
			return c, r.Problem
		}
		if _, author, share := r.Op.Key.Field.ShareOf(); share {
			c.Shares[author] = r.Value.AsInt()
		} else if baseline, err := crdt.DecodeBaseline(r.Value); err == nil {
			c.Baseline, c.BaselineRegister = baseline, r
		}
		if r.Compare(&c.Newest.Register) > 0 {
			c.Newest = r
		}
	}
	total, overflow := c.Total()
	if overflow != nil {
		problem = &model.Problem{Code: "counter.overflow", Message: overflow.Error()}
	}
	c.Sum = total
	return c, problem
}

func sumOf(p *FieldPlanner, f crdt.Field) (CounterSum, *model.Problem) {
	return SumCounter(counterParts(p, f))
}

func (c counter) capture(p *FieldPlanner, f crdt.Field) {
	b, sh := p.Sys.Binding, p.Shadow.Fields.Get(f)
	observed, ok := p.Observed(f)
	if !ok {
		return
	}
	val, problem := p.Sys.Binding.Get(f, observed)
	if problem != nil {
		holdProblem(p, f, problem)
		return
	}
	if val.IsNull() {
		return // an empty number is not a delta; Update writes the sum
	}
	h, held := fieldHold(p, f)
	if held && h.Code == model.CodeCounterAmbiguous {
		return
	}
	if sh.Observed == "" || isCounterStale(p, f) {
		c.initialSync(p, f, observed, val)
		return
	}
	if isStale(p, f) && !sh.Observed.Equal(observed) { // no delta; Update writes the sum
		setUnshared(p, f, observed, sh.Version, shadow.UnsharedStale)
		return
	}
	change := CounterChange{Sends: b.Sends(f), Previous: numberOf(p, f, sh.Observed.Tuple()), Current: val.AsInt(), History: counterHistory(p, f)}
	for _, late := range p.Unconfirmed() {
		if late.Updates(f) {
			change.LateDeltas = append(change.LateDeltas, numberOf(p, f, late.Fields.Get(f).Writes)-numberOf(p, f, late.Fields.Get(f).Before))
		}
	}
	switch action, delta := change.Decide(); action {
	case CounterEmit:
		// If the delta is held, the next read no longer has its history, and must find it as the difference.
		local := b.Locals(f)[0]
		before := pact.CounterScale(p.PactField(f)).Number(change.Current-delta, observed.Get(local))
		setSynced(p, f, model.Tuple{{Name: local, Value: before}}, sh.Version)
		emitCounterDelta(p, f, observed, delta)
		return
	case CounterAmbiguous:
		HoldAmbiguousCounter(p, f, crdt.OpID{})
		return
	}
	if !sh.Observed.Equal(observed) {
		setSynced(p, f, observed, sh.Version)
	}
	closeHoldIfReverted(p, f)
}

// isCounterStale reports whether the store was lost or restored since f was captured, and the
// record may have changed.
func isCounterStale(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow.Generation < p.Self.Generation && !(p.Shadow.Fields.Has(f) && hasShadowRevision(p))
}

// numberOf converts the local values of a counter. It returns 0 if they are empty or invalid.
func numberOf(p *FieldPlanner, f crdt.Field, local model.Tuple) int64 {
	val, _ := p.Sys.Binding.Get(f, local)
	return val.AsInt()
}

// numberInHistory is numberOf for a value in the history of a counter's local field.
func numberInHistory(p *FieldPlanner, f crdt.Field, v value.Value) int64 {
	return numberOf(p, f, model.Tuple{{Name: p.Locals(f)[0], Value: v}})
}

// counterHistory returns the changes of a counter since it was last captured.
func counterHistory(p *FieldPlanner, f crdt.Field) CounterHistory {
	locals, mark := p.Locals(f), p.Shadow.HistoryID
	if p.LastWrite.Updates(f) {
		mark = p.LastWrite.Mark // the reads while the write was open have skipped f
	}
	changes, complete := changesAfter(p, mark, locals)
	h := CounterHistory{Complete: complete}
	for _, c := range changes {
		if slices.Contains(locals, c.Field) {
			h.Steps = append(h.Steps, Step{Old: numberInHistory(p, f, c.Old), New: numberInHistory(p, f, c.New), ByAgent: c.Actor.Self})
		}
	}
	return h
}

// emitCounterDelta adds delta to this agent's share, unless it is part of a sync loop or the brake stops it.
func emitCounterDelta(p *FieldPlanner, f crdt.Field, observed model.Tuple, delta int64) {
	if p.Sys.Capabilities.Table && stopIfRowLoops(p, f, observed) || applyOutgoingBrake(p, f) {
		return
	}
	share := crdt.ShareField(f, p.Author())
	r := desiredRegister(p, share)
	val, _ := r.readable()
	own := crdt.Counter{Shares: map[crdt.Author]int64{p.Author(): val.AsInt()}}
	sum, overflow := own.ShareAfter(p.Author(), delta)
	if overflow != nil {
		holdLocalEdit(p, f, "counter.overflow", overflow.Error(), false)
		return
	}
	emitCounterRegister(p, f, share, value.Int(sum), observed, r)
}

// emitCounterRegister emits one register of a counter and records the observed number as accounted
// for.
func emitCounterRegister(p *FieldPlanner, f, register crdt.Field, val value.Value, observed model.Tuple, base *Register) {
	if field, ok := p.Pact.Field(f); !ok || !field.MayWrite(p.Config.Site) {
		holdNotWriter(p, f)
		return
	}
	version := p.VersionOf(&base.Register)
	when := EstimateEditTime(p, p.Rec, f, observed, p.Shadow.Updated)
	emitted, ok := emitFieldOp(p, register, val, editBase{version: version}, when)
	if !ok {
		return
	}
	setShadow(p, register, shadow.Field{Version: emitted})
	setSynced(p, f, observed, emitted)
	editField(p, f).WroteMillis = 0
	finishEdit(p, f)
}

// initialSync also handles a number whose hold was released, and one in a stale store.
func (counter) initialSync(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value) {
	c, problem := sumOf(p, f)
	if awaitsKey(problem) {
		return
	}
	if problem != nil {
		holdProblem(p, f, problem)
		return
	}
	sh, stale := p.Shadow.Fields.Get(f), isCounterStale(p, f)
	facts := InitialCounter{
		Policy: p.Sys.OnInitialSync, Sends: p.Sys.Binding.Sends(f),
		HasSum: !c.Newest.IsZero(), Released: !sh.Version.ID.IsZero(),
		// A number that has never been synced does not have the safety stock subtracted yet.
		Equal: showsSum(p, f, c.Sum, observed) || !stale && c.Sum == val.AsInt(),
		Stale: stale, Unaccounted: stale && (sh.Observed != "" || lags(p, f, &c, observed)),
	}
	switch facts.Decide() {
	case InitialUseLocal:
		emitCounterRegister(p, f, crdt.BaselineField(f), c.NewBaseline(val.AsInt()).Value(), observed, c.BaselineRegister)
		return
	case InitialHold:
		HoldAmbiguousCounter(p, f, c.Newest.Op.ID())
		return
	}
	setSynced(p, f, observed, p.VersionOf(&c.Newest.Register))
	closeHoldIfReverted(p, f)
}

func (counter) update(p *FieldPlanner, f crdt.Field) (w FieldWrite, ok bool) {
	b, caps := p.Sys.Binding, &p.Sys.Capabilities
	locals := b.Locals(f)
	observed, complete := model.TupleOf(p.Rec.Fields, locals)
	c, problem := sumOf(p, f)
	if awaitsKey(problem) {
		return w, false
	}
	h, held := fieldHold(p, f)
	newest := c.Newest.Op.ID()
	keepsEdits := caps.Conditional || slices.Contains(caps.Deltas, locals[0]) || p.HasHistory(locals)
	pending := Pending{
		Receives: b.Receives(f) && keepsEdits, Observed: complete, Held: held && blocksVersion(p, &h, newest),
		Debounced: slices.Contains(p.pass.unsettled.Debounced, f),
	}
	if !c.Newest.IsZero() {
		pending.Version = VersionNewer // the shadow's version does not identify a sum
	}
	if pending.Decide() != PlanApply {
		return w, false
	}
	var writes model.Tuple
	if problem == nil {
		writes, problem = p.Sys.Binding.Put(f, value.Int(c.Sum), p.Rec.Fields)
	}
	changed := model.ChangedValues(writes, p.Rec.Fields)
	switch (Write{Unmappable: problem != nil, Changes: len(changed) > 0}).Decide() {
	case WriteHold:
		holdIncoming(p, f, newest, problem)
		return w, false
	case WriteAdopt:
		closeIncomingHold(p, f)
		return w, false
	}
	return admitWrite(p, f, observed, changed, c.Newest)
}

func (counter) confirm(p *FieldPlanner, f crdt.Field, in *Intent) {
	w := in.Fields.Get(f)
	observed, complete := p.Observed(f)
	if !complete {
		return
	}
	facts := CounterReadBack{
		Create: in.Kind == connectors.WriteCreate, Done: in.State == IntentDone,
		// A coarse revision alone would not prove that nothing was written.
		Untouched: in.Revision != "" && in.Revision == p.Rec.Revision && model.EqualTuple(observed, w.Before),
	}
	// Capture follows the history from the shadow's number, which is not w.Before if a user had emptied the field.
	if last := p.Shadow.Field(f).Observed; last == "" || last.Equal(w.Before) {
		_, facts.InHistory = counterHistory(p, f).Delta(numberOf(p, f, w.Before), numberOf(p, f, observed))
	}
	switch facts.Decide() {
	case CounterNothing:
		return
	case CounterAmbiguous:
		HoldAmbiguousCounter(p, f, w.Version.ID)
		return
	case CounterFromWritten:
		setSynced(p, f, writtenValues(w, observed), w.Version)
		if p.Sys.Capabilities.Table { // for stopIfRowLoops
			editField(p, f).WroteMillis = p.systemNow()
		}
	case CounterFromHistory:
		if p.Shadow.Field(f).Observed == "" {
			setSynced(p, f, w.Before, w.Version)
		}
	}
	closeIncomingHold(p, f)
}

func (c counter) share(p *FieldPlanner, f crdt.Field, _ model.Tuple) {
	c.capture(p, f)
}

func (counter) create(p *FieldPlanner, f crdt.Field) (w FieldWrite, wait bool) {
	c, problem := sumOf(p, f)
	if problem != nil || c.Newest.IsZero() {
		return w, false // Update reports the problem once the record exists
	}
	writes, problem := p.Sys.Binding.Put(f, value.Int(c.Sum), nil)
	if problem != nil || len(writes) == 0 {
		return w, false
	}
	return writeInCreate(p, f, writes, c.Newest), false
}

func (counter) discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	revertToPactValue(p, f, observed)
}

// addSeen adds the counter's registers if the local number equaled their sum.
func (counter) addSeen(p *FieldPlanner, f crdt.Field, seen map[crdt.Field]crdt.Base) {
	c, problem := sumOf(p, f)
	if problem != nil || !c.Newest.IsZero() && !showsSum(p, f, c.Sum, p.Shadow.Field(f).Observed.Tuple()) {
		return
	}
	for _, r := range counterParts(p, f) {
		seen[r.Op.Key.Field] = p.VersionOf(&r.Register).Base()
	}
}

func (counter) agrees(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	c, problem := sumOf(p, f)
	return problem == nil && (showsSum(p, f, c.Sum, observed) || c.Newest.IsZero() && isEmpty(observed))
}

// lags reports whether other agents changed a counter and the history shows that the agent's
// writes here add up to a different amount. Without a history, any change since the shadow digest may be a user's.
func lags(p *FieldPlanner, f crdt.Field, c *CounterSum, observed model.Tuple) bool {
	locals := p.Locals(f)
	unwritten, changed := int64(0), false
	for author, delta := range c.Shares { // order does not matter
		if !p.IsOwnAuthor(author) {
			unwritten, changed = unwritten+delta, true
		}
	}
	if !changed {
		return false
	}
	if !p.HasHistory(locals) {
		was, known := p.ShadowDigest().Field(f)
		return known && !was.HasValues(shadow.ValuesOf(observed))
	}
	if !p.IsOwnAuthor(c.BaselineRegister.Op.Author) {
		unwritten += c.Baseline.Total
	}
	if p.Rec.CreatedBy.Self {
		unwritten -= numberInHistory(p, f, InitialValues(p.Rec.History, locals, observed).Get(locals[0]))
	}
	for _, h := range p.Rec.History {
		if h.Actor.Self && h.Field == locals[0] {
			unwritten -= numberInHistory(p, f, h.New) - numberInHistory(p, f, h.Old)
		}
	}
	return unwritten != 0
}

// showsSum reports whether the local values of a counter are those that the binding writes for
// sum. They are less than sum by the binding's safety stock.
func showsSum(p *FieldPlanner, f crdt.Field, sum int64, local model.Tuple) bool {
	return needsNoWrite(p, f, value.Int(sum), local)
}

// HoldAmbiguousCounter holds a number until an operator confirms or discards it. Its shadow gets version, unless it has one.
func HoldAmbiguousCounter(p *FieldPlanner, f crdt.Field, version crdt.OpID) {
	sh := editField(p, f)
	sh.Version.ID = cmp.Or(sh.Version.ID, version)
	holdLocalEdit(p, f, model.CodeCounterAmbiguous, AmbiguousCounter, false)
}

// ReportNegative keeps a hold open while a counter that the pact declares non-negative is below
// zero. The hold is on a part of the field that has no register, so it alerts but blocks nothing.
func ReportNegative(p *FieldPlanner) {
	p = newPass(p)
	for i := range p.Pact.Fields {
		f := p.Pact.Fields[i].Name
		if !p.Pact.Fields[i].NonNegative || !slices.Contains(p.Sys.Binding.Fields(), f) {
			continue
		}
		c, problem := sumOf(p, f)
		switch part := f + "/negative"; {
		case problem != nil:
		case c.Sum >= 0:
			closeFieldHold(p, part)
		default:
			openFieldHold(p, model.Hold{
				Field: part, Code: model.CodeCounterNegative,
				Message: "the total is below zero, so more was sold than was available; the number keeps syncing",
			})
		}
	}
}

// CounterAction is the decision about a counter's change or write.
type CounterAction string

// Counter actions.
const (
	CounterNothing     CounterAction = "nothing"
	CounterEmit        CounterAction = "emit"         // add the delta to this agent's share
	CounterFromWritten CounterAction = "from written" // later deltas count from the written number
	CounterFromHistory CounterAction = "from history" // later deltas come from the history
	CounterAmbiguous   CounterAction = "ambiguous"    // hold the field; a guess could count a delta twice
)

// Step is one change of a counter in a system's history.
type Step struct {
	Old, New int64
	ByAgent  bool
}

// CounterHistory is the history of a counter since the last capture.
type CounterHistory struct {
	Complete bool // the system records the field, back to that capture
	Steps    []Step
}

// Delta sums the steps that were not made by the agent. ok is false unless the history leads from
// one number to the other without a gap.
func (h CounterHistory) Delta(from, to int64) (delta int64, ok bool) {
	for _, s := range h.Steps {
		if s.Old != from {
			return 0, false
		}
		if !s.ByAgent {
			delta += s.New - s.Old
		}
		from = s.New
	}
	return delta, h.Complete && from == to
}

// CounterChange describes a counter that has a shadow.
type CounterChange struct {
	Sends             bool // the binding sends the field
	Previous, Current int64
	History           CounterHistory
	LateDeltas        []int64 // deltas of writes that timed out and may still take effect
}

// Decide returns CounterEmit with the users' delta, CounterNothing or CounterAmbiguous.
func (c CounterChange) Decide() (action CounterAction, delta int64) {
	delta, inHistory := c.History.Delta(c.Previous, c.Current)
	if !inHistory {
		delta = c.Current - c.Previous
	}
	switch {
	case delta == 0, !c.Sends:
		return CounterNothing, 0
	case !inHistory && slices.Contains(c.LateDeltas, delta):
		return CounterAmbiguous, 0
	}
	return CounterEmit, delta
}

// CounterReadBack describes a counter in the first read after its write.
type CounterReadBack struct {
	Create    bool // the write created the record
	Done      bool // the write is known to have happened; otherwise it is ambiguous
	InHistory bool // the history leads from the number before the write to the current one
	Untouched bool // both the number and the record's revision are the same as before the write
}

// Decide returns from where later deltas are counted, CounterNothing if the write did not happen,
// or CounterAmbiguous.
func (r CounterReadBack) Decide() CounterAction {
	switch {
	case r.InHistory && !r.Create:
		return CounterFromHistory // the outcome of the write does not matter
	case r.Create, r.Done:
		return CounterFromWritten
	case r.Untouched:
		return CounterNothing
	}
	return CounterAmbiguous
}

// AmbiguousCounter is the message of a hold with model.CodeCounterAmbiguous.
const AmbiguousCounter = "it is unknown which changes this number includes; correct it and retry to make it the new total, or skip to use the shared total"
