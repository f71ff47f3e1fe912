// Package binding loads and validates bindings. A binding is a YAML file that maps the fields of
// one system to the fields of one pact.
//
// Load compiles a file and reports its mistakes as findings. ForSystem adapts the result to a
// system's text formats and limits, and the sync core then uses it as a model.Binding. CheckSchema,
// Test and Try serve the commands that help to write a binding. Package mapping converts the
// values, and package expr evaluates CEL expressions.
//
// The package uses no clock, no I/O and no map iteration order, so its results are deterministic.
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

// Kind is the kind of a binding file.
const Kind = "Binding"

// Finding is an error or warning in a binding file.
type Finding = yamlfile.Finding

// Direction specifies in which direction a field syncs.
type Direction string

// The directions of a field.
const (
	Both    Direction = "both"
	Send    Direction = "send"    // only from the system to the pact
	Receive Direction = "receive" // only from the pact to the system
)

// directions lists the values of the direction key.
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

// The codes of a model.Problem. See also the codes of package expr.
const (
	CodeUnmapped    = "value.unmapped"     // no table row or person matches the value
	CodeType        = "value.type"         // the value has the wrong type
	CodeInvalid     = "value.invalid"      // the pact's field does not allow the value
	CodeNotReturned = "value.not_returned" // the system did not return the field
	CodeExpression  = "value.expression"   // an expression failed
	CodeNoPath      = "value.no_path"      // no transitions lead to the status
	CodeTooComplex  = "value.too_complex"  // a text exceeds the limits of package markup
	CodeSize        = "value.size"         // the input or result exceeds MaxBytes
)

// Binding is a compiled binding file. It is immutable and safe for concurrent use.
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
	collections     []CollectionRule // in file order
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

// Name returns the binding's metadata.name.
func (b *Binding) Name() string { return b.name }

// File returns the name of the file that the binding was read from.
func (b *Binding) File() string { return b.doc.File }

// Revision identifies the binding's content in every op that it produces. It is the first 32 bits
// of the SHA-256 hash of Source, and never 0.
func (b *Binding) Revision() uint32 { return b.revision }

// Source returns the file name and the compiled text, with people tables inlined by Bundle.
// Compiling the text again gives the same binding. The caller must not modify it.
func (b *Binding) Source() (file string, text []byte) { return b.doc.File, b.source }

// Pact returns the name of the pact.
func (b *Binding) Pact() crdt.Pact { return b.pact.Name }

// System returns the name of the system in the agent's configuration.
func (b *Binding) System() string { return b.system.Name }

// Connector returns the connector that the binding was written for, or "" if it names none.
func (b *Binding) Connector() string { return b.system.Connector }

// Scope returns the settings that select a part of the system. The caller must not modify them.
func (b *Binding) Scope() map[string]string { return b.scope }

// Connection returns the name of the connection in the agent's configuration.
func (b *Binding) Connection() string { return cmp.Or(b.system.Connection, b.system.Name) }

// Object returns the record type, or "" for the connector's default.
func (b *Binding) Object() string { return b.system.Object }

// Finding returns a finding at a path of the binding's file, such as "/system/scope".
func (b *Binding) Finding(code, path, suggestion, message string) Finding {
	return b.doc.Finding(code, path, suggestion, "%s", message)
}

// OnInitialSync returns the initial sync policy for an agent at site: "newest" (the default),
// "local", "pact" or "hold". "prefer SITE" means "local" at that site and "pact" at all others.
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

// Fields returns the mapped pact fields other than collections, sorted. The caller must not modify
// them.
func (b *Binding) Fields() []crdt.Field { return b.names }

// Locals returns the local fields that make up f, in the order of its table's columns. It omits the
// extra fields of the with key. The caller must not modify the result.
func (b *Binding) Locals(f crdt.Field) []string {
	if r := b.fields[f]; r != nil {
		return r.Locals
	}
	return nil
}

// Sends reports whether local edits of f are sent.
func (b *Binding) Sends(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.Direction != Receive
}

// Receives reports whether f is written to the system.
func (b *Binding) Receives(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.Direction != Send
}

// RulePosition returns the position of the rule for f as file:line:column, or "" if f is not
// mapped.
func (b *Binding) RulePosition(f crdt.Field) string {
	path := "/fields/" + string(f)
	if b.fields[f] == nil && !slices.ContainsFunc(b.collections, func(r CollectionRule) bool { return r.Name == f }) {
		return ""
	}
	at := b.doc.At(path)
	return fmt.Sprintf("%s:%d:%d", b.doc.File, at.Line, at.Column)
}

// InScope reports whether a local record satisfies the match expression. Without one, every record
// does.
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

// Brakes returns the hourly limits that the binding sets, by kind, such as "delete_out". A negative
// limit disables the brake. The caller must not modify the map.
func (b *Binding) Brakes() map[string]int { return b.brakes }

// CollectionRules returns one rule for each mapped child collection. The caller must not modify
// them.
func (b *Binding) CollectionRules() []CollectionRule { return b.collections }

// Get converts local values to the pact's value of f. If it returns a problem, the field is held.
func (b *Binding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *Problem) {
	r := b.fields[f]
	if r == nil {
		return value.Null(), &Problem{Code: CodeUnmapped, Field: f, Message: "the binding does not map this field", Keep: true}
	}
	v, p := r.Get(local)
	return v, r.blame(p)
}

// Put returns the local values to write for the pact's value v of f; see mapping.Rule.Put. If it
// returns a problem, the field is held.
func (b *Binding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem) {
	r := b.fields[f]
	if r == nil {
		return nil, &Problem{Code: CodeUnmapped, Field: f, Message: "the binding does not map this field", Keep: true}
	}
	writes, p := r.Put(v, local)
	return writes, r.blame(p)
}

// Equivalent reports whether local already represents v, so that Put would write nothing.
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
