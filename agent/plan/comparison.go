package plan

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Comparison says where a draft and the binding in force part, over a number of edits.
type Comparison struct {
	Edits uint64 // that were compared
	// Differences are sorted by field and verdicts.
	Differences []Difference
}

// Difference is the edits of one field that met the same two kinds of verdict.
type Difference struct {
	Count    uint64
	Examples []Edit // the first ones; at least one
}

// Edit is one change of one field, and what the two bindings make of it.
type Edit struct {
	Key        connectors.Key
	Field      crdt.Field // "" for the whole record
	AtMillis   int64
	Now, Draft Verdict
}

// Verdict is what a binding makes of an edit. The zero Verdict is nothing at all.
type Verdict struct {
	What  journal.Kind // see core.PlannedAction
	Code  string
	Value value.Value
}

func (e *Edit) differs() bool { return e.Now.order(&e.Draft) != 0 || !e.Now.Value.Equal(e.Draft.Value) }

func (v *Verdict) order(o *Verdict) int {
	return cmp.Or(cmp.Compare(v.What, o.What), cmp.Compare(v.Code, o.Code))
}

// add takes in an edit, unless it is nothing to both.
func (c *Comparison) add(e Edit) {
	if e.Now.What == "" && e.Draft.What == "" {
		return
	}
	c.Edits++
	if !e.differs() {
		return
	}
	i, found := slices.BinarySearchFunc(c.Differences, &e, func(d Difference, e *Edit) int {
		first := &d.Examples[0]
		return cmp.Or(cmp.Compare(first.Field, e.Field), first.Now.order(&e.Now), first.Draft.order(&e.Draft))
	})
	if !found {
		c.Differences = slices.Insert(c.Differences, i, Difference{})
	}
	d := &c.Differences[i]
	if d.Count++; len(d.Examples) < ExamplesMax {
		d.Examples = append(d.Examples, e)
	}
}
