package sqlite_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/connectors/sqlite"
)

func TestRepeatedInspectKeepsTheOrderOfColumns(t *testing.T) {
	_, env := newDatabase(t, "CREATE TABLE items (id INTEGER PRIMARY KEY, title TEXT)")
	conn, err := sqlite.Spec().Open(env)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx := sqlkit.WithMemo(t.Context())
	for range 2 {
		schema, err := conn.(sqlschema.Database).Inspect(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if first := schema.Tables[0].Columns[0].Name; first != "id" {
			t.Errorf("the first column is %s", first)
		}
	}
}
