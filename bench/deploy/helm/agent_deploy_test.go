//go:build deploy

package helm

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

func TestAgentChartInstalls(t *testing.T) {
	k := deploytest.StartKubernetes(t)
	k.InstallMonitoringCRDs()
	ns := k.Namespace("acme")
	release := []string{"agent", deploytest.Chart(t, agentChart), "--namespace", ns}
	if notes := k.Helm(slices.Concat([]string{"install"}, release, agentValues(t))...); !strings.Contains(notes, "kubectl -n acme exec agent-0 -- entente sync invite") {
		t.Errorf("the notes do not explain pairing:\n%s", notes)
	}
	k.CheckPods(ns, deploytest.RenderChart(t, agentChart, "agent", agentValues(t, "--namespace", ns)...))

	generation := func() string {
		return k.Kubectl("get", "statefulset", "agent", "-n", ns, "-o", "jsonpath={.metadata.generation}")
	}
	before := generation()
	rig.WriteFile(t, filepath.Join(k.Dir, "binding.yaml"), rig.PairBinding)
	k.Helm(slices.Concat([]string{"upgrade"}, release, []string{"--reuse-values", "--set-file", "bindings.main=binding.yaml"})...)
	if got := k.Kubectl("get", "configmap", "agent-bindings", "-n", ns, "-o", `jsonpath={.data.main\.yaml}`); got != rig.PairBinding {
		t.Errorf("the binding is %q", got)
	}
	if generation() != before {
		t.Error("a new binding changed the StatefulSet")
	}

	// The class of existing volumes cannot change.
	k.Helm(slices.Concat([]string{"upgrade"}, release, allAgentValues(t, "--set", "persistence.storageClass="))...)
	k.Kubectl("get", "-n", ns, "ingress/agent-webhooks", "servicemonitor/agent", "prometheusrule/agent", "configmap/agent-dashboard")
	k.CheckPods(ns, renderWholeAgent(t, "--namespace", ns))
	k.Helm("rollback", "agent", "1", "--namespace", ns)

	// An upgrade cannot exchange the files of the values for those of the console, or the reverse.
	refuse := func(flags ...string) {
		out, _ := k.TryHelm(slices.Concat([]string{"upgrade"}, release, flags)...)
		wantText(t, out, "would start another agent without your syncs")
	}
	refuse("--set", "site=acme")
	k.Helm("uninstall", "agent", "--namespace", ns)
	wantText(t, k.Helm(slices.Concat([]string{"install"}, release, []string{"--set", "site=acme"})...),
		"kubectl -n acme exec agent-0 -- entente console", "kubectl -n acme port-forward agent-0 7490")
	refuse(agentValues(t)...)
	for _, values := range []string{
		"site=acme",
		"site=acme,hubToken.existingSecret=token",
		"site=acme,partners.service.enabled=true,backups.existingClaim=backups,backups.restoreWithSecret=recovery,trustedCAs.existingConfigMap=ca," +
			"webhooks.enabled=true,webhooks.publicURL=https://hooks.example,console.ingress.enabled=true," + consoleValues,
	} {
		k.Helm(slices.Concat([]string{"upgrade"}, release, []string{"--set", values})...)
		k.CheckPods(ns, deploytest.RenderChart(t, agentChart, "agent", "--namespace", ns, "--set", values))
	}
	k.Kubectl("get", "-n", ns, "service/agent-partners", "ingress/agent-console")
}

// prepareAgentSection provides what the agent's section of the page gets from a hub, Jira and a pod.
func prepareAgentSection(t *testing.T, p *page.Page) {
	p.Set("TOKEN", rig.StartHub(t, rig.Binary(t)).Token("acme"))
	acme := p.Terminal("acme")
	acme.Write("jira-token", "secret")
	acme.Write("entente-recovery.txt", "keys")
	acme.Write("jira.yaml", rig.PairBinding)
	agentMust(t, os.Symlink(rig.Root(t, "deploy"), filepath.Join(acme.Dir, "deploy")))
}

