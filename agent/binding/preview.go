package binding

import (
	"cmp"
	"maps"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file shows a user how a binding would map one record, without changing anything. Previews and checks use it.

// FieldPreview is the result of mapping one field of a record in both directions.
type FieldPreview struct {
	Field     crdt.Field
	Position  string // file:line:column
	Direction mapping.Direction
	// Shared is the definition of Field in the pact.
	Shared *pact.Field
	// Local has the values of the local fields that the rule reads.
	Local map[string]value.Value
	// Sent is the pact's value, if the field is sent.
	Sent value.Value
	// SendHold is set if the local value cannot be converted. A warning means a quiet hold.
	SendHold *Finding
	// Received is the pact value with which the way back is shown.
	Received value.Value
	// Writes has the local values to write for Received. It is empty if the record already has the value, and nil if nothing
	// is received. CreateWrites has the values to write to a new record.
	Writes, CreateWrites model.Tuple
	// ReceiveHold is set if Received cannot be converted.
	ReceiveHold *Finding
}

// RecordPreview describes how a binding would treat one record. The console, the setup and the checks show it.
type RecordPreview struct {
	// Name is the record's number, or else its key.
	Name string
	// Matches is true if the binding's match selects the record.
	Matches bool
	// MatchProblem is set if the match cannot be evaluated.
	MatchProblem *model.Problem
	// Restricted is true if the record is not shared because its system restricts it, as with a private issue.
	Restricted bool
	Fields     []FieldPreview
}

// PreviewRecord is like PreviewFields for a whole record, which it reads as the agent does.
func (b Checks) PreviewRecord(rec *connectors.Record, received map[crdt.Field]value.Value) RecordPreview {
	rec = b.WithNumberAndURL(rec)
	t := RecordPreview{Name: cmp.Or(rec.Number, string(rec.Key)), Restricted: b.IsRestricted(rec)}
	t.Matches, t.MatchProblem = b.InScope(rec.Fields)
	b.Binding = b.ForRecord(rec).(*Binding)
	t.Fields = b.PreviewFields(rec.Fields, received)
	return t
}

// IsHeld reports whether the field would wait for an operator instead of being sent.
func (t *FieldPreview) IsHeld() bool { return t.SendHold != nil && !t.SendHold.Warning }

// PreviewFields maps each field of a record to the pact and back. For the way back, it uses the field's value in received, or else
// the shared value in b.Inputs. If neither has the field, it uses the value that it has just read from local.
func (b Checks) PreviewFields(local map[string]value.Value, received map[crdt.Field]value.Value) []FieldPreview {
	out := make([]FieldPreview, 0, len(b.names))
	for _, name := range b.names {
		r := b.fields[name]
		t := FieldPreview{Field: name, Shared: r.Field, Position: RulePosition(b.Binding, name), Direction: r.Direction, Local: map[string]value.Value{}}
		for _, l := range r.Locals {
			if v, ok := local[l]; ok {
				t.Local[l] = v
			}
		}
		v, p := b.Get(name, model.Pick(local, r.Locals))
		if r.Direction != mapping.Receive {
			if t.Sent = v; p == nil || !p.UnknownPerson {
				t.SendHold = b.problemFinding(r, p)
			}
		}
		_, given := received[name]
		in, isShared := b.Inputs[name]
		in.Record = maps.Collect(maps.All(in.Record))
		if maps.Copy(in.Record, received); given || isShared {
			v = in.Record[name]
		}
		// Get cannot reverse a write expression, so it returns no pact value for a derived rule without a table.
		readPactValue := p == nil && (!mapping.IsDerived(r) || r.Table != nil)
		if r.Direction != mapping.Send && (given || isShared || readPactValue) {
			t.Received = v
			t.Writes, p = b.Derive(name, v, in, local)
			if p == nil && !r.ViaTransition { // a create omits a status that needs transitions
				t.CreateWrites, p = b.Derive(name, v, in, nil)
			}
			if p == nil || !p.UnknownPerson {
				t.ReceiveHold = b.problemFinding(r, p)
			}
		}
		out = append(out, t)
	}
	return out
}

// problemFinding returns p as a finding at its rule, or nil if p is nil.
func (b Checks) problemFinding(r *mapping.Rule, p *model.Problem) *Finding {
	if p == nil {
		return nil
	}
	f := b.doc.Finding(p.Code, r.Path, p.Suggestion, "%s", p.Message)
	f.Warning = p.Keep || p.Transient
	return &f
}

// UnmappedFields returns the pact's fields that the binding does not map, sorted.
func (b *Binding) UnmappedFields() []crdt.Field {
	var out []crdt.Field
	for _, f := range b.pact.Fields {
		if !isMapped(b, f.Name) {
			out = append(out, f.Name)
		}
	}
	return out
}
