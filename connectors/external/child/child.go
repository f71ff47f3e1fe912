// Package child runs a program that does not inherit this process's environment and does not outlive
// it, even if this process is killed. The same holds for the processes that the program starts, unless
// they leave its process group.
//
// It imports nothing else of connectors.
package child

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"time"
)

// Config describes a program.
type Config struct {
	// Command is an absolute path, or a name in PATH.
	Command string
	Args    []string
	// Dir is the working directory. Empty means that of this process.
	Dir string
	// Env is added to the few variables that every program needs, such as PATH.
	Env map[string]string
	// Input is written to standard input, which then stays open until Stop.
	Input []byte
	// Stdout and Stderr are called for each line of output, possibly at the same time. A line of more
	// than MaxLineBytes is replaced with a remark, because a part of it may hold a part of a secret.
	Stdout, Stderr func(line string)
}

// MaxLineBytes limits a line of output.
const MaxLineBytes = 8 << 10

// inherited lists the variables that are passed on. Those from SYSTEMROOT on are for Windows.
var inherited = []string{
	"PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR",
	"SYSTEMROOT", "PATHEXT", "COMSPEC", "TEMP", "TMP", "USERPROFILE", "APPDATA", "LOCALAPPDATA",
}

// Process is a running program.
type Process struct {
	cmd   *exec.Cmd
	stdin io.Closer
	group *group
	done  chan struct{}
}

// Start starts a program. The caller must call Stop once, even if the program has exited.
func Start(c Config) (*Process, error) {
	cmd := exec.Command(c.Command, c.Args...)
	cmd.Dir, cmd.Env = c.Dir, []string{} // nil would pass on everything
	for _, name := range inherited {
		if v, ok := os.LookupEnv(name); ok {
			cmd.Env = append(cmd.Env, name+"="+v)
		}
	}
	for name, v := range c.Env {
		cmd.Env = append(cmd.Env, name+"="+v)
	}
	stdout, stderr := &lineWriter{emit: c.Stdout}, &lineWriter{emit: c.Stderr}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	cmd.WaitDelay = 200 * time.Millisecond // the program's own children may keep its output open
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	g, err := startInGroup(cmd)
	if err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, stdin: stdin, group: g, done: make(chan struct{})}
	go func() { _, _ = stdin.Write(c.Input) }() // fails only if the program has exited
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // see Status
		stdout.flush()
		stderr.flush()
	}()
	return p, nil
}

// PID returns the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done is closed when the program has exited and its output has been passed on.
func (p *Process) Done() <-chan struct{} { return p.done }

// Status describes how the program ended: "exit status 1". Call it only after Done is closed.
func (p *Process) Status() string { return p.cmd.ProcessState.String() }

// Stop closes the program's input and gives it time to exit. It then kills the program and its
// children, and waits for it.
func (p *Process) Stop(grace time.Duration) {
	_ = p.stdin.Close() // Wait may have closed it
	select {
	case <-p.done:
	case <-time.After(grace):
	}
	p.group.kill()
	_ = p.cmd.Process.Kill() // in case it has left the group
	<-p.done
}

// lineWriter splits output into lines.
type lineWriter struct {
	emit func(string)
	line []byte // at most one byte more than MaxLineBytes
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		text, ended := bytes.CutSuffix(part, []byte("\n"))
		w.line = append(w.line, text[:min(len(text), MaxLineBytes+1-len(w.line))]...)
		if ended {
			w.flush()
		}
	}
	return len(p), nil
}

func (w *lineWriter) flush() {
	if len(w.line) > MaxLineBytes {
		w.emit("(a long line was left out)")
	} else if len(w.line) > 0 {
		w.emit(string(bytes.TrimSuffix(w.line, []byte("\r"))))
	}
	w.line = w.line[:0]
}
