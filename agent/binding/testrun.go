package binding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file runs the test cases that a user has written for a binding, as `entente config test` does. A case needs no system: it
// gives the local and the received values itself. Each method testRun.checkX checks one key under `expect`.

// TestResult is the outcome of one test case.
type TestResult struct {
	Name string `json:"name"`
	File string `json:"file"`
	Line int    `json:"line"`
	// Automatic is set for the generated cases of RoundTrips.
	Automatic bool          `json:"automatic,omitempty"`
	Failures  []TestFailure `json:"failures,omitempty"`
}

// TestFailure is one expectation of a test case that was not met.
type TestFailure struct {
	Finding
	Field string `json:"field,omitempty"` // a pact field, or a local field for expect.writes
	Want  string `json:"want,omitempty"`
	Got   string `json:"got,omitempty"`
}

// testRun runs one test case.
type testRun struct {
	b *Binding
	testCase
	// coveredRows has the paths of the table rows that the cases have used so far.
	coveredRows map[string]bool
	failures    []TestFailure
}

// Test runs the test cases in file order. The results quote only values from the cases.
func (b Checks) Test() []TestResult {
	results, _ := runTests(b.Binding)
	return results
}

// TestFindings runs the test cases and returns their failures as findings.
func (b Checks) TestFindings() []Finding {
	var out []Finding
	for _, r := range b.Test() {
		for _, f := range r.Failures {
			out = append(out, f.Finding)
		}
	}
	return yamlfile.Sort(out)
}

// runTests returns the results of the test cases, and the paths of the table rows that they cover.
func runTests(b *Binding) ([]TestResult, map[string]bool) {
	covered := map[string]bool{}
	var out []TestResult
	for _, c := range b.tests {
		run := testRun{b: b, testCase: c, coveredRows: covered}
		run.checkMatch()
		run.checkSent()
		run.checkWrites()
		run.checkSteps()
		run.checkEntrySent()
		out = append(out, TestResult{Name: c.name, File: c.doc.File, Line: c.doc.At(c.path).Line, Failures: run.failures})
	}
	return out, covered
}

// fail records a failed expectation. part is its path within the test case.
func (run *testRun) fail(part, field string, want, got any, format string, args ...any) {
	f := run.doc.Finding("binding.test", run.path+part, "", "%s: %s", run.name, fmt.Sprintf(format, args...))
	run.failures = append(run.failures, TestFailure{Finding: f, Field: field, Want: fmt.Sprint(want), Got: fmt.Sprint(got)})
}

func (run *testRun) checkMatch() {
	matches, p := run.b.InScope(run.b.Checks().CompleteExample(run.local))
	switch {
	case p != nil && (run.matches != nil || len(run.sent) > 0):
		run.fail("/expect", "", "", "", "match: %s", p.Message)
	case run.matches != nil && *run.matches != matches:
		run.fail("/expect/matches", "match", *run.matches, matches, "got %t, want %t", matches, *run.matches)
	case len(run.sent) > 0 && !matches:
		run.fail("/expect/sent", "match", "true", "false", "nothing is sent: the record does not satisfy match")
	}
}

func (run *testRun) checkSent() {
	for _, f := range lists.SortedKeys(run.sent) {
		want := run.sent[f]
		got, p := run.b.Get(f, model.Pick(run.local, run.b.Locals(f)))
		run.markCovered(f, got)
		if path := yamlfile.Join("/expect/sent", string(f)); !run.b.Sends(f) {
			run.fail(path, string(f), want, "", "the field is not sent")
		} else if p != nil && !p.UnknownPerson {
			run.fail(path, string(f), want, "", "%s", p.Message)
		} else if !got.Equal(want) {
			run.fail(path, string(f), want, got, "got %s, want %s", got, want)
		}
	}
}

