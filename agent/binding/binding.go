// Package binding compiles a site's private mapping between one system and one
// pact: tables, conversions and CEL expressions that read a pact value from what
// the system shows and say what to write so that it shows one. It is pure: no
// clock, no I/O, no order of maps. A compiled Binding is immutable and safe for
// concurrent use.
package binding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Kind is what a binding's file states as its kind.
const Kind = "Binding"

// Finding is one fault of a binding's file.
type Finding = yamlfile.Finding

// Direction says which way a field travels.
type Direction string

// Directions.
const (
	Both    Direction = "both"
	Send    Direction = "send"    // only from the system to the pact
	Receive Direction = "receive" // only from the pact to the system
)

// directions are the words for them.
var directions = []string{string(Both), string(Send), string(Receive)}

// Problem says why a value cannot cross: that one field is held and keeps what
// it has. It repeats no field values, except the labels of tables and enums.
type Problem struct {
	Code       string // stable: "value.unmapped"
	Field      crdt.Field
	Local      string // local field at fault, "" if none
	Message    string
	Suggestion string
	Keep       bool // a hold that asks nobody
	Clear      bool // instead of a hold, the field is sent as empty
}

// Error makes a Problem printable like an error.
func (p *Problem) Error() string {
	s := p.Code + ": " + p.Message
	if p.Suggestion != "" {
		s += " (" + p.Suggestion + ")"
	}
	return s
}

// Codes of problems.
const (
	CodeUnmapped    = "value.unmapped"     // no table row or no person for it
	CodeType        = "value.type"         // the kind of value does not fit
	CodeInvalid     = "value.invalid"      // the pact's field does not allow it
	CodeNotReturned = "value.not_returned" // the system did not show the field; means nothing
	CodeExpression  = "value.expression"   // an expression failed
	CodeNoPath      = "value.no_path"      // the workflow does not lead there
	CodeTooComplex  = "value.too_complex"  // a text exceeds the limits of package markup
	CodeSize        = "value.size"         // too much for an expression
)

// Binding is one compiled mapping.
type Binding struct {
	doc             *yamlfile.Document
	source          []byte
	name            string
	revision        uint32
	pact            *pact.Pact
	system          systemFile
	scope           map[string]string
	onInitialSync   string
	match           *Program
	onOutOfScope    string
	onDelete        OnDelete
	onCreate        map[string]value.Value
	brakes          map[string]int
	fields          map[crdt.Field]*Rule
	names           []crdt.Field     // sorted keys of fields
	collections     []CollectionRule // in order of the file
	tests           []testCase
	selection       connectors.Selection
	shareNumber     bool
	shareHolds      bool
	writeOnly       bool
	manual          bool
	notes           Notes
	usesNumberOrURL bool // a rule reads the record's number or URL

	shareRestricted   bool
	matchesRestricted bool // match reads localRestricted
}

// Name returns the binding's own name.
func (b *Binding) Name() string { return b.name }

// File returns the name of the file that the binding was read from.
func (b *Binding) File() string { return b.doc.File }

// Revision identifies the content: the first 32 bits of the SHA-256 of Source. It
// goes into every op that the binding makes. It is never 0.
func (b *Binding) Revision() uint32 { return b.revision }

// Source returns the text that was compiled, with the tables of people that it
// names written into it (Bundle), and the name of its file; read-only. Compiled
// again it is the same binding.
func (b *Binding) Source() (file string, text []byte) { return b.doc.File, b.source }

// Pact returns the name of the pact.
func (b *Binding) Pact() crdt.Pact { return b.pact.Name }

// System returns the name of the system in the agent's configuration.
func (b *Binding) System() string { return b.system.Name }

// Connector returns the connector that the binding was written for, "" if it
// does not say.
func (b *Binding) Connector() string { return b.system.Connector }

// Scope returns what the binding narrows the system to; read-only.
func (b *Binding) Scope() map[string]string { return b.scope }

// Connection returns the name of the connection in the agent's configuration.
func (b *Binding) Connection() string { return cmp.Or(b.system.Connection, b.system.Name) }

// Object returns the record type, or "" for the connector's default.
func (b *Binding) Object() string { return b.system.Object }

// Finding returns a finding at a path of the binding's file, such as "/system/scope".
func (b *Binding) Finding(code, path, suggestion, message string) Finding {
	return b.doc.Finding(code, path, suggestion, "%s", message)
}

