package upcmd

import (
	"archive/zip"
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (u *up) write(t *testing.T, name, content string) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(u.path(name)), 0o700))
	check(t, os.WriteFile(u.path(name), []byte(content), 0o600))
}

// keyRecorder lists the keys of a connection's state that are changed.
type keyRecorder struct {
	connectors.State
	keys []string
}

func (r *keyRecorder) Set(key string, _ []byte) error {
	r.keys = append(r.keys, key)
	return nil
}

func TestFilesOfABackup(t *testing.T) {
	u := &up{dir: filepath.Join(t.TempDir(), "entente")}
	wanted := []string{
		"agent.yaml", "backups.pub", "bindings/a.yaml", "bindings/people.csv", "secrets/jira", "hub/hub.yaml", "hub/ca/issuer.pem",
		"console.crt", "tls/console.key", "private-ca.pem", "erp-connector", "more/b.yaml", "more/people.csv", "s3.secret",
		"data/audit.jsonl", "data/accounts.json", "data/pacts/a.json", "data/changes/1.json", "data/hubs/globex/credentials/agent.key",
	}
	var login keyRecorder
	check(t, auth.Logout(&login))
	for _, key := range login.keys {
		wanted = append(wanted, "data/connections/jira/"+key)
	}
	for _, name := range append([]string{
		"entente-recovery-1.txt", "nohup.out", "shop.db", "files/a.csv", "more/notes.txt", "backups/settings.zip.age", "hub/data/node.key", "../outside.pem",
		"data/store/db/1.sst", "data/spool/1", "data/credentials/agent.key", "data/connections/csv/rows", "data/activity.json", "data/accounts.json.new",
	}, wanted...) {
		u.write(t, name, "")
	}
	u.write(t, "agent.yaml", `
dir: data
bindings: [bindings, more]
console: {tls: {cert: console.crt, key: '`+u.path("tls/console.key")+`'}}
connections:
  jira: {tls: {ca: ./private-ca.pem}}
  desk: {tls: {ca: ../outside.pem}}
  erp: {options: {command: [./erp-connector, .]}}
  shop: {url: 'file://`+filepath.ToSlash(u.path("shop.db"))+`'}
`)
	u.write(t, "more/b.yaml", "kind: Binding\n---\npeople: {file: people.csv}\n")
	u.write(t, "hub/hub.yaml", "backup: {to: ../backups, secret_file: ../s3.secret}\n")
	check(t, os.Chmod(u.path("erp-connector"), 0o755))

	files, err := u.listSettings()
	check(t, err)
	if got := lists.SortedKeys(files); !slices.Equal(got, lists.SortedSet(wanted)) {
		t.Errorf("got %v,\nwant %v", got, lists.SortedSet(wanted))
	}

	content, err := u.archive(files)
	check(t, err)
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	check(t, err)
	restored := &up{dir: t.TempDir()}
	for name, isProgram := range map[string]bool{"erp-connector": true, "tls/console.key": false} {
		check(t, restored.extract(archive, name))
		info, err := os.Stat(restored.path(name))
		check(t, err)
		if runtime.GOOS != "windows" && (info.Mode()&0o100 != 0) != isProgram {
			t.Errorf("%s has the mode %v", name, info.Mode())
		}
	}
}

func TestRelocate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the paths below are those of Unix")
	}
	old := &up{dir: t.TempDir()}
	old.write(t, "stays.db", "")
	expand := strings.NewReplacer("OLD", old.dir).Replace
	got := relocate([]byte(expand(`{a: "file://OLD/files/a%20b.db", b: "file://OLD/stays.db", c: OLD/console.key, d: OLD-other/x}`)), old.dir, "/srv/new one")
	if want := expand(`{a: "file:///srv/new%20one/files/a%20b.db", b: "file://OLD/stays.db", c: /srv/new one/console.key, d: OLD-other/x}`); string(got) != want {
		t.Errorf("got %s,\nwant %s", got, want)
	}
}

// newInvited returns the directory of an agent that uses a partner's hub.
func newInvited(t *testing.T) *up {
	key, err := age.GenerateX25519Identity()
	check(t, err)
	u := &up{dir: t.TempDir(), log: slog.New(slog.DiscardHandler)}
	u.write(t, "agent.yaml", "dir: data\n")
	u.write(t, recipientFile, key.Recipient().String())
	return u
}

func TestFailedBackupIsAProblemWithoutAHub(t *testing.T) {
	u := newInvited(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	want := func(code string) {
		t.Helper()
		check(t, u.backUpSettings(ctx))
		if got := u.backupProblems(); len(got) != 1 || got[0].Code != code {
			t.Errorf("problems = %v, want %s", got, code)
		}
	}
	u.write(t, backupsDir, "not a directory")
	want(admin.CodeBackupFailed)
	check(t, os.Remove(u.path(backupsDir)))
	want(admin.CodeBackupLocal)
}

func TestSettingsHaveSixHourlyCopies(t *testing.T) {
	u := newInvited(t)
	var saved settingsFiles
	for hour := range 9 {
		var err error
		saved, err = u.saveSettings(saved, time.Date(2027, time.January, 10, hour, 30, 0, 0, time.UTC))
		check(t, err)
	}
	files, err := os.ReadDir(u.path(backupsDir))
	check(t, err)
	if len(files) != 7 || files[0].Name() != "settings-20270110T03.zip.age" || files[6].Name() != settingsFile {
		t.Errorf("the directory has %v", files)
	}
}
