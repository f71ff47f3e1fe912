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
	"github.com/entente-sync/entente/hub/state/table"
	"github.com/entente-sync/entente/hub/store"
)

// ErrDiverged reports that this replica's digest differs from the majority's at the same log index.
var ErrDiverged = errors.New("this node's state is not that of the hub's other nodes")

// FSM adapts state.Machine to raft.BatchingFSM.
//
//   - Raft calls Apply, Snapshot and Restore from one goroutine, as state.Machine requires of its
//     writer.
//   - Apply cannot fail, and an entry cannot be skipped. If an entry cannot be applied, the latch
//     trips before any of its effects are returned or stored.
//   - The response of Apply is always a state.Result.
//   - Snapshot copies only pointers; Persist writes concurrently with Apply.
//   - After a restart Raft replays entries that the state already contains. state.Machine skips
//     them by index.
type FSM struct {
	State     *state.Machine
	Store     *store.Store
	Snapshots *SnapshotStore
	latch     *failstop.Latch
	onAdvance func([]crdt.Pact)
	onTally   func(index uint64, c *command.Tally, result state.CommandResult)
	decoder   command.Decoder // used only by Apply

	index      atomic.Uint64 // last Raft index passed to Apply
	verify     atomic.Bool   // see SetVerify
	dirtyBytes atomic.Int64  // see DirtyBytes

	mu      sync.Mutex
	pending []*state.Changes // taken but not yet durable, oldest first; guarded by mu
}

var _ raft.BatchingFSM = (*FSM)(nil)

// Apply implements raft.FSM.
func (m *FSM) Apply(entry *raft.Log) any { return m.ApplyBatch([]*raft.Log{entry})[0] }

// ApplyBatch implements raft.BatchingFSM. A batch may contain membership changes, which do not
// affect the state. OnAdvance is called once for the whole batch.
func (m *FSM) ApplyBatch(entries []*raft.Log) []any {
	out := make([]any, len(entries))
	var advanced []crdt.Pact
	for i, entry := range entries {
		result := m.apply(entry)
		out[i] = result
		advanced = append(advanced, result.Advanced...)
		m.index.Store(entry.Index)
	}
	if len(advanced) > 0 {
		m.onAdvance(advanced)
	}
	return out
}

func (m *FSM) apply(entry *raft.Log) state.Result {
	if entry.Type != raft.LogCommand || m.latch.Err() != nil {
		return state.Result{Skipped: true}
	}
	decoded, err := m.decoder.Decode(entry.Data)
	if err != nil {
		m.latch.Trip(fmt.Errorf("entry %d: %w", entry.Index, err))
		return state.Result{Skipped: true}
	}
	done, err := m.State.Prepare(decoded)
	if err != nil {
		m.latch.Trip(fmt.Errorf("entry %d: %w", entry.Index, err))
		return state.Result{Skipped: true}
	}
	result := m.State.Apply(entry.Index, decoded)
	done()
	if result.Err != nil {
		m.latch.Trip(fmt.Errorf("entry %d: %w", entry.Index, result.Err))
		return state.Result{Skipped: true}
	}
	m.dirtyBytes.Add(int64(len(entry.Data) + result.HistoryBytes))
	for i, c := range result.Commands {
		if tally, ok := decoded.Commands[i].(*command.Tally); ok {
			m.onTally(entry.Index, tally, c)
		}
	}
	return result
}

// Snapshot implements raft.FSM. It takes the changes made since the previous call.
func (m *FSM) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.latch.Err(); err != nil {
		return nil, err
	}
	image := m.State.TakeChanges()
	m.dirtyBytes.Store(0)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pending = append(m.pending, image)
	return &checkpoint{fsm: m, index: image.Meta.Index}, nil
}

// Restore implements raft.FSM. It atomically replaces the state, first on disk and then in memory,
// with the snapshot in r.
func (m *FSM) Restore(r io.ReadCloser) error {
	defer r.Close()
	if err := m.Snapshots.checkReceivedFits(); err != nil {
		return err // the state is unchanged
	}
	if err := m.install(r); errors.Is(err, store.ErrBadSnapshot) {
		// The peer sent a bad snapshot and the state is unchanged. Discard it so that the next
		// start does not retry it.
		return errors.Join(err, m.Snapshots.discardReceived())
	} else if err != nil {
		return m.latch.Trip(fmt.Errorf("take over a peer's snapshot: %w", err))
	}
	m.mu.Lock()
	m.pending = nil // changes to the replaced state
	m.mu.Unlock()
	index := m.State.Index()
	if err := m.Snapshots.markInstalled(index); err != nil {
		return m.latch.Trip(fmt.Errorf("take over a peer's snapshot: %w", err))
	}
	m.index.Store(index)
	m.onAdvance(m.State.Pacts())
	return nil
}

