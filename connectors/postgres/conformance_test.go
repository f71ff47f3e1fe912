//go:build servers

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/crdt/value"
)

const conformanceSchema = `
CREATE TYPE priority AS ENUM ('low', 'high');
CREATE TABLE items (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, title varchar(200) NOT NULL, body text,
	priority priority, labels text[], stock int, tenant text NOT NULL DEFAULT 'ours');
CREATE TABLE others (LIKE items INCLUDING ALL); ALTER TABLE others ALTER id RESTART 1000000`

func TestConformance(t *testing.T) {
	for _, c := range []struct {
		version int
		mode    string
	}{{15, postgres.ModeLogical}, {17, postgres.ModeLogical}, {17, postgres.ModePoll}} {
		t.Run(fmt.Sprint(c.version, "-", c.mode), func(t *testing.T) {
			f := newFixture(t, c.version, conformanceSchema)
			f.exec("GRANT SELECT, INSERT, UPDATE, DELETE ON others TO $ROLE; ALTER PUBLICATION entente ADD TABLE others")
			f.env.Options = postgres.Options{Mode: c.mode}
			badAuth := f.env.Auth
			badAuth.Secret = connectors.NewSecret("wrong password")
			scope := conformance.Scope{
				Env: f.env, BadAuth: &badAuth, Users: f.users(),
				Object: connectors.ObjectConfig{Name: "items", Scope: postgres.Scope{Table: "items", Filter: "tenant = 'ours'", Counters: []string{"stock"}}},
				Other:  &connectors.ObjectConfig{Name: "others", Scope: postgres.Scope{Table: "others"}},
				Outside: func(ctx context.Context) (connectors.Key, error) {
					return f.users().Create(ctx, fields{"title": value.Text("outside"), "tenant": value.Text("theirs")})
				},
			}
			if c.mode == postgres.ModeLogical {
				scope.ExpireCursors = func(context.Context) error { f.dropSlots(); return nil }
			} else {
				f.exec("ALTER ROLE $ROLE NOREPLICATION; DROP PUBLICATION entente; REVOKE ALL ON ALL FUNCTIONS IN SCHEMA pg_catalog FROM $ROLE")
			}
			conformance.Run(t, conformance.Driver{
				Spec: postgres.Spec(), Scope: scope, ListingDelay: 30 * time.Second,
				Fields: conformance.Fields{Text: "title", Long: "body", Enum: "priority", EnumValues: [2]string{"low", "high"}, Set: "labels", Number: "stock"},
			})
		})
	}
}

// users returns simulated users who edit the table with plain SQL.
func (f *fixture) users() conformance.Users {
	split := func(values fields) (names, params string, args []any) {
		for name, v := range values {
			var arg any
			switch v.Kind() {
			case value.KindNull:
			case value.KindList:
				arg = connectors.Elements(v)
			case value.KindInt:
				arg = v.AsInt()
			default:
				arg = v.AsText()
			}
			args = append(args, arg)
			names, params = names+","+name, fmt.Sprintf("%s,$%d", params, len(args))
		}
		return strings.TrimPrefix(names, ","), strings.TrimPrefix(params, ","), args
	}
	return conformance.Users{
		Create: func(ctx context.Context, values fields) (key connectors.Key, err error) {
			names, params, args := split(values)
			err = f.db.Admin.QueryRow(ctx, "INSERT INTO items ("+names+") VALUES ("+params+") RETURNING id::text", args...).Scan(&key)
			return key, err
		},
		Edit: func(ctx context.Context, key connectors.Key, values fields) error {
			names, params, args := split(values)
			_, err := f.db.Admin.Exec(ctx, "UPDATE items SET ("+names+") = ROW("+params+") WHERE id = "+string(key), args...)
			return err
		},
		Delete: func(ctx context.Context, key connectors.Key) error {
			_, err := f.db.Admin.Exec(ctx, "DELETE FROM items WHERE id = "+string(key))
			return err
		},
	}
}
