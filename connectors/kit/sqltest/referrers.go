package sqltest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ReferrersSchema returns the tables that [RunReferrers] needs. serial is the definition of a generated bigint primary key.
func ReferrersSchema(serial string) string {
	return `
CREATE TABLE client (id int PRIMARY KEY, code varchar(9) UNIQUE, room int, n int, UNIQUE (room, n));
INSERT INTO client VALUES (1, 'a', 1, 1), (2, 'b', 1, 2), (3, 'c', 2, 1), (4, 'd', 2, 2), (5, 'e', 3, 1), (6, 'f', 3, 2), (7, 'g', 4, 1);
CREATE TABLE bill (id int PRIMARY KEY, client int, FOREIGN KEY (client) REFERENCES client (id) ON DELETE CASCADE);
CREATE TABLE payment (id int PRIMARY KEY, bill int, FOREIGN KEY (bill) REFERENCES bill (id) ON DELETE CASCADE);
CREATE TABLE memo (id int PRIMARY KEY, code varchar(9), FOREIGN KEY (code) REFERENCES client (code) ON DELETE SET NULL ON UPDATE SET NULL);
CREATE TABLE visit (id int PRIMARY KEY, room int, n int, FOREIGN KEY (room, n) REFERENCES client (room, n) ON DELETE CASCADE);
CREATE TABLE loan (id int PRIMARY KEY, client int, FOREIGN KEY (client) REFERENCES client (id));
CREATE TABLE late (id int PRIMARY KEY, client int);
INSERT INTO bill VALUES (1, 1), (2, 7); INSERT INTO payment VALUES (1, 2); INSERT INTO memo VALUES (1, 'b');
INSERT INTO visit VALUES (1, 2, 1); INSERT INTO loan VALUES (1, 4);

CREATE TABLE node (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES node (id) ON DELETE CASCADE);

CREATE TABLE product (code varchar(9) PRIMARY KEY, name varchar(20), cost int);
CREATE TABLE shelf (id int PRIMARY KEY, code varchar(9), FOREIGN KEY (code) REFERENCES product (code) ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE ad (id int PRIMARY KEY, code varchar(9), FOREIGN KEY (code) REFERENCES product (code) ON UPDATE SET NULL ON DELETE SET NULL);
INSERT INTO product VALUES ('MUG', 'Mug', 3), ('CUP', 'Cup', 4); INSERT INTO shelf VALUES (1, 'MUG'); INSERT INTO ad VALUES (1, 'CUP');

CREATE TABLE cart (id ` + serial + `, name varchar(20));
CREATE TABLE cart_line (cart bigint, n int, PRIMARY KEY (cart, n), FOREIGN KEY (cart) REFERENCES cart (id));
CREATE TABLE unit (id int PRIMARY KEY, cart bigint, n int, FOREIGN KEY (cart, n) REFERENCES cart_line (cart, n) ON DELETE CASCADE);
CREATE TABLE label (id int PRIMARY KEY, cart bigint);
INSERT INTO cart (name) VALUES ('Ann'), ('Bob'); INSERT INTO cart_line VALUES (1, 1), (2, 1), (2, 2);
INSERT INTO unit VALUES (1, 1, 1), (2, 2, 2); INSERT INTO label VALUES (1, 1), (2, 2)`
}

// ReferrersScope has the settings that [RunReferrers] changes.
type ReferrersScope struct {
	Table    string
	Cascades []string
	Children map[string]sqlkit.ChildScope
}

// RunReferrers tests that a write changes no row but its own, and the changes of keys. open returns a new object for a table of
// [ReferrersSchema], all of which its account may write.
func RunReferrers(open func(ReferrersScope) *Table) {
	testProtectedRows(open)
	testTree(open(ReferrersScope{Table: "node"}))
	testReplace(open)
	testRenumber(open)
}

// Delete returns a delete.
func Delete(key connectors.Key) connectors.Write {
	return connectors.Write{Kind: connectors.WriteDelete, Key: key}
}

