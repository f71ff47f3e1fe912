package service

import (
	"context"
	"time"

	"github.com/entente-sync/entente/proto/wire"
)

// Locks returns a server for the locks of authenticated agents. confirmLeader must confirm with a
// quorum that this node is the leader, and return the time at which its term began.
func (s *Server) Locks(confirmLeader func() (time.Time, *wire.Error)) wire.LockServer {
	return &lockServer{server: s, confirmLeader: confirmLeader, calls: newStreams(maxLockCalls)}
}

type lockServer struct {
	server        *Server
	confirmLeader func() (time.Time, *wire.Error)
	calls         *streams
	table         Locks
}

func (l *lockServer) Lock(ctx context.Context, r *wire.LockRequest) (*wire.LockResponse, error) {
	agent, release, err := l.server.openStream(ctx, l.calls)
	if err != nil {
		return nil, err
	}
	defer release()
	// The clock is read first: a later time could be past the end of this node's term.
	now := time.Now()
	term, notLeader := l.confirmLeader()
	if notLeader != nil {
		return nil, notLeader
	}
	return l.table.Lock(agent, r, term, now), nil
}
