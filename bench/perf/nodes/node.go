package nodes

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Node is a hub node, which may be stopped.
type Node struct {
	Name   string
	Agents string // address of the agent port

	cluster               *Cluster
	nodes, metrics, pprof string
	run                   *process
}

// process is one run of a node.
type process struct {
	cmd  *exec.Cmd
	out  *bufio.Reader
	done chan struct{}
	err  error // valid once done is closed
}

// Dir returns the directory with the node's configuration, its certificates and its data (in
// "data").
func (n *Node) Dir() string { return filepath.Join(n.cluster.dir, n.Name) }

func (n *Node) logFile() string { return filepath.Join(n.cluster.dir, n.Name+".log") }

// Start starts the node. The node is killed when this process exits.
func (n *Node) Start() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	log, err := os.OpenFile(n.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close() // the child has its own copy
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), envChild+"="+n.cluster.kind, envFile+"="+filepath.Join(n.Dir(), "hub.yaml"), envPprof+"="+n.pprof)
	cmd.Env = append(cmd.Env, n.cluster.env...)
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	p := &process{cmd: cmd, out: bufio.NewReader(out), done: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()
	n.run = p
	return nil
}

// Kill kills the node, if it is running.
func (n *Node) Kill() error {
	p := n.run
	if p == nil {
		return nil
	}
	n.run = nil
	if err := p.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	<-p.done
	return nil
}

// Stop sends SIGTERM to the node and returns its exit error.
func (n *Node) Stop(ctx context.Context) error {
	p := n.run
	if p == nil {
		return nil
	}
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-p.done:
		n.run = nil
		return p.err
	case <-ctx.Done():
		return errors.Join(context.Cause(ctx), n.Kill())
	}
}

// WaitReady waits until the node's readiness probe succeeds.
func (n *Node) WaitReady(ctx context.Context) error {
	for {
		if _, err := n.get(ctx, n.metrics, "/readyz"); err == nil {
			return nil
		}
		select {
		case <-n.run.done:
			return fmt.Errorf("node %s exited: %w\n%s", n.Name, n.run.err, n.logTail())
		default:
		}
		if err := Sleep(ctx, pollInterval); err != nil {
			return fmt.Errorf("node %s is not ready: %w\n%s", n.Name, err, n.logTail())
		}
	}
}

func (n *Node) logTail() string {
	text, err := os.ReadFile(n.logFile())
	if err != nil {
		return err.Error()
	}
	const maxBytes = 2000
	return string(text[max(0, len(text)-maxBytes):])
}

func (n *Node) isLeader(ctx context.Context) bool {
	text, err := n.get(ctx, n.metrics, "/metrics")
	return err == nil && metric(text, "entente_hub_raft_is_leader") == "1"
}

// WaitCheckpoint waits until the node has checkpointed every applied entry. No load may be running.
func (n *Node) WaitCheckpoint(ctx context.Context) error {
	for {
		text, err := n.get(ctx, n.metrics, "/metrics")
		if err != nil {
			return err
		}
		if applied := metric(text, "entente_hub_raft_applied_index"); applied != "" && applied == metric(text, "entente_hub_checkpoint_index") {
			return nil
		}
		if err := Sleep(ctx, 10*pollInterval); err != nil {
			return fmt.Errorf("node %s did not checkpoint: %w", n.Name, err)
		}
	}
}

// LogBytes returns the size of the commands in the node's Raft log.
func (n *Node) LogBytes(ctx context.Context) (float64, error) {
	text, err := n.get(ctx, n.metrics, "/metrics")
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(metric(text, "entente_hub_raft_log_bytes"), 64)
}

// metric returns the value of an unlabeled metric, or "" if it is missing.
func metric(text []byte, name string) string {
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func (n *Node) get(ctx context.Context, address, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("node %s: %s: %s: %s", n.Name, path, resp.Status, bytes.TrimSpace(text))
	}
	return text, err
}

// Profile writes a pprof profile to file. The kinds "profile", for the CPU, and "trace" cover d.
// Other kinds, such as "heap", are taken at once.
func (n *Node) Profile(ctx context.Context, kind string, d time.Duration, file string) error {
	path := "/debug/pprof/" + kind
	if kind == "profile" || kind == "trace" {
		path += "?seconds=" + strconv.Itoa(max(1, int(d.Seconds())))
	}
	text, err := n.get(ctx, n.pprof, path)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

// StateBytes returns the disk space that the node's checkpoints take. It excludes the log, whose size
// does not depend on the state.
func (n *Node) StateBytes() (int64, error) {
	return DiskBytes(filepath.Join(n.Dir(), "data", "state"))
}

// DiskBytes returns the space that the files in dir occupy, which a running process may change.
func DiskBytes(dir string) (total int64, err error) {
	err = filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if errors.Is(err, os.ErrNotExist) && path != dir { // a compaction has removed it
			return nil
		}
		if err == nil {
			total += 512 * info.Sys().(*syscall.Stat_t).Blocks // Badger's files are sparse
		}
		return err
	})
	return total, err
}

// RSS returns the node's resident memory, in bytes.
func (n *Node) RSS() (int64, error) {
	if n.run == nil {
		return 0, fmt.Errorf("node %s is not running", n.Name)
	}
	return RSS(n.run.cmd.Process.Pid)
}

// RSS returns the resident memory of a process, in bytes.
func RSS(pid int) (int64, error) { return resident(pid, "VmRSS:") }

// MappedRSS returns the file-backed part of RSS, which the kernel can reclaim.
func MappedRSS(pid int) (int64, error) { return resident(pid, "RssFile:") }

// AnonymousRSS returns the part of RSS that no file backs.
func AnonymousRSS(pid int) (int64, error) { return resident(pid, "RssAnon:") }

func resident(pid int, name string) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 3 && words[0] == name {
			kib, err := strconv.ParseInt(words[1], 10, 64)
			return kib << 10, err
		}
	}
	return 0, errors.New("no " + name + " in /proc")
}

// CPU returns the CPU time that the node has used.
func (n *Node) CPU() (time.Duration, error) {
	if n.run == nil {
		return 0, fmt.Errorf("node %s is not running", n.Name)
	}
	return CPU(n.run.cmd.Process.Pid)
}

// CPU returns the CPU time that a process has used.
func CPU(pid int) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// The command name, in parentheses, may contain any character. utime and stime are fields 14
	// and 15, in hundredths of a second on all Linux systems.
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
	const utime, hundredth = 14 - 3, 10 * time.Millisecond
	if len(fields) <= utime+1 {
		return 0, errors.New("short /proc/stat")
	}
	user, err := strconv.ParseInt(string(fields[utime]), 10, 64)
	system, err2 := strconv.ParseInt(string(fields[utime+1]), 10, 64)
	return time.Duration(user+system) * hundredth, errors.Join(err, err2)
}
