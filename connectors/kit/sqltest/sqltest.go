// Package sqltest has the tests that every SQL connector must pass on its real database, in addition to
// the conformance suite: references, child tables, constraints and deltas. [Server] runs such a database.
//
// Within connectors, it may import connectors, conformance and sqlkit.
package sqltest

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

// Schema returns the tables that [Run] needs. serial is the definition of a generated integer primary key.
func Schema(serial string) []string {
	return []string{
		"CREATE TABLE customers (id " + serial + ", name varchar(50))",
		"CREATE TABLE products (sku varchar(20) NOT NULL PRIMARY KEY)",
		"CREATE TABLE items (id " + serial + `, code varchar(20) UNIQUE, customer_id bigint, payer_id bigint, total decimal(12, 2), stock int,
			FOREIGN KEY (customer_id) REFERENCES customers (id), FOREIGN KEY (payer_id) REFERENCES customers (id))`,
		"CREATE TABLE item_lines (id " + serial + `, item_id bigint, n int NOT NULL, sku varchar(20), quantity int NOT NULL DEFAULT 1, note varchar(50),
			FOREIGN KEY (item_id) REFERENCES items (id), FOREIGN KEY (sku) REFERENCES products (sku))`,
		"INSERT INTO customers (name) VALUES ('Ann')",
		"INSERT INTO products VALUES ('A'), ('B'), ('C,1')",
	}
}

// Children is the scope setting children for the table items. Its setting counters must list stock.
func Children() map[string]sqlkit.ChildScope {
	return map[string]sqlkit.ChildScope{"lines": {Table: "item_lines", Parent: "item_id", Position: "n"}}
}

// Object is an object of an SQL connector.
type Object interface {
	connectors.Object
	connectors.Source
	connectors.Sink
	connectors.Finder
	connectors.AbsenceChecker
	connectors.Discoverer
	connectors.Checker
	connectors.WriteChecker
}

// Fields holds the values of a row or an item.
type Fields = map[string]value.Value

// Table is an object under test.
type Table struct {
	*testing.T
	Object
	// Exec runs a statement as another user, and fails the test if that fails.
	Exec func(sql string)
	// Cursor is where Await continues.
	Cursor connectors.Cursor
}

// Must fails the test if err is not nil.
func (t *Table) Must(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Get reads a row.
func (t *Table) Get(key connectors.Key) connectors.Record {
	t.Helper()
	r, err := connectors.ReadOne(t.Context(), t, key, connectors.Selection{})
	t.Must(err)
	return r
}

// Do performs a write.
func (t *Table) Do(w connectors.Write) connectors.WriteResult {
	return connectors.WriteOne(t.Context(), t, w)
}

// mustDo is like Do, but fails the test if the write fails.
func (t *Table) mustDo(w connectors.Write) connectors.WriteResult {
	t.Helper()
	result := t.Do(w)
	t.Must(result.Err)
	return result
}

// newItem returns a create of a row that has only a code.
func newItem(code string) connectors.Write { return Create(Fields{"code": value.Text(code)}) }

// Create returns a create with a new correlation.
func Create(fields Fields) connectors.Write {
	return connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation(), Fields: fields}
}

// Update returns an update.
func Update(key connectors.Key, fields Fields) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}
}

func correlation() string { return hex.EncodeToString([]byte(rand.Text()))[:32] }

// Await reads changes until one satisfies ok, and then until no more are available. It retries while the
// database is unavailable, and starts again if the cursor expires, which it reports. It returns all items.
func (t *Table) Await(what string, ok func(connectors.Item) bool) (items []connectors.Item, expired bool) {
	t.Helper()
	var last error
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(2 * time.Millisecond) {
		page, err := t.Changes(t.Context(), connectors.Query{Cursor: t.Cursor})
		switch last = err; connectors.ClassOf(err) {
		case connectors.ClassCursorExpired:
			t.Cursor, expired = nil, true
		case connectors.ClassUnavailable:
		default:
			t.Must(err)
			t.Cursor, items = page.Next, append(items, page.Items...)
			if !page.More && slices.ContainsFunc(items, ok) {
				return items, expired
			}
		}
	}
	t.Fatalf("timed out waiting for %s; last error: %v", what, last)
	return nil, false
}

// AwaitRow is Await for the current state of a row.
func (t *Table) AwaitRow(key connectors.Key) (items []connectors.Item, expired bool) {
	t.Helper()
	return t.Await("row "+string(key), func(item connectors.Item) bool { return item.Key == key && item.Revision == t.Get(key).Revision })
}

