//go:build integration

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

// TestReadme types the README's commands in order. make run goes on in the
// background, as the README says, until the end.
func TestReadme(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // no other test finds these agents, and they meet no others
	ran := 0
	for _, command := range commands(t, "README.md") {
		switch _, other := elsewhere[base(command)]; {
		case other:
			dry(ctx, t, command)
		case command == "make run":
			stop := background(ctx, t, command)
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
	cmd.Env = append(os.Environ(), "GOFLAGS=-buildvcs=false", "MAKEFLAGS=")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// dry checks that make knows the target.
func dry(ctx context.Context, t *testing.T, command string) {
	t.Helper()
	if out, err := shell(ctx, strings.Replace(command, "make ", "make -n ", 1)).CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
}

// background starts a command and waits until it has said what to try; stop
// interrupts it as Ctrl-C does, and wants a graceful end.
func background(ctx context.Context, t *testing.T, command string) (stop func()) {
	t.Helper()
	cmd := shell(ctx, command)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	said := false
	for !said && lines.Scan() {
		said = strings.Contains(lines.Text(), "Ctrl-C")
	}
	if !said {
		t.Errorf("%s ended without saying what to try: %v\n%s", command, cmd.Wait(), complaints.String())
		return func() {}
	}
	return func() {
		if err := syscall.Kill(-cmd.Process.Pid, syscall.SIGINT); err != nil {
			t.Errorf("interrupt: %v", err)
		}
		_, _ = io.Copy(io.Discard, out) // until every process of the group has ended
		var exit *exec.ExitError        // make reports the interrupt in its own way
		if err := cmd.Wait(); err != nil && !errors.As(err, &exit) {
			t.Errorf("%s: %v", command, err)
		}
	}
}
