//go:build servers

package hub_test

import (
	"crypto/tls"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/porttest"
)

// formingNode is a node of a self-forming hub.
type formingNode struct {
	*hub.Hub
	mu  sync.Mutex
	log strings.Builder
}

func (n *formingNode) Write(line []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.Write(line)
}

// awaitRefusal waits until the node logs why it does not found a hub.
func (n *formingNode) awaitRefusal(t *testing.T, reason string) {
	t.Helper()
	hubtest.Eventually(t, "the log line "+reason, func() bool {
		hasMembers := len(n.Members()) > 0
		n.mu.Lock()
		defer n.mu.Unlock()
		if hasMembers {
			t.Fatalf("the node founded a hub:\n%s", &n.log)
		}
		return strings.Contains(n.log.String(), reason)
	})
}

func TestSelfFormingHub(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	ca := cluster.CADir(filepath.Join(root, "ca"))
	wrongCA := cluster.CADir(filepath.Join(root, "wrong-ca"))
	for _, dir := range []cluster.CADir{ca, wrongCA} {
		_, err := dir.Create(authority.IntermediateLifetime, func(string) error { return nil })
		check(err)
	}
	backups := backup.Directory(t.TempDir())
	var peers []cluster.Peer
	for _, name := range []string{"a", "b", "c"} {
		ports, err := porttest.Reserve(2)
		check(err)
		peers = append(peers, cluster.Peer{Name: name, NodeAddress: ports[0], AgentAddress: ports[1]})
	}
	startWith := func(i int, ca cluster.CADir) *formingNode {
		n, s := new(formingNode), cluster.SelfIssuer{CA: ca, Dir: filepath.Join(root, peers[i].Name), Name: peers[i].Name}
		check(s.Ensure())
		pair, err := tls.LoadX509KeyPair(s.CertFile(), s.KeyFile())
		check(err)
		rootPEM, err := os.ReadFile(ca.CertFile())
		check(err)
		issuer, err := ca.Load()
		check(err)
		cfg := hub.Config{
			Dir: s.DataDir(), Peers: peers, CA: rootPEM, Log: slog.New(slog.NewTextHandler(n, nil)),
			TLS:     &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: issuer.Pool(), ClientCAs: issuer.Pool()},
			Backup:  &backup.Schedule{Interval: time.Hour, Destination: backups},
			OnFatal: func(err error) { t.Errorf("node %s stopped: %v", s.Name, err) },
			Timing:  hub.Timing{HeartbeatTimeout: 1500 * time.Millisecond, ReconcileInterval: 5 * time.Millisecond, DiskStallTimeout: hubtest.Timeout},
			Sizes:   hub.Sizes{Segment: 1 << 20, MemTable: 2 << 20, Reserve: -1, Ballast: -1},
		}
		cfg.NodeListener, err = net.Listen("tcp", peers[i].NodeAddress)
		check(err)
		cfg.AgentListener, err = net.Listen("tcp", peers[i].AgentAddress)
		check(err)
		n.Hub, err = hub.Open(t.Context(), cfg)
		check(err)
		t.Cleanup(n.Kill)
		return n
	}
	start := func(i int) *formingNode { return startWith(i, ca) }
	// awaitVoters waits until the three nodes are the only members, and returns the first one's name.
	awaitVoters := func(n *formingNode) (first string) {
		hubtest.Eventually(t, "three voters", func() bool {
			resp, err := n.Cluster().ListMembers(t.Context(), &adminv1.ListMembersRequest{})
			for _, m := range resp.GetMembers() {
				if cluster.BaseName(m.Name) == "a" {
					first = m.Name
				}
			}
			return err == nil && len(resp.Members) == 3 && resp.GetFailureTolerance() == 1 && n.Readyz() == nil
		})
		return first
	}

	startWith(1, wrongCA).Kill() // must not tie the directory to that hub
	b, a := start(1), start(0)
	a.awaitRefusal(t, "c does not answer")

	// A backup proves that the hub has existed, so its nodes wait until the backup is moved away.
	hubID, err := ca.HubID()
	check(err)
	earlier := hubID + "-20200101T000000Z.backup"
	check(backups.Put(t.Context(), earlier, strings.NewReader("data")))
	c := start(2)
	a.awaitRefusal(t, "backup.hub_existed")
	check(backups.Delete(t.Context(), earlier))

	hubtest.Eventually(t, "readiness of c", func() bool { return c.Readyz() == nil })
	members := c.Members()
	if !slices.ContainsFunc(members, func(m replica.Member) bool { return m.Node == c.Node().Name && m.Voter }) {
		t.Errorf("c is ready before it votes: %+v", members)
	}
	founder := awaitVoters(a)
	_, epoch := a.State().Hub()

	// The founder loses its directory while the other nodes are down.
	for _, n := range []*formingNode{a, b, c} {
		n.Kill()
	}
	if err := (cluster.SelfIssuer{CA: wrongCA, Dir: filepath.Join(root, "a"), Name: "a"}).Ensure(); err == nil {
		t.Error("a member's directory got a certificate of another hub")
	}
	check(os.RemoveAll(filepath.Join(root, "a")))
	a = start(0)
	a.awaitRefusal(t, "b does not answer")
	b = start(1)
	a.awaitRefusal(t, "node "+b.Node().Name) // only an answer of b has its full name
	start(2)
	if successor := awaitVoters(a); successor == founder || !a.Cluster().IsRemoved(founder) {
		t.Errorf("node %s has not been replaced: the member is %s", founder, successor)
	}
	if _, got := a.State().Hub(); got != epoch {
		t.Errorf("the epoch changed from %s to %s", epoch, got)
	}
}
