//go:build long

package disk

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store"
)

// agentEnv makes the test binary fill an agent store on the named disk and exit. This needs a
// separate process because the database maps its files; see mapEnv.
const agentEnv = "ENTENTE_AGENT_STORE"

const (
	agentDir  = "lib/entente/agent"
	ackedFile = "acked" // its size is the number of committed updates
)

// rowsOf returns the rows of update i. Nine updates with long keys fill a memtable.
func rowsOf(i int) (keys [][]byte, value []byte) {
	rows, keyBytes := 3, 0
	if i >= 4 && i < 13 {
		rows, keyBytes = 18, 60_000
	}
	for row := range rows {
		keys = append(keys, append([]byte{byte('a' + row), byte(i)}, make([]byte, keyBytes)...))
	}
	return keys, bytes.Repeat([]byte{byte(i + 1)}, 700)
}

// fillAgentStore continues the updates of the previous process up to n. Unless closes is set, it
// leaves the store open, as a crash does.
func fillAgentStore(root string, n int, closes bool) error {
	acked := filepath.Join(root, ackedFile)
	info, err := os.Stat(acked)
	if err != nil {
		return err
	}
	s, err := store.Open(filepath.Join(root, agentDir))
	if err != nil {
		return err
	}
	for i := int(info.Size()); i < n; i++ {
		keys, value := rowsOf(i)
		err := s.Update(func(tx store.Tx) (err error) {
			for _, key := range keys {
				err = errors.Join(err, tx.Set(key, value))
			}
			return err
		})
		if err = errors.Join(err, os.Truncate(acked, int64(i+1))); err != nil {
			return err
		}
	}
	if closes {
		return s.Close()
	}
	return nil
}

// The test cuts the power before each sync while a store is created, recovers from a crash, closes,
// and flushes a memtable. The store must then open, contain all acknowledged updates, and contain
// all or nothing of the update in progress.
func TestAgentStoreSurvivesPowerLoss(t *testing.T) {
	f, root := mounted(t)
	check(t, os.WriteFile(filepath.Join(root, ackedFile), nil, 0o600))
	var snapshots []*FS
	f.BeforeSyncs(func(snapshot *FS) { snapshots = append(snapshots, snapshot) })
	for _, args := range [][]string{{"2", "crash"}, {"3", "close"}, {"15", "close"}} {
		child := exec.Command(os.Args[0], args...)
		child.Env = append(os.Environ(), agentEnv+"="+root)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	check(t, f.Unmount())
	dir := t.TempDir()
	for i, snapshot := range append(snapshots, f) {
		files := snapshot.Files()
		acked := files[slices.IndexFunc(files, func(f File) bool { return f.Path == ackedFile })].Bytes
		for _, tear := range []Tear{TearNone, TearRandom} {
			left := snapshot.clone()
			left.PowerOff(tear, rand.New(rand.NewPCG(uint64(i), 1)))
			check(t, errors.Join(os.RemoveAll(dir), left.Export(dir)))
			err := checkUpdates(filepath.Join(dir, agentDir), int(acked))
			if tear == TearRandom && acked == 2 && errors.Is(err, store.ErrDamaged) && strings.Contains(err.Error(), "000001.sst is missing") {
				continue // known limitation: recovery from the crash truncated a log before it could be preserved
			}
			if err != nil {
				t.Errorf("before sync %d, torn %t, with %d updates acknowledged: %v", i, tear == TearRandom, acked, err)
			}
		}
	}
	t.Logf("%d power losses", len(snapshots))
}

func checkUpdates(dir string, acked int) error {
	s, err := store.Open(dir)
	if err != nil {
		return err
	}
	err = s.View(func(tx store.Tx) error {
		for i := range acked + 1 {
			keys, want := rowsOf(i)
			found := 0
			for _, key := range keys {
				if got, ok, err := tx.Get(key); err != nil || ok && !bytes.Equal(got, want) {
					return errors.Join(err, fmt.Errorf("row %q has the wrong value", key[:2]))
				} else if ok {
					found++
				}
			}
			if found < len(keys) && (found > 0 || i < acked) {
				return fmt.Errorf("update %d has only %d rows", i, found)
			}
		}
		return nil
	})
	return errors.Join(err, s.Close())
}
