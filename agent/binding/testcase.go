package binding

import (
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file loads the test cases that a user writes for a binding, under its key `tests` or in a separate file. testrun.go runs
// them.

// testCase is one element of the tests key: local values, received values and the expected results.
type testCase struct {
	name string
	doc  *yamlfile.Document
	// path is the place of the case in doc.
	path string
	// local has the values of the local record.
	local map[string]value.Value
	// receive has the pact values that the record receives.
	receive map[crdt.Field]value.Value
	// sent has the pact values that local is expected to be sent as. It is nil if the case does not check them.
	sent map[crdt.Field]value.Value
	// writes has the local values that are expected to be written. It is nil if the case does not check them.
	writes map[string]value.Value
	// steps has the statuses that are expected to be written in turn, by pact field.
	steps map[string][]string
	// matches says whether local is expected to satisfy the match. It is nil if the case does not check that.
	matches *bool
	// entry is a local comment, worklog or attachment.
	entry connectors.Entry
	// collection is the rule for entry.
	collection mapping.CollectionRule
	// entrySent says whether entry is expected to be sent. It is nil if the case does not check that.
	entrySent *bool
}

type testCaseFile struct {
	Name    string        `yaml:"name,required" doc:"name of the test case"`
	Local   yamlfile.Node `yaml:"local" as:"record" doc:"values of the local record, by local field"`
	Receive yamlfile.Node `yaml:"receive" as:"shared" doc:"values received from other systems, by pact field"`
	Entry   *entryFile    `yaml:"entry" doc:"a local comment, worklog or attachment"`
	Expect  struct {
		Sent      yamlfile.Node `yaml:"sent" as:"shared" doc:"expected pact values for local"`
		Writes    yamlfile.Node `yaml:"writes" as:"record" doc:"all local values expected to be written for receive; {} expects no write"`
		Steps     yamlfile.Node `yaml:"steps" as:"statuses" doc:"expected local statuses in the order they are written, by pact field; needs via: transition"`
		Matches   *bool         `yaml:"matches" doc:"whether the record satisfies match"`
		EntrySent *bool         `yaml:"entry_sent" doc:"whether the entry is sent"`
	} `yaml:"expect,required" doc:"expected results; at least one key is required"`
}

// entryFile is a comment, worklog or attachment in a test case.
type entryFile struct {
	Collection crdt.Field `yaml:"collection,required" doc:"pact field of the collection, such as comments"`
	Body       string     `yaml:"body" doc:"visible text of a comment or worklog"`
	Internal   bool       `yaml:"internal" doc:"whether the entry is internal, that is, hidden from customers"`
	Author     struct {
		Name  string `yaml:"name" doc:"display name"`
		Email string `yaml:"email" doc:"email address"`
	} `yaml:"author" doc:"author of the entry"`
	Name  string `yaml:"name" doc:"file name of an attachment"`
	Media string `yaml:"media" doc:"media type of an attachment"`
	Bytes int64  `yaml:"bytes" doc:"size of an attachment"`
}

// tests loads the list of test cases at n.
func (l *loader) tests(n yamlfile.Node) []testCase {
	var out []testCase
	wantOptional(n, yamlfile.List)
	for _, item := range n.Items() {
		var in testCaseFile
		if !item.Decode(&in) {
			continue
		}
		c := testCase{
			name: in.Name, doc: l.doc, path: item.Path, local: l.values(in.Local), matches: in.Expect.Matches,
			receive: l.pactValues(in.Receive), sent: l.pactValues(in.Expect.Sent), steps: l.statuses(in.Expect.Steps),
		}
		if present(in.Expect.Writes) {
			c.writes = l.values(in.Expect.Writes)
		}
		l.entry(item, &in, &c)
		if c.sent == nil && c.writes == nil && c.matches == nil && c.entrySent == nil && len(c.steps) == 0 {
			item.Fail("binding.test", "add sent, writes, steps, matches or entry_sent under expect", "the test case has no expectation")
		}
		out = append(out, c)
	}
	return out
}

// entry loads the collection entry of a test case into c.
func (l *loader) entry(item yamlfile.Node, in *testCaseFile, c *testCase) {
	if (in.Entry == nil) != (in.Expect.EntrySent == nil) {
		item.Fail("binding.test", "add the missing key", "entry and expect.entry_sent must be used together")
	}
	if c.entrySent = in.Expect.EntrySent; in.Entry == nil {
		return
	}
	e := in.Entry
	c.collection = lists.FindBy(l.b.collections, mapping.CollectionRule.Field, e.Collection)
	if c.collection.Name == "" {
		known := lists.Strings(lists.Map(l.b.collections, mapping.CollectionRule.Field))
		item.Child("entry").Fail("binding.pact", yamlfile.DidYouMean(string(e.Collection), known), "the binding maps no collection %q", e.Collection)
		return
	}
	c.entry = connectors.Entry{
		Body: e.Body, Internal: e.Internal, Name: e.Name, Media: e.Media, Bytes: e.Bytes,
		Author: connectors.Actor{Person: connectors.Person{Name: e.Author.Name, Email: e.Author.Email}},
	}
}

// pactValues loads a mapping from pact fields to values. It returns nil if n is absent.
func (l *loader) pactValues(n yamlfile.Node) map[crdt.Field]value.Value {
	if !present(n) {
		return nil
	}
	out := map[crdt.Field]value.Value{}
	for name, v := range l.values(n) {
		f, ok := l.pact.Field(crdt.Field(name))
		at := n.Child(name)
		if !ok {
			at.FailKey("binding.pact", yamlfile.DidYouMean(name, FieldNames(l.pact)), "pact %s has no field %q", l.pact.Name, name)
			continue
		}
		if l.b.fields[f.Name] == nil {
			if l.b.readFields[f.Name] {
				// Only an expression reads this field. If the value does not convert, the expression sees an empty field.
				out[f.Name], _ = mapping.CoerceField(f, v)
			} else if !l.doc.Has("/fields/" + name) { // otherwise its rule already has a finding
				at.FailKey("binding.pact", "map it under fields, or remove it from the test case", "the binding does not map %s", name)
			}
			continue
		}
		coerced, p := mapping.CoerceField(f, v)
		if p != nil {
			at.Fail("binding.test", p.Suggestion, "%s: %s", name, p.Message)
		} else if err := mapping.CheckValue(l.b.fields[f.Name].Checker, f, coerced); err != nil {
			at.Fail("binding.test", valueHint(f, at), "%s", err)
		}
		out[f.Name] = coerced
	}
	return out
}

// KindTest is the kind of a file with additional test cases for a binding.
const KindTest = "BindingTest"

type testFile struct {
	Binding string        `yaml:"binding,required" doc:"metadata.name of the binding to test"`
	Tests   yamlfile.Node `yaml:"tests,required" as:"tests" doc:"test cases, as under tests in a binding"`
}

// TestedBinding returns the name of the binding that a test file is for, or "" if it names none.
func TestedBinding(name string, src []byte) string {
	var in testFile
	_, _ = yamlfile.Load(name, src, KindTest, &in) // WithTests reports the findings
	return in.Binding
}

// WithTests returns a copy of b that also has the cases of a test file. If there are findings, it
// returns b.
func (b Checks) WithTests(name string, src []byte) (*Binding, []Finding) {
	var in testFile
	doc, findings := yamlfile.Load(name, src, KindTest, &in)
	if len(findings) > 0 {
		return b.Binding, findings
	}
	more := *b.Binding
	l := &loader{doc: doc, pact: b.pact, b: &more}
	cases := l.tests(in.Tests)
	if findings = doc.Findings(); len(findings) > 0 {
		return b.Binding, findings
	}
	more.tests = slices.Concat(b.tests, cases)
	return &more, nil
}
