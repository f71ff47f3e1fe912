package binding_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/value"
)

func TestOnDelete(t *testing.T) {
	for text, want := range map[string]struct {
		want  model.DeletePolicy
		fails string
	}{
		"":                  {},
		"on_delete: hold":   {},
		"on_delete: ignore": {want: model.DeletePolicy{Ignore: true}},
		"on_delete: delete": {want: model.DeletePolicy{Delete: true}},
		"on_delete: {comment: deleted by the partner, set: {status: Closed}}": {want: model.DeletePolicy{
			Comment: "deleted by the partner", Set: map[string]value.Value{"status": value.Text("Closed")},
		}},
		"on_delete: destroy":         {fails: "/on_delete: on_delete cannot be destroy (use hold, ignore, delete"},
		"on_delete: {}":              {fails: "/on_delete: on_delete needs set or comment"},
		"on_delete: {sets: {a: b}}":  {fails: `unknown key "sets"`},
		"on_delete: [delete, close]": {fails: "/on_delete: on_delete cannot be a list"},
	} {
		src := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops-incidents@3\nsystem: {name: s}\n" + text + "\nfields:\n  title: a\n"
		b, findings := binding.Load("b.yaml", []byte(src), samplePact(t))
		if want.fails != "" {
			if len(findings) == 0 || !strings.Contains(findings[0].Error(), want.fails) {
				t.Errorf("%s: %v", text, findings)
			}
			continue
		}
		if b == nil {
			t.Errorf("%s: %v", text, findings)
		} else if got := b.OnDelete(); !reflect.DeepEqual(got, want.want) {
			t.Errorf("%s: %+v", text, got)
		}
	}
}
