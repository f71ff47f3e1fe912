package core

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// A counter is a sum of registers: a baseline, which is an absolute count, and one share per author
// with that author's deltas since. A system stores a single number. A local edit is therefore a
// delta, which this agent adds to its share, and every write sets the sum. The shadow has the last
// number whose deltas were all emitted.
//
// No delta may be lost or counted twice. Deltas come from the system's history if it has them, or
// else from the difference to a number that is known to have been stored. Otherwise the field is
// held, and releasing the hold makes the local number the new baseline.

const codeCounterAmbiguous = "counter.ambiguous"

// isCounter reports whether f is a counter.
func isCounter(p *pact.Pact, f crdt.Field) bool {
	field, ok := p.Field(f)
	return ok && field.Type == pact.TypeCounter
}

// partRegisters returns the registers of a record's set elements and counter parts, including
// pending ops, sorted by name.
func (t *step) partRegisters(key crdt.Key) ([]crdt.Register, error) {
	known, err := inbox.PartsOf(t.tx, key)
	if err != nil {
		return nil, err
	}
	names, err := outbox.PartsOf(t.tx, key)
	for i := range known {
		names = append(names, known[i].Op.Key.Field)
	}
	slices.Sort(names)
	var out []crdt.Register
	for _, f := range slices.Compact(names) {
		if err != nil {
			return nil, err
		}
		var r crdt.Register
		r, err = t.desiredRegister(key.Sibling(f))
		out = append(out, r)
	}
	return out, err
}

// counterState is the pact's state of a counter.
type counterState struct {
	crdt.Counter
	baseline crdt.Register // the baseline
	newest   crdt.Register // the newest of its registers; zero if it was never written
	total    int64
}

// loadCounter reads the counter f of a record. A Problem means that the sum is unknown.
func (t *step) loadCounter(p *pact.Pact, id crdt.RecordID, f crdt.Field) (c counterState, problem *Problem, err error) {
	c.Shares = map[crdt.Author]int64{}
	parts, err := t.partRegisters(crdt.Key{Pact: p.Name, Type: p.Record, Record: id})
	for i := range parts {
		r := &parts[i]
		if !strings.HasPrefix(string(r.Op.Key.Field), string(f)+"/") {
			continue
		}
		val, code, message := checkRegister(p, r)
		if code != "" {
			return c, &Problem{Code: code, Message: message}, nil
		}
		if _, author, share := r.Op.Key.Field.ShareOf(); share {
			c.Shares[author] = val.AsInt()
		} else if c.Baseline, err = crdt.DecodeBaseline(val); err == nil {
			c.baseline = *r
		}
		if r.Compare(&c.newest) > 0 {
			c.newest = *r
		}
	}
	total, overflow := c.Total()
	if overflow != nil {
		problem = &Problem{Code: "counter.overflow", Message: overflow.Error()}
	}
	c.total = total
	return c, problem, err
}

// captureCounter emits the change that users made to a counter since the last capture.
func (t *step) captureCounter(rc *recordCtx, f crdt.Field) error {
	b := rc.sys.Binding
	observed, ok := tupleOf(rc.rec.Fields, b.Locals(f))
	if !ok {
		return nil
	}
	val, problem := b.Get(f, observed)
	if problem != nil {
		return t.holdLocalEdit(rc, f, problem.Code, problem.Message, problem.Keep)
	}
	if val.IsNull() {
		return nil // an empty number is not a delta; reconcileRecord writes the sum
	}
	h, held, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err != nil || held && h.Code == codeCounterAmbiguous {
		return err
	}
	sh, hasShadow := rc.shadow.Fields[f]
	unchanged := hasShadow && rc.rec.Revision != "" && rc.rec.Revision == rc.shadow.Revision
	stale := rc.shadow.Generation < t.self.Generation && !unchanged
	if sh.Observed == nil || stale {
		return t.initialSyncCounter(rc, f, observed, val.AsInt(), stale)
	}
	prev, _ := b.Get(f, sh.Observed)
	delta, inHistory := deltaFromHistory(rc, f, prev.AsInt(), val.AsInt())
	if !inHistory {
		delta = val.AsInt() - prev.AsInt()
	}
	if delta == 0 || !b.Sends(f) {
		if !equalTuple(observed, sh.Observed) {
			t.setShadowField(rc, f, observed, sh.Version)
		}
		return t.closeCaptureHold(rc, f, false)
	}
	if !inHistory && rc.mayBeLateDelta(f, delta) {
		return t.holdAmbiguousCounter(rc, f, crdt.OpID{})
	}
	if stopped, err := t.applyBrake(BrakeChangeOut, Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Outgoing: true,
		Message: "more fields were changed here within an hour than the brake lets travel",
	}); err != nil || stopped {
		return err
	}
	return t.emitCounterDelta(rc, f, observed, delta)
}

