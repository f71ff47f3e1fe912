package engine

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
)

// txBytesMax is the amount of writes after which the next step goes into a new transaction. A
// single step may nearly fill a transaction by itself.
const txBytesMax = 768 << 10

// An open transaction accepts newly queued steps only up to these limits, for two reasons. The
// caller of its first step waits for all of them. And the uplink submits acks and feed batches one
// at a time, so they get one step per transaction, and would fall behind the ops that the reads of
// a fast system emit.
const (
	openStepsMax = 64
	openBytesMax = 128 << 10
)

// commitQueued runs and commits the queued steps in order. The caller must hold e.turn.
func (e *Engine) commitQueued() {
	e.dequeue()
	for limit := max(len(e.pending), openStepsMax); len(e.pending) > 0; limit = len(e.pending) {
		n, splittable, err := e.commitBatch(limit)
		for splittable && n > 1 { // the batch may have been too large
			n, splittable, err = e.commitBatch(n / 2)
		}
		if c := e.pending[0]; errors.Is(err, store.ErrTooBig) && !c.readsStarted {
			if results, ok := c.event.(event.Results); ok {
				e.pending = slices.Replace(e.pending, 0, 1, c.split(results)...)
				continue
			}
			if smaller := event.OversizeFallback(c.event); smaller != nil {
				c.event = smaller
				continue
			}
		}
		e.finish(e.pending[:n], err)
		e.pending = slices.Delete(e.pending, 0, n)
	}
}

// split returns a call for each result. The last one is c, whose caller waits.
func (c *call) split(results event.Results) []*call {
	var calls []*call
	last := len(results.Events) - 1
	for _, result := range results.Events[:last] {
		calls = append(calls, &call{event: result, done: make(chan struct{})})
	}
	c.event = results.Events[last]
	return append(calls, c)
}

// dequeue moves the queued steps to e.pending and reports whether there were any.
func (e *Engine) dequeue() bool {
	runtime.Gosched() // lets goroutines that are about to call Step join this commit
	e.mu.Lock()
	defer e.mu.Unlock()
	calls := e.queue
	e.pending, e.queue = append(e.pending, calls...), nil
	return len(calls) > 0
}

// commitBatch runs the first n pending steps, at most limit, in one transaction. splittable reports
// that a step failed or the transaction was too large, so a smaller batch may succeed. After a disk
// failure it is false, and nothing may be retried.
func (e *Engine) commitBatch(limit int) (n int, splittable bool, err error) {
	if err := context.Cause(e.running); err != nil {
		return len(e.pending), false, err
	}
	e.startMillis.Store(e.config.Now().UnixMilli())
	defer e.startMillis.Store(0)
	err = e.config.Store.Update(func(tx store.Tx) error {
		writes := &countingTx{Tx: tx}
		rows := core.Buffer(writes)
		early, canStartEarly := tx.(store.EarlyTx)
		isEarly := func(c *call) bool { return canStartEarly && !c.writesStarted && e.mayStartEarly(e.eventOf(c)) }
		if isEarly(e.pending[0]) {
			n, err = e.runEarly(early, writes, rows, limit)
			limit = n
		}
		for err == nil && n < limit && writes.bytes < txBytesMax && (n < len(e.pending) || writes.bytes < openBytesMax && e.dequeue()) {
			if n > 0 && isEarly(e.pending[n]) {
				break // it begins the next transaction
			}
			n++
			err = e.run(rows, e.pending[n-1])
			if err == nil {
				err = rows.Flush()
			}
			if err == nil && writes.bytes < txBytesMax {
				e.startReads(e.pending[n-1])
			}
		}
		for _, c := range e.pending[:n] {
			if c.earlyRow != nil && err == nil {
				err = rows.Delete(c.earlyRow)
			}
		}
		if err == nil {
			err = rows.Flush()
		}
		splittable = err != nil
		return err
	})
	splittable = splittable || errors.Is(err, store.ErrTooBig)
	if err != nil {
		err = fmt.Errorf("%w: step %T: %w", ErrStopped, e.pending[max(n, 1)-1].event, err)
	}
	return max(n, 1), splittable, err
}

// eventOf returns the event of c, which it builds at the first call.
func (e *Engine) eventOf(c *call) event.Event {
	if c.event == nil {
		c.event = c.build(e.config.Now().UnixMilli())
	}
	return c.event
}

func (e *Engine) run(tx store.Tx, c *call) (err error) {
	c.effects, err = core.Step(tx, e.config.Core, e.eventOf(c))
	return err
}

// startReads starts the reads of a step that has run. Reads change nothing, so they need not wait for the
// commit: their results are later steps, which are lost if this one is. A repeated step has the
// same effects, so its reads are not started again. In a large transaction reads do wait, because
// the step may be replaced by a smaller one.
func (e *Engine) startReads(c *call) {
	if c.readsStarted {
		return
	}
	c.readsStarted = true
	for _, eff := range c.effects {
		if isRead(eff) {
			e.config.Sink(eff)
		}
	}
	e.config.Flush()
}

func isRead(eff effect.Effect) bool { _, is := eff.(effect.Read); return is }

// isStarted reports whether the sink has received an effect of c before the commit.
func (e *Engine) isStarted(c *call, eff effect.Effect) bool {
	if w, ok := eff.(effect.Write); ok {
		return c.writesStarted && core.MayStartEarly(e.config.Core, w)
	}
	return c.readsStarted && isRead(eff)
}

// finish passes the effects of calls to the sink and wakes their callers. An error stops the
// engine.
func (e *Engine) finish(calls []*call, err error) {
	if err != nil {
		e.stop(err)
	}
	for _, c := range calls {
		if err != nil {
			c.effects, c.err = nil, err
		} else {
			e.steps.Add(1)
			if e.config.Committed != nil {
				e.config.Committed(c.event)
			}
			for _, eff := range c.effects {
				if !e.isStarted(c, eff) {
					e.config.Sink(eff)
				}
			}
		}
	}
	e.config.Flush()
	for _, c := range calls {
		close(c.done)
	}
}

// rowBytes is charged for each written row, because the store also limits their number.
const rowBytes = 100

// countingTx counts the bytes that are written, and those that Get returns.
type countingTx struct {
	store.Tx
	bytes, readBytes int
}

func (c *countingTx) Get(key []byte) ([]byte, bool, error) {
	value, ok, err := c.Tx.Get(key)
	c.readBytes += len(value)
	return value, ok, err
}

func (c *countingTx) Set(key, value []byte) error {
	c.bytes += len(key) + len(value) + rowBytes
	return c.Tx.Set(key, value)
}

func (c *countingTx) Delete(key []byte) error {
	c.bytes += len(key) + rowBytes
	return c.Tx.Delete(key)
}
