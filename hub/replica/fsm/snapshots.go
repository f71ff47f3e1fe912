package fsm

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// ErrSnapshotCorrupt reports an empty snapshot, or snapshot metadata with a bad checksum.
var ErrSnapshotCorrupt = errors.New("snapshot is damaged")

// ErrNoState reports that the node has no checkpoint yet.
var ErrNoState = errors.New("this node holds no state yet")

// ErrStateLost reports that the stored state is older than the checkpoint metadata, because a file
// was lost or replaced. The node must be replaced.
var ErrStateLost = errors.New("the stored state is older than its last checkpoint")

const (
	fileCheckpoint = "checkpoint.meta"
	fileReceived   = "received.meta"
	fileData       = "received.data"
	fileSpool      = "spool.data"

	idCheckpoint = "checkpoint"
	idReceived   = "received"
)

// SnapshotStore implements raft.SnapshotStore without a second copy of the state. A local snapshot
// is the store's checkpoint plus a metadata file. The state is streamed to a temporary file only
// when a peer needs it, because Raft must know its length in advance. A snapshot received from a
// peer stays in a file until the FSM has installed it.
//
// The stored state may be newer than its metadata, since Apply skips entries that it already has,
// but never older.
type SnapshotStore struct {
	dir    string
	store  *store.Store
	volume *disk.Volume

	mu         sync.Mutex
	checkpoint *snapshotMeta // nil before the first checkpoint
	received   *snapshotMeta // nil unless a received snapshot awaits installation
}

var _ raft.SnapshotStore = (*SnapshotStore)(nil)

// snapshotMeta is the content of a metadata file.
type snapshotMeta struct {
	raft.SnapshotMeta
	// StateIndex is the last entry applied to the checkpoint. It can be below Index, because Raft's
	// internal entries do not reach the state. It is zero for a received snapshot.
	StateIndex uint64
}

// OpenSnapshotStore opens the snapshot metadata in dir. st holds the checkpoint's data.
func OpenSnapshotStore(dir string, st *store.Store, volume *disk.Volume) (*SnapshotStore, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &SnapshotStore{dir: dir, store: st, volume: volume}
	var err error
	if s.checkpoint, err = readMeta(s.path(fileCheckpoint)); err != nil {
		return nil, err
	}
	s.received, err = readMeta(s.path(fileReceived))
	return s, err
}

func (s *SnapshotStore) path(name string) string { return filepath.Join(s.dir, name) }

// SeedCheckpoint writes metadata to dir that presents the store's state, at index, to
// Raft as a snapshot with the given term and members.
func SeedCheckpoint(dir string, index, term uint64, members raft.Configuration) error {
	return writeMeta(filepath.Join(dir, fileCheckpoint), &snapshotMeta{
		SnapshotMeta: raft.SnapshotMeta{Version: 1, ID: idCheckpoint, Index: index, Term: term, Configuration: members, ConfigurationIndex: index},
		StateIndex:   index,
	})
}

// newest returns the newest metadata, or nil. The caller must hold mu.
func (s *SnapshotStore) newest() *snapshotMeta {
	if s.received != nil && (s.checkpoint == nil || s.received.Index > s.checkpoint.Index) {
		return s.received
	}
	return s.checkpoint
}

// Newest returns a copy of the description of the newest snapshot, or nil if there is none.
func (s *SnapshotStore) Newest() *raft.SnapshotMeta {
	s.mu.Lock()
	defer s.mu.Unlock()
	if meta := s.newest(); meta != nil {
		return new(meta.SnapshotMeta)
	}
	return nil
}

// Checkpoint returns the last entry of the newest snapshot that the state contains, or zeros if there
// is none. Unlike Newest, it ignores a received snapshot until that is installed.
func (s *SnapshotStore) Checkpoint() (index, term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.checkpoint == nil {
		return 0, 0
	}
	return s.checkpoint.Index, s.checkpoint.Term
}

// List implements raft.SnapshotStore. Only the newest snapshot is kept.
func (s *SnapshotStore) List() ([]*raft.SnapshotMeta, error) {
	if meta := s.Newest(); meta != nil {
		return []*raft.SnapshotMeta{meta}, nil
	}
	return nil, nil
}