// deltaFromHistory sums the changes that other accounts than the agent's made since the last
// capture. It reports false unless the history leads from prev to now without a gap.
func deltaFromHistory(rc *recordCtx, f crdt.Field, prev, now int64) (delta int64, inHistory bool) {
	locals := rc.sys.Binding.Locals(f)
	if !historyCovers(&rc.sys.Capabilities, locals) {
		return 0, false
	}
	start := 0
	if rc.shadow.HistoryID != "" {
		start = 1 + slices.IndexFunc(rc.rec.History, func(h connectors.Change) bool { return h.ID == rc.shadow.HistoryID })
		if start == 0 {
			return 0, false
		}
	}
	for _, h := range rc.rec.History[start:] {
		if !slices.Contains(locals, h.Field) {
			continue
		}
		if h.Old.AsInt() != prev {
			return 0, false
		}
		if prev = h.New.AsInt(); !h.Actor.Self {
			delta += prev - h.Old.AsInt()
		}
	}
	return delta, prev == now
}

// emitCounterDelta adds delta to this agent's share and updates the shadow.
func (t *step) emitCounterDelta(rc *recordCtx, f crdt.Field, observed tuple, delta int64) error {
	share := crdt.ShareField(f, t.author())
	r, err := t.desiredRegister(rc.key(share))
	if err != nil {
		return err
	}
	val, _ := readableValue(rc.pact, &r)
	own := crdt.Counter{Shares: map[crdt.Author]int64{t.author(): val.AsInt()}}
	sum, overflow := own.ShareAfter(t.author(), delta)
	if overflow != nil {
		return t.holdLocalEdit(rc, f, "counter.overflow", overflow.Error(), false)
	}
	return t.emitCounterRegister(rc, f, share, value.Int(sum), observed, &r)
}

// emitCounterRegister emits one register of a counter and records the observed number as accounted
// for.
func (t *step) emitCounterRegister(rc *recordCtx, f, register crdt.Field, val value.Value, observed tuple, base *crdt.Register) error {
	if field, ok := rc.pact.Field(f); !ok || !field.MayWrite(t.cfg.Site) {
		return t.holdLocalEdit(rc, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
	}
	version, err := t.shadowVersionOf(base)
	if err != nil {
		return err
	}
	when := estimateEditTime(&rc.sys.Capabilities, rc.rec, rc.sys.Binding.Locals(f), observed, rc.shadow.Updated)
	emitted, ok, err := t.emitEdit(rc, register, val, editBase{version: version}, when)
	if err != nil || !ok {
		return err
	}
	rc.shadow.Fields[register] = shadow.Field{Version: emitted}
	t.setShadowField(rc, f, observed, emitted)
	t.addEffect(Notice{Kind: NoticeEdit, System: rc.system, Pact: rc.pact.Name, Record: rc.shadow.ID, Field: f})
	return errors.Join(t.closeCaptureHold(rc, f, true), t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID))
}

// initialSyncCounter handles a number whose included deltas are unknown: at initial sync, after its
// hold was released, or in a stale store. If the numbers differ and no policy applies, it opens a
// hold.
func (t *step) initialSyncCounter(rc *recordCtx, f crdt.Field, observed tuple, n int64, stale bool) error {
	c, problem, err := t.loadCounter(rc.pact, rc.shadow.ID, f)
	if err != nil {
		return err
	}
	released := !stale && !rc.shadow.Fields[f].Version.ID.IsZero()
	hasValue := !c.newest.IsZero()
	// In a stale store, equal numbers may still hide two deltas: one that was never emitted and one
	// that was never written.
	agrees := hasValue && c.total == n && (!stale || rc.shadow.Fields[f].Observed == nil && !t.counterLags(rc, f, &c, observed))
	switch {
	case problem != nil:
		return t.holdLocalEdit(rc, f, problem.Code, problem.Message, problem.Keep)
	case agrees, !rc.sys.Binding.Sends(f), hasValue && !stale && !released && rc.sys.OnInitialSync == InitialSyncPact:
		version, err := t.shadowVersionOf(&c.newest)
		t.setShadowField(rc, f, observed, version)
		return errors.Join(err, t.closeCaptureHold(rc, f, false))
	case !hasValue, released, !stale && rc.sys.OnInitialSync == InitialSyncLocal:
		return t.emitCounterRegister(rc, f, crdt.BaselineField(f), c.NewBaseline(n).Value(), observed, &c.baseline)
	}
	return t.holdAmbiguousCounter(rc, f, c.newest.Op.ID())
}

