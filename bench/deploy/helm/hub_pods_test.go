//go:build deploy && linux

package helm

import (
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

// This file does the work of a kubelet, of cluster DNS and of a load balancer for the hub chart. It
// is not Kubernetes. A "pod" is a process in a deploytest.Jail with the chart's user, environment and
// volumes, and with an IP address of its own.

const (
	bridgeIP     = "10.77.0.1"
	balancerHost = "hub.example"
)

// inPrivateNetwork reports whether the test runs in namespaces of its own. If not, it first runs the
// test again inside them, so that the machine's network and mounts stay untouched.
func inPrivateNetwork(t *testing.T) bool {
	const marker = "TEST_PRIVATE_NETWORK"
	if os.Getenv(marker) != "" {
		shell(t, `mount -t tmpfs run /run; ip link set lo up
			ip link add br0 address 02:00:00:00:00:01 type bridge; ip address add $1/24 dev br0; ip link set br0 up`, bridgeIP)
		return true
	}
	rig.Tool(t, "helm")
	rig.Tool(t, "ip")
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
		os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), marker+"=1", "TEST_ENTENTE_BINARY="+rig.Binary(t), "NO_PROXY=*", "no_proxy=*", "HTTP_PROXY=", "http_proxy=")
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatalf("the test failed in its private network (creating one needs root): %v", err)
	}
	return false
}

func shell(t *testing.T, script string, args ...string) {
	t.Helper()
	rig.Run(t, "/", "sh", append([]string{"-ec", script, "sh"}, args...)...)
}

// hubPodSpec has the fields of a pod that localHub acts on.
type hubPodSpec struct {
	Grace    int `yaml:"terminationGracePeriodSeconds"`
	Security struct {
		User    int `yaml:"runAsUser"`
		Group   int `yaml:"runAsGroup"`
		FSGroup int `yaml:"fsGroup"`
	} `yaml:"securityContext"`
	Volumes []struct {
		Name      string
		ConfigMap *struct{ Name string } `yaml:"configMap"`
		EmptyDir  *struct{}              `yaml:"emptyDir"`
		Claim     *struct {
			Name string `yaml:"claimName"`
		} `yaml:"persistentVolumeClaim"`
		Secret *struct {
			Name string `yaml:"secretName"`
			Mode int    `yaml:"defaultMode"`
		}
	}
	Containers [1]struct {
		Args []string
		Env  []struct {
			Name, Value string
			From        struct {
				Field struct {
					Path string `yaml:"fieldPath"`
				} `yaml:"fieldRef"`
			} `yaml:"valueFrom"`
		}
		Ports []struct {
			Name   string
			Number int `yaml:"containerPort"`
		}
		Mounts []struct {
			Name     string
			Path     string `yaml:"mountPath"`
			ReadOnly bool   `yaml:"readOnly"`
		} `yaml:"volumeMounts"`
		Startup   hubProbe `yaml:"startupProbe"`
		Liveness  hubProbe `yaml:"livenessProbe"`
		Readiness hubProbe `yaml:"readinessProbe"`
		Lifecycle struct {
			PreStop struct{ Sleep struct{ Seconds int } } `yaml:"preStop"`
		}
	}
}

type hubProbe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

type localPod struct {
	*rig.Process
	name, ip    string
	spec        hubPodSpec
	link        string // the pod's port of the bridge
	program     string // with enter, runs entente inside the pod
	enter       []string
	terminating bool
}

func (p *localPod) address(port string) string {
	for _, named := range p.spec.Containers[0].Ports {
		if named.Name == port {
			return net.JoinHostPort(p.ip, strconv.Itoa(named.Number))
		}
	}
	return "the pod has no port " + port
}

func (p *localPod) probe(probe hubProbe) error {
	_, err := rig.Get("http://" + p.address(probe.Get.Port) + probe.Get.Path)
	return err
}

// build is a program, and the hub's chart that belongs to it.
type build struct{ binary, chart, version string }

// localHub runs the objects of the release "hub".
type localHub struct {
	t       *testing.T
	dir     string
	build            // of the pods that start from now on
	values  []string // Helm arguments for every upgrade
	objects deploytest.Objects
	created int // pods, each of which gets a new IP address

	mu   sync.Mutex
	pods map[string]*localPod // the running nodes
}

