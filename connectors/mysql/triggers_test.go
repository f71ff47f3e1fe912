//go:build servers && long

package mysql_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/mysql"
)

func TestSwapsTriggersAndCycles(t *testing.T) {
	const schema = sqltest.WritesSchema + `ALTER TABLE store ADD FOREIGN KEY (manager_id) REFERENCES staff (id);
		CREATE TRIGGER sell AFTER INSERT ON sale FOR EACH ROW BEGIN
			DECLARE free bool DEFAULT NEW.note <=> 'it''s free';
			UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku AND NOT free;
		END`
	onEachServer(t, pollMode, schema, func(f *fixture) {
		sqltest.RunWrites(func(table, triggers string) *sqltest.Table {
			f.env.State = &connectors.MemoryState{}
			o, err := f.openScope(mysql.Scope{Table: table, Triggers: triggers})
			f.Must(err)
			return &sqltest.Table{T: f.T, Object: o.(sqltest.Object), Exec: f.Exec}
		})
	})
}

// openScope opens an object on a connection of its own.
func (f *fixture) openScope(scope mysql.Scope) (connectors.Object, error) {
	conn, err := mysql.Spec().Open(f.env)
	f.Must(err)
	f.Cleanup(func() { _ = conn.Close() })
	return conn.Object(connectors.ObjectConfig{Name: scope.Table, Scope: scope})
}

func TestHiddenTriggersStopWrites(t *testing.T) {
	onEachServer(t, pollMode, itemsSchema+"; CREATE TRIGGER fill BEFORE INSERT ON items FOR EACH ROW SET NEW.qty = 1", func(f *fixture) {
		f.Exec("REVOKE TRIGGER ON items FROM $USER")
		for _, remedy := range []string{"GRANT TRIGGER ON `items`", "IF @entente_agent IS NULL"} {
			l, err := f.Object.(sqlkit.Describer).Describe(f.Context())
			f.Must(err)
			f.WantError(f.Do(sqltest.Create(named("a"))).Err, connectors.ClassUnavailable, "", remedy)
			f.Exec(strings.Join(l.TriggerSetup(), ";\n"))
		}
		_, errWrites := f.CheckWrites(f.Context(), connectors.Needs{Fields: []string{"name"}, Deletes: true})
		f.Must(errWrites)
		f.Must(f.Do(sqltest.Create(named("a"))).Err)
		f.want("SELECT qty FROM items", "NULL")
	})
}

func TestUpdateKeepsASyncedTimestamp(t *testing.T) {
	const schema = `CREATE TABLE items (id int PRIMARY KEY, name varchar(20),
			synced datetime DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP, own datetime DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP);
		INSERT INTO items (id) VALUES (1)`
	onEachServer(t, pollMode, schema, func(f *fixture) {
		w := sqltest.Update("1", named("a"))
		w.Select.Fields = []string{"name", "synced"}
		f.Must(f.Do(w).Err)
		f.want("SELECT concat(synced, ' ', own > synced) FROM items", "2020-01-01 00:00:00 1")
	})
}
