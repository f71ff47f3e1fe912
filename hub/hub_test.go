package hub_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

func TestSingleNodeKeepsOpsAcrossRestarts(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	node := c.Leader()
	ctx := context.Background()
	client := c.Client(node, acme)
	hubtest.Eventually(t, "a handshake", func() bool {
		w, err := client.Handshake(ctx, wire.HandshakeRequest{Incarnation: 1, Pacts: []crdt.Pact{"tickets", "nothing"}})
		return err == nil && w.Hub == c.ID() && w.Pacts[0].Version == 1 && w.Pacts[1].Refused == wire.ReasonPactUnknown
	})
	p := newPublisher(c, acme)
	for i := range 20 {
		if err := p.publish(ctx, crdt.Seq(1+10*i), 10); err != nil {
			t.Fatal(err)
		}
	}
	check := func() {
		t.Helper()
		head := headOf(t, c)
		got := collect(t, c.Client(c.Leader(), globex), crdt.Position{}, head)
		if len(got) != 200 {
			t.Fatalf("feed holds %d ops, want 200", len(got))
		}
		for seq, offset := range p.acked {
			if got[crdt.OpID{Author: author(acme), Seq: seq}] != offset {
				t.Fatalf("op %d was acked at offset %d and is at %d", seq, offset, got[crdt.OpID{Author: author(acme), Seq: seq}])
			}
		}
	}
	check()
	for range 2 {
		if err := node.Stop(); err != nil {
			t.Fatal(err)
		}
		c.Restart(node)
		check()
		node.Kill()
		c.Restart(node)
		check()
	}
}

// nopListener is a non-nil listener that must not be used.
type nopListener struct{ net.Listener }

func headOf(t testing.TB, c *hubtest.Cluster) crdt.Offset {
	t.Helper()
	info, err := c.Leader().Hub().State().Pact("tickets")
	if err != nil {
		t.Fatal(err)
	}
	return info.Head
}

// A follower redirects publishers to the leader and serves the feed itself.
func TestFollowerRedirectsWritesAndServesFeed(t *testing.T) {
	c := hubtest.StartStable(t, 3, tickets(), nil)
	leader := c.Leader()
	follower := c.Nodes()[0]
	if follower == leader {
		follower = c.Nodes()[1]
	}
	ctx := t.Context()
	hubtest.Eventually(t, "ready follower", func() bool { return follower.Hub().Readyz() == nil })
	awaitEqualDigests(t, c) // the follower has the pact now
	epoch := epochOf(c)
	result, err := publishOnce(ctx, c.Client(follower, acme), batch(acme, epoch, 1, 3))
	if err != nil {
		t.Fatal(err)
	}
	if r := result.Results[2]; r.Outcome != wire.OutcomeRetry || r.Reason != wire.ReasonLeaderMoved || result.Leader != leader.Address() {
		t.Fatalf("follower responded with %+v, leader %q", r, result.Leader)
	}
	feed, err := c.Client(follower, globex).Subscribe(ctx, "tickets", crdt.Position{})
	if err != nil {
		t.Fatal(err)
	}
	if first, err := feed.Recv(); err != nil || len(first.Entries) != 0 {
		t.Fatalf("an empty feed begins with %+v, %v", first, err)
	}
	for i := range 10 {
		result, err := publishOnce(ctx, c.Client(leader, acme), batch(acme, epoch, crdt.Seq(1+i), 1))
		if err != nil || result.Results[0].Outcome != wire.OutcomeApplied {
			t.Fatalf("publish: %+v, %v", result, err)
		}
		feedBatch, err := feed.Recv()
		if err != nil || len(feedBatch.Entries) != 1 || feedBatch.Entries[0].Offset != crdt.Offset(1+i) {
			t.Fatalf("feed: %+v, %v", feedBatch, err)
		}
	}
}

