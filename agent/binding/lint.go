package binding

import (
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// lint runs the checks that need all rules to be loaded.
func (l *loader) lint() {
	l.checkEmptyFields()
	checkChildren(l)
	fields := l.doc.Node("/fields")
	for _, f := range l.pact.Key {
		if _, isSet := fields.Get(string(f)); !isSet && fields.Shape() == yamlfile.Mapping {
			l.doc.Fail("binding.required", "/fields", "map it; otherwise existing records would be duplicated",
				"%s is one of the sync's fields that identify a record, so it must be mapped", f)
		}
	}
	writers := map[string]*mapping.Rule{}
	for _, name := range l.b.names {
		r := l.b.fields[name]
		for _, r := range withParts(r) {
			if r.Table != nil {
				if !r.Field.Type.IsSet() { // elements without a row map to themselves
					l.checkComplete(r)
				}
				l.checkUnambiguous(r)
			}
			l.checkRoundTrip(r)
		}
		if r.Direction == mapping.Send {
			continue
		}
		for _, local := range r.Locals {
			if other, duplicate := writers[local]; duplicate {
				l.doc.Fail("binding.local_field", r.Path, "set direction: send on one of them",
					"local field %q is also written by %s", local, other.Field.Name)
			}
			writers[local] = r
		}
	}
}

// checkComplete requires a table row for every pact value, unless the rule sets `unmapped` or only sends. A missing row of an
// enum is only a warning if a later version of the pact may have added the value. A new value must not stop the whole system.
// The value is held until it has a row.
func (l *loader) checkComplete(r *mapping.Rule) {
	if l.doc.Has(r.Path+"/unmapped") || r.Direction == mapping.Send {
		return
	}
	var missing []string
	switch r.Field.Type {
	case pact.TypeEnum, pact.TypeConsent, pact.TypeBool:
		for _, v := range samples(r.Field) { // for these types, the samples are all possible values
			if _, ok := r.Table.Write(v); !ok {
				missing = append(missing, mapping.LabelText(v))
			}
		}
	default:
		missing = append(missing, "every other "+string(r.Field.Type))
	}
	report := l.doc.Fail
	if r.Field.Type == pact.TypeEnum && l.mayPredatePact() {
		report = l.doc.Warn
	}
	if len(missing) > 0 {
		report("binding.map", r.Path+"/map", "choose the counterparts, or what happens to values without one",
			"no counterpart for %s", strings.Join(missing, ", "))
	}
}

// mayPredatePact reports whether the binding may have been written for an earlier version of its pact. If the binding names no
// version, that is possible whenever the pact has a previous version. A pact that was read from a file has no previous version.
func (l *loader) mayPredatePact() bool {
	if l.b.minVersion == 0 {
		return l.pact.Previous != nil
	}
	return l.b.minVersion < l.pact.Version
}

// checkUnambiguous requires that each local value of a table reads as one pact value, and that some row reads the value of a
// {write: VALUE} row. An enum has one exception: a later row may repeat a local value, if the row does not write that value.
func (l *loader) checkUnambiguous(r *mapping.Rule) {
	for _, row := range r.Table.Rows {
		for i, tuple := range row.Tuples {
			v, ok := r.Table.Read(tuple)
			switch {
			case row.Kind == mapping.RowWrite && !ok:
				l.doc.Fail("binding.map", row.Path, "remove write: to make it a normal row", "%s is written here, but no row reads it", mapping.Labels(tuple...))
			case i > 0 && r.Field.Type == pact.TypeEnum && !r.IsPart:
			// This is the first list with the local value, which is fine even if a {send: VALUE} row reads the value instead.
			case row.Kind == mapping.RowList && r.Table.FirstList(tuple).Equal(row.Value):
			case row.IsRead() && !v.Equal(row.Value):
				l.doc.Fail("binding.map", row.Path, "make one of the rows write-only: {write: VALUE}",
					"%s is already mapped to %s", mapping.Labels(tuple...), mapping.Labels(v))
			}
		}
	}
}

// checkRoundTrip checks read(write(v)) == v on sample values.
func (l *loader) checkRoundTrip(r *mapping.Rule) {
	if r.Read == nil || r.Write == nil {
		return // tables have their own checks, and direct conversions are lossless
	}
	for _, v := range samples(r.Field) {
		if r.Checker.Check(v) != nil {
			continue
		}
		out, p := r.Encode(v)
		if p != nil {
			l.doc.Fail("binding.expression", r.Path+"/write", "", "write fails on the sample %s: %s", mapping.Labels(v), p.Message)
			return
		}
		got, p := r.Decode(out)
		if p != nil {
			l.doc.Fail("binding.expression", r.Path+"/read", "", "read fails on the result of write for the sample %s: %s", mapping.Labels(v), p.Message)
			return
		}
		if !got.Equal(v) {
			l.doc.Fail("binding.expression", r.Path+"/read", "make read the inverse of write for every value that the sync allows",
				"read(write(v)) is %s for the sample v = %s", mapping.Labels(got), mapping.Labels(v))
			return
		}
	}
}
