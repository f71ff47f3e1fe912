package cluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/bench/chaos/disk"
	"github.com/entente-sync/entente/bench/chaos/load"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/bench/rig/tcpproxy"
)

// Node is a hub node with its disk and proxies. Its process may or may not be running.
type Node struct {
	Name string

	cluster     *Cluster
	index       int
	disk        *disk.FS
	mount       string
	agentProxy  *tcpproxy.Proxy   // agents connect through it
	peerProxies []*tcpproxy.Proxy // this node dials the others through them; nil at its own index
	process     *rig.Process
	paused      bool
}

// address returns a port on a loopback address derived from the process ID, so that no other test
// can take the port while the node restarts.
func (n *Node) address(port int) string {
	pid := os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d:%d", 64+pid>>16&63, pid>>8&255, pid&255, port+10*n.index)
}

// Ports of the first node. Each further node adds ten.
const (
	portAgents  = 7101
	portNodes   = 7102
	portMetrics = 7103
	portClosed  = 7104 // nothing listens here
)

func (n *Node) prepare() error {
	n.mount = filepath.Join(n.cluster.dir, n.Name+".disk")
	err := os.Mkdir(n.mount, 0o700)
	if err != nil {
		return err
	}
	if n.agentProxy, err = tcpproxy.New(""); err != nil {
		return err
	}
	n.agentProxy.Connect(n.address(portAgents))
	n.peerProxies = make([]*tcpproxy.Proxy, len(n.cluster.Nodes))
	for _, other := range n.cluster.Nodes {
		if other == n {
			continue
		}
		if n.peerProxies[other.index], err = tcpproxy.New(""); err != nil {
			return err
		}
		n.peerProxies[other.index].Connect(other.address(portNodes))
	}
	return n.disk.Mount(n.mount)
}

// configure writes the node's configuration. Sizes are small, so that log segments are sealed,
// checkpoints truncate the log, and a node that was down needs a snapshot.
func (n *Node) configure() error {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("apiVersion: entente/v1\nkind: Hub")
	line("dir: %s", n.mount)
	line("listen: {agents: %q, nodes: %q}", n.address(portAgents), n.address(portNodes))
	line("admin: %s.sock", n.Name)
	line("metrics: %q", n.address(portMetrics))
	line("cluster:\n  ca: ca\n  name: %s\n  nodes:", n.Name)
	for _, other := range n.cluster.Nodes {
		// A node announces its own entry, and the others dial that address too. If it worked, they
		// would bypass their proxies.
		nodes := other.address(portClosed)
		if l := n.peerProxies[other.index]; l != nil {
			nodes = l.Address()
		}
		line("    %s: {agents: %q, nodes: %q}", other.Name, other.agentProxy.Address(), nodes)
	}
	line("timing: {heartbeat_timeout: %s, rpc_timeout: 1s, audit_interval: 400ms, checkpoint_interval: 700ms, feed_heartbeat: 400ms, drain_timeout: 500ms}", Heartbeat)
	line("storage: {checkpoint_bytes: 98304, trailing_log_bytes: 196608, segment_bytes: 65536, memtable_bytes: 2097152}")
	return os.WriteFile(filepath.Join(n.cluster.dir, n.Name+".yaml"), []byte(b.String()), 0o600)
}

// Peer returns the node's address for agents.
func (n *Node) Peer() load.Peer { return load.Peer{Name: n.Name, Address: n.agentProxy.Address()} }

// Start starts the node's process.
func (n *Node) Start() (err error) {
	n.process, err = rig.StartProcess(n.cluster.dir, n.Name, n.cluster.binary, "hub", "run", "-f", n.Name+".yaml")
	return err
}

// Running reports whether the process exists, even if it is paused.
func (n *Node) Running() bool {
	if n.process == nil {
		return false
	}
	select {
	case <-n.process.Done():
		return false
	default:
		return true
	}
}

// ExitCode returns the exit code, or -1 if the process is running or was ended by a signal.
func (n *Node) ExitCode() int { return n.process.ExitCode() }

// Done returns a channel that is closed when the process has exited.
func (n *Node) Done() <-chan struct{} { return n.process.Done() }

// Kill ends the process with SIGKILL.
func (n *Node) Kill() error {
	n.paused = false
	return n.process.Kill()
}

