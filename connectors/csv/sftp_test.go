//go:build servers

package csv_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/connectors/csv/sftptest"
	"github.com/entente-sync/entente/crdt/value"
)

func TestConformanceOnOpenSSH(t *testing.T) {
	server := sftptest.Start(t)
	d, badAuth := driver(t, server.Dir, server.Env, csv.ReadWrite), server.Env.Auth
	key, _ := sftptest.NewKey(t)
	badAuth.Secret = connectors.NewSecret(key)
	d.Scope.BadAuth = &badAuth
	conformance.Run(t, d)
}

func TestOpenSSH(t *testing.T) {
	server := sftptest.Start(t)
	f := fixtureAt(t, server.Dir, server.Env, csv.Scope{}, "id,name\n1,a\n")
	name := filepath.Join(server.Dir, "data.csv")
	check(t, os.Chmod(name, 0o660))
	f.wantChanges("1")

	server.Disconnect()
	_, err := f.changes()
	wantError(t, err, connectors.ClassUnavailable, "data.csv")
	check(t, f.write(update("1", "name", value.Text("b"))))
	f.wantContent("id,name\n1,b\n")
	if info, err := os.Stat(name); err != nil || info.Mode() != 0o660 {
		t.Errorf("the file is %v, %v; want the mode 0660", info, err)
	}

	_, otherKey := sftptest.NewKey(t)
	f.env.Options = csv.Options{HostKeys: []string{"example.com " + otherKey}}
	f.restart()
	_, err = f.changes()
	wantError(t, err, connectors.ClassUnavailable, "not in options.host_keys: it presented ssh-ed25519 SHA256:")
}

func TestRowsAppendedToAReplacedFileOnOpenSSH(t *testing.T) {
	server := sftptest.Start(t)
	f := fixtureAt(t, server.Dir, server.Env, csv.Scope{}, "id,n\n1,a\n")
	checkAppends(f)
	if names := f.hiddenFiles(); len(names) > 6 {
		t.Errorf("%d replaced files remain", len(names))
	}
}
