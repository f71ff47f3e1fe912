package deploytest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/entente-sync/entente/bench/internal/process"
)

// Mount makes a file or directory of this machine visible in a Jail.
type Mount struct {
	Source, Target string
	ReadOnly       bool
}

// Jail stands in for a container where no container engine runs. Its processes have their own user,
// environment and read-only root, which has only the mounts, /proc, /dev and the system's libraries.
// They get no cgroup, seccomp filter or PID namespace. It needs root.
type Jail struct {
	UID, GID int
	Env      []string // NAME=VALUE
	Mounts   []Mount
	// Network is from [Network.Attach]. If it is "", the processes use this machine's network.
	Network string
}

// Command returns the command line that runs argv in the jail. argv[0] is a path in the jail.
func (j Jail) Command(tb testing.TB, argv ...string) []string {
	tb.Helper()
	if os.Geteuid() != 0 {
		tb.Skip("namespaces need root")
	}
	root := tb.TempDir()
	must(tb, os.Chmod(root, 0o755))
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
	script := []string{"set -e", fmt.Sprintf("mount --bind %s %[1]s", quote(root))}
	var system []Mount
	for _, path := range []string{"/proc", "/dev", "/lib", "/lib64", "/usr/lib"} {
		if _, err := os.Stat(path); err == nil {
			system = append(system, Mount{Source: path, Target: path})
		}
	}
	for _, m := range append(system, j.Mounts...) {
		info, err := os.Stat(m.Source)
		must(tb, err)
		target := filepath.Join(root, m.Target)
		if info.IsDir() {
			must(tb, os.MkdirAll(target, 0o755))
		} else {
			WriteFile(tb, target, "")
		}
		script = append(script, "mount --rbind "+quote(m.Source)+" "+quote(target))
		if m.ReadOnly {
			script = append(script, "mount -o remount,bind,ro "+quote(target))
		}
	}
	script = append(script, "mount -o remount,bind,ro "+quote(root), `exec env -i "$@"`)
	unshare := Tool(tb, "unshare")
	command := slices.Concat([]string{unshare, "--mount", "sh", "-c", strings.Join(script, "\n"), "jail"}, j.Env,
		[]string{unshare, "--root", root, "--wd", "/", "--setgid", strconv.Itoa(j.GID), "--setuid", strconv.Itoa(j.UID)}, argv)
	if j.Network != "" {
		command = append([]string{Tool(tb, "nsenter"), "--net=" + namespacePath(j.Network)}, command...)
	}
	return command
}

// Start runs argv in the jail until the test ends. Its output goes to NAME.log in dir.
func (j Jail) Start(tb testing.TB, dir, name string, argv ...string) *process.Process {
	tb.Helper()
	command := j.Command(tb, argv...)
	p, err := process.Start(dir, name, command[0], command[1:]...)
	must(tb, err)
	tb.Cleanup(func() { must(tb, p.Kill()) })
	return p
}

// Network is a bridge between network namespaces. It is not connected to this machine's network, so
// fixed ports are safe in it.
type Network struct {
	tb    testing.TB
	name  string
	hosts int
}

// NewNetwork creates a network that exists until the test ends.
func NewNetwork(tb testing.TB) *Network {
	tb.Helper()
	if os.Geteuid() != 0 {
		tb.Skip("namespaces need root")
	}
	n := &Network{tb: tb, name: "entente-" + rand.Text()[:8], hosts: 1}
	n.addNamespace(n.name)
	n.ip(n.name, "link add bridge0 type bridge", "address add 10.88.0.1/24 dev bridge0", "link set bridge0 up")
	return n
}

// Attach adds a host, and returns the name of its namespace and its IP address.
func (n *Network) Attach() (namespace, address string) {
	n.tb.Helper()
	n.hosts++
	namespace, address = fmt.Sprintf("%s-%d", n.name, n.hosts), fmt.Sprintf("10.88.0.%d", n.hosts)
	n.addNamespace(namespace)
	n.ip(n.name, fmt.Sprintf("link add port%d up master bridge0 type veth peer name eth0 netns %s", n.hosts, namespace))
	n.ip(namespace, "address add "+address+"/24 dev eth0", "link set eth0 up", "link set lo up")
	return namespace, address
}

// Client returns an HTTP client that reaches the network's hosts by IP address.
func (n *Network) Client() *http.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		namespace, err := os.Open(namespacePath(n.name))
		if err != nil {
			return nil, err
		}
		defer namespace.Close()
		runtime.LockOSThread()
		defer runtime.UnlockOSThread() // a thread that ends would kill the processes that it has started
		own, err := os.Open("/proc/thread-self/ns/net")
		if err != nil {
			return nil, err
		}
		defer own.Close()
		if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			return nil, err
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return conn, errors.Join(err, unix.Setns(int(own.Fd()), unix.CLONE_NEWNET))
	}
	return &http.Client{Timeout: Timeout, Transport: &http.Transport{DialContext: dial}}
}

func (n *Network) addNamespace(name string) {
	ip := Tool(n.tb, "ip")
	Run(n.tb, "", ip, "netns", "add", name)
	n.tb.Cleanup(func() { must(n.tb, exec.Command(ip, "netns", "delete", name).Run()) })
}

func (n *Network) ip(namespace string, commands ...string) {
	for _, command := range commands {
		Run(n.tb, "", Tool(n.tb, "ip"), append([]string{"-netns", namespace}, strings.Fields(command)...)...)
	}
}

func namespacePath(name string) string { return "/run/netns/" + name }
