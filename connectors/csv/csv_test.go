package csv_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/crdt/value"
)

const threeRows = "id,name\n1,a\n2,\"b\nc\"\n3,d\n"

func TestNoPrefixOfAFileChangesARow(t *testing.T) {
	f := newFixture(t, csv.Scope{}, threeRows)
	for n := range len(threeRows) {
		f.put("data.csv", threeRows)
		f.restart()
		f.cursor = nil
		f.wantChanges("1 2 3")
		f.put("data.csv", threeRows[:n])
		if n%2 == 0 {
			f.restart()
		}
		listed, err := f.changes()
		if err != nil {
			wantError(t, err, connectors.ClassUnavailable, "data.csv")
			wantError(t, f.write(update("1", "name", value.Text("x"))), connectors.ClassUnavailable, "data.csv")
			f.wantContent(threeRows[:n])
			continue
		}
		if strings.Contains(listed, "-") {
			t.Errorf("%q deletes rows: %s", threeRows[:n], listed)
		}
		for key, name := range map[connectors.Key]string{"1": "a", "2": "b\nc", "3": "d"} {
			if rec, err := f.read(key); strings.Contains(listed, "?"+string(key)) {
				wantError(t, err, connectors.ClassNotFound, "no row")
			} else if err != nil {
				wantError(t, err, connectors.ClassInvalid, "may be cut off")
			} else if rec.Fields["name"].AsText() != name {
				t.Errorf("%q changes row %s to %v", threeRows[:n], key, rec.Fields)
			}
		}
	}
	check(t, os.Remove(filepath.Join(f.dir, "data.csv")))
	f.scope.Columns = []string{"id", "name"}
	f.restart()
	_, err := f.changes()
	wantError(t, err, connectors.ClassUnavailable, "does not exist")
	f.put("data.csv", threeRows)
	f.wantChanges("1 2 3")
}

func TestChangedFileMustSettle(t *testing.T) {
	f := newFixture(t, csv.Scope{Settle: time.Minute}, threeRows)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	wantError(t, f.object.(connectors.Checker).Check(ctx), connectors.ClassUnavailable, "deadline")
}

func TestDeletions(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id\n1\n2\n3\n4\n5\n")
	f.wantChanges("1 2 3 4 5")
	f.put("data.csv", "id\n2\n3\n4\n5\n")
	f.wantChanges("?1")
	f.put("data.csv", "id\n3\n4\n5\n")
	f.restart()
	f.wantChanges("3 4 5 ?1 ?2")
	check(t, f.object.(connectors.Acker).Ack(t.Context(), f.cursor))
	f.restart()
	f.wantChanges("3 4 5")

	f.put("data.csv.done", "")
	f.put("data.csv", "id\n3\n4\n")
	f.wantChanges("?5")
	f.ahead = 30 * 24 * time.Hour
	f.wantChanges("")
	f.put("data.csv.done", "")
	f.wantChanges("-5")
	check(t, f.object.(connectors.Acker).Ack(t.Context(), f.cursor))

	f.scope.Complete = csv.CompleteAtomic
	f.restart()
	f.put("data.csv", "id\n3\n")
	f.wantChanges("-4 3")
	f.put("data.csv", "id\n")
	_, err := f.changes()
	wantError(t, err, connectors.ClassUnavailable, "no rows any more")
}

func TestOnlyATableThatSyncsStoresItsKeys(t *testing.T) {
	dir, stateDir := t.TempDir(), t.TempDir()
	env := localEnv(dir)
	env.State = auth.NewDirState(stateDir)
	f := fixtureAt(t, dir, env, csv.Scope{}, "id\nann@example.org\nbob@example.org\n")
	_, err := f.object.(connectors.Discoverer).Discover(t.Context())
	check(t, err)
	if files, err := os.ReadDir(stateDir); err != nil || len(files) > 0 {
		t.Fatalf("the state has %v: %v", files, err)
	}
	f.wantChanges("ann@example.org bob@example.org")
	f.put("data.csv", "id\nbob@example.org\n")
	f.restart()
	f.wantChanges("?ann@example.org bob@example.org")
}

func TestMarker(t *testing.T) {
	f := newFixture(t, csv.Scope{Complete: csv.CompleteMarker}, threeRows)
	_, err := f.changes()
	wantError(t, err, connectors.ClassUnavailable, "data.csv.done")
	f.put("data.csv.done", "")
	check(t, f.write(connectors.Write{Kind: connectors.WriteDelete, Key: "3"}))
	f.restart() // the agent's own write needs no marker
	f.wantChanges("-3 1 2")
}

