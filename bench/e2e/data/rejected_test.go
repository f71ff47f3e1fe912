//go:build servers && long

package data_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestRejectedTruncateLosesNoNewOrder(t *testing.T) {
	forEachOrderTable(t, func(f *failover, truncate string) {
		before := moment()
		f.a.exec(truncate + insertOrders(1, "real") + "INSERT INTO orders VALUES (500, 'added', 'first')")
		f.a.awaitBrakes(" restored 31")
		if f.a.agent.Verify().ExitCode == 0 || slices.Contains(strings.Fields(f.a.warnings()), admin.CodeVerifyDifferent) {
			f.t.Errorf("verify must fail without a second item, but the warnings are %s", f.a.warnings())
		}
		rejected := moment()
		f.a.entente("inbox", "resolve", "brake.restored", "reject")
		f.awaitCounts(map[string]int{"here = 'first'": 30, "true": 30})
		f.a.exec(insertOrders(1, "next"))
		f.awaitCounts(map[string]int{"here = 'next' AND id > 30": 1})

		f.a.awaitItems("overwritten.discarded 1")
		f.a.entente("inbox", "resolve", "overwritten.discarded", "restore", "--all")
		f.awaitCounts(map[string]int{"id = 1 AND here = 'real'": 1})
		for _, change := range f.a.previewUndo("--since", before).Fields {
			if change.Kind == adminv1.UndoField_KIND_DELETED_RECORD {
				f.t.Errorf("an undo to the time before the accident would bring back a rejected row: %v", change)
			}
		}
		f.a.undo("--since", rejected)
		f.awaitCounts(map[string]int{"id = 500 AND here = 'added'": 1})
		f.wantInSync()
	})
}

// The second database's ids begin far above those that it has received.
func TestRejectedTruncateKeepsTheIDsApart(t *testing.T) {
	forEachOrderTable(t, func(f *failover, _ string) {
		f.b.exec(insertOrders(3, "second"))
		f.awaitCounts(map[string]int{"true": 33})
		f.b.exec("TRUNCATE orders RESTART IDENTITY")
		f.a.awaitBrakes(" restored 33")
		f.a.entente("inbox", "resolve", "brake.restored", "reject")
		f.awaitCounts(map[string]int{"true": 33})
		f.b.exec(insertOrders(1, "next"))
		f.awaitCounts(map[string]int{"here = 'next' AND id = (SELECT max(id) + 1 FROM orders WHERE here = 'second')": 1})
		f.wantInSync()
	})
}

func TestStatusPrintsTheStatementForARestartedSequence(t *testing.T) {
	forEachOrderTable(t, func(f *failover, truncate string) {
		statement := "AUTO_INCREMENT = "
		if f.a.kind == postgres {
			statement = "setval("
			f.a.exec("REVOKE USAGE ON SEQUENCE orders_id_seq FROM entente")
		}
		f.a.exec(truncate)
		f.a.awaitBrakes(" restored 30")
		f.a.entente("inbox", "resolve", "brake.restored", "reject")
		f.awaitCounts(map[string]int{"true": 30})
		f.a.awaitOutput(statement, 1, "status", "--details")
	})
}
