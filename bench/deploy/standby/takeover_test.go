//go:build deploy

package standby

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/run/failover"
	"github.com/entente-sync/entente/bench/rig"
)

const timeout = 5 * time.Second

// Most copies are active for less than the five seconds for which a record that was shared during a
// takeover waits. The slowest ticket thus waits through several takeovers, and is no measure of one.
func TestTakeoversUnderLoad(t *testing.T) {
	s := start(t, timeout, rig.PairBinding)
	s.Acme.System.DelayWrites(50 * time.Millisecond) // so that each failure interrupts some
	load := rig.StartLoad(t, s.Acme.System, s.Globex.System, 200*time.Millisecond)
	// takeOver fails the active copy, and brings it back as the standby.
	takeOver := func(name string, fail func(*rig.Server) error, repair func(*rig.Server)) {
		load.AwaitProgress(20)
		active, standby := s.roles()
		began := time.Now()
		must(t, fail(active))
		standby.Await("/activez")
		t.Logf("%s: the standby was active after %s", name, time.Since(began).Round(10*time.Millisecond))
		load.AwaitProgress(20)
		repair(active)
		s.await(active, "is a standby; copy", "status")
	}
	restart := func(c *rig.Server) { c.Start() }
	for range 4 {
		takeOver("SIGKILL", func(c *rig.Server) error { return c.Kill() }, restart)
	}
	takeOver("SIGTERM", func(c *rig.Server) error { return c.Stop(rig.Timeout) }, func(c *rig.Server) {
		must(t, os.RemoveAll(filepath.Join(c.Dir, "data")))
		c.Start()
	})
	for range 2 {
		takeOver("SIGSTOP", func(c *rig.Server) error { return c.Pause() }, func(c *rig.Server) { must(t, c.Resume()) })
	}
	for _, outage := range []time.Duration{0, timeout} {
		must(t, s.hub.Kill())
		time.Sleep(outage)
		s.hub.Start()
		load.AwaitProgress(40)
	}
	load.Verify()
	active, _ := s.roles()
	for _, agent := range []*rig.Server{active, s.Globex.Agent} {
		t.Logf("status:\n%s%s", agent.Entente("status"), agent.Entente("holds", "ls"))
	}
	t.Logf("conflicts:\n%s", active.Entente("conflicts", "ls"))
}

func TestBrakeStaysEngagedAfterTakeover(t *testing.T) {
	s := start(t, timeout, strings.Replace(rig.PairBinding, "create_out: none", "create_out: 3", 1))
	for i := range 6 {
		s.Acme.System.Create(fmt.Sprint("ticket ", i))
	}
	active, standby := s.roles()
	s.await(active, "3 so far", "status")
	s.awaitTickets(s.Globex.System, 3)
	s.await(active, "paused", "agent", "pause", "tracker") // returns when the hub has the state
	s.await(active, "resumed", "agent", "resume", "tracker")
	must(t, active.Kill())
	s.await(standby, "3 so far", "status")
	s.awaitTickets(s.Globex.System, 3)
}

func TestStandbyReportsAnotherBindingAndCanBeChecked(t *testing.T) {
	s := start(t, timeout, rig.PairBinding)
	active, standby := s.roles()
	standby.Entente("doctor")
	standby.Entente("status", "-o", "nagios")
	changed := strings.Replace(rig.PairBinding, "create_out: none", "create_out: 500", 1)
	rig.WriteFile(t, filepath.Join(standby.Dir, "bindings", "tracker.yaml"), changed)
	standby.Entente("agent", "reload")
	s.await(standby, "failover.copies_differ", "status")
	rig.WriteFile(t, filepath.Join(active.Dir, "next.yaml"), changed)
	s.await(active, "failover.apply", "binding", "apply", "-f", "next.yaml", "--confirm", "1f2e3d4c5b6a")
	if now, _ := s.roles(); now != active {
		t.Error("the checks have caused a takeover")
	}
}

func TestStalePauseEndsAfterFailback(t *testing.T) {
	s := start(t, timeout, rig.PairBinding)
	first, second := s.roles()
	s.await(first, "paused", "agent", "pause", "tracker", "--reason", "month end")
	must(t, first.Kill())
	s.await(second, "month end", "status")
	s.await(second, "resumed", "agent", "resume", "tracker")
	must(t, second.Kill())
	s.Acme.System.Create("after the pause")
	first.Start()
	s.awaitTickets(s.Globex.System, 1)
}

// TestDelayOfTakeoverWithDefaultTimeout measures the delay of a takeover, apart from ambiguous_wait.
func TestDelayOfTakeoverWithDefaultTimeout(t *testing.T) {
	s := start(t, failover.DefaultTimeout, rig.PairBinding)
	for _, signal := range []string{"SIGKILL", "SIGTERM"} {
		t.Run(signal, func(t *testing.T) {
			load := rig.StartLoad(t, s.Acme.System, s.Globex.System, 200*time.Millisecond)
			load.AwaitProgress(20)
			active, _ := s.roles()
			if signal == "SIGKILL" {
				must(t, active.Kill())
			} else {
				must(t, active.Stop(rig.Timeout))
			}
			load.AwaitProgress(60)
			load.Verify()
			active.Start()
			s.await(active, "is a standby; copy", "status")
		})
	}
}

func TestFailbackSendsNoOldOps(t *testing.T) {
	s := start(t, 2*timeout, rig.PairBinding)
	first, second := s.roles()
	key := s.Acme.System.Create("printer")
	s.awaitTickets(s.Globex.System, 1)
	must(t, s.hub.Kill())
	s.Acme.System.Edit(key, "status", "Done")
	s.Acme.System.Comment(key, "unsent")
	s.Acme.System.Create("unsent")
	rig.Eventually(t, "the capture of the edits", func() error {
		metrics, err := rig.Get("http://" + first.Metrics + "/metrics")
		if err == nil && !twoLinked.MatchString(metrics) {
			err = errors.New("the new ticket is not linked")
		}
		return err
	})
	must(t, first.Kill())
	s.hub.Start()
	s.awaitTickets(s.Globex.System, 2)
	s.await(second, "paused", "agent", "pause", "tracker", "--reason", "month end")
	first.Start()
	must(t, second.Stop(rig.Timeout))

	s.await(first, "month end", "status")
	rig.Eventually(t, "the rebuild", func() error {
		log, err := os.ReadFile(filepath.Join(first.Dir, "agent.log"))
		if err == nil && !strings.Contains(string(log), "rebuilding its store") {
			err = errors.New("it is not in the log")
		}
		return err
	})
	s.await(first, "month end", "status") // the pause has survived it
	s.await(first, "resumed", "agent", "resume", "tracker")
	s.Acme.System.Create("after the failback") // its ops follow any old ones
	s.awaitTickets(s.Globex.System, 3)
	if conflicts := s.Globex.Agent.Entente("conflicts", "ls"); strings.Contains(conflicts, "acme/main") {
		t.Errorf("conflicts:\n%s", conflicts)
	}
}

var twoLinked = regexp.MustCompile(`(?m)^entente_agent_linked_records\{.*\} 2$`)
