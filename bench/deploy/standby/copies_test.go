//go:build integration || deploy

package standby

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/internal/deploytest"
)

// site is a hub and two companies, of which Acme runs two copies of its agent.
type site struct {
	*deploytest.Pair
	t      *testing.T
	hub    *deploytest.Server
	copies [2]*deploytest.Server
}

// start starts both copies with empty data directories, and makes the pact on the active one.
// binding replaces Acme's binding. ambiguous_wait is short, because a takeover waits for it.
func start(t *testing.T, timeout time.Duration, binding string, hubConfig ...string) *site {
	binary := deploytest.Binary(t)
	s := &site{t: t, hub: deploytest.StartHub(t, binary, hubConfig...)}
	s.Pair = deploytest.NewPair(t, binary, s.hub.Token)
	first, second := s.Acme.Agent, deploytest.NewServer(t, binary, "agent")
	s.copies = [2]*deploytest.Server{first, second}
	credentials := filepath.Join(deploytest.Dir(t), "credentials")
	must(t, os.Rename(filepath.Join(first.Dir, "data", "credentials"), credentials))
	config, err := os.ReadFile(filepath.Join(first.Dir, "agent.yaml"))
	must(t, err)
	for i, c := range s.copies {
		replacer := strings.NewReplacer(first.Metrics, c.Metrics, "idle_poll:", "ambiguous_wait: 5s, idle_poll:")
		deploytest.WriteFile(t, filepath.Join(c.Dir, "agent.yaml"), replacer.Replace(string(config)))
		deploytest.WriteFile(t, filepath.Join(c.Dir, "secret"), deploytest.SystemToken)
		deploytest.WriteFile(t, filepath.Join(c.Dir, "bindings", "tracker.yaml"), binding)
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
func (s *site) roles() (active, standby *deploytest.Server) {
	s.t.Helper()
	deploytest.Eventually(s.t, "an active copy", func() error {
		for i, c := range s.copies {
			if _, err := deploytest.Get("http://" + c.Metrics + "/activez"); err == nil {
				active, standby = c, s.copies[1-i]
				return nil
			}
		}
		return errors.New("there is none")
	})
	return active, standby
}

func (s *site) active() *deploytest.Server {
	active, _ := s.roles()
	return active
}

func (s *site) standby() *deploytest.Server {
	_, standby := s.roles()
	return standby
}

// await repeats a command until its output contains want.
func (s *site) await(c *deploytest.Server, want string, args ...string) {
	s.t.Helper()
	s.awaitOn(func() *deploytest.Server { return c }, want, args...)
}

// awaitOn is like await, but picks the copy for each attempt. On a machine that stalls, a short timeout
// can expire and swap the roles.
func (s *site) awaitOn(pick func() *deploytest.Server, want string, args ...string) {
	s.t.Helper()
	deploytest.Eventually(s.t, fmt.Sprintf("%q from entente %s", want, strings.Join(args, " ")), func() error {
		c := pick()
		if out, _ := deploytest.Try(s.t, c.Dir, c.Command[0], args...); !strings.Contains(out, want) {
			return errors.New(out)
		}
		return nil
	})
}

func (s *site) awaitTickets(system *deploytest.System, n int) {
	s.t.Helper()
	deploytest.Eventually(s.t, "the tickets", func() error {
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
	s := start(t, 8*time.Second, deploytest.Binding, "timing: {heartbeat_timeout: 200ms}") // a single node cannot lose an election
	s.awaitOn(s.active, "is active; copy", "status")
	s.awaitOn(s.standby, "is a standby; copy", "status")
	s.awaitOn(s.standby, "agent.standby", "agent", "pause", "tracker")
	s.awaitOn(s.standby, "agent.standby", "pact", "leave", "tickets", "--yes")
	deploytest.Eventually(t, "the standby's metrics", func() error {
		metrics, err := deploytest.Get("http://" + s.standby().Metrics + "/metrics")
		if !strings.Contains(metrics, `entente_agent_active{agent="main",site="acme"} 0`) {
			return errors.Join(err, errors.New(metrics))
		}
		return nil
	})

	s.awaitOn(s.active, "paused", "agent", "pause", "tracker", "--reason", "month end")
	active, standby := s.roles()
	s.Acme.System.Create("during the pause")
	must(t, active.Stop(deploytest.Timeout))
	s.await(standby, "month end", "status")
	if tickets := s.Globex.System.Tickets(); len(tickets) > 0 {
		t.Errorf("the paused system has shared %v", tickets)
	}
	s.await(standby, "resumed", "agent", "resume", "tracker")
	s.awaitTickets(s.Globex.System, 1)
}
