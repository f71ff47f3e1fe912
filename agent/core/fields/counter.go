package fields

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// counterState is the pact's state of a counter.
type counterState struct {
	crdt.Counter
	baseline crdt.Register // the baseline
	newest   crdt.Register // the newest of its registers; zero if it was never written
	total    int64
}

// loadCounter reads the counter f of a record. A Problem means that the sum is unknown.
func loadCounter(t *txn.Txn, p *pact.Pact, id crdt.RecordID, f crdt.Field) (c counterState, problem *model.Problem, err error) {
	c.Shares = map[crdt.Author]int64{}
	parts, err := t.PartRegisters(crdt.Key{Pact: p.Name, Type: p.Record, Record: id})
	for i := range parts {
		r := &parts[i]
		if !strings.HasPrefix(string(r.Op.Key.Field), string(f)+"/") {
			continue
		}
		val, code, message := txn.CheckRegister(p, r)
		if code != "" {
			return c, &model.Problem{Code: code, Message: message}, nil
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
		problem = &model.Problem{Code: "counter.overflow", Message: overflow.Error()}
	}
	c.total = total
	return c, problem, err
}

// CaptureCounter emits the change that users made to a counter since the last capture.
func CaptureCounter(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	b := rc.Sys.Binding
	observed, ok := model.TupleOf(rc.Rec.Fields, b.Locals(f))
	if !ok {
		return nil
	}
	val, problem := b.Get(f, observed)
	if problem != nil {
		return record.HoldLocalEdit(t, rc, f, problem.Code, problem.Message, problem.Keep)
	}
	if val.IsNull() {
		return nil // an empty number is not a delta; pipeline.reconcileRecord writes the sum
	}
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || held && h.Code == holds.CodeCounterAmbiguous {
		return err
	}
	sh, hasShadow := rc.Shadow.Fields[f]
	unchanged := hasShadow && rc.Rec.Revision != "" && rc.Rec.Revision == rc.Shadow.Revision
	stale := rc.Shadow.Generation < t.Self.Generation && !unchanged
	if sh.Observed == nil || stale {
		return initialSyncCounter(t, rc, f, observed, val.AsInt(), stale)
	}
	prev, _ := b.Get(f, sh.Observed)
	delta, inHistory := deltaFromHistory(rc, f, prev.AsInt(), val.AsInt())
	if !inHistory {
		delta = val.AsInt() - prev.AsInt()
	}
	if delta == 0 || !b.Sends(f) {
		if !model.EqualTuple(observed, sh.Observed) {
			record.SetShadowField(t, rc, f, observed, sh.Version)
		}
		return closeCaptureHold(t, rc, f, false)
	}
	if !inHistory && mayBeLateDelta(rc, f, delta) {
		return HoldAmbiguousCounter(t, rc, f, crdt.OpID{})
	}
	if stopped, err := brakes.Apply(t, model.BrakeChangeOut, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Outgoing: true,
		Message: "more fields were changed here within an hour than the brake lets travel",
	}); err != nil || stopped {
		return err
	}
	return emitCounterDelta(t, rc, f, observed, delta)
}

