package uplink

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

func TestPartnerStateFollowsTheHubsAnswers(t *testing.T) {
	now := time.Unix(1e9, 0)
	config := PresenceConfig{Partners: map[crdt.Pact][]crdt.Site{"tickets": {"globex"}}, Now: func() time.Time { return now }}
	l := NewPresence(config)
	const s, never = time.Second, wire.Never * time.Millisecond
	for _, step := range []struct {
		name                          string
		after, observed, seen, synced time.Duration
		connected, syncing            bool
	}{
		{"the partner has not had its turn", 0, 0, never, never, true, true},
		{"it never reports", 40 * s, 40 * s, never, never, false, false},
		{"it syncs", 10 * s, 50 * s, s, s, true, true},
		{"a new leader has not heard of it yet", 10 * s, 0, never, never, true, true},
		{"its system is down", 30 * s, 30 * s, s, never, true, false},
		{"its agent is down", 40 * s, 70 * s, 41 * s, never, false, false},
		{"a new leader does not end the outage", 10 * s, 0, never, never, false, false},
		{"everybody returns from an outage of the hub", time.Hour, 0, never, never, true, true},
	} {
		now = now.Add(step.after)
		l.record([]*wire.Presence{
			{Pact: "tickets", Site: "globex", ObservedMs: step.observed.Milliseconds(), SeenMs: step.seen.Milliseconds(), SyncingMs: step.synced.Milliseconds()},
			{Pact: "tickets", Site: "invented"},
		})
		reloaded := NewPresence(config)
		reloaded.Inherit(l)
		l = reloaded
		if got := l.Partners("tickets"); len(got) != 1 || got[0].Connected != step.connected || got[0].Syncing != step.syncing {
			t.Errorf("%s: got %+v, want connected %v and syncing %v", step.name, got, step.connected, step.syncing)
		}
	}
	now = now.Add(2 * time.Minute)
	if got := l.Partners("tickets"); got != nil {
		t.Errorf("without answers: got %+v, want nothing", got)
	}
}

type emptyHub struct{}

func (emptyHub) ReportPresence(context.Context, map[crdt.Pact]bool) ([]*wire.Presence, error) {
	return nil, nil
}

// The hub would otherwise see the certificate of a healthy agent expire after a day.
func TestRenewedCertificateReachesTheHub(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	wire.RegisterPresenceServer(server, emptyHub{})
	go func() { _ = server.Serve(listener) }() // a failure fails the reports
	defer server.Stop()

	expiry := time.Unix(1e9, 0)
	var dialed []string
	l := NewPresence(PresenceConfig{
		Addresses: []string{"leader", "follower"}, Now: time.Now,
		CertificateExpiry: func() (agent, root time.Time, lifetime time.Duration) { return expiry, time.Time{}, 0 },
		Dial: func(address string) (*grpc.ClientConn, error) {
			dialed = append(dialed, address)
			return grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
		},
	})
	defer l.disconnect()
	for _, renewal := range []time.Duration{0, 0, 16 * time.Hour, 0} {
		expiry = expiry.Add(renewal)
		if err := l.report(t.Context(), map[crdt.Pact]bool{"tickets": true}); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"leader", "leader"}; !slices.Equal(dialed, want) {
		t.Errorf("dialed %v, want %v", dialed, want)
	}
}
