package binding_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Each expected line has the form: local values -> pact value -> writes.
func TestPreviewFields(t *testing.T) {
	b := sample(t)
	local := sampleRecord()
	local["is_urgent"] = value.Text("Maybe")
	delete(local, "votes")
	four, _ := value.ParseDecimal("4")
	received := map[crdt.Field]value.Value{"effort": value.Text("many"), "hours": four}
	got := map[crdt.Field]string{}
	for _, one := range b.Checks().PreviewFields(local, received) {
		row := fmt.Sprintf("%v -> %v -> %v", value.Map(one.Local), one.Sent, value.Map(one.Writes.Map()))
		if one.Writes == nil {
			row = fmt.Sprintf("%v -> %v", value.Map(one.Local), one.Sent)
		}
		if one.SendHold != nil {
			row += ", held: " + one.SendHold.Code
		}
		if one.ReceiveHold != nil {
			row += ", refused: " + one.ReceiveHold.Code
		}
		if got[one.Field] = row; !strings.HasPrefix(one.Position, "acme.yaml:") {
			t.Errorf("%s: position %q is not in the binding file", one.Field, one.Position)
		}
	}
	for field, want := range map[crdt.Field]string{
		"title":       `{summary: "Disk full"} -> "Disk full" -> {}`,
		"status":      `{status: "Backlog"} -> "new" -> {}`,
		"priority":    `{impact: 2, urgency: 1} -> "p2" -> {}`,
		"urgent":      `{is_urgent: "Maybe"} -> null, held: value.unmapped`,
		"votes":       `{} -> null, held: value.not_returned`,
		"impact_note": `{note: null} -> null -> {}`,
		"effort":      `{points: 3} -> "3 pts", refused: value.invalid`,
		"hours":       `{estimated: 2} -> 2 -> {estimated: 4}`,
	} {
		if got[field] != want {
			t.Errorf("%s: got  %s\nwant %s", field, got[field], want)
		}
	}
	if unbound := fmt.Sprint(b.UnmappedFields()); unbound != "[labels]" {
		t.Errorf("unbound: %s", unbound)
	}
}

func TestTryEntryGivesReason(t *testing.T) {
	comments := sample(t).CollectionRules()[0]
	for _, c := range []struct {
		entry connectors.Entry
		why   string
	}{
		{connectors.Entry{Body: "hello"}, ""},
		{connectors.Entry{Body: "hello", Internal: true}, "it is internal"},
		{connectors.Entry{Body: "[home] hello"}, "the send expression excludes it"},
	} {
		if sent, why := comments.Try(c.entry); why != c.why || sent != (why == "") {
			t.Errorf("%+v: sent %t, reason %q", c.entry, sent, why)
		}
	}
	unfiltered := load(t, "fields: {title: a, comments: {field: comments}}").CollectionRules()[0]
	if sent, why := unfiltered.Try(connectors.Entry{Internal: true}); sent || why != "it is internal" {
		t.Errorf("sent %t, reason %q", sent, why)
	}
}

func TestCasesWithEntries(t *testing.T) {
	fields := "fields: {title: a, comments: {field: comments, send: 'it.body != \"secret\"'}}\ntests:\n"
	for src, want := range map[string]string{
		"  - {name: a, entry: {collection: comments, body: hi}, expect: {entry_sent: true}}":      "",
		"  - {name: a, entry: {collection: comments, body: secret}, expect: {entry_sent: false}}": "",
		"  - {name: a, entry: {collection: comments, body: secret}, expect: {entry_sent: true}}":  "got false, want true: the send expression excludes it",
		"  - {name: a, entry: {collection: comments, body: hi}, expect: {entry_sent: false}}":     "got true, want false: no rule excludes it",
	} {
		failed := load(t, fields+src).Checks().TestFindings()
		if (want == "") != (len(failed) == 0) || want != "" && !strings.Contains(failed[0].Message, want) {
			t.Errorf("%s: %v", src, failed)
		}
	}
	for src, want := range map[string]string{
		"  - {name: a, entry: {collection: comments}, expect: {matches: true}}":   "used together",
		"  - {name: a, expect: {entry_sent: true}}":                               "used together",
		"  - {name: a, entry: {collection: coments}, expect: {entry_sent: true}}": `no collection "coments"`,
	} {
		text := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops-incidents\nsystem: {name: s}\n" + fields + src
		if _, findings := binding.Load("b.yaml", []byte(text), samplePact(t)); len(findings) == 0 || !strings.Contains(findings[0].Message, want) {
			t.Errorf("%s: %v", src, findings)
		}
	}
}
