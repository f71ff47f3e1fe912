// Package recovery creates and replaces the data directory of a stopped hub node.
//
// Seed creates a one-node cluster from a state, to restore a backup. OpenSurvivor reads
// the directory of a node whose cluster has lost its quorum, and Survivor.Replace swaps
// in a newly seeded one. Both leave a marker file while they work; a node calls
// CheckComplete and refuses to start if it finds one.
//
// Within hub, it may import state/..., disk, failstop, fsm, raftlog, store and transport.
package recovery

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/fsm"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Errors of Seed and CheckComplete.
var (
	// ErrRestoreIncomplete reports a directory in which Seed was interrupted. It must be seeded
	// again or emptied.
	ErrRestoreIncomplete = errors.New("the restore of this directory was interrupted; run it again")
	// ErrNotEmpty reports that Seed found existing files in the directory.
	ErrNotEmpty = errors.New("the directory is not empty")
)

// RestoreTermStep is added to the term when a hub is restored or recovered. It exceeds the number
// of elections that the old cluster can still hold, so an entry of the old cluster is never
// mistaken for one of the new.
const RestoreTermStep = 1 << 20

// seedMarker is a file that exists while a directory is being seeded.
const seedMarker = "restoring"

// SeedOptions describes the initial state of a new one-node cluster.
type SeedOptions struct {
	// Dir must be empty, missing, or left by an interrupted Seed. No replica may be running on it.
	Dir string
	// Node becomes the only voter.
	Node string
	// State is the complete state. The log continues from its index.
	State *state.Machine
	// Term must exceed any term that the old cluster can have reached; see RestoreTermStep.
	Term uint64

	MemTableBytes int64 // see store.Options
}

// Seed creates the data directory of a node that has applied everything up to the state's index. It
// overwrites no existing node. After a crash, CheckComplete rejects the directory and Seed can be
// run again.
func Seed(o SeedOptions) error {
	for _, step := range o.steps() {
		if err := step(); err != nil {
			return fmt.Errorf("seed %s: %w", o.Dir, err)
		}
	}
	return nil
}

// steps returns the steps of Seed. Each is durable before the next begins.
func (o *SeedOptions) steps() []func() error {
	return []func() error{
		o.createMarker, o.resetDirs, o.writeState, o.writeTerm, o.writeCheckpointMeta, o.removeMarker,
	}
}

func (o *SeedOptions) marker() string { return filepath.Join(o.Dir, seedMarker) }

// createMarker validates the options and marks the directory as incomplete.
func (o *SeedOptions) createMarker() error {
	if o.Node == "" || o.State.Index() == 0 || o.Term == 0 {
		return errors.New("a node name, a state and a term are required")
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return err
	}
	if err := CheckComplete(o.Dir); errors.Is(err, ErrRestoreIncomplete) {
		return nil // left by an interrupted Seed
	} else if err != nil {
		return err
	}
	entries, err := os.ReadDir(o.Dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		switch e.Name() {
		case "lost+found": // the directory is a mount point
		case filepath.Base(atomicfile.TempName(o.marker())): // an earlier Seed crashed while writing the marker
		default:
			return fmt.Errorf("%w: %s contains %s", ErrNotEmpty, o.Dir, e.Name())
		}
	}
	return atomicfile.WriteFile(o.marker(), []byte("A restore began here. Run it again, or empty this directory.\n"))
}

// resetDirs creates empty data directories, in place of those of an interrupted Seed.
func (o *SeedOptions) resetDirs() error {
	for _, sub := range dataDirs {
		if err := os.RemoveAll(filepath.Join(o.Dir, sub)); err != nil {
			return err
		}
	}
	return atomicfile.MakeDirs(o.Dir, dataDirs...)
}

func (o *SeedOptions) writeState() error {
	s, err := store.Open(filepath.Join(o.Dir, disk.StateDir), store.Options{MemTableBytes: o.MemTableBytes})
	if err != nil {
		return err
	}
	err = s.Restore(o.State.Export, state.New())
	return errors.Join(err, s.Close())
}

func (o *SeedOptions) writeTerm() error {
	dir := filepath.Join(o.Dir, disk.LogDir)
	if err := raftlog.SeedTerm(dir, o.Term); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

func (o *SeedOptions) writeCheckpointMeta() error {
	dir := filepath.Join(o.Dir, disk.SnapshotsDir)
	return fsm.SeedCheckpoint(dir, o.State.Index(), o.Term, transport.Voters(o.Node))
}

// removeMarker makes the directory usable, once all of its contents are durable.
func (o *SeedOptions) removeMarker() error {
	if err := atomicfile.SyncDir(o.Dir); err != nil {
		return err
	}
	if err := os.Remove(o.marker()); err != nil {
		return err
	}
	return atomicfile.SyncDir(o.Dir)
}

// CheckComplete returns ErrRestoreIncomplete or ErrRecoveryIncomplete if a Seed or a Replace was
// interrupted in dir.
func CheckComplete(dir string) error {
	if err := checkMarker(dir, replaceMarker, ErrRecoveryIncomplete); err != nil {
		return err
	}
	return checkMarker(dir, seedMarker, ErrRestoreIncomplete)
}

// IsEmpty reports whether no node has run on dir and no restore has begun in it.
func IsEmpty(dir string) bool {
	return !exists(filepath.Join(dir, disk.LogDir)) && CheckComplete(dir) == nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// NewEpoch returns a random epoch that is neither zero nor old.
func NewEpoch(old crdt.Epoch) crdt.Epoch {
	for {
		if e := crdt.Epoch(rand.Uint64()); e != 0 && e != old {
			return e
		}
	}
}