// counterLags reports whether other agents changed a counter and the history shows that the agent's
// writes here add up to a different amount.
func (t *step) counterLags(rc *recordCtx, f crdt.Field, c *counterState, observed tuple) bool {
	locals := rc.sys.Binding.Locals(f)
	unwritten, moved := int64(0), false
	for author, delta := range c.Shares { // order does not matter
		if !t.isOwnAuthor(author) {
			unwritten, moved = unwritten+delta, true
		}
	}
	if !moved || !historyCovers(&rc.sys.Capabilities, locals) {
		return false
	}
	if !t.isOwnAuthor(c.baseline.Op.Author) {
		unwritten += c.Baseline.Total
	}
	if rc.rec.CreatedBy.Self {
		unwritten -= initialValues(rc.rec.History, locals, observed)[locals[0]].AsInt()
	}
	for _, h := range rc.rec.History {
		if h.Actor.Self && h.Field == locals[0] {
			unwritten -= h.New.AsInt() - h.Old.AsInt()
		}
	}
	return unwritten != 0
}

// holdAmbiguousCounter holds a number until an operator confirms or discards it.
func (t *step) holdAmbiguousCounter(rc *recordCtx, f crdt.Field, version crdt.OpID) error {
	sh := rc.shadow.Fields[f]
	sh.Version.ID = cmp.Or(sh.Version.ID, version)
	rc.shadow.Fields[f] = sh
	t.markShadowDirty(rc.system, rc.shadow)
	return t.holdLocalEdit(rc, f, codeCounterAmbiguous,
		"nobody knows which movements this number has; release it once it is right, and it counts as a stocktake", false)
}

// planCounterUpdate returns the write that sets the local number to the sum. ok is false if none is
// needed or possible; in the latter case it may open a hold.
func (t *step) planCounterUpdate(rc *recordCtx, f crdt.Field) (w intentField, ok bool, err error) {
	b := rc.sys.Binding
	locals := b.Locals(f)
	observed, complete := tupleOf(rc.rec.Fields, locals)
	c := &rc.sys.Capabilities
	if !b.Receives(f) || !complete || !c.Conditional && !slices.Contains(c.Deltas, locals[0]) && !historyCovers(c, locals) {
		return w, false, nil
	}
	sum, problem, err := t.loadCounter(rc.pact, rc.shadow.ID, f)
	if err != nil || sum.newest.IsZero() {
		return w, false, err
	}
	h, held, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err != nil || held && (h.Outgoing || h.Version == sum.newest.Op.ID()) {
		return w, false, err
	}
	writes := tuple{}
	if problem == nil {
		writes, problem = b.Put(f, value.Int(sum.total), rc.rec.Fields)
	}
	if problem != nil {
		return w, false, t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key,
			Code: problem.Code, Message: problem.Message, Quiet: problem.Keep, Version: sum.newest.Op.ID(),
		})
	}
	changed := changedValues(writes, rc.rec.Fields)
	if len(changed) == 0 {
		return w, false, t.closeIncomingHold(rc, f)
	}
	if stopped, err := t.applyBrake(BrakeChangeIn, Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Version: sum.newest.Op.ID(),
		Message: "more fields were to be changed here within an hour than the brake allows",
	}); err != nil || stopped {
		return w, false, err
	}
	version, err := t.shadowVersionOf(&sum.newest)
	return intentField{Before: observed, Writes: changed, Version: version}, err == nil, err
}

// planCounterCreate adds the counter's sum, if it has one, to a create.
func (t *step) planCounterCreate(rc *recordCtx, id crdt.RecordID, f crdt.Field, in *intent) error {
	sum, problem, err := t.loadCounter(rc.pact, id, f)
	if err != nil || problem != nil || sum.newest.IsZero() {
		return err // reconcileRecord reports the problem once the record exists
	}
	writes, problem := rc.sys.Binding.Put(f, value.Int(sum.total), nil)
	version, err := t.shadowVersionOf(&sum.newest)
	if problem == nil && len(writes) > 0 {
		in.Fields[f] = intentField{Writes: writes, Version: version}
	}
	return err
}

// confirmCounterWrite updates the shadow after a write of a counter. If the history has all deltas,
// captureCounter reads them from there and ignores the agent's own. Otherwise the written number is
// the base for later deltas, provided that the write is known to have happened.
func (t *step) confirmCounterWrite(rc *recordCtx, in *intent, f crdt.Field) error {
	w := in.Fields[f]
	observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f))
	if !complete {
		return nil
	}
	before, _ := rc.sys.Binding.Get(f, w.Before)
	now, _ := rc.sys.Binding.Get(f, observed)
	_, inHistory := deltaFromHistory(rc, f, before.AsInt(), now.AsInt())
	switch {
	case in.Kind == connectors.WriteCreate:
		t.setShadowField(rc, f, overlay(observed, w.Writes), w.Version)
	case inHistory:
		if rc.shadow.Fields[f].Observed == nil {
			t.setShadowField(rc, f, w.Before, w.Version)
		}
	case in.State == stateDone:
		t.setShadowField(rc, f, overlay(w.Before, w.Writes), w.Version)
	case in.Revision != "" && in.Revision == rc.rec.Revision && equalTuple(observed, w.Before):
		return nil // not written; a coarse revision alone would not prove that
	default:
		return t.holdAmbiguousCounter(rc, f, w.Version.ID)
	}
	return t.closeIncomingHold(rc, f)
}