// WantReferrer checks that a foreign key has blocked a write.
func (t *Table) WantReferrer(err error, want connectors.Referrer) {
	t.Helper()
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != connectors.ClassInvalid || !e.ForeignKey || e.Referrer != want {
		t.Errorf("got error %#v, want %+v", err, want)
	}
}

// wantRows checks all rows. Each has its columns in the order of their names.
func (t *Table) wantRows(want string) {
	t.Helper()
	page, err := t.Scan(t.Context(), connectors.Query{})
	t.Must(err)
	rows := lists.Map(page.Items, func(item connectors.Item) string {
		return strings.Join(lists.Map(lists.SortedKeys(item.Record.Fields), func(name string) string { return fmt.Sprint(item.Record.Fields[name]) }), " ")
	})
	if got := strings.ReplaceAll(strings.Join(rows, "; "), `"`, ""); got != want {
		t.Errorf("the rows are %s, want %s", got, want)
	}
}

func cascading(name string) connectors.Referrer {
	return connectors.Referrer{Name: name, Cascades: true}
}

func testProtectedRows(open func(ReferrersScope) *Table) {
	t := open(ReferrersScope{Table: "client"})
	results := t.Write(t.Context(), []connectors.Write{Delete("1"), Delete("2"), Delete("3"), Delete("4"), Delete("5"), Delete("9")})
	for i, want := range []connectors.Referrer{cascading("bill.client"), cascading("memo.code"), cascading("visit.room+n"), {Name: "loan.client"}} {
		t.WantReferrer(results[i].Err, want)
	}
	t.Must(results[4].Err)
	t.WantError(results[5].Err, connectors.ClassNotFound, "", "")

	t.Exec("DROP TABLE late; CREATE TABLE late (id int PRIMARY KEY, client int, FOREIGN KEY (client) REFERENCES client (id) ON DELETE CASCADE); INSERT INTO late VALUES (1, 6)")
	if e, _ := errors.AsType[*connectors.Error](t.Do(Delete("6")).Err); e == nil || e.Referrer.Name != "late.client" {
		t.Errorf("a new foreign key has not blocked the delete: %v", e)
	}
	t.Exec("DROP TABLE late")

	t.WantError(t.Do(Update("2", Fields{"code": value.Text("SECRET")})).Err, connectors.ClassInvalid, "code", "memo.code")
	t.mustDo(Update("6", Fields{"code": value.Text("z")}))
	open(ReferrersScope{Table: "memo"}).wantRows("b 1")
	open(ReferrersScope{Table: "visit"}).wantRows("1 1 2")

	t = open(ReferrersScope{Table: "client", Cascades: []string{"bill.client", "memo.code"}})
	results = t.Write(t.Context(), []connectors.Write{Delete("1"), Delete("2"), Delete("3"), Delete("7")})
	t.Must(errors.Join(results[0].Err, results[1].Err))
	t.WantReferrer(results[2].Err, cascading("visit.room+n"))
	t.WantReferrer(results[3].Err, cascading("payment.bill"))
	open(ReferrersScope{Table: "bill"}).wantRows("7 2")
	open(ReferrersScope{Table: "memo"}).wantRows("null 1")

	// The items of a record go with it, but not the rows that refer to them.
	t = open(ReferrersScope{Table: "cart", Children: map[string]sqlkit.ChildScope{"lines": {Table: "cart_line", Parent: "cart"}}})
	t.WantReferrer(t.Do(Delete("1")).Err, cascading("unit.cart+n"))
	t.WantReferrer(t.Do(Update("1", Fields{"lines": value.Null()})).Err, cascading("unit.cart+n"))
	key := t.mustDo(Create(Fields{"id": value.Int(-1), "lines": connectors.Items([]Fields{{"n": value.Int(1)}})})).Key
	if deleted := t.mustDo(Delete(key)).Deleted; deleted["lines"].Len() != 1 {
		t.Errorf("the delete has returned %v", deleted)
	}
}