// Open implements raft.SnapshotStore.
func (s *SnapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta := s.Newest()
	if meta == nil || meta.ID != id {
		return nil, nil, fmt.Errorf("snapshot %q has been replaced by a newer one", id)
	}
	if id == idReceived {
		file, err := os.Open(s.path(fileData))
		return meta, file, err
	}
	file, size, err := s.spool()
	if err != nil {
		return nil, nil, err
	}
	meta.Size = size
	return meta, file, nil
}

// OpenNewest combines List and Open, and retries if the snapshot is replaced between the two. It
// returns ErrNoState if there is no snapshot.
func (s *SnapshotStore) OpenNewest() (*raft.SnapshotMeta, io.ReadCloser, error) {
	const maxTries = 10
	for try := 1; ; try++ {
		newest := s.Newest()
		if newest == nil {
			return nil, nil, ErrNoState
		}
		meta, data, err := s.Open(newest.ID)
		if err == nil || try == maxTries {
			return meta, data, err
		}
	}
}

// spool writes the newest checkpoint to an unlinked temporary file, and returns the file and its
// size.
func (s *SnapshotStore) spool() (*os.File, int64, error) {
	file, err := os.CreateTemp(s.dir, fileSpool)
	if err != nil {
		return nil, 0, err
	}
	os.Remove(file.Name())
	err = s.store.Stream(file)
	var size int64
	if err == nil {
		size, err = file.Seek(0, io.SeekCurrent)
	}
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		file.Close()
		return nil, 0, fmt.Errorf("stream the checkpoint for a peer: %w", err)
	}
	return file, size, nil
}

// Create implements raft.SnapshotStore. The sink stores a peer's snapshot, unless the FSM calls
// setCheckpoint on it.
func (s *SnapshotStore) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration,
	membersIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	if version != 1 {
		return nil, fmt.Errorf("snapshot version %d is not supported", version)
	}
	return &sink{snapshots: s, meta: snapshotMeta{SnapshotMeta: raft.SnapshotMeta{
		Version: version, ID: idReceived, Index: index, Term: term,
		Configuration: members, ConfigurationIndex: membersIndex,
	}}}, nil
}

// markInstalled makes the received snapshot, if any, the checkpoint. The store must already hold
// its state, at stateIndex, durably.
func (s *SnapshotStore) markInstalled(stateIndex uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.received == nil {
		return nil
	}
	if s.newest() == s.received {
		meta := *s.received
		meta.ID, meta.StateIndex = idCheckpoint, stateIndex
		if err := writeMeta(s.path(fileCheckpoint), &meta); err != nil {
			return err
		}
		s.checkpoint = &meta
	}
	return s.removeReceived()
}

// discardReceived removes the received snapshot, if any.
func (s *SnapshotStore) discardReceived() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.received == nil {
		return nil
	}
	return s.removeReceived()
}

// removeReceived deletes the files of the received snapshot. The caller must hold mu.
func (s *SnapshotStore) removeReceived() error {
	if err := os.Remove(s.path(fileReceived)); err != nil {
		return err
	}
	s.received = nil
	return os.Remove(s.path(fileData))
}

// openPending opens a snapshot that was received but not installed before a crash, or returns nil.
// It deletes one that is not newer than the checkpoint.
func (s *SnapshotStore) openPending() (io.ReadCloser, error) {
	switch {
	case s.received == nil:
		return nil, nil
	case s.newest() != s.received:
		return nil, s.removeReceived()
	}
	if err := s.checkReceivedFits(); err != nil {
		return nil, err
	}
	_, data, err := s.Open(idReceived)
	return data, err
}

// checkReceivedFits returns an error if the volume lacks the space to install the received snapshot
// next to the old database.
func (s *SnapshotStore) checkReceivedFits() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.received == nil {
		return nil
	}
	return s.volume.CheckFits(2 * s.received.Size)
}

