//go:build long

package legacy_test

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
)

// newDatabasePage starts a MySQL and a PostgreSQL server for a page, and points its clients at them.
func newDatabasePage(t *testing.T, name string) *page.Page {
	p := page.New(t, name)
	my, pg := startServers(t, mysqltest.MySQL)
	host, pgPort, err := net.SplitHostPort(pg.Addr)
	must(t, err)
	_, myPort, err := net.SplitHostPort(my.Addr)
	must(t, err)
	home := t.TempDir()
	rig.WriteFile(t, filepath.Join(home, "my.cnf"), "[client]\nprotocol=tcp\nhost="+host+"\nport="+myPort+"\nuser=root\n")
	p.Env = []string{"PGHOST=" + host, "PGPORT=" + pgPort, "PGUSER=postgres", "MYSQL_HOME=" + home}
	p.Set(p.Address("5432"), pg.Addr)
	p.Set(p.Address("3306"), my.Addr)
	return p
}
