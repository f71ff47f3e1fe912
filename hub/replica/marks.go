package replica

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/failstop"
)

// Raft assumes that a node never forgets a vote or an entry that it acknowledged. A node that
// starts on an empty directory or on an old copy breaks that assumption, and cannot notice it
// alone. So every node stores a mark of each other member, and the two ends of a raft
// connection compare marks before the first message. A node that is behind its own mark stops.

// ErrDirectoryLost reports a node whose data directory is empty or older than what the other
// nodes saw of it. The node must not vote or lead under its name.
var ErrDirectoryLost = errors.New("this node's data directory is empty or was rolled back")

// RestoreTermStep is the distance between the terms of a hub and of one that is restored from
// it. It is more than the number of elections that the old hub can still hold.
const RestoreTermStep = 1 << 20

const (
	// markByte begins the handshake. It is no type of raft message.
	markByte = 0xAE
	// saveMarksEvery is the number of rounds after which marks are stored if only their
	// indexes changed.
	saveMarksEvery = 8
)

// Keys in the stable store.
var (
	keyDirectoryID = []byte("directory-id")
	keyMarks       = []byte("peer-marks")
	keyLost        = []byte("directory-lost")
)

// nodeMark is a lower bound of a node's durable state. The zero mark bounds nothing.
type nodeMark struct {
	// Directory is drawn at random when the data directory is first used.
	Directory uint64
	Term      uint64
	// Index is a committed entry that the node has. Raft never removes such an entry.
	Index uint64
}

// contradicts explains why a node cannot be the one that m was taken of, or returns "" if it
// can. now.Index is the end of the node's log.
func (m nodeMark) contradicts(now nodeMark) string {
	switch {
	case m == nodeMark{}, m.predatesRestore(now.Term):
		return ""
	case now.Directory != m.Directory:
		return "saw it run on another directory"
	case now.Term < m.Term || now.Index < m.Index:
		return fmt.Sprintf("saw it at term %d with entry %d, and it is at term %d with entry %d", m.Term, m.Index, now.Term, now.Index)
	}
	return ""
}

// predatesRestore reports whether a hub that is at the given term was restored after m was taken.
func (m nodeMark) predatesRestore(term uint64) bool { return term >= m.Term+RestoreTermStep/2 }

// marks holds this node's marks of the other members. It is safe for concurrent use.
type marks struct {
	self      string
	directory uint64
	stable    *stableStore
	latch     *failstop.Latch
	raft      atomic.Pointer[raft.Raft] // nil until raft has started

	mu sync.Mutex
	of map[string]nodeMark

	saving sync.Mutex // held by save
	stored map[string]nodeMark
}

// openMarks loads the marks. It returns ErrDirectoryLost if an earlier start found that.
func openMarks(self string, stable *stableStore, latch *failstop.Latch) (*marks, error) {
	lost, err := stable.Get(keyLost)
	if err != nil {
		return nil, err
	}
	if lost != nil {
		return nil, fmt.Errorf("%w: %s", ErrDirectoryLost, lost)
	}
	m := &marks{self: self, stable: stable, latch: latch, of: map[string]nodeMark{}}
	if m.directory, err = stable.GetUint64(keyDirectoryID); err != nil {
		return nil, err
	}
	if m.directory == 0 {
		var random [8]byte
		_, _ = rand.Read(random[:]) // never fails
		m.directory = binary.BigEndian.Uint64(random[:]) | 1
		if err := stable.SetUint64(keyDirectoryID, m.directory); err != nil {
			return nil, err
		}
	}
	stored, err := stable.Get(keyMarks)
	if err != nil {
		return nil, err
	}
	if stored != nil {
		if err := json.Unmarshal(stored, &m.of); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrStableCorrupt, keyMarks, err)
		}
	}
	m.stored = maps.Clone(m.of)
	return m, nil
}

// peers returns the names of the other members.
func (m *marks) peers() (names []string) {
	r := m.raft.Load()
	if r == nil {
		return nil
	}
	for _, server := range r.GetConfiguration().Configuration().Servers {
		if string(server.ID) != m.self {
			names = append(names, string(server.ID))
		}
	}
	return names
}

func (m *marks) get(node string) nodeMark {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.raft.Load(); r != nil && m.of[node].predatesRestore(r.CurrentTerm()) {
		delete(m.of, node) // the name may be given out again
	}
	return m.of[node]
}

// raise merges what a member reported into its mark. A node that is joining knows no members
// yet, and takes every report.
func (m *marks) raise(node string, reported nodeMark) {
	joining := len(m.raft.Load().GetConfiguration().Configuration().Servers) == 0
	if !joining && !slices.Contains(m.peers(), node) || reported.Term >= termMax {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if old := m.of[node]; old.Directory == reported.Directory {
		reported.Term, reported.Index = max(reported.Term, old.Term), max(reported.Index, old.Index)
	}
	m.of[node] = reported
}

// acknowledged raises the mark of a follower that has a committed entry. m may be nil.
func (m *marks) acknowledged(node string, index uint64) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if old, ok := m.of[node]; ok && index > old.Index {
		old.Index = index
		m.of[node] = old
	}
}

