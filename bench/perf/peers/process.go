package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// processes are the nodes of one system. They are killed when this process exits.
type processes struct {
	dir string
	all []*rig.Process
}

// start runs a command with one more environment variable.
func (p *processes) start(name, variable string, command ...string) error {
	process := &rig.Process{Dir: p.dir, Name: name, Command: command, Env: []string{variable}}
	p.all = append(p.all, process)
	return process.Launch()
}

// remove kills all processes and deletes their directory.
func (p *processes) remove() (err error) {
	for _, process := range p.all {
		err = errors.Join(err, process.Kill())
	}
	return errors.Join(err, os.RemoveAll(p.dir))
}

// await repeats check, each time with a timeout, until it succeeds. Its error has the end of every log.
func (p *processes) await(ctx context.Context, check func(context.Context) error) error {
	err := rig.Await(ctx, func() error {
		try, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		return check(try)
	})
	if err != nil {
		for _, process := range p.all {
			err = fmt.Errorf("%w\n%s:\n%s", err, process.Name, process.LogTail())
		}
	}
	return err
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
		out = append(out, l.Addr().(*net.TCPAddr).Port)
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