// WantError checks the class and the field of err, and that its text has part but not the word SECRET.
func (t *Table) WantError(err error, class connectors.Class, field, part string) {
	t.Helper()
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != class || e.Field != field || !strings.Contains(e.Error(), part) || strings.Contains(e.Error(), "SECRET") {
		t.Errorf("got error %v, want class %s, field %q, %q and no values", err, class, field, part)
	}
}

// Run tests an object for the table items of [Schema].
func Run(t *Table) {
	t.Must(t.Check(t.Context()))
	_, errWrites := t.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"code", "lines"}, Deletes: true})
	t.Must(errWrites)
	testSchema(t)
	testChildren(t)
	testChildChanges(t)
	testViolations(t)
	testDeltas(t)
	testFindDeleted(t)
	testAbsent(t)
	testGivenKeys(t)
}

func testAbsent(t *Table) {
	kept, deleted := t.mustDo(newItem("present")), t.mustDo(newItem("absent"))
	t.Exec("DELETE FROM items WHERE code = 'absent'")
	absent, err := t.Absent(t.Context(), []connectors.Key{kept.Key, deleted.Key, "no number"})
	t.Must(err)
	if want := []connectors.Key{deleted.Key, "no number"}; !slices.Equal(absent, want) {
		t.Errorf("absent keys %v, want %v", absent, want)
	}
}

// testGivenKeys inserts rows with their own values for a generated key.
func testGivenKeys(t *Table) {
	row := func(id int64, code string) connectors.Write {
		return Create(Fields{"id": value.Int(id), "code": value.Text(code)})
	}
	results := t.Write(t.Context(), []connectors.Write{row(0, "zero"), row(5000, "given"), Create(Fields{"id": value.Int(-1)})})
	for i, want := range []connectors.Key{"0", "5000", "-1"} {
		if t.Must(results[i].Err); results[i].Key != want {
			t.Errorf("the key is %s, want %s", results[i].Key, want)
		}
	}
	for i, r := range t.Write(t.Context(), []connectors.Write{row(0, "other"), row(5000, "zero"), row(5001, "zero")}) {
		if e, _ := errors.AsType[*connectors.Error](r.Err); e == nil || !e.Taken || e.KeyTaken != (i < 2) {
			t.Errorf("write %d: %#v", i, e)
		}
	}
}

// testFindDeleted checks that Find shows a create whose row a user has deleted, before and after the
// delete is listed.
func testFindDeleted(t *Table) {
	w := newItem("deleted")
	wantFound := func(w connectors.Write, want ...connectors.Key) {
		t.Helper()
		keys, err := t.Find(t.Context(), w.Correlation)
		if t.Must(err); !slices.Equal(keys, want) {
			t.Errorf("Find returned %v, want %v", keys, want)
		}
	}
	byAgent := newItem("by the agent")
	key, own, later := t.mustDo(w).Key, t.mustDo(byAgent).Key, t.mustDo(newItem("later")).Key
	t.mustDo(connectors.Write{Kind: connectors.WriteDelete, Key: own})
	t.Exec("DELETE FROM items WHERE code = 'deleted'")
	wantFound(w, key)
	t.Exec("UPDATE items SET stock = 1 WHERE code = 'later'")
	t.AwaitRow(later)
	wantFound(w, key)
	wantFound(byAgent)
	again := t.mustDo(w).Key // as for a restored record
	wantFound(w, again)
}

func testSchema(t *Table) {
	schema, err := t.Discover(t.Context())
	t.Must(err)
	var got []string
	for _, f := range schema.Fields {
		for _, f := range append([]connectors.FieldSchema{f}, f.Items...) {
			if f.Kind == connectors.FieldRef || f.Kind == connectors.FieldItems {
				got = append(got, f.Name+":"+strings.TrimPrefix(f.Target, "public."))
			}
		}
	}
	if want := []string{"customer_id:customers", "lines:", "sku:products", "payer_id:customers"}; !slices.Equal(got, want) {
		t.Errorf("references and items: %q, want %q", got, want)
	}
}

func line(sku string) Fields { return Fields{"sku": value.Text(sku)} }

func lines(items ...Fields) Fields { return Fields{"lines": connectors.Items(items)} }

func (t *Table) wantLines(r connectors.Record, want string) []Fields {
	t.Helper()
	items, _ := connectors.ItemsOf(r.Fields["lines"])
	var got []string
	for _, it := range items {
		got = append(got, fmt.Sprintf("%d:%s*%d%s", it["n"].AsInt(), it["sku"].AsText(), it["quantity"].AsInt(), it["note"].AsText()))
	}
	if strings.Join(got, " ") != want {
		t.Fatalf("the lines are %q, want %q", got, want)
	}
	return items
}