// deltaFromHistory sums the changes that other accounts than the agent's made since the last
// capture. It reports false unless the history leads from prev to now without a gap.
func deltaFromHistory(rc *record.Context, f crdt.Field, prev, now int64) (delta int64, inHistory bool) {
	locals := rc.Sys.Binding.Locals(f)
	if !model.HistoryCovers(&rc.Sys.Capabilities, locals) {
		return 0, false
	}
	start := 0
	if rc.Shadow.HistoryID != "" {
		start = 1 + slices.IndexFunc(rc.Rec.History, func(h connectors.Change) bool { return h.ID == rc.Shadow.HistoryID })
		if start == 0 {
			return 0, false
		}
	}
	for _, h := range rc.Rec.History[start:] {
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
func emitCounterDelta(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, delta int64) error {
	share := crdt.ShareField(f, t.Author())
	r, err := t.DesiredRegister(rc.Key(share))
	if err != nil {
		return err
	}
	val, _ := txn.ReadableValue(rc.Pact, &r)
	own := crdt.Counter{Shares: map[crdt.Author]int64{t.Author(): val.AsInt()}}
	sum, overflow := own.ShareAfter(t.Author(), delta)
	if overflow != nil {
		return record.HoldLocalEdit(t, rc, f, "counter.overflow", overflow.Error(), false)
	}
	return emitCounterRegister(t, rc, f, share, value.Int(sum), observed, &r)
}

// emitCounterRegister emits one register of a counter and records the observed number as accounted
// for.
func emitCounterRegister(t *txn.Txn, rc *record.Context, f, register crdt.Field, val value.Value, observed model.Tuple, base *crdt.Register) error {
	if field, ok := rc.Pact.Field(f); !ok || !field.MayWrite(t.Config.Site) {
		return record.HoldLocalEdit(t, rc, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
	}
	version, err := t.ShadowVersionOf(base)
	if err != nil {
		return err
	}
	when := model.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, rc.Sys.Binding.Locals(f), observed, rc.Shadow.Updated)
	emitted, ok, err := EmitEdit(t, rc, register, val, EditBase{Version: version}, when)
	if err != nil || !ok {
		return err
	}
	rc.Shadow.Fields[register] = shadow.Field{Version: emitted}
	record.SetShadowField(t, rc, f, observed, emitted)
	t.AddEffect(effect.Notice{Kind: effect.NoticeEdit, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID, Field: f})
	return errors.Join(closeCaptureHold(t, rc, f, true), queue.EnqueueInOtherSystems(t, rc.System, rc.Pact.Name, rc.Shadow.ID))
}

// initialSyncCounter handles a number whose included deltas are unknown: at initial sync, after its
// hold was released, or in a stale store. If the numbers differ and no policy applies, it opens a
// hold.
func initialSyncCounter(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, n int64, stale bool) error {
	c, problem, err := loadCounter(t, rc.Pact, rc.Shadow.ID, f)
	if err != nil {
		return err
	}
	released := !stale && !rc.Shadow.Fields[f].Version.ID.IsZero()
	hasValue := !c.newest.IsZero()
	// In a stale store, equal numbers may still hide two deltas: one that was never emitted and one
	// that was never written.
	agrees := hasValue && c.total == n && (!stale || rc.Shadow.Fields[f].Observed == nil && !counterLags(t, rc, f, &c, observed))
	switch {
	case problem != nil:
		return record.HoldLocalEdit(t, rc, f, problem.Code, problem.Message, problem.Keep)
	case agrees, !rc.Sys.Binding.Sends(f), hasValue && !stale && !released && rc.Sys.OnInitialSync == model.InitialSyncPact:
		version, err := t.ShadowVersionOf(&c.newest)
		record.SetShadowField(t, rc, f, observed, version)
		return errors.Join(err, closeCaptureHold(t, rc, f, false))
	case !hasValue, released, !stale && rc.Sys.OnInitialSync == model.InitialSyncLocal:
		return emitCounterRegister(t, rc, f, crdt.BaselineField(f), c.NewBaseline(n).Value(), observed, &c.baseline)
	}
	return HoldAmbiguousCounter(t, rc, f, c.newest.Op.ID())
}

// counterLags reports whether other agents changed a counter and the history shows that the agent's
// writes here add up to a different amount.
func counterLags(t *txn.Txn, rc *record.Context, f crdt.Field, c *counterState, observed model.Tuple) bool {
	locals := rc.Sys.Binding.Locals(f)
	unwritten, moved := int64(0), false
	for author, delta := range c.Shares { // order does not matter
		if !t.IsOwnAuthor(author) {
			unwritten, moved = unwritten+delta, true
		}
	}
	if !moved || !model.HistoryCovers(&rc.Sys.Capabilities, locals) {
		return false
	}
	if !t.IsOwnAuthor(c.baseline.Op.Author) {
		unwritten += c.Baseline.Total
	}
	if rc.Rec.CreatedBy.Self {
		unwritten -= model.InitialValues(rc.Rec.History, locals, observed)[locals[0]].AsInt()
	}
	for _, h := range rc.Rec.History {
		if h.Actor.Self && h.Field == locals[0] {
			unwritten -= h.New.AsInt() - h.Old.AsInt()
		}
	}
	return unwritten != 0
}

// HoldAmbiguousCounter holds a number until an operator confirms or discards it.
func HoldAmbiguousCounter(t *txn.Txn, rc *record.Context, f crdt.Field, version crdt.OpID) error {
	sh := rc.Shadow.Fields[f]
	sh.Version.ID = cmp.Or(sh.Version.ID, version)
	rc.Shadow.Fields[f] = sh
	t.MarkShadowDirty(rc.System, rc.Shadow)
	return record.HoldLocalEdit(t, rc, f, holds.CodeCounterAmbiguous,
		"nobody knows which movements this number has; release it once it is right, and it counts as a stocktake", false)
}

// planCounterUpdate returns the write that sets the local number to the sum. ok is false if none is
// needed or possible; in the latter case it may open a hold.
func planCounterUpdate(t *txn.Txn, rc *record.Context, f crdt.Field) (w intents.Field, ok bool, err error) {
	b := rc.Sys.Binding
	locals := b.Locals(f)
	observed, complete := model.TupleOf(rc.Rec.Fields, locals)
	c := &rc.Sys.Capabilities
	if !b.Receives(f) || !complete || !c.Conditional && !slices.Contains(c.Deltas, locals[0]) && !model.HistoryCovers(c, locals) {
		return w, false, nil
	}
	sum, problem, err := loadCounter(t, rc.Pact, rc.Shadow.ID, f)
	if err != nil || sum.newest.IsZero() {
		return w, false, err
	}
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || held && (h.Outgoing || h.Version == sum.newest.Op.ID()) {
		return w, false, err
	}
	writes := model.Tuple{}
	if problem == nil {
		writes, problem = b.Put(f, value.Int(sum.total), rc.Rec.Fields)
	}
	if problem != nil {
		return w, false, holds.Open(t, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key,
			Code: problem.Code, Message: problem.Message, Quiet: problem.Keep, Version: sum.newest.Op.ID(),
		})
	}
	changed := model.ChangedValues(writes, rc.Rec.Fields)
	if len(changed) == 0 {
		return w, false, record.CloseIncomingHold(t, rc, f)
	}
	if stopped, err := brakes.Apply(t, model.BrakeChangeIn, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Version: sum.newest.Op.ID(),
		Message: "more fields were to be changed here within an hour than the brake allows",
	}); err != nil || stopped {
		return w, false, err
	}
	version, err := t.ShadowVersionOf(&sum.newest)
	return intents.Field{Before: observed, Writes: changed, Version: version}, err == nil, err
}

