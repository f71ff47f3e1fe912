//go:build servers && long

package mysql_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/mysql"
	"github.com/entente-sync/entente/crdt/value"
)

func TestEachColumnHasTheTimeOfItsEntry(t *testing.T) {
	var columns, sets []string
	for _, c := range [][3]string{
		{"i", "int", "-5"},
		{"u", "bigint unsigned", "18446744073709551615"},
		{"z", "int zerofill", "7"},
		{"flag", "boolean", "true"},
		{"price", "decimal(10,2)", "-0.5"},
		{"whole", "decimal(12,0)", "1000000001"},
		{"f", "float", "1.1"},
		{"d", "double", "1e20"},
		{"bits", "bit(9)", "257"},
		{"v", "varchar(9)", "'Zoë'"},
		{"blank", "varchar(9)", "''"},
		{"c", "char(5)", "'a '"},
		{"latin", "text CHARACTER SET latin1", "'Zoë'"},
		{"b", "binary(4)", "'a'"},
		{"data", "blob", "x'00ff'"},
		{"e", "enum('x','y')", "'y'"},
		{"s", "set('x','y')", "'x,y'"},
		{"j", "json", `'{"a":  1}'`},
		{"day", "date", "'2026-01-02'"},
		{"wall", "datetime(3)", "'2026-01-02 03:04:05'"},
		{"ts", "timestamp NULL", "'2026-01-02 03:04:05'"},
		{"span", "time(2)", "'-01:02:03'"},
		{"y", "year", "2026"},
		{"cleared", "int DEFAULT 1", "NULL"},
	} {
		columns, sets = append(columns, c[0]+" "+c[1]), append(sets, c[0]+" = "+c[2])
	}
	schema := "CREATE TABLE items (id int PRIMARY KEY, kept int, later int, " + strings.Join(columns, ", ") + "); INSERT INTO items (id) VALUES (1)"
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		f.AwaitRow("1")
		f.reopen()
		began := time.Now()
		f.Exec("UPDATE items SET " + strings.Join(sets, ", "))
		ended := time.Now()
		time.Sleep(2 * time.Second) // MariaDB logs whole seconds
		f.Exec("UPDATE items SET later = 1")
		items, _ := f.AwaitRow("1")
		edits := items[0].Record.Edits // a later page lacks the entries that the cursor has passed
		for _, column := range append(columns, "later", "kept") {
			name, _, _ := strings.Cut(column, " ")
			i := slices.IndexFunc(edits, func(e connectors.FieldEdit) bool { return e.Field == name })
			if (i < 0) != (name == "kept") {
				f.Errorf("%s has the edit at index %d", column, i)
			} else if i >= 0 {
				const margin = 400 * time.Millisecond // for measuring the server's clock
				e := edits[i]
				if isFirst := !e.At.Before(began.Add(-margin)) && !e.At.Add(-e.Uncertainty).After(ended.Add(margin)); isFirst == (name == "later") {
					f.Errorf("%s has %+v, and the first update ran from %v to %v", column, e, began, ended)
				}
				if (e.Uncertainty == 0) != f.isMySQL() {
					f.Errorf("%s has the uncertainty %v", column, e.Uncertainty)
				}
			}
		}
	})
}

func TestDefaultsAreInTheConnectionsZone(t *testing.T) {
	const schema = `CREATE TABLE items (taken timestamp(3) NOT NULL DEFAULT '2000-01-01', id int, sent timestamp(6) NULL, wall datetime,
		made datetime DEFAULT CURRENT_TIMESTAMP, touched datetime ON UPDATE CURRENT_TIMESTAMP, PRIMARY KEY (taken, id))`
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		f.env.Options = mysql.Options{Mode: f.mode, TimeZone: "Asia/Tokyo"}
		f.reopen()
		at, sel := time.Date(2026, 3, 4, 5, 6, 7, 125e6, time.UTC), connectors.Selection{Fields: []string{"taken", "id", "sent", "wall"}}
		const isTokyoNow = ", UTC_TIMESTAMP() + INTERVAL 9 HOUR)) < 10 FROM items"

		create := sqltest.Create(fields{"taken": value.Time(at), "id": value.Int(1), "sent": value.Time(at), "wall": value.Time(at.Truncate(time.Second))})
		create.Select = sel
		created := f.Do(create)
		f.Must(created.Err)
		f.want("SELECT concat_ws(' ', UNIX_TIMESTAMP(taken), UNIX_TIMESTAMP(sent), wall) FROM items", "1772600767.125 1772600767.125000 2026-03-04 14:06:07")
		f.want("SELECT abs(TIMESTAMPDIFF(MINUTE, made"+isTokyoNow, "1")

		update := sqltest.Update(created.Key, fields{"sent": value.Time(at.Add(time.Hour))})
		update.Select = sel
		f.Must(f.Do(update).Err)
		f.want("SELECT UNIX_TIMESTAMP(sent) FROM items", "1772604367.125000")
		f.want("SELECT abs(TIMESTAMPDIFF(MINUTE, touched"+isTokyoNow, "1")
		if got := f.Get(created.Key).Fields["taken"]; !got.Equal(value.Time(at)) {
			f.Errorf("the key is read as %v", got)
		}

		f.Must(f.Do(connectors.Write{Kind: connectors.WriteDelete, Key: created.Key}).Err)
		f.want("SELECT count(*) FROM items", "0")
	})
}

// A cycle of required foreign keys is inserted without their check, which is a second setting of the statement.
func TestACycleIsInsertedInTheConnectionsZone(t *testing.T) {
	const schema = `CREATE TABLE stores (id int PRIMARY KEY, manager int NOT NULL, made datetime DEFAULT CURRENT_TIMESTAMP);
		CREATE TABLE staff (id int PRIMARY KEY, store int NOT NULL, FOREIGN KEY (store) REFERENCES stores (id));
		ALTER TABLE stores ADD FOREIGN KEY (manager) REFERENCES staff (id)`
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		f.env.Options, f.scope.NoRefs = mysql.Options{Mode: f.mode, TimeZone: "-05:00"}, []string{"*"}
		f.reopen()
		f.Must(f.Do(sqltest.Create(fields{"id": value.Int(1), "manager": value.Int(2)})).Err)
		f.want("SELECT abs(TIMESTAMPDIFF(MINUTE, made, UTC_TIMESTAMP() - INTERVAL 5 HOUR)) < 10 FROM stores", "1")
	})
}
