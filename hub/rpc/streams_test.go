package rpc

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// The stream limit applies per agent, and closed streams use no memory.
func TestStreamsOfOneAgentAreBounded(t *testing.T) {
	s := newStreams(3)
	greedy := identity.Agent{Site: "acme", Name: "main"}
	var releases []func()
	for range 3 {
		release, err := s.acquire(greedy)
		if err != nil {
			t.Fatal(err)
		}
		releases = append(releases, release)
	}
	if _, err := s.acquire(greedy); wire.ReasonOf(err) != wire.ReasonHubBusy {
		t.Fatalf("the fourth stream: %v", err)
	}
	release, err := s.acquire(identity.Agent{Site: "globex", Name: "main"})
	if err != nil {
		t.Fatalf("stream of another agent: %v", err)
	}
	release()
	releases[0]()
	if release, err = s.acquire(greedy); err != nil {
		t.Fatalf("after one has ended: %v", err)
	}
	for _, release := range append(releases[1:], release) {
		release()
	}
	if len(s.open) != 0 || len(s.expiry) != 0 {
		t.Fatalf("%d agents are remembered without a stream", len(s.open))
	}
}

// The earliest expiry among a site's connected agents is reported, using each agent's latest
// certificate.
func TestEarliestCertificateExpiry(t *testing.T) {
	s := newStreams(2)
	day := func(n int) time.Time { return time.Unix(int64(n)*86400, 0) }
	first, second := identity.Agent{Site: "acme", Name: "main"}, identity.Agent{Site: "acme", Name: "spare"}
	wantExpiry := func(want time.Time) {
		t.Helper()
		if got := s.earliestExpiry()["acme"]; !got.Equal(want) {
			t.Errorf("earliest expiry = %v, want %v", got, want)
		}
	}
	s.setExpiry(first, day(1)) // ignored without an open stream
	if len(s.expiry) != 0 {
		t.Error("an agent without a stream is remembered")
	}
	var releases []func()
	for _, agent := range []identity.Agent{first, second} {
		release, err := s.acquire(agent)
		if err != nil {
			t.Fatal(err)
		}
		releases = append(releases, release)
	}
	s.setExpiry(first, day(10))
	s.setExpiry(second, day(20))
	wantExpiry(day(10))
	s.setExpiry(first, day(375))
	wantExpiry(day(20))
	releases[1]()
	wantExpiry(day(375))
	releases[0]()
	if all := s.earliestExpiry(); len(all) != 0 {
		t.Errorf("expiry without streams = %v, want none", all)
	}
}