// PlanCounterCreate adds the counter's sum, if it has one, to a create.
func PlanCounterCreate(t *txn.Txn, rc *record.Context, id crdt.RecordID, f crdt.Field, in *intents.Intent) error {
	sum, problem, err := loadCounter(t, rc.Pact, id, f)
	if err != nil || problem != nil || sum.newest.IsZero() {
		return err // pipeline.reconcileRecord reports the problem once the record exists
	}
	writes, problem := rc.Sys.Binding.Put(f, value.Int(sum.total), nil)
	version, err := t.ShadowVersionOf(&sum.newest)
	if problem == nil && len(writes) > 0 {
		in.Fields[f] = intents.Field{Writes: writes, Version: version}
	}
	return err
}

// confirmCounterWrite updates the shadow after a write of a counter. If the history has all deltas,
// CaptureCounter reads them from there and ignores the agent's own. Otherwise the written number is
// the base for later deltas, provided that the write is known to have happened.
func confirmCounterWrite(t *txn.Txn, rc *record.Context, in *intents.Intent, f crdt.Field) error {
	w := in.Fields[f]
	observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
	if !complete {
		return nil
	}
	before, _ := rc.Sys.Binding.Get(f, w.Before)
	now, _ := rc.Sys.Binding.Get(f, observed)
	_, inHistory := deltaFromHistory(rc, f, before.AsInt(), now.AsInt())
	switch {
	case in.Kind == connectors.WriteCreate:
		record.SetShadowField(t, rc, f, model.Overlay(observed, w.Writes), w.Version)
	case inHistory:
		if rc.Shadow.Fields[f].Observed == nil {
			record.SetShadowField(t, rc, f, w.Before, w.Version)
		}
	case in.State == intents.StateDone:
		record.SetShadowField(t, rc, f, model.Overlay(w.Before, w.Writes), w.Version)
	case in.Revision != "" && in.Revision == rc.Rec.Revision && model.EqualTuple(observed, w.Before):
		return nil // not written; a coarse revision alone would not prove that
	default:
		return HoldAmbiguousCounter(t, rc, f, w.Version.ID)
	}
	return record.CloseIncomingHold(t, rc, f)
}

