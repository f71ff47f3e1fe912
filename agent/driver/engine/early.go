package engine

import (
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
)

// A write to a table usually takes milliseconds. Committing before and after it would read and write each record twice. So a
// transaction that begins with the feed starts such writes early, waits briefly for their results, and commits the feed together
// with them. Until then, one row for each group lists the writes for the case of a crash; see [core.NoteEarlyWrites].

const (
	// earlyBytesMax limits the estimated size of such a transaction, whose rows are encoded only at its end.
	earlyBytesMax = 850 << 10
	// Its writes start in two groups, so that the system works while the core plans the second or handles the results of
	// the first. The first has half of those bytes, or firstGroupWrites, which with one more step is about a table's batch.
	firstGroupWrites = 430
	// The transaction waits for its results for resultWait, and resultWaitPerWrite for each write.
	resultWait         = 25 * time.Millisecond
	resultWaitPerWrite = 500 * time.Microsecond
)

// writeID identifies a write.
type writeID struct {
	system string
	intent model.IntentRef
}

// runEarly runs the leading feed steps of e.pending, at most limit, and the results of their writes. It returns the number of
// those steps, which it moves to the front. rows is a Buffer on top of writes, and that on top of tx.
func (e *Engine) runEarly(tx store.EarlyTx, writes *countingTx, rows store.Tx, limit int) (n int, err error) {
	open := map[writeID]bool{}
	var group []effect.Effect
	for bytes, more, started := 0, true, false; more; {
		c := e.pending[n]
		n++
		if err := e.run(rows, c); err != nil {
			return n, err
		}
		batch := c.event.(event.FeedBatch)
		for i := range batch.Entries {
			bytes += 2 * (len(batch.Entries[i].Op.Value) + 32) // in the log and the record's row
		}
		for _, eff := range c.effects {
			if w, ok := eff.(effect.Write); ok && core.MayStartEarly(e.config.Core, w) {
				group, open[writeID{w.System, w.Intent}] = append(group, eff), true
			}
		}
		size := bytes + writes.readBytes
		more = n < min(limit, len(e.pending)) && size < earlyBytesMax && e.accept(e.pending[n], e.mayStartEarly)
		endsFirstGroup := !started && (len(group) >= firstGroupWrites || size >= earlyBytesMax/2)
		if len(group) > 0 && (endsFirstGroup || !more) {
			if err := e.startEarly(tx, rows, e.pending[:n], group); err != nil {
				return n, err
			}
			group, started = nil, true
		}
	}
	return e.awaitResults(rows, n, open)
}

// startEarly starts a group of writes as one batch. They are the early writes of calls that have not started yet.
func (e *Engine) startEarly(tx store.EarlyTx, rows store.Tx, calls []*call, group []effect.Effect) (err error) {
	if calls[len(calls)-1].earlyRow, err = core.NoteEarlyWrites(tx, rows, group); err != nil {
		return err
	}
	for _, c := range calls {
		c.writesStarted = true
	}
	last := group[len(group)-1].(effect.Write)
	last.EndsBatch = true
	group[len(group)-1] = last
	for _, w := range group {
		e.config.Sink(w)
	}
	e.config.Flush()
	return nil
}

func (e *Engine) mayStartEarly(ev event.Event) bool {
	return core.MayCauseEarlyWrites(e.config.Core, ev)
}

// accept builds the event of c if it matches, and reports that. Otherwise the event is built again at its turn.
func (e *Engine) accept(c *call, match func(event.Event) bool) bool {
	ev := c.event
	if ev == nil {
		ev = c.build(e.config.Now().UnixMilli())
	}
	if c.writesStarted || !match(ev) {
		return false
	}
	c.event = ev
	return true
}

// awaitResults runs the results of writes after the first n pending steps, until none of open is left or the time is up. It
// returns the new n.
func (e *Engine) awaitResults(rows store.Tx, n int, open map[writeID]bool) (int, error) {
	if len(open) == 0 {
		return n, nil
	}
	timeout := time.NewTimer(resultWait + time.Duration(len(open))*resultWaitPerWrite)
	defer timeout.Stop()
	for next := n; len(open) > 0; next++ {
		for next == len(e.pending) && !e.dequeue() {
			select {
			case <-e.queued:
			case <-timeout.C:
				return n, nil
			}
		}
		c := e.pending[next]
		if !e.accept(c, func(ev event.Event) bool { return len(writeResults(ev)) > 0 }) {
			continue
		}
		copy(e.pending[n+1:next+1], e.pending[n:next])
		e.pending[n] = c
		n++
		if err := e.run(rows, c); err != nil {
			return n, err
		}
		for _, ev := range writeResults(c.event) {
			if w, ok := ev.(event.Written); ok {
				delete(open, writeID{w.System, w.Intent})
			}
		}
	}
	return n, nil
}

// writeResults returns the events in ev if they are results of writes.
func writeResults(ev event.Event) []event.Event {
	all := []event.Event{ev}
	if results, ok := ev.(event.Results); ok && len(results.Events) > 0 {
		all = results.Events
	}
	if _, ok := all[0].(event.Written); !ok {
		return nil
	}
	return all
}