// TestAgentChartSyncs provides the agent's files as values, as in docs/operate/kubernetes.md, and then replaces
// the pod. The pod is a local process with the rendered command, environment, user and volumes.
func TestAgentChartSyncs(t *testing.T) {
	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary)
	pair := rig.NewPair(t, binary, hub.Token)
	acme, globex := pair.Acme, pair.Globex
	globex.Agent.Start()

	secrets := map[string]map[string]string{"tracker": {"token": rig.TrackerToken}, "acme-credentials": {}}
	files, err := filepath.Glob(filepath.Join(acme.Agent.Dir, "data", "credentials", "*"))
	agentMust(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		agentMust(t, err)
		secrets["acme-credentials"][filepath.Base(file)] = string(text)
	}
	address := regexp.MustCompile(`hub.addresses +(\S+)`).FindStringSubmatch(acme.Agent.Entente("config", "show"))[1]
	values := agentValues(t, "--set", "config.hub.addresses={"+address+"}",
		"--set", "config.connections.tracker.url=http://"+acme.System.Address+",config.connections.tracker.idle_poll=1s,config.connections.tracker.poll=1s",
		"--set", "config.connections.tracker.options.deployment=datacenter")
	objects := deploytest.RenderChart(t, agentChart, "agent", values...)
	pod := startAgentPod(t, binary, objects, secrets)
	if page := pod.signIn().get("/setup"); !strings.Contains(page, "configuration") || strings.Contains(page, "/setup/connect") {
		t.Errorf("the setup is not refused for its read-only configuration:\n%s", page)
	}
	pod.await(pod.container.ReadinessProbe.HTTPGet.Path) // so that helm install --wait works before pairing

	if out, err := pod.try("sync", "invite", "globex", "--from", "tracker:OPS"); err == nil || !strings.Contains(out, "--pact ticket --save -") {
		t.Fatalf("--from with read-only bindings: %v: %s", err, out)
	}
	code := rig.InvitationCode(pod.exec("sync", "invite", "globex"))
	agentMust(t, os.Remove(filepath.Join(globex.Agent.Dir, "bindings", "tracker.yaml")))
	globex.Agent.Entente("sync", "accept", code, "--from", "tracker:OPS", "--yes")
	var binding string
	rig.Eventually(t, "an active pact", func() (err error) {
		binding, err = pod.try("config", "init", "--from", "tracker:OPS", "--pact", "ticket", "--save", "-")
		return err
	})
	file := filepath.Join(t.TempDir(), "binding.yaml")
	rig.WriteFile(t, file, binding)
	values = append(values, "--set-file", "bindings.main="+file)
	objects = deploytest.RenderChart(t, agentChart, "agent", values...)
	pod.updateVolumes(objects, secrets)

	syncs := func(title string) {
		acme.System.Create(title)
		rig.Eventually(t, title, func() error {
			if n := len(globex.System.Tickets()[title]); n != 1 {
				return fmt.Errorf("the partner has %d copies", n)
			}
			return nil
		})
	}
	syncs("after the upgrade")
	pod.await(pod.container.ReadinessProbe.HTTPGet.Path)

	// A rolling update stops the pod before it starts the next one on the same volume.
	pod.exec("sync", "pause", "tracker", "--reason", "month end")
	agentMust(t, pod.process.Stop(rig.Timeout))
	pod.start()
	pod.awaitStatus("month end")
	pod.exec("sync", "resume", "tracker")
	syncs("after the rolling update")

	// The node fails, and the pod is rescheduled with its volume.
	agentMust(t, pod.process.Kill())
	pod.start()
	syncs("after the crash")

	// The volume is lost too.
	agentMust(t, pod.process.Kill())
	pod = startAgentPod(t, binary, objects, secrets)
	syncs("on a new volume")
	pod.await(pod.container.ReadinessProbe.HTTPGet.Path)
	if n := len(globex.System.Tickets()["after the upgrade"]); n != 1 {
		t.Errorf("the partner has %d copies of the first ticket", n)
	}
}

// agentPod does for the chart's pod what a kubelet would, on this machine's network.
type agentPod struct {
	t           *testing.T
	dir, binary string
	// These replace the chart's ports, because the pods share a network.
	metrics, console, hubPort string
	jail                      deploytest.Jail
	process                   *rig.Process
	container                 agentContainer
}

type agentContainer struct {
	Args         []string
	Env          []struct{ Name, Value string }
	VolumeMounts []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
		ReadOnly  bool   `yaml:"readOnly"`
	} `yaml:"volumeMounts"`
	StartupProbe   agentProbe `yaml:"startupProbe"`
	ReadinessProbe agentProbe `yaml:"readinessProbe"`
}

type agentProbe struct {
	HTTPGet struct{ Path string } `yaml:"httpGet"`
}

const imageEntrypoint = "/usr/bin/entente"

func startAgentPod(t *testing.T, binary string, objects deploytest.Objects, secrets map[string]map[string]string) *agentPod {
	p := &agentPod{t: t, dir: rig.Dir(t), binary: binary, metrics: rig.FreeAddress(t), console: rig.FreeAddress(t), hubPort: rig.FreePort(t)}
	p.configure(objects, secrets)
	p.start()
	return p
}

// configure prepares the next start. Volumes that exist keep their data.
func (p *agentPod) configure(objects deploytest.Objects, secrets map[string]map[string]string) {
	t, set := p.t, objects.Find(p.t, "StatefulSet", "")
	p.container = agentContainer{}
	set.Decode(t, &p.container, "spec", "template", "spec", "containers", 0)
	set.Decode(t, &p.jail.UID, "spec", "template", "spec", "securityContext", "runAsUser")
	set.Decode(t, &p.jail.GID, "spec", "template", "spec", "securityContext", "fsGroup")
	ports := strings.NewReplacer("=:9444", "="+p.metrics, "=127.0.0.1:7490", "="+p.console, "--hub-port=7443", "--hub-port="+p.hubPort)
	for i, arg := range p.container.Args {
		p.container.Args[i] = ports.Replace(arg)
	}
	p.jail.Env = nil
	if p.container.Args[0] == "agent" { // its port is in the ConfigMap
		p.jail.Env = []string{"ENTENTE_METRICS=" + p.metrics}
	}
	for _, v := range p.container.Env {
		p.jail.Env = append(p.jail.Env, ports.Replace(v.Name+"="+v.Value))
	}
	p.jail.Mounts = []deploytest.Mount{{Source: p.binary, Target: imageEntrypoint, ReadOnly: true}}
	for _, m := range p.container.VolumeMounts {
		source := filepath.Join(p.dir, m.Name)
		agentMust(t, os.MkdirAll(source, 0o755))
		if inner, ok := strings.CutPrefix(m.MountPath, "/var/lib/entente/"); ok { // a container runtime creates mount points
			agentMust(t, os.MkdirAll(filepath.Join(p.dir, "data", inner), 0o755))
		}
		agentMust(t, os.Chown(source, 0, p.jail.GID))
		agentMust(t, os.Chmod(source, 0o775|os.ModeSetgid))
		p.jail.Mounts = append(p.jail.Mounts, deploytest.Mount{Source: source, Target: m.MountPath, ReadOnly: m.ReadOnly})
	}
	p.updateVolumes(objects, secrets)
}

