package realtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// startAttempts allows for a server that exits before it responds, which happens on
// a busy machine. Each attempt starts from a fresh database.
const startAttempts = 3

// listenerFD is the file descriptor of the inherited listener.
const listenerFD = 3

// instance is a server process with its own directory.
type instance struct {
	dir          string
	port         int
	owner        *syscall.Credential
	env          []string
	cmd          *exec.Cmd
	exit         chan struct{} // closed when cmd has exited
	watchdog     *exec.Cmd
	watchdogPipe io.Closer // closing it makes the watchdog kill the server and clean up
}

// newInstance makes an empty directory that belongs to www-data. It needs the files that a package installs.
func newInstance(name, pkg string, files ...string) (*instance, error) {
	if err := requireFiles(pkg, files...); err != nil {
		return nil, err
	}
	owner, err := webUser()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "entente-"+name+"-")
	if err != nil {
		return nil, err
	}
	in := &instance{dir: dir, owner: owner, env: []string{
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"HOME=" + dir, "TMPDIR=" + filepath.Join(dir, "tmp"), "TZ=UTC", "LANG=C.UTF-8",
	}}
	if err := errors.Join(in.chown(dir), in.mkdir("tmp", "log")); err != nil {
		os.RemoveAll(dir)
		return nil, err
	}
	return in, nil
}

// webUser returns the account that Debian runs web applications as.
func webUser() (*syscall.Credential, error) {
	u, err := user.Lookup("www-data")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("%w: starting a server as www-data requires root", ErrUnavailable)
	}
	uid, errUID := strconv.ParseUint(u.Uid, 10, 32)
	gid, errGID := strconv.ParseUint(u.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, errors.Join(errUID, errGID)
}

// requireFiles returns ErrUnavailable when one of paths is missing.
func requireFiles(system string, paths ...string) error {
	for _, p := range paths {
		if _, err := os.Stat(p); err != nil {
			return fmt.Errorf("%w: %s: %w", ErrUnavailable, system, err)
		}
	}
	return nil
}

func (in *instance) path(name string) string { return filepath.Join(in.dir, name) }

func (in *instance) chown(path string) error {
	return os.Chown(path, int(in.owner.Uid), int(in.owner.Gid))
}

func (in *instance) mkdir(names ...string) error {
	for _, n := range names {
		for d := n; d != "."; d = filepath.Dir(d) {
			if err := os.MkdirAll(in.path(d), 0o755); err != nil {
				return err
			}
			if err := in.chown(in.path(d)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (in *instance) write(name string, content []byte) error {
	if err := os.WriteFile(in.path(name), content, 0o600); err != nil {
		return err
	}
	return in.chown(in.path(name))
}

// copyDatabase copies the SQLite file that Debian's package made.
func (in *instance) copyDatabase(from, name string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return in.write(name, b)
}

// command prepares a process of this instance, in a process group of its own.
func (in *instance) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = in.dir
	cmd.Env = slices.Clone(in.env)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: in.owner}
	return cmd
}

// start runs the command that build returns for a port, and waits until the path
// ready responds with 200. build is called for each attempt and must not depend on
// files from an earlier one.
func (in *instance) start(ctx context.Context, build func(port int) (*exec.Cmd, error), ready string) error {
	var failures error
	for attempt := range startAttempts {
		err := in.tryStart(ctx, build, ready)
		if err == nil {
			return nil
		}
		log, _ := os.ReadFile(in.path("server.log"))
		failures = errors.Join(failures, fmt.Errorf("attempt %d: %w\n%s", attempt+1, err, log[max(0, len(log)-4096):]))
		if ctx.Err() != nil {
			break
		}
		in.terminate(false)
	}
	return failures
}

func (in *instance) tryStart(ctx context.Context, build func(port int) (*exec.Cmd, error), ready string) error {
	listener, err := in.listen()
	if err != nil {
		return err
	}
	defer listener.Close()
	cmd, err := build(in.port)
	if err != nil {
		return err
	}
	cmd.ExtraFiles = []*os.File{listener}
	if err := in.run(cmd); err != nil {
		return err
	}
	// Now only the server holds the listener, so connections fail once it exits.
	listener.Close()
	return in.waitReady(ctx, in.url()+ready)
}

// listen opens the listener that the server inherits. Passing only a free port number would let
// another process bind it during the seconds that the server needs to start.
func (in *instance) listen() (*os.File, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer l.Close()
	in.port = l.Addr().(*net.TCPAddr).Port
	f, err := l.(*net.TCPListener).File()
	if err != nil {
		return nil, err
	}
	if err := syscall.SetNonblock(int(f.Fd()), false); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (in *instance) url() string { return fmt.Sprintf("http://127.0.0.1:%d", in.port) }

func (in *instance) run(cmd *exec.Cmd) error {
	log, err := os.Create(in.path("server.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	in.cmd, in.exit = cmd, make(chan struct{})
	go func() {
		_ = cmd.Wait() // always killed; the log explains an earlier exit
		close(in.exit)
	}()
	// The watchdog has its own process group, so that it survives this process.
	in.watchdog = exec.Command("/bin/sh", "-c", `cat >/dev/null; kill -s KILL -- "-$1"; read keep <"$2/keep" || rm -rf -- "$2"`,
		"watchdog", strconv.Itoa(cmd.Process.Pid), in.dir)
	in.watchdog.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if in.watchdogPipe, err = in.watchdog.StdinPipe(); err == nil {
		err = in.watchdog.Start()
	}
	if err != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
	return err
}

// terminate kills the server's process group, waits for the server, and optionally
// removes the directory.
func (in *instance) terminate(remove bool) {
	if in.watchdog == nil {
		if remove {
			os.RemoveAll(in.dir)
		}
		return
	}
	if !remove {
		_ = os.WriteFile(in.path("keep"), []byte("keep\n"), 0o600)
	}
	_ = syscall.Kill(-in.cmd.Process.Pid, syscall.SIGKILL)
	<-in.exit
	_ = in.watchdogPipe.Close()
	_ = in.watchdog.Wait() // its exit code is that of rm
	in.watchdog = nil
	_ = os.Remove(in.path("keep"))
}

// Close kills the server with all its processes and removes its directory.
// Calling it again does nothing.
func (in *instance) Close() error {
	in.terminate(true)
	if _, err := os.Stat(in.dir); err == nil {
		return fmt.Errorf("%s was not removed", in.dir)
	}
	return nil
}

// waitReady polls url until it responds with 200, the server exits, or ctx ends.
func (in *instance) waitReady(ctx context.Context, url string) error {
	for !isReady(ctx, url) {
		select {
		case <-in.exit:
			return fmt.Errorf("%s exited before it responded on %s", filepath.Base(in.cmd.Path), url)
		case <-ctx.Done():
			return fmt.Errorf("%s does not respond on %s: %w", filepath.Base(in.cmd.Path), url, ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
	return nil
}

// isReady makes one request. It needs a timeout, because the listener accepts
// connections before the server is running.
func isReady(ctx context.Context, url string) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	_, _ = io.Copy(io.Discard, res.Body)
	res.Body.Close()
	return res.StatusCode == http.StatusOK
}

// runScript runs a command of an instance to completion and returns its standard output.
func runScript(ctx context.Context, cmd *exec.Cmd) ([]byte, error) {
	var out, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
	defer stop()
	if err := cmd.Wait(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd.Path, err, stderr.Bytes())
	}
	return out.Bytes(), nil
}