func (run *testRun) checkWrites() {
	if run.writes == nil {
		return
	}
	writes := map[string]value.Value{}
	for _, f := range lists.SortedKeys(run.receive) {
		// A case may give a field that the binding does not write, because an expression of another field reads it.
		if run.markCovered(f, run.receive[f]); !run.b.Receives(f) {
			continue
		}
		w, p := run.b.Derive(f, run.receive[f], model.Inputs{Record: run.receive}, run.local)
		if p != nil && !p.UnknownPerson {
			run.fail("/receive", string(f), "", "", "%s: %s", f, p.Message)
		} else {
			maps.Insert(writes, w.All())
		}
	}
	for _, name := range lists.SortedKeys(run.writes) {
		got, ok := writes[name]
		if path := yamlfile.Join("/expect/writes", name); !ok {
			run.fail(path, name, run.writes[name], "", "%s is not written, want %s", name, run.writes[name])
		} else if !matchesExpected(got, run.writes[name]) {
			run.fail(path, name, run.writes[name], got, "writes %s as %s, want %s", name, got, run.writes[name])
		}
	}
	for _, name := range lists.SortedKeys(writes) {
		if _, ok := run.writes[name]; !ok {
			run.fail("/expect/writes", name, "", writes[name], "writes %s as %s, want nothing", name, writes[name])
		}
	}
}

// checkSteps checks the transition paths of statuses.
func (run *testRun) checkSteps() {
	for _, name := range lists.SortedKeys(run.steps) {
		f, want, path := crdt.Field(name), run.steps[name], yamlfile.Join("/expect/steps", name)
		v, received := run.receive[f]
		if !received || !run.b.UsesTransitions(f) {
			run.fail(path, name, "", "", "steps needs a value for %s under receive, and a rule with via: transition", name)
			continue
		}
		run.markCovered(f, v)
		if got, p := run.transitionPath(f, v); p != nil {
			run.fail(path, name, want, "", "%s", p.Message)
		} else if !slices.Equal(got, want) {
			run.fail(path, name, want, got, "got %q, want %q", got, want)
		}
	}
}

// checkEntrySent checks whether the case's collection entry is sent.
func (run *testRun) checkEntrySent() {
	if run.entrySent == nil {
		return
	}
	field, want := string(run.collection.Name), *run.entrySent
	got, why := run.collection.Try(run.entry)
	if _, p := run.collection.Sends(run.entry); p != nil {
		run.fail("/entry", field, want, "", "%s", p.Message)
	} else if got != want {
		run.fail("/expect/entry_sent", field, want, got, "got %t, want %t: %s", got, want, cmp.Or(why, "no rule excludes it"))
	}
}

// markCovered records the table rows that v uses.
func (run *testRun) markCovered(f crdt.Field, v value.Value) {
	r := run.b.fields[f]
	if r == nil || r.Table == nil {
		return
	}
	for _, row := range r.Table.Rows {
		if row.Value.Equal(v) || slices.Contains(mapping.Texts(v), row.Value.AsText()) {
			run.coveredRows[row.Path] = true
		}
	}
}

// matchesExpected compares a written value with the expected one. A test file has dates and times
// as text, and may have decimals as text.
func matchesExpected(got, want value.Value) bool {
	if k := got.Kind(); k == value.KindDate || k == value.KindTime {
		return got.String() == want.AsText()
	}
	if want.Kind() == value.KindList && got.Kind() == value.KindList && len(mapping.Texts(got)) == got.Len() {
		return mapping.SetOf(mapping.Texts(got)).Equal(mapping.SetOf(mapping.Texts(want)))
	}
	switch got.Kind() {
	case value.KindDecimal:
		if d, ok := value.ParseDecimal(want.AsText()); ok {
			return got.Equal(d)
		}
	case value.KindList, value.KindMap:
		same := got.Kind() == want.Kind() && got.Len() == want.Len() && slices.Equal(got.Keys(), want.Keys())
		for i := 0; same && i < got.Len(); i++ {
			same = matchesExpected(got.At(i), want.At(i))
		}
		return same
	}
	return mapping.SameLocal(got, want)
}

// transitionPath returns the statuses that are written, in order, when the case receives v.
func (run *testRun) transitionPath(f crdt.Field, v value.Value) ([]string, *model.Problem) {
	b, local := run.b, run.local
	rec, name := &connectors.Record{Fields: maps.Clone(local)}, b.Locals(f)[0]
	var out []string
	var passed []value.Value
	for {
		writes, p := b.Derive(f, v, model.Inputs{Record: run.receive}, rec.Fields)
		if p != nil || len(writes) == 0 || slices.ContainsFunc(passed, rec.Fields[name].Equal) {
			return out, p
		}
		passed = append(passed, rec.Fields[name])
		if writes, p = b.NextTransition(f, writes, rec, passed); p != nil {
			return out, p
		}
		maps.Insert(rec.Fields, writes.All())
		out = append(out, mapping.StatusText(writes.Get(name)))
	}
}
