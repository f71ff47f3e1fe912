package csv_test

import (
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

type fields = map[string]value.Value

// fixture is an object on a directory that the test also changes directly.
type fixture struct {
	t      *testing.T
	dir    string
	env    connectors.Env
	scope  csv.Scope
	object connectors.Object
	cursor connectors.Cursor
	clock  time.Time     // of the files
	ahead  time.Duration // of the agent's clock
}

func localEnv(dir string) connectors.Env {
	u := url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(dir), "/")}
	return connectors.Env{Name: "files", URL: u.String()}
}

func newFixture(t *testing.T, scope csv.Scope, content string) *fixture {
	dir := t.TempDir()
	return fixtureAt(t, dir, localEnv(dir), scope, content)
}

func fixtureAt(t *testing.T, dir string, env connectors.Env, scope csv.Scope, content string) *fixture {
	if scope.File == "" {
		scope.File = "data.csv"
	}
	if scope.Settle == 0 {
		scope.Settle = time.Nanosecond
	}
	f := &fixture{t: t, dir: dir, env: env.WithDefaults(), scope: scope, clock: time.Now().Add(-time.Hour)}
	f.env.Now = func() time.Time { return time.Now().Add(f.ahead) }
	if content != "" {
		f.put("data.csv", content)
	}
	f.restart()
	return f
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (f *fixture) restart() {
	conn, err := csv.Spec().Open(f.env)
	check(f.t, err)
	f.t.Cleanup(func() { check(f.t, conn.Close()) })
	f.object, err = conn.Object(connectors.ObjectConfig{Name: "rows", Scope: f.scope})
	check(f.t, err)
}

// put writes a file that is newer than all that put wrote before.
func (f *fixture) put(name, content string) {
	f.clock = f.clock.Add(time.Second)
	check(f.t, os.WriteFile(filepath.Join(f.dir, name), []byte(content), 0o600))
	check(f.t, os.Chtimes(filepath.Join(f.dir, name), f.clock, f.clock))
}

func (f *fixture) wantContent(want string) {
	f.t.Helper()
	got, err := os.ReadFile(filepath.Join(f.dir, "data.csv"))
	check(f.t, err)
	if string(got) != want {
		f.t.Fatalf("the file has %q, want %q", got, want)
	}
}

// changes returns the listed keys, with a minus sign for a deletion, and a question mark for a doubtful one.
func (f *fixture) changes() (string, error) {
	var keys []string
	for more := true; more; {
		page, err := f.object.(connectors.Source).Changes(f.t.Context(), connectors.Query{Cursor: f.cursor})
		if err != nil {
			return "", err
		}
		for _, item := range page.Items {
			if item.Deleted != nil && item.Deleted.Doubtful {
				item.Key = "?" + item.Key
			} else if item.Deleted != nil {
				item.Key = "-" + item.Key
			}
			keys = append(keys, string(item.Key))
		}
		f.cursor, more = page.Next, page.More
	}
	slices.Sort(keys)
	return strings.Join(keys, " "), nil
}

func (f *fixture) wantChanges(want string) {
	f.t.Helper()
	if got, err := f.changes(); got != want || err != nil {
		f.t.Fatalf("changes = %q, %v; want %q", got, err, want)
	}
}

func (f *fixture) read(key connectors.Key) (connectors.Record, error) {
	return connectors.ReadOne(f.t.Context(), f.object.(connectors.Source), key, connectors.Selection{})
}

func (f *fixture) wantField(key connectors.Key, name string, want value.Value) {
	f.t.Helper()
	if rec, err := f.read(key); err != nil || !rec.Fields[name].Equal(want) {
		f.t.Fatalf("%s of %s = %s, %v; want %s", name, key, rec.Fields[name], err, want)
	}
}

func (f *fixture) wantHeld(key connectors.Key, phrase string) {
	f.t.Helper()
	_, err := f.read(key)
	wantError(f.t, err, connectors.ClassInvalid, phrase)
}

// wantRow compares the fields of a row, which are written as name=value and followed by the stale and the doubtful ones.
func (f *fixture) wantRow(key connectors.Key, want string) {
	f.t.Helper()
	rec, err := f.read(key)
	check(f.t, err)
	var got []string
	for _, name := range slices.Sorted(maps.Keys(rec.Fields)) {
		text, _ := sqlkit.Text.Format(rec.Fields[name])
		if v := rec.Fields[name]; v.Kind() == value.KindTime {
			text = v.AsTime().Format(time.DateTime)
		}
		got = append(got, name+"="+text)
	}
	for _, name := range slices.Sorted(slices.Values(rec.Stale)) {
		got = append(got, "stale:"+name)
	}
	for _, name := range slices.Sorted(slices.Values(rec.Doubtful)) {
		got = append(got, "doubtful:"+name)
	}
	if strings.Join(got, " ") != want {
		f.t.Fatalf("row %s is %q, want %q", key, strings.Join(got, " "), want)
	}
}

func (f *fixture) write(w connectors.Write) error {
	return connectors.WriteOne(f.t.Context(), f.object.(connectors.Sink), w).Err
}

func create(values fields) connectors.Write {
	return connectors.Write{Kind: connectors.WriteCreate, Fields: values}
}

func update(key connectors.Key, name string, v value.Value) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields{name: v}}
}

func wantError(t *testing.T, err error, class connectors.Class, phrase string) {
	t.Helper()
	if connectors.ClassOf(err) != class || !strings.Contains(err.Error(), phrase) {
		t.Fatalf("error = %v, want %s with %q", err, class, phrase)
	}
}
