// Package binding loads and validates bindings. A binding is a YAML file that maps the fields of
// one system to the fields of one pact.
//
// Load compiles a file and reports its mistakes as findings. ForSystem adapts the result to a
// system's text formats and limits, and the sync core then uses it as a model.Binding. CheckSchema,
// Test and Try serve the commands that help to write a binding. Package mapping converts the
// values, and package expr evaluates CEL expressions.
//
// The package uses no clock, no I/O and no map iteration order, so its results are deterministic.
//
// Within agent, it may import core/..., expr and mapping.
package binding

import (
	"fmt"
	"maps"
	"time"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Kind is the kind of a binding file.
const Kind = "Binding"

// Finding is an error or warning in a binding file.
type Finding = yamlfile.Finding

// Binding is a compiled binding file. It is immutable and safe for concurrent use.
type Binding struct {
	Header
	// pact is the view of the pact that has only the binding's record type.
	pact *pact.Pact
	// match selects the local records to share. If it is nil, all records are shared.
	match *expr.Program
	// accept selects the shared records to create in the system. If it is nil, all records are accepted.
	accept *expr.Program
	// routeRules has the routes that have a condition. A route sends some new records to another project or queue.
	routeRules []routeRule
	onChange   []ChangeNote
	onDelete   model.DeletePolicy
	onCreate   map[string]value.Value
	brakes     map[string]int
	fields     map[crdt.Field]*mapping.Rule
	// names has the sorted keys of fields.
	names []crdt.Field
	// dependsOn maps a field such as the resolution to the status whose rule also writes a constant to it.
	dependsOn map[crdt.Field]crdt.Field
	// ruleDigests has a short hash of each field's rule, in the order of names.
	ruleDigests string
	// collections has the rules for comments, worklogs and attachments, in file order.
	collections []mapping.CollectionRule
	// modelCollections has the same rules as collections, as the interface that the core uses.
	modelCollections []model.CollectionRule
	tests            []testCase
	// selection lists the local fields and collections that the connector must read.
	selection connectors.Selection
	writeOnly bool
	readOnly  bool
	// muted is true if the binding only sends because the system is public, and the file does not allow writing to a public
	// system.
	muted bool
	notes Notes
	// usesNumberOrURL is true if a rule reads the record's number or URL.
	usesNumberOrURL bool
	// readEntries lists the collections whose entries an expression reads.
	readEntries []connectors.Collection
	// commentMark is the word, such as "#share", that makes an internal note count as an ordinary comment, or "".
	commentMark string
	// readFields has the shared fields that expressions read.
	readFields map[crdt.Field]bool
	// matchesRestricted is true if match reads the pseudo-field $restricted.
	matchesRestricted bool
	warnings          []Finding
	// view removes the markup from local values before match sees them.
	view filterView
	// createMissing lists the local fields for which the connector creates a missing group, version or the like.
	createMissing []string
	// equalityTests has the comparisons of match that name values, such as it.group != "HR".
	equalityTests []expr.Test
	// exclusions has the negated tests of match that a renamed group or the like would defeat. It is nil before ForSystem.
	exclusions []exclusion
	// renames has the values that an administrator has renamed, by local field. It is nil before ForSystem.
	renames map[string]mapping.Renames
	// matchRenames has the renamed values that match calls by their former names, by local field or path. It is nil before
	// ForSystem.
	matchRenames map[string]mapping.Renames
}

var (
	_ model.Binding         = (*Binding)(nil)
	_ model.PartMapper      = (*Binding)(nil)
	_ model.Merger          = (*Binding)(nil)
	_ model.LossyBinding    = (*Binding)(nil)
	_ model.PersonBinding   = (*Binding)(nil)
	_ model.EnumBinding     = (*Binding)(nil)
	_ model.Truncater       = (*Binding)(nil)
	_ model.ImageBinding    = (*Binding)(nil)
	_ model.FileRule        = mapping.CollectionRule{}
	_ model.ImageRule       = mapping.CollectionRule{}
	_ model.PeopleRule      = mapping.CollectionRule{}
	_ model.LongTextBinding = (*Binding)(nil)
	_ model.LongTextRule    = mapping.CollectionRule{}
)

// OnInitialSync returns the initial sync policy for an agent at site: "ask" (the default), "newest", "local", "pact" or "hold". The
// setting "prefer SITE" gives "local" at that site, and "pact" at all other sites. If the record type is identified by a primary
// key, the default is "" instead of "ask".
func (b *Binding) OnInitialSync(site crdt.Site) string {
	if b.keys.OnInitialSync == "" && b.pact.PrimaryKey {
		return ""
	}
	switch b.keys.OnInitialSync {
	case "":
		return string(model.InitialSyncAsk)
	case initialSyncNewest:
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
// extra fields that the rule lists under "with". The caller must not modify the result.
func (b *Binding) Locals(f crdt.Field) []string {
	return ruleOf(b, f).Locals
}

// Sends reports whether local edits of f are sent.
func (b *Binding) Sends(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.Direction != mapping.Receive
}

// Receives reports whether f is written to the system.
func (b *Binding) Receives(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.Direction != mapping.Send && !b.muted
}

// isMapped reports whether b has a rule for f, which may be a collection.
func isMapped(b *Binding, f crdt.Field) bool {
	return b.fields[f] != nil || lists.ContainsBy(b.collections, mapping.CollectionRule.Field, f)
}

// RulePosition returns the position of the rule for f as file:line:column, or "" if f is not
// mapped.
func RulePosition(b *Binding, f crdt.Field) string {
	if !isMapped(b, f) {
		return ""
	}
	at := b.doc.At("/fields/" + string(f))
	return fmt.Sprintf("%s:%d:%d", b.doc.File, at.Line, at.Column)
}

// Match returns the text of the match expression, or "" if there is none.
func (b *Binding) Match() string { return b.matchSource }

// OnCreate returns local fields that every create sets besides the mapped ones.
func (b *Binding) OnCreate() map[string]value.Value { return maps.Clone(b.onCreate) }

// Brakes returns the hourly limits that the binding sets, by kind, such as "delete_out". In place of
// a limit, there may be model.BrakeOff or model.BrakeMostRows. The caller must not modify the map.
func (b *Binding) Brakes() map[string]int { return b.brakes }

// CollectionRules returns one rule for each mapped child collection. The caller must not modify
// them.
func (b *Binding) CollectionRules() []mapping.CollectionRule { return b.collections }

// Collections is like CollectionRules, and implements model.Binding.
func (b *Binding) Collections() []model.CollectionRule { return b.modelCollections }

func addCollection(b *Binding, r mapping.CollectionRule) {
	b.collections, b.modelCollections = append(b.collections, r), append(b.modelCollections, r)
}

// withRules returns a copy of b in which each field's rule has passed through the function field, and each collection's rule
// through the function collection.
func withRules(b *Binding, field func(*mapping.Rule) *mapping.Rule, collection func(mapping.CollectionRule) mapping.CollectionRule) *Binding {
	out := *b
	out.fields, out.collections, out.modelCollections = maps.Clone(b.fields), nil, nil
	for name, r := range b.fields {
		out.fields[name] = field(r)
	}
	for _, r := range b.collections {
		addCollection(&out, collection(r))
	}
	return &out
}

// OnAutomation returns the policy for changes by the system's automations, or "" for the default.
func (b *Binding) OnAutomation() model.AutomationPolicy { return b.keys.OnAutomation }

// KeepsOutOfScope reports whether records keep syncing after they stop satisfying the match.
func KeepsOutOfScope(b *Binding) bool { return b.keys.OnOutOfScope == outOfScopeKeep }

// SharesChildren reports whether a ticket is shared for as long as its parent is shared, like the stories of a shared epic.
func SharesChildren(b *Binding) bool { return b.keys.ShareChildren }

// CanShareChildren reports whether b sends the parent of a ticket, which the key share_children needs.
func CanShareChildren(b *Binding) bool {
	r := b.fields[model.Parent]
	return r != nil && r.Field.Type == pact.TypeRef && b.pact.Target(r.Field) == b.pact.Record && b.Sends(model.Parent)
}

// Debounce returns how long a local value of f must stay unchanged before it is sent, or 0.
func (b *Binding) Debounce(f crdt.Field) time.Duration {
	return ruleOf(b, f).Debounce
}

// SharesNumber reports whether the other members may see each record's number and URL.
func (b *Binding) SharesNumber() bool { return b.keys.ShareNumber }

// HidesRequester reports whether the name of a ticket's requester stays behind when the ticket's number is shared.
func HidesRequester(b *Binding) bool {
	return b.keys.ShareRequester != nil && !*b.keys.ShareRequester
}

// Manual reports whether a local record is shared only when an operator names it.
func (b *Binding) Manual() bool { return b.keys.Manual }

// Record returns the record type of the pact that the binding syncs.
func (b *Binding) Record() crdt.Type { return b.pact.Record }

// HasPrimaryKey reports whether the records of b are rows that are matched by a primary key.
func HasPrimaryKey(b *Binding) bool { return b.pact.PrimaryKey }

// LinkOnly reports whether the agent must never create a record in the system.
func (b *Binding) LinkOnly() bool { return b.linkOnly || b.readOnly }

// WriteOnly reports whether the binding is for a system that cannot be read.
func (b *Binding) WriteOnly() bool { return b.writeOnly }

// Checks has the checks, tests and previews that help the author of a binding.
type Checks struct {
	*Binding
	// Inputs is set to try a record that is already shared. For each derived field, whose local value a write expression
	// computes, it has the shared values that Try gives the expression. These include the value of the field itself.
	Inputs map[crdt.Field]model.Inputs
}

// Checks returns the checks of b.
func (b *Binding) Checks() Checks { return Checks{Binding: b} }