// install replaces the store and the state with a snapshot. It verifies the result,
// because Raft then truncates the log.
func (m *FSM) install(r io.Reader) error {
	if err := m.Store.RestoreFrom(r, m.State, pageSource{m.Store, m.latch}); err != nil {
		return err
	}
	return m.Store.Verify()
}

// loadAtStart installs a snapshot that was received before a crash, or else loads the store. An
// invalid snapshot is discarded, with the reason in dropped. That is safe because the log has not
// been truncated yet, and the leader sends another snapshot if needed.
func (m *FSM) loadAtStart() (dropped, err error) {
	data, err := m.Snapshots.openPending()
	if err != nil {
		return nil, err
	}
	if data == nil {
		return nil, m.load()
	}
	defer data.Close()
	switch err := m.install(data); {
	case errors.Is(err, store.ErrBadSnapshot):
		return err, errors.Join(m.Snapshots.discardReceived(), m.load())
	case err != nil:
		return nil, fmt.Errorf("take over a peer's snapshot: %w", err)
	}
	return nil, m.Snapshots.markInstalled(m.State.Index())
}

// load replaces the state with the store's newest checkpoint.
func (m *FSM) load() error { return m.Store.LoadInto(m.State, pageSource{m.Store, m.latch}) }

// pageSource is the store as a state.Source. It trips the latch when data cannot be read, because
// the node has no other copy.
type pageSource struct {
	*store.Store
	latch *failstop.Latch
}

func (p pageSource) Page(name table.PageKey, index uint64) ([]byte, error) {
	data, err := p.Store.Page(name, index)
	if err != nil && !errors.Is(err, state.ErrPageGone) && !errors.Is(err, store.ErrClosed) {
		p.latch.Trip(err)
	}
	return data, err
}

func (p pageSource) ScanHistory(key *crdt.Key, from crdt.Offset, index uint64, visit func([]byte) (bool, error)) error {
	return p.tripOnDamage(p.Store.ScanHistory(key, from, index, visit))
}

func (p pageSource) ScanAllHistory(index uint64, visit func([]byte) error) error {
	return p.tripOnDamage(p.Store.ScanAllHistory(index, visit))
}

func (p pageSource) tripOnDamage(err error) error {
	if errors.Is(err, store.ErrDamaged) {
		p.latch.Trip(err)
	}
	return err
}

// persist writes all pending changes up to index, oldest first. The state hands out each change
// only once, so a failed write stops the replica.
func (m *FSM) persist(index uint64) error {
	for {
		m.mu.Lock()
		if len(m.pending) == 0 || m.pending[0].Meta.Index > index {
			m.mu.Unlock()
			break
		}
		image := m.pending[0]
		m.mu.Unlock()
		if err := m.Store.Checkpoint(image); err != nil {
			return m.latch.Poison(fmt.Errorf("write checkpoint at entry %d: %w", image.Meta.Index, err))
		}
		m.State.MarkPersisted(image)
		m.mu.Lock()
		if len(m.pending) > 0 && m.pending[0] == image {
			m.pending = slices.Delete(m.pending, 0, 1) // frees its pages, which are now stored
		}
		m.mu.Unlock()
	}
	if m.Store.Index() < index {
		return fmt.Errorf("checkpoint at entry %d was overtaken by a peer's snapshot", index)
	}
	if !m.verify.Load() {
		return nil
	}
	if err := m.Store.Verify(); err != nil {
		return m.latch.Trip(fmt.Errorf("verify checkpoint at entry %d: %w", index, err))
	}
	return nil
}

// checkpoint implements raft.FSMSnapshot. If Raft releases it without calling Persist, its changes
// stay pending for the next checkpoint.
type checkpoint struct {
	fsm   *FSM
	index uint64 // of the state; at most Raft's snapshot index
}

func (c *checkpoint) Persist(to raft.SnapshotSink) error {
	if err := c.fsm.persist(c.index); err != nil {
		return err
	}
	own, ok := to.(*sink)
	if !ok {
		return fmt.Errorf("unexpected snapshot sink %T", to)
	}
	own.setCheckpoint(c.index)
	return nil
}

func (c *checkpoint) Release() {}