// addSeenCounterParts adds a counter's registers to the versions that a local delete has seen, if
// the local number equaled their sum.
func (t *step) addSeenCounterParts(rc *recordCtx, f crdt.Field, seen map[crdt.Field]crdt.Base) error {
	c, problem, err := t.loadCounter(rc.pact, rc.shadow.ID, f)
	observed, _ := rc.sys.Binding.Get(f, rc.shadow.Fields[f].Observed)
	if err != nil || problem != nil || observed.AsInt() != c.total {
		return err
	}
	parts, err := t.partRegisters(rc.key(f))
	for i := 0; err == nil && i < len(parts); i++ {
		if !strings.HasPrefix(string(parts[i].Op.Key.Field), string(f)+"/") {
			continue
		}
		var version shadow.Version
		version, err = t.shadowVersionOf(&parts[i])
		seen[parts[i].Op.Key.Field] = version.Base()
	}
	return err
}

// visibleField returns the counter that a share or baseline register belongs to. It returns other
// fields unchanged.
func visibleField(register crdt.Field) crdt.Field {
	if f, _, ok := register.ShareOf(); ok {
		return f
	}
	if f, ok := register.BaselineOf(); ok {
		return f
	}
	return register
}

// moveToOwnShare converts a refused op on the share of an earlier incarnation to an op that adds
// the same delta to the current share.
func (t *step) moveToOwnShare(old crdt.Op, counter crdt.Field, stamp crdt.Stamp) (op crdt.Op, err error) {
	var before, own value.Value
	current, err := t.desiredRegister(old.Key)
	if err == nil && !current.IsZero() {
		before, err = crdt.OpenPlain(current.Op.Value)
	}
	if err != nil {
		return old, err
	}
	refused, err := crdt.OpenPlain(old.Value)
	if err != nil {
		return old, err
	}
	op = old
	op.Key.Field = crdt.ShareField(counter, t.author())
	ownShare, err := t.desiredRegister(op.Key)
	if err == nil && !ownShare.IsZero() {
		own, err = crdt.OpenPlain(ownShare.Op.Value)
	}
	if err != nil {
		return old, err
	}
	version, err := t.shadowVersionOf(&ownShare)
	op.Base, op.Stamp = version.Base(), max(stamp, ownShare.Op.Stamp+1)
	op.Value = crdt.Plain(value.Int(own.AsInt() + refused.AsInt() - before.AsInt()))
	return op, err
}

// resetCounterShadows drops a counter from the shadows of all systems, which forces an initial
// sync.
func (t *step) resetCounterShadows(key crdt.Key, f crdt.Field) error {
	for _, system := range t.systemsOf(key.Pact) {
		sh, err := t.loadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		delete(sh.Fields, f)
		t.markShadowDirty(system, sh)
		if err := t.enqueueNow(system, keyItem(sh.Key)); err != nil {
			return err
		}
	}
	return nil
}

// dropCountersFromCreates removes the counters from open creates. A stale store does not know which
// deltas were emitted for them since.
func (t *step) dropCountersFromCreates(name crdt.Pact) error {
	for _, system := range t.systemsOf(name) {
		open, err := t.listIntents(system)
		if err != nil || t.pactOf(system) == nil {
			return err
		}
		for _, in := range open {
			for _, f := range sortedFields(in.Fields) {
				if in.Kind == connectors.WriteCreate && isCounter(t.pactOf(system), f) {
					delete(in.Fields, f)
				}
			}
			if err := t.saveIntent(system, in); err != nil {
				return err
			}
		}
	}
	return nil
}

// convertToDeltas replaces the counters in an update with deltas where the system accepts those. It
// reports whether an absolute number remains that only the revision check protects.
func convertToDeltas(rc *recordCtx, w *connectors.Write) (replaces bool) {
	for _, f := range rc.sys.Binding.Fields() {
		if !isCounter(rc.pact, f) {
			continue
		}
		local := rc.sys.Binding.Locals(f)[0]
		total, written := w.Fields[local]
		observed := rc.rec.Fields[local]
		switch {
		case !written:
		case slices.Contains(rc.sys.Capabilities.Deltas, local):
			if w.Deltas == nil {
				w.Deltas = map[string]connectors.Delta{}
			}
			w.Deltas[local] = connectors.Delta{By: total.AsInt() - observed.AsInt()}
			delete(w.Fields, local)
		default:
			replaces = replaces || !historyCovers(&rc.sys.Capabilities, []string{local})
		}
	}
	return replaces
}
