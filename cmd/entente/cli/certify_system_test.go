//go:build servers

package cli

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// TestCertifyPostgres certifies, without a second account, a connector whose Changes method leaves
// out the connector's own writes.
func TestCertifyPostgres(t *testing.T) {
	server, err := pgtest.Start(15)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	db, err := server.NewDatabase(t.Context(),
		"CREATE TABLE entente_certify (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, title text NOT NULL, labels text[], stock int)", "entente_certify")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	certify := certifyWith(t, map[string]string{
		"password": pgtest.Password,
		"agent.yaml": fmt.Sprintf("apiVersion: entente/v1\nkind: Agent\ndir: data\nconnections:\n"+
			"  db: {connector: postgres, url: %q, auth: {method: basic, username: %q, secret_file: password}}\n", db.URL(server.Addr), db.Name),
	})
	code, stdout, stderr := certify("db:entente_certify")
	if code != render.ExitDone || !strings.Contains(stdout, "passed   changes-complete") || !strings.Contains(stderr, "replication slot") {
		t.Fatalf("exit code %d\n%s%s", code, stderr, stdout)
	}
	t.Log(stdout[strings.LastIndex(stdout, "\n\n")+2:])
	var rows int
	if err := db.Admin.QueryRow(t.Context(), "SELECT count(*) FROM entente_certify").Scan(&rows); err != nil || rows != 0 {
		t.Errorf("%d rows remain, error %v", rows, err)
	}
}
