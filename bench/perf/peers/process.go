package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// processes are the nodes of one system. They are killed when this process exits.
type processes struct {
	dir  string
	cmds []*exec.Cmd
}

// start starts cmd with its output in a log file in p.dir.
func (p *processes) start(name string, cmd *exec.Cmd) error {
	log, err := os.OpenFile(filepath.Join(p.dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close() // the child has its own copy
	cmd.Stdout, cmd.Stderr = log, log
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	p.cmds = append(p.cmds, cmd)
	return nil
}

// kill kills all processes.
func (p *processes) kill() {
	for _, cmd := range p.cmds {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // always fails after Kill
	}
}

// logs returns the end of every log file, for use in an error message.
func (p *processes) logs() string {
	const maxBytes = 1500
	var b strings.Builder
	files, _ := filepath.Glob(filepath.Join(p.dir, "*.log"))
	for _, file := range files {
		text, _ := os.ReadFile(file)
		fmt.Fprintf(&b, "\n%s:\n%s", filepath.Base(file), text[max(0, len(text)-maxBytes):])
	}
	return b.String()
}

// freePorts returns loopback ports that were free a moment ago.
func freePorts(n int) ([]int, error) {
	var out []int
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // keep all open, so that no port is returned twice
		address, ok := l.Addr().(*net.TCPAddr)
		if !ok {
			return nil, errors.New("no TCP address")
		}
		out = append(out, address.Port)
	}
	return out, nil
}

// onPath returns a function that fails if program is not installed.
func onPath(program string) func() error {
	return func() error {
		_, err := exec.LookPath(program)
		return err
	}
}
