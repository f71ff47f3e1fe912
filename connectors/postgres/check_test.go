//go:build servers

package postgres_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// Each problem is fixed with the statement that its message suggests.
func TestCheckNamesTheFix(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		check := func() error {
			errCheck := f.Check(f.Context())
			_, errWrites := f.CheckWrites(f.Context(), connectors.Needs{Fields: []string{"name", "qty"}, Deletes: true})
			return errors.Join(errCheck, errWrites)
		}
		must(f.T, check())
		for _, c := range []struct{ damage, fix string }{
			{"ALTER ROLE $ROLE NOREPLICATION", `ALTER ROLE "$ROLE" REPLICATION`},
			{"DROP PUBLICATION entente", `CREATE PUBLICATION "entente" FOR TABLE ONLY "public"."items"`},
			{"ALTER PUBLICATION entente DROP TABLE items", `ALTER PUBLICATION "entente" ADD TABLE ONLY "public"."items"`},
			{"DROP SCHEMA entente", `CREATE SCHEMA "entente" AUTHORIZATION "$ROLE"`},
			{"ALTER SCHEMA entente OWNER TO postgres", `GRANT USAGE, CREATE ON SCHEMA "entente" TO "$ROLE"`},
			{"REVOKE SELECT ON items FROM $ROLE", `GRANT SELECT ON "public"."items" TO "$ROLE"`},
			{"REVOKE INSERT, UPDATE, DELETE ON items FROM $ROLE", `GRANT INSERT, UPDATE, DELETE ON "public"."items" TO "$ROLE"`},
			{"REVOKE UPDATE ON items FROM $ROLE; GRANT UPDATE (name) ON items TO $ROLE", `GRANT UPDATE ON "public"."items" TO "$ROLE"`},
			{"ALTER TABLE items ADD n serial", `GRANT USAGE ON SEQUENCE items_n_seq TO "$ROLE"`},
		} {
			f.exec(c.damage)
			if err := check(); err == nil || !strings.Contains(err.Error(), strings.ReplaceAll(c.fix, "$ROLE", f.db.Name)) {
				f.Errorf("after %s: %v", c.damage, err)
			}
			f.exec(c.fix)
			must(f.T, check())
		}
		f.exec("REVOKE INSERT, UPDATE, DELETE ON items FROM $ROLE; GRANT INSERT (name), UPDATE (name) ON items TO $ROLE")
		_, errWrites := f.CheckWrites(f.Context(), connectors.Needs{Fields: []string{"name"}})
		must(f.T, errWrites)

		must(f.T, f.db.Server.Exec(f.Context(), "ALTER SYSTEM SET max_slot_wal_keep_size = -1", "SELECT pg_reload_conf()"))
		f.eventually("KeptLog to report the setting", func() bool {
			kept, err := f.conn.(sqlschema.LogKeeper).KeptLog(f.Context())
			return err == nil && strings.Contains(kept.Risk, "max_slot_wal_keep_size is unlimited")
		})
		must(f.T, f.Check(f.Context()))
		must(f.T, f.db.Server.Exec(f.Context(), "ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()"))

		f.scope.Filter = "colour = 1"
		f.reopen()
		f.wantError(f.Check(f.Context()), connectors.ClassInvalid, `(field scope.filter): column "colour" does not exist`)
		f.exec("ALTER TABLE items DROP CONSTRAINT items_pkey")
		f.wantError(f.Check(f.Context()), connectors.ClassUnavailable, "no primary key")
		f.exec("DROP TABLE items")
		f.wantError(f.Check(f.Context()), connectors.ClassUnavailable, "does not exist")
	})
}

func TestCheckTriesTheStream(t *testing.T) {
	f := newFixture(t, 15, itemsSchema)
	f.exec("SELECT pg_create_logical_replication_slot('other_' || n, 'pgoutput') FROM generate_series(1, 100 - (SELECT count(*) FROM pg_replication_slots)) n")
	f.wantError(f.Check(t.Context()), connectors.ClassUnavailable, "max_replication_slots")
	f.dropSlots()
	must(t, f.Check(t.Context()))

	pooler, err := pgtest.StartPooler(f.db.Server.Addr, f.db.Name, pgtest.Password)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	defer pooler.Close()
	f.env.URL = f.db.URL(pooler.Addr)
	f.reopen()
	f.wantError(f.Check(t.Context()), connectors.ClassUnavailable, "logical replication")
}

func TestReadOnlyDatabaseFailsTheCheckOfWrites(t *testing.T) {
	f := newFixture(t, 15, itemsSchema)
	f.exec("ALTER DATABASE $ROLE SET default_transaction_read_only = on")
	must(t, f.Check(t.Context()))
	_, errWrites := f.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"name"}})
	for _, err := range []error{errWrites, f.write(f.create(named("a"))).Err} {
		f.wantError(err, connectors.ClassUnavailable, "read-only")
		if e, _ := errors.AsType[*connectors.Error](err); !strings.Contains(e.Hint, "primary") {
			t.Errorf("%v has the hint %q", err, e.Hint)
		}
	}
}

