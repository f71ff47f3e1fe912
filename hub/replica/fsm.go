package replica

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
)

// ErrDiverged reports that this replica's digest differs from the majority's (in
// a hub that still has older nodes: the leader's) at the same applied index.
var ErrDiverged = errors.New("this node's state is not that of the hub's other nodes")

// machine is the thin adapter between raft and the pure state. Raft's contract,
// and how it is met:
//
//   - Apply, Snapshot and Restore come from one goroutine. So do this type's
//     calls of Machine.Prepare, Apply, TakeDirty and Load.
//   - Apply never fails: an entry that cannot be applied here cannot be skipped
//     either, so the replica stops itself before anything of it is answered or
//     stored.
//   - Snapshot takes pointers; Persist writes beside Apply.
//   - An error of Apply would arrive as the response: the one response type is
//     state.Result.
//   - Raft replays entries that the state already holds: Machine skips them by
//     their index, which is committed with the state.
type machine struct {
	state     *state.Machine
	store     *store.Store
	snapshots *snapshots
	latch     *failstop.Latch
	advanced  func([]crdt.Pact)
	counted   func(index uint64, c *command.Tally, result state.CommandResult)
	decoder   command.Decoder // Apply's alone

	index   atomic.Uint64 // newest raft index seen
	cuts    atomic.Bool   // the log is cut below the next checkpoint, so it must be verified
	applied atomic.Int64  // bytes of commands applied, and of history, since the last image was taken

	mu      sync.Mutex
	pending []*state.Changes // taken and not yet durable, oldest first; guarded by mu
}

var _ raft.BatchingFSM = (*machine)(nil)

// Apply implements raft.FSM.
func (m *machine) Apply(entry *raft.Log) any { return m.ApplyBatch([]*raft.Log{entry})[0] }

// ApplyBatch implements raft.BatchingFSM. Batches hold membership changes too,
// which change nothing here. Subscribers are woken once for the whole batch.
func (m *machine) ApplyBatch(entries []*raft.Log) []any {
	out := make([]any, len(entries))
	var advanced []crdt.Pact
	for i, entry := range entries {
		result := m.apply(entry)
		out[i] = result
		advanced = append(advanced, result.Advanced...)
		m.index.Store(entry.Index)
	}
	if len(advanced) > 0 {
		m.advanced(advanced)
	}
	return out
}

func (m *machine) apply(entry *raft.Log) state.Result {
	if entry.Type != raft.LogCommand || m.latch.Err() != nil {
		return state.Result{Skipped: true}
	}
	decoded, err := m.decoder.Decode(entry.Data)
	if err != nil {
		m.latch.Trip(fmt.Errorf("entry %d: %w", entry.Index, err))
		return state.Result{Skipped: true}
	}
	done, err := m.state.Prepare(decoded)
	if err != nil {
		m.latch.Trip(fmt.Errorf("entry %d: %w", entry.Index, err))
		return state.Result{Skipped: true}
	}
	result := m.state.Apply(entry.Index, decoded)
	done()
	if result.Err != nil {
		m.latch.Trip(fmt.Errorf("entry %d: %w", entry.Index, result.Err))
		return state.Result{Skipped: true}
	}
	m.applied.Add(int64(len(entry.Data) + result.HistoryBytes))
	for i, c := range result.Commands {
		if tally, ok := decoded.Commands[i].(*command.Tally); ok {
			m.counted(entry.Index, tally, c)
		}
	}
	return result
}

// Snapshot implements raft.FSM: it swaps the set of what changed.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.latch.Err(); err != nil {
		return nil, err
	}
	image := m.state.TakeChanges()
	m.applied.Store(0)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pending = append(m.pending, image)
	return &checkpoint{machine: m, index: image.Meta.Index}, nil
}

// Restore implements raft.FSM: the state becomes the one in r, on disk at once
// and then in memory, or stays as it was.
func (m *machine) Restore(r io.ReadCloser) error {
	defer r.Close()
	if err := m.snapshots.fitsReceived(); err != nil {
		return err // nothing was touched
	}
	if err := m.takeOver(r); errors.Is(err, store.ErrBadSnapshot) {
		// The peer's fault: the state was not touched, and the next start must not meet this again.
		return errors.Join(err, m.snapshots.discard())
	} else if err != nil {
		return m.latch.Trip(fmt.Errorf("take over a peer's snapshot: %w", err))
	}
	m.mu.Lock()
	m.pending = nil // of the state that was replaced
	m.mu.Unlock()
	index := m.state.Index()
	if err := m.snapshots.takenOver(index); err != nil {
		return m.latch.Trip(fmt.Errorf("take over a peer's snapshot: %w", err))
	}
	m.index.Store(index)
	m.advanced(m.state.Pacts())
	return nil
}

