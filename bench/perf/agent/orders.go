package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strconv"
	"strings"
	"time"
)

// orderMax bounds every order.
const orderMax = 30 * time.Minute

// profiled obeys, and writes down what that cost, if somebody wants to know.
func (s *staff) profiled(o order) (answer, error) {
	if s.profile == "" {
		return s.obey(o)
	}
	base := filepath.Join(s.profile, fmt.Sprintf("%s-%d-%d", o.Do, o.N, time.Now().UnixMilli()))
	cpu, err := os.Create(base + ".cpu")
	if err != nil {
		return answer{}, err
	}
	defer cpu.Close()
	if err := pprof.StartCPUProfile(cpu); err != nil {
		return answer{}, err
	}
	a, err := s.obey(o)
	pprof.StopCPUProfile()
	heap, errHeap := os.Create(base + ".heap")
	if errHeap != nil {
		return a, errors.Join(err, errHeap)
	}
	defer heap.Close()
	return a, errors.Join(err, pprof.WriteHeapProfile(heap))
}

// obey carries out an order.
func (s *staff) obey(o order) (answer, error) {
	switch o.Do {
	case "fill":
		return s.capture(o.N, "shared", func() { s.desk.add(o.N) })
	case "edit":
		return s.capture(o.N, "edited", func() { s.desk.edit(o.N) })
	case "scan":
		return s.scan()
	case "apply":
		return s.apply(o.N)
	case "singles":
		return s.singles(o.N)
	case "written":
		return s.written(o.N)
	}
	return answer{}, fmt.Errorf("unknown order %q", o.Do)
}

// until polls for a condition that costs nothing to ask.
func until(what string, ok func() bool) error {
	for deadline := time.Now().Add(orderMax); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			return fmt.Errorf("not within %s: %s", orderMax, what)
		}
	}
	return nil
}

// capture times how long n records take that people made or changed, until they
// are on the agent's disk as ops, and until the hub has all of these.
func (s *staff) capture(n int, kind string, change func()) (answer, error) {
	captured, acked := s.noticed(kind)+n, s.acked.Load()+int64(n)
	change()
	began := time.Now()
	_ = s.agent.Admin().Poll(context.Background())
	if err := until(fmt.Sprintf("%d of kind %s", n, kind), func() bool { return s.noticed(kind) >= captured }); err != nil {
		return answer{}, err
	}
	a := answer{Seconds: time.Since(began).Seconds()}
	err := errors.Join(until("acks", func() bool { return s.acked.Load() >= acked }), s.rest())
	a.Acked = time.Unix(0, s.last.Load()).Sub(began).Seconds()
	return a, err
}

// rest waits until nothing waits any more.
func (s *staff) rest() error {
	var problem error
	err := until("rest", func() bool {
		status, err := s.agent.Admin().Status(context.Background())
		if err != nil {
			problem = err
			return true
		}
		p, d := status.Pacts[0], status.Systems[0]
		if status.Hub.Connected && p.Outbox == 0 && p.Cursor == p.Head && d.PendingReads == 0 && d.PendingWrites == 0 {
			return true
		}
		time.Sleep(100 * time.Millisecond)
		return false
	})
	return errors.Join(err, problem)
}

// scan times a listing of everything when nothing has changed.
func (s *staff) scan() (answer, error) {
	end := s.desk.again()
	began := time.Now()
	_ = s.agent.Admin().Poll(context.Background())
	for {
		if err := until("listing", func() bool { return s.desk.listed.Load() >= end-pageRefs }); err != nil {
			return answer{}, err
		}
		_ = s.agent.Admin().Poll(context.Background()) // the place is known to be committed when the next listing begins there
		if s.desk.listed.Load() >= end {
			return answer{Seconds: time.Since(began).Seconds()}, nil
		}
		time.Sleep(time.Millisecond)
	}
}

// apply times n records from the first that is written to the last.
func (s *staff) apply(n int) (answer, error) {
	var first, last time.Time
	timeout := time.After(orderMax)
	for i := range n {
		select {
		case w := <-s.desk.wrote:
			if last = w.at; i == 0 {
				first = w.at
			}
		case <-timeout:
			return answer{}, fmt.Errorf("%d of %d records were written", i, n)
		}
	}
	return answer{Seconds: last.Sub(first).Seconds()}, s.rest()
}

// singles times n edits one after another until the hub's ack; the agent is told
// of each, as by a webhook.
func (s *staff) singles(n int) (answer, error) {
	var a answer
	for range n {
		acked := s.acked.Load()
		began := time.Now()
		s.desk.edit(1)
		_ = s.agent.Admin().Poll(context.Background())
		if err := until("an ack", func() bool { return s.acked.Load() > acked }); err != nil {
			return a, err
		}
		a.Each = append(a.Each, time.Unix(0, s.last.Load()).Sub(began).Seconds())
		time.Sleep(5 * time.Millisecond)
	}
	return a, nil
}

// written times n single edits of somebody else from his system to this one
// (Each), and in the second half from the arrival here of the slice of the feed that
// told it.
func (s *staff) written(n int) (answer, error) {
	var a answer
	var fromFeed []float64
	for range n {
		select {
		case w := <-s.desk.wrote:
			stamp, _, _ := strings.Cut(w.text, " ")
			at, err := strconv.ParseInt(stamp, 10, 64)
			if err != nil {
				return a, err
			}
			a.Each = append(a.Each, w.at.Sub(time.Unix(0, at)).Seconds())
			fromFeed = append(fromFeed, w.at.Sub(time.Unix(0, s.desk.fedSince(at))).Seconds())
		case <-time.After(orderMax):
			return a, errors.New("nothing was written")
		}
	}
	a.Each = append(a.Each, fromFeed...)
	return a, nil
}
