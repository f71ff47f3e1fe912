package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/entente-sync/entente/bench/perf/hub/nodes"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
)

// process is an agent in a process of its own, which is this very program.
type process struct {
	cmd     *exec.Cmd
	orders  io.WriteCloser
	answers *json.Decoder
	log     string
}

// settle makes the directory of a site's agent.
func settle(c *nodes.Cluster, dir string, site crdt.Site, poll time.Duration, profile string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := c.Issue(identity.Agent{Site: site, Name: "main"}, dir); err != nil {
		return err
	}
	text, err := json.Marshal(place{string(site), c.Nodes[0].Agents, int(poll.Milliseconds()), profile})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "place.json"), text, 0o600)
}

// start runs the agent of a directory.
func start(dir string) (*process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{cmd: exec.Command(self), log: filepath.Join(dir, "agent.log")}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close() // the child has its own copy
	p.cmd.Env, p.cmd.Stderr = append(os.Environ(), envAgent+"="+dir), log
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if p.orders, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	p.answers = json.NewDecoder(bufio.NewReader(out))
	return p, p.cmd.Start()
}

// ask has the agent do something, and waits until it has.
func (p *process) ask(do string, n int) (a answer, err error) {
	began := time.Now()
	if err := json.NewEncoder(p.orders).Encode(order{do, n}); err != nil {
		return a, p.explain(err)
	}
	if err := p.answers.Decode(&a); err != nil {
		return a, p.explain(err)
	}
	if a.Error != "" {
		return a, fmt.Errorf("%s: %s", do, a.Error)
	}
	if n != 1 { // single edits come in hundreds
		fmt.Fprintf(os.Stderr, "  %s %d: %s\n", do, n, time.Since(began).Round(time.Millisecond))
	}
	return a, nil
}

func (p *process) explain(err error) error {
	text, _ := os.ReadFile(p.log)
	return fmt.Errorf("the agent's process: %w\n%s", err, text[max(0, len(text)-2000):])
}

// stop ends the agent as an operator does; its system is kept.
func (p *process) stop() error {
	if err := p.orders.Close(); err != nil {
		return err
	}
	if err := p.cmd.Wait(); err != nil {
		return p.explain(err)
	}
	return nil
}

// kill ends it at once; one that ended is no error.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait() // it was killed
}

// memory returns what is resident, and how much of that is mapped files.
func (p *process) memory() (all, mapped float64, err error) {
	a, errAll := nodes.RSS(p.cmd.Process.Pid)
	m, errMapped := nodes.MappedRSS(p.cmd.Process.Pid)
	return float64(a), float64(m), errors.Join(errAll, errMapped)
}

// idle returns the milliseconds of processor time a second while nothing happens.
func (p *process) idle(ctx context.Context, window time.Duration) (float64, error) {
	before, err := nodes.CPU(p.cmd.Process.Pid)
	if err != nil {
		return 0, err
	}
	select {
	case <-time.After(window):
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	after, err := nodes.CPU(p.cmd.Process.Pid)
	return float64((after - before).Milliseconds()) / window.Seconds(), err
}
