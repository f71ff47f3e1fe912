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

// via reads whether a status is reached along a workflow, and what the file knows of that.
func (l *loader) via(n yamlfile.Node, r *rule, in *fieldFile) {
	word, _ := n.Get("via")
	switch {
	case in.Via == "":
		if stated, ok := n.Get("workflow"); ok {
			stated.FailKey("binding.via", "state via: transition", "nothing walks this workflow")
			n.FixedBy("via", viaTransition)
		}
	case in.Via != viaTransition:
		l.doc.FailWord("binding.via", word.Path, in.Via, []string{viaTransition}, "via is %q", in.Via)
	case r.field.Type != pact.TypeEnum || len(r.locals) != 1 || r.direction == Send:
		word.FailKey("binding.via", "remove the key", "only an enum that is written to one local field has transitions")
		word.FixedWithout()
	default:
		r.walks, r.workflow = true, l.statuses(in.Workflow)
	}
}

// statuses reads a mapping of names to lists of statuses, which may be numbers; nil if absent.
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
				out[e.Key] = append(out[e.Key], statusText(l.value(item)))
			}
		}
	}
	return out
}

// Walks reports whether f is a status that is reached by transitions.
func (b *Binding) UsesTransitions(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.walks
}

// Step returns the next write on the way to goal, which is what Put gave for f: goal
// itself if that is one transition away, or if nobody knows what may follow the record's
// status. The way has none of the statuses passed, and none with which the record would
// leave the match. A status on the way gets the extras of the row that reads it.
func (b *Binding) Step(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *Problem) {
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	r := b.fields[f]
	local := r.locals[0]
	from, to := rec.Fields[local], goal[local]
	workflow := connectors.Workflow{}
	maps.Copy(workflow, r.workflow)
	maps.Copy(workflow, rec.Workflows[local])
	if _, known := workflow[statusText(from)]; !known || to.IsNull() {
		return goal, nil
	}
	path := workflow.Path(statusText(from), statusText(to), func(status string) bool {
		return !slices.ContainsFunc(passed, func(v value.Value) bool { return statusText(v) == status }) &&
			!b.leavesBy(rec.Fields, r.stop(status, from))
	})
	switch len(path) {
	case 0:
		return nil, r.blame(&Problem{
			Code:       CodeNoPath,
			Message:    fmt.Sprintf("no known transitions lead from %s to %s", labels([]value.Value{from}), labels([]value.Value{to})),
			Suggestion: "state them under workflow, or move the record by hand",
		})
	case 1:
		return goal, nil
	}
	return r.stop(path[0], from), nil
}

// stop is the write of a status on the way; like is one that the system showed.
func (r *rule) stop(status string, like value.Value) map[string]value.Value {
	writes := map[string]value.Value{r.locals[0]: value.Text(status)}
	if n, err := strconv.ParseInt(status, 10, 64); err == nil && like.Kind() == value.KindInt {
		writes[r.locals[0]] = value.Int(n)
	}
	if v, p := r.get(writes); p == nil {
		maps.Copy(writes, r.with[v.AsText()])
	}
	return writes
}

// leavesBy reports whether writes would end the sharing of a record.
func (b *Binding) leavesBy(local, writes map[string]value.Value) bool {
	after := map[string]value.Value{}
	maps.Copy(after, local)
	maps.Copy(after, writes)
	was, _ := b.Enters(local)
	is, _ := b.Enters(after)
	return was && !is && !b.KeepsLeavers()
}

// statusText is v as a workflow names it.
func statusText(v value.Value) string {
	if v.IsNull() {
		return ""
	}
	return labelText(v)
}

// steps lists the statuses that are written, one after the other, when v arrives.
func (b *Binding) steps(f crdt.Field, v value.Value, local map[string]value.Value) ([]string, *Problem) {
	rec, name := &connectors.Record{Fields: maps.Clone(local)}, b.Locals(f)[0]
	var out []string
	var passed []value.Value
	for {
		writes, p := b.Put(f, v, rec.Fields)
		if p != nil || len(writes) == 0 || slices.ContainsFunc(passed, rec.Fields[name].Equal) {
			return out, p
		}
		passed = append(passed, rec.Fields[name])
		if writes, p = b.Step(f, writes, rec, passed); p != nil {
			return out, p
		}
		maps.Copy(rec.Fields, writes)
		out = append(out, statusText(writes[name]))
	}
}

// workflow checks the statuses of a stated workflow against those of a local enum.
func (c *schemaCheck) workflow(r *rule, f connectors.FieldSchema) {
	for _, from := range slices.Sorted(maps.Keys(r.workflow)) {
		at := yamlfile.Join(r.path+"/workflow", from)
		c.label(at, f, canonical(value.Text(from)))
		for i, to := range r.workflow[from] {
			c.label(at+"/"+strconv.Itoa(i), f, value.Text(to))
		}
	}
}
