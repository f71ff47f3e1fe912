package binding

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file compiles a binding file. LoadFrom is the entry point, and the top-level keys are loaded here. The loader does not
// stop at the first mistake. It adds each mistake to the document as a finding with a position, and goes on.

// Sources provides the pacts, files and connectors that a binding may refer to.
type Sources struct {
	Pacts []*pact.Pact
	// Read returns a file that the binding names, by a path relative to the binding file. Its error
	// appears in a finding. If Read is nil, no file can be read.
	Read func(path string) ([]byte, error)
	// Connectors lists the valid connector names. Nil allows any name.
	Connectors []string
}

// loader compiles one file and adds its findings to doc.
type loader struct {
	read     func(path string) ([]byte, error)
	doc      *yamlfile.Document
	compiler expr.Compiler
	pact     *pact.Pact
	b        *Binding
}

// Load compiles the binding in src, which is the content of the named file. The binding selects its pact from pacts by name.
// Load returns either a binding or findings; use LoadFrom to get warnings too.
func Load(name string, src []byte, pacts ...*pact.Pact) (*Binding, []Finding) {
	b, findings := LoadFrom(name, src, Sources{Pacts: pacts})
	if b != nil {
		return b, nil
	}
	return nil, findings
}

// LoadFrom is like Load, but can read the files that the binding names, and also returns warnings.
// The binding is nil if any finding is an error.
func LoadFrom(name string, src []byte, from Sources) (*Binding, []Finding) {
	src = yamlfile.UTF8(src)
	h, findings := readHeader(name, src, from.Connectors)
	if h == nil {
		return nil, findings
	}
	doc, in := h.doc, h.keys
	c, err := expr.NewCompiler()
	if err != nil {
		doc.Fail("binding.expression", "", "", "%s", err)
		return nil, doc.Findings()
	}
	l := &loader{doc: doc, compiler: c, read: from.Read, b: &Binding{
		Header: *h, fields: map[crdt.Field]*mapping.Rule{},
		readFields: map[crdt.Field]bool{},
	}}
	l.compiler.Tables = value.Map(l.values(in.Tables))
	if l.choosePact(from.Pacts) {
		l.header(in)
		l.fields(in.Fields)
		l.intake(in)
		l.onChange(in.OnChange)
		l.notes(in.Notes)
		l.b.tests = l.tests(in.Tests)
		l.lint()
	}
	if findings = doc.Findings(); len(yamlfile.Errors(findings)) > 0 {
		return nil, findings
	}
	if more := l.b.setSource(src, from.Read); len(more) > 0 {
		return nil, more
	}
	l.b.selection, l.b.view, l.b.warnings = findSelection(l.b), newFilterView(l.b), slices.Clone(findings)
	l.b.ruleDigests, l.b.equalityTests = digestRules(l.b), findEqualityTests(l.b.match)
	l.b.dependsOn = findDependents(l.b)
	return l.b, findings
}

// present reports whether the file has the key of n.
func present(n yamlfile.Node) bool { return n.Shape() != yamlfile.Absent }

// wantOptional is like n.Want, but adds no finding for a missing key.
func wantOptional(n yamlfile.Node, shape yamlfile.Shape) bool { return present(n) && n.Want(shape) }

// oneOrMany returns the elements of a list, or else n itself if it is present.
func oneOrMany(n yamlfile.Node) []yamlfile.Node {
	if n.Shape() == yamlfile.List || !present(n) {
		return n.Items()
	}
	return []yamlfile.Node{n}
}

// readScope returns the settings of a scope as texts. The elements of a list are joined by commas. A setting within a nested
// mapping gets a key such as "outer/inner". The connector converts the texts to its own types when the object is opened.
func readScope(n yamlfile.Node) map[string]string {
	if !wantOptional(n, yamlfile.Mapping) {
		return nil
	}
	scope := map[string]string{}
	for _, e := range n.Entries() {
		if e.Value.Shape() == yamlfile.Mapping {
			for key, text := range readScope(e.Value) {
				scope[e.Key+"/"+key] = text
			}
			continue
		}
		var texts []string
		for _, item := range oneOrMany(e.Value) {
			// A number must be quoted, so that an id such as 007 keeps its digits.
			var text string
			if v, _ := item.Scalar(); v == true || v == false {
				text = fmt.Sprint(v)
			} else {
				item.Decode(&text)
			}
			if e.Value.Shape() == yamlfile.List && strings.Contains(text, ",") {
				item.Fail("binding.invalid", "", "an element of a scope list cannot contain a comma")
			}
			texts = append(texts, text)
		}
		scope[e.Key] = strings.Join(texts, ",")
	}
	return scope
}