func TestPublishRefusals(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	leader, epoch := c.Leader(), epochOf(c)
	ctx := t.Context()
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	with := func(change func(*wire.Batch)) wire.Batch {
		b := batch(acme, epoch, 1, 1)
		change(&b)
		return b
	}
	for _, tc := range []struct {
		name    string
		who     identity.Agent
		batch   wire.Batch
		outcome wire.Outcome
		reason  wire.Reason
	}{
		{"not a member", outsider, batch(outsider, epoch, 1, 1), wire.OutcomeRetry, wire.ReasonPactNotMember},
		{"another epoch", acme, batch(acme, epoch+1, 1, 1), wire.OutcomeRetry, wire.ReasonEpochChanged},
		{"another author", globex, batch(acme, epoch, 1, 1), wire.OutcomeRefused, wire.ReasonAuthorForged},
		{"a gap", acme, batch(acme, epoch, 5, 1), wire.OutcomeGap, wire.ReasonSeqGap},
		{
			"unknown pact", acme, with(func(b *wire.Batch) { b.Pact, b.Ops[0].Key.Pact = "nothing", "nothing" }),
			wire.OutcomeRetry, wire.ReasonPactUnknown,
		},
		{
			"future stamp", acme, with(func(b *wire.Batch) { b.Ops[0].Stamp = crdt.StampAt(time.Now().Add(24 * time.Hour)) }),
			wire.OutcomeRefused, wire.ReasonStampFuture,
		},
		{
			"field of another writer", acme,
			wire.Batch{
				Pact: "tickets", Epoch: epoch,
				After: crdt.OpID{Author: author(acme), Seq: 1}, Ops: []crdt.Op{op(acme, 2, "note")},
			},
			wire.OutcomeRefused, wire.ReasonPactWriter,
		},
	} {
		result, err := publishOnce(ctx, c.Client(leader, tc.who), tc.batch)
		if err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		if r := result.Results[0]; r.Outcome != tc.outcome || r.Reason != tc.reason {
			t.Errorf("%s: %s %q, want %s %q", tc.name, r.Outcome, r.Reason, tc.outcome, tc.reason)
		}
	}
	if _, err := c.Client(leader, outsider).Handshake(ctx, wire.HandshakeRequest{}); err != nil {
		t.Errorf("handshake without pacts: %v", err)
	}
	node := wire.NewClient(c.Dial(leader, identity.Node{Hub: c.ID(), Name: "n9"}))
	if _, err := node.Handshake(ctx, wire.HandshakeRequest{}); wire.ReasonOf(err) != wire.ReasonAuthorUnknown {
		t.Errorf("a node's certificate on the agents' port: %v", err)
	}
}

func TestRefusedFeeds(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	for _, tc := range []struct {
		name   string
		who    identity.Agent
		cursor crdt.Position
		reason wire.Reason
	}{
		{"not a member", outsider, crdt.Position{}, wire.ReasonPactNotMember},
		{"another epoch", acme, crdt.Position{Epoch: epoch + 1, Offset: 1}, wire.ReasonEpochChanged},
		{"beyond the head", acme, crdt.Position{Epoch: epoch, Offset: 99}, wire.ReasonCursorOutOfRange},
	} {
		feed, err := c.Client(leader, tc.who).Subscribe(t.Context(), "tickets", tc.cursor)
		if err == nil {
			_, err = feed.Recv()
		}
		if wire.ReasonOf(err) != tc.reason {
			t.Errorf("subscribe, %s: %v, want %s", tc.name, err, tc.reason)
		}
	}
}

func TestQuota(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) { cfg.Limits.OpsPerSecond = 1 })
	leader, epoch := c.Leader(), epochOf(c)
	client := c.Client(leader, acme)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	first, err := publishOnce(t.Context(), client, batch(acme, epoch, 1, 1000))
	if err != nil || first.Results[999].Outcome != wire.OutcomeApplied {
		t.Fatalf("the burst: %v", err)
	}
	second, err := publishOnce(t.Context(), client, batch(acme, epoch, 1001, 100))
	if err != nil {
		t.Fatal(err)
	}
	if r := second.Results[0]; r.Reason != wire.ReasonQuotaOps || r.Outcome != wire.OutcomeRetry || second.RetryAfter < 30*time.Second {
		t.Fatalf("beyond the quota: %+v, retry after %s", r, second.RetryAfter)
	}
	third, err := publishOnce(t.Context(), c.Client(leader, globex), batch(globex, epoch, 1, 100))
	if err != nil || third.Results[0].Outcome != wire.OutcomeApplied {
		t.Fatalf("another site was limited too: %+v, %v", third.Results[0], err)
	}
}