// newLocalHub creates the Secret hub-ca and starts the load balancer. This process can resolve only
// the load balancer's name, like a machine outside the cluster.
func newLocalHub(t *testing.T, b build, values ...string) *localHub {
	h := &localHub{t: t, values: values, dir: rig.Dir(t), build: b, pods: map[string]*localPod{}}
	rig.Run(t, h.dir, h.binary, "hub", "cert", "init", "--dir", "secrets/hub-ca", "--root-key-file", "root.key")
	shell(t, `cd $1; echo "$2" > outside-hosts; mount --bind outside-hosts /etc/hosts; touch hosts; chmod 644 hosts`, h.dir, bridgeIP+" "+balancerHost)
	h.upgrade()
	for _, o := range h.objects {
		if o["kind"] == "Service" && o.Get("spec", "clusterIP") != "None" {
			h.serve(o)
		}
	}
	return h
}

// serve balances the first port of a Service.
func (h *localHub) serve(service deploytest.Object) {
	port, _ := service.Get("spec", "ports", 0, "port").(int)
	target, _ := service.Get("spec", "ports", 0, "targetPort").(string)
	listener, err := net.Listen("tcp", net.JoinHostPort(bridgeIP, strconv.Itoa(port)))
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { listener.Close() })
	go func() {
		for turn := 0; ; turn++ {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go h.balance(conn, target, turn)
		}
	}()
}

// balance passes a TCP connection on to a ready pod.
func (h *localHub) balance(client net.Conn, port string, turn int) {
	defer client.Close()
	h.mu.Lock()
	pods := slices.DeleteFunc(slices.Collect(maps.Values(h.pods)), func(p *localPod) bool { return p.terminating })
	h.mu.Unlock()
	for i := range pods {
		p := pods[(turn+i)%len(pods)]
		if p.probe(p.spec.Containers[0].Readiness) != nil {
			continue
		}
		if node, err := net.Dial("tcp", p.address(port)); err == nil {
			go func() { _, _ = io.Copy(node, client); node.Close() }()
			_, _ = io.Copy(client, node)
		}
		return
	}
}

// upgrade renders the chart again. Pods that start afterward use the result.
func (h *localHub) upgrade(values ...string) {
	h.objects = renderHubChart(h.t, h.chart, slices.Concat(h.values, values)...)
}

// setPod adds or removes a node, and updates the DNS records of the headless Service.
func (h *localHub) setPod(name string, p *localPod) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.pods[name] = p; p == nil {
		delete(h.pods, name)
	}
	var hosts strings.Builder
	for _, p := range h.pods {
		fmt.Fprintf(&hosts, "%s %s.%s.entente.svc.cluster.local\n", p.ip, p.name, h.objects.Find(h.t, "StatefulSet", "hub").Get("spec", "serviceName"))
	}
	rig.WriteFile(h.t, filepath.Join(h.dir, "hosts"), hosts.String())
}

// volume returns the directory of a volume of p, with the ownership that fsGroup gives it.
func (h *localHub) volume(p *localPod, name string) string {
	dir, group := filepath.Join(h.dir, "claims", name+"-"+p.name), strconv.Itoa(p.spec.Security.FSGroup) // from a claim template
	for _, v := range p.spec.Volumes {
		switch {
		case v.Name != name:
		case v.Secret != nil:
			dir = filepath.Join(h.dir, "secrets", v.Secret.Name)
			shell(h.t, `chgrp -R $2 $1; chmod 755 $1; chmod $3 $1/*`, dir, group, fmt.Sprintf("%o", v.Secret.Mode))
			return dir
		case v.ConfigMap != nil:
			var files map[string]string
			h.objects.Find(h.t, "ConfigMap", v.ConfigMap.Name).Decode(h.t, &files, "data")
			dir = filepath.Join(h.dir, "configmaps", p.ip)
			for file, text := range files {
				rig.WriteFile(h.t, filepath.Join(dir, file), text)
			}
			shell(h.t, `chmod 644 $1/*`, dir)
			return dir
		case v.Claim != nil:
			dir = filepath.Join(h.dir, "claims", v.Claim.Name)
		case v.EmptyDir != nil:
			dir = filepath.Join(h.dir, "empty", p.ip)
		}
	}
	shell(h.t, `mkdir -p $1/lost+found; chgrp $2 $1; chmod 2775 $1`, dir, group)
	return dir
}

