//go:build servers

package hubs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// TestSyncWithAPartnerChangesHubs follows "Change hubs" in docs/operate/agent.md.
func TestSyncWithAPartnerChangesHubs(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	west, east := rig.StartHub(t, binary), rig.StartHub(t, binary)
	pair := rig.NewPair(t, binary, west.Token)
	acme, globex := pair.Acme.Agent, pair.Globex.Agent
	startWithoutBinding(t, acme)
	startWithoutBinding(t, globex)
	create := func(name string, flags ...string) {
		from := []string{"--from", "tracker:OPS", "--template", "mirror", "--existing", "copy", "--yes"}
		code := rig.InvitationCode(acme.Entente(slices.Concat([]string{"sync", "invite", "globex", "--name", name}, flags, from)...))
		globex.Entente(append([]string{"sync", "accept", code}, from...)...)
	}
	create("tickets")
	talk := newConversation(t, pair.Acme.System, pair.Globex.System)

	acme.Entente("agent", "join", east.Token("acme"), "--name", "east")
	globex.Entente("agent", "join", east.Token("globex"), "--name", "new")
	for _, agent := range []*rig.Server{acme, globex} {
		agent.Entente("agent", "reload")
		if out := agent.Entente("doctor"); strings.Count(out, "reachable, protocol") != 2 {
			t.Errorf("entente doctor has not reached both hubs:\n%s", out)
		}
	}
	acme.Entente("sync", "remove", "tickets", "--yes")
	globex.Entente("sync", "remove", "tickets", "--yes")
	talk.comment("between")
	create("tickets-2", "--hub", "east")
	talk.await()
	await(t, acme, "pact tickets-2 is on hub east", "status", "--details")
	west.Entente("hub", "erase", "tickets", "--yes")

	// The sync needs the first hub no more, not even at a start.
	rig.Must(t, west.Kill())
	rig.Must(t, acme.Kill())
	acme.Start()
	talk.comment("outage")
	talk.await()
	await(t, acme, "not connected to hub default", "status", "--details")
	metrics, err := rig.Get("http://" + acme.Metrics + "/metrics")
	if want := `entente_agent_joined_hub_connected{hub="default"} 0`; !strings.Contains(metrics, want) {
		t.Errorf("the metrics lack %s (%v)", want, err)
	}

	replaceFirstHub(t, acme, "acme", east)
	talk.comment("after")
	talk.await()
	talk.verify(acme, globex)
}

// TestSyncWithoutAPartnerChangesHubs follows the same section. Such a sync is always on the first hub.
func TestSyncWithoutAPartnerChangesHubs(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	west, east := rig.StartHub(t, binary), rig.StartHub(t, binary)
	pair := rig.NewPair(t, binary, west.Token)
	acme := pair.Acme.Agent
	acme.AppendConfig("  team: " + pair.Globex.System.Connection())
	startWithoutBinding(t, acme)
	create := []string{"sync", "create", "tracker:OPS", "team:OPS", "--template", "mirror", "--existing", "copy", "--yes", "--name"}
	acme.Entente(append(create, "tickets")...)
	talk := newConversation(t, pair.Acme.System, pair.Globex.System)

	acme.Entente("agent", "join", east.Token("acme"), "--name", "east")
	acme.Entente("sync", "remove", "tickets", "--yes")
	rig.Must(t, west.Kill())
	talk.comment("between")
	replaceFirstHub(t, acme, "acme", east)
	acme.Entente(append(create, "tickets-2")...)
	talk.await()
	talk.comment("after")
	talk.await()
	talk.verify(acme)
}

func startWithoutBinding(t *testing.T, agent *rig.Server) {
	t.Helper()
	rig.Must(t, os.Remove(filepath.Join(agent.Dir, "bindings", "tracker.yaml")))
	agent.Start()
	await(t, agent, " connected ", "status", "--details")
}

// replaceFirstHub restarts an agent with hub as its only one. The agent has joined that hub under the name east.
func replaceFirstHub(t *testing.T, agent *rig.Server, site string, hub *rig.Server) {
	t.Helper()
	rig.Must(t, agent.Stop(time.Minute))
	file := regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`).ReplaceAllString(agent.Read("agent.yaml"), "")
	agent.Write("agent.yaml", strings.Replace(file, "hubs:\n  east:\n", "hub:\n", 1))
	agent.Entente("agent", "init", hub.Token(site), "--rejoin")
	agent.Start()
	await(t, agent, " connected ", "status", "--details")
}

// conversation is a ticket from each of two systems, and the comments that each ticket and each copy must have once.
type conversation struct {
	t        *testing.T
	systems  []*rig.Tracker
	comments []string
}

// newConversation creates the tickets, and waits for their copies and their first comments.
func newConversation(t *testing.T, systems ...*rig.Tracker) *conversation {
	t.Helper()
	c := &conversation{t: t, systems: systems}
	for i, system := range systems {
		system.Create(fmt.Sprint("ticket from ", i))
	}
	c.await()
	c.comment("before")
	c.await()
	return c
}

// comment adds a comment to each ticket in each system.
func (c *conversation) comment(when string) {
	for i, system := range c.systems {
		text := fmt.Sprintf("%s from %d", when, i)
		for _, tickets := range system.Tickets() {
			system.Comment(string(tickets[0].Key), text)
		}
		c.comments = append(c.comments, text)
	}
}

// await waits until each system has each ticket once, with each comment once.
func (c *conversation) await() {
	c.t.Helper()
	rig.Eventually(c.t, fmt.Sprintf("the comments %q", c.comments), func() error {
		for i, system := range c.systems {
			tickets := system.Jira.Tickets()
			if len(tickets) != len(c.systems) || len(system.Tickets()) != len(c.systems) {
				return fmt.Errorf("system %d has the tickets %v", i, tickets)
			}
			for _, ticket := range tickets {
				all := fmt.Sprint(ticket.Comments)
				if slices.ContainsFunc(c.comments, func(text string) bool { return strings.Count(all, text) != 1 }) {
					return fmt.Errorf("%s in system %d has the comments %s", ticket.Key, i, all)
				}
			}
		}
		return nil
	})
}

// verify checks that nothing needs attention, and that no duplicate has arrived late.
func (c *conversation) verify(agents ...*rig.Server) {
	c.t.Helper()
	for _, agent := range agents {
		agent.Entente("verify")
		rig.Eventually(c.t, "an empty inbox", func() error { return errors.Join(agent.CheckNoHolds(), agent.CheckInbox("--kind=conflict")) })
		c.t.Log(agent.Entente("status", "--details"))
	}
	c.await()
}

// await repeats a command until its output contains want.
func await(t *testing.T, s *rig.Server, want string, args ...string) {
	t.Helper()
	rig.Eventually(t, fmt.Sprintf("%q from entente %s", want, strings.Join(args, " ")), func() error {
		if out, _ := s.Try(args...); !strings.Contains(out, want) {
			return errors.New(out)
		}
		return nil
	})
}
