package deploytest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// Kubernetes is a real API server with its etcd. It validates, admits and stores objects. No pod runs
// until a test adds the controllers and a node.
type Kubernetes struct {
	Dir        string // the working directory of Helm and Kubectl
	Kubeconfig string // path
	Address    string // HOST:PORT

	tb testing.TB
}

// StartKubernetes runs an API server until the test ends, and waits until it is ready.
func StartKubernetes(tb testing.TB) *Kubernetes {
	tb.Helper()
	dir, etcd, peer, api := rig.Dir(tb), "http://"+rig.FreeAddress(tb), "http://"+rig.FreeAddress(tb), rig.FreeAddress(tb)
	k := &Kubernetes{tb: tb, Dir: dir, Address: api, Kubeconfig: filepath.Join(dir, "kubeconfig")}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(tb, err)
	token := rand.Text()
	rig.WriteFile(tb, filepath.Join(dir, "sa.key"), string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})))
	rig.WriteFile(tb, filepath.Join(dir, "tokens.csv"), token+",admin,1,system:masters\n")
	rig.WriteFile(tb, k.Kubeconfig, fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://%s", insecure-skip-tls-verify: true}}]
users: [{name: admin, user: {token: %s}}]
`, api, token))
	_, port, _ := net.SplitHostPort(api) // FreeAddress returns a valid address
	k.Start("etcd", "--data-dir=etcd", "--unsafe-no-fsync", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd, "--listen-peer-urls="+peer)
	k.Start("kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+port,
		"--endpoint-reconciler-type=none", "--cert-dir=certs", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
		"--service-account-issuer=https://test.invalid", "--service-account-key-file=sa.key", "--service-account-signing-key-file=sa.key",
		"--service-cluster-ip-range=10.0.0.0/24", "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection") // both need controllers
	rig.Eventually(tb, "the Kubernetes API server", func() error {
		conn, err := net.Dial("tcp", api) // cheaper than starting kubectl
		if err != nil {
			return err
		}
		_ = conn.Close() // nothing was sent
		if out, err := k.TryKubectl("get", "--raw", "/readyz"); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	return k
}

// Start runs a program of the control plane until the test ends.
func (k *Kubernetes) Start(name string, args ...string) {
	k.tb.Helper()
	rig.StartProcess(k.tb, k.Dir, name, append([]string{rig.Tool(k.tb, name)}, args...)...)
}

func (k *Kubernetes) withConfig(args []string) []string {
	return append([]string{"--kubeconfig", k.Kubeconfig}, args...)
}

// Kubectl runs kubectl and returns its standard output. It fails the test if kubectl fails.
func (k *Kubernetes) Kubectl(args ...string) string {
	k.tb.Helper()
	return rig.Run(k.tb, k.Dir, rig.Tool(k.tb, "kubectl"), k.withConfig(append([]string{"--cache-dir=cache"}, args...))...)
}

// TryKubectl runs kubectl, and returns its combined output and its error.
func (k *Kubernetes) TryKubectl(args ...string) (string, error) {
	return rig.Try(k.tb, k.Dir, rig.Tool(k.tb, "kubectl"), k.withConfig(append([]string{"--cache-dir=cache"}, args...))...)
}

// Helm runs helm and returns its standard output. It fails the test if helm fails.
func (k *Kubernetes) Helm(args ...string) string {
	k.tb.Helper()
	return rig.Run(k.tb, k.Dir, rig.Tool(k.tb, "helm"), k.withConfig(args)...)
}

// TryHelm runs helm, and returns its combined output and its error.
func (k *Kubernetes) TryHelm(args ...string) (string, error) {
	return rig.Try(k.tb, k.Dir, rig.Tool(k.tb, "helm"), k.withConfig(args)...)
}

// Namespace creates a namespace that enforces the Pod Security Standard "restricted", and returns name.
func (k *Kubernetes) Namespace(name string) string {
	k.tb.Helper()
	k.Apply(name, Object{"apiVersion": "v1", "kind": "Namespace", "metadata": Object{
		"name": name, "labels": Object{"pod-security.kubernetes.io/enforce": "restricted"},
	}})
	return name
}

// Apply runs "kubectl apply" for an object, and fails the test on an error or a warning.
func (k *Kubernetes) Apply(namespace string, o Object, flags ...string) {
	k.tb.Helper()
	text, err := json.Marshal(o)
	must(k.tb, err)
	rig.WriteFile(k.tb, filepath.Join(k.Dir, "object.json"), string(text))
	k.Kubectl(append([]string{"apply", "-n", namespace, "-f", "object.json", "--warnings-as-errors"}, flags...)...)
}

// CheckPods submits each pod and pod template in objects as a Pod, in a server-side dry run. Pod
// Security rejects only pods, and lets a StatefulSet pass.
func (k *Kubernetes) CheckPods(namespace string, objects Objects) {
	k.tb.Helper()
	checked := 0
	for _, o := range objects {
		var spec map[string]any
		if o["kind"] == "Pod" {
			o.Decode(k.tb, &spec, "spec")
		} else if o.Decode(k.tb, &spec, "spec", "template", "spec"); spec == nil {
			continue
		}
		var claims []struct{ Metadata struct{ Name string } }
		o.Decode(k.tb, &claims, "spec", "volumeClaimTemplates")
		for _, claim := range claims { // as the StatefulSet controller does
			volumes, _ := spec["volumes"].([]any)
			spec["volumes"] = append(volumes, Object{"name": claim.Metadata.Name, "persistentVolumeClaim": Object{"claimName": claim.Metadata.Name}})
		}
		k.Apply(namespace, Object{"apiVersion": "v1", "kind": "Pod", "metadata": Object{"name": "dry-run"}, "spec": spec}, "--dry-run=server")
		checked++
	}
	if checked == 0 {
		k.tb.Error("there is no pod to check")
	}
}

// InstallMonitoringCRDs defines the Prometheus Operator's kinds that the charts use. The definitions
// accept any content, so they check only the metadata.
func (k *Kubernetes) InstallMonitoringCRDs() {
	k.tb.Helper()
	const group = "monitoring.coreos.com"
	for _, kind := range []string{"ServiceMonitor", "PodMonitor", "PrometheusRule"} {
		plural := strings.ToLower(kind) + "s"
		k.Apply("default", Object{
			"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": Object{"name": plural + "." + group},
			"spec": Object{"group": group, "scope": "Namespaced", "names": Object{"kind": kind, "plural": plural}, "versions": []Object{{
				"name": "v1", "served": true, "storage": true,
				"schema": Object{"openAPIV3Schema": Object{"type": "object", "x-kubernetes-preserve-unknown-fields": true}},
			}}},
		})
	}
	k.Kubectl("wait", "--for=condition=Established", "--timeout="+rig.Timeout.String(), "crd", "--all")
}
