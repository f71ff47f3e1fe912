//go:build servers && long

package mysql_test

import (
	"context"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/mysql"
	"github.com/entente-sync/entente/crdt/value"
)

func TestConformance(t *testing.T) {
	const schema = `CREATE TABLE items (id bigint AUTO_INCREMENT PRIMARY KEY, title varchar(200) NOT NULL, body mediumtext, priority enum('low', 'high'),
		labels set('one', 'two', 'three', 'new'), stock int, tenant varchar(10) NOT NULL DEFAULT 'ours');
		CREATE TABLE others LIKE items; ALTER TABLE others AUTO_INCREMENT = 1000000`
	onEachServer(t, bothModes, schema, func(f *fixture) {
		badAuth, users := f.env.Auth, sqltest.Users(f.db.Admin)
		badAuth.Secret = connectors.NewSecret("wrong password")
		scope := conformance.Scope{
			Env: f.env, BadAuth: &badAuth, Users: users,
			Object: connectors.ObjectConfig{Name: "items", Scope: mysql.Scope{Table: "items", Filter: "tenant = 'ours'", Counters: []string{"stock"}}},
			Other:  &connectors.ObjectConfig{Name: "others", Scope: mysql.Scope{Table: "others"}},
			Outside: func(ctx context.Context) (connectors.Key, error) {
				return users.Create(ctx, fields{"title": value.Text("outside"), "tenant": value.Text("theirs")})
			},
		}
		if f.mode == mysql.ModeBinlog {
			scope.ExpireCursors = f.db.Server.PurgeBinlog
		}
		conformance.Run(f.T, conformance.Driver{
			Spec: mysql.Spec(), Scope: scope, ListingDelay: 30 * time.Second,
			Fields: conformance.Fields{Text: "title", Long: "body", Enum: "priority", EnumValues: [2]string{"low", "high"}, Set: "labels", Number: "stock"},
		})
	})
}
