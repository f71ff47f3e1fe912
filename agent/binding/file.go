package binding

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

const (
	initialSyncNewest = "newest"
	initialSyncHold   = "hold"
	preferPrefix      = "prefer "
)

type file struct {
	Metadata struct {
		Name string `yaml:"name,required" doc:"name of the binding, by which tests, traces and plans call it"`
	} `yaml:"metadata,required" doc:"who the file is"`
	Pact          string        `yaml:"pact,required" as:"pact" doc:"pact that it is for, with the version that its fields were checked against"`
	System        systemFile    `yaml:"system,required" doc:"system that it is for"`
	Match         yamlfile.Node `yaml:"match" as:"expression" doc:"which records are shared; it.NAME is a local field. Without it all are"`
	OnOutOfScope  string        `yaml:"on_out_of_scope" as:"on_out_of_scope" doc:"what becomes of a record that leaves the match: detach ends the sharing and deletes nothing (the default), keep goes on"`
	OnDelete      yamlfile.Node `yaml:"on_delete" as:"on_delete" doc:"what becomes of a record that was deleted elsewhere, where the pact lets that travel: hold asks a person (the default), ignore, delete, or a mapping of what to comment and what to set"`
	OnCreate      yamlfile.Node `yaml:"on_create" as:"locals" doc:"local fields that every new record gets besides the mapped ones"`
	OnInitialSync string        `yaml:"on_initial_sync" as:"on_initial_sync" doc:"who wins where two sides that were never compared differ: newest (the default), prefer SITE, or hold"`
	ShareNumber   bool          `yaml:"share_number" doc:"let the other members see each record's number and URL in this system; entente record link --file needs them"`
	ShareHolds    bool          `yaml:"share_holds" doc:"let the other members see which of their changes this system cannot apply, but not why, so that the editor gets a note; default false"`
	Brakes        yamlfile.Node `yaml:"brakes" as:"brakes" doc:"how much may pass in an hour before a person is asked"`
	Fields        yamlfile.Node `yaml:"fields,required" as:"fields" doc:"field of the pact: its local field, or a mapping that says more"`
	Tests         yamlfile.Node `yaml:"tests" as:"tests" doc:"cases that entente binding test runs"`

	Manual bool  `yaml:"manual" doc:"share a local record only when entente record sync names it; from then on it stays in sync; default false"`
	Notes  Notes `yaml:"notes" doc:"what the users of a ticket see of the sync: partner links, and notes about lost or held edits"`

	ShareRestricted bool `yaml:"share_restricted" doc:"also sync records that the system restricts, such as private issues and issues with a security level; default false. In match, it['$restricted'] is true for them"`
	WriteOnly       bool `yaml:"write_only" doc:"the system cannot be read, as with Slack or a webhook; every field then has direction: receive, even if the pact names no writer"`
}

type systemFile struct {
	Name       string        `yaml:"name" doc:"name of this synced system in commands, status and metrics; unique within the agent and never changed; default: the connection's name"`
	Connection string        `yaml:"connection" doc:"name of the connection in the agent's file; default: name, or else the connector's name"`
	Connector  string        `yaml:"connector" as:"connector" doc:"connector that the binding was written for"`
	Object     string        `yaml:"object" doc:"record type, such as issue; default: the connector's first"`
	Scope      yamlfile.Node `yaml:"scope" as:"scope" doc:"part of the system to sync, such as a project; the keys depend on the connector"`
}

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
	compiler Compiler
	pact     *pact.Pact
	b        *Binding
}

// Load compiles the binding in src, which is the content of the named file. The binding selects one
// of pacts by name. Load returns either a binding or findings; use LoadFrom to get warnings too.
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
	var in file
	doc, findings := yamlfile.Load(name, src, Kind, &in)
	if len(findings) > 0 {
		return nil, findings
	}
	c, err := NewCompiler()
	if err != nil {
		doc.Fail("binding.expression", "", "", "%s", err)
		return nil, doc.Findings()
	}
	l := &loader{doc: doc, compiler: c, read: from.Read, b: &Binding{
		doc: doc, name: in.Metadata.Name, system: in.System, onInitialSync: in.OnInitialSync, fields: map[crdt.Field]*Rule{},
	}}
	if c := in.System.Connector; c != "" && from.Connectors != nil && !slices.Contains(from.Connectors, c) {
		doc.Fail("binding.connector", "/system/connector", yamlfile.DidYouMean(c, from.Connectors), "there is no connector %q", c)
	}
	if l.b.system.Name = cmp.Or(in.System.Name, in.System.Connection, in.System.Connector); l.b.system.Name == "" {
		doc.Fail("binding.system", "/system", "state name: as the agent's file calls it", "names neither a system nor a connector")
	}
	l.b.scope = readScope(in.System.Scope)
	if l.choosePact(in.Pact, from.Pacts) {
		l.header(&in)
		l.fields(in.Fields)
		l.notes(in.Notes)
		l.b.tests = l.tests(in.Tests)
		l.lint()
	}
	if findings = doc.Findings(); len(yamlfile.Errors(findings)) > 0 {
		return nil, findings
	}
	bundled, more := Bundle(name, src, from.Read)
	if len(more) > 0 {
		return nil, more
	}
	l.b.selection = l.b.findSelection()
	sum := sha256.Sum256(bundled)
	l.b.source, l.b.revision = bundled, max(binary.BigEndian.Uint32(sum[:]), 1)
	return l.b, findings
}

