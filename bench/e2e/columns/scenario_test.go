//go:build servers && long

package columns_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
)

// awaitHolds waits until the agent of b has n holds.
func (p *pair) awaitHolds(t *testing.T, n int) {
	t.Helper()
	p.eventually(t, func() error {
		holds, err := p.Agents[1].Admin().Holds(t.Context(), nil)
		if err != nil {
			return err
		}
		if len(holds) != n {
			return fmt.Errorf("%d holds, want %d: %v", len(holds), n, holds)
		}
		return nil
	})
}

func TestNullDoesNotBecomeTheDefault(t *testing.T) {
	const schema = "CREATE TABLE t (id int PRIMARY KEY, quota int DEFAULT 100, active bool DEFAULT true, note text DEFAULT 'none')"
	for _, pact := range []string{"generated", "ordinary"} {
		t.Run(pact, func(t *testing.T) {
			a, b := newDatabase(t, "postgres", schema), newDatabase(t, "postgres", schema)
			fields, want := a.generatedFields(t), "1|<null>|<null>|<null>;2|100|true|"
			if pact == "ordinary" {
				fields = map[string]string{"id": "type: number, required: true", "quota": "type: number", "active": "type: bool", "note": "type: text"}
				want += "<null>" // such a field does not tell an empty text from null
			}
			a.exec(t, "INSERT INTO t VALUES (1, NULL, NULL, NULL), (2, DEFAULT, DEFAULT, '')")
			p := connect(t, a, b, fields)
			p.await(t, b, "SELECT * FROM t ORDER BY id", want)
			p.await(t, a, "SELECT * FROM t ORDER BY id", "1|<null>|<null>|<null>;2|100|true|")
		})
	}
}

func TestLocalTimeArrivesAsItsPointInTime(t *testing.T) {
	for _, pact := range []string{"generated", "ordinary"} {
		t.Run(pact, func(t *testing.T) {
			a := newDatabase(t, "mysql", "CREATE TABLE t (id int PRIMARY KEY, at datetime(6))") // in +08:00
			b := newDatabase(t, "postgres", "CREATE TABLE t (id int PRIMARY KEY, at timestamptz)")
			fields := a.generatedFields(t)
			if pact == "ordinary" {
				fields["at"] = "type: datetime"
			}
			p := connect(t, a, b, fields)
			a.exec(t, "INSERT INTO t VALUES (1, '2026-03-01 10:00:00')")
			p.await(t, b, "SELECT at::text FROM t", "2026-03-01 02:00:00+00")
			b.exec(t, "UPDATE t SET at = '2026-07-01 20:00:00.5+00'")
			p.await(t, a, "SELECT at FROM t", "2026-07-02 04:00:00.500000")
		})
	}
}

// forgetful loses the result of every write, as a crash of the agent would. After a write it finds nothing out until
// the agent restarts, because a table loads the evidence of its creates only then, or when it has missed a result itself.
type forgetful struct {
	table
	wrote atomic.Bool
}

type table interface {
	connectors.Object
	connectors.Source
	connectors.Sink
	connectors.Finder
	connectors.Discoverer
}

func (f *forgetful) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	if f.wrote.Load() {
		return nil, &connectors.Error{Class: connectors.ClassUnavailable, Message: "the agent has not restarted"}
	}
	return f.table.Find(ctx, correlation)
}

func (f *forgetful) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	f.wrote.Store(true)
	results := f.table.Write(ctx, ws)
	for i := range results {
		if results[i].Err == nil {
			results[i] = connectors.WriteResult{Err: &connectors.Error{Class: connectors.ClassAmbiguous, Message: "the result was lost"}}
		}
	}
	return results
}

func TestConvertedValueIsNotSentBack(t *testing.T) {
	const (
		first  = `1.230|0.125|2026-11-01 06:30:00+00|{"b":1,  "a":2}`
		second = `-7.0100|16777216|2026-01-01 00:00:00+00|[1,2]`
		atA    = "SELECT note, amount::text, ratio::float8::numeric::text, at::text, doc::text FROM t"
		atB    = "SELECT amount, ratio, at, doc FROM t"
	)
	for _, results := range []string{"known", "lost"} {
		t.Run("the results of writes are "+results, func(t *testing.T) {
			a := newDatabase(t, "postgres", "CREATE TABLE t (id int PRIMARY KEY, note text, amount numeric, ratio float8, at timestamptz, doc json)")
			b := newDatabase(t, "mysql", "CREATE TABLE t (id int PRIMARY KEY, note text, amount decimal(5,2), ratio float, at datetime, doc json)")
			b.system.Options["time_zone"] = "America/New_York" // where the clocks show 01:30 twice on November 1
			if results == "lost" {
				b.system.Wrap = func(o connectors.Object) connectors.Object { return &forgetful{table: o.(table)} }
			}
			p := connect(t, a, b, a.generatedFields(t))
			a.exec(t, "INSERT INTO t VALUES (1, 'a', '"+strings.ReplaceAll(first, "|", "', '")+"')")
			if results == "lost" {
				p.eventually(t, func() error { return b.returns(t, "SELECT id FROM t", "1") })
				must(t, p.Agents[1].Restart())
			}
			p.await(t, b, atB, `1.23|0.125|2026-11-01 01:30:00|{"a": 2, "b": 1}`)
			b.exec(t, "UPDATE t SET note = 'b'")
			p.await(t, a, atA, "b|"+first)

			a.exec(t, "UPDATE t SET (amount, ratio, at, doc) = ('"+strings.ReplaceAll(second, "|", "', '")+"')")
			p.await(t, b, atB, `-7.01|1.67772e+07|2025-12-31 19:00:00|[1, 2]`)
			b.exec(t, "UPDATE t SET note = 'c'")
			p.await(t, a, atA, "c|"+second)

			b.exec(t, "UPDATE t SET amount = 2.5")
			p.await(t, a, "SELECT amount::text FROM t", "2.5")
		})
	}
}

