package binding

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Trial is what a binding makes of one field of a record, there and back.
type Trial struct {
	Field     crdt.Field
	Rule      string // file:line:column
	Direction Direction
	// Shown is what the system shows of the local fields that the rule reads.
	Shown map[string]value.Value
	// Pact is the value that the pact gets, if the field is sent. With Held there is
	// none, and the finding says why; as a warning it asks nobody.
	Pact value.Value
	Held *Finding
	// Writes is what the system gets when Arriving comes from the pact: empty where it
	// shows that already, nil if nothing arrives. Fresh is what a new record would get.
	// Refused says why neither.
	Arriving      value.Value
	Writes, Fresh map[string]value.Value
	Refused       *Finding
}

// Try takes a record through the binding, field by field. What arrives is what was
// read just before, unless arriving names something else.
func (b *Binding) Try(local map[string]value.Value, arriving map[crdt.Field]value.Value) []Trial {
	out := make([]Trial, 0, len(b.names))
	for _, name := range b.names {
		r := b.fields[name]
		t := Trial{Field: name, Rule: b.Rule(name), Direction: r.direction, Shown: map[string]value.Value{}}
		for _, l := range r.locals {
			if v, ok := local[l]; ok {
				t.Shown[l] = v
			}
		}
		v, p := b.Get(name, local)
		if r.direction != Receive {
			if t.Pact = v; p == nil || !p.Clear {
				t.Held = b.blamed(r, p)
			}
		}
		other, told := arriving[name]
		if told {
			v = other
		}
		if r.direction != Send && (told || p == nil) {
			t.Arriving = v
			t.Writes, p = b.Put(name, v, local)
			if p == nil && !r.walks { // else a create leaves it out
				t.Fresh, p = b.Put(name, v, nil)
			}
			t.Refused = b.blamed(r, p)
		}
		out = append(out, t)
	}
	return out
}

// blamed is a problem with the place of its rule.
func (b *Binding) blamed(r *rule, p *Problem) *Finding {
	if p == nil {
		return nil
	}
	f := b.finding(p.Code, r.path, p.Suggestion, "%s", p.Message)
	f.Warning = p.Keep
	return &f
}

// Unbound lists the pact's fields that the binding leaves alone, sorted.
func (b *Binding) Unbound() []crdt.Field {
	var out []crdt.Field
	for i := range b.pact.Fields {
		f := b.pact.Fields[i].Name
		if b.fields[f] == nil && !slices.ContainsFunc(b.logs, func(r LogRule) bool { return r.field == f }) {
			out = append(out, f)
		}
	}
	return out
}

// Try reports whether a local entry leaves, and if it does not, why.
func (r LogRule) Try(e connectors.Entry) (leaves bool, why string) {
	switch sends, p := r.Sends(e); {
	case p != nil:
		return false, p.Message
	case r.direction == Receive:
		return false, "the field is only received"
	case !sends && e.Internal && !r.internal:
		return false, "it is internal"
	case !sends:
		return false, "send keeps it"
	case r.log == connectors.Attachments && e.Bytes > r.bytesMax:
		return false, fmt.Sprintf("it has more than the %d bytes of max", r.bytesMax)
	}
	return true, ""
}

// ReadLocal reads the fields of a record as they stand under local in a case.
func ReadLocal(name string, src []byte) (map[string]value.Value, []Finding) {
	doc, findings := yamlfile.Parse(name, src)
	if doc == nil {
		return nil, findings
	}
	l := &loader{doc: doc}
	out := l.values(doc.Root())
	return out, doc.Findings()
}

// ReadArriving reads values of the pact as they stand under receive in a case.
func (b *Binding) ReadArriving(name string, src []byte) (map[crdt.Field]value.Value, []Finding) {
	doc, findings := yamlfile.Parse(name, src)
	if doc == nil {
		return nil, findings
	}
	l := &loader{doc: doc, pact: b.pact, b: b}
	out := l.pactValues(doc.Root())
	return out, doc.Findings()
}
