package main

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

func TestSummarize(t *testing.T) {
	const jira, test = "example.com/connectors/jira", "TestConformance"
	suite := event{"output", jira, test, "conformance jira: 80 passed, 0 failed, 1 excepted, 14 skipped\n"}
	good := []event{
		suite, suite,
		{"output", jira, test, "contract jira.json: 900 exchanges validated, 0 violations, 3 excused by errata\n"},
		{"skip", "example.com/connectors/kit", "", ""}, // a package without tests
	}
	with := func(more ...event) []event { return slices.Concat(good, more) }
	for name, tc := range map[string]struct {
		events []event
		ok     bool
		want   string
	}{
		"passed":    {good, true, "jira ok 160 cases passed, 0 failed, 2 excepted, 28 skipped (runs: 2); 0 contract violations in 900 exchanges (3"},
		"no test":   {nil, false, "jira MISSING"},
		"failed":    {with(event{"output", jira, "T/x", "the cause\n"}, event{"fail", jira, "T/x", ""}), false, "the cause jira FAIL"},
		"skipped":   {with(event{"skip", jira, test + "/contract", ""}), false, "jira SKIPPED"},
		"violation": {with(event{"output", jira, test, "contract b: 1 exchanges validated, 2 violations, 0 excused"}), false, "2 contract violations"},
		"undescribed": {
			with(event{"output", jira, test, "contract b: 1 exchanges validated, 0 violations, 0 excused by errata; not in the description: [POST /b GET /a/{id}]\n"}),
			true, "Operations of jira that its official description lacks: GET /a/{id} POST /b jira ok",
		},
		"no build": {with(event{"build-output", "", "", "syntax error\n"}, event{"fail", "example.com/x", "", ""}), false, "syntax error"},
	} {
		var in, out bytes.Buffer
		for _, e := range tc.events {
			if err := json.NewEncoder(&in).Encode(e); err != nil {
				t.Fatal(err)
			}
		}
		ok, err := summarize(&in, &out, []string{"jira"})
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || ok != tc.ok || !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %t, %v, %q; want %t and %q", name, ok, err, got, tc.ok, tc.want)
		}
	}
}
