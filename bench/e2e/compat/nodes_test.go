//go:build servers && long

package compat_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// The nodes of 0.3 are upgraded one at a time, and one goes back in between. Those of 0.2 cannot talk to later ones, so that hub
// pauses until a majority is upgraded. The agents of 0.3 stay behind until the end.
func TestThreeNodesUpgradeUnderLoad(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		nodes := startNodes(t, old.binary)
		p := rig.NewPair(t, old.binary, nodes[0].Token)
		p.Start()
		load := rig.StartBoundedLoad(t, p.Acme.System, p.Globex.System, 200*time.Millisecond, 20, rig.Timeout)
		load.AwaitProgress(4)
		restart := func(s *rig.Server, program string) {
			must(t, s.Stop(rig.Timeout))
			install(program, s)
			s.Start()
		}
		for i, node := range nodes {
			restart(node, present)
			if old.isV02() {
				continue
			}
			awaitTolerance(t, node)
			load.AwaitProgress(4)
			if i == 1 {
				for _, program := range []string{old.binary, present} {
					restart(node, program)
					awaitTolerance(t, node)
					load.AwaitProgress(4)
				}
			}
		}
		awaitTolerance(t, nodes[0])
		restart(p.Acme.Agent, present)
		if !old.isV02() {
			load.AwaitProgress(4)
		}
		restart(p.Globex.Agent, present)
		load.AwaitProgress(4)
		t.Log(load.Verify())
		for _, node := range nodes {
			node.Await("/readyz") // a node whose digest differs from the others' has stopped
		}
	}, "0.2.0", "0.3.0")
}

// startNodes starts a hub of three nodes that compare their digests every second.
func startNodes(t *testing.T, binary string) (nodes []*rig.Server) {
	var list string
	listen := map[int]string{}
	for i := range 3 {
		listen[i] = fmt.Sprintf(`{agents: %q, nodes: %q}`, rig.FreeAddress(t), rig.FreeAddress(t))
		list += fmt.Sprintf("    n%d: %s\n", i+1, listen[i])
		nodes = append(nodes, rig.NewServer(t, binary, "hub"))
	}
	nodes[0].Entente("hub", "init", "n1", "--agents", rig.FreeAddress(t), "--nodes", rig.FreeAddress(t)) // for its CA
	for i, node := range nodes {
		if i > 0 {
			must(t, os.CopyFS(filepath.Join(node.Dir, "ca"), os.DirFS(filepath.Join(nodes[0].Dir, "ca"))))
		}
		node.Write("hub.yaml", fmt.Sprintf("apiVersion: entente/v1\nkind: Hub\ndir: data\nmetrics: %s\nlisten: %s\n"+
			"storage: {ballast_bytes: 0, segment_bytes: 1048576}\ntiming: {audit_interval: 1s}\ncluster:\n  ca: ca\n  name: n%d\n  nodes:\n%s",
			node.Metrics, listen[i], i+1, list))
		node.Start()
	}
	awaitTolerance(t, nodes[0])
	return nodes
}

// awaitTolerance waits until the hub can lose a node.
func awaitTolerance(t *testing.T, node *rig.Server) {
	t.Helper()
	rig.Eventually(t, "three healthy nodes", func() error {
		out, err := node.Try("hub", "members", "--json")
		var members struct {
			FailureTolerance int `json:"failure_tolerance"`
		}
		if err != nil || json.Unmarshal([]byte(out), &members) != nil || members.FailureTolerance != 1 {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
}
