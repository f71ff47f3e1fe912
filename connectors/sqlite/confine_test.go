package sqlite_test

import (
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sqlite"
)

const oneItem = "CREATE TABLE items (id INTEGER PRIMARY KEY, title TEXT); INSERT INTO items VALUES (1, 'a')"

func scanItems(t *testing.T, env connectors.Env, filter string) error {
	conn, err := sqlite.Spec().Open(env)
	if err != nil {
		return err
	}
	defer conn.Close()
	o, err := conn.Object(connectors.ObjectConfig{Name: "items", Scope: sqlite.Scope{Table: "items", Filter: filter}})
	if err != nil {
		return err
	}
	_, err = o.(connectors.Source).Scan(t.Context(), connectors.Query{})
	return err
}

func TestFilterIsOneCondition(t *testing.T) {
	_, env := newDatabase(t, oneItem)
	for filter, valid := range map[string]bool{
		"title <> ')' -- it's fine":                true,
		"1) OR (1":                                 false,
		"1); SELECT id FROM items WHERE (1":        false,
		"1); SELECT id, title FROM items WHERE (1": false,
		"EXISTS(SELECT 1 AS ['])); SELECT id FROM items WHERE (EXISTS(SELECT 1 AS ['])": false,
	} {
		if err := scanItems(t, env, filter); (err == nil) != valid {
			t.Errorf("filter %q: got the error %v", filter, err)
		}
	}
}

func TestLinkStaysInItsDirectory(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("creating a symbolic link needs a privilege")
	}
	_, env := newDatabase(t, oneItem)
	target, err := url.Parse(env.URL)
	if err != nil {
		t.Fatal(err)
	}
	dir, name := filepath.Split(target.Path)
	inner, outer := filepath.Join(dir, "link.db"), filepath.Join(t.TempDir(), "link.db")
	for link, to := range map[string]string{inner: name, outer: target.Path} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
		env.URL = (&url.URL{Scheme: "file", Path: link}).String()
		if err := scanItems(t, env, ""); (err == nil) != (link == inner) {
			t.Errorf("reading a link to %s: got the error %v", to, err)
		}
	}
}
