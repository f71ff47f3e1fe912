package migrate

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The files of a directory before and after its upgrade.
var (
	before = map[string]string{"store/db/rows": "old", "log/1": "entries", "rules.yaml": "rules", SavedDir + "/store/db/rows": "older"}
	after  = map[string]string{
		"store/db/rows": "old, converted", "log/1": "entries", "rules.yaml": "new rules",
		SavedDir + "/store/db/rows": "old", SavedDir + "/log/1": "entries", SavedDir + "/files/rules.yaml": "rules",
	}
)

func oldDirectory(t *testing.T) Directory {
	content := fstest.MapFS{}
	for name, text := range before {
		content[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	must(t, os.CopyFS(dir, content))
	return Directory{
		Path: dir, FilesDir: dir, Store: "store", Saved: []string{"log", "absent"},
		IsOld: func(store string) (bool, error) {
			text, _ := os.ReadFile(filepath.Join(store, "db", "rows"))
			return string(text) == "old", nil
		},
		Convert: func(_ context.Context, u *Upgrade) error {
			store := u.Store
			u.Progress(7)
			u.Edits = []Edit{{Path: filepath.Join(dir, "rules.yaml"), Text: []byte("new rules"), Notices: []string{"The rules are new."}}}
			text, err := os.ReadFile(filepath.Join(store, "db", "rows"))
			must(t, err)
			return os.WriteFile(filepath.Join(store, "db", "rows"), append(text, ", converted"...), 0o600)
		},
	}
}

func wantFiles(t *testing.T, d Directory, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(d.Path), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && e.Name() != lockFile {
			text, _ := os.ReadFile(d.path(name))
			got[name] = string(text)
		}
		return err
	}))
	if !maps.Equal(got, want) || exists(d.path(workDir)) {
		t.Errorf("the directory has %q, want %q and no %s", got, want, workDir)
	}
}

func quiet() Options { return Options{Space: atomicfile.Space, Now: time.Now, Report: func(string) {}} }

func TestUpgradeReportsItsProgressAndSavesTheOriginal(t *testing.T) {
	d, o, now := oldDirectory(t), quiet(), time.Now()
	var reports []string
	o.Report = func(text string) { reports = append(reports, text) }
	o.Now = func() time.Time {
		now = now.Add(reportInterval)
		return now
	}
	for range 2 {
		must(t, Run(t.Context(), o, d))
		wantFiles(t, d, after)
	}
	if len(reports) != 6 || !strings.HasSuffix(reports[3], "7 rows") || !strings.HasSuffix(reports[4], "are new.") || !strings.Contains(reports[5], d.path(SavedDir)) {
		t.Errorf("got %q, want the start, two files, the rows, the notice and the end", reports)
	}

	now = now.AddDate(0, 0, SavedDays+1)
	must(t, Run(t.Context(), o, d))
	if exists(d.path(SavedDir)) {
		t.Error("the saved copy has outlasted its time")
	}
}

func TestUpgradeContinuesAfterAKillAtAnyPoint(t *testing.T) {
	steps := []func(d *Directory) error{
		func(d *Directory) error { return os.MkdirAll(d.path(workDir, newName, "half"), 0o700) },
		func(d *Directory) error {
			must(t, os.RemoveAll(d.path(workDir)))
			return d.stage(t.Context(), &reporter{Options: quiet()})
		},
		func(d *Directory) error { return move(d.path(d.Store), d.path(workDir, SavedDir, d.Store)) },
		func(d *Directory) error { return move(d.path(workDir, newName), d.path(d.Store)) },
		func(d *Directory) error { return d.applyEdits(quiet()) },
		func(d *Directory) error { return RemoveSaved(d.Path) },
		func(d *Directory) error { return move(d.path(workDir, SavedDir), d.path(SavedDir)) },
	}
	for done := range len(steps) + 1 {
		d := oldDirectory(t)
		for _, step := range steps[:done] {
			must(t, step(&d))
		}
		must(t, Run(t.Context(), quiet(), d))
		wantFiles(t, d, after)
	}
}

func TestFailedUpgradeChangesNoDirectory(t *testing.T) {
	refused := errors.New("refused")
	for want, prepare := range map[error]func(second *Directory, o *Options){
		refused: func(second *Directory, _ *Options) {
			second.Convert = func(context.Context, *Upgrade) error { return refused }
		},
		ErrReadOnly: func(second *Directory, _ *Options) {
			second.Convert = func(_ context.Context, u *Upgrade) error {
				u.Edits = []Edit{{Path: second.path("absent", "rules.yaml")}}
				return nil
			}
		},
		badgerdir.ErrDiskFull: func(_ *Directory, o *Options) {
			o.Space = func(string) (int64, int64, error) { return spareBytes, 1 << 40, nil }
		},
		badgerdir.ErrLocked: func(second *Directory, _ *Options) {
			release, err := badgerdir.Lock(second.path("store", "db"))
			must(t, err)
			t.Cleanup(func() { must(t, release()) })
		},
	} {
		first, second, o := oldDirectory(t), oldDirectory(t), quiet()
		prepare(&second, &o)
		if err := Run(t.Context(), o, first, second); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		wantFiles(t, first, before)
		wantFiles(t, second, before)
	}
}

func TestStepsRunInOrderFromTheDataOnward(t *testing.T) {
	f := Formats[*[]int]{Present: 6}
	for _, from := range []int{2, 5} {
		f.Steps = append(f.Steps, Step[*[]int]{from, func(_ context.Context, ran *[]int, _ Progress) error {
			*ran = append(*ran, from)
			return nil
		}})
	}
	for format, want := range map[int]struct {
		ran []int
		err error
	}{1: {err: crdt.ErrOlder}, 2: {ran: []int{2, 5}}, 3: {err: crdt.ErrOlder}, 5: {ran: []int{5}}, 6: {}, 7: {err: crdt.ErrNewer}} {
		var ran []int
		if err := f.Convert(t.Context(), &ran, format, nil); !errors.Is(err, want.err) || !slices.Equal(ran, want.ran) {
			t.Errorf("format %d: ran %v with the error %v, want %v", format, ran, err, want)
		}
	}
}
