package compat_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

const releasesDir = "testdata/releases"

// release is the directory with the data of one release, and the program that writes or opens it.
type release struct{ dir, binary string }

func (r release) isV02() bool { return filepath.Base(r.dir) == "0.2.0" }

func TestFrozenReleases(t *testing.T) {
	rig.DependOnProgram(t)
	binary := rig.Binary(t)
	for _, dir := range frozenReleases(t) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			checkRelease(t, release{dir, binary})
		})
	}
}

func frozenReleases(t *testing.T) []string {
	dirs, _ := filepath.Glob(filepath.Join(releasesDir, "[0-9]*"))
	if len(dirs) == 0 {
		t.Fatalf("%s has no release", releasesDir)
	}
	return dirs
}

// checkRelease opens each archive of a release in each way that users do.
func checkRelease(t *testing.T, r release) {
	for name, test := range map[string]func(*testing.T, release){
		"agents and hub continue":   testPairContinues,
		"plain backup restores":     func(t *testing.T, r release) { testBackupRestores(t, r, plainBackup) },
		"encrypted backup restores": func(t *testing.T, r release) { testBackupRestores(t, r, encryptedBackup, "--identity", backupKeyFile) },
		"up continues":              testUpContinues,
		"up restores":               testUpRestores,
		"tickets continue":          testTicketsContinue,
		"tickets restore":           testTicketsRestore,
		"former copies stay":        testFormerCopiesStay,
		"rows stay":                 testRowsStay,
		"up refuses newer data":     testUpRefusesNewerData,
		"older data is refused":     testOlderDataIsRefusedUntouched,
		"YAML files load":           testYAMLLoads,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// Each case marks the files that match a pattern as format 1, which is older than any release.
func testOlderDataIsRefusedUntouched(t *testing.T, r release) {
	const backupFormat, olderBackup = "backup\n.", "backup\n\x01"
	for _, c := range []struct{ archive, dir, files, pattern, text, command string }{
		{"up", "up", "data/store/FORMAT", `^\d+`, "1", "up --dir DIR"},
		{"up", "up", "hub/data/data/state/CURRENT", `^\d+`, "1", "up --dir DIR"},
		{"up", "up", "backups/*.backup", backupFormat, olderBackup, "restore backups --dir NEW --recovery-key-file " + recoveryFile},
		{"pair", "acme", "data/store/FORMAT", `^\d+`, "1", "agent run"},
		{"pair", "hub", "data/data/state/CURRENT", `^\d+`, "1", "hub run"},
		{"pair", "hub", plainBackup, backupFormat, olderBackup, "hub backup verify " + plainBackup},
	} {
		dir := filepath.Join(r.unpack(t, c.archive), c.dir)
		paths, _ := filepath.Glob(filepath.Join(dir, c.files))
		if len(paths) == 0 {
			t.Fatalf("no file matches %s", c.files)
		}
		for _, path := range paths {
			replaceText(t, path, c.pattern, c.text)
		}
		checkUnchanged := rig.WatchFiles(t, dir)
		args := strings.Fields(strings.NewReplacer("DIR", dir, "NEW", rig.Dir(t)).Replace(c.command))
		out, err := rig.Try(t, dir, r.binary, args...)
		if err == nil {
			t.Errorf("entente %s accepts an older %s", c.command, c.files)
		}
		wantText(t, out, "data.older", "compatibility.md#move-to-a-newer-format")
		if strings.Contains(out, "report it") {
			t.Errorf("entente %s treats an older %s as a bug: %s", c.command, c.files, out)
		}
		checkUnchanged()
	}
}

// The files of agents and hubs are covered by the tests that run them.
func testYAMLLoads(t *testing.T, r release) {
	dir := r.unpack(t, "yaml")
	for _, files := range []string{"kinds", "example"} {
		rig.Run(t, filepath.Join(dir, files), r.binary, "config", "lint", "./...")
		wantText(t, rig.Run(t, filepath.Join(dir, files), r.binary, "config", "test", "./..."), ": 0 failed")
	}
	// The command gets as far as the socket that the selected context names.
	out, _ := rig.Try(t, dir, "env", "XDG_CONFIG_HOME="+filepath.Join(dir, "kinds"), r.binary, "status")
	wantText(t, out, "demo.sock")
}

// unpack extracts an archive into a new directory.
func (r release) unpack(t *testing.T, archive string) string {
	dir := rig.Dir(t)
	compressed, err := gzip.NewReader(bytes.NewReader(read(t, r.dir, archive+".tar.gz")))
	must(t, err)
	for files := tar.NewReader(compressed); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		must(t, err)
		content, err := io.ReadAll(files)
		must(t, err)
		path := filepath.Join(dir, filepath.Clean(header.Name))
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, content, 0o600))
	}
}

func read(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return content
}

func wantText(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
