//go:build servers || deploy

package standby

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// site is a hub and two companies, of which Acme runs two copies of its agent.
type site struct {
	*rig.Pair
	t      *testing.T
	hub    *rig.Server
	copies [2]*rig.Server
}

// start starts both copies with empty data directories, and makes the pact on the active one.
// binding replaces Acme's binding. ambiguous_wait is short, because a takeover waits for it.
func start(t *testing.T, timeout time.Duration, binding string, hubConfig ...string) *site {
	binary := rig.Binary(t)
	s := &site{t: t, hub: rig.StartHub(t, binary, hubConfig...)}
	s.Pair = rig.NewPair(t, binary, s.hub.Token)
	first, second := s.Acme.Agent, rig.NewServer(t, binary, "agent")
	s.copies = [2]*rig.Server{first, second}
	credentials := filepath.Join(rig.Dir(t), "credentials")
	must(t, os.Rename(filepath.Join(first.Dir, "data", "credentials"), credentials))
	config, err := os.ReadFile(filepath.Join(first.Dir, "agent.yaml"))
	must(t, err)
	for i, c := range s.copies {
		replacer := strings.NewReplacer(first.Metrics, c.Metrics, "idle_poll:", "ambiguous_wait: 5s, idle_poll:")
		rig.WriteFile(t, filepath.Join(c.Dir, "agent.yaml"), replacer.Replace(string(config)))
		rig.WriteFile(t, filepath.Join(c.Dir, "secret"), rig.TrackerToken)
		rig.WriteFile(t, filepath.Join(c.Dir, "bindings", "tracker.yaml"), binding)
		c.AppendConfig(fmt.Sprintf("credentials: %s\nfailover: {enabled: true, timeout: %s, copy: copy%d}", credentials, timeout, i))
	}
	first.Start()
	s.Globex.Agent.Start()
	first.Await("/activez")
	second.Start()
	s.MakePact()
	second.Await("/readyz")
	return s
}

// roles waits until a copy is active.
func (s *site) roles() (active, standby *rig.Server) {
	s.t.Helper()
	rig.Eventually(s.t, "an active copy", func() error {
		for i, c := range s.copies {
			if _, err := rig.Get("http://" + c.Metrics + "/activez"); err == nil {
				active, standby = c, s.copies[1-i]
				return nil
			}
		}
		return errors.New("there is none")
	})
	return active, standby
}

func (s *site) active() *rig.Server {
	active, _ := s.roles()
	return active
}

func (s *site) standby() *rig.Server {
	_, standby := s.roles()
	return standby
}

// await repeats a command until its output contains want.
func (s *site) await(c *rig.Server, want string, args ...string) {
	s.t.Helper()
	s.awaitOn(func() *rig.Server { return c }, want, args...)
}

// awaitOn is like await, but picks the copy for each attempt. On a machine that stalls, a short timeout
// can expire and swap the roles.
func (s *site) awaitOn(pick func() *rig.Server, want string, args ...string) {
	s.t.Helper()
	rig.Eventually(s.t, fmt.Sprintf("%q from entente %s", want, strings.Join(args, " ")), func() error {
		c := pick()
		if out, _ := c.Try(args...); !strings.Contains(out, want) {
			return errors.New(out)
		}
		return nil
	})
}

func (s *site) awaitTickets(system *rig.Tracker, n int) {
	s.t.Helper()
	rig.Eventually(s.t, "the tickets", func() error {
		if got := len(system.Tickets()); got != n {
			return fmt.Errorf("got %d, want %d", got, n)
		}
		return nil
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestStandbyTakesOverWithThePause(t *testing.T) {
	s := start(t, 8*time.Second, rig.PairBinding, "timing: {heartbeat_timeout: 200ms}") // a single node cannot lose an election
	s.awaitOn(s.active, "is active; copy", "status")
	s.awaitOn(s.standby, "is a standby; copy", "status")
	s.awaitOn(s.standby, "agent.standby", "agent", "pause", "tracker")
	s.awaitOn(s.standby, "agent.standby", "pact", "leave", "tickets", "--yes")
	rig.Eventually(t, "the standby's metrics", func() error {
		metrics, err := rig.Get("http://" + s.standby().Metrics + "/metrics")
		if !strings.Contains(metrics, `entente_agent_active{agent="main",site="acme"} 0`) {
			return errors.Join(err, errors.New(metrics))
		}
		return nil
	})

	s.awaitOn(s.active, "paused", "agent", "pause", "tracker", "--reason", "month end")
	active, standby := s.roles()
	s.Acme.System.Create("during the pause")
	must(t, active.Stop(rig.Timeout))
	s.await(standby, "month end", "status")
	if tickets := s.Globex.System.Tickets(); len(tickets) > 0 {
		t.Errorf("the paused system has shared %v", tickets)
	}
	s.await(standby, "resumed", "agent", "resume", "tracker")
	s.awaitTickets(s.Globex.System, 1)
}
