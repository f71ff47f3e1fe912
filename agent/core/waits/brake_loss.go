package waits

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file counts the rows that a table loses. A table asks an operator if, within any span of up to an hour, it loses over half
// of the rows that it had at the span's start, and at least model.MinMassLoss. The guard against deletes then holds the rest.
//
// A span begins with a delete. A later start could only matter if rows have arrived since, or because it ends later. So a delete
// begins a new span if the table has grown since the last delete, or if the newest span is a minute old.
//
// The deletes that were sent are listed for an hour, so that a rejection can take them back. While a question is open, the list
// is kept from the start of the span that has caused the question.

const (
	// spanStep is the longest time for which deletes share the start of a span.
	spanStep = int64(time.Minute / time.Millisecond)
	// maxSpans limits the spans of a table that gains and loses rows all the time.
	maxSpans = 128
	// maxUnlisted limits the sent deletes that one step takes off the list.
	maxUnlisted = 500
)

// sentDeletes is the list of a table's sent deletes. Its subjects are shared records, in the order of their deletes.
func sentDeletes(system string) wait.Until { return wait.Until{Owner: system, Event: wait.Unasked} }

// isMassLoss reports whether the loss of lost rows out of rows needs an operator.
func isMassLoss(lost, rows int64) bool { return lost >= model.MinMassLoss && 2*lost > rows }

// losses is the state of a table's brake against deletes, brought up to the present.
type losses struct {
	*agentv1.Brake
	now int64
	// rows is the number of synced rows, without those whose deletes are held.
	rows int64
	// asking is true if deletes wait for an operator.
	asking bool
}

func loadLosses(t *txn.Txn, system string) (l losses, err error) {
	st, err := brakeRow(system, model.BrakeDeleteOut).Load(t.Tx)
	if err != nil {
		return l, err
	}
	linked, inactive, err := shadow.Count(t.Tx, system)
	if err != nil {
		return l, err
	}
	held := 0
	if st.Guard != nil {
		if held, err = CountAlerting(t.Tx, system, model.BrakeDeleteOut.Code()); err != nil {
			return l, err
		}
	}
	// The copy lets a caller count a delete without storing that.
	l = losses{now: t.Now, rows: int64(linked - inactive - held), asking: st.Engaged || held > 0, Brake: &agentv1.Brake{
		Engaged: st.Engaged, SinceMillis: st.SinceMillis, Guard: st.Guard, RowsLeft: st.RowsLeft, AskedFromMillis: st.AskedFromMillis,
	}}
	if !l.asking && l.AskedFromMillis != 0 { // the question has ended, as when the rows were inserted again
		l.AskedFromMillis = 0
		return l, nil
	}
	l.Spans = recentSpans(st.Spans, t.Now)
	return l, nil
}

// recentSpans returns copies of the spans that began within the last hour. A span from the future, after the clock was set back,
// counts as begun now.
func recentSpans(all []*agentv1.LossSpan, nowMillis int64) (recent []*agentv1.LossSpan) {
	for _, s := range all {
		if start := min(s.StartMillis, nowMillis); nowMillis-start < hourMillis {
			recent = append(recent, &agentv1.LossSpan{StartMillis: start, Rows: s.Rows, Lost: s.Lost})
		}
	}
	return recent
}

// count adds the loss of a row that has arrived at the given time. It returns the oldest span in which that row is part of a mass
// loss, or nil.
func (l *losses) count(arrivedMillis int64) (exceeded *agentv1.LossSpan) {
	arrivedMillis = min(arrivedMillis, l.now)
	isDue := func(newest int64) bool {
		return l.now > newest && l.rows > l.RowsLeft || arrivedMillis > newest || l.now-newest >= spanStep
	}
	if n := len(l.Spans); n == 0 || isDue(l.Spans[n-1].StartMillis) {
		l.Spans = append(thinSpans(l.Spans), &agentv1.LossSpan{StartMillis: l.now, Rows: l.rows})
	}
	l.RowsLeft = l.rows - 1
	for _, s := range l.Spans {
		if arrivedMillis > s.StartMillis {
			continue
		}
		if s.Lost++; exceeded == nil && isMassLoss(s.Lost, s.Rows) {
			exceeded = s
		}
	}
	return exceeded
}

