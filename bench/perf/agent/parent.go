package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// process is an agent running in a child process of this program.
type process struct {
	cmd       *exec.Cmd
	requests  io.WriteCloser
	responses *json.Decoder
}

// start runs an agent, which prints its errors to standard error. The process is killed when ctx ends.
func start(ctx context.Context, cfg childConfig) (*process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{cmd: exec.CommandContext(ctx, self)}
	p.cmd.Env, p.cmd.Stderr = append(os.Environ(), envAgent+"=1"), os.Stderr
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if p.requests, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	p.responses = json.NewDecoder(out)
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	return p, json.NewEncoder(p.requests).Encode(cfg)
}

// call sends a request and waits for the response.
func (p *process) call(action string, n int) (a response, err error) {
	began := time.Now()
	if err = json.NewEncoder(p.requests).Encode(request{action, n}); err == nil {
		err = p.responses.Decode(&a)
	}
	if err != nil {
		return a, fmt.Errorf("agent process: %s: %w", action, err)
	}
	if n != 1 { // do not log the hundreds of single edits
		fmt.Fprintf(os.Stderr, "  %s %d: %s\n", action, n, time.Since(began).Round(time.Millisecond))
	}
	return a, nil
}

// stop shuts the agent down cleanly. Its stub system is saved for the next start.
func (p *process) stop() error {
	if err := p.requests.Close(); err != nil {
		return err
	}
	return p.cmd.Wait()
}

// kill kills the process, if it is still running.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait() // always fails after Kill
}