func testChildren(t *Table) {
	total, _ := value.ParseDecimal("1234567890.12")
	w := Create(lines(Fields{"sku": value.Text("B"), "note": value.Text("!")}, line("A")))
	w.Fields["customer_id"], w.Fields["total"] = value.Text("1"), total
	created := t.mustDo(w)
	r := t.Get(created.Key)
	if !r.Fields["customer_id"].Equal(value.Text("1")) || !r.Fields["total"].Equal(total) || r.Revision != created.Revision {
		t.Errorf("after the create with revision %s: %+v", created.Revision, r)
	}
	items := t.wantLines(r, "1:B*1! 2:A*1")

	items[0]["quantity"] = value.Int(3)
	delete(items[0], "note")
	w = Update(r.Key, lines(line(`"C,1"`), items[0]))
	w.IfRevision = r.Revision
	updated := t.mustDo(w)
	if after := t.wantLines(*updated.Record, `1:B*3 3:"C,1"*1`); !after[0]["id"].Equal(items[0]["id"]) {
		t.Error("a changed line lost its id")
	}
	t.WantError(t.Do(w).Err, connectors.ClassConflict, "", "")

	t.mustDo(Update(r.Key, Fields{"code": value.Text("kept")}))
	t.wantLines(t.Get(r.Key), `1:B*3 3:"C,1"*1`)
	t.mustDo(connectors.Write{Kind: connectors.WriteDelete, Key: r.Key})
	t.WantError(t.Do(Update(r.Key, lines(line("A")))).Err, connectors.ClassNotFound, "", "")
}

// A change of a child row is a change of its parent.
func testChildChanges(t *Table) {
	key, other := t.Do(Create(nil)).Key, t.Do(Create(nil)).Key
	t.Exec("UPDATE items SET stock = 0")
	t.AwaitRow(key)
	for _, step := range []struct {
		sql  string
		key  connectors.Key
		want string
	}{
		{"INSERT INTO item_lines (item_id, n, sku) VALUES (" + string(key) + ", 1, 'A'), (NULL, 1, 'B')", key, "1:A*1"},
		{"UPDATE item_lines SET quantity = 2", key, "1:A*2"},
		{"UPDATE item_lines SET item_id = " + string(other) + " WHERE sku = 'A'", key, ""},
		{"DELETE FROM item_lines", other, ""},
	} {
		w := Update(step.key, lines())
		w.IfRevision = t.Get(step.key).Revision
		t.Exec(step.sql)
		if _, expired := t.AwaitRow(step.key); expired {
			t.Errorf("the cursor expired after %s", step.sql)
		}
		t.WantError(t.Do(w).Err, connectors.ClassConflict, "", "")
		t.wantLines(t.Get(step.key), step.want)
	}
}

// A rejected write names its column, leaves nothing behind, and does not affect its batch.
func testViolations(t *Table) {
	t.mustDo(newItem("SECRET"))
	badLine := lines(line("A"), line("SECRET"))
	badLine["code"] = value.Text("free")
	results := t.Write(t.Context(), []connectors.Write{
		Create(lines(line("A"))),
		Create(Fields{"code": value.Text("SECRET"), "stock": value.Int(1)}),
		Create(Fields{"customer_id": value.Text("1"), "payer_id": value.Text("77")}),
		Create(badLine),
		Create(lines(Fields{"color": value.Text("SECRET")})),
		newItem("last"),
	})
	t.Must(errors.Join(results[0].Err, results[5].Err, t.Do(newItem("free")).Err))
	t.WantError(results[1].Err, connectors.ClassInvalid, "code", "unique")
	t.WantError(results[2].Err, connectors.ClassInvalid, "payer_id", "foreign key")
	t.WantError(results[3].Err, connectors.ClassInvalid, "lines", "column sku")
	t.WantError(results[4].Err, connectors.ClassInvalid, "lines", "no column color")
	for i, r := range results {
		if e, ok := errors.AsType[*connectors.Error](r.Err); ok && (e.Taken != (i == 1) || e.KeyTaken || e.ForeignKey != (i == 2 || i == 3)) {
			t.Errorf("write %d: %#v", i, e)
		}
	}
	t.wantLines(t.Get(results[0].Key), "1:A*1")
}

func testDeltas(t *Table) {
	key := t.Do(Create(nil)).Key
	add := func(by int64) connectors.Write {
		return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Correlation: correlation(), Deltas: map[string]connectors.Delta{"stock": {By: by}}}
	}
	first, second := add(5), add(-2)
	var writers sync.WaitGroup
	for _, w := range []connectors.Write{first, second, first, second, first} {
		writers.Go(func() {
			if err := t.Do(w).Err; err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	if got := t.Get(key).Fields["stock"]; !got.Equal(value.Int(3)) {
		t.Errorf("5 - 2, each repeated, is %s", got)
	}
}