func TestBadRowsAreHeld(t *testing.T) {
	const good = "id,n\n1,1\n2,2\n3,3\n"
	for row, message := range map[string]string{
		"2,2,2":    "line 3: the row has 3 fields instead of 2",
		"2":        "line 3: the row has 1 fields",
		`2,"2`:     "line 3: a quoted field",
		`2,"2"2`:   "line 3: a quoted field",
		`"2,2`:     "line 3: the row is malformed and may be this record's",
		",2":       "line 3: the row is malformed and may be this record's",
		"2,two":    `line 3: column "n" does not have the type "integer"`,
		"2,\xff":   `line 3: column "n" does not have the type`,
		"2,2\n2,4": "line 4: the row has the same key as line 3",
	} {
		t.Run(row, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Types: map[string]string{"n": "integer"}}, good)
			f.wantChanges("1 2 3")
			f.put("data.csv", "id,n\n1,1\n"+row+"\n3,3\n")
			for range 2 {
				if got, err := f.changes(); err != nil || !strings.Contains(got, "2") || strings.ContainsAny(got, "-?") {
					t.Fatalf("changes = %q, %v", got, err)
				}
				_, err := f.read("2")
				wantError(t, err, connectors.ClassInvalid, "data.csv, "+message)
				f.restart()
			}
			check(t, f.write(update("3", "n", value.Int(7))))
			f.wantContent("id,n\n1,1\n" + row + "\n3,7\n")
			f.put("data.csv", good)
			f.wantField("2", "n", value.Int(2))
		})
	}
}

func TestWriteDoesNotCloseStrayQuote(t *testing.T) {
	const content = "id,a,b\n1,\"x,y\n2,x,y\n3,x,y\n"
	f := newFixture(t, csv.Scope{}, content)
	wantError(t, f.write(update("3", "b", value.Text(",z"))), connectors.ClassUnavailable, "malformed row")
	f.wantContent(content)
}

func TestMissingColumnIsUnknown(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,a,b\n1,,x\n")
	f.wantChanges("1")
	f.put("data.csv", "id,a\n1,\n")
	f.wantChanges("1")
	rec, err := f.read("1")
	check(t, err)
	if _, ok := rec.Fields["b"]; ok || len(rec.Fields) != 2 {
		t.Errorf("fields = %v", rec.Fields)
	}
	f.put("data.csv", "key,a\n1,\n")
	_, err = f.changes()
	wantError(t, err, connectors.ClassUnavailable, `needs exactly one column "id"`)
}

func TestNewFileWithoutKeyColumn(t *testing.T) {
	for content, want := range map[string]string{
		"mail,name\n": `needs exactly one column "id", but has the columns ["mail" "name"]`,
		"ID,name\n":   `but spells it "ID"`,
		"no\tname\n":  `but has the columns ["no" "name"]`,
	} {
		_, err := newFixture(t, csv.Scope{}, content).changes()
		wantError(t, err, connectors.ClassUnavailable, want)
	}
}

func TestPattern(t *testing.T) {
	f := newFixture(t, csv.Scope{File: "export-*"}, "")
	f.put("export-b", "id,n\n1,a\n2,a\n3,a\n")
	f.wantChanges("1 2 3")
	f.put("export-a", "id,n\n2,b\n3,a\n")
	f.put("export-a.done", "")
	f.wantChanges("-1 2")
	check(t, os.Remove(filepath.Join(f.dir, "export-a")))
	_, err := f.changes()
	wantError(t, err, connectors.ClassUnavailable, "export-a is gone, and export-b is older")
}

func TestWriteKeepsTheRest(t *testing.T) {
	const header, untouched = "\xef\xbb\xbf\"id\"; name ;n\r\n", "\r\n\"2\";\"5\"\" nail\";007\n;;\r\n"
	f := newFixture(t, csv.Scope{Delimiter: ";"}, header+"\"1\";\"a\";1\r\n"+untouched+"\"3\";x\"y;3")
	name := filepath.Join(f.dir, "data.csv")
	check(t, os.Chmod(name, 0o660))
	for _, result := range f.object.(connectors.Sink).Write(t.Context(), []connectors.Write{
		create(fields{"id": value.Text("4"), "name": value.Text("d"), "n": value.Int(4)}),
		update("3", "n", value.Text("a;b")), update("1", "name", value.Text("b")),
	}) {
		check(t, result.Err)
	}
	f.wantContent(header + "\"1\";\"b\";1\r\n" + untouched + "\"3\";x\"y;\"a;b\"\r\n\"4\";\"d\";4\r\n")
	if info, err := os.Stat(name); err != nil || info.Mode() != 0o660 && runtime.GOOS != "windows" {
		t.Errorf("the file is %v, %v; want the mode 0660", info, err)
	}
	if entries, err := os.ReadDir(f.dir); err != nil || len(entries) != 1 {
		t.Errorf("the directory has %v, %v", entries, err)
	}
}

