package binding

import (
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Result is how one case went.
type Result struct {
	Name string `json:"name"`
	File string `json:"file"`
	Line int    `json:"line"`
	// Automatic: a case that nobody wrote, see RoundTrips.
	Automatic bool      `json:"automatic,omitempty"`
	Failures  []Failure `json:"failures,omitempty"`
}

// Failure is one thing that was not as the case says.
type Failure struct {
	Finding
	Field string `json:"field,omitempty"` // of the pact, or the system's where it is about writes
	Want  string `json:"want,omitempty"`
	Got   string `json:"got,omitempty"`
}

// judge runs cases one by one.
type judge struct {
	b    *Binding
	c    testCase
	seen map[string]bool // paths of the table rows that were used
	out  []Failure
}

// Test runs the cases in the order of their files. It repeats what the cases
// say, which are made up, and nothing else.
func (b *Binding) Test() []Result {
	results, _ := b.judge()
	return results
}

// RunTests runs the cases and reports what fails.
func (b *Binding) RunTests() []Finding {
	var out []Finding
	for _, r := range b.Test() {
		for _, f := range r.Failures {
			out = append(out, f.Finding)
		}
	}
	return yamlfile.Sort(out)
}

func (b *Binding) judge() ([]Result, map[string]bool) {
	seen := map[string]bool{}
	var out []Result
	for _, c := range b.tests {
		j := judge{b: b, c: c, seen: seen}
		j.match()
		j.sent()
		j.writes()
		j.steps()
		j.leaves()
		out = append(out, Result{Name: c.name, File: c.doc.File, Line: c.line, Failures: j.out})
	}
	return out, seen
}

func (j *judge) fail(part, field, want, got, format string, args ...any) {
	f := j.c.doc.Finding("binding.test", j.c.path+part, "", "%s: %s", j.c.name, fmt.Sprintf(format, args...))
	j.out = append(j.out, Failure{Finding: f, Field: field, Want: want, Got: got})
}

func (j *judge) match() {
	c := j.c
	enters, p := j.b.Enters(c.local)
	switch {
	case p != nil && (c.enters != nil || len(c.sent) > 0):
		j.fail("/expect", "", "", "", "match: %s", p.Message)
	case c.enters != nil && *c.enters != enters:
		j.fail("/expect/matches", "match", fmt.Sprint(*c.enters), fmt.Sprint(enters), "got %t, want %t", enters, *c.enters)
	case len(c.sent) > 0 && !enters:
		j.fail("/expect/sent", "match", "true", "false", "nothing is sent: match keeps the record out")
	}
}

func (j *judge) sent() {
	for _, f := range slices.Sorted(maps.Keys(j.c.sent)) {
		want := j.c.sent[f]
		got, p := j.b.Get(f, j.c.local)
		j.used(f, got)
		if path := yamlfile.Join("/expect/sent", string(f)); !j.b.Sends(f) {
			j.fail(path, string(f), want.String(), "", "the field is not sent")
		} else if p != nil && !p.Clear {
			j.fail(path, string(f), want.String(), "", "%s", p.Message)
		} else if !got.Equal(want) {
			j.fail(path, string(f), want.String(), got.String(), "got %s, want %s", got, want)
		}
	}
}

func (j *judge) writes() {
	c := j.c
	if c.writes == nil {
		return
	}
	writes := map[string]value.Value{}
	for _, f := range slices.Sorted(maps.Keys(c.receive)) {
		j.used(f, c.receive[f])
		w, p := j.b.Put(f, c.receive[f], c.local)
		if p != nil {
			j.fail("/receive", string(f), "", "", "%s: %s", f, p.Message)
		} else if j.b.Receives(f) {
			maps.Copy(writes, w)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.writes)) {
		got, ok := writes[name]
		if path := yamlfile.Join("/expect/writes", name); !ok {
			j.fail(path, name, c.writes[name].String(), "", "%s is not written, want %s", name, c.writes[name])
		} else if !asWritten(got, c.writes[name]) {
			j.fail(path, name, c.writes[name].String(), got.String(), "writes %s as %s, want %s", name, got, c.writes[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(writes)) {
		if _, ok := c.writes[name]; !ok {
			j.fail("/expect/writes", name, "", writes[name].String(), "writes %s as %s, want nothing", name, writes[name])
		}
	}
}

// steps judges the ways of statuses.
func (j *judge) steps() {
	for _, name := range slices.Sorted(maps.Keys(j.c.steps)) {
		f, want, path := crdt.Field(name), j.c.steps[name], yamlfile.Join("/expect/steps", name)
		v, arrives := j.c.receive[f]
		if !arrives || !j.b.UsesTransitions(f) {
			j.fail(path, name, "", "", "%s is not received via transition", name)
			continue
		}
		j.used(f, v)
		if got, p := j.b.steps(f, v, j.c.local); p != nil {
			j.fail(path, name, fmt.Sprint(want), "", "%s", p.Message)
		} else if !slices.Equal(got, want) {
			j.fail(path, name, fmt.Sprint(want), fmt.Sprint(got), "got %q, want %q", got, want)
		}
	}
}

// leaves judges an entry of a log.
func (j *judge) leaves() {
	if j.c.leaves == nil {
		return
	}
	field, want := string(j.c.log.field), *j.c.leaves
	got, why := j.c.log.Try(j.c.entry)
	if _, p := j.c.log.Sends(j.c.entry); p != nil {
		j.fail("/entry", field, fmt.Sprint(want), "", "%s", p.Message)
	} else if got != want {
		if why == "" {
			why = "nothing keeps it"
		}
		j.fail("/expect/entry_sent", field, fmt.Sprint(want), fmt.Sprint(got), "got %t, want %t: %s", got, want, why)
	}
}

// used notes the row of a table that v belongs to.
func (j *judge) used(f crdt.Field, v value.Value) {
	r := j.b.fields[f]
	if r == nil || r.table == nil {
		return
	}
	for _, line := range r.table.rows {
		if line.value.Equal(v) || slices.Contains(texts(v), line.value.AsText()) {
			j.seen[line.path] = true
		}
	}
}

// asWritten compares a write with what the file says; YAML has no dates or
// times, so there they are text.
func asWritten(got, want value.Value) bool {
	if k := got.Kind(); k == value.KindDate || k == value.KindTime {
		return got.String() == want.AsText()
	}
	if want.Kind() == value.KindList && got.Kind() == value.KindList && len(texts(got)) == got.Len() {
		return setOf(texts(got)).Equal(setOf(texts(want)))
	}
	return same(got, want)
}