// create sets up the network and the root of a pod, whose spec is at path in o.
func (h *localHub) create(name string, o deploytest.Object, path ...any) *localPod {
	h.created++
	p, id := &localPod{name: name, ip: fmt.Sprintf("10.77.0.%d", h.created+1)}, fmt.Sprint("pod", h.created)
	o.Decode(h.t, &p.spec, path...)
	shell(h.t, `ip netns add $1; ip link add $1 type veth peer name eth0 netns $1; ip link set $1 master br0 up
		ip -n $1 address add $2/24 dev eth0; ip -n $1 link set eth0 up; ip -n $1 link set lo up`, id, p.ip)
	jail := deploytest.Jail{UID: p.spec.Security.User, GID: p.spec.Security.Group, Network: id, Mounts: []deploytest.Mount{
		{Source: h.binary, Target: "/usr/bin/entente", ReadOnly: true},
		{Source: filepath.Join(h.dir, "hosts"), Target: "/etc/hosts", ReadOnly: true},
	}}
	for _, m := range p.spec.Containers[0].Mounts {
		jail.Mounts = append(jail.Mounts, deploytest.Mount{Source: h.volume(p, m.Name), Target: m.Path, ReadOnly: m.ReadOnly})
	}
	for _, e := range p.spec.Containers[0].Env {
		if e.From.Field.Path == "metadata.name" {
			e.Value = name
		}
		jail.Env = append(jail.Env, e.Name+"="+e.Value)
	}
	command := jail.Command(h.t, "/usr/bin/entente")
	p.link, p.program, p.enter = id, command[0], command[1:]
	return p
}

// start starts pods of the StatefulSet one by one, each until its startup probe succeeds.
func (h *localHub) start(names ...string) {
	h.t.Helper()
	for _, name := range names {
		p := h.create(name, h.objects.Find(h.t, "StatefulSet", "hub"), "spec", "template", "spec")
		p.Process = rig.StartProcess(h.t, h.dir, name, slices.Concat([]string{p.program}, p.enter, p.spec.Containers[0].Args)...)
		h.setPod(name, p)
		h.await(name, p.spec.Containers[0].Startup)
	}
}

func (h *localHub) await(name string, probe hubProbe) {
	h.t.Helper()
	p := h.pods[name]
	rig.Eventually(h.t, name+probe.Get.Path, func() error {
		if code := p.ExitCode(); code >= 0 {
			h.t.Fatalf("%s exited with %d", name, code)
		}
		return p.probe(probe)
	})
}

// stop deletes a pod gracefully.
func (h *localHub) stop(name string) {
	h.t.Helper()
	p := h.pods[name]
	h.mu.Lock()
	p.terminating = true
	h.mu.Unlock()
	preStop := time.Duration(p.spec.Containers[0].Lifecycle.PreStop.Sleep.Seconds) * time.Second
	time.Sleep(preStop)
	if err := p.Stop(time.Duration(p.spec.Grace)*time.Second - preStop); err != nil {
		h.t.Fatalf("stopping %s: %v", name, err)
	}
	h.release(p)
}

// destroy kills pods and deletes their volumes.
func (h *localHub) destroy(names ...string) {
	for _, name := range names {
		p := h.pods[name]
		if err := p.Kill(); err != nil {
			h.t.Fatal(err)
		}
		h.release(p)
		shell(h.t, `rm -r $1`, filepath.Join(h.dir, "claims", "data-"+name))
	}
}

// release takes a pod's IP address off the network, so that packets for it get no answer.
func (h *localHub) release(p *localPod) {
	h.setPod(p.name, nil)
	shell(h.t, `ip link delete $1`, p.link)
}

// exec is like "kubectl exec NAME -- entente ARGS".
func (h *localHub) exec(name string, args ...string) string {
	h.t.Helper()
	return rig.Run(h.t, h.dir, h.pods[name].program, slices.Concat(h.pods[name].enter, args)...)
}

// runToEnd runs a pod that must exit with 0, and returns its output.
func (h *localHub) runToEnd(stdin io.Reader, o deploytest.Object, path ...any) string {
	h.t.Helper()
	p := h.create("job", o, path...)
	cmd := exec.CommandContext(h.t.Context(), p.program, slices.Concat(p.enter, p.spec.Containers[0].Args)...)
	cmd.Stdin = stdin
	out, err := cmd.CombinedOutput()
	if err != nil {
		h.t.Fatalf("%v: %v\n%s", p.spec.Containers[0].Args, err, out)
	}
	return string(out)
}
