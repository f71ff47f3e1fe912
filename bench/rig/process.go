package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Process is a program with a directory, which can be started several times. It dies with its parent. Launch must
// not run concurrently with another method.
type Process struct {
	// Dir is the working directory. The output is appended to Name.log there.
	Dir, Name string
	// Command is the program and its first arguments. A test can put a wrapper in front, such as env or unshare.
	Command []string
	// Env has further environment variables.
	Env []string

	cmd  *exec.Cmd // nil before the first Launch
	done chan struct{}
	err  error // set before done is closed
}

// StartProcess runs a program in dir until the test ends. Its output goes to NAME.log there.
func StartProcess(tb testing.TB, dir, name string, command ...string) *Process {
	tb.Helper()
	p := &Process{Dir: dir, Name: name, Command: command}
	Must(tb, p.Launch())
	tb.Cleanup(func() { Must(tb, p.Kill()) })
	return p
}

func (p *Process) command(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.Command[0], slices.Concat(p.Command[1:], args)...)
	cmd.Dir = p.Dir
	cmd.Env = append(cmd.Environ(), p.Env...)
	return cmd
}

// Launch starts the program in the background. An earlier run must have ended.
func (p *Process) Launch(args ...string) error {
	if p.Running() {
		return fmt.Errorf("%s in %s is already running", p.Name, p.Dir)
	}
	log, err := os.OpenFile(p.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close() // the child has its own copy
	cmd, done := p.command(context.Background(), args), make(chan struct{})
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", p.Name, err)
	}
	p.cmd, p.done = cmd, done
	go func() {
		p.err = cmd.Wait()
		close(done)
	}()
	return nil
}

// Exec runs the program once more, to its end, and returns its standard output. The error has both outputs.
func (p *Process) Exec(ctx context.Context, args ...string) (string, error) {
	var stdout, stderr strings.Builder
	cmd := p.command(ctx, args)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(cmd.Path), strings.Join(cmd.Args[1:], " "), err, &stdout, &stderr)
	}
	return stdout.String(), nil
}

// Running reports whether the process exists, even if it is paused.
func (p *Process) Running() bool {
	select {
	case <-p.done:
		return false
	default:
		return p.cmd != nil
	}
}

// Kill sends SIGKILL and waits for the process to exit. It returns nil if it is not running.
func (p *Process) Kill() error {
	if !p.Running() {
		return nil
	}
	if err := p.signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.done
	return nil
}

// Stop sends SIGTERM, also to a paused process, and returns its exit error. After grace it kills the process.
func (p *Process) Stop(grace time.Duration) error {
	if err := errors.Join(p.cmd.Process.Signal(syscall.SIGTERM), p.Resume()); err != nil {
		return err
	}
	select {
	case <-p.done:
		return p.err
	case <-time.After(grace):
		return errors.Join(fmt.Errorf("still running %s after SIGTERM", grace), p.Kill())
	}
}

// Pause suspends the process until Resume. It returns nil if the process has exited.
func (p *Process) Pause() error { return p.signal(syscall.SIGSTOP) }

// Resume continues the process, if it is paused.
func (p *Process) Resume() error { return p.signal(syscall.SIGCONT) }

// Dump makes a Go process print all goroutine stacks and exit.
func (p *Process) Dump() error { return p.signal(syscall.SIGQUIT) }

func (p *Process) signal(s syscall.Signal) error {
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// PID returns the ID of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// ExitCode returns the exit code, or -1 if the process is running or was ended by a signal.
func (p *Process) ExitCode() int {
	if p.Running() {
		return -1
	}
	return p.cmd.ProcessState.ExitCode()
}

func (p *Process) logFile() string { return filepath.Join(p.Dir, p.Name+".log") }

// Log returns the output of all runs.
func (p *Process) Log() string {
	text, _ := os.ReadFile(p.logFile()) // empty before the first run
	return string(text)
}

// LogTail returns the last bytes of Log, for an error message.
func (p *Process) LogTail() string {
	const maxBytes = 4000
	text := p.Log()
	return text[max(0, len(text)-maxBytes):]
}

// WaitFor is like the function Await, but also fails when the process exits.
func (p *Process) WaitFor(ctx context.Context, check func() error) error {
	var exited error
	err := Await(ctx, func() error {
		if !p.Running() {
			exited = fmt.Errorf("%s in %s has exited with %d:\n%s", p.Name, p.Dir, p.ExitCode(), p.LogTail())
			return nil
		}
		return check()
	})
	return errors.Join(exited, err)
}
