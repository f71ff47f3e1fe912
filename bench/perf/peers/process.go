package main

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
)

// trial is one round of one system. Its processes are killed when the step ends, or this process exits.
type trial struct {
	*report.Step
	s   *settings
	dir string
	all []*rig.Process
}

// start runs a command with one more environment variable.
func (t *trial) start(name, variable string, command ...string) {
	process := &rig.Process{Dir: t.dir, Name: name, Command: command, Env: []string{variable}}
	t.all = append(t.all, process)
	t.Must(process.Launch())
	t.Cleanup(process.Kill)
}

// await repeats check, each time with a timeout, until it succeeds. Its error has the end of every log.
func (t *trial) await(check func(context.Context) error) {
	err := rig.Await(t, func() error {
		try, cancel := context.WithTimeout(t, 5*time.Second)
		defer cancel()
		return check(try)
	})
	if err != nil {
		for _, process := range t.all {
			err = fmt.Errorf("%w\n%s:\n%s", err, process.Name, process.LogTail())
		}
	}
	t.Must(err)
}

// drive calls the function of that name, and fails the step on an error.
func (t *trial) drive(to store, l load) result {
	got, err := drive(t, t.s, to, l)
	t.Must(err)
	return got
}

// freePorts returns loopback ports that were free a moment ago.
func (t *trial) freePorts(n int) []int {
	var out []int
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		t.Must(err)
		defer l.Close() // keep all open, so that no port is returned twice
		out = append(out, l.Addr().(*net.TCPAddr).Port)
	}
	return out
}