// OnInitialSync says what settles two filled fields that were never compared, for an
// agent of the given site: "newest" (the default, as the merge does), "local",
// "pact" or "hold". "prefer <site>" is local at that site and pact elsewhere.
func (b *Binding) OnInitialSync(site crdt.Site) string {
	switch b.onInitialSync {
	case "", initialSyncNewest:
		return initialSyncNewest
	case initialSyncHold:
		return initialSyncHold
	case preferPrefix + string(site):
		return "local"
	}
	return "pact"
}

// Fields returns the mapped scalar fields of the pact, sorted; read-only.
func (b *Binding) Fields() []crdt.Field { return b.names }

// Locals returns the local fields that make up f, in the order of its tables;
// read-only. Fields that rows set besides (with) are not among them.
func (b *Binding) Locals(f crdt.Field) []string {
	if r := b.fields[f]; r != nil {
		return r.Locals
	}
	return nil
}

// Sends reports whether local edits of f travel.
func (b *Binding) Sends(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.Direction != Receive
}

// Receives reports whether f is written to the system.
func (b *Binding) Receives(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.Direction != Send
}

// RulePosition returns where the rule of f stands: file:line:column; "" if f is not mapped.
func (b *Binding) RulePosition(f crdt.Field) string {
	path := "/fields/" + string(f)
	if b.fields[f] == nil && !slices.ContainsFunc(b.collections, func(r CollectionRule) bool { return r.Name == f }) {
		return ""
	}
	at := b.doc.At(path)
	return fmt.Sprintf("%s:%d:%d", b.doc.File, at.Line, at.Column)
}

// InScope reports whether a local record belongs to the pact, by match; true
// without one.
func (b *Binding) InScope(local map[string]value.Value) (bool, *Problem) {
	if b.match == nil {
		return true, nil
	}
	v, p := b.match.Eval(PlainFields(b.matchInput(local)))
	switch {
	case p != nil:
		return false, p
	case v.Kind() != value.KindBool:
		return false, &Problem{Code: CodeExpression, Message: fmt.Sprintf("match: gives %s, want bool", v.Kind())}
	}
	return v.AsBool(), nil
}

// OnCreate returns local fields that every create sets besides the mapped ones.
func (b *Binding) OnCreate() map[string]value.Value { return maps.Clone(b.onCreate) }

// Brakes returns how much of a kind ("delete_out") may pass in an hour before a
// person is asked, below 0 for any number; kinds that it does not have are at their
// defaults. Read-only.
func (b *Binding) Brakes() map[string]int { return b.brakes }

// CollectionRules returns the rules for the pact's logs, one for each local log; read-only.
func (b *Binding) CollectionRules() []CollectionRule { return b.collections }

// Get reads the value of field f from what the system shows. With a problem the
// field is held.
func (b *Binding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *Problem) {
	r := b.fields[f]
	if r == nil {
		return value.Null(), &Problem{Code: CodeUnmapped, Field: f, Message: "the binding does not map this field", Keep: true}
	}
	v, p := r.Get(local)
	return v, r.blame(p)
}

// Put returns what to write so that the system shows v as field f. local is what
// it shows now, nil before a create. Nothing is written where local already reads
// as v or equals what would be written (keep if equivalent): the result is empty.
// Only fields that differ are named; a create names no empty ones. With a
// problem the field is held.
func (b *Binding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem) {
	r := b.fields[f]
	if r == nil {
		return nil, &Problem{Code: CodeUnmapped, Field: f, Message: "the binding does not map this field", Keep: true}
	}
	writes, p := r.Put(v, local)
	return writes, r.blame(p)
}

// Equivalent reports whether local already reads as v, or already equals what
// Put would write for it: then nothing is to be written.
func (b *Binding) Equivalent(f crdt.Field, v value.Value, local map[string]value.Value) bool {
	r := b.fields[f]
	if r == nil {
		return false
	}
	writes, p := r.Put(v, local)
	return p == nil && len(writes) == 0
}

func (b *Binding) finding(code, path, suggestion, format string, args ...any) Finding {
	return b.doc.Finding(code, path, suggestion, format, args...)
}

func (b *Binding) addField(f crdt.Field, r *Rule) {
	b.fields[f] = r
	b.names = append(b.names, f)
	slices.Sort(b.names)
}
