package binding

import (
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

type fieldFile struct {
	Field     string        `yaml:"field" as:"local" doc:"the local field; $number and $url are what people call the record here, and its page"`
	Fields    []string      `yaml:"fields" as:"local" doc:"several local fields that are one in the pact; map, or read and write, say how"`
	Direction Direction     `yaml:"direction" as:"direction" doc:"both (the default), send (only from here), receive (only to here). One way only where the pact names the writer"`
	Format    string        `yaml:"format" as:"format" doc:"overrides the markup that the connector reports for a richtext or for comments; rarely needed"`
	TimeZone  string        `yaml:"time_zone" as:"zone" doc:"IANA time zone of the time in a comment's byline, or of a date that the system stores as a time; default UTC"`
	MatchBy   string        `yaml:"match_by" as:"match_by" doc:"how a person is found in the system; every person needs it"`
	People    yamlfile.Node `yaml:"people" as:"people" doc:"who is who where addresses differ: a table, or the path of a file of kind People"`
	Map       yamlfile.Node `yaml:"map" as:"map" doc:"value of the pact: local value. Of a list the first is written and all are read; {write: VALUE} is written and never read; with several local fields a value is a list with one element for each"`
	With      yamlfile.Node `yaml:"with" as:"with" doc:"value of the pact: local fields to set when it is written"`
	Read      yamlfile.Node `yaml:"read" as:"expression" doc:"makes the pact's value from it.value; of several local fields from it.NAME"`
	Write     yamlfile.Node `yaml:"write" as:"expression" doc:"makes the local value from it, the pact's; for several local fields a list"`
	Default   yamlfile.Node `yaml:"default" as:"scalar" doc:"value of the pact that an empty local field means"`
	Unmapped  string        `yaml:"unmapped" as:"unmapped" doc:"what becomes of a value without a row: hold asks a person (the default), keep leaves the field as it is on both sides, clear empties it on the other side. For a person, the default and keep also empty it, so that the previous person does not stay"`
	// For collections.
	Send   yamlfile.Node `yaml:"send" as:"expression" doc:"which entries of a log travel: it.internal, it.kind, it.author, and it.body or, of files, it.name, it.media, it.bytes. Without it all that are not internal"`
	Byline yamlfile.Node `yaml:"byline" as:"expression" doc:"first line of an entry from another site, made from it.author.name, it.site and it.time (a text such as 2026-03-01 14:05 UTC)"`
	Max    yamlfile.Node `yaml:"max" as:"size" doc:"largest attachment that travels; 100 MiB without it"`
	// For sets.
	Except yamlfile.Node `yaml:"except" as:"elements" doc:"elements of a set that stay at home"`
	// For single values.
	Via      string        `yaml:"via" as:"via" doc:"transition: a status is not set, but reached step by step along the workflow. Statuses on the way never travel"`
	Workflow yamlfile.Node `yaml:"workflow" as:"statuses" doc:"local status: those that may follow it, for via. What the system itself tells of a status comes first"`
	Debounce yamlfile.Node `yaml:"debounce" as:"debounce" doc:"how long a value must stand unchanged before it travels, 1s to 1h; a new record waits for it too"`
	// Scripts are not supported. The key is decoded so that its finding can explain that.
	Transform yamlfile.Node `yaml:"transform" as:"-"`
}

// The values of the unmapped key.
const (
	unmappedHold  = "hold"
	unmappedKeep  = "keep"
	unmappedClear = "clear"
)

var unmappedValues = []string{unmappedHold, unmappedKeep, unmappedClear}

func (l *loader) fields(n yamlfile.Node) {
	if !n.Want(yamlfile.Mapping) {
		return
	}
	if len(n.Entries()) == 0 {
		n.Fail("binding.empty", "map one: "+strings.Join(l.fieldNames()[:1], "")+": LOCAL_FIELD", "the binding maps no field")
	}
	for _, e := range n.Entries() {
		f, ok := l.pact.Field(crdt.Field(e.Key))
		if !ok {
			e.Value.FailKey("binding.unknown_field", yamlfile.DidYouMean(e.Key, l.fieldNames()),
				"pact %s has no field %q", l.pact.Name, e.Key)
			continue
		}
		var in fieldFile
		if text, short := e.Value.Text(); short {
			in.Field = text
		} else if !e.Value.Decode(&in) {
			continue
		}
		if l.checkCommon(e.Value, f, &in) {
			l.field(e.Value, f, &in)
		}
	}
}

// checkCommon validates the keys that fields of all types have.
func (l *loader) checkCommon(n yamlfile.Node, f *pact.Field, in *fieldFile) bool {
	if in.Transform.Shape() != yamlfile.Absent {
		in.Transform.FailKey("binding.unsupported", "use map, or read and write; scripts are left out, since nothing here could bound their memory",
			"transform is not available: no agent would do it")
		in.Transform.FixByRemoving()
	}
	if (in.Field == "") == (len(in.Fields) == 0) {
		n.Fail("binding.local_field", "state field: LOCAL_FIELD", "names no local field, or both field and fields")
		return false
	}
	l.direction(n, f, in)
	if in.Unmapped != "" && !slices.Contains(unmappedValues, in.Unmapped) {
		l.doc.FailKeyword("binding.unmapped", n.Path+"/unmapped", in.Unmapped, unmappedValues, "unmapped is %q", in.Unmapped)
	}
	if in.Unmapped == unmappedClear && f.Required {
		l.doc.Fail("binding.unmapped", n.Path+"/unmapped", "hold or keep", "the pact requires a value: it cannot be cleared")
		if word, ok := n.Get("unmapped"); ok {
			word.FixByReplacing(unmappedHold)
		}
	}
	return true
}

// direction validates in.Direction and sets its default. A field may be one-way only if the pact
// names its writers.
func (l *loader) direction(n yamlfile.Node, f *pact.Field, in *fieldFile) {
	path := n.Path + "/direction"
	if l.b.writeOnly { // users cannot edit such a system, so it cannot diverge
		if in.Direction != "" && in.Direction != Receive {
			l.doc.Fail("binding.direction", path, "remove direction", "direction is %q, but the binding is write_only", in.Direction)
		}
		in.Direction = Receive
		return
	}
	switch in.Direction {
	case Both, Send, Receive:
	case "":
		if len(f.Writers) > 0 && len(f.Writers) < len(l.pact.Members) {
			n.Fail("binding.one_writer", "state direction: send where the writer is you, otherwise direction: receive",
				"the pact lets only %v write this field", f.Writers)
			suggestKey(n, "direction", string(Receive))
		}
		in.Direction = Both
		return
	default:
		l.doc.FailKeyword("binding.direction", path, string(in.Direction), directions, "direction is %q", in.Direction)
		return
	}
	if in.Direction != Both && len(f.Writers) == 0 {
		l.doc.Fail("binding.one_writer", path, "name a writer in the pact, or let it travel both ways",
			"the field is one-way here, but the pact lets every member write it")
		if word, ok := n.Get("direction"); ok {
			word.FixByReplacing(string(Both))
		}
	}
}

// suggestKey attaches a fix to the latest finding, which adds `key: word` to the rule at n.
func suggestKey(n yamlfile.Node, key, word string) {
	if _, short := n.Text(); short {
		local := n.Raw()
		if strings.ContainsAny(local, ",[]{}") {
			local = yamlfile.Quote(local)
		}
		n.FixByReplacing("{field: " + local + ", " + key + ": " + word + "}")
		return
	}
	n.FixByAdding(key, word)
}

func (l *loader) field(n yamlfile.Node, f *pact.Field, in *fieldFile) {
	if f.Type.IsCollection() {
		l.collection(n, f, in)
		return
	}
	for _, only := range []yamlfile.Node{in.Send, in.Byline, in.Max} {
		if only.Shape() != yamlfile.Absent {
			only.Fail("binding.comments", "remove the key", "only a log has it")
			only.FixByRemoving()
		}
	}
	check, err := pact.NewChecker(withTextRefs(f))
	if err != nil {
		n.Fail("binding.pact", "", "%s", err)
		return
	}
	r := &Rule{
		Field: f, Checker: check, Path: n.Path, Direction: in.Direction, Locals: in.Fields, Zone: l.timeZone(n, f, in),
		KeepUnmapped:  in.Unmapped == unmappedKeep || in.Unmapped == "" && f.Type == pact.TypePerson,
		ClearUnmapped: in.Unmapped == unmappedClear,
	}
	if in.Field != "" {
		r.Locals = []string{in.Field}
	}
	for i, name := range r.Locals {
		if name == "" || slices.Contains(r.Locals[:i], name) {
			n.Fail("binding.local_field", "", "names local field %q twice or not at all", name)
			return
		}
	}
	if (f.Type == pact.TypePerson) != (in.MatchBy == "email") {
		n.Fail("binding.match_by", "state match_by: email for a person, and for nothing else", "a person is matched by email")
		if f.Type == pact.TypePerson {
			suggestKey(n, "match_by", "email")
		}
		return
	}
	if !l.people(r, in) || !l.defaultValue(n, r, in) || !l.format(n, r, in) {
		return
	}
	if !l.checkType(n, r, in) {
		return
	}
	mapped, computed := in.Map.Shape() != yamlfile.Absent, hasExpressions(in)
	switch {
	case mapped && computed:
		in.Map.Fail("binding.map", "keep one of them", "map and read/write are both given")
		return
	case mapped:
		l.table(r, in)
	case computed:
		l.expressions(n, r, in)
	case len(r.Locals) > 1:
		n.Fail("binding.local_field", "give a map, or read and write", "several local fields need a rule")
	case f.Type == pact.TypeEnum:
		r.Table = identityTable(f, n.Path)
	}
	if in.With.Shape() != yamlfile.Absent {
		r.With = l.with(f, in.With)
	}
	l.via(n, r, in)
	l.debounce(r, in)
	l.checkNumberOrURL(n, r)
	l.b.addField(f.Name, r)
}

// checkType validates the keys that depend on the field's type.
func (l *loader) checkType(n yamlfile.Node, r *Rule, in *fieldFile) bool {
	if r.Field.Type.IsRef() && !l.checkRef(n, in) {
		return false
	}
	if r.Field.Type.IsSet() {
		return l.set(n, r, in)
	}
	if in.Except.Shape() != yamlfile.Absent {
		in.Except.FailKey("binding.except", "remove the key", "only a set leaves elements out")
		in.Except.FixByRemoving()
	}
	if whole := r.Field.Type == pact.TypeCounter || r.Field.Type == pact.TypeJSON; whole && (in.Map.Shape() != yamlfile.Absent || hasExpressions(in) ||
		in.Default.Shape() != yamlfile.Absent || len(r.Locals) > 1) {
		n.Fail("binding.rule_not_allowed", "keep field and direction", "a %s is one local field, as it is", r.Field.Type)
		return false
	}
	return true
}

// people loads the people table of a person field, either inline or from another file.
func (l *loader) people(r *Rule, in *fieldFile) bool {
	path, isText := in.People.Text()
	switch {
	case in.People.Shape() == yamlfile.Absent:
		return true
	case r.Field.Type != pact.TypePerson || in.Map.Shape() != yamlfile.Absent || in.Read.Shape() != yamlfile.Absent:
		in.People.FailKey("binding.people", "remove the key", "only a person without map, read and write has a table of people")
		in.People.FixByRemoving()
	case isText:
		r.People = namedPeople(in.People, path, l.read)
	default:
		r.People = readPeople(in.People)
	}
	return r.People != nil
}

// defaultValue loads the default key, which is the pact value of an empty local field.
func (l *loader) defaultValue(n yamlfile.Node, r *Rule, in *fieldFile) bool {
	if in.Default.Shape() == yamlfile.Absent {
		return true
	}
	path := n.Path + "/default"
	v, p := Coerce(r.Field.Type, l.value(in.Default))
	switch {
	case r.Direction == Receive:
		l.doc.Fail("binding.default", path, "remove the key", "the field is not sent: nothing reads what is empty")
		in.Default.FixByRemoving()
	case p != nil || v.IsNull() || r.Checker.Check(v) != nil:
		l.doc.Fail("binding.default", path, valueHint(r.Field, in.Default), "the pact's field %s does not allow this value", r.Field.Name)
	default:
		r.Default = v
		return true
	}
	return false
}

// valueHint suggests a valid value of f to replace the one at n.
func valueHint(f *pact.Field, n yamlfile.Node) string {
	if text, ok := n.Text(); ok && f.Type == pact.TypeEnum {
		return yamlfile.DidYouMean(text, f.Values)
	}
	if all := samples(f); len(all) > 0 {
		return "write a " + string(f.Type) + ", such as " + Labels(all[:1])
	}
	return "write a " + string(f.Type)
}

// identityTable returns the table of an enum whose local values equal the pact's.
func identityTable(f *pact.Field, path string) *Table {
	var rows []Row
	for _, v := range f.Values {
		rows = append(rows, Row{Value: value.Text(v), Tuples: [][]value.Value{{value.Text(v)}}, Path: path})
	}
	return NewTable(rows)
}

func (l *loader) expressions(n yamlfile.Node, r *Rule, in *fieldFile) {
	if in.Read.Shape() == yamlfile.Absent {
		n.Fail("binding.expression", "add read: the agent compares what is shown before it writes", "write has no read")
		return
	}
	r.Read = l.compiler.compile(in.Read, "read", mapType(), readTypes(r.Field.Type)...)
	switch {
	case in.Write.Shape() != yamlfile.Absent:
		r.Write = l.compiler.compile(in.Write, "write", pactType(r.Field.Type))
	case r.Direction != Send:
		n.Fail("binding.expression", "add write, or state direction: send", "read has no write")
	}
}

// table loads the map key. A row is `value: cell`, `value: [cells]` or `value: {write: cell}`. With
// several local fields, a cell is a list with one element per field.
func (l *loader) table(r *Rule, in *fieldFile) {
	if !in.Map.Want(yamlfile.Mapping) {
		return
	}
	var rows []Row
	for _, e := range in.Map.Entries() {
		v, ok := l.rowKey(r.Field, e)
		if !ok {
			continue
		}
		row := Row{Value: v, Path: e.Value.Path}
		cells := []yamlfile.Node{e.Value}
		if write, special := e.Value.Get("write"); special {
			row.WriteOnly = true
			cells[0] = write
			for _, other := range e.Value.Entries() {
				if other.Key != "write" {
					other.Value.UnknownKey(other.Key, []string{"write"})
				}
			}
		} else if e.Value.Shape() == yamlfile.List {
			cells = e.Value.Items()
		}
		if len(r.Locals) > 1 && len(cells) == len(r.Locals) && !slices.ContainsFunc(cells, func(n yamlfile.Node) bool { return n.Shape() == yamlfile.List }) {
			e.Value.Fail("binding.map", "write [[A, B]]: a list of ways to say it, each with one element for every local field",
				"%s is said by %d local fields together", e.Key, len(r.Locals))
			e.Value.FixByReplacing("[" + e.Value.Raw() + "]")
			continue
		}
		for _, cell := range cells {
			if tuple, ok := l.cell(cell, len(r.Locals)); ok {
				row.Tuples = append(row.Tuples, tuple)
			}
		}
		if len(row.Tuples) == 0 {
			if len(cells) == 0 {
				e.Value.Fail("binding.map", "", "the row is empty")
			}
			continue
		}
		rows = append(rows, row)
	}
	r.Table, r.ExplicitTable = NewTable(rows), true
}

// rowKey parses the pact value of a table row according to the field's type.
func (l *loader) rowKey(f *pact.Field, e yamlfile.Entry) (value.Value, bool) {
	v := value.Text(e.Key)
	switch f.Type {
	case pact.TypeNumber:
		if n, err := strconv.ParseInt(e.Key, 10, 64); err == nil {
			v = value.Int(n)
		}
	case pact.TypeBool:
		if e.Key == "true" || e.Key == "false" {
			v = value.Bool(e.Key == "true")
		}
	}
	if f.Type == pact.TypeEnum && !slices.Contains(f.Values, e.Key) {
		e.Value.FailKey("binding.enum_value", yamlfile.DidYouMean(e.Key, f.Values), "the pact's %s has no value %q", f.Name, e.Key)
		return v, false
	}
	if err := pact.CheckValue(f, v); err != nil {
		e.Value.FailKey("binding.enum_value", "", "the pact does not allow this value: %s", err)
		return v, false
	}
	return v, true
}

func (l *loader) cell(n yamlfile.Node, width int) ([]value.Value, bool) {
	if width == 1 {
		if s := n.Shape(); s != yamlfile.Scalar && s != yamlfile.Null {
			n.Fail("binding.map", "write one value, or a list of values that all mean the same", "is %s, want one local value", s)
			return nil, false
		}
		return []value.Value{l.value(n)}, true
	}
	if items := n.Items(); len(items) != width {
		n.Fail("binding.map", "write it as [[a, b], [c, d]]: one inner list for each way to say it",
			"want a list of %d local values, one for each of fields", width)
		return nil, false
	}
	tuple := make([]value.Value, width)
	for i, item := range n.Items() {
		tuple[i] = l.value(item)
	}
	return tuple, true
}

// with loads the extra local fields that are written together with each enum value.
func (l *loader) with(f *pact.Field, n yamlfile.Node) map[string]map[string]value.Value {
	if f.Type != pact.TypeEnum {
		n.Fail("binding.with", "", "only rows of an enum have extras")
		return nil
	}
	out := map[string]map[string]value.Value{}
	for _, e := range n.Entries() {
		if !slices.Contains(f.Values, e.Key) {
			e.Value.FailKey("binding.enum_value", yamlfile.DidYouMean(e.Key, f.Values), "the pact's %s has no value %q", f.Name, e.Key)
			continue
		}
		out[e.Key] = l.values(e.Value)
	}
	return out
}
