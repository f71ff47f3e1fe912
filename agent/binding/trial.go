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
	Position  string // file:line:column
	Direction Direction
	// Local is what the system shows of the local fields that the rule reads.
	Local map[string]value.Value
	// Sent is the value that the pact gets, if the field is sent. With Held there is
	// none, and the finding says why; as a warning it asks nobody.
	Sent     value.Value
	SendHold *Finding
	// Writes is what the system gets when Arriving comes from the pact: empty where it
	// shows that already, nil if nothing arrives. Fresh is what a new record would get.
	// Refused says why neither.
	Received             value.Value
	Writes, CreateWrites map[string]value.Value
	ReceiveHold          *Finding
}

// Try takes a record through the binding, field by field. What arrives is what was
// read just before, unless arriving names something else.
func (b *Binding) Try(local map[string]value.Value, received map[crdt.Field]value.Value) []Trial {
	out := make([]Trial, 0, len(b.names))
	for _, name := range b.names {
		r := b.fields[name]
		t := Trial{Field: name, Position: b.RulePosition(name), Direction: r.Direction, Local: map[string]value.Value{}}
		for _, l := range r.Locals {
			if v, ok := local[l]; ok {
				t.Local[l] = v
			}
		}
		v, p := b.Get(name, local)
		if r.Direction != Receive {
			if t.Sent = v; p == nil || !p.Clear {
				t.SendHold = b.problemFinding(r, p)
			}
		}
		other, given := received[name]
		if given {
			v = other
		}
		if r.Direction != Send && (given || p == nil) {
			t.Received = v
			t.Writes, p = b.Put(name, v, local)
			if p == nil && !r.ViaTransition { // else a create leaves it out
				t.CreateWrites, p = b.Put(name, v, nil)
			}
			t.ReceiveHold = b.problemFinding(r, p)
		}
		out = append(out, t)
	}
	return out
}

// problemFinding is a problem with the place of its rule.
func (b *Binding) problemFinding(r *Rule, p *Problem) *Finding {
	if p == nil {
		return nil
	}
	f := b.finding(p.Code, r.Path, p.Suggestion, "%s", p.Message)
	f.Warning = p.Keep
	return &f
}

// UnmappedFields lists the pact's fields that the binding leaves alone, sorted.
func (b *Binding) UnmappedFields() []crdt.Field {
	var out []crdt.Field
	for i := range b.pact.Fields {
		f := b.pact.Fields[i].Name
		if b.fields[f] == nil && !slices.ContainsFunc(b.collections, func(r CollectionRule) bool { return r.Name == f }) {
			out = append(out, f)
		}
	}
	return out
}

// Try reports whether a local entry leaves, and if it does not, why.
func (r CollectionRule) Try(e connectors.Entry) (sent bool, reason string) {
	switch sends, p := r.Sends(e); {
	case p != nil:
		return false, p.Message
	case r.Direction == Receive:
		return false, "the field is only received"
	case !sends && e.Internal && !r.FilterInternal:
		return false, "it is internal"
	case !sends:
		return false, "send keeps it"
	case r.Local == connectors.Attachments && e.Bytes > r.MaxBytes:
		return false, fmt.Sprintf("it has more than the %d bytes of max", r.MaxBytes)
	}
	return true, ""
}

// ParseLocal reads the fields of a record as they stand under local in a case.
func ParseLocal(name string, src []byte) (map[string]value.Value, []Finding) {
	doc, findings := yamlfile.Parse(name, src)
	if doc == nil {
		return nil, findings
	}
	l := &loader{doc: doc}
	out := l.values(doc.Root())
	return out, doc.Findings()
}

// ParseReceived reads values of the pact as they stand under receive in a case.
func (b *Binding) ParseReceived(name string, src []byte) (map[crdt.Field]value.Value, []Finding) {
	doc, findings := yamlfile.Parse(name, src)
	if doc == nil {
		return nil, findings
	}
	l := &loader{doc: doc, pact: b.pact, b: b}
	out := l.pactValues(doc.Root())
	return out, doc.Findings()
}
