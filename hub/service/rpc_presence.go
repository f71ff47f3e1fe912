package service

import (
	"context"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Presence returns a server that records the reports of authenticated agents in table.
// confirmLeader is as for Locks.
func (s *Server) Presence(table *Presence, confirmLeader func() (time.Time, *wire.Error)) wire.PresenceServer {
	return &presenceServer{server: s, table: table, confirmLeader: confirmLeader, calls: newStreams(maxPresenceCalls)}
}

type presenceServer struct {
	server        *Server
	table         *Presence
	confirmLeader func() (time.Time, *wire.Error)
	calls         *streams
}

func (p *presenceServer) ReportPresence(ctx context.Context, syncing map[crdt.Pact]bool) ([]*wire.Presence, error) {
	agent, release, err := p.server.openStream(ctx, p.calls)
	if err != nil {
		return nil, err
	}
	defer release()
	term, notLeader := p.confirmLeader()
	if notLeader != nil {
		return nil, notLeader
	}
	report := PresenceReport{Agent: agent, Expiry: certificateOf(ctx).NotAfter}
	for name, ok := range syncing {
		if info, refused := p.server.memberPact(agent, name); refused == nil {
			report.Pacts = append(report.Pacts, PactPresence{Name: name, Members: info.Pact.Members, Syncing: ok})
		}
	}
	return p.table.Record(report, term, p.server.cfg.Now()), nil
}
