//go:build system

package check

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

func TestRealPostgres(t *testing.T) {
	server, err := pgtest.Start(15)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	defer server.Close()
	db, err := server.NewDatabase(t.Context(), `CREATE TABLE tickets (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, title text NOT NULL, status text NOT NULL);
		INSERT INTO tickets (title, status) VALUES ('a', 'new'), ('b', 'parked')`, "tickets")
	must(t, err)
	defer db.Close()
	env := db.Env()
	env.Options = postgres.Options{MaxWALMB: 100}
	_, conn := connect(t, "postgres", env)
	object, err := conn.Object(connectors.ObjectConfig{Name: "desk", Scope: postgres.Scope{Table: "tickets"}})
	must(t, err)
	c := ownConfig(t, object, "  title: {type: text, required: true}\n  status: {type: enum, values: [open, done]}\n",
		"  title: title\n  status: {field: status, map: {open: new, done: closed}}\n")
	want(t, preflight(t, c), "!^failed", "has the permissions", "^warning: 1 of 2 sampled.*parked")
	want(t, tryOne(t, c), "!^failed", "^ok: edit", "^ok: close", "^ok: delete")
	var rows, slots int
	must(t, db.Admin.QueryRow(t.Context(), "SELECT (SELECT count(*) FROM tickets), (SELECT count(*) FROM pg_replication_slots)").Scan(&rows, &slots))
	if rows != 2 || slots != 0 {
		t.Errorf("the trial left %d rows and %d slots, want 2 and 0", rows, slots)
	}

	_, err = db.Admin.Exec(t.Context(), "REVOKE INSERT, UPDATE, DELETE ON tickets FROM "+db.Name)
	must(t, err)
	want(t, preflight(t, c), "^failed: .*GRANT INSERT, UPDATE", "^warning: 1 of 2 sampled.*parked")
	want(t, tryOne(t, c), "^failed: create: .*denied", "!left")
}
