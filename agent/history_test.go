package agent

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestReferencesAreShownByNumber(t *testing.T) {
	h, desk := &hub{}, newDesk()
	c := newConfig(t, h, desk)
	p := c.Pacts[0]
	p.Fields = append([]pact.Field{{Name: "parent", Type: pact.TypeRef}}, p.Fields...)
	h.document, c.Systems[0].Binding = p.Encode(), loadBinding(t, bindingText+"  parent: parent\n", p)
	epic := desk.Create("ana", titled("epic"), time.Time{})
	desk.Create("ana", map[string]value.Value{"title": value.Text("task"), "parent": value.Text(string(epic))}, time.Time{})
	a := start(t, c)

	const want = "desk:T-1"
	var field *adminv1.ExplainFieldResponse
	eventually(t, "the shared reference", func() bool {
		var err error
		field, err = a.ExplainField(t.Context(), &adminv1.ExplainFieldRequest{Record: "T-2", Field: "parent"})
		return err == nil && field.Current != nil && !field.Pending
	})
	if got := field.Current.Version.Value.GetText(); got != want {
		t.Errorf("current value = %s, want %s", got, want)
	}
	trace, err := a.TraceRecord(t.Context(), &adminv1.TraceRecordRequest{Record: "T-2"})
	var values []string
	for _, e := range trace.GetEvents() {
		if v := e.Version.GetValue(); e.Field == "parent" && v != nil {
			values = append(values, v.Text)
		}
	}
	if err != nil || !slices.Equal(slices.Compact(values), []string{want}) {
		t.Errorf("traced values = %q, %v; want only %s", values, err, want)
	}
}
