package service

import (
	"testing"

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
	if len(s.open) != 0 {
		t.Fatalf("%d agents are remembered without a stream", len(s.open))
	}
}
