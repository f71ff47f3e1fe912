package store

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/badgerdir/badgertest"
)

// useSmallPageFiles lowers the file size and the compaction budget, so that small tests exercise
// compaction.
func useSmallPageFiles(t testing.TB) {
	size, budget := maxPageFileBytes, minCompactBytes
	maxPageFileBytes, minCompactBytes = 40<<10, 4<<10
	t.Cleanup(func() { maxPageFileBytes, minCompactBytes = size, budget })
}

// pageFilePaths returns the paths of a store's page files, oldest first.
func pageFilePaths(s *Store) []string {
	return must(filepath.Glob(filepath.Join(stateDir(s.dir, s.generation), "pages-*")))
}

// While the same registers are overwritten repeatedly, with restarts and crashes, the state stays
// intact and the page files stay proportional to their live data.
func TestPageFilesStayInBounds(t *testing.T) {
	useSmallPageFiles(t)
	seeds := uint64(4)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			dir, r := t.TempDir(), rand.New(rand.NewPCG(seed, 5))
			s, h := mustOpen(t, dir), newHub(t)
			if err := s.LoadInto(h.Machine, s); err == nil {
				h = bootstrap(t, h.Machine)
			}
			n, maxAmplification := 0, 0.0
			for range 120 {
				switch k := r.IntN(20); {
				case k == 0:
					if err := s.Close(); err != nil {
						t.Fatal(err)
					}
					s = mustOpen(t, dir)
					reload(t, s, h)
				case k == 1: // simulates a crash
					want := s.Index()
					dir = badgertest.CrashCopy(t, dir)
					s = mustOpen(t, dir)
					if s.Index() != want {
						t.Fatalf("the checkpoint of %d is gone, the newest is of %d", want, s.Index())
					}
					reload(t, s, h)
				default:
					h.fill(t, r.IntN(40), 10+r.IntN(60))
					checkpoint(t, s, h)
					n++
				}
				mustEqual(t, s, h.Image())
				if n > 10 {
					maxAmplification = max(maxAmplification, spaceAmplification(s))
				}
			}
			if err := s.Verify(); err != nil {
				t.Fatal(err)
			}
			if onDisk, full := len(pageFilePaths(s)), len(s.files.FullFiles()); onDisk > full+1 {
				t.Errorf("%d files exist, but the store tracks %d and the active one", onDisk, full)
			}
			if maxAmplification > 2.5 { // above 2, because pages move one checkpoint after their file becomes sparse
				t.Errorf("files had %.1f times their live bytes", maxAmplification)
			}
		})
	}
}

// spaceAmplification returns the ratio of file size to live bytes for the files in use, allowing
// for the two newest files.
func spaceAmplification(s *Store) float64 {
	if s.pages == nil {
		return 0
	}
	size, live := -2*maxPageFileBytes, int64(0)
	for _, b := range s.pages.liveBytes {
		live += b
	}
	for _, f := range s.files.FullFiles() {
		if s.pages.liveBytes[f.Number] > 0 {
			size += f.Size
		}
	}
	return float64(size) / float64(max(live, 1))
}

// reload replaces the state with the store's checkpoint.
func reload(t *testing.T, s *Store, h *testHub) {
	t.Helper()
	if err := s.LoadInto(h.Machine, s); err != nil {
		t.Fatal(err)
	}
}

// The pages of a pinned checkpoint stay readable through compactions. Their files are deleted after
// it is unpinned.
func TestPinnedCheckpointKeepsItsFiles(t *testing.T) {
	useSmallPageFiles(t)
	maxPageFileBytes = 1 // one file per page
	s, h := mustOpen(t, t.TempDir()), newHub(t)
	h.fill(t, 0, 60)
	c := h.TakeChanges()
	if err := s.Checkpoint(c); err != nil {
		t.Fatal(err)
	}
	old := c.Meta.Index
	release := s.Pin(old)
	pinnedFiles := uint64(len(pageFilePaths(s)))
	for range 20 {
		h.fill(t, 0, 60)
		checkpoint(t, s, h)
		for i := range c.Pages {
			data, err := s.Page(c.Pages[i].PageKey, old)
			if err != nil || string(data) != string(c.Pages[i].Data) {
				t.Fatalf("page %d of a pinned checkpoint: %v", c.Pages[i].First, err)
			}
		}
	}
	release()
	for range 12 {
		h.fill(t, 0, 60)
		checkpoint(t, s, h)
	}
	for _, f := range s.files.FullFiles() {
		if f.Number <= pinnedFiles && s.pages.liveBytes[f.Number] == 0 {
			t.Errorf("file %d is unused but was not deleted", f.Number)
		}
	}
	if _, err := s.Page(c.Pages[0].PageKey, old); !errors.Is(err, state.ErrPageGone) {
		t.Errorf("page of the unpinned checkpoint: %v", err)
	}
	mustEqual(t, s, h.Image())
}

// Loading, reading a page and scrubbing each detect a missing or truncated page file.
func TestLostPageFile(t *testing.T) {
	for name, damage := range map[string]func(string) error{
		"gone":        os.Remove,
		"cut short":   func(path string) error { return os.Truncate(path, 600) },
		"header only": func(path string) error { return os.WriteFile(path, []byte("entente pages\n\x01"), 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s, h := mustOpen(t, dir), newHub(t)
			h.fill(t, 0, 60)
			c := h.TakeChanges()
			if err := s.Checkpoint(c); err != nil {
				t.Fatal(err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if err := damage(pageFilePaths(s)[0]); err != nil {
				t.Fatal(err)
			}
			s = mustOpen(t, dir)
			if _, err := loadState(s); !errors.Is(err, ErrDamaged) {
				t.Errorf("Load = %v, want ErrDamaged", err)
			}
			last := c.Pages[len(c.Pages)-1].PageKey
			if _, err := s.Page(last, c.Meta.Index); !errors.Is(err, ErrDamaged) {
				t.Errorf("Page = %v, want ErrDamaged", err)
			}
			if _, err := scrubAll(s, func() {}); !errors.Is(err, ErrDamaged) {
				t.Errorf("scrub = %v, want ErrDamaged", err)
			}
		})
	}
}

// Verify detects a page that the last checkpoint wrote incorrectly.
func TestVerifyReadsNewPagesBack(t *testing.T) {
	s, h := mustOpen(t, t.TempDir()), newHub(t)
	h.fill(t, 0, 60)
	checkpoint(t, s, h)
	h.fill(t, 0, 60)
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	size := must(os.Stat(pageFilePaths(s)[0])).Size()
	f := must(os.OpenFile(pageFilePaths(s)[0], os.O_WRONLY, 0))
	_, err := f.WriteAt([]byte{0xff}, size-40)
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	if err := s.Verify(); !errors.Is(err, ErrDamaged) {
		t.Errorf("Verify of a corrupt page: %v", err)
	}
}
