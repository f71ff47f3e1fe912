package binding_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// intakeHeader has five lines.
const intakeHeader = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ticket\nsystem: {connection: jira, scope: {project: OPS, jql: x}}\n"

func loadTicket(t *testing.T, source string) (*binding.Binding, []binding.Finding) {
	t.Helper()
	_, p, err := builtin.Pact("ticket", "ticket", "acme", "globex")
	if err != nil {
		t.Fatal(err)
	}
	return binding.Load("b.yaml", []byte(source), p)
}

func TestInvalidReceivingRuleIsRefusedWithItsLine(t *testing.T) {
	for keys, want := range map[string]string{
		`accept: "it.prority == 'high'"`:                                  `did you mean "priority"?`,
		`accept: "it['nothing'] == 'x'"`:                                  `has no field "nothing"`,
		`accept: "it.priority == 'hihg'"`:                                 `priority is never "hihg"`,
		`accept: "it.title > 5"`:                                          "no matching overload",
		`accept: "size(it.comments) > 0"`:                                 "cannot read comments",
		"accept: \"true\"\ncreate: false":                                 "accept has no effect",
		"routes: {when: x}":                                               "list",
		"routes: [{set: {issuetype: Bug}}]":                               "a route without a condition",
		`routes: [{scope: {project: A}}, {scope: {project: a}}]`:          "too long or taken",
		`routes: [{scope: {project: A B}}, {scope: {project: A.B}}]`:      "too long or taken",
		`routes: [{when: "true", set: {summary: x}}]`:                     "also written by title",
		"direction: recieve":                                              `did you mean "receive"?`,
		"on_change: [{field: staus, note: x}]":                            `did you mean "status"?`,
		"on_change: [{field: status, to: [don], note: x}]":                `status is never "don"`,
		"on_change: [{field: title, to: x, note: x}]":                     "only to a field with fixed values",
		"on_change: [{field: labels, note: x}]":                           "cannot follow labels",
		`on_change: [{field: status, note: "{titel} is {status}"}]`:       `has no field "titel"`,
		"fields: {comments: {field: comments, receive_as: note}}":         "invalid value",
		"fields: {title: {field: summary, receive_as: internal}}":         "applies only to comments",
		"on_change: [{field: status, note: x}]\nread_only: true":          "cannot add notes",
		`routes: [{when: "it.status == 'closed'", scope: {project: A}}] `: `status is never "closed"`,
	} {
		source := intakeHeader + keys + "\n"
		if !strings.HasPrefix(keys, "fields") {
			source += "fields: {title: summary}\n"
		}
		b, findings := loadTicket(t, source)
		if errs := yamlfile.Errors(findings); b != nil || errs[0].Line != 6 || !strings.Contains(errs[0].Error(), want) {
			t.Errorf("%s: got %v, want %q in line 6", keys, findings, want)
		}
	}
}

func TestRoutesMustDifferInAKeyThatDividesTheRecords(t *testing.T) {
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ connector, own, route, wantKey string }{
		{"jira", "project: OPS", "project: BILL", ""},
		{"jira", "project: OPS", "issue_type: Bug", "project"},
		{"jira", "project: OPS", "queue: Billing", "project"},
		{"linear", "team: ENG", "team: OPS", ""},
		{"slack", "channel: C1", "channel: C2", ""},
	} {
		source := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: a}\npact: ticket\nsystem: {name: a, scope: {" + c.own + "}}\n" +
			`routes: [{when: "true", scope: {` + c.route + "}}]\nfields: {title: summary}"
		b, findings := loadTicket(t, source)
		if b == nil {
			t.Fatal(findings)
		}
		got := fmt.Sprintf("%+v", b.CheckRoutes(specs[c.connector]))
		isRefused := strings.Contains(got, "6:") && strings.Contains(got, "would share them twice") && strings.Contains(got, "the key "+c.wantKey+" ")
		if c.wantKey == "" && got != "[]" || c.wantKey != "" && !isRefused {
			t.Errorf("%s with %s: got %s", c.connector, c.route, got)
		}
	}
}

func TestSystemWithoutInternalCommentsRefusesNotes(t *testing.T) {
	b, _ := loadTicket(t, intakeHeader+"on_change: [{field: status, note: x}]\nfields: {comments: {field: comments, receive_as: internal}}")
	caps := connectors.Capabilities{Collections: map[connectors.Collection]connectors.CollectionCapabilities{connectors.Comments: {Add: true}}}
	caps.Audience = connectors.AudienceCustomer
	if findings := b.Checks().CheckWrites(caps); len(findings) != 2 || findings[0].Line != 6 || findings[1].Line != 7 {
		t.Errorf("got %v", findings)
	}
}

func TestFilesFollowTheComments(t *testing.T) {
	notes, desk, tracker := connectors.CollectionCapabilities{Internal: true}, connectors.AudienceCustomer, connectors.AudienceStaff
	for _, c := range []struct {
		key      string
		audience connectors.Audience
		files    connectors.CollectionCapabilities
		want     string
	}{
		{"", desk, notes, "true true"},
		{"", desk, connectors.CollectionCapabilities{}, "true false"},
		{"", tracker, notes, "false false"},
		{", receive_as: public", desk, notes, "false false"},
		{", receive_as: internal", tracker, notes, "true true"},
	} {
		b, _ := loadTicket(t, intakeHeader+"fields: {comments: {field: comments"+c.key+"}, attachments: attachments}")
		rules := b.ForSystem(connectors.Schema{}, connectors.Capabilities{
			Audience:    c.audience,
			Collections: map[connectors.Collection]connectors.CollectionCapabilities{connectors.Comments: notes, connectors.Attachments: c.files},
		}).Collections()
		if got := fmt.Sprint(rules[0].Hides(), rules[1].Hides()); got != c.want {
			t.Errorf("%+v: hidden: %s", c, got)
		}
	}
}

func TestCommentsAreHiddenInAProjectWithCustomers(t *testing.T) {
	b, _ := loadTicket(t, intakeHeader+"fields: {comments: comments}")
	caps := connectors.Capabilities{Collections: map[connectors.Collection]connectors.CollectionCapabilities{connectors.Comments: {Internal: true}}}
	if !b.ForSystem(connectors.Schema{Customers: true}, caps).Collections()[0].Hides() {
		t.Error("the comments reach the customers")
	}
}

func TestEachScopeOfABindingIsASystem(t *testing.T) {
	document := intakeHeader + `fields: {title: summary}
routes:
  - {when: "it.priority == 'low'", scope: {project: SUP}}
  - {when: "it.priority == 'high'", scope: {project: SUP}, set: {issuetype: Bug}}
  - {when: "it.priority == 'urgent'", scope: {project: OPS}}
  - {scope: {project: Поддержка}}`
	var got []string
	for _, source := range binding.Split([]byte(document)) {
		b, findings := loadTicket(t, string(source))
		if b == nil {
			t.Fatal(findings)
		}
		got = append(got, fmt.Sprint(b.System(), " ", b.Connection(), " ", b.Scope()))
		selected, err := binding.Select("b.yaml", []byte(document), b.System())
		if _, text := b.Source(); err != nil || string(selected) != string(text) || strings.TrimSpace(string(binding.Document(text))) != document {
			t.Errorf("Select(%s) = %s, %v", b.System(), selected, err)
		}
	}
	want := []string{"jira jira map[jql:x project:OPS]", "jira--sup jira map[jql:x project:SUP]", "jira--4a81a832 jira map[jql:x project:Поддержка]"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
