package engine

import (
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
const txBytesMax = 512 << 10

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
	if err := e.stopErr(); err != nil {
		return len(e.pending), false, err
	}
	e.startMillis.Store(e.config.Now().UnixMilli())
	defer e.startMillis.Store(0)
	err = e.config.Store.Update(func(tx store.Tx) error {
		writes := &countingTx{Tx: tx}
		return e.rows.Update(writes, e.startMillis.Load(), func(rows store.Tx) error {
			for n < limit && writes.bytes < txBytesMax && (n < len(e.pending) || writes.bytes < openBytesMax && e.dequeue()) {
				n++
				if err := e.run(rows, writes, e.pending[n-1]); err != nil {
					splittable = true
					return err
				}
			}
			if e.config.Guard != nil {
				return e.config.Guard()
			}
			return nil
		})
	})
	splittable = splittable || errors.Is(err, store.ErrTooBig)
	if err != nil {
		err = fmt.Errorf("%w: step %T: %w", ErrStopped, e.pending[max(n, 1)-1].event, err)
	}
	return max(n, 1), splittable, err
}

// run runs one step and starts its reads. Reads change nothing, so they need not wait for the
// commit: their results are later steps, which are lost if this one is. A repeated step has the
// same effects, so its reads are not started again. In a large transaction reads do wait, because
// the step may be replaced by a smaller one.
func (e *Engine) run(tx store.Tx, writes *countingTx, c *call) (err error) {
	if c.event == nil {
		c.event = c.build(e.config.Now().UnixMilli())
	}
	if c.effects, err = core.Step(tx, e.config.Core, c.event); err != nil {
		return err
	}
	if err := core.SignOps(tx, e.config.Core, &e.signatures); err != nil {
		return err
	}
	if c.readsStarted || writes.bytes >= txBytesMax {
		return nil
	}
	c.readsStarted = true
	for _, eff := range c.effects {
		if isRead(eff) {
			e.config.Sink(eff)
		}
	}
	e.config.Flush()
	return nil
}

func isRead(eff effect.Effect) bool { _, is := eff.(effect.Read); return is }

// finish passes the effects of calls to the sink and wakes their callers. An error stops the
// engine.
func (e *Engine) finish(calls []*call, err error) {
	if err != nil && e.stopErr() == nil {
		e.mu.Lock()
		e.err = err
		e.mu.Unlock()
		close(e.failed)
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
				if !c.readsStarted || !isRead(eff) {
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

func (e *Engine) stopErr() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// countingTx counts the bytes written.
type countingTx struct {
	store.Tx
	bytes int
}

func (c *countingTx) Set(key, value []byte) error {
	c.bytes += len(key) + len(value)
	return c.Tx.Set(key, value)
}

func (c *countingTx) Delete(key []byte) error {
	c.bytes += len(key)
	return c.Tx.Delete(key)
}
