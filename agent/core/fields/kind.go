package fields

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Kind holds the sync behavior that differs between scalars, set elements and counters. In all
// methods, f is a field of the record in rc, and observed holds its local values.
type Kind interface {
	// Capture compares f with its shadow and emits an op if a user edited it.
	Capture(t *txn.Txn, rc *record.Context, f crdt.Field) error
	// Plan returns the write that gives f the pact's value. ok is false if there is nothing to
	// write, or f is held or must wait.
	Plan(t *txn.Txn, rc *record.Context, f crdt.Field) (w intents.Field, ok bool, err error)
	// Confirm updates the shadow of f from the first read after a write. It leaves the shadow
	// different from the record where Capture must emit an edit.
	Confirm(t *txn.Txn, rc *record.Context, f crdt.Field, in *intents.Intent) error

	// Share emits f when its local record is first shared.
	Share(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error
	// PlanCreate adds f to the intent of a create, or holds f if it cannot be written. wait reports
	// that the record cannot be created without it. rc has no shadow yet.
	PlanCreate(t *txn.Txn, rc *record.Context, f crdt.Field, in *intents.Intent) (wait bool, err error)
	// DiscardLocal gives up the local value of f, so that the pact's value is written over it.
	DiscardLocal(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error

	// Versioned reports whether a local value represents one version of one register. That is false
	// for a counter, whose value is a sum.
	Versioned() bool

	// initialSync captures f, whose local value is val, when it has no usable shadow.
	initialSync(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value) error
	// addSeen adds to seen the versions that the local value of f represents.
	addSeen(t *txn.Txn, rc *record.Context, f crdt.Field, seen map[crdt.Field]crdt.Base) error
}

type (
	// scalar is a field with one register.
	scalar struct{}
	// element is one element of a set, as presented by package sets. It has a register of its own,
	// and differs from a scalar only where the other elements matter.
	element struct{ scalar }
	// counter is a number whose concurrent changes add up; see package counters.
	counter struct{}
)

// KindOf returns the Kind of the field f of a pact.
func KindOf(p *pact.Pact, f crdt.Field) Kind {
	if model.IsCounter(p, f) {
		return counter{}
	}
	if _, ok := f.ElementOf(); ok {
		return element{}
	}
	return scalar{}
}

func (scalar) Versioned() bool  { return true }
func (counter) Versioned() bool { return false }

// isWriting reports whether a write, which may be nil, sets f.
func isWriting(in *intents.Intent, f crdt.Field) bool {
	if in == nil {
		return false
	}
	ok := in.Fields.Has(f)
	return ok
}