func TestExactItems(t *testing.T) {
	const schema = `CREATE TABLE t (id INT PRIMARY KEY);
		CREATE TABLE lines (parent INT NOT NULL REFERENCES t, at DATETIME NOT NULL, note TEXT DEFAULT 'none', price DECIMAL_TEXT, PRIMARY KEY (parent, at))`
	const query = "SELECT +at, note, price FROM lines ORDER BY at"
	a, b := newDatabase(t, "sqlite", schema), newDatabase(t, "sqlite", schema)
	b.system.Options["time_zone"] = "Asia/Tokyo"
	a.exec(t, `INSERT INTO t VALUES (1); INSERT INTO lines VALUES (1, '2026-01-01 00:00:00.000001', NULL, '1.50'), (1, '2026-01-01 00:00:00.000002', '', NULL)`)
	a.scope = "{table: t, children: {lines: {table: lines, parent: parent}}}"
	b.scope = a.scope
	p := connect(t, a, b, map[string]string{
		"id":    "type: number, exact: true, required: true",
		"lines": "type: items, key: [at], fields: {at: {type: datetime, exact: true, zone: UTC}, note: {type: text, exact: true}, price: {type: decimal, exact: true}}",
	})
	p.await(t, b, query, "2026-01-01 00:00:00.000001|<null>|1.50;2026-01-01 00:00:00.000002||<null>")
	b.exec(t, "UPDATE lines SET note = iif(note IS NULL, '', NULL), price = '1.500'")
	p.await(t, a, query, "2026-01-01 00:00:00.000001||1.500;2026-01-01 00:00:00.000002|<null>|1.500")
}

func TestLongDecimalKey(t *testing.T) {
	const low, high = "12345678901234567890.01", "12345678901234567890.02" // the same as floats
	a := newDatabase(t, "postgres", "CREATE TABLE t (id numeric(22,2) PRIMARY KEY, note text); INSERT INTO t VALUES ("+low+", 'a'), ("+high+", 'b'), (1.5, 'c')")
	b := newDatabase(t, "mysql", "CREATE TABLE t (id decimal(22,2) PRIMARY KEY, note text)")
	p := connect(t, a, b, a.generatedFields(t))
	p.await(t, b, "SELECT note FROM t ORDER BY id", "c;a;b")
	a.exec(t, "UPDATE t SET note = 'd' WHERE id = "+low)
	p.await(t, b, "SELECT note FROM t ORDER BY id", "c;d;b")
	b.exec(t, "UPDATE t SET note = 'e' WHERE id <> "+low)
	p.await(t, a, "SELECT note FROM t ORDER BY id", "e;d;e")
}

func TestValueThatDoesNotFitIsHeld(t *testing.T) {
	a := newDatabase(t, "sqlite", "CREATE TABLE t (id int PRIMARY KEY, name text, label text, n int)")
	b := newDatabase(t, "postgres", "CREATE TABLE t (id int PRIMARY KEY, name varchar(3) NOT NULL, label text NOT NULL DEFAULT 'none', n smallint DEFAULT 0)")
	a.exec(t, `INSERT INTO t VALUES (1, 'abc', '', 1), (2, 'abcd', 'x', 1), (3, NULL, 'x', 1), (4, 'a', NULL, 1), (5, 'a', 'x', 40000)`)
	p := connect(t, a, b, a.generatedFields(t))
	p.awaitHolds(t, 4)
	p.eventually(t, func() error {
		if got := b.text(t, "SELECT * FROM t"); got != "1|abc||1" {
			return errors.New("b has " + got)
		}
		return nil
	})
	a.exec(t, "UPDATE t SET name = 'new', label = 'y', n = 2 WHERE id > 1")
	p.await(t, b, "SELECT count(*) FROM t WHERE name = 'new' AND label = 'y' AND n = 2", "4")

	a.exec(t, "UPDATE t SET name = NULL, label = NULL WHERE id = 2")
	p.awaitHolds(t, 2)
	if got := b.text(t, "SELECT name, label FROM t WHERE id = 2"); got != "new|y" {
		t.Errorf("b has %s", got)
	}
}