// thinSpans makes room for another span. It drops the span that adds the fewest rows to a span which began shortly before it.
func thinSpans(spans []*agentv1.LossSpan) []*agentv1.LossSpan {
	if len(spans) < maxSpans {
		return spans
	}
	added := func(i int) int64 { return spans[i].Rows - spans[i].Lost - (spans[i-1].Rows - spans[i-1].Lost) }
	least := 0
	for i := 1; i < len(spans)-1; i++ {
		if spans[i+1].StartMillis-spans[i-1].StartMillis <= 2*spanStep && (least == 0 || added(i) < added(least)) {
			least = i
		}
	}
	return slices.Delete(spans, least, least+1)
}

// ask engages the guard, for a loss since the given time. Deletes that follow while the question is open join that question.
func (l *losses) ask(t *txn.Txn, system string, sinceMillis int64) error {
	l.AskedFromMillis = min(cmp.Or(l.AskedFromMillis, sinceMillis), sinceMillis)
	if !l.asking {
		// The same accident may have hit related tables. A rejection takes their deletes back only if they have been read.
		for _, other := range t.SystemsOf(t.BindingOf(system).Pact()) {
			t.AddEffect(effect.Poll{System: other})
		}
		return engage(t, system, model.BrakeDeleteOut, l.Brake, &agentv1.Guard{Reading: true})
	}
	if !l.Engaged {
		l.Engaged, l.Guard = true, &agentv1.Guard{Reading: true}
	}
	return brakeRow(system, model.BrakeDeleteOut).Put(t.Tx, l.Brake)
}

// isApproved reports whether an operator has approved the deletes that are being read.
func (l *losses) isApproved() bool { return !l.Engaged && l.Guard.GetReading() }

// DeleteAllowance is [BrakeRemaining] for the delete of a record that the system has had since the given time, or 0 if unknown.
func DeleteAllowance(t *txn.Txn, system string, arrivedMillis int64) (uint64, error) {
	if !t.Config.GuardsDeletes(system) {
		return BrakeRemaining(t, system, model.BrakeDeleteOut)
	}
	l, err := loadLosses(t, system)
	if err != nil || l.Engaged || !l.isApproved() && l.count(arrivedMillis) != nil {
		return 0, err
	}
	return unlimited, nil
}

