package soak

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/bench/rig/tcpproxy"
)

const agentCertificateLifetime = 30 * time.Second

// hubConfig takes the node's addresses for agents, nodes and metrics, the shared directory, its name, the list of
// nodes, and agentCertificateLifetime.
const hubConfig = `apiVersion: entente/v1
kind: Hub
dir: data
listen: {agents: %q, nodes: %q}
metrics: %s
backup: {every: 1m, to: %[4]s/backups, plain: true, keep: {count: 2}}
cluster:
  ca: %[4]s/ca
  name: %s
  nodes:
%s
timing: {agent_certificate_lifetime: %s, scrub_interval: 1m, audit_interval: 10s, checkpoint_interval: 10s}
storage: {segment_bytes: 65536, trailing_log_bytes: 65536, ballast_bytes: 0}
`

// node is a hub node, which agents reach through a proxy.
type node struct {
	*member
	proxy *tcpproxy.Proxy
}

// hub is a hub of three nodes. The last node is the one that gets killed.
type hub struct {
	nodes []*node
	dir   string // has the CA, the root key and the backups
}

func startHub(t *testing.T, binary string) *hub {
	h := &hub{dir: rig.Dir(t)}
	must(t, os.Mkdir(filepath.Join(h.dir, "backups"), 0o700))
	rig.Run(t, h.dir, binary, "hub", "cert", "init", "--root-key-file", "root.key")
	var peers []string
	var addresses [3]struct{ agents, nodes string }
	for i := range addresses {
		at := &addresses[i]
		at.agents, at.nodes = rig.FreeAddress(t), rig.FreeAddress(t)
		proxy := rig.StartProxy(t, at.agents)
		n := &node{newMember(fmt.Sprint("n", i+1), rig.NewServer(t, binary, "hub")), proxy}
		peers = append(peers, fmt.Sprintf("    %s: {agents: %q, nodes: %q}", n.name, proxy.Address(), at.nodes))
		h.nodes = append(h.nodes, n)
	}
	h.victim().killed = true
	for i, n := range h.nodes {
		n.Write("hub.yaml",
			fmt.Sprintf(hubConfig, addresses[i].agents, addresses[i].nodes, n.Metrics, h.dir, n.name, strings.Join(peers, "\n"), agentCertificateLifetime))
		n.Start()
	}
	for _, n := range h.nodes {
		n.Await("/readyz")
	}
	return h
}

func (h *hub) victim() *node { return h.nodes[len(h.nodes)-1] }

// leaderOf returns the node that leads during a fault, by the fault's index. The victim leads most often, so that
// the levels of the other nodes are those of a follower.
func (h *hub) leaderOf(fault int) *node { return h.nodes[(fault+len(h.nodes)-1)%len(h.nodes)] }

// renewIssuer does what an operator must do before the intermediate CA expires.
func (h *hub) renewIssuer(t *testing.T) {
	if out, err := rig.Try(t, h.dir, h.nodes[0].Command[0], "hub", "cert", "renew", "--root-key-file", "root.key"); err != nil {
		t.Errorf("entente hub cert renew: %v: %s", err, out)
	}
}

// lead makes a node the leader.
func (h *hub) lead(t *testing.T, n *node) {
	rig.Eventually(t, n.name+" to lead", func() error {
		if values, err := n.metrics(t.Context()); err != nil || values["entente_hub_raft_is_leader"] == 1 {
			return err
		}
		out, _ := n.Try("hub", "transfer", n.name) // the metric shows the result
		return fmt.Errorf("entente hub transfer: %s", out)
	})
}
