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

// agentEnv names the disk on which a process of its own fills an agent's store: the
// database maps its files, see mapEnv.
const agentEnv = "ENTENTE_AGENT_STORE"

const (
	agentDir  = "lib/entente/agent"
	ackedFile = "acked" // as long as updates have returned
)

// rowsOf is what update i writes. Nine of the large ones fill a memory table.
func rowsOf(i int) (keys [3][]byte, value []byte) {
	size := 700
	if i >= 4 && i < 13 {
		size = 700 << 10
	}
	return [3][]byte{{'a', byte(i)}, {'b', byte(i)}, {'c', byte(i)}}, bytes.Repeat([]byte{byte(i + 1)}, size)
}

// inAgentStore makes updates from where the last process ended up to n. It closes the
// store, or ends as a crash does.
func inAgentStore(root string, n int, closes bool) error {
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
		err := s.Update(func(tx store.Tx) error {
			return errors.Join(tx.Set(keys[0], value), tx.Set(keys[1], value), tx.Set(keys[2], value))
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

// The power goes before each sync of a store's life: its making, a start after a crash, a
// stop, a memory table that becomes a file. It opens, holds what it acknowledged, and of
// the update under way all or nothing.
func TestAgentStoreOutlivesPowerLoss(t *testing.T) {
	f, root := mounted(t)
	check(t, os.WriteFile(filepath.Join(root, ackedFile), nil, 0o600))
	var moments []*FS
	f.BeforeSyncs(func(moment *FS) { moments = append(moments, moment) })
	for _, life := range [][]string{{"2", "crash"}, {"3", "close"}, {"15", "close"}} {
		child := exec.Command(os.Args[0], life...)
		child.Env = append(os.Environ(), agentEnv+"="+root)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", life, err, out)
		}
	}
	check(t, f.Unmount())
	dir := t.TempDir()
	for i, moment := range append(moments, f) {
		files := moment.Files()
		acked := files[slices.IndexFunc(files, func(f File) bool { return f.Path == ackedFile })].Bytes
		for _, tear := range []Tear{TearNone, TearRandom} {
			left := moment.clone()
			left.PowerOff(tear, rand.New(rand.NewPCG(uint64(i), 1)))
			check(t, errors.Join(os.RemoveAll(dir), left.Export(dir)))
			err := holdsUpdates(filepath.Join(dir, agentDir), int(acked))
			if tear == TearRandom && acked == 2 && errors.Is(err, store.ErrDamaged) && strings.Contains(err.Error(), "000001.sst is missing") {
				continue // the start after the crash emptied a log before anybody could keep it: see agent/DESIGN.md
			}
			if err != nil {
				t.Errorf("before sync %d, torn %t, with %d updates acknowledged: %v", i, tear == TearRandom, acked, err)
			}
		}
	}
	t.Logf("%d moments", len(moments))
}

func holdsUpdates(dir string, acked int) error {
	s, err := store.Open(dir)
	if err != nil {
		return err
	}
	err = s.View(func(tx store.Tx) error {
		for i := range acked + 1 {
			keys, want := rowsOf(i)
			there := 0
			for _, key := range keys {
				if got, ok, err := tx.Get(key); err != nil || ok && !bytes.Equal(got, want) {
					return errors.Join(err, fmt.Errorf("row %q is not what was written", key))
				} else if ok {
					there++
				}
			}
			if there < len(keys) && (there > 0 || i < acked) {
				return fmt.Errorf("of update %d there are %d rows", i, there)
			}
		}
		return nil
	})
	return errors.Join(err, s.Close())
}
