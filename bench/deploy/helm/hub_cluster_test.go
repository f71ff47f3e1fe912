//go:build deploy && linux

package helm

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

var memberLine = regexp.MustCompile(`(?m)^((hub-\d)-\w+) +(\w+) `)

// awaitVoters waits until the running pods are ready, and are the hub's only members and all vote.
// It returns the members' names by pod.
func (h *localHub) awaitVoters() map[string]string {
	h.t.Helper()
	var via string
	for name, p := range h.pods {
		h.await(name, p.spec.Containers[0].Readiness)
		h.await(name, p.spec.Containers[0].Liveness)
		via = name
	}
	members := map[string]string{}
	rig.Eventually(h.t, "all pods to vote", func() error {
		out := h.exec(via, "hub", "members")
		lines := memberLine.FindAllStringSubmatch(out, -1)
		clear(members)
		for _, line := range lines {
			if line[3] != "learner" && h.pods[line[2]] != nil {
				members[line[2]] = line[1]
			}
		}
		if len(lines) != len(h.pods) || len(members) != len(h.pods) || !strings.Contains(out, fmt.Sprint("failure tolerance ", (len(h.pods)-1)/2)) {
			return fmt.Errorf("the members are:\n%s", out)
		}
		return nil
	})
	return members
}

// startAgents pairs two agents. Acme's is outside the cluster and knows only the load balancer.
// Globex's is inside, and uses the DNS names of the first three pods.
func (h *localHub) startAgents() *rig.Pair {
	p := rig.NewPair(h.t, h.binary, func(site string) string {
		return strings.TrimSpace(h.exec("hub-0", "hub", "token", "create", "--site", site))
	})
	inside := p.Globex.Agent
	inside.Command = []string{"unshare", "--mount", "sh", "-ec", `mount --bind $0 /etc/hosts; exec "$@"`, filepath.Join(h.dir, "hosts"), h.binary}
	var addresses []string
	for i := range 3 {
		addresses = append(addresses, fmt.Sprintf("hub-%d.hub-nodes.entente.svc.cluster.local:7443", i))
	}
	inside.Command = slices.Concat([]string{"env", "ENTENTE_HUB_ADDRESSES=" + strings.Join(addresses, ",")}, inside.Command)
	p.Start()
	return p
}

// underLoad calls change while both agents sync edits, and fails if one is lost or duplicated.
func underLoad(t *testing.T, p *rig.Pair, what string, change func(*rig.Load)) {
	t.Helper()
	load, began := rig.StartLoad(t, p.Acme.System, p.Globex.System, 200*time.Millisecond), time.Now()
	load.AwaitProgress(10)
	change(load)
	load.AwaitProgress(10)
	t.Logf("%s, in %s:", what, time.Since(began).Round(time.Second))
	load.Verify()
}

// TestHubChartAsProcesses runs what the chart renders as local processes. No pod runs. It begins with the earlier
// release, and upgrades that.
func TestHubChartAsProcesses(t *testing.T) {
	earlier, current := buildOf(t, deploytest.EarlierRelease(t)), buildOf(t, deploytest.CurrentRelease(t))
	t.Parallel() // after the builds, which would starve the other tests
	if !inPrivateNetwork(t) {
		return
	}
	h := newLocalHub(t, earlier, "--set=service.type=LoadBalancer,service.port=443,publicAddresses={"+balancerHost+":443}")
	h.start("hub-1", "hub-0", "hub-2") // the first two start while the others' names do not resolve
	founders := h.awaitVoters()
	if out := h.runToEnd(nil, h.objects.Find(t, "Pod", "hub-test"), "spec"); strings.Count(out, "accepts connections") != 3 {
		t.Errorf("helm test has not checked three nodes:\n%s", out)
	}
	agents := h.startAgents()

	underLoad(t, agents, "upgrade of the nodes, with one rollback, and then of the agents", func(load *rig.Load) {
		h.upgradeAll(load, agents, current)
	})
	agents.Acme.Agent.CheckInSync()
	agents.Globex.Agent.CheckInSync()

	underLoad(t, agents, "loss of the first pod's volume", func(*rig.Load) {
		h.destroy("hub-0")
		h.start("hub-0")
		if h.awaitVoters()["hub-0"] == founders["hub-0"] {
			t.Error("the node has kept its name")
		}
	})

	underLoad(t, agents, "scaling from 3 to 5 and back", func(*rig.Load) {
		h.upgrade("--set=replicas=5")
		h.start("hub-3", "hub-4") // the others still have the old config
		members := h.awaitVoters()
		h.exec("hub-0", "hub", "transfer", members["hub-0"])
		for _, name := range []string{"hub-4", "hub-3"} {
			h.exec("hub-0", "hub", "remove", members[name], "--yes")
			h.destroy(name)
		}
		h.awaitVoters()
	})
}