// readScope returns a scope as text, with the elements of a list separated by
// commas. The connector's own types are applied when the object is opened.
func readScope(n yamlfile.Node) map[string]string {
	if n.Shape() == yamlfile.Absent || !n.Want(yamlfile.Mapping) {
		return nil
	}
	scope := map[string]string{}
	for _, e := range n.Entries() {
		items := []yamlfile.Node{e.Value}
		if e.Value.Shape() == yamlfile.List {
			items = e.Value.Items()
		}
		var texts []string
		for _, item := range items {
			// A number must be quoted, so that an id such as 007 keeps its digits.
			var text string
			if v, _ := item.Scalar(); v == true || v == false {
				text = fmt.Sprint(v)
			} else {
				item.Decode(&text)
			}
			if e.Value.Shape() == yamlfile.List && strings.Contains(text, ",") {
				item.Fail("binding.system", "", "an element of a scope list cannot contain a comma")
			}
			texts = append(texts, text)
		}
		scope[e.Key] = strings.Join(texts, ",")
	}
	return scope
}

// choosePact selects the pact that text names, as "name" or "name@version".
func (l *loader) choosePact(text string, pacts []*pact.Pact) bool {
	name, version, isSet := strings.Cut(text, "@")
	var known []string
	for _, p := range pacts {
		known = append(known, string(p.Name))
		if string(p.Name) != name {
			continue
		}
		if isSet && version != strconv.FormatUint(uint64(p.Version), 10) {
			l.doc.Fail("binding.pact", "/pact", "check the fields against the new version, then state @"+
				strconv.FormatUint(uint64(p.Version), 10), "the binding is for version %s of the pact, in force is %d", version, p.Version)
			if n, ok := l.doc.Get("/pact"); ok {
				n.FixByReplacing(name + "@" + strconv.FormatUint(uint64(p.Version), 10))
			}
			return false
		}
		l.pact, l.b.pact = p, p
		return true
	}
	l.doc.Fail("binding.pact", "/pact", yamlfile.DidYouMean(name, known), "no pact %q is known here", name)
	return false
}

func (l *loader) header(in *file) {
	if in.Match.Shape() != yamlfile.Absent {
		l.b.match = l.compiler.compile(in.Match, "match", mapType(), cel.BoolType)
		source, _ := in.Match.Text()
		l.b.matchesRestricted = strings.Contains(source, localRestricted)
	}
	l.b.shareNumber, l.b.shareHolds = in.ShareNumber, in.ShareHolds
	l.b.manual = in.Manual
	l.b.shareRestricted = in.ShareRestricted
	l.b.writeOnly = in.WriteOnly
	l.onOutOfScope(in)
	l.onDelete(in.OnDelete)
	l.b.onCreate = l.values(in.OnCreate)
	l.brakes(in.Brakes)
	site, prefers := strings.CutPrefix(in.OnInitialSync, preferPrefix)
	switch {
	case in.OnInitialSync == "", in.OnInitialSync == initialSyncNewest, in.OnInitialSync == initialSyncHold:
	case !prefers:
		l.doc.Fail("binding.on_initial_sync", "/on_initial_sync", "newest, prefer <site>, or hold", "on_initial_sync is %q", in.OnInitialSync)
	case !l.pact.IsMember(crdt.Site(site)):
		var members []string
		for _, m := range l.pact.Members {
			members = append(members, string(m))
		}
		n, _ := l.doc.Get("/on_initial_sync")
		n.FailAt(n.InnerPosition(1, len(preferPrefix)), "binding.on_initial_sync", yamlfile.DidYouMean(site, members), "%q is no member of the pact", site)
	}
}

// values loads a mapping from local fields to values. The result is empty if n is absent.
func (l *loader) values(n yamlfile.Node) map[string]value.Value {
	out := map[string]value.Value{}
	if n.Shape() != yamlfile.Absent {
		n.Want(yamlfile.Mapping)
	}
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
		var list []value.Value
		for _, item := range n.Items() {
			list = append(list, l.value(item))
		}
		return value.List(list...)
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
	n.Fail("yaml.range", "", "the number is out of range")
	return value.Null()
}

// fieldNames returns the names of the pact's fields, for suggestions.
func (l *loader) fieldNames() []string {
	names := make([]string, len(l.pact.Fields))
	for i, f := range l.pact.Fields {
		names[i] = string(f.Name)
	}
	return slices.Clip(names)
}