// Open streams do not block a shutdown. They end with the reason "draining".
func TestDrain(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) { cfg.Timing.DrainTimeout = hubtest.Timeout })
	node := c.Leader()
	hubtest.Eventually(t, "readiness", func() bool { return node.Hub().Readyz() == nil })
	feed, err := c.Client(node, acme).Subscribe(t.Context(), "tickets", crdt.Position{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := feed.Recv(); err != nil {
		t.Fatal(err)
	}
	stream, err := c.Client(node, acme).Publish(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.Send(batch(acme, epochOf(c), 1, 1)); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Recv(); err != nil {
		t.Fatal(err)
	}
	if err := node.Stop(); err != nil {
		t.Fatal(err)
	}
	for err == nil { // the published op arrives first
		_, err = feed.Recv()
	}
	if wire.ReasonOf(err) != wire.ReasonHubDraining {
		t.Errorf("the feed ended with %v", err)
	}
	if _, err := stream.Recv(); wire.ReasonOf(err) != wire.ReasonHubDraining {
		t.Errorf("the publish stream ended with %v", err)
	}
}

// A subscriber that stops reading does not block publishers, and catches up when it reads again.
func TestSlowSubscriberCatchesUp(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) { cfg.Timing.FeedHeartbeat = 20 * time.Millisecond })
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 1); err != nil {
		t.Fatal(err)
	}
	feed, err := c.Client(c.Leader(), globex).Subscribe(t.Context(), "tickets", crdt.Position{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 50 {
		if err := p.publish(t.Context(), crdt.Seq(2+100*i), 100); err != nil {
			t.Fatal(err)
		}
	}
	seen, heartbeats := 0, 0
	for seen < 5001 || heartbeats == 0 {
		feedBatch, err := feed.Recv()
		if err != nil {
			t.Fatal(err)
		}
		seen += len(feedBatch.Entries)
		if len(feedBatch.Entries) == 0 && feedBatch.Cursor.Offset == feedBatch.Head {
			heartbeats++
		}
	}
}

func TestHealthAndMetrics(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	node := c.Leader()
	hubtest.Eventually(t, "readiness", func() bool { return node.Hub().Readyz() == nil })
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 7); err != nil {
		t.Fatal(err)
	}
	get := func(path string) (int, string) {
		w := httptest.NewRecorder()
		node.Hub().Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		return w.Code, w.Body.String()
	}
	for _, path := range []string{"/healthz", "/readyz"} {
		if code, body := get(path); code != http.StatusOK {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	_, text := get("/metrics")
	for _, want := range []string{
		"entente_hub_raft_is_leader 1", "entente_hub_ready 1", "entente_hub_registers 7", "entente_hub_pacts 1",
		`entente_hub_ops_total{outcome="applied",reason=""} 7`, "entente_hub_raft_commit_seconds_count",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("metrics lack %q", want)
		}
	}
}

func TestInvalidConfig(t *testing.T) {
	c := hubtest.Start(t, 1, nil, nil)
	good := func() hub.Config {
		return hub.Config{
			Dir: t.TempDir(), TLS: c.TLS(identity.Node{Hub: c.ID(), Name: "n1"}), AgentListener: nopListener{}, OnFatal: func(error) {},
		}
	}
	cfg := good()
	if err := cfg.Validate(); err != nil {
		t.Fatal(err)
	}
	for name, breakIt := range map[string]func(*hub.Config){
		"agent's certificate": func(cfg *hub.Config) { cfg.TLS = c.TLS(acme) },
		"no certificate":      func(cfg *hub.Config) { cfg.TLS = nil },
		"no directory":        func(cfg *hub.Config) { cfg.Dir = "" },
		"no listener":         func(cfg *hub.Config) { cfg.AgentListener = nil },
		"no OnFatal":          func(cfg *hub.Config) { cfg.OnFatal = nil },
		"peers without node port": func(cfg *hub.Config) {
			cfg.Peers = []cluster.Peer{{Name: "n1", NodeAddress: "a:1", AgentAddress: "a:2"}}
		},
		"this node is not a peer": func(cfg *hub.Config) {
			cfg.NodeListener, cfg.Peers = nopListener{}, []cluster.Peer{{Name: "n2", NodeAddress: "a:1", AgentAddress: "a:2"}}
		},
		"peer without port": func(cfg *hub.Config) {
			cfg.NodeListener, cfg.Peers = nopListener{}, []cluster.Peer{{Name: "n1", NodeAddress: "a", AgentAddress: "a:2"}}
		},
	} {
		cfg := good()
		breakIt(&cfg)
		if err := cfg.Validate(); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
