//go:build servers

package hub_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/recovery"
	"github.com/entente-sync/entente/hub/state"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func threeHealthyVoters(m *adminv1.ListMembersResponse) bool {
	return len(m.Members) == 3 && tolerance(m) == 1 && allAnnounced(m)
}

// awaitThreeVoters returns once every node has applied the membership and all addresses, so
// that any two can elect a leader.
func awaitThreeVoters(t *testing.T, c *hubtest.Cluster) {
	t.Helper()
	awaitMembers(t, c, "three voters", threeHealthyVoters)
	awaitEntry(t, c, "spare")
}

// awaitEntry adds an entry to the log, by creating a token for the named site, and waits until
// every node has applied it.
func awaitEntry(t *testing.T, c *hubtest.Cluster, name string) {
	t.Helper()
	hubtest.Eventually(t, "an entry", func() bool {
		_, err := c.Leader().Hub().Cluster().Agents().CreateAgentToken(t.Context(), &adminv1.CreateAgentTokenRequest{Site: name, Agent: "main"})
		return err == nil
	})
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "the entry at "+n.Name, func() bool {
			return slices.ContainsFunc(n.Hub().State().Membership().Agents, func(a state.AgentState) bool { return string(a.Site) == name })
		})
	}
}

// awaitRefusal starts n and checks that it stops itself and never counts as a live member.
func awaitRefusal(t *testing.T, c *hubtest.Cluster, n *hubtest.Node) {
	t.Helper()
	c.Restart(n)
	hubtest.Eventually(t, "refusal of "+n.Name, func() bool {
		if n.Hub().Readyz() == nil {
			t.Fatalf("%s is ready", n.Name)
		}
		return n.FatalError() != nil
	})
	if err := n.FatalError(); !errors.Is(err, replica.ErrDirectoryLost) || !strings.Contains(err.Error(), "entente hub backup restore") {
		t.Fatalf("%s stopped with: %v", n.Name, err)
	}
	awaitMembers(t, c, n.Name+" shown as down", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 0 })
	n.Kill()
}

func TestNodeOnAnEmptyDirectoryIsRefusedAndCanBeReplaced(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, nil, nil)
	awaitThreeVoters(t, c)
	n := c.Leader()
	n.Kill()
	if err := os.RemoveAll(n.Dir); err != nil {
		t.Fatal(err)
	}
	awaitRefusal(t, c, n)
	if err := c.TryRestart(n); !errors.Is(err, replica.ErrDirectoryLost) {
		t.Errorf("second start: %v", err)
	}
	successor := c.Join(cluster.NewMemberName(n.Name))
	hubtest.Eventually(t, "readiness of the successor", func() bool { return successor.Hub().Readyz() == nil })
	awaitMembers(t, c, "three voters again", threeHealthyVoters)
}

func TestNodeOnAnOldCopyIsRefusedAndItsOwnDirectoryStillWorks(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, nil, nil)
	awaitThreeVoters(t, c)
	n := c.Nodes()[2]
	n.Kill()
	own, old := n.Dir, filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(old, os.DirFS(own)); err != nil {
		t.Fatal(err)
	}
	c.Restart(n)
	for _, name := range []string{"a", "b", "c"} { // entries that the copy lacks
		awaitEntry(t, c, name)
	}
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
	n.Dir = old
	awaitRefusal(t, c, n)

	n.Dir = own
	c.Restart(n)
	awaitMembers(t, c, "three voters again", threeHealthyVoters)
}

func TestFirstNodeDoesNotFoundItsHubAgain(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "hub.yaml.cluster")
	c := hubtest.Start(t, 1, nil, func(cfg *hub.Config) { cfg.ClusterFile = file })
	first := c.Nodes()[0]
	first.Kill()
	c.OpenNodePort(first)
	c.Join("n2")
	c.Join("n3")
	awaitThreeVoters(t, c)
	hubtest.Eventually(t, "the cluster file", func() bool { _, err := os.Stat(file); return err == nil })
	first.Kill()
	if err := os.RemoveAll(first.Dir); err != nil {
		t.Fatal(err)
	}
	if err := c.TryRestart(first); !errors.Is(err, replica.ErrDirectoryLost) || !recovery.IsEmpty(first.Dir) {
		t.Fatalf("with the cluster file: %v", err)
	}

	if err := os.Remove(file); err != nil { // as with a read-only configuration directory
		t.Fatal(err)
	}
	c.Restart(first)
	hubtest.Eventually(t, "refusal by a peer", func() bool { return errors.Is(first.FatalError(), replica.ErrDirectoryLost) })
	awaitMembers(t, c, "n1 shown as down", func(m *adminv1.ListMembersResponse) bool { return len(m.Members) == 3 && tolerance(m) == 0 })
}