// hookedState calls a function before it stores a value, which a write does between reading and renaming.
type hookedState struct {
	connectors.MemoryState
	beforeSet func()
}

func (s *hookedState) Set(key string, v []byte) error {
	if s.beforeSet != nil {
		s.beforeSet()
	}
	return s.MemoryState.Set(key, v)
}

func TestWriteNeverOverwritesAChange(t *testing.T) {
	f, state := newFixture(t, csv.Scope{}, "id,n\n1,a\n2,a\n"), &hookedState{}
	f.env.State = state
	f.restart()
	f.wantChanges("1 2")
	state.beforeSet = func() {
		f.clock, state.beforeSet = f.clock.Add(-time.Second), nil // neither size nor time changes
		f.put("data.csv", "id,n\n1,a\n2,b\n")
	}
	wantError(t, f.write(update("1", "n", value.Text("c"))), connectors.ClassConflict, "changed the file")
	check(t, f.write(update("1", "n", value.Text("c"))))
	f.wantContent("id,n\n1,c\n2,b\n")
}

func TestKeys(t *testing.T) {
	f := newFixture(t, csv.Scope{Key: []string{"sku", "site"}, Columns: []string{"sku", "site", "n"}, NoHeader: true, Delimiter: "tab", LineEnding: "cr"}, "")
	row := create(fields{"sku": value.Text("a,b"), "site": value.Text("eu")})
	check(t, f.write(row))
	f.wantContent("a,b\teu\t\r")
	f.wantChanges(`"a,b",eu`)
	wantError(t, f.write(row), connectors.ClassInvalid, "line 1: a row with this key exists")
	wantError(t, f.write(create(fields{"sku": value.Text("c")})), connectors.ClassInvalid, "(field site)")
	wantError(t, f.write(update(`"a,b",eu`, "site", value.Text("us"))), connectors.ClassInvalid, "cannot be changed")
}

func TestWriteOnlyFileMayBeTakenAway(t *testing.T) {
	f := newFixture(t, csv.Scope{Access: csv.WriteOnly, Columns: []string{"id", "a", "b"}, Encoding: "utf-8-bom"}, "")
	row := fields{"id": value.Text("1"), "a": value.Text("x")}
	check(t, f.write(create(row)))
	check(t, f.write(create(row)))
	f.wantContent("\ufeffid,a,b\r\n1,x,\r\n")
	check(t, os.Remove(filepath.Join(f.dir, "data.csv")))
	w := update("1", "b", value.Text("y"))
	w.Previous = row
	check(t, f.write(w))
	f.wantContent("\ufeffid,a,b\r\n1,x,y\r\n")
}

func TestEncodings(t *testing.T) {
	wide := func(s, before, after string) string {
		return before + strings.Join(strings.Split(s, ""), after+before) + after
	}
	for _, c := range []struct{ encoding, start, cell, end, text string }{
		{"windows-1252", "id|n\n1|", "\x80\xe4", "\n", "€ä"},
		{"iso-8859-15", "id|n\n1|", "\xa4", "\n", "€"},
		{"koi8-r", "id|n\n1|", "\xd1", "\n", "я"},
		{"shift_jis", "id|n\n1|", "\x83\x7c", "\n", "ポ"}, // the second byte is the delimiter's
		{"gbk", "id|n\n1|", "\xd6\xd0", "\n", "中"},
		{"big5", "id|n\n1|", "\xa4\xa4", "\n", "中"},
		{"euc-kr", "id|n\n1|", "\xc7\xd1", "\n", "한"},
		{"", "\xff\xfe" + wide("id|n\n1|", "", "\x00"), "\x15\x0a\x00\x4e", "\n\x00", "ਕ一"}, // includes the bytes of LF
		{"utf-16be", wide("id|n\n1|", "\x00", ""), "\x20\xac", "\x00\n", "€"},
	} {
		t.Run(c.encoding, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Encoding: c.encoding, Delimiter: "|"}, c.start+c.cell+c.end)
			f.wantField("1", "n", value.Text(c.text))
			check(t, f.write(update("1", "n", value.Text(c.text+c.text))))
			f.wantContent(c.start + c.cell + c.cell + c.end)
			if c.end == "\n" {
				wantError(t, f.write(update("1", "n", value.Text("😀"))), connectors.ClassInvalid, "(field n)")
			}
		})
	}
}

func TestFirstVersionMustHaveItsEncoding(t *testing.T) {
	newFixture(t, csv.Scope{}, "id,n\n1,\xff\n").wantHeld("1", `column "n" is not valid in the file's encoding`)
}