// save stores the marks if they changed. Without indexes, a change of those alone does not count.
func (m *marks) save(indexes bool) error {
	m.saving.Lock()
	defer m.saving.Unlock()
	m.mu.Lock()
	now := maps.Clone(m.of)
	m.mu.Unlock()
	same := func(a, b nodeMark) bool {
		return a.Directory == b.Directory && a.Term == b.Term && (!indexes || a.Index == b.Index)
	}
	if maps.EqualFunc(now, m.stored, same) {
		return nil
	}
	encoded, err := json.Marshal(now)
	if err != nil {
		return err
	}
	m.stored = now
	return m.stable.Set(keyMarks, encoded)
}

// verify compares this node with a peer's mark of it. It returns the node's current mark, or
// stops the node for good.
func (m *marks) verify(peer string, seen nodeMark) (nodeMark, error) {
	r := m.raft.Load()
	if r == nil {
		return nodeMark{}, errors.New("this node is starting")
	}
	if err := m.latch.Err(); errors.Is(err, ErrDirectoryLost) {
		return nodeMark{}, err
	}
	now := nodeMark{Directory: m.directory, Term: r.CurrentTerm(), Index: r.LastIndex()}
	if reason := seen.contradicts(now); reason != "" {
		reason = "node " + peer + " " + reason
		// Stored, so that the next start is refused even if no peer is up.
		err := m.stable.Set(keyLost, []byte(reason))
		return nodeMark{}, m.latch.Trip(errors.Join(fmt.Errorf("%w: %s", ErrDirectoryLost, reason), err))
	}
	now.Index = min(now.Index, r.CommitIndex())
	return now, nil
}

// greet is the dialer's side of the handshake. A side reports its mark only after it has
// verified itself:
//
//	dialer:   markByte, length of its name, its name, its mark of the listener
//	listener: its own mark, its mark of the dialer
//	dialer:   its own mark
func (m *marks) greet(conn net.Conn, peer string) error {
	if len(m.self) > math.MaxUint8 {
		return errors.New("the node's name is too long")
	}
	hello, err := binary.Append(append([]byte{markByte, byte(len(m.self))}, m.self...), binary.BigEndian, m.get(peer))
	if err != nil {
		return err
	}
	if _, err := conn.Write(hello); err != nil {
		return err
	}
	var answer struct{ Peer, Self nodeMark }
	if err := binary.Read(conn, binary.BigEndian, &answer); err != nil {
		return err
	}
	own, err := m.verify(peer, answer.Self)
	if err != nil {
		return err
	}
	m.raise(peer, answer.Peer)
	return binary.Write(conn, binary.BigEndian, own)
}

// answer is the listener's side of the handshake, after markByte. certified is the name in
// the dialer's certificate, or "" without TLS.
func (m *marks) answer(conn net.Conn, certified string) error {
	var length [1]byte
	if _, err := io.ReadFull(conn, length[:]); err != nil {
		return err
	}
	name := make([]byte, length[0])
	if _, err := io.ReadFull(conn, name); err != nil {
		return err
	}
	peer := string(name)
	if certified != "" && peer != certified {
		return fmt.Errorf("node %s claims to be %q", certified, peer)
	}
	var seen, reported nodeMark
	if err := binary.Read(conn, binary.BigEndian, &seen); err != nil {
		return err
	}
	own, err := m.verify(peer, seen)
	if err != nil {
		return err
	}
	if err := binary.Write(conn, binary.BigEndian, [2]nodeMark{own, m.get(peer)}); err != nil {
		return err
	}
	if err := binary.Read(conn, binary.BigEndian, &reported); err != nil {
		return err
	}
	m.raise(peer, reported)
	return nil
}

// refreshMarks shakes hands with every member twice per heartbeat timeout. That keeps the marks
// current, and reaches a node that founded a cluster of one before it elects itself.
func (r *Replica) refreshMarks() {
	interval := max(r.cfg.HeartbeatTimeout/2, time.Millisecond)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	ctx, cancel := context.WithCancel(context.Background())
	var dials sync.WaitGroup
	defer dials.Wait()
	defer cancel()
	for round := 1; ; round++ {
		for _, peer := range r.marks.peers() {
			dials.Go(func() {
				if conn, err := r.stream.dial(ctx, peer, 2*interval); err == nil { // raft reports unreachable nodes
					conn.Close()
				}
			})
		}
		select {
		case <-tick.C:
		case <-r.closing:
			return
		case <-r.stopped:
			return
		}
		if r.volume.stores() == nil && r.marks.save(round%saveMarksEvery == 0) != nil {
			return // the failed write has stopped the replica
		}
	}
}
