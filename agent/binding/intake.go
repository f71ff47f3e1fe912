package binding

import (
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file decides whether and where a shared record gets a local copy. The key `accept` selects the records that the binding
// creates at all. The key `routes` sends some of them to other projects or queues, each of which is a system of its own. Systems
// that compete for a record, such as two projects of one Jira account, are called peers. intake.Place tells the core how much
// one system wants a record, and the peer with the highest interest gets it.

// sharedSite is the member of `it` under which accept and when see the site that shared a record.
const sharedSite = "$site"

// routeRule is a compiled route.
type routeRule struct {
	// when is the route's condition on the shared record.
	when *expr.Program
	// system names the system in which the route creates records.
	system string
	// set has the local values that the route gives a new record.
	set map[string]value.Value
	// path is the place of the key `set` in the file, for findings.
	path string
}

// intake implements model.Intake with the keys accept and routes.
type intake struct {
	b *Binding
	// fields lists the shared fields that Place needs.
	fields []crdt.Field
	// matched lists the shared fields that decide whether a copy would satisfy the binding's match.
	matched []crdt.Field
	view    filterView
}

// CreatesRecords reports whether b may create a local record. It recognizes `accept: "false"`, with which the templates forbid
// creates.
func CreatesRecords(b *Binding) bool {
	return !b.LinkOnly() && (b.accept == nil || strings.TrimSpace(b.accept.Source()) != "false") && slices.ContainsFunc(b.names, b.Receives)
}

// HasIntake reports whether b has accept or routes.
func HasIntake(b *Binding) bool { return b.accept != nil || len(b.routes) > 0 }

// NewIntake returns the rules by which b's system gets new records. hasPeers is true if other systems compete for the records.
// The system then has a higher interest in a record whose copy would satisfy its match.
func NewIntake(b *Binding, hasPeers bool) model.Intake {
	in := &intake{b: b, view: filterView{formats: map[string]markup.Format{}}}
	for i := range b.pact.Fields {
		f := &b.pact.Fields[i]
		name := string(f.Name)
		isRead := b.accept != nil && b.accept.Reads(name) || slices.ContainsFunc(b.routeRules, func(r routeRule) bool { return r.when.Reads(name) })
		isMatched := hasPeers && b.match != nil && b.Receives(f.Name) && slices.ContainsFunc(b.Locals(f.Name), b.match.Reads)
		if !isTestable(f) || !isRead && !isMatched {
			continue
		}
		if in.fields = append(in.fields, f.Name); isMatched {
			in.matched = append(in.matched, f.Name)
		}
		if f.Type == pact.TypeRichText {
			in.view.formats[name] = markup.Markdown
		}
	}
	return in
}

// Fields implements model.Intake.
func (in *intake) Fields() []crdt.Field { return in.fields }

// Place returns how much the system wants a shared record, and the local values that a route sets on the copy. shared has the
// record's values, and origin is the site that shared it. Place implements model.Intake.
func (in *intake) Place(shared map[crdt.Field]value.Value, origin crdt.Site) (model.Placement, *model.Problem) {
	b, input := in.b, map[string]value.Value{sharedSite: value.Text(string(origin))}
	for f, v := range shared {
		input[string(f)] = v
	}
	interest := model.Tolerated
	if b.accept != nil {
		if accepted, p := in.view.evaluate(b.accept, input); p != nil {
			return model.Placement{}, p
		} else if !accepted {
			return model.Placement{Interest: in.unrouted(model.Declined)}, nil
		}
		interest = model.Requested
	} else if in.wouldMatch(shared) {
		interest = model.Matching
	}
	for _, r := range b.routeRules {
		switch applies, p := in.view.evaluate(r.when, input); {
		case p != nil:
			return model.Placement{}, p
		case applies && r.system == b.System():
			return model.Placement{Interest: model.Requested, Set: r.set}, nil
		case applies:
			return model.Placement{Interest: model.Elsewhere}, nil
		}
	}
	return model.Placement{Interest: in.unrouted(interest)}, nil
}

// unrouted returns the interest in a record that no route gets. Such a record concerns only the binding's own system, whose
// interest is own. The system of a route leaves the record alone.
func (in *intake) unrouted(own model.Interest) model.Interest {
	if in.b.System() != in.b.ownSystem {
		return model.Elsewhere
	}
	return own
}

// wouldMatch reports whether the copy of a record would satisfy the match.
func (in *intake) wouldMatch(shared map[crdt.Field]value.Value) bool {
	if len(in.matched) == 0 {
		return false
	}
	local := in.b.Checks().CompleteExample(in.b.onCreate)
	for _, f := range in.matched {
		writes, _ := in.b.Put(f, shared[f], nil) // a value that does not convert is not written
		maps.Insert(local, writes.All())
	}
	matches, _ := in.b.InScope(local)
	return matches
}

// isTestable reports whether a condition on the shared record can read f.
func isTestable(f *pact.Field) bool {
	return !f.Type.IsCollection() && f.Type != pact.TypeCounter && len(f.Refs()) == 0
}

// intake loads the keys accept and routes. It must run after the fields are loaded.
func (l *loader) intake(in *file) {
	if present(in.Accept) {
		if l.b.accept = l.sharedCondition(in.Accept, "accept"); l.b.LinkOnly() {
			in.Accept.FailKey("binding.invalid", "remove accept, or let the binding create records", "accept has no effect, because the binding creates no records")
		}
	}
	for _, r := range l.b.routes {
		if !present(r.When) {
			continue
		}
		rule := routeRule{when: l.sharedCondition(r.When, "when"), system: r.system, set: l.values(r.Set), path: r.Set.Path}
		for _, e := range r.Set.Entries() {
			if writer := lists.Find(l.b.names, func(f crdt.Field) bool { return l.b.Receives(f) && slices.Contains(l.b.Locals(f), e.Key) }); writer != "" {
				e.Value.FailKey("binding.local_field", "remove it here, or give that rule direction: send", "local field %q is also written by %s", e.Key, writer)
			}
		}
		l.b.routeRules = append(l.b.routeRules, rule)
	}
}

// sharedKinds has, for some types of the pact, the kind that a condition is type-checked against when it is loaded. A field of
// any other type is checked only when the condition is evaluated.
var sharedKinds = map[pact.FieldType]connectors.FieldKind{
	pact.TypeText: connectors.FieldText, pact.TypeRichText: connectors.FieldText, pact.TypeEnum: connectors.FieldText, pact.TypeEmail: connectors.FieldText,
	pact.TypeBool: connectors.FieldBool, pact.TypeDateTime: connectors.FieldTime, pact.TypeTextSet: connectors.FieldSet,
}

// sharedCondition compiles a condition on the shared record, and checks the fields and values that it names. key is the
// condition's key, for messages. The result may be nil if there are findings.
func (l *loader) sharedCondition(n yamlfile.Node, key string) *expr.Program {
	const code = "binding.expression"
	p := l.compiler.Condition(n, key)
	if !p.CheckMembers(n, FieldNames(l.pact)...) {
		return nil
	}
	kinds, choices := map[string]connectors.FieldKind{}, map[string][]string{sharedSite: lists.Strings(l.pact.Members)}
	for _, name := range p.Names() {
		switch f, known := l.pact.Field(crdt.Field(name)); {
		case name == sharedSite:
		case !known:
			n.Fail(code, yamlfile.DidYouMean(name, append(FieldNames(l.pact), sharedSite)), "%s: %s has no field %q", key, DescribeRecord(l.pact), name)
		case !isTestable(f):
			n.Fail(code, "test another field", "%s cannot read %s, which is a %s", key, name, f.Type)
		default:
			kinds[name], choices[name] = sharedKinds[f.Type], f.Choices()
		}
	}
	for _, message := range p.CheckFields(kinds) {
		n.Fail(code, "compare with a value of the field's type", "%s: %s", key, message)
	}
	for _, test := range p.Tests() {
		for _, literal := range test.Literals {
			if known := choices[test.Field]; test.Comparison == expr.Equals && literal != "" && len(known) > 0 && !slices.Contains(known, literal) {
				report := n.Fail
				// An unknown site is only a warning, because a member that leaves the pact must not stop the system.
				if test.Field == sharedSite {
					report = n.Warn
				}
				report(code, yamlfile.DidYouMean(literal, known), "%s: in the pact, %s is never %q", key, test.Field, literal)
			}
		}
	}
	for _, name := range p.FailsIfEmpty() {
		if f, known := l.pact.Field(crdt.Field(name)); known && !f.Required {
			n.Warn(code, "test it first, as in it."+name+" != null && ...", "%s fails if %s is empty; such a record is held and not created", key, name)
		}
	}
	return p
}

// checkReceiving reports the keys receive_as and on_change if they need internal entries that the system cannot add.
func (b Checks) checkReceiving(caps connectors.Capabilities) (findings []Finding) {
	for _, r := range b.collections {
		if r.ReceiveAs == mapping.Internal && !caps.Collections[r.Local].Internal {
			findings = append(findings, b.doc.Finding("binding.invalid", yamlfile.Join("/fields", string(r.Name))+"/receive_as",
				"remove the key; in Jira, set internal_role in the scope", "the system cannot add internal %s", r.Local))
		}
	}
	if slices.ContainsFunc(b.onChange, func(n ChangeNote) bool { return !TakesNotes(caps, Notes{Public: b.notes.Public || n.Public}) }) {
		findings = append(findings, b.doc.Finding("binding.invalid", "/on_change",
			"if the system has comments, allow public ones with notes: {public: true}", "the system cannot add internal notes"))
	}
	return findings
}

// HiddenFilesNotice returns a remark for the setup if the files of received comments stay behind, and otherwise "".
func (b Checks) HiddenFilesNotice(caps connectors.Capabilities) string {
	comments := lists.FindBy(b.collections, mapping.CollectionRule.Collection, connectors.Comments)
	files := lists.FindBy(b.collections, mapping.CollectionRule.Collection, connectors.Attachments)
	c := caps.Collections[connectors.Attachments]
	if files.Name == "" || !files.Receives() || files.ReceivesInPublic() || !c.Add || c.Internal ||
		comments.Name == "" || !comments.Receives() || !comments.ForSystem(caps, "").Hides() {
		return ""
	}
	return "the files of the other side's comments do not arrive, because the comments become internal notes, and this system would show " +
		"their files to a ticket's requester"
}