// The server reports no error for the rows that it hides.
func TestTableHiddenByRowSecurityIsNotEmpty(t *testing.T) {
	for _, mode := range []string{postgres.ModeLogical, postgres.ModePoll} {
		t.Run(mode, func(t *testing.T) {
			f := newFixture(t, 15, itemsSchema+"; INSERT INTO items VALUES (1, 'a')")
			f.env.Options = postgres.Options{Mode: mode}
			f.reopen()
			f.until("1")
			for _, sql := range []string{
				"ALTER TABLE items ENABLE ROW LEVEL SECURITY; INSERT INTO items VALUES (2, 'b')",
				"CREATE POLICY tenant ON items USING (name = current_setting('app.tenant', true))",
			} {
				f.exec(sql)
				f.wantError(f.Check(t.Context()), connectors.ClassUnavailable, "BYPASSRLS")
				_, err := f.Scan(t.Context(), connectors.Query{})
				f.wantError(err, connectors.ClassUnavailable, "BYPASSRLS")
				f.eventually("the poll to fail", func() bool {
					_, err := f.page(listing{}, 0)
					return err != nil && strings.Contains(err.Error(), "BYPASSRLS")
				})
			}
			f.exec("ALTER ROLE $ROLE BYPASSRLS")
			f.until("2")
		})
	}
}

func TestHiddenChildRowsAreNotRemovedItems(t *testing.T) {
	f := newFixture(t, 15, itemsSchema+`; CREATE TABLE lines (item bigint REFERENCES items, n int, PRIMARY KEY (item, n));
		INSERT INTO items VALUES (1); INSERT INTO lines VALUES (1, 1); ALTER TABLE lines ENABLE ROW LEVEL SECURITY`)
	f.exec("GRANT SELECT ON lines TO $ROLE")
	f.scope.Children = map[string]sqlkit.ChildScope{"lines": {Table: "lines", Parent: "item"}}
	f.reopen()
	_, err := connectors.ReadOne(t.Context(), f, "1", connectors.Selection{})
	f.wantError(err, connectors.ClassUnavailable, "every row of table public.lines")
}

func TestPolicyForTheRoleSelectsRows(t *testing.T) {
	f := newFixture(t, 15, itemsSchema+"; INSERT INTO items VALUES (1, 'theirs'); ALTER TABLE items ENABLE ROW LEVEL SECURITY")
	f.exec("CREATE POLICY ours ON items TO $ROLE USING (name = 'ours')")
	must(t, f.Check(t.Context()))
	if items := f.drain(); len(items) != 0 {
		t.Errorf("listed %v", items)
	}
	warnings, err := f.object.(interface {
		Warnings(context.Context) ([]string, error)
	}).Warnings(t.Context())
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "row security") {
		t.Errorf("warnings %q, %v", warnings, err)
	}
}

func TestReadOnlyRoleNeedsNoWriteGrants(t *testing.T) {
	f := newFixture(t, 15, itemsSchema+"; INSERT INTO items VALUES (1)")
	f.exec("DROP OWNED BY $ROLE; GRANT SELECT ON items TO $ROLE")
	must(t, f.Check(t.Context()))
	f.until("1")
	f.exec("DELETE FROM items")
	if f.until("1")["1"].Deleted == nil {
		t.Error("no tombstone")
	}
}

func TestChangedPasswordIsPickedUp(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1)")
	var password atomic.Value
	password.Store("old")
	f.env.Auth.Secret = connectors.SecretFunc(func() string { return password.Load().(string) })
	f.reopen()
	f.exec("ALTER ROLE $ROLE PASSWORD 'new'")
	f.wantError(f.Check(t.Context()), connectors.ClassUnauthenticated, "password authentication failed")
	password.Store("new")
	f.until("1")
}

func TestTLS(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1)")
	t.Cleanup(func() {
		must(t, f.db.Server.Exec(context.Background(), "ALTER SYSTEM RESET ssl", "SELECT pg_reload_conf()"))
	})
	f.env.URL = strings.Replace(f.env.URL, "disable", "require", 1)
	f.reopen()
	if e, ok := errors.AsType[*connectors.Error](f.Check(t.Context())); !ok || !strings.Contains(e.Hint, "sslmode=disable") {
		t.Errorf("a server without TLS: %#v", e)
	}

	// Its self-signed certificate is valid for 127.0.0.1 but not for localhost.
	https := httptest.NewTLSServer(nil)
	https.Close()
	key, err := x509.MarshalPKCS8PrivateKey(https.TLS.Certificates[0].PrivateKey)
	must(t, err)
	_, err = f.db.Server.WriteFile("server.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	must(t, err)
	_, err = f.db.Server.WriteFile("server.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: https.Certificate().Raw}))
	must(t, err)
	must(t, f.db.Server.Exec(context.Background(), "ALTER SYSTEM SET ssl = on", "SELECT pg_reload_conf()"))
	f.eventually("TLS to be on", func() bool { return f.text("current_setting('ssl')") == "on" })
	trusted := &tls.Config{RootCAs: x509.NewCertPool()}
	trusted.RootCAs.AddCert(https.Certificate())

	localhost := strings.Replace(f.db.Server.Addr, "127.0.0.1", "localhost", 1)
	for _, c := range []struct {
		addr, mode string
		config     *tls.Config
		ok         bool
	}{
		{f.db.Server.Addr, "verify-full", nil, false},
		{localhost, "verify-full", trusted, false},
		{localhost, "verify-ca", nil, false},
		{localhost, "require", &tls.Config{RootCAs: x509.NewCertPool()}, false},
		{localhost, "require", nil, true},
		{localhost, "verify-ca", trusted, true},
		{f.db.Server.Addr, "verify-full", trusted, true},
	} {
		f.env.URL, f.env.Network.TLS = strings.Replace(f.db.URL(c.addr), "disable", c.mode, 1), c.config
		f.reopen()
		if err := f.Check(t.Context()); (err == nil) != c.ok {
			t.Errorf("%s, private CA %t: %v", f.env.URL, c.config != nil, err)
		}
	}
	f.until("1")
	f.want("SELECT bool_and(ssl) FROM pg_stat_ssl JOIN pg_stat_replication USING (pid)", "true")
}
