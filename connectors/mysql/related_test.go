//go:build servers

package mysql_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
)

// InnoDB refuses to delete a row that refers to itself.
func TestDeleteRowThatRefersToItself(t *testing.T) {
	const schema = `CREATE TABLE items (id bigint AUTO_INCREMENT PRIMARY KEY, parent_id bigint, FOREIGN KEY (parent_id) REFERENCES items (id));
		INSERT INTO items VALUES (1, 1), (2, 2), (3, 2)`
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		f.Must(f.Do(connectors.Write{Kind: connectors.WriteDelete, Key: "1"}).Err)
		f.WantError(f.Do(connectors.Write{Kind: connectors.WriteDelete, Key: "2"}).Err, connectors.ClassInvalid, "", "still refer")
		f.want("SELECT group_concat(id, '>', parent_id ORDER BY id) FROM items", "2>2,3>2")
	})
}

func TestRelatedTables(t *testing.T) {
	modes := bothModes
	if testing.Short() {
		modes = binlogMode
	}
	onEachServer(t, modes, strings.Join(sqltest.Schema("bigint AUTO_INCREMENT PRIMARY KEY"), ";"), func(f *fixture) {
		f.scope.Table, f.scope.Children, f.scope.Counters = "items", sqltest.Children(), []string{"stock"}
		f.reopen()
		sqltest.Run(f.Table)

		before := f.Get("2").KeySpace
		f.Exec("TRUNCATE item_lines")
		r, err := connectors.ReadOne(f.Context(), f, "2", connectors.Selection{Fields: []string{"lines"}})
		f.Must(err)
		if r.KeySpace == before {
			f.Error("the key space survived a TRUNCATE of the child table")
		}
	})
}
