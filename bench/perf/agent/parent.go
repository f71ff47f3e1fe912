package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
)

// process is an agent running in a child process of this program.
type process struct {
	t         *report.Step
	cmd       *exec.Cmd
	requests  io.WriteCloser
	responses *json.Decoder
}

// start runs an agent, which prints its errors to standard error. The process is killed when the step ends.
func start(t *report.Step, cfg childConfig) *process {
	self, err := os.Executable()
	t.Must(err)
	p := &process{t: t, cmd: exec.CommandContext(t, self)}
	p.cmd.Env, p.cmd.Stderr = append(os.Environ(), envAgent+"=1"), os.Stderr
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := p.cmd.StdoutPipe()
	t.Must(err)
	p.requests, err = p.cmd.StdinPipe()
	t.Must(err)
	p.responses = json.NewDecoder(out)
	t.Must(p.cmd.Start())
	t.Cleanup(func() error {
		_ = p.cmd.Wait() // fails after the kill, and after stop
		return nil
	})
	t.Must(json.NewEncoder(p.requests).Encode(cfg))
	return p
}

// call sends a request and waits for the response.
func (p *process) call(action string, n int) (a response) {
	began := time.Now()
	err := json.NewEncoder(p.requests).Encode(request{action, n})
	if err == nil {
		err = p.responses.Decode(&a)
	}
	if err != nil {
		p.t.Must(fmt.Errorf("agent process: %s: %w", action, err))
	}
	if n != 1 { // do not log the hundreds of single edits
		fmt.Fprintf(os.Stderr, "  %s %d: %s\n", action, n, time.Since(began).Round(time.Millisecond))
	}
	return a
}

// stop shuts the agent down cleanly. Its stub system is saved for the next start.
func (p *process) stop() {
	p.t.Must(p.requests.Close())
	p.t.Must(p.cmd.Wait())
}