func testTree(t *Table) {
	t.Exec("INSERT INTO node VALUES (1, 1), (20, NULL), (21, 20), (30, NULL)")
	deletes := []connectors.Write{Delete("1")}
	for id := 2; id < 12; id++ {
		t.Exec(fmt.Sprintf("INSERT INTO node VALUES (%d, %d)", id, id-1))
		deletes = append(deletes, Delete(connectors.Key(fmt.Sprint(id))))
	}
	for _, r := range t.Write(t.Context(), deletes) {
		t.Must(r.Err)
	}
	results := t.Write(t.Context(), []connectors.Write{Create(Fields{"id": value.Int(31), "parent": value.Text("30")}), Delete("30"), Delete("20")})
	t.WantError(results[0].Err, connectors.ClassInvalid, "parent", "foreign key")
	t.WantReferrer(results[2].Err, cascading("node.parent"))
	t.wantRows("20 null; 21 20")
}

func testReplace(open func(ReferrersScope) *Table) {
	t := open(ReferrersScope{Table: "product"})
	replace := func(old connectors.Key, revision, code string) connectors.Write {
		w := Create(Fields{"code": value.Text(code), "name": value.Text("New")})
		w.Replaces, w.IfRevision = old, revision
		return w
	}
	t.WantError(t.Do(replace("MUG", t.Get("CUP").Revision+"x", "MUG-1")).Err, connectors.ClassConflict, "", "")
	if e, _ := errors.AsType[*connectors.Error](t.Do(replace("MUG", "", "CUP")).Err); e == nil || !e.KeyTaken {
		t.Errorf("a taken key gives the error %v", e)
	}
	ws := []connectors.Write{replace("MUG", t.Get("MUG").Revision, "MUG-1"), replace("CUP", "", "CUP-1"), replace("GONE", "", "POT")}
	for i, r := range t.Write(t.Context(), ws) {
		t.Must(r.Err)
		keys, err := t.Find(t.Context(), ws[i].Correlation)
		if t.Must(err); !slices.Equal(keys, []connectors.Key{r.Key}) || r.Record.Correlation != ws[i].Correlation {
			t.Errorf("create %d is found as %q, and has returned %+v", i, keys, r.Record)
		}
	}
	// The ad would lose its product, so that row is copied.
	t.wantRows("CUP 4 Cup; CUP-1 4 New; MUG-1 3 New; POT null New")
	open(ReferrersScope{Table: "shelf"}).wantRows("MUG-1 1")
	open(ReferrersScope{Table: "ad"}).wantRows("CUP 1")
}

func testRenumber(open func(ReferrersScope) *Table) {
	t := open(ReferrersScope{Table: "cart"})
	var refused []connectors.Key
	key, err := t.Object.(connectors.Renumberer).Renumber(t.Context(), connectors.Renumbering{
		Key: "2", References: []connectors.TableColumn{{Table: "label", Column: "cart"}, {Table: "cart_line", Column: "cart"}},
		InUse: func(key connectors.Key) (bool, error) {
			refused = append(refused, key)
			return len(refused) < 3, nil
		},
	})
	if t.Must(err); len(refused) != 3 || slices.Index(refused, key) != 2 {
		t.Errorf("the new id is %s after trying %q", key, refused)
	}
	for table, want := range map[string]string{"cart": "1 Ann; # Bob", "cart_line": "1 1; # 1; # 2", "unit": "1 1 1; # 2 2", "label": "1 1; # 2"} {
		open(ReferrersScope{Table: table}).wantRows(strings.ReplaceAll(want, "#", string(key)))
	}
	t.Exec("INSERT INTO cart (name) VALUES ('Cy')")

	_, err = open(ReferrersScope{Table: "product"}).Object.(connectors.Renumberer).Renumber(t.Context(), connectors.Renumbering{Key: "POT"})
	t.WantError(err, connectors.ClassInvalid, "", "does not generate its key")
}