// takeOver puts a snapshot in the place of the store and the state, and reads it
// back: raft removes the log behind it.
func (m *machine) takeOver(r io.Reader) error {
	err := m.store.RestoreFrom(r, m.state, pages{m.store, m.latch})
	if errors.Is(err, state.ErrUnordered) { // an older program's
		err = m.takeOverWhole()
	}
	if err == nil {
		err = m.store.Verify()
	}
	return err
}

// takeOverWhole reads what was received into memory first.
func (m *machine) takeOverWhole() error {
	_, data, err := m.snapshots.Open(idReceived)
	if err != nil {
		return err
	}
	defer data.Close()
	image, err := readSnapshot(data)
	if err != nil {
		return fmt.Errorf("%w: %w", store.ErrBadSnapshot, err)
	}
	return errors.Join(m.store.Restore(image), m.load())
}

// open makes the state that of a snapshot which was received before a crash, or else
// that of the store. A snapshot that cannot be taken over is dropped, and dropped says
// why: the log behind the checkpoint is there as long as it was not, and peers send
// another one.
func (m *machine) open() (dropped, err error) {
	data, err := m.snapshots.waiting()
	if err != nil {
		return nil, err
	}
	if data == nil {
		return nil, m.load()
	}
	defer data.Close()
	switch err := m.takeOver(data); {
	case errors.Is(err, store.ErrBadSnapshot):
		return err, errors.Join(m.snapshots.discard(), m.load())
	case err != nil:
		return nil, fmt.Errorf("take over a peer's snapshot: %w", err)
	}
	return nil, m.snapshots.takenOver(m.state.Index())
}

// load makes the state that of the store, which has its pages from then on.
func (m *machine) load() error { return m.store.LoadInto(m.state, pages{m.store, m.latch}) }

// pages is the store as a source of pages. One that cannot be read is gone for
// everybody here, so the replica stops itself.
type pages struct {
	*store.Store
	latch *failstop.Latch
}

func (p pages) Page(name state.PageKey, index uint64) ([]byte, error) {
	data, err := p.Store.Page(name, index)
	if err != nil && !errors.Is(err, state.ErrPageGone) && !errors.Is(err, store.ErrClosed) {
		p.latch.Trip(err)
	}
	return data, err
}

func (p pages) ScanHistory(key *crdt.Key, from crdt.Offset, index uint64, visit func([]byte) (bool, error)) error {
	return p.watched(p.Store.ScanHistory(key, from, index, visit))
}

func (p pages) ScanAllHistory(index uint64, visit func([]byte) error) error {
	return p.watched(p.Store.ScanAllHistory(index, visit))
}

// watched trips the latch over damage.
func (p pages) watched(err error) error {
	if errors.Is(err, store.ErrDamaged) {
		p.latch.Trip(err)
	}
	return err
}

// readSnapshot reads a snapshot and compares all of it with its digests.
func readSnapshot(r io.Reader) (*state.Image, error) {
	image, err := store.ReadSnapshot(r)
	if err == nil {
		err = state.New().Restore(image)
	}
	if err != nil {
		return nil, fmt.Errorf("read a peer's snapshot: %w", err)
	}
	return image, nil
}

// persist makes every image up to index durable, oldest first. An image that
// cannot be written is lost to the state's bookkeeping, so the replica stops.
func (m *machine) persist(index uint64) error {
	for {
		m.mu.Lock()
		if len(m.pending) == 0 || m.pending[0].Meta.Index > index {
			m.mu.Unlock()
			break
		}
		image := m.pending[0]
		m.mu.Unlock()
		if err := m.store.Checkpoint(image); err != nil {
			return m.latch.Poison(fmt.Errorf("write checkpoint at entry %d: %w", image.Meta.Index, err))
		}
		m.state.MarkPersisted(image)
		m.mu.Lock()
		if len(m.pending) > 0 && m.pending[0] == image {
			m.pending = slices.Delete(m.pending, 0, 1) // and its pages, which the store has
		}
		m.mu.Unlock()
	}
	if m.store.Index() < index {
		return fmt.Errorf("checkpoint at entry %d was overtaken by a peer's snapshot", index)
	}
	if !m.cuts.Load() {
		return nil
	}
	if err := m.store.Verify(); err != nil {
		return m.latch.Trip(fmt.Errorf("verify checkpoint at entry %d: %w", index, err))
	}
	return nil
}

// checkpoint implements raft.FSMSnapshot. Released without Persist, its image
// stays pending and goes into the next one.
type checkpoint struct {
	machine *machine
	index   uint64 // of the state, not above raft's
}

func (c *checkpoint) Persist(to raft.SnapshotSink) error {
	if err := c.machine.persist(c.index); err != nil {
		return err
	}
	own, ok := to.(*sink)
	if !ok {
		return fmt.Errorf("unexpected snapshot sink %T", to)
	}
	own.ofCheckpoint(c.index)
	return nil
}

func (c *checkpoint) Release() {}
