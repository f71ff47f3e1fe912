//go:build deploy

package monitoring

import (
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// hubValues takes the public address and the recipient of backups. All pods must fit on one small node, which
// under emulation stalls for longer than the default timeouts.
const hubValues = `
ca: {existingSecret: hub-ca}
publicAddresses: [%q]
backup: {enabled: true, every: 5m, existingClaim: backups, recipients: [%s]}
config: {timing: {heartbeat_timeout: 30s, rpc_timeout: 1m}}
antiAffinity: preferred
resources: {requests: {cpu: 200m, memory: 256Mi}}
`

// agentValues takes the URLs of two Jiras, and the account of the second, which reports a quota; see addJira.
const agentValues = `
site: acme
credentials: {existingSecret: acme-credentials}
config:
  hub: {addresses: ["hub.entente.svc.cluster.local:7443"]}
  connections:
    tracker:
      connector: jira
      url: %s
      ca: {configMapName: jira, key: ca.pem}
      allow_private: true
      auth: {method: token, secret_file: {secretName: jira, key: token}}
      options: {deployment: datacenter}
    jira:
      connector: jira
      url: %s
      ca: {configMapName: jira, key: ca.pem}
      allow_private: true
      rate: 2
      auth: {method: basic, username: %s, secret_file: {secretName: jira, key: cloud}}
      options: {deployment: cloud}
`

// scrapeConfig takes a file of targets, and a proxy that reaches the pods. Debian's Prometheus cannot discover pods by itself.
const scrapeConfig = `
scrape_configs:
  - job_name: pods
    scrape_interval: 15s
    scrape_timeout: 15s
    file_sd_configs: [{files: [%s], refresh_interval: 5s}]
    proxy_url: %s
`

// targetsTemplate lists the pods for Prometheus. The labels are those of the charts' ServiceMonitors.
const targetsTemplate = `go-template={{range $pod := .items}}{{range (index .spec.containers 0).ports}}{{if eq .name "metrics"}}
- targets: ["{{$pod.status.podIP}}:{{.containerPort}}"]
  labels:
    job: {{index $pod.metadata.labels "app.kubernetes.io/name"}}
    instance: {{$pod.metadata.name}}
    namespace: {{$pod.metadata.namespace}}
{{end}}{{end}}{{end}}`

const targetsFile = "targets.yaml"

// TestChartsRunInPods syncs two simulated Jiras through a hub of three pods. Acme's agent is a pod too, and its partner is a process
// outside the cluster. Pods are deleted and both releases are upgraded while users edit.
func TestChartsRunInPods(t *testing.T) {
	earlier, current := deploytest.EarlierRelease(t), deploytest.CurrentRelease(t)
	c, binary := startCluster(t, 5, earlier, current), earlier.Binary(t)
	c.Kubectl("config", "set-context", "--current", "--namespace", c.Namespace("entente"))
	c.installHub(binary, earlier)
	pair := rig.NewPair(t, binary, func(site string) string { return c.entente("hub-0", "hub", "token", "create", "--site", site) })
	c.installAgent(pair.Acme, earlier)
	pair.Globex.Agent.Start()
	invitation := c.entente("agent-0", "sync", "invite", "globex", "--pact", "/etc/entente/bindings/pact.yaml")
	pair.Globex.Agent.Entente("sync", "accept", rig.InvitationCode(invitation), "--yes")
	c.awaitPods("agent")

	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: c.node.Client().Transport})
	t.Cleanup(proxy.Close)
	p := runPrometheus(t, fmt.Sprintf(scrapeConfig, filepath.Join(c.Dir, targetsFile), proxy.URL), 4)

	load := rig.StartBoundedLoad(t, pair.Acme.System, pair.Globex.System, time.Minute, 8, 20*time.Minute) // an emulated node syncs 3 tickets a minute
	load.AwaitProgress(2)
	for _, pod := range []string{leaderPod(p), "agent-0"} {
		t.Log(c.Kubectl("delete", "pod", pod))
		c.awaitPods(strings.Split(pod, "-")[0])
		load.AwaitProgress(2)
	}
	for _, role := range roles {
		c.release(role, current)
		c.awaitPods(role)
		load.AwaitProgress(2)
	}
	load.Verify()
	want := strings.Repeat("entente:"+current.Version+" 0\n", 4)
	const template = `jsonpath={range .items[*]}{.spec.containers[0].image} {.status.containerStatuses[0].restartCount}{"\n"}{end}`
	if got := c.Kubectl("get", "pods", "-o", template); got != want {
		t.Errorf("the pods' images and restarts are\n%swant\n%s", got, want)
	}
	c.Helm("test", "hub")

	// The agent loads a new binding without a restart.
	c.write("jira.yaml", cloudBinding)
	c.release("agent", current, "--set-file", "bindings.jira=jira.yaml")
	pair.Acme.System.Edit("OPS-1", "priority", "Highest") // not mapped
	c.entente("agent-0", "sync", "load", "tracker", "--wait")
	for _, role := range roles {
		c.node.Eventually("data on the "+role+"'s dashboard", func() error { return p.show(readDashboard(t, role), "") })
	}
}

