package binding

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

const viaTransition = "transition"

// via loads the via and workflow keys.
func (l *loader) via(n yamlfile.Node, r *Rule, in *fieldFile) {
	word, _ := n.Get("via")
	switch {
	case in.Via == "":
		if isSet, ok := n.Get("workflow"); ok {
			isSet.FailKey("binding.via", "state via: transition", "nothing walks this workflow")
			n.FixByAdding("via", viaTransition)
		}
	case in.Via != viaTransition:
		l.doc.FailKeyword("binding.via", word.Path, in.Via, []string{viaTransition}, "via is %q", in.Via)
	case r.Field.Type != pact.TypeEnum || len(r.Locals) != 1 || r.Direction == Send:
		word.FailKey("binding.via", "remove the key", "only an enum that is written to one local field has transitions")
		word.FixByRemoving()
	default:
		r.ViaTransition, r.Workflow = true, l.statuses(in.Workflow)
	}
}

// statuses loads a mapping from names to lists of statuses, which may be numbers. It returns nil if
// n is absent.
func (l *loader) statuses(n yamlfile.Node) map[string][]string {
	if n.Shape() == yamlfile.Absent || !n.Want(yamlfile.Mapping) {
		return nil
	}
	out := map[string][]string{}
	for _, e := range n.Entries() {
		out[e.Key] = nil
		e.Value.Want(yamlfile.List)
		for _, item := range e.Value.Items() {
			if item.Want(yamlfile.Scalar) {
				out[e.Key] = append(out[e.Key], StatusText(l.value(item)))
			}
		}
	}
	return out
}

// UsesTransitions reports whether f is a status that changes only by transitions.
func (b *Binding) UsesTransitions(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.ViaTransition
}

// NextTransition returns the next write toward goal, which is the result of Put for f. It returns
// goal if that is one transition away, or if the transitions from the record's status are unknown.
// The path avoids the statuses in passed, and those that would take the record out of scope.
func (b *Binding) NextTransition(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *Problem) {
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	r := b.fields[f]
	local := r.Locals[0]
	from, to := rec.Fields[local], goal[local]
	workflow := connectors.Workflow{}
	maps.Copy(workflow, r.Workflow)
	maps.Copy(workflow, rec.Workflows[local])
	if _, known := workflow[StatusText(from)]; !known || to.IsNull() {
		return goal, nil
	}
	path := workflow.Path(StatusText(from), StatusText(to), func(status string) bool {
		return !slices.ContainsFunc(passed, func(v value.Value) bool { return StatusText(v) == status }) &&
			!b.leavesScope(rec.Fields, r.IntermediateWrite(status, from))
	})
	switch len(path) {
	case 0:
		return nil, r.blame(&Problem{
			Code:       CodeNoPath,
			Message:    fmt.Sprintf("no known transitions lead from %s to %s", Labels([]value.Value{from}), Labels([]value.Value{to})),
			Suggestion: "state them under workflow, or move the record by hand",
		})
	case 1:
		return goal, nil
	}
	return r.IntermediateWrite(path[0], from), nil
}

// IntermediateWrite returns the write for a status on a transition path, with the extra fields of
// its row. The status is written as a number if the local value like is one.
func (r *Rule) IntermediateWrite(status string, like value.Value) map[string]value.Value {
	writes := map[string]value.Value{r.Locals[0]: value.Text(status)}
	if n, err := strconv.ParseInt(status, 10, 64); err == nil && like.Kind() == value.KindInt {
		writes[r.Locals[0]] = value.Int(n)
	}
	if v, p := r.Get(writes); p == nil {
		maps.Copy(writes, r.With[v.AsText()])
	}
	return writes
}

// leavesScope reports whether writes would stop a record from syncing.
func (b *Binding) leavesScope(local, writes map[string]value.Value) bool {
	after := map[string]value.Value{}
	maps.Copy(after, local)
	maps.Copy(after, writes)
	was, _ := b.InScope(local)
	is, _ := b.InScope(after)
	return was && !is && !b.KeepsOutOfScope()
}

// StatusText returns v in the form in which a workflow names statuses.
func StatusText(v value.Value) string {
	if v.IsNull() {
		return ""
	}
	return LabelText(v)
}

// transitionPath returns the statuses that are written, in order, when the case receives v.
func (b *Binding) transitionPath(f crdt.Field, v value.Value, local map[string]value.Value) ([]string, *Problem) {
	rec, name := &connectors.Record{Fields: maps.Clone(local)}, b.Locals(f)[0]
	var out []string
	var passed []value.Value
	for {
		writes, p := b.Put(f, v, rec.Fields)
		if p != nil || len(writes) == 0 || slices.ContainsFunc(passed, rec.Fields[name].Equal) {
			return out, p
		}
		passed = append(passed, rec.Fields[name])
		if writes, p = b.NextTransition(f, writes, rec, passed); p != nil {
			return out, p
		}
		maps.Copy(rec.Fields, writes)
		out = append(out, StatusText(writes[name]))
	}
}

// workflow checks the statuses of the workflow key against the options of a local enum.
func (c *schemaCheck) workflow(r *Rule, f connectors.FieldSchema) {
	for _, from := range slices.Sorted(maps.Keys(r.Workflow)) {
		at := yamlfile.Join(r.Path+"/workflow", from)
		c.label(at, f, Canonical(value.Text(from)))
		for i, to := range r.Workflow[from] {
			c.label(at+"/"+strconv.Itoa(i), f, value.Text(to))
		}
	}
}
