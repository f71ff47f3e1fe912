package replica

import (
	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/raftlog"
)

// cachedEntries is the number of recent entries that the FSM and replication read from memory. They
// take at most 16 MiB.
const cachedEntries = 64

// unstoredType is the type of the entries of follower.removeConflict. Raft's own types are small.
const unstoredType raft.LogType = 0xfe

// cachedLog is Raft's log store: a raftlog.Log behind the library's cache. It writes to the log
// itself, because the cache would turn an error such as disk.ErrLow into text.
type cachedLog struct {
	*raft.LogCache
	log *raftlog.Log
}

func newCachedLog(log *raftlog.Log) (cachedLog, error) {
	cache, err := raft.NewLogCache(cachedEntries, storedLog{log})
	return cachedLog{cache, log}, err
}

// StoreLog implements raft.LogStore.
func (l cachedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l cachedLog) StoreLogs(entries []*raft.Log) error {
	if len(entries) > 0 && entries[0].Type == unstoredType {
		return nil
	}
	if err := l.log.StoreLogs(entries); err != nil {
		return err
	}
	return l.LogCache.StoreLogs(entries)
}

// storedLog is the log as the cache uses it.
type storedLog struct{ *raftlog.Log }

// StoreLogs does nothing, because cachedLog has already stored the entries.
func (storedLog) StoreLogs([]*raft.Log) error { return nil }