// Stop stops the process with SIGTERM. It first resumes a paused process, which could not handle
// the signal.
func (n *Node) Stop() error { return errors.Join(n.Resume(), n.process.Stop(20*time.Second)) }

// Pause suspends the process until Resume.
func (n *Node) Pause() error {
	n.paused = true
	return n.process.Pause()
}

// Resume continues a paused process.
func (n *Node) Resume() error {
	if !n.paused {
		return nil
	}
	n.paused = false
	return n.process.Resume()
}

// Dump ends the process with a goroutine dump in its log.
func (n *Node) Dump() error { return n.process.Dump() }

// Disk returns the node's disk.
func (n *Node) Disk() *disk.FS { return n.disk }

// PowerOff kills the process and simulates a power loss on its disk.
func (n *Node) PowerOff(tear disk.Tear, rng *rand.Rand) error {
	if err := errors.Join(n.Kill(), n.unmount()); err != nil {
		return err
	}
	n.disk.PowerOff(tear, rng)
	return n.disk.Mount(n.mount)
}

// NewDisk gives a stopped node an empty disk.
func (n *Node) NewDisk() error {
	if err := n.unmount(); err != nil {
		return err
	}
	n.disk.Wipe()
	return n.disk.Mount(n.mount)
}

// unmount retries while the kernel is still releasing the files of a killed process.
func (n *Node) unmount() error {
	var err error
	for range 100 {
		if err = n.disk.Unmount(); err == nil {
			return nil
		}
		time.Sleep(10 * time.Millisecond)
	}
	return err
}

// Isolate blocks all traffic between the node and other nodes or agents.
func (n *Node) Isolate() {
	for _, other := range n.cluster.Nodes {
		if other != n {
			n.cluster.Cut(n, other)
			n.cluster.Cut(other, n)
		}
	}
	n.agentProxy.Block(tcpproxy.Upstream)
	n.agentProxy.Block(tcpproxy.Downstream)
}

// Slow delays the node's traffic and limits it to rate bytes per second; 0 means no limit.
func (n *Node) Slow(delay time.Duration, rate int) {
	for _, l := range n.allProxies() {
		l.Slow(delay, rate)
	}
}

// HalfOpen makes all connections of the node half-open and returns their number.
func (n *Node) HalfOpen() (count int) {
	for _, l := range n.allProxies() {
		count += l.HalfOpen()
	}
	return count
}

func (n *Node) allProxies() []*tcpproxy.Proxy {
	out := []*tcpproxy.Proxy{n.agentProxy}
	for _, other := range n.cluster.Nodes {
		if other != n {
			fromHere, fromThere := proxiesBetween(n, other)
			out = append(out, fromHere, fromThere)
		}
	}
	return out
}

// Ready reports whether the node's readiness check passes.
func (n *Node) Ready(ctx context.Context) bool {
	body, err := n.get(ctx, "/readyz")
	return err == nil && strings.HasPrefix(body, "ok")
}

// Metrics returns the node's metrics that have no labels.
func (n *Node) Metrics(ctx context.Context) (map[string]float64, error) {
	body, err := n.get(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	out := map[string]float64{}
	lines := bufio.NewScanner(strings.NewReader(body))
	for lines.Scan() {
		name, text, ok := strings.Cut(lines.Text(), " ")
		if !ok || strings.ContainsAny(name, "{#") {
			continue
		}
		if v, err := strconv.ParseFloat(text, 64); err == nil {
			out[name] = v
		}
	}
	return out, lines.Err()
}

func (n *Node) get(ctx context.Context, path string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.address(portMetrics)+path, nil)
	if err != nil {
		return "", err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return string(body), err
}

// Log returns the last maxBytes of the node's output.
func (n *Node) Log(maxBytes int) string {
	text, err := os.ReadFile(filepath.Join(n.cluster.dir, n.Name+".log"))
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-maxBytes):])
}

func (n *Node) close() error {
	var errs []error
	if n.process != nil {
		errs = append(errs, n.process.Kill())
	}
	if n.agentProxy != nil {
		errs = append(errs, n.agentProxy.Close())
	}
	for _, l := range n.peerProxies {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	return errors.Join(append(errs, n.unmount())...)
}

// HealNetwork ends the node's network faults.
func (n *Node) HealNetwork() {
	for _, l := range n.allProxies() {
		l.Heal()
	}
}
