//go:build servers && long

package data_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

func TestStaleStoreRecoversFromThePosition(t *testing.T) {
	forEachLog(t, func(l *lostStore) {
		dir, backup := l.stop(), filepath.Join(l.t.TempDir(), "store")
		must(l.t, os.CopyFS(backup, os.DirFS(dir)))
		l.globex.agent.Up()
		l.changeBefore()
		must(l.t, os.RemoveAll(l.stop()))
		must(l.t, os.CopyFS(dir, os.DirFS(backup)))
		l.wantRecovered(l.changeBothSides())
	})
}

func TestLostStoreMergesNoRowsAndForgetsNoErasure(t *testing.T) {
	forEachLog(t, func(l *lostStore) {
		l.globex.exec(`INSERT INTO items VALUES (60, 'of globex', 0)`)
		must(l.t, os.RemoveAll(l.stop()))
		l.acme.exec(`INSERT INTO items VALUES (50, 'of acme', 0)`)
		l.globex.exec(`INSERT INTO items VALUES (50, 'of globex', 0)`)
		for _, key := range []string{"9", "60"} {
			l.acme.entente("record", "erase", key, "--delete-local", "--yes")
		}
		l.acme.awaitOutput("accepted", 1, "record", "trace", "50")
		l.globex.agent.Up()
		l.wantRows(map[int]string{9: "none", 60: "none"})
		l.globex.awaitOutput("key.collision", 1, "inbox", "--all", "--kind=change,approval", "-o=wide")
		l.acme.awaitRow("items WHERE id = 50 AND name = 'of acme'")
		l.globex.awaitRow("items WHERE id = 50 AND name = 'of globex'")
	})
}

func TestLostStoreWithoutAPositionOverwritesNothing(t *testing.T) {
	forEachLog(t, func(l *lostStore) {
		must(l.t, os.RemoveAll(l.stop()))
		l.globex.administer("DELETE FROM " + l.correlations())
		l.acme.exec(`UPDATE items SET name = 'from acme' WHERE id IN (4, 101)`)
		l.globex.exec(`UPDATE items SET stock = 9 WHERE id IN (5, 102)`)
		l.globex.agent.Up()
		l.wantRows(map[int]string{101: "from acme 0", 102: "first 9"})
		wantText(l.t, rig.Conflicts(l.t, l.globex.agent.API()), " name ")
		// Nothing shows that these are copies of acme's rows.
		l.globex.awaitOutput("key.collision", 1, "inbox", "--json")
		l.acme.awaitRow("items WHERE id = 5 AND stock = 0")
		l.globex.awaitRow("items WHERE id = 5 AND stock = 9")
		l.globex.awaitRow("items WHERE id = 4 AND name = 'first'")
	})
}
