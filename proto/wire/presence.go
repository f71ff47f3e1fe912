package wire

import (
	"context"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// Never is the value of an age in a Presence if the event has not happened.
const Never = -1

// maxAgeMillis is ten years.
const maxAgeMillis = 10 * 365 * 24 * 3600 * 1000

// Presence is the activity of one site in one pact; see PresenceService in sync.proto.
type Presence = syncv1.Presence

// PresenceServer is the hub's side of the presence service. Errors are as for Server.
type PresenceServer interface {
	// ReportPresence gets at most MaxPacts valid names, each with whether the caller can sync that pact.
	ReportPresence(ctx context.Context, syncing map[crdt.Pact]bool) ([]*Presence, error)
}

// RegisterPresenceServer serves s on r.
func RegisterPresenceServer(r grpc.ServiceRegistrar, s PresenceServer) {
	syncv1.RegisterPresenceServiceServer(r, &presenceAdapter{server: s})
}

type presenceAdapter struct {
	syncv1.UnimplementedPresenceServiceServer
	server PresenceServer
}

func (a *presenceAdapter) Report(ctx context.Context, m *syncv1.ReportRequest) (*syncv1.ReportResponse, error) {
	if n := len(m.GetSyncing()); n > MaxPacts {
		return nil, toStatus(Errorf(ReasonMalformed, "%d pacts, limit %d", n, MaxPacts))
	}
	syncing := map[crdt.Pact]bool{}
	for text, ok := range m.GetSyncing() {
		name, err := decodePact(text)
		if err != nil {
			return nil, toStatus(err)
		}
		syncing[name] = ok
	}
	partners, err := a.server.ReportPresence(ctx, syncing)
	return &syncv1.ReportResponse{Partners: partners}, toStatus(err)
}

// ReportPresence tells the leader which pacts the caller runs and whether it can sync them, and
// returns the activity of their other members. The names in the result are not validated. Its
// ages are Never, or between 0 and ten years.
func ReportPresence(ctx context.Context, c grpc.ClientConnInterface, syncing map[crdt.Pact]bool) ([]*Presence, error) {
	request := &syncv1.ReportRequest{Syncing: map[string]bool{}}
	for name, ok := range syncing {
		request.Syncing[string(name)] = ok
	}
	response, err := syncv1.NewPresenceServiceClient(c).Report(ctx, request)
	if err != nil {
		return nil, fromStatus(err)
	}
	clamp := func(millis, lowest int64) int64 { return min(max(millis, lowest), maxAgeMillis) }
	for _, p := range response.Partners {
		p.ObservedMs, p.SeenMs, p.SyncingMs = clamp(p.ObservedMs, 0), clamp(p.SeenMs, Never), clamp(p.SyncingMs, Never)
	}
	return response.Partners, nil
}
