package sqltest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

// WritesSchema has the tables that [RunWrites] needs. The caller adds a foreign key from store.manager_id to
// staff, and a trigger named sell that subtracts the n of a new sale from the stock unless its note is "it's free".
const WritesSchema = `
CREATE TABLE seat (id int PRIMARY KEY, mail varchar(20) NOT NULL UNIQUE CHECK (mail LIKE '%@x'), list int NOT NULL,
	place smallint NOT NULL CHECK (place BETWEEN 0 AND 200), tag int UNIQUE, UNIQUE (list, place));
INSERT INTO seat VALUES (1, 'a@x', 1, 1, 1), (2, 'b@x', 1, 2, 2), (3, 'c@x', 1, 3, 3), (4, 'd@x', 1, 4, 4);
CREATE TABLE stock (sku varchar(20) PRIMARY KEY, qty int);
INSERT INTO stock VALUES ('A', 100);
CREATE TABLE sale (id int PRIMARY KEY, sku varchar(20), n int, note varchar(20), FOREIGN KEY (sku) REFERENCES stock (sku));
CREATE TABLE card (id int PRIMARY KEY, name varchar(20), note varchar(20) DEFAULT 'new', price decimal(8, 2), twice int GENERATED ALWAYS AS (id * 2) STORED);
INSERT INTO card (id, name, note, price) VALUES (1, 'Ann', NULL, 1.5), (2, 'Bob', 'own', NULL);
CREATE TABLE store (id int PRIMARY KEY, manager_id int NOT NULL /* store */);
CREATE TABLE staff (id int PRIMARY KEY, store_id int NOT NULL, FOREIGN KEY (store_id) REFERENCES store (id));
`

// RunWrites tests swaps, triggers and cycles of foreign keys. open returns a new object for a table of
// [WritesSchema] with a value of the scope setting triggers.
func RunWrites(open func(table, triggers string) *Table) {
	testSwaps(open("seat", ""))
	testTriggers(open)
	testDeletedValues(open("card", ""))

	store, staff := open("store", ""), open("staff", "")
	store.mustDo(Create(Fields{"id": value.Int(1), "manager_id": value.Text("7")}))
	staff.mustDo(Create(Fields{"id": value.Int(7), "store_id": value.Text("1")}))
	staff.WantError(staff.Do(Update("7", Fields{"store_id": value.Text("2")})).Err, connectors.ClassInvalid, "store_id", "foreign key")
}

// A delete returns the columns that are not selected too, and a create takes them back.
func testDeletedValues(t *Table) {
	before := []Fields{t.Get("1").Fields, t.Get("2").Fields}
	sel := connectors.Selection{Fields: []string{"id", "name"}}
	for i, r := range t.Write(t.Context(), []connectors.Write{
		{Kind: connectors.WriteDelete, Key: "1", Select: sel}, {Kind: connectors.WriteDelete, Key: "2", Select: sel},
	}) {
		t.Must(r.Err)
		w := Create(r.Deleted)
		w.Select = sel
		t.mustDo(w)
		if after := t.Get(r.Key).Fields; !maps.EqualFunc(before[i], after, value.Value.Equal) {
			t.Errorf("row %s came back as %v, want %v", r.Key, after, before[i])
		}
	}
}

