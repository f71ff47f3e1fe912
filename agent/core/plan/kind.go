package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file says which rules a field gets. Most fields are scalars, such as a title. A set, such as a ticket's labels, is split
// into elements. A counter is a number such as a stock level, and a consent is a field such as a newsletter subscription.

// Kind holds the rules that differ between scalars, set elements, counters and consent. In all methods, f is a
// field of the planned record, and observed holds its local values.
type Kind interface {
	// Versioned reports whether a local value represents one version of one register. That is false
	// for a counter, whose value is a sum.
	Versioned() bool
	// rank returns how v fares against a concurrent value; see [Rank].
	rank(v value.Value) Rank

	// capture compares f with its shadow, and emits an op if a user edited it.
	capture(p *FieldPlanner, f crdt.Field)
	// update returns the write that gives f the pact's value. ok is false if there is nothing to
	// write, or f is held or must wait.
	update(p *FieldPlanner, f crdt.Field) (w FieldWrite, ok bool)
	// confirm updates the shadow of f from the first read after the write of the intent in. It leaves the shadow different from
	// the record where capture must emit an edit.
	confirm(p *FieldPlanner, f crdt.Field, in *Intent)
	// agrees reports whether observed represents the pact's value.
	agrees(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool

	// share emits f when its local record is first shared.
	share(p *FieldPlanner, f crdt.Field, observed model.Tuple)
	// create returns the part of a create that writes f. The result has no local values if the create leaves f out; create may
	// then also open a hold for f. wait is true if the record cannot be created without f.
	create(p *FieldPlanner, f crdt.Field) (w FieldWrite, wait bool)
	// initialSync captures f, whose local value is val, when it has no usable shadow.
	initialSync(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value)
	// discardLocal gives up the local value of f, so that the pact's value is written over it.
	discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple)
	// addSeen adds to seen the versions that the local value of f represents. A delete lists these versions, so that an edit
	// which the deleting user had not seen counts as concurrent with the delete.
	addSeen(p *FieldPlanner, f crdt.Field, seen map[crdt.Field]crdt.Base)
}

type (
	// scalar is a field with one register.
	scalar struct{}
	// element is one element of a set. It has a register of its own, and differs from a scalar only where the
	// other elements matter.
	element struct{ scalar }
	// counter is a number whose concurrent changes add up.
	counter struct{}
	// consent is a scalar whose value "unsubscribed" wins over every edit that has not seen it.
	consent struct{ scalar }
)

// KindOf returns the Kind of the field f of a pact.
func KindOf(p *pact.Pact, f crdt.Field) Kind {
	if field, ok := p.Field(f); ok {
		return kindOfType(field.Type)
	}
	if _, ok := f.ElementOf(); ok {
		return element{}
	}
	return scalar{}
}

func kindOfType(t pact.FieldType) Kind {
	switch t {
	case pact.TypeCounter:
		return counter{}
	case pact.TypeConsent:
		return consent{}
	}
	return scalar{}
}

func (scalar) Versioned() bool  { return true }
func (counter) Versioned() bool { return false }

// Rank is how a value fares against a concurrent value. A kind gives RankByTime to all of its values, or to none.
type Rank int

// Ranks of a value.
const (
	RankByTime   Rank = iota // the newer edit wins
	RankPrevails             // the value wins over every edit that has not seen it, as an unsubscribe does
	RankYields               // the value loses to a concurrent value that prevails; only a user can choose it
)

func (scalar) rank(value.Value) Rank  { return RankByTime }
func (counter) rank(value.Value) Rank { return RankByTime }

// RankOf returns the rank of v as a value of a register of the pact p.
func RankOf(p *pact.Pact, key crdt.Key, v value.Value) Rank {
	field, ok := p.FieldForKey(key)
	if !ok {
		return RankByTime
	}
	return kindOfType(field.Type).rank(v)
}

// isRanked reports whether the values of f have other ranks than RankByTime. That is so only for a consent. Any value serves as
// the probe, because a kind ranks all of its values or none.
func isRanked(p *FieldPlanner, f crdt.Field) bool {
	return KindOf(p.Pact, f).rank(value.Null()) != RankByTime
}

// prevails reports whether local values of f convert to a value that prevails, which is an unsubscribe.
func prevails(p *FieldPlanner, f crdt.Field, local model.Tuple) bool {
	if !isRanked(p, f) {
		return false
	}
	val, problem := p.Sys.Binding.Get(f, local)
	return problem == nil && KindOf(p.Pact, f).rank(val) == RankPrevails
}

// pactPrevails reports whether the version in r has a value that prevails, which is an unsubscribe.
func pactPrevails(p *FieldPlanner, r *Register) bool {
	val, ok := r.readable()
	return ok && RankOf(p.Pact, r.Op.Key, val) == RankPrevails
}

// isWriting reports whether a write, which may be nil, sets f.
func isWriting(in *Intent, f crdt.Field) bool { return in != nil && in.Fields.Has(f) }