// checkState returns ErrStateLost if the state is older than the checkpoint metadata. Raft replays
// only the entries after its snapshot, so such a state would have a gap.
func (s *SnapshotStore) checkState(stateIndex uint64) error {
	if s.checkpoint != nil && stateIndex < s.checkpoint.StateIndex {
		return fmt.Errorf("%w: it is at entry %d, the checkpoint was at %d", ErrStateLost, stateIndex, s.checkpoint.StateIndex)
	}
	return nil
}

// sink implements raft.SnapshotSink.
type sink struct {
	snapshots *SnapshotStore
	meta      snapshotMeta
	file      *os.File // data of a received snapshot; created by the first Write
}

// setCheckpoint makes the sink record this node's own checkpoint, which is already durable.
func (s *sink) setCheckpoint(stateIndex uint64) {
	s.meta.ID, s.meta.StateIndex = idCheckpoint, stateIndex
}

func (s *sink) ID() string { return s.meta.ID }

func (s *sink) Write(p []byte) (int, error) {
	if err := s.snapshots.volume.CheckFits(int64(len(p))); err != nil {
		return 0, err
	}
	if s.file == nil {
		file, err := os.OpenFile(s.partialPath(), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
		if err != nil {
			return 0, err
		}
		s.file = file
	}
	n, err := s.file.Write(p)
	s.meta.Size += int64(n)
	return n, err
}

func (s *sink) partialPath() string { return s.snapshots.path(fileData + ".partial") }

// Close makes the snapshot durable: first the data, then its file name, then the metadata.
func (s *sink) Close() error {
	s.snapshots.mu.Lock()
	defer s.snapshots.mu.Unlock()
	if s.meta.ID == idCheckpoint {
		if newest := s.snapshots.newest(); newest != nil && newest.Index > s.meta.Index {
			return fmt.Errorf("checkpoint at %d was superseded by a snapshot at %d", s.meta.Index, newest.Index)
		}
		if err := writeMeta(s.snapshots.path(fileCheckpoint), &s.meta); err != nil {
			return err
		}
		s.snapshots.checkpoint = &s.meta
		return nil
	}
	if s.file == nil {
		return fmt.Errorf("%w: it is empty", ErrSnapshotCorrupt)
	}
	if err := errors.Join(s.file.Sync(), s.file.Close()); err != nil {
		return err
	}
	// The old metadata must never describe the new data.
	if err := os.RemoveAll(s.snapshots.path(fileReceived)); err != nil {
		return err
	}
	s.snapshots.received = nil
	if err := atomicfile.Replace(s.partialPath(), s.snapshots.path(fileData)); err != nil {
		return err
	}
	if err := writeMeta(s.snapshots.path(fileReceived), &s.meta); err != nil {
		return err
	}
	s.snapshots.received = &s.meta
	return nil
}

// Cancel discards the data written so far.
func (s *sink) Cancel() error {
	if s.file == nil {
		return nil
	}
	return errors.Join(s.file.Close(), os.Remove(s.partialPath()))
}

// metaVersion is the first line of a metadata file. The CRC32C of the JSON body and the body
// follow.
const metaVersion = "entente-snapshot-1"

// writeMeta replaces the file atomically and durably.
func writeMeta(path string, meta *snapshotMeta) error {
	body, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(path, fmt.Appendf(nil, "%s\n%08x\n%s", metaVersion, command.Checksum(body), body))
}

// readMeta returns nil if the file does not exist.
func readMeta(path string) (*snapshotMeta, error) {
	raw, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	version, rest, _ := bytes.Cut(raw, []byte("\n"))
	sum, body, _ := bytes.Cut(rest, []byte("\n"))
	if string(version) != metaVersion {
		return nil, fmt.Errorf("%s: format %.40q is not supported (this version supports %s)", path, version, metaVersion)
	}
	if string(sum) != fmt.Sprintf("%08x", command.Checksum(body)) {
		return nil, fmt.Errorf("%w: %s", ErrSnapshotCorrupt, path)
	}
	var meta snapshotMeta
	if err := json.Unmarshal(body, &meta); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrSnapshotCorrupt, path, err)
	}
	return &meta, nil
}
