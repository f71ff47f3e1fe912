package record

import (
	"cmp"
	"fmt"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file loads the inputs of a binding's expressions: fields of a shared record, and fields of the records that it refers to. An
// expression is a formula in a binding that computes a value. "Linked" in this file means referred to, and has nothing to do with
// the link between a local and a shared record.

// maxLinked limits the records that an expression reads through one set of references.
const maxLinked = 100

// LoadInputs returns the values that an expression needs of the shared record id.
//
// isFollower is true if the expression is evaluated for a follower, a further ticket that only receives the record's status and
// comments. A follower gets only the fields that it follows, because the other fields may have the text of another customer.
func LoadInputs(t *txn.Txn, p *pact.Pact, id crdt.RecordID, isFollower bool, needs model.Needs) (model.Inputs, error) {
	l := inputLoader{t: t, pact: p, isFollower: isFollower}
	l.in.Record, l.in.Linked = map[crdt.Field]value.Value{}, map[crdt.Field]value.Value{}
	for _, f := range needs.Record {
		l.in.Record[f] = l.value(p, id, f)
	}
	for _, f := range needs.Refs {
		view := p
		if field, ok := p.Field(f); ok {
			view = p.ViewFor(p.Target(field))
		}
		switch refs := l.value(p, id, f); {
		case refs.IsNull():
		case refs.Kind() != value.KindList:
			l.in.Linked[f] = l.target(view, refs, needs.Linked)
		case refs.Len() > maxLinked:
			l.in.Problem = &model.Problem{Code: "value.size", Message: fmt.Sprintf("%s: an expression can read at most %d linked records", f, maxLinked)}
		default:
			targets := make([]value.Value, refs.Len())
			for i := range targets {
				targets[i] = l.target(view, refs.At(i), needs.Linked)
			}
			l.in.Linked[f] = value.List(targets...)
		}
	}
	return l.in, l.err
}

// inputLoader collects the result of LoadInputs.
type inputLoader struct {
	t          *txn.Txn
	pact       *pact.Pact
	isFollower bool
	in         model.Inputs
	// err is the first error that has occurred.
	err error
}

// value returns a field of the shared record id, which has the type of view. It returns null for a field that a follower must
// not get. A problem or an error is stored in l.
func (l *inputLoader) value(view *pact.Pact, id crdt.RecordID, f crdt.Field) value.Value {
	if l.isFollower && !plan.IsFollowed(view, f) {
		return value.Null()
	}
	v, problem, err := SharedValue(l.t, plan.RegisterKey(view, id, f))
	l.in.Problem, l.err = cmp.Or(l.in.Problem, problem), cmp.Or(l.err, err)
	return v
}

// target returns the given fields of the record that ref points to, as a map. That record has the type of view. The fields are
// null if the record is no longer shared.
func (l *inputLoader) target(view *pact.Pact, ref value.Value, fields []crdt.Field) value.Value {
	id, values := plan.RecordIDOf(ref), map[string]value.Value{}
	end, err := txn.SharingEnd(l.t, plan.RegisterKey(view, id, ""), "")
	// The target is noted, so that a later edit of the target can wake the record.
	l.err, l.in.Targets = cmp.Or(l.err, err), append(l.in.Targets, id)
	for _, f := range fields {
		_, exists := view.Field(f)
		if values[string(f)] = value.Null(); end == nil && exists {
			values[string(f)] = l.value(view, id, f)
		}
	}
	return value.Map(values)
}
