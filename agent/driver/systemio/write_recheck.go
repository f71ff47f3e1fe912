package systemio

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// MaxReadAge is how old a read may be when an update of unguarded fields is sent. A field is
// unguarded if the system has neither conditional writes nor a history for it, so that a user's
// edit after the read would be overwritten without a trace. The limit leaves time to store the
// intent, so a write that was not delayed needs no second read.
const MaxReadAge = 100 * time.Millisecond

var errEdited = errors.New("a field was edited while the write waited")

// withRecheck returns a context in which the connector sends the batch only if its unguarded
// fields were read within MaxReadAge and still had the values that the core saw.
func (l *Writer) withRecheck(ctx context.Context, batch []*effect.Write) context.Context {
	batch = lists.Without(batch, func(w *effect.Write) bool { return w.Unguarded == nil })
	if len(batch) == 0 {
		return ctx
	}
	return connectors.WithPrecondition(ctx, func(ctx context.Context) error {
		if slices.ContainsFunc(batch, func(w *effect.Write) bool { return time.Since(w.Unguarded.ReadAt) > MaxReadAge }) {
			return l.recheck(ctx, batch)
		}
		return nil
	})
}

// recheck reads the unguarded fields again. It returns a ClassConflict error if one of them
// has changed, which makes the core merge that edit before it writes.
func (l *Writer) recheck(ctx context.Context, batch []*effect.Write) error {
	sel := connectors.Selection{Collections: []connectors.Collection{}}
	keys := make([]connectors.Key, len(batch))
	for i, w := range batch {
		keys[i], sel.Fields = w.Write.Key, slices.AppendSeq(sel.Fields, maps.Keys(w.Unguarded.Fields))
	}
	sel.Fields = lists.SortedSet(sel.Fields)
	for i, read := range ReadAll(ctx, l.config.Connector, keys, sel) {
		switch connectors.ClassOf(read.Err) {
		case "", connectors.ClassNotFound, connectors.ClassDenied:
			// A missing record counts as edited, so that the core reads it.
		default:
			return read.Err
		}
		for name, before := range batch[i].Unguarded.Fields {
			if now, ok := read.Record.Fields[name]; !ok || read.Record.Deleted || !now.Abbreviated().Equal(before.Abbreviated()) {
				return &connectors.Error{Class: connectors.ClassConflict, System: l.config.System, Op: "write", Err: errEdited}
			}
		}
	}
	return nil
}

// errorForWrite returns the error for one write of a batch. If a create or another write without
// unguarded fields was stopped only because it shares a request with an edited record, it counts as
// not sent, and the core repeats it.
func errorForWrite(w *effect.Write, err error) error {
	if w.Write.Kind != connectors.WriteUpdate && errors.Is(err, errEdited) {
		return notSent("another record of the batch was edited")
	}
	return err
}
