package plan_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt/value"
)

var update = flag.Bool("update", false, "rewrite the golden bytes")

// The rows are the golden ones, keys too, and are read as what was written.
func TestBytesOfADraft(t *testing.T) {
	const path = "testdata/beside-1.txt"
	draft := &plan.Beside{SinceMillis: 5, By: "ana", File: "d.yaml", Source: []byte("a: b")}
	edit := plan.Edit{
		Key: "7", Field: "status", AtMillis: 9,
		Now:   plan.Verdict{What: journal.Edited, Code: "c", Value: value.Text("open")},
		Draft: plan.Verdict{What: journal.Echo, Code: "d", Value: value.Text("new")},
	}
	found := plan.Comparison{Edits: 2, Differences: []plan.Difference{{Count: 1, Examples: []plan.Edit{edit}}}}
	var rows strings.Builder
	err := store.NewMemory().Update(func(tx store.Tx) error {
		if err := errors.Join(plan.Begin(tx, "desk", draft), plan.Note(tx, "desk", []plan.Edit{edit, {Now: edit.Now, Draft: edit.Now}})); err != nil {
			return err
		}
		if got, err := plan.BesideOf(tx, "desk"); err != nil || !reflect.DeepEqual(got, draft) {
			t.Errorf("draft %+v, %v", got, err)
		}
		if got, err := plan.Found(tx, "desk"); err != nil || !reflect.DeepEqual(got, found) {
			t.Errorf("found %+v, %v", got, err)
		}
		return tx.Scan([]byte("="), nil, func(key, b []byte) error {
			_, err := fmt.Fprintf(&rows, "%x %x\n", key, b)
			return err
		})
	})
	if err == nil && *update {
		err = os.WriteFile(path, []byte(rows.String()), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if want, err := os.ReadFile(path); err != nil || rows.String() != string(want) {
		t.Errorf("other bytes need another version (%v):\n%swant\n%s", err, &rows, want)
	}
}
