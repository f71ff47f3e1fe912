package sim

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/store"
)

const sectorBytes = 512

// disk is an agent's real store, on which a crash before a commit is a power loss within it:
// some sectors of the update are written and others are not. What it keeps through that is
// the database's logs, which hold everything, since no world fills a memory table.
type disk struct {
	*store.Badger

	dir  string
	logs map[string][]byte // of earlier starts, by path
	rng  *rand.Rand        // its own: the world runs as it does on a store in memory
	torn int
}

// drawDisk gives about one world in two hundred real stores: they take thirty times as long.
func (p *plan) drawDisk(seed uint64) {
	p.torn = seed%128 == 0 && p.crashes && !p.worse.oldDisk && !p.worse.noDisk
}

// mount puts a real store in place of an agent's, until unmount.
func (w *world) mount(a *agent) {
	d := &disk{logs: map[string][]byte{}, rng: chance(w.seed, 1<<40)}
	var err error
	if d.dir, err = os.MkdirTemp("", "entente-sim-"); err == nil {
		a.store, w.disks = d, append(w.disks, d)
		err = d.start()
	}
	if err != nil {
		w.fail("disk", nil, "%v", err)
	}
}

// unmount removes the real stores, and returns how many of their updates were torn.
func (w *world) unmount() (torn int) {
	for _, d := range w.disks {
		_ = d.wipe() // the run is judged
		torn += d.torn
	}
	return torn
}

func (d *disk) wipe() (err error) {
	if d.Badger != nil {
		err = d.Close()
	}
	return errors.Join(err, os.RemoveAll(d.dir))
}

// start opens the store on nothing but the logs.
func (d *disk) start() error {
	err := errors.Join(
		d.wipe(),
		os.MkdirAll(filepath.Join(d.dir, "db"), 0o700),
		os.WriteFile(filepath.Join(d.dir, "FORMAT"), []byte(strconv.Itoa(store.Format)), 0o600))
	for path, log := range d.logs {
		err = errors.Join(err, os.WriteFile(path, log, 0o600))
	}
	if err == nil {
		d.Badger, err = store.Open(d.dir)
	}
	return err
}

// Update implements store.Store. An update that ends in errCrash is committed, torn, and
// left to the next start.
func (d *disk) Update(fn func(store.Tx) error) error {
	var before []byte
	err := d.Badger.Update(func(tx store.Tx) error {
		err := fn(tx)
		if errors.Is(err, errCrash) {
			_, before, err = d.log()
		}
		return err
	})
	if err != nil || before == nil {
		return err
	}
	path, after, err := d.log()
	if err != nil {
		return err
	}
	d.logs[path] = d.tear(before, after)
	if err := d.start(); err != nil {
		return err
	}
	return errCrash
}

// logBytesMax is more than a world writes.
const logBytesMax = 4 << 20

// log reads the log that is written to.
func (d *disk) log() (path string, content []byte, err error) {
	paths, err := filepath.Glob(filepath.Join(d.dir, "db", "*.mem"))
	if err != nil {
		return "", nil, err
	}
	f, err := os.Open(slices.Max(paths))
	if err != nil {
		return "", nil, err
	}
	defer f.Close()
	content = make([]byte, logBytesMax)
	_, err = io.ReadFull(f, content)
	return f.Name(), content, err
}

// tear returns a log in which at least one of the sectors that changed is as before.
func (d *disk) tear(before, after []byte) []byte {
	var changed []int
	for at := 0; at < len(after); at += sectorBytes {
		if !bytes.Equal(before[at:at+sectorBytes], after[at:at+sectorBytes]) {
			changed = append(changed, at)
		}
	}
	if len(changed) > 1 {
		d.torn++
	}
	for range (len(changed) + 3) / 4 {
		at := changed[d.rng.IntN(len(changed))]
		copy(after[at:at+sectorBytes], before[at:])
	}
	return append(bytes.TrimRight(after, "\x00"), make([]byte, sectorBytes)...)
}
