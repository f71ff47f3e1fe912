package replica

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"

	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Errors of Seed and CheckComplete.
var (
	// ErrRestoreIncomplete reports a directory in which Seed was interrupted. It must be seeded
	// again or emptied.
	ErrRestoreIncomplete = errors.New("the directory was not restored to the end")
	// ErrNotEmpty reports that Seed found existing files in the directory.
	ErrNotEmpty = errors.New("the directory is not empty")
)

// seedMarker is a file that exists while a directory is being seeded.
const seedMarker = "restoring"

// SeedOptions describes the initial state of a new one-node cluster.
type SeedOptions struct {
	// Dir must be empty, missing, or left by an interrupted Seed. No replica may be running on it.
	Dir string
	// Node becomes the only voter.
	Node string
	// State is a full image. The log continues from its index.
	State *state.Image
	// Term must exceed any term that the old cluster can have reached; see RestoreTermStep.
	Term uint64

	MemTableBytes int64 // see store.Options
}

// Seed creates the data directory of a node that has applied everything up to the state's index. It
// overwrites no existing node. After a crash, CheckComplete rejects the directory and Seed can be
// run again.
func Seed(p SeedOptions) error {
	for _, step := range p.steps() {
		if err := step(); err != nil {
			return fmt.Errorf("seed %s: %w", p.Dir, err)
		}
	}
	return nil
}

// steps returns the steps of Seed. Each is durable before the next begins.
func (p *SeedOptions) steps() []func() error {
	return []func() error{
		p.createMarker, p.removePartial, p.writeState, p.writeTerm, p.writeCheckpointMeta, p.removeMarker,
	}
}

func (p *SeedOptions) marker() string { return filepath.Join(p.Dir, seedMarker) }

// createMarker validates the options and marks the directory as incomplete.
func (p *SeedOptions) createMarker() error {
	if p.Node == "" || p.State.Meta.Index == 0 || p.Term == 0 {
		return errors.New("a node's name, a state and a term are needed")
	}
	if err := os.MkdirAll(p.Dir, 0o700); err != nil {
		return err
	}
	if err := checkNotReplacing(p.Dir); err != nil {
		return err
	}
	if err := CheckComplete(p.Dir); errors.Is(err, ErrRestoreIncomplete) {
		return nil // left by an interrupted Seed
	} else if err != nil {
		return err
	}
	entries, err := os.ReadDir(p.Dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		switch e.Name() {
		case "lost+found": // the directory is a mount point
		case filepath.Base(atomicfile.TempName(p.marker())): // an earlier Seed crashed while writing the marker
		default:
			return fmt.Errorf("%w: %s holds %s", ErrNotEmpty, p.Dir, e.Name())
		}
	}
	return atomicfile.WriteFile(p.marker(), []byte("A restore began here. Run it again, or empty this directory.\n"))
}

// removePartial removes the files of an interrupted Seed.
func (p *SeedOptions) removePartial() error {
	var errs []error
	for _, part := range []string{dirState, dirLog, dirSnapshots} {
		errs = append(errs, os.RemoveAll(filepath.Join(p.Dir, part)))
	}
	return errors.Join(append(errs, atomicfile.SyncDir(p.Dir))...)
}

func (p *SeedOptions) writeState() error {
	s, err := store.Open(filepath.Join(p.Dir, dirState), store.Options{MemTableBytes: p.MemTableBytes})
	if err != nil {
		return err
	}
	err = s.Restore(p.State)
	if err == nil {
		err = s.Verify()
	}
	return errors.Join(err, s.Close())
}

func (p *SeedOptions) writeTerm() error {
	dir := filepath.Join(p.Dir, dirLog)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	meta := &metadb.BoltMetaDB{}
	if _, err := meta.Load(dir); err != nil {
		return err
	}
	stable := newStableStore(meta, failstop.New(func(error) {}), newStallWatch())
	err := stable.SetUint64([]byte(nameCurrentTerm), p.Term)
	return errors.Join(err, meta.Close(), atomicfile.SyncDir(dir))
}

func (p *SeedOptions) writeCheckpointMeta() error {
	dir := filepath.Join(p.Dir, dirSnapshots)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return writeMeta(filepath.Join(dir, fileCheckpoint), &snapshotMeta{
		SnapshotMeta: raft.SnapshotMeta{
			Version: 1, ID: idCheckpoint, Index: p.State.Meta.Index, Term: p.Term,
			Configuration: membership([]string{p.Node}), ConfigurationIndex: p.State.Meta.Index,
		},
		StateIndex: p.State.Meta.Index,
	})
}

// removeMarker makes the directory usable, once all of its contents are durable.
func (p *SeedOptions) removeMarker() error {
	if err := atomicfile.SyncDir(p.Dir); err != nil {
		return err
	}
	if err := os.Remove(p.marker()); err != nil {
		return err
	}
	return atomicfile.SyncDir(p.Dir)
}

// CheckComplete returns ErrRestoreIncomplete or ErrRecoveryIncomplete if a Seed or a Replace was
// interrupted in dir.
func CheckComplete(dir string) error {
	if err := checkNotReplacing(dir); err != nil {
		return err
	}
	if _, err := os.Lstat(filepath.Join(dir, seedMarker)); err == nil {
		return fmt.Errorf("%w: %s", ErrRestoreIncomplete, dir)
	} else if !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
