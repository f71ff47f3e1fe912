package agent

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func attestationKey(site crdt.Site) crdt.Key {
	return crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.LeaseRecord(), Field: crdt.AttestationField(site, "main")}
}

// ownAttestation waits for the agent's first attestation in the feed, and returns its value.
func (s *signedPact) ownAttestation(a *runningAgent) value.Value {
	s.t.Helper()
	var r crdt.Register
	eventually(s.t, "the agent's attestation", func() bool {
		s.view(a, func(tx store.Tx) (err error) { r, err = localfeed.Register(tx, attestationKey("acme")); return err })
		return !r.IsZero()
	})
	v, err := s.config.Keyring.Open(&r.Op)
	if err != nil {
		s.t.Fatal(err)
	}
	return v
}

func TestHostileAttestationsRaiseAlarms(t *testing.T) {
	t.Parallel()
	s := newSignedPact(t)
	s.config.AttestationInterval = 10 * time.Millisecond
	a := start(t, s.config)
	own, globex, parts := s.ownAttestation(a), s.keys("globex"), map[string]value.Value{}
	for _, key := range own.Keys() {
		parts[key], _ = own.Get(key)
	}
	buckets := parts["buckets"].AsBytes()
	buckets[0]++
	parts["buckets"] = value.Bytes(buckets)
	wantAlarm := func(text string) {
		t.Helper()
		status := a.waitUntilIdle(0)
		if p := status.Problems; !problem.NeedsAction(p) || p[0].Code != status.Pacts[0].Alarms[0].Code || !strings.Contains(problem.Line(p[0]), text) {
			t.Errorf("got the problems %v, want an alarm with %q", p, text)
		}
		a.wantMetrics(`entente_agent_feed_alarms{pact="tickets"} 1`)
	}

	s.deliver(a, s.op(globex, "globex", attestationKey("globex"), value.Text("nonsense")))
	wantAlarm("the attestation of globex/main is malformed")
	s.deliver(a, s.op(globex, "globex", attestationKey("globex"), value.Map(parts)))
	wantAlarm("either the hub or globex/main is at fault; run entente sync load --again tickets")
	a.stop()
	if log := s.log.String(); !strings.Contains(log, "code=feed.withheld partner=globex/main") {
		t.Errorf("the log lacks the alarm:\n%s", log)
	}
	a = start(t, s.config)
	wantAlarm("feed.withheld")

	s.deliver(a, s.op(globex, "globex", attestationKey("initech"), value.Map(parts)), s.op(globex, "globex", attestationKey("globex"), own))
	status := a.waitUntilIdle(0)
	p := status.Pacts[0]
	if h := p.PartnerAttestations; len(status.Problems) != 0 || len(h) != 2 || h[0].Digest != p.Digest || h[0].Matched == nil || h[1].Partner != "initech" {
		t.Errorf("after an attestation that matches: %v", status)
	}
}

func TestPendingAttestationIsNotCounted(t *testing.T) {
	s := newSignedPact(t)
	s.config.AttestationInterval = 10 * time.Millisecond
	a := start(t, s.config)
	s.ownAttestation(a)
	a.waitUntilIdle(0)
	s.hub.deferOps.Store(true)
	s.deliver(a, s.op(s.keys("globex"), "globex", crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}, value.Text("x")))
	eventually(t, "an attestation in the outbox", func() bool {
		var unacked []outbox.Entry
		s.view(a, func(tx store.Tx) (err error) { unacked, err = outbox.Unacked(tx, "tickets", 0, 1); return err })
		return len(unacked) == 1
	})
	if p := a.waitFor("the status", func(*adminv1.AgentStatus) bool { return true }).Pacts[0]; p.Outbox != 0 || p.Lag.AsDuration() != 0 {
		t.Errorf("outbox %d, lag %s", p.Outbox, p.Lag.AsDuration())
	}
}
