//go:build deploy && linux

package helm

import (
	"fmt"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

func TestMain(m *testing.M) { deploytest.RunWithReleases(m) }

func buildOf(t *testing.T, r deploytest.Release) build {
	return build{binary: r.Binary(t), chart: filepath.Join(r.Source, "deploy", "helm", hubChart), version: r.Version}
}

// upgradeAll follows docs/operate/upgrade.md. Tickets must sync with each mix of versions on the way.
func (h *localHub) upgradeAll(load *rig.Load, agents *rig.Pair, next build) {
	previous := h.build
	h.exec("hub-0", "hub", "backup", "save", "/var/lib/entente/before-upgrade.backup", "--plain")
	backup := filepath.Join(h.volume(h.pods["hub-0"], "data"), "before-upgrade.backup")
	rig.Run(h.t, h.dir, next.binary, "hub", "backup", "verify", backup)

	for _, step := range []struct {
		pod string
		to  build
	}{{"hub-2", next}, {"hub-2", previous}, {"hub-2", next}, {"hub-1", next}, {"hub-0", next}} {
		h.replace(step.pod, step.to)
		load.AwaitProgress(10)
	}
	for _, agent := range []*rig.Server{agents.Acme.Agent, agents.Globex.Agent} {
		upgradeAgent(h.t, agent, next)
		load.AwaitProgress(10)
	}
}

// replace replaces a pod, which gets a new IP address. It is the leader when it stops, which is the worst case.
func (h *localHub) replace(pod string, b build) {
	h.t.Helper()
	member := h.awaitVoters()[pod]
	h.exec(pod, "hub", "transfer", member)
	h.build = b
	h.upgrade("--set=config.limits.pact_ops_per_second=500000")
	h.stop(pod)
	h.start(pod)
	if got := h.awaitVoters()[pod]; got != member {
		h.t.Fatalf("%s came back as %s", member, got)
	}
	caughtUp := regexp.MustCompile(`(?m)^` + member + ` +\w+ +yes +0 +entente/v?` + regexp.QuoteMeta(b.version) + ` `)
	rig.Eventually(h.t, pod+" to report "+b.version, func() error {
		if out := h.exec(pod, "hub", "members"); !caughtUp.MatchString(out) {
			return fmt.Errorf("the members are:\n%s", out)
		}
		return nil
	})
}

func upgradeAgent(t *testing.T, agent *rig.Server, b build) {
	t.Helper()
	if err := agent.Stop(time.Minute); err != nil {
		t.Fatalf("stopping the agent: %v", err)
	}
	agent.Command[len(agent.Command)-1] = b.binary
	agent.Start()
	agent.Await("/readyz")
	metrics, err := rig.Get("http://" + agent.Metrics + "/metrics")
	if err != nil || !regexp.MustCompile(`(?m)^entente_build_info\{.*role="agent".*`+regexp.QuoteMeta(b.version)+`"`).MatchString(metrics) {
		t.Fatalf("the agent does not report %s: %v\n%s", b.version, err, metrics)
	}
}