func (c *cluster) installHub(binary string, release deploytest.Release) {
	type object = deploytest.Object
	address := rig.FreeAddress(c.t)
	rig.Run(c.t, c.Dir, binary, "hub", "cert", "init", "--dir", "ca", "--root-key-file", "root.key")
	c.Kubectl("create", "secret", "generic", "hub-ca", "--from-file=ca")
	c.Apply("entente", object{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": object{"name": "backups"}, "spec": object{
		"accessModes": []string{"ReadWriteOnce"}, "resources": object{"requests": object{"storage": "1Gi"}},
	}})
	c.write("hub-values.yaml", fmt.Sprintf(hubValues, address, backupRecipient(c.t)))
	c.release("hub", release)
	c.awaitPods("hub")
	c.forward(address, c.Kubectl("get", "service", "hub", "-o", "jsonpath={.spec.clusterIP}")+":7443")
}

// installAgent runs the agent of a site that has joined the hub. It reaches its Jira by HTTPS, with a private CA.
func (c *cluster) installAgent(site rig.Site, release deploytest.Release) {
	jira := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: site.System.Address}))
	c.t.Cleanup(jira.Close)
	definition := jirasim.Cloud()
	simulator := simkit.New(definition, simkit.Config{Quota: 1_000_000})
	c.t.Cleanup(simulator.Close)
	cloud := httptest.NewTLSServer(simulator)
	c.t.Cleanup(cloud.Close)
	address := func(s *httptest.Server) string {
		return "https://" + hostName + ":" + c.expose(s.Listener.Addr().String())
	}
	c.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: jira.Certificate().Raw})))
	c.Kubectl("create", "configmap", "jira", "--from-file=ca.pem")
	c.Kubectl("create", "secret", "generic", "jira", "--from-literal=token="+rig.TrackerToken, "--from-literal=cloud="+definition.SyncAuth.Secret.Reveal())
	c.Kubectl("create", "secret", "generic", "acme-credentials", "--from-file="+filepath.Join(site.Agent.Dir, "data", "credentials"))
	c.write("agent-values.yaml", fmt.Sprintf(agentValues, address(jira), address(cloud), definition.SyncAuth.Username)+
		fmt.Sprintf("bindings: {pact: %q, tracker: %q}\n", rig.PairPact, rig.PairBinding))
	c.release("agent", release)
	c.Kubectl("wait", "--for=create", "pod/agent-0")
	c.Kubectl("wait", "--for=jsonpath={.status.containerStatuses[0].started}=true", "--timeout=15m", "pod/agent-0")
}

func (c *cluster) write(name, text string) { rig.WriteFile(c.t, filepath.Join(c.Dir, name), text) }

// release installs or upgrades the chart of a role.
func (c *cluster) release(role string, r deploytest.Release, flags ...string) {
	c.Helm(append([]string{
		"upgrade", "--install", role, filepath.Join(r.Source, "deploy", "helm", "entente-"+role), "-f", role + "-values.yaml",
		"--set", "image.tag=" + r.Version,
	}, flags...)...)
}

// awaitPods waits until the pods of a role are ready, and gives Prometheus their addresses.
func (c *cluster) awaitPods(role string) {
	c.t.Helper()
	began := time.Now()
	c.Kubectl("rollout", "status", "--timeout=15m", "statefulset/"+role)
	c.t.Logf("the %s was ready after %s", role, time.Since(began).Round(time.Second))
	c.write(targetsFile, c.Kubectl("get", "pods", "-o", targetsTemplate))
}

// entente runs a command in a pod.
func (c *cluster) entente(pod string, args ...string) string {
	c.t.Helper()
	return strings.TrimSpace(c.Kubectl(slices.Concat([]string{"exec", pod, "--", "entente"}, args)...))
}

func leaderPod(p *prometheus) string {
	var data struct {
		Result []struct{ Metric map[string]string }
	}
	rig.Until(p.t, "one leader", func() bool {
		return p.get("query", url.Values{"query": {"entente_hub_raft_is_leader == 1"}}, &data) == nil && len(data.Result) == 1
	})
	return data.Result[0].Metric["instance"]
}
