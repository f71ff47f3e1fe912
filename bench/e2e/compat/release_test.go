//go:build servers

package compat_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

var freeze = flag.String("freeze", "", "first write the data of this new release")

const releasesDir = "testdata/releases"

// keysNotice is in every archive, for those who find its keys with a scanner.
const keysNotice = "All keys, tokens and passwords in this archive were made for tests. They are public, and protect nothing.\n"

// release is the directory with the data of one release.
type release struct{ dir, binary string }

// TestReleases checks the data of each frozen release, and data that this build writes in the same way. The second
// keeps "make freeze" working between releases, and is the only data before the first release.
func TestReleases(t *testing.T) {
	binary := rig.Binary(t)
	dirs, _ := filepath.Glob(filepath.Join(releasesDir, "[0-9]*"))
	present := release{filepath.Join(t.TempDir(), "this-build"), binary}
	if *freeze != "" {
		must(t, os.MkdirAll(releasesDir, 0o755))
		present.dir = filepath.Join(releasesDir, *freeze)
	}
	writeRelease(t, present)
	for _, dir := range append(dirs, present.dir) {
		for name, test := range map[string]func(*testing.T, release){
			"agents and hub continue":   testPairContinues,
			"plain backup restores":     func(t *testing.T, r release) { testBackupRestores(t, r, plainBackup) },
			"encrypted backup restores": func(t *testing.T, r release) { testBackupRestores(t, r, encryptedBackup, "--identity", backupKeyFile) },
			"up continues":              testUpContinues,
			"up restores":               testUpRestores,
			"up refuses newer data":     testUpRefusesNewerData,
			"older data is refused":     testOlderDataIsRefusedUntouched,
			"YAML files load":           testYAMLLoads,
		} {
			t.Run(filepath.Base(dir)+"/"+name, func(t *testing.T) {
				t.Parallel()
				test(t, release{dir, binary})
			})
		}
	}
}

// Each case marks the files that match a pattern as format 1, which is older than any release.
func testOlderDataIsRefusedUntouched(t *testing.T, r release) {
	const backupFormat, olderBackup = "backup\n.", "backup\n\x01"
	for _, c := range []struct{ archive, dir, files, pattern, text, command string }{
		{"up", "up", "data/store/FORMAT", `^\d+`, "1", "up --dir DIR"},
		{"up", "up", "data/pacts/*.json", `"format":\d+`, `"format":1`, "up --dir DIR"},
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
		wantText(t, out, "data.older", "export each sync", "its links", "compatibility.md#move-to-a-newer-format")
		if strings.Contains(out, "report it") {
			t.Errorf("entente %s treats an older %s as a bug: %s", c.command, c.files, out)
		}
		checkUnchanged()
	}
}

// writeRelease creates the directory of a release. It never touches one that exists.
func writeRelease(t *testing.T, r release) {
	if err := os.Mkdir(r.dir, 0o755); err != nil {
		t.Fatalf("the data of a release is written only once: %v", err)
	}
	complete := false
	defer func() {
		if !complete {
			must(t, os.RemoveAll(r.dir))
		}
	}()
	writePair(t, r)
	writeUp(t, r)
	r.pack(t, "yaml", map[string]string{"kinds": "testdata/yaml", "example": rig.Root(t, "deploy", "examples", "redmine-rt")})
	complete = !t.Failed()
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

// pack archives directories under the given names. An archive keeps preallocated files small. Logs and the hub's
// ballast are left out.
func (r release) pack(t *testing.T, archive string, dirs map[string]string) {
	var packed bytes.Buffer
	compressed, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	must(t, err)
	w := tar.NewWriter(compressed)
	add := func(name string, content []byte) error {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err := w.Write(content)
		return err
	}
	must(t, add("TEST-KEYS-ONLY.txt", []byte(keysNotice)))
	for name, dir := range dirs {
		must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || entry.Name() == "ballast" || slices.Contains([]string{"agent.log", "hub.log"}, path) {
				return err
			}
			return add(name+"/"+path, read(t, dir, path))
		}))
	}
	must(t, errors.Join(w.Close(), compressed.Close()))
	must(t, os.WriteFile(filepath.Join(r.dir, archive+".tar.gz"), packed.Bytes(), 0o644))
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