// CountDelete is [CountForBrake] for the delete of the shared record id. It must precede the hold of that delete. arrivedMillis is
// as for [DeleteAllowance].
func CountDelete(t *txn.Txn, system string, id crdt.RecordID, arrivedMillis int64) error {
	if !t.Config.GuardsDeletes(system) {
		return CountForBrake(t, system, model.BrakeDeleteOut)
	}
	l, err := loadLosses(t, system)
	if err != nil || l.isApproved() {
		return err
	}
	// The row counts among the table's rows, even if the stage has marked it as deleted already.
	if sh, err := t.LoadShadow(system, id); err != nil {
		return err
	} else if sh != nil && sh.State().IsDetached() {
		l.rows++
	}
	if exceeded := l.count(arrivedMillis); exceeded != nil {
		return l.ask(t, system, exceeded.StartMillis)
	}
	if !l.Engaged {
		if err := sentDeletes(system).At(uint64(t.Now), string(id[:])).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	return brakeRow(system, model.BrakeDeleteOut).Put(t.Tx, l.Brake)
}

// askIfMostAreAbsent engages the guard before any of the deletes of absent rows is sent, if those rows alone are a mass loss. The
// question also covers the earlier deletes of each span that they would exceed.
func askIfMostAreAbsent(t *txn.Txn, system string, absent int64) error {
	if absent == 0 || !t.Config.GuardsDeletes(system) {
		return nil
	}
	l, err := loadLosses(t, system)
	if err != nil || !isMassLoss(absent, l.rows) {
		return err
	}
	if l.isApproved() && l.Guard.SettledMillis == 0 { // these are the approved deletes
		return nil
	}
	since := t.Now
	// At worst, the absent rows include all that have arrived since a span began.
	if i := slices.IndexFunc(l.Spans, func(s *agentv1.LossSpan) bool { return isMassLoss(s.Rows-(l.rows-absent), s.Rows) }); i >= 0 {
		since = l.Spans[i].StartMillis
	}
	return l.ask(t, system, since)
}

// AskedSince returns the start of the span that a table's open question is about, or 0 if there is no such question.
func AskedSince(t *txn.Txn, system string) (millis int64, err error) {
	st, err := brakeRow(system, model.BrakeDeleteOut).Load(t.Tx)
	return st.GetAskedFromMillis(), err
}

// CountSentDeletes returns the number of a table's rows whose deletes were sent, and which the rejection of its open question
// would bring back. It leaves out the rows that are back already.
func CountSentDeletes(tx store.Tx, cfg *model.Config, system string) (int, error) {
	st, err := brakeRow(system, model.BrakeDeleteOut).Load(tx)
	if err != nil {
		return 0, err
	}
	p := cfg.PactOf(system)
	if p == nil || st.AskedFromMillis == 0 {
		return 0, nil
	}
	deleted := map[crdt.RecordID]bool{} // a row is listed for each of its deletes
	err = sentDeletes(system).Each(tx, uint64(st.AskedFromMillis), func(w wait.Wait) error {
		id := crdt.RecordID([]byte(w.Subject))
		life, _, err := txn.Desired(tx, plan.RegisterKey(p, id, crdt.FieldLifecycle))
		if !life.IsZero() && plan.IsDeleted(&life) {
			deleted[id] = true
		}
		return err
	})
	return len(deleted), err
}

// TakeSentDeletes returns up to n records of a table whose deletes were sent since the given time, and for which match is true. It
// takes them off the list.
func TakeSentDeletes(t *txn.Txn, system string, sinceMillis int64, n int, match func(crdt.RecordID) (bool, error)) (ids []crdt.RecordID, err error) {
	var taken []wait.Wait
	err = sentDeletes(system).Each(t.Tx, uint64(max(sinceMillis, 0)), func(w wait.Wait) error {
		id := crdt.RecordID([]byte(w.Subject))
		if ok, err := match(id); err != nil || !ok {
			return err
		}
		if taken, ids = append(taken, w), append(ids, id); len(ids) == n {
			return store.ErrStop
		}
		return nil
	})
	for i := 0; err == nil && i < len(taken); i++ {
		err = sentDeletes(system).At(taken[i].Order, taken[i].Subject).Delete(t.Tx)
	}
	return ids, err
}

// EndLossQuestion starts the count of a table's losses anew, after an operator has decided about them.
func EndLossQuestion(t *txn.Txn, system string) error {
	st, err := brakeRow(system, model.BrakeDeleteOut).Load(t.Tx)
	if err != nil || st.Engaged { // further deletes are still being read and held
		return err
	}
	st.Spans, st.AskedFromMillis = nil, 0
	return brakeRow(system, model.BrakeDeleteOut).Put(t.Tx, st)
}

// ForgetSentDeletes takes the deletes off a table's list that no question can be about any more.
func ForgetSentDeletes(t *txn.Txn, system string) error {
	if !t.Config.Systems[system].Capabilities.Table {
		return nil
	}
	oldest, err := sentDeletes(system).First(t.Tx, 1)
	if err != nil || len(oldest) == 0 || t.Now-int64(oldest[0].Order) < hourMillis {
		return err
	}
	// The question of another table of the sync may be about a cascade into this table.
	before := t.Now - hourMillis
	for _, other := range t.SystemsOf(t.BindingOf(system).Pact()) {
		l, err := loadLosses(t, other)
		if err != nil {
			return err
		}
		if l.AskedFromMillis != 0 {
			before = min(before, l.AskedFromMillis-hourMillis)
		}
	}
	if oldest, err = sentDeletes(system).First(t.Tx, maxUnlisted); err != nil {
		return err
	}
	for _, w := range oldest {
		if int64(w.Order) >= before {
			return nil
		}
		if err := sentDeletes(system).At(w.Order, w.Subject).Delete(t.Tx); err != nil {
			return err
		}
	}
	if len(oldest) == maxUnlisted {
		t.WakeAt(t.Now)
	}
	return nil
}
