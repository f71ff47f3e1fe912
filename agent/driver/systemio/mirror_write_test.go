package systemio_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// receiver applies each correlation key once, and then fails with class if that is set.
type receiver struct {
	class    connectors.Class
	ids, log []string
}

func (r *receiver) Write(_ context.Context, ws []connectors.Write) []connectors.WriteResult {
	w := ws[0]
	if r.class != connectors.ClassInvalid && !slices.Contains(r.ids, w.Correlation) {
		r.ids, r.log = append(r.ids, w.Correlation), append(r.log, fmt.Sprint(w.Kind, " ", w.Fields))
	}
	if r.class != "" {
		return []connectors.WriteResult{{Err: &connectors.Error{Class: r.class}}}
	}
	return make([]connectors.WriteResult, 1)
}

// After an ambiguous write, the system gets that write again unchanged, and then the newer values
// as an update.
func TestRetryWithOtherValues(t *testing.T) {
	r, db := &receiver{}, store.NewMemory()
	write := func(class connectors.Class, kind connectors.WriteKind, field string, n int64) {
		t.Helper()
		w := connectors.Write{Kind: kind, Key: "r1", Fields: map[string]value.Value{field: value.Int(n)}}
		if kind == connectors.WriteCreate {
			w.Key, w.Correlation = "", "r1"
		}
		r.class = class
		restarted := systemio.NewMirror("hook", r, connectors.Capabilities{}, db, func() []string { return []string{"a", "b"} })
		if err := connectors.WriteOne(t.Context(), restarted, w).Err; connectors.ClassOf(err) != class {
			t.Fatalf("got %v, want class %q", err, class)
		}
	}
	write(connectors.ClassAmbiguous, connectors.WriteCreate, "a", 1)
	write("", connectors.WriteCreate, "a", 2) // edited before the retry
	write(connectors.ClassAmbiguous, connectors.WriteUpdate, "a", 3)
	write("", connectors.WriteUpdate, "a", 3)
	write(connectors.ClassAmbiguous, connectors.WriteUpdate, "a", 4)
	write("", connectors.WriteUpdate, "b", 1) // a was reverted meanwhile
	write(connectors.ClassInvalid, connectors.WriteUpdate, "a", 5)
	write("", connectors.WriteUpdate, "a", 4) // a rejected write is not repeated
	want := []string{"create map[a:1]", "update map[a:2]", "update map[a:3]", "update map[a:4]", "update map[a:3 b:1]", "update map[a:4]"}
	if !slices.Equal(r.log, want) {
		t.Errorf("got %q, want %q", r.log, want)
	}
}
