package compat_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/upgrade"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Running the program shows little of what expires, such as history, and nothing of the databases, whose servers are not archived.
// So this test compares the rows of each agent's store before and after its conversion.
func testRowsStay(t *testing.T, r release) {
	// The prefixes of the tables that each store must have rows in: J is the journal, h the holds, x the conflicts, i the
	// intents, l the links, and s the systems' states, which have their positions.
	for dir, tables := range map[string]string{"pair/acme": "Jhxls", "tickets/acme": "Jxils", "tickets/globex": "Jls", "up/up": "s", "databases/up": "s"} {
		archive, site, _ := strings.Cut(dir, "/")
		original, converted := filepath.Join(r.unpack(t, archive), site, "data", "store"), filepath.Join(r.unpack(t, archive), site, "data", "store")
		must(t, upgrade.Convert(t.Context(), converted, func(binding []byte) ([]byte, error) { return binding, nil }, func(int) {}))
		before, after := readRows(t, original), readRows(t, converted)
		found := map[rune]bool{}
		for key, value := range before {
			found[rune(key[0])] = true
			// These tables of 0.2 have packed shadows or intents, former links, or hidden scopes.
			isConverted := r.isV02() && strings.Contains("@frDiI~^2l*", key[:1])
			if now, ok := after[key]; !isConverted && now != value || !ok && key[0] != '*' {
				t.Errorf("%s: the row %q has changed", dir, key)
			}
		}
		for _, prefix := range tables {
			if !found[prefix] {
				t.Errorf("%s has no row in the table %c", dir, prefix)
			}
		}
		db, err := store.Open(converted)
		must(t, err)
		must(t, db.Verify(t.Context()))
		must(t, db.Close())
	}
}

// readRows returns the rows of a store of any format, which it spoils.
func readRows(t *testing.T, dir string) map[string]string {
	rows := map[string]string{}
	must(t, store.Convert(dir, atomicfile.Space, func(db *store.Badger, _ int) error {
		return db.View(func(tx store.Tx) error {
			return tx.Scan(nil, nil, func(key, value []byte) error {
				rows[string(key)] = string(value)
				return nil
			})
		})
	}))
	return rows
}