// TestHubChartMaintenanceAsProcesses follows the procedures for growing a single node, renewing the
// CA, recovering and restoring. No pod runs.
func TestHubChartMaintenanceAsProcesses(t *testing.T) {
	t.Parallel()
	if !inPrivateNetwork(t) {
		return
	}
	// Acme's agent uses the Service behind the Ingress, without the Ingress's TLS.
	h := newLocalHub(t, build{binary: rig.Binary(t), chart: hubChart},
		"--set=ingress.enabled=true,ingress.webSocketHost="+balancerHost+",publicAddresses={ws://"+balancerHost+":7480/entente}",
		"--set=backup.enabled=true,backup.plain=true,backup.every=1m,backup.existingClaim=backups")
	h.upgrade("--set=replicas=1")
	h.start("hub-0")
	h.awaitVoters()
	agents := h.startAgents()
	maintain := func(stdin []byte, values ...string) string {
		h.upgrade(values...)
		defer h.upgrade()
		return h.runToEnd(bytes.NewReader(stdin), h.objects.Find(t, "Job", ""), "spec", "template", "spec")
	}

	underLoad(t, agents, "scaling from 1 to 3", func(*rig.Load) {
		h.upgrade()
		h.start("hub-1", "hub-2")
		h.awaitVoters()
	})
	underLoad(t, agents, "rollback to one replica, and its remedy", func(*rig.Load) {
		h.stop("hub-2")
		h.stop("hub-1")
		h.stop("hub-0")
		h.upgrade("--set=replicas=1")
		h.start("hub-0")
		h.upgrade()
		h.start("hub-1", "hub-2")
		h.awaitVoters()
	})
	var backup []byte
	rig.Eventually(t, "a scheduled backup", func() (err error) {
		files, _ := filepath.Glob(filepath.Join(h.dir, "claims", "backups", "*.backup")) // the pattern is valid
		if len(files) == 0 {
			return os.ErrNotExist
		}
		backup, err = os.ReadFile(files[0])
		return err
	})

	expiries := func() []string {
		metrics, err := rig.Get("http://" + h.pods["hub-1"].address("metrics") + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(?m)^entente_hub_certificate_expiry_timestamp_seconds\{certificate="issuer".*$`).FindAllString(metrics, -1)
	}
	before := expiries()
	rig.Run(t, h.dir, h.binary, "hub", "cert", "renew", "--dir", "secrets/hub-ca", "--root-key-file", "root.key")
	h.volume(h.pods["hub-1"], "ca") // sets the new file's mode
	if after := expiries(); len(after) == 0 || slices.Equal(before, after) {
		t.Errorf("the renewed intermediate is not in use: %q, then %q", before, after)
	}

	underLoad(t, agents, "recovery on the last pod", func(*rig.Load) {
		h.destroy("hub-0", "hub-1")
		h.stop("hub-2")
		id, err := os.ReadFile(filepath.Join(h.dir, "secrets", "hub-ca", "hub.id"))
		if err != nil {
			t.Fatal(err)
		}
		maintain(nil, "--set=maintenance.node=2", "--set-string=maintenance.args={hub,recover,--reason=lost,--lose-others="+strings.TrimSpace(string(id))+"}")
		h.start("hub-0", "hub-1", "hub-2")
		h.awaitVoters()
	})

	underLoad(t, agents, "restore of an older backup", func(*rig.Load) {
		h.destroy("hub-0", "hub-1", "hub-2")
		h.start("hub-0", "hub-1", "hub-2")
		rig.Eventually(t, "the refusal to found the hub again", func() error {
			log, err := os.ReadFile(filepath.Join(h.dir, "hub-0.log"))
			if err == nil && !bytes.Contains(log, []byte("backup.hub_existed")) {
				return fmt.Errorf("the log is:\n%s", log)
			}
			return err
		})
		h.destroy("hub-0", "hub-1", "hub-2")
		maintain(backup, "--set=maintenance.args={hub,backup,restore,-},maintenance.createVolume=true,maintenance.stdin=true")
		h.start("hub-2", "hub-1", "hub-0")
		h.awaitVoters()
	})
}
