package editor

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// secondVersion returns the fixture's pact with further lines.
func secondVersion(t *testing.T, fields string) *pact.Pact {
	p, findings := pactfile.Load("pact.yaml", []byte(strings.Replace(pactText, "version: 1", "version: 2", 1)+fields))
	if p == nil {
		t.Fatal(findings)
	}
	return p
}

func bindEdit(field, local string) []*adminv1.DraftEdit {
	return []*adminv1.DraftEdit{{Kind: adminv1.DraftEdit_KIND_LOCAL_FIELD, Field: field, Value: local}}
}

// A partner may accept a further status on the command line, and choose no value for it.
func TestAFurtherValueStopsNoBinding(t *testing.T) {
	f := newFixture(t)
	source := document + "  status: {field: state, map: {open: Open, closed: Closed}}\n"
	status, _ := f.system.Pact.Field("status")
	status.Values = append(status.Values, "waiting")
	if resp := f.edit(&source); len(resp.Errors) != 1 {
		t.Errorf("got %v for a binding of this version, want an error", resp.Errors)
	}
	f.system.Pact.Version, f.system.Pact.Previous = 2, &pact.Pact{Version: 1}
	if resp := f.edit(&source); len(resp.Errors) > 0 || len(resp.Warnings) != 1 {
		t.Errorf("got %v and %v for a binding of an earlier version, want a warning", resp.Errors, resp.Warnings)
	}
}

func TestADirectionDropsAndRestoresTheKeysThatItExcludes(t *testing.T) {
	f := newFixture(t)
	source := document + "  status: {field: state, via: transition, map: {open: Open, closed: Closed}}\n"
	f.activate(source)
	direction := func(value string) *adminv1.DraftEdit {
		return &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_RULE_KEY, Field: "status", Key: "direction", Value: value}
	}
	if resp := f.edit(nil, direction("send")); len(resp.Errors) > 0 || strings.Contains(resp.Source, "via") {
		t.Errorf("got %v\n%s", resp.Errors, resp.Source)
	}
	if resp := f.edit(nil, direction("send"), direction("both")); !strings.Contains(resp.Source, "via: transition") || strings.Contains(resp.Source, "direction") {
		t.Errorf("got\n%s", resp.Source)
	}
}

func TestARemovedFieldTakesItsTestCasesAlong(t *testing.T) {
	const (
		rule   = "  status: {field: state, map: {open: Open, closed: Closed}}\n"
		closed = "  - name: closed\n    local: {state: Closed}\n    expect: {sent: {status: closed}}\n"
		title  = "  - name: title\n    receive: {title: Hello}\n    expect: {writes: {title: Hello}}\n"
	)
	for tests, want := range map[string]string{"tests:\n" + closed + title: "tests:\n" + title, "tests:\n" + closed: ""} {
		resp := newFixture(t).edit(new(document+rule+tests), &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_LOCAL_FIELD, Field: "status"})
		if resp.Source != document+want || len(resp.Errors) > 0 {
			t.Errorf("got %v\n%s", resp.Errors, resp.Source)
		}
	}
}

func TestRoutesAndNotesSurviveARoundTrip(t *testing.T) {
	f := newFixture(t)
	source := document + `routes:
  - {when: "size(it.title) > 3", set: {cost center: 7, state: Open}}
  - when: it.priority == 'high'
on_change:
  - {field: status, to: closed, note: "{$site}: a, b"}
`
	first := f.edit(&source)
	second := f.edit(&source, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ROUTES, Routes: first.Routes}, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_NOTES, Notes: first.Notes})
	want := document + `routes:
  - {when: 'size(it.title) > 3', set: {cost center: 7, state: Open}}
  - {when: 'it.priority == "high"'}
on_change:
  - {field: status, to: [closed], note: "{$site}: a, b"}
`
	if second.Source != want {
		t.Errorf("got %v\n%s\nwant\n%s", second.RejectedEdits, second.Source, want)
	}
	if resp := f.edit(&source, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ROUTES}, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_NOTES}); resp.Source != document {
		t.Errorf("removing all left\n%s", resp.Source)
	}
}

func TestASetThatCannotBeUpdatedSafelyIsNotOffered(t *testing.T) {
	for _, isSafe := range []bool{true, false} {
		f := newFixture(t)
		f.system.Capabilities = func() connectors.Capabilities { return connectors.Capabilities{Conditional: isSafe} }
		source := head + "system: {name: desk}\nfields: {title: title}\n"
		tags := lists.FindBy(f.edit(&source).Rules, (*adminv1.FieldRule).GetField, "tags")
		if (tags.Suggestion != "") != isSafe || (len(tags.CompatibleFields) > 0) != isSafe {
			t.Errorf("safe updates: %t: the editor suggests %q, and offers %q", isSafe, tags.Suggestion, tags.CompatibleFields)
		}
		if accepted := f.edit(&source, &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ACCEPT_SUGGESTION, Field: "tags"}); len(accepted.Errors) > 0 {
			t.Errorf("safe updates: %t: the suggestion has the errors %v", isSafe, accepted.Errors)
		}
	}
}