func testSwaps(t *Table) {
	set := func(key connectors.Key, pairs ...any) connectors.Write {
		w := Update(key, Fields{})
		w.IfRevision = t.Get(key).Revision
		for pair := range slices.Chunk(pairs, 2) {
			if n, ok := pair[1].(int); ok {
				w.Fields[fmt.Sprint(pair[0])] = value.Int(int64(n))
			} else {
				w.Fields[fmt.Sprint(pair[0])] = value.Text(fmt.Sprint(pair[1]))
			}
		}
		return w
	}
	apply := func(name string, failures int, want string, ws ...connectors.Write) {
		t.Helper()
		var errs []error
		for _, r := range t.Write(t.Context(), ws) {
			if r.Err != nil {
				errs = append(errs, r.Err)
			} else if r.Record != nil && r.Revision != t.Get(r.Key).Revision {
				t.Errorf("%s: row %s has another revision than its write returned", name, r.Key)
			}
		}
		page, err := t.Scan(t.Context(), connectors.Query{})
		t.Must(err)
		var rows []string
		for _, item := range page.Items {
			f := item.Record.Fields
			rows = append(rows, fmt.Sprintf("%s%d%d", strings.TrimSuffix(f["mail"].AsText(), "@x"), f["place"].AsInt(), f["tag"].AsInt()))
		}
		if got := strings.Join(rows, " "); got != want || len(errs) != failures {
			t.Fatalf("%s: the rows are %s, want %s; errors: %v", name, got, want, errors.Join(errs...))
		}
	}
	apply("swap", 0, "b11 a22 c34 d43", set("1", "mail", "b@x"), set("3", "tag", 4), set("2", "mail", "a@x"), set("4", "tag", 3))
	apply("rotation", 0, "b21 a32 c44 d13", set("1", "place", 2), set("2", "place", 3), set("3", "place", 4), set("4", "place", 1))
	apply("shift", 0, "b31 a42 c54 d23", set("1", "place", 3), set("4", "place", 2), set("3", "place", 5), set("2", "place", 4))
	apply("two indexes", 0, "a41 b32 c54 d23", set("1", "mail", "a@x", "place", 4), set("2", "mail", "b@x", "place", 3))
	apply("half of a rotation", 2, "a41 b32 c54 d23", set("1", "mail", "b@x"), set("2", "mail", "c@x"))
	apply("swap with a bad value", 2, "a41 b32 c54 d23", set("1", "mail", "b@x"), set("2", "mail", "a@x", "tag", 3))
	apply("takeover", 0, "a41 b32 c54 d20",
		Create(Fields{"id": value.Int(5), "mail": value.Text("d@x"), "list": value.Int(1), "place": value.Int(2)}),
		connectors.Write{Kind: connectors.WriteDelete, Key: "4"})
}

func testTriggers(open func(table, triggers string) *Table) {
	sale := func(id int64, sku string) connectors.Write {
		return Create(Fields{"id": value.Int(id), "sku": value.Text(sku), "n": value.Int(1)})
	}
	wantStock := func(want int64) {
		t := open("stock", "")
		t.Helper()
		if got := t.Get("A").Fields["qty"].AsInt(); got != want {
			t.Fatalf("the stock is %d, want %d", got, want)
		}
	}
	t := open("sale", "")
	t.WantError(t.Do(sale(1, "A")).Err, connectors.ClassUnavailable, "", "triggers (sell) would run a second time")
	_, errWrites := t.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"n"}, Deletes: true})
	t.WantError(errWrites, connectors.ClassUnavailable, "", "nothing is written to table")
	wantStock(100)

	t = open("sale", sqlkit.TriggersRun)
	t.mustDo(sale(1, "A"))
	wantStock(99)

	t = open("sale", "")
	l, err := t.Object.(sqlkit.Describer).Describe(t.Context())
	t.Must(err)
	t.Exec(strings.Join(l.TriggerSetup(), ";\n"))
	_, errWrites = t.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"n"}, Deletes: true})
	t.Must(errWrites)
	results := t.Write(t.Context(), []connectors.Write{sale(2, "A"), sale(3, "SECRET"), sale(4, "A")})
	t.Must(errors.Join(results[0].Err, results[2].Err))
	t.WantError(results[1].Err, connectors.ClassInvalid, "sku", "foreign key")
	wantStock(99)

	t.Exec("INSERT INTO sale VALUES (5, 'A', 10, 'paid'), (6, 'A', 20, 'it''s free')")
	wantStock(89)
}