func TestTypes(t *testing.T) {
	decimal := func(s string) value.Value { v, _ := value.ParseDecimal(s); return v }
	noon := time.Date(2026, 7, 3, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		kind, cell string
		value      value.Value
		bad        string
	}{
		{"integer", "-7", value.Int(-7), "1.5"},
		{"decimal", "12345678901234567890.1", decimal("12345678901234567890.1"), "1,5,"},
		{"decimal 0,00", "-12,50", decimal("-12.5"), "1.2.3"},
		{"decimal 0,00", "0,125", decimal("0.125"), "12.34,5"},
		{"bool", "false", value.Bool(false), "maybe"},
		{"bool J/N", "J", value.Bool(true), "Y"},
		{"date DD.MM.YYYY", "03.07.2026", value.Date(noon), "31.02.2026"},
		{"date M/D/YYYY", "7/3/2026", value.Date(noon), "13/13/2026"},
		{"datetime", "2026-07-03T14:00:00+02:00", value.Time(noon), "2026-07"},
		{"datetime YYYY-MM-DD HH:mm", "2026-07-03 14:00", value.Time(noon), "noon"},
		{"set", "'=a|b", connectors.SetOf([]string{"=a", "b"}), ""},
		{"json", `"{""a"":[0.1]}"`, value.Map(fields{"a": value.List(decimal("0.1"))}), "{} x"},
		{"ref", "a,b", value.Text(`"a,b"`), ""},
		{"text", "'=1+cmd|x", value.Text("=1+cmd|x"), ""},
		{"text", "''@x", value.Text("'@x"), ""},
		{"text", " '-2+x", value.Text(" -2+x"), ""},
		{"text", "'tis", value.Text("'tis"), ""},
		{"text", "'+49-30-1234", value.Text("+49-30-1234"), ""},
		{"text", `"a;'=SUM(A1);"`, value.Text("a;=SUM(A1);"), ""},
		{"text", "-5", value.Text("-5"), ""},
		{"integer", "815", value.Int(815), "00815"},
		{"integer 00000", "00815", value.Int(815), "0815"},
		{"decimal 0,00 €", "-12,50 €", decimal("-12.5"), "3,00 £"},
		{"decimal $0.00", "-$12.50", decimal("-12.5"), "3.00 €"},
		{"decimal 0.00", "12.50", decimal("12.5"), "$3.00"},
	} {
		t.Run(c.kind, func(t *testing.T) {
			f := newFixture(t, csv.Scope{Delimiter: ";", TimeZone: "Europe/Berlin", Types: map[string]string{"x": c.kind}}, "id;x\n1;\n")
			check(t, f.write(update("1", "x", c.value)))
			f.wantContent("id;x\n1;" + c.cell + "\n")
			f.wantField("1", "x", c.value)
			if c.bad != "" {
				f.put("data.csv", "id;x\n1;"+c.bad+"\n")
				_, err := f.read("1")
				wantError(t, err, connectors.ClassInvalid, "line 2")
			}
			if c.bad != "" && c.kind != "json" {
				wantError(t, f.write(update("1", "x", value.Text("text"))), connectors.ClassInvalid, "(field x)")
			}
		})
	}
}

func TestConcurrentWrites(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id\n")
	var all sync.WaitGroup
	for i := range 50 {
		all.Go(func() {
			key := fmt.Sprint(i)
			result := connectors.WriteOne(t.Context(), f.object.(connectors.Sink), create(fields{"id": value.Text(key)}))
			if result.Err != nil || string(result.Key) != key {
				t.Errorf("create of %s = %+v", key, result)
			}
		})
	}
	all.Wait()
	if keys, err := f.changes(); err != nil || len(strings.Fields(keys)) != 50 {
		t.Errorf("changes = %q, %v", keys, err)
	}
}

func TestBadSettings(t *testing.T) {
	conn, err := csv.Spec().Open(localEnv(t.TempDir()))
	check(t, err)
	for key, scope := range map[string]csv.Scope{
		"file":      {File: "../a.csv"},
		"access":    {File: "*.csv", Access: csv.ReadWrite},
		"encoding":  {File: "a", Encoding: "iso-2022-jp"},
		"delimiter": {File: "a", Delimiter: `"`},
		"types":     {File: "a", Types: map[string]string{"x": "date DD.MM."}},
		"columns":   {File: "a", NoHeader: true},
	} {
		_, err := conn.Object(connectors.ObjectConfig{Scope: scope})
		wantError(t, err, connectors.ClassInvalid, "scope."+key)
	}
	_, err = csv.Spec().Open(connectors.Env{URL: "sftp://example.com/in"})
	wantError(t, err, connectors.ClassInvalid, "options.host_keys")
}
