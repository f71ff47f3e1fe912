package engine

import (
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
)

// bytesMax is how much steps write before the next one is left to another
// transaction: one step alone may write about as much as a transaction holds.
const bytesMax = 512 << 10

// A transaction goes on taking steps that come while it is made, up to these bounds. Its
// first step waits for them all; and acks and feed, which get one step each, must keep up
// with what a quick system's reads say.
const (
	openStepsMax = 64
	openBytesMax = 128 << 10
)

// commit makes the steps that wait, in their order. Caller holds the turn.
func (e *Engine) commit() {
	e.take()
	for limit := max(len(e.taken), openStepsMax); len(e.taken) > 0; limit = len(e.taken) {
		n, refused, err := e.together(limit)
		for refused && n > 1 { // together it may have been too much
			n, refused, err = e.together(n / 2)
		}
		if c := e.taken[0]; errors.Is(err, store.ErrTooBig) && !c.reading {
			if lighter := core.OversizeFallback(c.event); lighter != nil {
				c.event = lighter
				continue
			}
		}
		e.finish(e.taken[:n], err)
		e.taken = slices.Delete(e.taken, 0, n)
	}
}

// take adds the steps that wait to those of this turn, and reports whether there were any.
func (e *Engine) take() bool {
	runtime.Gosched() // whoever is about to step shares the commit
	e.mu.Lock()
	defer e.mu.Unlock()
	calls := e.queue
	e.taken, e.queue = append(e.taken, calls...), nil
	return len(calls) > 0
}

// together makes the first n steps, at most limit, in one transaction. refused says that
// one of them could not be made, or that it was too much for one transaction, and not
// that the disk failed, after which nothing may be tried again.
func (e *Engine) together(limit int) (n int, refused bool, err error) {
	if err := e.stopped(); err != nil {
		return len(e.taken), false, err
	}
	e.begunMillis.Store(e.config.Now().UnixMilli())
	defer e.begunMillis.Store(0)
	err = e.config.Store.Update(func(tx store.Tx) error {
		writes := &counted{Tx: tx}
		for n < limit && writes.bytes < bytesMax && (n < len(e.taken) || writes.bytes < openBytesMax && e.take()) {
			n++
			if err := e.run(writes, e.taken[n-1]); err != nil {
				refused = true
				return err
			}
		}
		return nil
	})
	refused = refused || errors.Is(err, store.ErrTooBig)
	if err != nil {
		err = fmt.Errorf("%w: step %T: %w", ErrStopped, e.taken[max(n, 1)-1].event, err)
	}
	return max(n, 1), refused, err
}

// run makes one step and begins its reads, which change nothing and so need not wait for
// the disk: their answers are steps behind this one, and lost with it. A step that is made
// again has the same effects, and its reads are under way. Those of a large transaction
// do wait: a lighter step may take this one's place.
func (e *Engine) run(tx *counted, c *call) (err error) {
	if c.event == nil {
		c.event = c.build(e.config.Now().UnixMilli())
	}
	if c.effects, err = core.Step(tx, e.config.Core, c.event); err != nil {
		return err
	}
	if c.reading || tx.bytes >= bytesMax {
		return nil
	}
	c.reading = true
	for _, effect := range c.effects {
		if isRead(effect) {
			e.config.Sink(effect)
		}
	}
	return nil
}

func isRead(effect core.Effect) bool { _, is := effect.(core.Read); return is }

// finish tells whoever waits for steps how they ended, after their effects are
// handed on; an error stops the engine.
func (e *Engine) finish(calls []*call, err error) {
	if err != nil && e.stopped() == nil {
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
			for _, effect := range c.effects {
				if !c.reading || !isRead(effect) {
					e.config.Sink(effect)
				}
			}
		}
		close(c.done)
	}
}

func (e *Engine) stopped() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// counted counts what is written.
type counted struct {
	store.Tx
	bytes int
}

func (c *counted) Set(key, value []byte) error {
	c.bytes += len(key) + len(value)
	return c.Tx.Set(key, value)
}
