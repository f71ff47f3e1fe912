//go:build servers

package up_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

func scrape(t *testing.T, address string) string {
	t.Helper()
	text, err := rig.Get("http://" + address + "/metrics")
	must(t, err) // the handler fails if two series are equal
	return text
}

func addMetricsPort(t *testing.T, file string) (address string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	address = rig.FreeAddress(t)
	rig.WriteFile(t, file, string(text)+"metrics: "+address+"\n")
	return address
}

func TestMetricsPorts(t *testing.T) {
	t.Parallel()
	const ofAgent, ofHub, ofProcess = "\nentente_agent_info{", "\nentente_hub_ready ", "\nprocess_start_time_seconds "
	binary, dir := rig.Binary(t), rig.Dir(t)
	must(t, start(t, binary, dir).Stop(time.Minute))

	first := addMetricsPort(t, filepath.Join(dir, "agent.yaml"))
	in := start(t, binary, dir)
	text := scrape(t, first)
	wantText(t, text, ofAgent, ofHub, ofProcess)
	if n := strings.Count(text, "\nentente_build_info{"); n != 2 {
		t.Errorf("%d series of entente_build_info, want one for each role", n)
	}
	must(t, in.Stop(time.Minute))

	// Whoever scrapes a second port must not get the hub's series twice.
	second := addMetricsPort(t, filepath.Join(dir, "hub", "hub.yaml"))
	start(t, binary, dir)
	agent, hub := scrape(t, first), scrape(t, second)
	wantText(t, agent, ofAgent, ofProcess)
	wantText(t, hub, ofHub, ofProcess)
	if strings.Contains(agent, ofHub) || strings.Contains(hub, ofAgent) {
		t.Errorf("a port has the metrics of both roles:\n%s\n%s", agent, hub)
	}
}

func TestHubCommandsFindTheHub(t *testing.T) {
	t.Parallel()
	binary, dir, elsewhere := rig.Binary(t), rig.Dir(t), t.TempDir()
	start(t, binary, dir)
	for _, command := range []string{"status", "members", "pacts", "agents"} {
		rig.Run(t, dir, binary, "hub", command)
	}
	rig.Run(t, dir, binary, "hub", "backup", "save", filepath.Join(elsewhere, "hub.backup")) // it reads the recipients from the hub's file
	for _, path := range []string{dir, filepath.Join(dir, "hub"), filepath.Join(dir, "hub", "hub.yaml"), filepath.Join(dir, "agent.yaml")} {
		rig.Run(t, elsewhere, binary, "hub", "members", "-f", path)
		rig.Run(t, elsewhere, "env", "ENTENTE_CONFIG="+path, binary, "hub", "members")
	}

	config := t.TempDir()
	unit := fmt.Sprintf("[Service]\nExecStart=%q \"up\" \"--dir\" %q \"--service\" \"entente\"\n", binary, dir)
	rig.WriteFile(t, filepath.Join(config, "systemd", "user", "entente.service"), unit)
	rig.Run(t, elsewhere, "env", "XDG_CONFIG_HOME="+config, binary, "hub", "members")
}
