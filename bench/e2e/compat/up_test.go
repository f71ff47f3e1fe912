package compat_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
	_ "modernc.org/sqlite" // the application's driver

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const recoveryFile = "test-only-recovery.txt"

// startUp runs entente up in dir, on a free port.
func startUp(t *testing.T, r release, dir string, env []string, flags ...string) *rig.Server {
	s := rig.NewServer(t, r.binary, "agent")
	s.Dir, s.Env = dir, env
	s.Up(append([]string{"--hub-port", rig.FreePort(t)}, flags...)...)
	return s
}

// databasesIn returns the variables that point the agent to the SQLite files in dir.
func databasesIn(dir string) []string {
	return []string{"ENTENTE_CONNECTIONS_SHOP_URL=file://" + dir + "/shop.db", "ENTENTE_CONNECTIONS_COPY_URL=file://" + dir + "/copy.db"}
}

func testUpContinues(t *testing.T, r release) {
	dir := filepath.Join(r.unpack(t, "up"), "up")
	upgraded := time.Now()
	up := startUp(t, r, dir, databasesIn(dir))
	if checkDatabasesSync(t, up, dir); r.isV02() || filepath.Base(r.dir) == "0.3.0" {
		checkUndoSinceUpgrade(t, up, dir, upgraded)
	}
}

// checkUndoSinceUpgrade undoes the edit of checkDatabasesSync, in the store of a release that has kept no old values.
func checkUndoSinceUpgrade(t *testing.T, up *rig.Server, dir string, upgraded time.Time) {
	undo := &adminv1.UndoEditsRequest{Since: timestamppb.New(time.Unix(0, 0)), Field: "name"}
	preview, err := up.API().UndoEdits(t.Context(), undo)
	must(t, err)
	if reach := preview.Reach.AsTime(); preview.Reverted != 1 || reach.UnixMilli() < upgraded.UnixMilli() || reach.After(preview.Fields[0].Current.At.AsTime().Add(time.Minute)) {
		t.Fatalf("the preview after an upgrade at %v is %v", upgraded, preview)
	}
	undo.Hash = preview.Hash
	_, err = up.API().UndoEdits(t.Context(), undo)
	must(t, err)
	for _, name := range []string{"shop", "copy"} {
		awaitOrders(t, dir, name, "1:Zoë:offline 2:Ana:gift 9:Zoë:new")
	}
}

func testUpRestores(t *testing.T, r release) {
	old := filepath.Join(r.unpack(t, "up"), "up")
	up := startUp(t, r, rig.Dir(t), databasesIn(old), "restore", filepath.Join(old, "backups"), "--recovery-key-file", filepath.Join(old, recoveryFile))
	awaitOutput(t, up, "resumed", "sync", "resume", "shop-copy")
	checkDatabasesSync(t, up, old)
}

func checkDatabasesSync(t *testing.T, up *rig.Server, dir string) {
	awaitOrders(t, dir, "copy", "1:Zoë:offline 2:Ana:gift")
	execSQL(t, dir, "copy", "UPDATE customers SET name = 'Anna' WHERE id = 1; INSERT INTO orders VALUES (9, 7, 'new')")
	awaitOrders(t, dir, "shop", "1:Zoë:offline 2:Anna:gift 9:Zoë:new")
	awaitInSync(t, up)
	checkStoreKept(t, filepath.Join(up.Dir, "data"))
}

// The directory has several stores. None may change when another is refused, and nor may the port in the settings.
func testUpRefusesNewerData(t *testing.T, r release) {
	const newerData = `data.newer: .*format 99, but this version supports \d+.*nothing was changed; run the newer version`
	const newerFile = `apiVersion is "entente/v99".*newer version`
	dir := filepath.Join(r.unpack(t, "up"), "up")
	for _, c := range []struct{ file, pattern, text, want string }{
		{"data/store/FORMAT", `^\d+`, "99", newerData},
		{"data/pacts/shop-copy.json", `"format":\d+`, `"format":99`, newerData},
		{"data/credentials/identity.key", `identity-\d+`, "identity-99", newerData},
		{"hub/data/data/log/FORMAT", `^\d+`, "99", newerData},
		{"hub/data/data/state/CURRENT", `^\d+`, "99", newerData},
		{"agent.yaml", `entente/v\d+`, "entente/v99", newerFile},
		{"hub/hub.yaml", `entente/v\d+`, "entente/v99", newerFile},
	} {
		path := filepath.Join(dir, c.file)
		original := read(t, path)
		replaceText(t, path, c.pattern, c.text)
		checkUnchanged := rig.WatchFiles(t, dir)
		_, port, _ := strings.Cut(rig.FreeAddress(t), ":")
		ctx, cancel := context.WithTimeout(t.Context(), rig.Timeout)
		cmd := exec.CommandContext(ctx, r.binary, "up", "--dir", dir, "--hub-port", port)
		out, err := cmd.CombinedOutput()
		cancel()
		// The systemd units do not restart after exit code 2.
		if cmd.ProcessState.ExitCode() != 2 || !regexp.MustCompile(c.want).Match(out) {
			t.Errorf("%s: got %v: %s\nwant exit code 2, and %s", c.file, err, out, c.want)
		}
		checkUnchanged()
		must(t, os.WriteFile(path, original, 0o600))
	}
}

func openDatabase(t *testing.T, dir, name string) *sql.DB {
	db, err := sql.Open("sqlite", filepath.Join(dir, name+".db")+"?_pragma=busy_timeout(30000)")
	must(t, err)
	return db
}

func execSQL(t *testing.T, dir, name, statements string) {
	t.Helper()
	db := openDatabase(t, dir, name)
	_, err := db.ExecContext(t.Context(), statements)
	must(t, errors.Join(err, db.Close()))
}

// awaitOrders waits until the orders are as listed, each as ID:CUSTOMER:NOTE.
func awaitOrders(t *testing.T, dir, name, want string) {
	t.Helper()
	db := openDatabase(t, dir, name)
	defer db.Close()
	rig.Eventually(t, "the orders in "+name, func() error {
		var got sql.NullString
		err := db.QueryRowContext(t.Context(), `SELECT string_agg(o.id || ':' || name || ':' || coalesce(note, '-'), ' ' ORDER BY o.id)
			FROM orders o JOIN customers c ON c.id = customer_id`).Scan(&got)
		if err == nil && got.String != want {
			return fmt.Errorf("%q, want %q", got.String, want)
		}
		return err
	})
}