func TestNewEnumValueNeedsNoNewPact(t *testing.T) {
	a := newDatabase(t, "postgres", "CREATE TYPE mood AS ENUM ('good'); CREATE TABLE t (id int PRIMARY KEY, mood mood); INSERT INTO t VALUES (1, 'good')")
	b := newDatabase(t, "mysql", "CREATE TABLE t (id int PRIMARY KEY, mood enum('good'))")
	p := connect(t, a, b, a.generatedFields(t))
	p.await(t, b, "SELECT mood FROM t", "good")
	a.exec(t, "ALTER TYPE mood ADD VALUE 'bad'")
	b.exec(t, "ALTER TABLE t MODIFY mood enum('good', 'bad')")
	a.exec(t, "UPDATE t SET mood = 'bad'")
	p.await(t, b, "SELECT mood FROM t", "bad")
}

func TestRenamedEnumLabelSyncs(t *testing.T) {
	a := newDatabase(t, "postgres", "CREATE TYPE color AS ENUM ('red', 'blue'); CREATE TABLE t (id int PRIMARY KEY, c color); INSERT INTO t VALUES (1, 'blue'), (2, 'red')")
	b := newDatabase(t, "postgres", "CREATE TABLE t (id int PRIMARY KEY, c text)")
	p := connect(t, a, b, a.generatedFields(t))
	p.await(t, b, "SELECT c FROM t ORDER BY id", "blue;red")
	a.exec(t, "ALTER TYPE color RENAME VALUE 'blue' TO 'navy'")
	p.await(t, b, "SELECT c FROM t ORDER BY id", "navy;red")
	p.awaitHolds(t, 0)
}

func TestExactKeyLinksRowsOfTwoDialects(t *testing.T) {
	a := newDatabase(t, "postgres", "CREATE TABLE t (id timestamptz PRIMARY KEY, note text); INSERT INTO t VALUES ('2026-03-01 02:00:00.000001+00', 'a')")
	b := newDatabase(t, "mysql", "CREATE TABLE t (id datetime(6) PRIMARY KEY, note text); INSERT INTO t VALUES ('2026-03-01 10:00:00.000001', 'a')")
	p := connect(t, a, b, a.generatedFields(t))
	b.exec(t, "INSERT INTO t VALUES ('2026-03-01 10:00:00.000002', 'b')")
	p.await(t, a, "SELECT id::text, note FROM t ORDER BY 1", "2026-03-01 02:00:00.000001+00|a;2026-03-01 02:00:00.000002+00|b")
	a.exec(t, "UPDATE t SET note = 'c'")
	p.await(t, b, "SELECT note FROM t", "c;c")
}

func TestFileBindsExactFields(t *testing.T) {
	a := newDatabase(t, "postgres", `CREATE TABLE t (id int PRIMARY KEY, name text NOT NULL, amount numeric, at timestamptz, tags text[]);
		INSERT INTO t VALUES (1, '', 1.50, '2026-03-01 02:00:00.123456+00', '{b,a,b}')`)
	dir := t.TempDir()
	path := filepath.Join(dir, "t.csv")
	must(t, os.WriteFile(path, []byte("id,name,amount,at,tags\n"), 0o600))
	b := &database{scope: "{file: t.csv, settle: 100ms}", system: rig.System{Connector: "csv", URL: "file://" + dir, Poll: 100 * time.Millisecond}}
	p := connect(t, a, b, a.generatedFields(t))
	var content []byte
	p.eventually(t, func() (err error) {
		content, err = os.ReadFile(path)
		if want := `1,,1.50,2026-03-01 02:00:00.123456+00,"[""b"",""a"",""b""]"`; !strings.Contains(string(content), want) {
			return errors.Join(fmt.Errorf("the file has %q", content), err, p.CheckIdle())
		}
		return p.CheckIdle()
	})
	must(t, os.WriteFile(path, append(content, "2,,NaN,2026-03-01T04:00:00.000001+02:00,[]\n"...), 0o600))
	p.await(t, a, "SELECT id, name, amount::text, at::text, tags::text FROM t ORDER BY id",
		"1||1.50|2026-03-01 02:00:00.123456+00|{b,a,b};2||NaN|2026-03-01 02:00:00.000001+00|{}")
}

// The server orders the set, which setup names. It would also drop the time of day.
func TestOrderedSetIsNotSentBack(t *testing.T) {
	a := newDatabase(t, "sqlite", "CREATE TABLE t (id int PRIMARY KEY, note TEXT, day DATE, tags TEXT)")
	b := newDatabase(t, "mysql", "CREATE TABLE t (id int PRIMARY KEY, note text, day date, tags set('a', 'b'))")
	p := connect(t, a, b, a.generatedFields(t))
	a.exec(t, "INSERT INTO t VALUES (1, 'a', '2026-03-01', 'b,a'), (2, 'a', '2026-03-01 10:30:00', 'a')")
	p.awaitHolds(t, 1)
	p.await(t, b, "SELECT day, tags FROM t", "2026-03-01|a,b")
	b.exec(t, "UPDATE t SET note = 'b'")
	p.await(t, a, "SELECT note, day || '', tags FROM t WHERE id = 1", "b|2026-03-01|b,a")
}