// choosePact selects the pact and the record type that the binding names. If that fails, it adds a finding and returns false.
func (l *loader) choosePact(pacts []*pact.Pact) bool {
	name := l.b.pactName
	var known []string
	for _, p := range pacts {
		known = append(known, string(p.Name))
		if p.Name != name {
			continue
		}
		if l.b.minVersion > p.Version {
			l.doc.Fail("binding.pact", "/pact", fmt.Sprintf("wait for that version, or write @%d", p.Version),
				"the binding is for version %d of the pact, but the pact is at version %d", l.b.minVersion, p.Version)
			return false
		}
		view, ok := p.View(l.b.RecordIn(p))
		if !ok {
			l.doc.Fail("binding.pact", "/record", yamlfile.DidYouMean(l.b.keys.Record, TypeNames(p)), "pact %s has no record type %q", name, l.b.keys.Record)
			return false
		}
		l.pact, l.b.pact = view, view
		return true
	}
	l.doc.Fail("binding.pact", "/pact", yamlfile.DidYouMean(string(name), known), "unknown pact %q", name)
	return false
}

// TypeNames returns the names of the record types of p, beginning with the default.
func TypeNames(p *pact.Pact) (names []string) {
	for _, t := range p.RecordTypes() {
		names = append(names, string(t.Name))
	}
	return names
}

// header loads the top-level keys other than fields, notes and tests.
func (l *loader) header(in *file) {
	if present(in.Match) {
		l.b.match = l.compiler.Condition(in.Match, "match")
		l.b.matchesRestricted = strings.Contains(l.b.matchSource, localRestricted)
	}
	for _, record := range lists.SortedKeys(in.References) {
		if _, ok := l.pact.RecordType(crdt.Type(record)); !ok {
			l.doc.Fail("binding.pact", yamlfile.Join("/references", record), yamlfile.DidYouMean(record, TypeNames(l.pact)),
				"pact %s has no record type %q", l.pact.Name, record)
		}
	}
	l.b.writeOnly, l.b.readOnly = in.WriteOnly, in.ReadOnly
	if in.WriteOnly && in.ReadOnly {
		l.doc.Fail("binding.direction", "/read_only", "remove one of them", "read_only cannot be combined with write_only")
	}
	l.defaultDirection(in)
	l.onOutOfScope(in)
	l.onDelete(in.OnDelete)
	if d := l.b.onDelete; in.ReadOnly && !d.Ignore && !d.NeedsOperator() {
		l.doc.Fail("binding.invalid", "/on_delete", "use hold or ignore", "on_delete changes the record, but the binding is read_only")
	}
	l.b.onCreate = l.values(in.OnCreate)
	l.onExisting(in)
	l.brakes(in.Brakes)
	if in.OnAutomation != "" && !slices.Contains(automationValues, in.OnAutomation) {
		l.doc.Fail("binding.invalid", "/on_automation", "use share, local or revert", "invalid value %q for on_automation", in.OnAutomation)
	}
	site, prefers := strings.CutPrefix(in.OnInitialSync, preferPrefix)
	switch {
	case in.OnInitialSync == "", in.OnInitialSync == initialSyncNewest, in.OnInitialSync == initialSyncHold:
	case !prefers:
		l.doc.Fail("binding.invalid", "/on_initial_sync", "use newest, prefer SITE, or hold", "invalid value %q for on_initial_sync", in.OnInitialSync)
	case !l.pact.IsMember(crdt.Site(site)):
		n := l.doc.Node("/on_initial_sync")
		n.FailAt(n.InnerPosition(1, len(preferPrefix)), "binding.invalid", yamlfile.DidYouMean(site, lists.Strings(l.pact.Members)), "%q is not a member of the pact", site)
	}
}

// defaultDirection loads the top-level key direction.
func (l *loader) defaultDirection(in *file) {
	switch {
	case in.Direction == "":
	case !slices.Contains(directions, string(in.Direction)):
		l.doc.Fail("binding.direction", "/direction", yamlfile.DidYouMean(string(in.Direction), directions), "invalid direction %q", in.Direction)
	case in.ReadOnly && in.Direction != mapping.Send, in.WriteOnly && in.Direction != mapping.Receive:
		l.doc.Fail("binding.direction", "/direction", "remove direction", "read_only and write_only set the direction already")
	}
}

// values loads a mapping from local fields to values. The result is empty if n is absent.
func (l *loader) values(n yamlfile.Node) map[string]value.Value {
	out := map[string]value.Value{}
	wantOptional(n, yamlfile.Mapping)
	for _, e := range n.Entries() {
		out[e.Key] = l.value(e.Value)
	}
	return out
}

