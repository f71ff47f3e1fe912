//go:build servers && long

package up_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Each change concerns the pact, both systems, or all three, and the process dies at a random moment of it.
func TestKillDuringApplyLeavesTheOldSetupOrTheNew(t *testing.T) {
	binary, dir := rig.Binary(t), rig.Dir(t)
	const rounds = 30
	columns := ""
	for i := range rounds {
		columns += fmt.Sprintf("ALTER TABLE customers ADD c%d TEXT;", i)
	}
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema)
	in := start(t, binary, dir)
	in.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	copied := openSQLite(t, filepath.Join(dir, "copy.db"))
	copied.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	shop.run(columns)
	copied.run(columns)

	// shown returns the column's line in the table of fields.
	shown := func(column string) string {
		line := regexp.MustCompile(`(?m)^customer\.` + column + ` .*`).FindString(in.Entente("sync", "show", "shop-copy"))
		return strings.Join(strings.Fields(strings.TrimPrefix(line, "customer."+column)), " ")
	}
	window, applied, last := 200*time.Millisecond, 0, ""
	for i := range rounds {
		column := fmt.Sprint("c", i)
		edit := &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_ADD, Record: "customer", Choices: []*adminv1.FieldEdit_Choice{{System: "shop", Value: column}, {System: "copy", Value: column}}}
		old, next := "", column+" <-> "+column
		if last != "" {
			edit = &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_REMOVE, Record: "customer", Field: last}
			column, old, next, last = last, last+" <-> "+last, "- -", ""
		}
		result, api := make(chan error), in.API()
		go func() {
			_, err := api.ApplyChange(t.Context(), &adminv1.SyncChange{Pact: "shop-copy", Fields: []*adminv1.FieldEdit{edit}})
			result <- err
		}()
		time.Sleep(rand.N(window))
		must(t, in.Kill())
		err := <-result
		in = start(t, binary, dir)
		shop.run(fmt.Sprintf("UPDATE orders SET note = 'n%d' WHERE id = 1", i))
		copied.await(fmt.Sprintf("1:Zoë:n%d 2:Ana:gift 3:Ana:late", i))

		// The window follows the moment of the commit, which depends on the machine.
		switch got := shown(column); {
		case got == next:
			if applied, window = applied+1, window*2/3; old == "" {
				last = column
			}
		case got == old && err != nil:
			window = window * 3 / 2
		default:
			t.Fatalf("round %d: after %v, %s is %q, want %q or %q", i, err, column, got, old, next)
		}
	}
	if t.Logf("%d of %d changes were made", applied, rounds); applied == 0 || applied == rounds {
		t.Error("the kills have missed the commits")
	}
}
