//go:build servers

package docs_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestReadme runs the README's commands in order. "make run" and "entente up" stay in the
// background until the end.
func TestReadme(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // isolates these agents from those of other tests
	ran := 0
	for _, command := range commands(t, "README.md") {
		switch _, other := coveredElsewhere[stripVariables(command)]; {
		case other:
			dryRun(ctx, t, command)
		case command == "make run":
			stop := startInBackground(ctx, t, command)
			defer stop()
			ran++
		case strings.HasPrefix(command, "bin/entente up "):
			stop := startInBackground(ctx, t, strings.Replace(command, "~", t.TempDir(), 1))
			defer stop()
			ran++
		default:
			cmd := shell(ctx, command)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", command, err, out)
			}
			ran++
		}
	}
	if ran < 4 {
		t.Errorf("only %d commands were run", ran)
	}
}

func shell(ctx context.Context, command string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-c", command)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "MAKEFLAGS=")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// dryRun checks that the make target exists.
func dryRun(ctx context.Context, t *testing.T, command string) {
	t.Helper()
	if out, err := shell(ctx, strings.Replace(command, "make ", "make -n ", 1)).CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
}

// startInBackground starts a command and waits until it prints its instructions. stop interrupts it
// like Ctrl-C, and waits for it to exit.
func startInBackground(ctx context.Context, t *testing.T, command string) (stop func()) {
	t.Helper()
	cmd := shell(ctx, command)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	ready := false
	for !ready && lines.Scan() {
		ready = strings.Contains(lines.Text(), "Ctrl-C")
	}
	if !ready {
		t.Errorf("%s exited without printing its instructions: %v\n%s", command, cmd.Wait(), stderr.String())
		return func() {}
	}
	return func() {
		if err := syscall.Kill(-cmd.Process.Pid, syscall.SIGINT); err != nil {
			t.Errorf("interrupt: %v", err)
		}
		_, _ = io.Copy(io.Discard, out) // wait until all processes of the group have exited
		var exit *exec.ExitError        // make exits with an error after an interrupt
		if err := cmd.Wait(); err != nil && !errors.As(err, &exit) {
			t.Errorf("%s: %v", command, err)
		}
		if strings.Contains(stderr.String(), "] Error") {
			t.Errorf("%s reports Ctrl-C as a failure:\n%s", command, stderr.String())
		}
	}
}