// value converts a node of any shape to a value.
func (l *loader) value(n yamlfile.Node) value.Value {
	switch n.Shape() {
	case yamlfile.Null, yamlfile.Absent:
		return value.Null()
	case yamlfile.Mapping:
		return value.Map(l.values(n))
	case yamlfile.List:
		return value.List(lists.Map(n.Items(), l.value)...)
	}
	scalar, ok := n.Scalar()
	switch s := scalar.(type) {
	case string:
		return value.Text(s)
	case int64:
		if ok {
			return value.Int(s)
		}
	case bool:
		return value.Bool(s)
	case float64:
		if v, fits := value.Float(s); fits && ok {
			return v
		}
	}
	n.Fail("yaml.value", "", "the number is out of range")
	return value.Null()
}

// FieldNames returns the names of the fields of p, for suggestions.
func FieldNames(p *pact.Pact) []string {
	return lists.Map(p.Fields, func(f pact.Field) string { return string(f.Name) })
}

// onOutOfScope validates the key on_out_of_scope.
func (l *loader) onOutOfScope(in *file) {
	switch in.OnOutOfScope {
	case "":
	case outOfScopeDetach, outOfScopeKeep:
		if !present(in.Match) {
			l.doc.Warn("binding.invalid", "/on_out_of_scope", "remove the key, or add match", "on_out_of_scope has no effect without match")
		}
	default:
		l.doc.Fail("binding.invalid", "/on_out_of_scope", "use detach to stop syncing the record, or keep to continue", "invalid value %q for on_out_of_scope", in.OnOutOfScope)
	}
}

// checkChildren validates the key share_children, once the fields are loaded.
func checkChildren(l *loader) {
	if SharesChildren(l.b) && !CanShareChildren(l.b) {
		l.doc.Fail("binding.invalid", "/share_children", "add the parent to the fields of the sync, or remove the key",
			"children can follow their parent only if this system sends the field parent")
	}
}

// onDelete loads the on_delete key.
func (l *loader) onDelete(n yamlfile.Node) {
	const hint = "use hold, ignore, delete, or {set: {FIELD: VALUE}, comment: TEXT}"
	switch n.Shape() {
	case yamlfile.Absent:
		return
	case yamlfile.Mapping:
		var in onDeleteFile
		if !n.Decode(&in) {
			return
		}
		l.b.onDelete.Comment = in.Comment
		if present(in.Set) {
			l.b.onDelete.Set = l.values(in.Set)
		}
		if in.Comment == "" && len(l.b.onDelete.Set) == 0 {
			n.Fail("binding.invalid", hint, "on_delete needs set or comment")
		}
		return
	}
	switch word, ok := n.Text(); word {
	case deleteHold:
	case deleteIgnore:
		l.b.onDelete.Ignore = true
	case deleteDelete:
		l.b.onDelete.Delete = true
	default:
		if !ok {
			word = n.Shape().String()
		}
		n.Fail("binding.invalid", hint, "on_delete cannot be %s", word)
	}
}

// brakes loads the hourly limits.
func (l *loader) brakes(n yamlfile.Node) {
	if !wantOptional(n, yamlfile.Mapping) {
		return
	}
	l.b.brakes = map[string]int{}
	for _, e := range n.Entries() {
		scalar, _ := e.Value.Scalar()
		switch limit, _ := scalar.(int64); {
		case !slices.Contains(brakeKinds, e.Key):
			e.Value.FailKey("binding.invalid", yamlfile.DidYouMean(e.Key, brakeKinds), "unknown brake %q", e.Key)
		case scalar == noLimit:
			l.b.brakes[e.Key] = model.BrakeOff
		case scalar == mostRows && e.Key == editBrake:
			l.b.brakes[e.Key] = model.BrakeMostRows
		case limit > 0 && limit <= maxBrakeLimit:
			l.b.brakes[e.Key] = int(limit)
		default:
			e.Value.Fail("binding.invalid", "use a positive number of changes per hour, or none", "invalid brake limit")
		}
	}
}

const linkFieldPath, linkFromPath = "/notes/link_field", "/notes/link_from"

// notes loads the notes key. It must run after the fields are loaded.
func (l *loader) notes(n Notes) {
	n.Links = n.Links || n.LinkField != ""
	n.Commands = n.Commands || n.LinkFrom != ""
	l.b.notes = n
	if n.LinkFrom != "" && n.LinkFrom == n.LinkField {
		l.doc.Fail("binding.local_field", linkFromPath, "use a field that only staff fill in", "local field %q also shows the links", n.LinkFrom)
	}
	for _, name := range l.b.names {
		if l.b.Receives(name) && slices.Contains(l.b.fields[name].Locals, n.LinkFrom) {
			l.doc.Fail("binding.local_field", linkFromPath, "use a field that only staff fill in", "local field %q is also written by %s", n.LinkFrom, name)
		}
		if slices.Contains(l.b.fields[name].Locals, n.LinkField) {
			l.doc.Fail("binding.local_field", linkFieldPath, "use a field that only shows the links",
				"local field %q is also bound to %s", n.LinkField, name)
		}
	}
}
