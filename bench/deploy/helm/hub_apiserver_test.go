//go:build deploy && linux

package helm

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

// TestHubChartOnAPIServer installs and upgrades the chart on a real API server. No pod runs.
func TestHubChartOnAPIServer(t *testing.T) {
	k := deploytest.StartKubernetes(t)
	k.InstallMonitoringCRDs()
	ns := k.Namespace("entente")
	k.Kubectl("-n", ns, "create", "configmap", "kube-root-ca.crt") // as the controller manager would
	base := []string{"upgrade", "--install", "hub", deploytest.Chart(t, hubChart), "-n", ns, "--set=ca.existingSecret=hub-ca"}
	upgrade := func(replicas string, values ...string) {
		t.Helper()
		if out, err := k.TryHelm(slices.Concat(base, values)...); err != nil || strings.Contains(out, "Warning") {
			t.Fatalf("%v: %v\n%s", values, err, out)
		}
		if got := k.Kubectl("-n", ns, "get", "statefulset/hub", "-o=jsonpath={.spec.replicas}"); got != replicas {
			t.Errorf("%v: %s replicas, want %s", values, got, replicas)
		}
	}
	refused := func(want string, values ...string) {
		t.Helper()
		if out, err := k.TryHelm(slices.Concat(base, values)...); err == nil || !strings.Contains(out, want) {
			t.Errorf("%v: got %v, want an error with %q:\n%s", values, err, want, out)
		}
	}

	refused("create secret generic hub-ca")
	k.Kubectl("-n", ns, "create", "secret", "generic", "hub-ca", "--from-literal=ca.crt=x", "--from-literal=issuer.pem=x", "--from-literal=hub.id=x")
	upgrade("1", "--set=replicas=1")
	upgrade("3")

	// A rollback renders nothing, so the chart can only warn about it.
	if notes := k.Helm("get", "notes", "hub", "-n", ns); !strings.Contains(notes, "upgrade again with replicas=3") {
		t.Errorf("the notes do not warn about a rollback:\n%s", notes)
	}
	k.Helm("rollback", "hub", "-n", ns)
	upgrade("3")

	setReady := func(n string) { // as the StatefulSet controller would
		k.Kubectl("-n", ns, "patch", "statefulset/hub", "--subresource=status", "--type=merge", `-p={"status":{"replicas":3,"readyReplicas":`+n+`}}`)
	}
	setReady("2")
	refused("only 2 of the hub's 3 pods are ready")
	upgrade("3", "--set=confirmDegraded=true")
	setReady("3")
	upgrade("3", "--set=confirmDegraded=false")
	setReady("0")

	refused("--cascade=orphan", "--set=persistence.size=1024Gi")
	refused("Grow the volumes", "--set=persistence.storageClass=fast")
	k.Kubectl("-n", ns, "delete", "statefulset/hub")     // --cascade=orphan would wait for the garbage collector
	base = append(base, "--set=persistence.size=1024Gi") // which Kubernetes stores as 1Ti
	upgrade("3")

	refused("create secret generic hub-s3", allHubValues(t))
	k.Kubectl("-n", ns, "create", "secret", "generic", "hub-s3", "--from-literal=access-key=x", "--from-literal=secret-key=x")
	upgrade("5", allHubValues(t))
	k.Kubectl("-n", ns, "get", "servicemonitor/hub", "prometheusrule/hub", "configmap/hub-dashboard", "ingress/hub", "networkpolicy/hub", "pdb/hub")
	refused("entente hub remove")
	upgrade("3", "--set=confirmScaleDown=3")
	maintenance := "--set=maintenance.args={hub,backup,restore,-},maintenance.createVolume=true,maintenance.stdin=true,maintenance.existingSecret=key"
	upgrade("0", maintenance)
	upgrade("3")
	k.Kubectl("-n", ns, "get", "pvc/data-hub-0")

	k.CheckPods(ns, renderHub(t))
	k.CheckPods(ns, renderHub(t, allHubValues(t), maintenance))
	if out, err := k.TryKubectl("-n", ns, "run", "root", "--image=entente", "--dry-run=server"); err == nil || !strings.Contains(out, "PodSecurity") {
		t.Errorf("the namespace admits an unrestricted pod: %v\n%s", err, out)
	}
}

// TestKubernetesPage runs the page's commands that need no pod. TestHubChartAsProcesses covers the
// procedures of the others.
func TestKubernetesPage(t *testing.T) {
	k := deploytest.StartKubernetes(t)
	k.InstallMonitoringCRDs()
	t.Setenv("PATH", filepath.Dir(rig.Tool(t, "helm"))+":"+os.Getenv("PATH"))
	p := page.New(t, "docs/operate/kubernetes.md")
	p.Env = append(p.Env, "KUBECONFIG="+k.Kubeconfig)
	p.Run(page.Hooks{"checkout": func() {
		if err := os.Symlink(rig.Root(t, "deploy"), filepath.Join(p.Terminals["operator"].Dir, "deploy")); err != nil {
			t.Fatal(err)
		}
	}, "agent prerequisites": func() { prepareAgentSection(t, p) }})
	if got := k.Kubectl("-n", "entente", "get", "statefulset/hub", "-o=jsonpath={.spec.replicas}"); got != "3" {
		t.Errorf("the hub has %s replicas at the end, want 3", got)
	}
}