func (p *agentPod) start() {
	p.process = p.jail.Start(p.t, p.dir, "agent", append([]string{imageEntrypoint}, p.container.Args...)...)
	p.await(p.container.StartupProbe.HTTPGet.Path)
}

func (p *agentPod) awaitStatus(want string) {
	p.t.Helper()
	rig.Eventually(p.t, want+" in the status", func() error {
		if out, _ := p.try("status", "--details"); !strings.Contains(out, want) {
			return errors.New(out)
		}
		return nil
	})
}

// updateVolumes writes the volumes of ConfigMaps and Secrets, by name and key. secrets also has the ConfigMaps that
// are not part of the chart.
func (p *agentPod) updateVolumes(objects deploytest.Objects, secrets map[string]map[string]string) {
	var volumes []struct {
		Name      string
		Claim     *struct{}              `yaml:"persistentVolumeClaim"`
		ConfigMap *struct{ Name string } `yaml:"configMap"`
		Secret    *struct {
			Name string      `yaml:"secretName"`
			Mode os.FileMode `yaml:"defaultMode"`
		}
		Projected struct {
			Mode    os.FileMode `yaml:"defaultMode"`
			Sources []struct {
				Secret struct {
					Name  string
					Items []struct{ Key, Path string }
				}
			}
		}
	}
	objects.Find(p.t, "StatefulSet", "").Decode(p.t, &volumes, "spec", "template", "spec", "volumes")
	for _, v := range volumes {
		if v.Claim != nil {
			continue
		}
		files, mode := map[string]string{}, v.Projected.Mode
		for _, source := range v.Projected.Sources {
			for _, item := range source.Secret.Items {
				files[item.Path] = secrets[source.Secret.Name][item.Key]
			}
		}
		if v.Secret != nil {
			files, mode = secrets[v.Secret.Name], v.Secret.Mode
		}
		if v.ConfigMap != nil {
			mode = 0o644
			if given, ok := secrets[v.ConfigMap.Name]; ok {
				files = given
			} else if m := objects.Find(p.t, "ConfigMap", v.ConfigMap.Name); m.Get("data") != nil {
				m.Decode(p.t, &files, "data")
			}
		}
		p.writeVolume(filepath.Join(p.dir, v.Name), files, mode)
	}
}

// writeVolume replaces all files at once with a kubelet's layout: each name links into ..data, which
// links to the current version. The files belong to root and the pod's fsGroup.
func (p *agentPod) writeVolume(dir string, files map[string]string, mode os.FileMode) {
	version := ".." + rand.Text()
	agentMust(p.t, os.Mkdir(filepath.Join(dir, version), 0o755))
	for name, text := range files {
		path := filepath.Join(dir, version, name)
		rig.WriteFile(p.t, path, text)
		agentMust(p.t, os.Chmod(path, mode))
	}
	agentMust(p.t, os.Symlink(version, filepath.Join(dir, "..data_tmp")))
	agentMust(p.t, os.Rename(filepath.Join(dir, "..data_tmp"), filepath.Join(dir, "..data")))
	for name := range files {
		top, _, _ := strings.Cut(name, "/")
		if err := os.Symlink("..data/"+top, filepath.Join(dir, top)); !os.IsExist(err) {
			agentMust(p.t, err)
		}
	}
}

func (p *agentPod) await(path string) {
	p.t.Helper()
	rig.Eventually(p.t, "the pod's "+path, func() error {
		if code := p.process.ExitCode(); code >= 0 {
			p.t.Fatalf("the agent exited with %d", code)
		}
		_, err := rig.Get("http://" + p.metrics + path)
		return err
	})
}

// try is like "kubectl exec POD -- entente ARGS".
func (p *agentPod) try(args ...string) (string, error) {
	command := p.jail.Command(p.t, append([]string{imageEntrypoint}, args...)...)
	return rig.Try(p.t, p.dir, command[0], command[1:]...)
}

func (p *agentPod) exec(args ...string) string {
	p.t.Helper()
	out, err := p.try(args...)
	if err != nil {
		p.t.Fatalf("%v: %v: %s", args, err, out)
	}
	return out
}