// AddSeenCounterParts adds a counter's registers to the versions that a local delete has seen, if
// the local number equaled their sum.
func AddSeenCounterParts(t *txn.Txn, rc *record.Context, f crdt.Field, seen map[crdt.Field]crdt.Base) error {
	c, problem, err := loadCounter(t, rc.Pact, rc.Shadow.ID, f)
	observed, _ := rc.Sys.Binding.Get(f, rc.Shadow.Fields[f].Observed)
	if err != nil || problem != nil || observed.AsInt() != c.total {
		return err
	}
	parts, err := t.PartRegisters(rc.Key(f))
	for i := 0; err == nil && i < len(parts); i++ {
		if !strings.HasPrefix(string(parts[i].Op.Key.Field), string(f)+"/") {
			continue
		}
		var version shadow.Version
		version, err = t.ShadowVersionOf(&parts[i])
		seen[parts[i].Op.Key.Field] = version.Base()
	}
	return err
}

// MoveToOwnShare converts a refused op on the share of an earlier incarnation to an op that adds
// the same delta to the current share.
func MoveToOwnShare(t *txn.Txn, old crdt.Op, counter crdt.Field, stamp crdt.Stamp) (op crdt.Op, err error) {
	var before, own value.Value
	current, err := t.DesiredRegister(old.Key)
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
	op.Key.Field = crdt.ShareField(counter, t.Author())
	ownShare, err := t.DesiredRegister(op.Key)
	if err == nil && !ownShare.IsZero() {
		own, err = crdt.OpenPlain(ownShare.Op.Value)
	}
	if err != nil {
		return old, err
	}
	version, err := t.ShadowVersionOf(&ownShare)
	op.Base, op.Stamp = version.Base(), max(stamp, ownShare.Op.Stamp+1)
	op.Value = crdt.Plain(value.Int(own.AsInt() + refused.AsInt() - before.AsInt()))
	return op, err
}

// ResetCounterShadows drops a counter from the shadows of all systems, which forces an initial
// sync.
func ResetCounterShadows(t *txn.Txn, key crdt.Key, f crdt.Field) error {
	for _, system := range t.SystemsOf(key.Pact) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		delete(sh.Fields, f)
		t.MarkShadowDirty(system, sh)
		if err := queue.EnqueueNow(t, system, queue.KeyItem(sh.Key)); err != nil {
			return err
		}
	}
	return nil
}

// DropCountersFromCreates removes the counters from open creates. A stale store does not know which
// deltas were emitted for them since.
func DropCountersFromCreates(t *txn.Txn, name crdt.Pact) error {
	for _, system := range t.SystemsOf(name) {
		open, err := intents.List(t, system)
		if err != nil || t.PactOf(system) == nil {
			return err
		}
		for _, in := range open {
			for _, f := range intents.SortedFields(in.Fields) {
				if in.Kind == connectors.WriteCreate && model.IsCounter(t.PactOf(system), f) {
					delete(in.Fields, f)
				}
			}
			if err := intents.Save(t, system, in); err != nil {
				return err
			}
		}
	}
	return nil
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
			replaces = replaces || !model.HistoryCovers(&rc.Sys.Capabilities, []string{local})
		}
	}
	return replaces
}

// CounterTotal returns the value of a counter. ok is false if it is unknown.
func CounterTotal(tx store.Tx, p *pact.Pact, id crdt.RecordID, f crdt.Field) (n int64, ok bool, err error) {
	c, problem, err := loadCounter((&txn.Txn{Tx: tx}), p, id, f)
	return c.total, problem == nil && !c.newest.IsZero(), err
}
