package replica

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/fsm"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/replica/transport"
)

// follower stands between the transport and Raft, and applies the rules for a follower that the
// Raft paper has and the library lacks:
//
//   - A snapshot whose last entry this node has is acknowledged and not installed. The library would
//     delete the later entries, which a leader may have counted.
//   - Entries that contradict a snapshot are removed before it is installed. The library would delete
//     them but still take the last of them for its last entry, and reject all that follow (raft#697).
//   - Entries that the checkpoint contains are acknowledged. The library would reject them.
//   - A message commits no entry beyond its own. The library would commit the rest of the log too,
//     which may differ from the leader's.
//
// It needs nothing from the leader, so it works with leaders of any version.
type follower struct {
	*transport.Transport
	log       *raftlog.Log
	snapshots *fsm.SnapshotStore
	toRaft    chan raft.RPC
	stopped   <-chan struct{} // closed once Raft has shut down
}

// Consumer implements raft.Transport.
func (f *follower) Consumer() <-chan raft.RPC { return f.toRaft }

// run passes the peers' requests to Raft in order. It takes no request while a snapshot is being
// installed, because the rules depend on the result.
func (f *follower) run() {
	for {
		select {
		case rpc := <-f.Transport.Consumer():
			f.handle(rpc)
		case <-f.stopped:
			return
		}
	}
}

func (f *follower) handle(rpc raft.RPC) {
	switch request := rpc.Command.(type) {
	case *raft.InstallSnapshotRequest:
		response, err := f.installSnapshot(request, rpc.Reader)
		go func() { // the next request on the connection follows the data
			_, readErr := io.Copy(io.Discard, rpc.Reader)
			rpc.Respond(response, errors.Join(err, readErr))
		}()
		return
	case *raft.AppendEntriesRequest:
		request.LeaderCommitIndex = min(request.LeaderCommitIndex, request.PrevLogEntry+uint64(len(request.Entries)))
		skipCheckpointed(request, f.checkpoint())
	}
	select {
	case f.toRaft <- rpc:
	case <-f.stopped:
	}
}

// entryID identifies a log entry. Two logs with the same entryID are equal up to that entry.
type entryID struct{ index, term uint64 }

// covers reports whether other can be the entry id or an earlier entry of the same log.
func (id entryID) covers(other entryID) bool {
	return other == id || other.index < id.index && other.term <= id.term
}

// checkpoint returns the last entry of the checkpoint, or zero if there is none. That entry is
// committed, so the log of every later leader has it.
func (f *follower) checkpoint() entryID {
	index, term := f.snapshots.Checkpoint()
	return entryID{index, term}
}

// skipCheckpointed removes the entries that the checkpoint contains from request. It also removes the
// reference to the previous entry, which Raft would look up in the log.
func skipCheckpointed(request *raft.AppendEntriesRequest, checkpoint entryID) {
	previous, entries := entryID{request.PrevLogEntry, request.PrevLogTerm}, request.Entries
	for len(entries) > 0 && previous.index < checkpoint.index {
		previous, entries = entryID{entries[0].Index, entries[0].Term}, entries[1:]
	}
	if checkpoint.covers(previous) {
		request.PrevLogEntry, request.PrevLogTerm, request.Entries = 0, 0, entries
	}
}

// installSnapshot returns the response to request. It may leave data unread.
func (f *follower) installSnapshot(request *raft.InstallSnapshotRequest, data io.Reader) (any, error) {
	// After the response to a heartbeat, Raft has checked the leader's term and finished all earlier requests.
	heartbeat, err := f.appendEntries(request)
	if err != nil {
		return nil, err
	}
	if !heartbeat.Success {
		return &raft.InstallSnapshotResponse{Term: heartbeat.Term}, nil
	}
	last := entryID{request.LastLogIndex, request.LastLogTerm}
	own, err := f.entryAt(last.index)
	switch {
	case errors.Is(err, raft.ErrLogNotFound): // the usual case: the log ends before the snapshot
	case err != nil:
		return nil, err
	case own.covers(last):
		return &raft.InstallSnapshotResponse{Term: heartbeat.Term, Success: true}, nil
	case last.index <= f.checkpoint().index:
		return nil, fmt.Errorf("the snapshot at entry %d of term %d contradicts this node's checkpoint, so the node has "+
			"another history than the leader; start it with an empty directory", last.index, last.term)
	default:
		if err := f.removeConflict(request); err != nil {
			return nil, fmt.Errorf("remove the entries from %d on, which contradict the leader's snapshot: %w", last.index, err)
		}
	}
	return f.call(request, data)
}

// entryAt returns the entry at index, or the checkpoint's last entry if the log was truncated past
// index. It returns raft.ErrLogNotFound if neither reaches index.
func (f *follower) entryAt(index uint64) (entryID, error) {
	var entry raft.Log
	err := f.log.GetLog(index, &entry)
	// The checkpoint is read second, because a truncation of the log follows its checkpoint.
	if checkpoint := f.checkpoint(); errors.Is(err, raft.ErrLogNotFound) && index <= checkpoint.index {
		return checkpoint, nil
	}
	return entryID{entry.Index, entry.Term}, err
}

// removeConflict makes Raft remove its entries from the last index of the snapshot on.
//
// Raft truncates its log only to append other entries, and only an append changes the last entry that
// it keeps in memory. So Raft gets two entries that cachedLog does not store: the first causes the
// truncation, and the second names the entry that is then the last.
func (f *follower) removeConflict(snapshot *raft.InstallSnapshotRequest) error {
	kept, err := f.entryAt(snapshot.LastLogIndex - 1)
	if err != nil {
		return err
	}
	response, err := f.appendEntries(snapshot,
		&raft.Log{Type: unstoredType, Index: snapshot.LastLogIndex, Term: snapshot.LastLogTerm},
		&raft.Log{Type: unstoredType, Index: kept.index, Term: kept.term})
	if err != nil {
		return err
	}
	if !response.Success {
		return errors.New("the Raft library refused; the leader will retry")
	}
	return nil
}

// appendEntries passes entries to Raft in the name of the leader that sent snapshot.
func (f *follower) appendEntries(snapshot *raft.InstallSnapshotRequest, entries ...*raft.Log) (*raft.AppendEntriesResponse, error) {
	response, err := f.call(&raft.AppendEntriesRequest{RPCHeader: snapshot.RPCHeader, Term: snapshot.Term, Entries: entries}, nil)
	if err != nil {
		return nil, err
	}
	return response.(*raft.AppendEntriesResponse), nil
}

// call passes a request to Raft and waits for the response.
func (f *follower) call(request any, data io.Reader) (any, error) {
	responses := make(chan raft.RPCResponse, 1)
	select {
	case f.toRaft <- raft.RPC{Command: request, Reader: data, RespChan: responses}:
	case <-f.stopped:
		return nil, raft.ErrRaftShutdown
	}
	response := <-responses // Raft responds to every request that it has taken
	return response.Response, response.Error
}
