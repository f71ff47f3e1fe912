//go:build long

package disk

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// largeEnv is like agentEnv, but the process runs the steps of runLargeStep in its arguments.
const largeEnv = "ENTENTE_AGENT_LARGE"

// rowsAfter returns the contents of the store after n updates. The first adds 30 rows, which are more than
// one transaction of Badger holds. The second deletes ten and overwrites ten. Each later
// update deletes one of the remaining rows.
func rowsAfter(n int) map[string][]byte {
	rows := map[string][]byte{}
	for i := 0; n > 0 && i < 30; i++ {
		switch key := fmt.Sprint("k", i); {
		case n == 1 || i >= 20+(n-2):
			rows[key] = bytes.Repeat([]byte{byte(i)}, 64<<10)
		case i < 10:
			rows[key] = []byte("overwritten")
		}
	}
	return rows
}

// runLargeSteps opens the store and runs the steps. Without a "close", it ends like a crash.
func runLargeSteps(root string, steps []string) error {
	s, err := store.Open(filepath.Join(root, agentDir))
	if err != nil {
		return err
	}
	for _, step := range steps {
		if err := runLargeStep(s, root, step); err != nil {
			return fmt.Errorf("%s: %w", step, err)
		}
	}
	return nil
}

func runLargeStep(s *store.Badger, root, step string) error {
	switch step {
	case "update":
		return commitNextUpdate(s, filepath.Join(root, ackedFile))
	case "syncdir": // a file system may do this at any time
		return atomicfile.SyncDir(filepath.Join(root, agentDir, "db"))
	case "rewrite":
		return s.Rewrite()
	case "close":
		return s.Close()
	}
	return errors.New("unknown step")
}

func commitNextUpdate(s *store.Badger, acked string) error {
	info, err := os.Stat(acked)
	if err != nil {
		return err
	}
	before, after := rowsAfter(int(info.Size())), rowsAfter(int(info.Size())+1)
	err = s.Update(func(tx store.Tx) (err error) {
		for key := range before {
			if after[key] == nil {
				err = errors.Join(err, tx.Delete([]byte(key)))
			}
		}
		for key, value := range after {
			err = errors.Join(err, tx.Set([]byte(key), value)) // writes nothing if the value is the same
		}
		return err
	})
	if err != nil {
		return err
	}
	return os.Truncate(acked, info.Size()+1)
}

// The test cuts the power before each sync while a transaction is stored in parts, and while Rewrite replaces the
// database. The store must then open, and have exactly the rows of the acknowledged updates, with or without the update in progress.
func TestAgentStoreSurvivesPowerLossDuringLargeWrites(t *testing.T) {
	f, root := mounted(t)
	check(t, os.WriteFile(filepath.Join(root, ackedFile), nil, 0o600))
	run := func(steps ...string) {
		child := exec.Command(os.Args[0], steps...)
		child.Env = append(os.Environ(), largeEnv+"="+root)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", steps, err, out)
		}
	}
	run("close")
	var snapshots []*FS
	f.BeforeSyncs(func(snapshot *FS) { snapshots = append(snapshots, snapshot) })
	run("update", "syncdir", "update", "update", "rewrite", "update", "close")
	check(t, f.Unmount())
	dir := t.TempDir()
	for i, snapshot := range append(snapshots, f) {
		files := snapshot.Files()
		acked := int(files[slices.IndexFunc(files, func(f File) bool { return f.Path == ackedFile })].Bytes)
		for seed, tear := range []Tear{TearNone, TearRandom, TearRandom} {
			left := snapshot.clone()
			left.PowerOff(tear, rand.New(rand.NewPCG(uint64(i), uint64(seed))))
			check(t, errors.Join(os.RemoveAll(dir), left.Export(dir)))
			if err := checkRowsAfter(filepath.Join(dir, agentDir), acked); err != nil {
				t.Errorf("before sync %d, seed %d, with %d updates acknowledged: %v", i, seed, acked, err)
			}
		}
	}
	t.Logf("%d power losses", len(snapshots))
}

func checkRowsAfter(dir string, acked int) error {
	s, err := store.Open(dir)
	if err != nil {
		return err
	}
	got := map[string][]byte{}
	err = s.View(func(tx store.Tx) error {
		return tx.Scan(nil, nil, func(key, value []byte) error {
			got[string(key)] = bytes.Clone(value)
			return nil
		})
	})
	if err == nil && !maps.EqualFunc(got, rowsAfter(acked), bytes.Equal) && !maps.EqualFunc(got, rowsAfter(acked+1), bytes.Equal) {
		err = fmt.Errorf("wrong rows or values: %v", slices.Sorted(maps.Keys(got)))
	}
	return errors.Join(err, s.Close())
}
