package sqlite_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sqlite"
)

func TestListScopes(t *testing.T) {
	_, env := newDatabase(t, "CREATE TABLE items (id INTEGER PRIMARY KEY AUTOINCREMENT)")
	conn, err := sqlite.Spec().Open(env)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	scopes, err := conn.(connectors.ScopeLister).ListScopes(t.Context())
	if _, ok := scopes["items"]; err != nil || !ok || len(scopes) != 1 {
		t.Errorf("got %v, %v; want only the table items", scopes, err)
	}
}
