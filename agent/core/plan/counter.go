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

// This file has the rules for a counter, which is a number whose concurrent changes add up. If two shops each sell one item of a
// stock of 10, both end with 8.
//
// A counter's value is the sum of a baseline register and one share register per author. An agent adds each local change, or
// delta, to its own share, and writes the sum to its system. The baseline sets the total, as at the first sync, and later deltas
// add to it. The shadow has the local number up to which all deltas were emitted. If that number is unknown, the field is held: a
// guess could count a delta twice.
//
// All amounts here are in the units of the registers; see pact.Scale. Only the binding converts a local number to those units.
//
// A safety stock is an amount that the binding subtracts from the sum before it writes.

// CounterSum is the pact's state of a counter.
type CounterSum struct {
	crdt.Counter
	// BaselineRegister is the register of the baseline. It is zero if the counter has no baseline.
	BaselineRegister *Register
	// Newest is the newest of the counter's registers. It is zero if the counter was never written.
	Newest *Register
	// Sum is the counter's value.
	Sum int64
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

// capture sends the amount by which users have changed the number since the last capture.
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
	// Nothing is sent until an operator has said what the number means.
	if held && h.Code == model.CodeCounterAmbiguous {
		return
	}
	// A delta counts from the shadow's number. That number may be missing, or come from a store that was restored from a backup.
	if sh.Observed == "" || isCounterStale(p, f) {
		c.initialSync(p, f, observed, val)
		return
	}
	// Unlike isCounterStale, isStale is not about the agent's store. It means that the connector has flagged the change as an
	// accident, as when a user saves a form that was opened before the agent's write, and so puts the old number back.
	if isStale(p, f) && !sh.Observed.Equal(observed) {
		// Nobody meant to change the number, so no delta is sent. Update writes the sum again.
		setUnshared(p, f, observed, sh.Version, shadow.UnsharedStale)
		return
	}
	change := CounterChange{Sends: b.Sends(f), Previous: numberOf(p, f, sh.Observed.Tuple()), Current: val.AsInt(), History: counterHistory(p, f)}
	// A write that timed out may take effect late, and would then look like a user's delta.
	for _, late := range p.Unconfirmed() {
		if late.Updates(f) {
			change.LateDeltas = append(change.LateDeltas, numberOf(p, f, late.Fields.Get(f).Writes)-numberOf(p, f, late.Fields.Get(f).Before))
		}
	}
	switch action, delta := change.Decide(); action {
	case CounterEmit:
		// The shadow first gets the current number without the delta. If the delta is held, the next read no longer has its
		// history, and must find the delta as the difference from the shadow.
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

// isCounterStale reports whether the store was lost or restored since f was captured, and the record may have changed. The
// shadow's number then no longer shows which deltas were emitted, because the store may have forgotten later ops and writes. The
// number is still valid if the record has the revision that the shadow has.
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
		// mark is a history mark: the ID of the newest history entry at an earlier read. The reads while the write was open have
		// skipped f, so the shadow's history mark may be past changes of f that were never captured. The intent has the history
		// mark of the read before the write.
		mark = p.LastWrite.Mark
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

// emitCounterRegister emits val for register, which is a share or the baseline of the counter f. base is that register's current
// version. The shadow then records that all deltas up to the observed number were emitted.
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
	// The number now comes from a user's edit, and not from the agent's write.
	editField(p, f).WroteMillis = 0
	finishEdit(p, f)
}

// initialSync decides between the local number and the pact's sum when the shadow has no number to count from. That is so at the
// first sync, after an operator has released the counter's hold, and after the store was lost or restored.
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
	// Released: an operator's release (a retry of the hold) clears the shadow's number, but keeps its version. At the first sync,
	// the shadow has no version. A stale store may have a version without a release, so Decide checks Stale first.
	//
	// Unaccounted: after a restore, the local number may equal the sum only by chance. For example, a local sale was never
	// emitted, and another site's sale was never written. That is suspected if the shadow still has a number, which a stale store
	// cannot vouch for, or if the local number may lack the deltas of other agents.
	facts := InitialCounter{
		Policy: p.Sys.OnInitialSync, Sends: p.Sys.Binding.Sends(f),
		HasSum: !c.Newest.IsZero(), Released: !sh.Version.ID.IsZero(),
		// The binding may write less than the sum, to keep a safety stock. A number that has never been synced does not have that
		// stock subtracted yet.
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

// update returns the write that gives the system the pact's sum.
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
	// The sum is written only if the write cannot silently erase a concurrent change: the write is conditional, it adds a delta,
	// or the history shows what it has replaced.
	keepsEdits := caps.Conditional || slices.Contains(caps.Deltas, locals[0]) || p.HasHistory(locals)
	reverses := awaitsReversal(p, f)
	pending := Pending{
		Receives: (b.Receives(f) || reverses) && keepsEdits, Observed: complete, Held: held && blocksVersion(p, &h, newest),
		Debounced: slices.Contains(p.pass.unsettled.Debounced, f),
	}
	if !c.Newest.IsZero() {
		// A sum has many registers, so the shadow's one version cannot show that it is current. The numbers are compared below.
		pending.Version = VersionNewer
	}
	if pending.Decide() != PlanApply {
		return w, false
	}
	var writes model.Tuple
	switch {
	case problem != nil:
	case b.Receives(f):
		writes, problem = b.Put(f, value.Int(c.Sum), p.Rec.Fields)
	case numberOf(p, f, observed) != c.Sum: // the system's own number has no safety stock
		writes.Set(locals[0], pact.CounterScale(p.PactField(f)).Number(c.Sum, observed.Get(locals[0])))
	}
	changed := model.ChangedValues(writes, p.Rec.Fields)
	switch (Write{Unmappable: problem != nil, Changes: len(changed) > 0}).Decide() {
	case WriteHold:
		holdIncoming(p, f, newest, problem)
		return w, false
	case WriteAdopt:
		if closeIncomingHold(p, f); reverses {
			p.DropApproval(p.ID, CounterReversal(f).Field)
		}
		return w, false
	}
	return admitWrite(p, f, observed, changed, c.Newest)
}

// confirm determines from which number later deltas count, after the write that the intent in describes.
func (counter) confirm(p *FieldPlanner, f crdt.Field, in *Intent) {
	w := in.Fields.Get(f)
	observed, complete := p.Observed(f)
	if !complete {
		return
	}
	facts := CounterReadBack{
		Create: in.Kind == connectors.WriteCreate, Done: in.State == IntentDone,
		// The number is compared too, because a revision may be a timestamp in whole seconds or minutes. A write within the same
		// second or minute then leaves the revision unchanged.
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
		if p.Sys.Capabilities.Table { // stopIfRowLoops needs the time of the write
			editField(p, f).WroteMillis = p.systemNow()
		}
	case CounterFromHistory:
		// Capture follows the history from the shadow's number, so the shadow needs one.
		if p.Shadow.Field(f).Observed == "" {
			setSynced(p, f, w.Before, w.Version)
		}
	}
	closeIncomingHold(p, f)
}

// share sends the number of a newly shared record. The field has no shadow yet, so capture goes on to initialSync.
func (c counter) share(p *FieldPlanner, f crdt.Field, _ model.Tuple) {
	c.capture(p, f)
}

// create returns the write that gives a new copy the pact's sum. A create never waits for a counter.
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

// addSeen serves the delete of a record. A delete lists the versions that the user had seen, so that an edit which the user had
// not seen counts as concurrent with the delete; see [SeenVersions]. If the last local number equaled the sum, the user has seen
// the baseline and all shares, and addSeen adds them to seen. Otherwise it is unknown which of them the number included.
func (counter) addSeen(p *FieldPlanner, f crdt.Field, seen map[crdt.Field]crdt.Base) {
	c, problem := sumOf(p, f)
	if problem != nil || !c.Newest.IsZero() && !showsSum(p, f, c.Sum, p.Shadow.Field(f).Observed.Tuple()) {
		return
	}
	for _, r := range counterParts(p, f) {
		seen[r.Op.Key.Field] = p.VersionOf(&r.Register).Base()
	}
}

// agrees reports whether the local number shows the pact's sum, or the counter is empty both here and in the pact.
func (counter) agrees(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	c, problem := sumOf(p, f)
	return problem == nil && (showsSum(p, f, c.Sum, observed) || c.Newest.IsZero() && isEmpty(observed))
}

// lags reports whether the local number may lack deltas of other agents. It compares those deltas with the agent's writes in the
// history, and is true if the amounts differ. Without a history, it is true if the number has changed since the last shadow
// digest, because any such change may be a user's. It is false if no other agent has a share.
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
	// unwritten becomes all that other agents have contributed, minus all that this agent has written: the number with which it
	// created the record, and its later changes.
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

// showsSum reports whether a counter has the local values that the binding writes for sum. The local number is less than sum if
// the binding keeps a safety stock.
func showsSum(p *FieldPlanner, f crdt.Field, sum int64, local model.Tuple) bool {
	return needsNoWrite(p, f, value.Int(sum), local)
}

// HoldAmbiguousCounter holds a number until an operator confirms or discards it.
//
// If the field's shadow has no version yet, it gets the given version, which may be zero. The version matters after the
// operator's release, which clears the shadow's number. Only by the remaining version can initialSync tell that release from a
// first sync, and make the local number the new total.
func HoldAmbiguousCounter(p *FieldPlanner, f crdt.Field, version crdt.OpID) {
	sh := editField(p, f)
	sh.Version.ID = cmp.Or(sh.Version.ID, version)
	holdLocalEdit(p, f, model.CodeCounterAmbiguous, AmbiguousCounter, false)
}

// ReportNegative keeps a hold open while a counter that the pact declares non-negative is below zero. The hold is stored under a
// made-up name, such as "stock/negative". No register has that name, so the hold alerts but blocks nothing.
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
	// ByAgent is true if the agent's write made the change.
	ByAgent bool
}

// CounterHistory is the history of a counter since the last capture.
type CounterHistory struct {
	// Complete is true if the system records the field's changes, and Steps reaches back to that capture.
	Complete bool
	Steps    []Step
}

// Delta sums the steps that were not made by the agent. ok is false unless the history leads from the number from to the number
// to without a gap.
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
	// Sends is true if the binding sends the field.
	Sends bool
	// Previous is the number in the shadow.
	Previous int64
	// Current is the number that was just read.
	Current int64
	History CounterHistory
	// LateDeltas has the deltas of the agent's writes that timed out and may still take effect.
	LateDeltas []int64
}

// Decide returns CounterEmit with the users' delta, or CounterNothing if there is nothing to send. It returns CounterAmbiguous if
// the difference equals the delta of a write that timed out, and no history shows who made the change.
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
	// Create is true if the write created the record.
	Create bool
	// Done is true if the write is known to have happened. Otherwise the write is in doubt.
	Done bool
	// InHistory is true if the history leads from the number before the write to the current number.
	InHistory bool
	// Untouched is true if both the number and the record's revision are the same as before the write.
	Untouched bool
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
