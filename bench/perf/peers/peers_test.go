package main

import (
	"bytes"
	"context"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
)

// memory is a mergingStore in a map. With keepFirst, it wrongly ignores all but the first write of
// a register.
type memory struct {
	keepFirst bool

	mu   sync.Mutex
	rows map[uint32][]byte
}

func (m *memory) Apply(_ context.Context, ops []workload.Op) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range ops {
		b := encode(&ops[i])
		if old := m.rows[ops[i].Register]; m.keepFirst && old != nil || bytes.Compare(old, b) > 0 {
			continue
		}
		m.rows[ops[i].Register] = b
	}
	return nil
}

func (m *memory) Read(_ context.Context, register uint32) (workload.Version, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return decode(m.rows[register])
}

func TestDriveDetectsWrongWinners(t *testing.T) {
	s := &settings{Registers: 320, Window: 50 * time.Millisecond, Seed: 1}
	got, err := drive(t.Context(), s, &memory{rows: map[uint32][]byte{}}, load{clients: 8, batch: 16})
	if err != nil || got.rate <= 0 {
		t.Errorf("%v fields/s, %v", got.rate, err)
	}
	_, err = drive(t.Context(), s, &memory{keepFirst: true, rows: map[uint32][]byte{}}, load{clients: 8, batch: 16})
	if err == nil || !strings.Contains(err.Error(), " has ") {
		t.Errorf("drive = %v, want a mismatch for a store that keeps the first version", err)
	}
}

// The etcd store relies on encoded values sorting in version order.
func TestEncodedOrder(t *testing.T) {
	value := make([]byte, workload.ValueBytes)
	var ops []workload.Op
	for _, stamp := range []uint64{1, 255, 256, 1 << 40} {
		for writer := range workload.MaxWriters {
			ops = append(ops, workload.Op{Stamp: stamp, Writer: writer, Value: value})
		}
	}
	for i := range ops {
		v, err := decode(encode(&ops[i]))
		if err != nil || v != (workload.Version{Stamp: ops[i].Stamp, Writer: ops[i].Writer}) {
			t.Errorf("%+v, %v", v, err)
		}
		if i > 0 && bytes.Compare(encode(&ops[i-1]), encode(&ops[i])) >= 0 {
			t.Errorf("%+v is not before %+v", ops[i-1], ops[i])
		}
	}
	if _, err := decode([]byte("short")); err == nil {
		t.Error("decode accepted a short value")
	}
}

func TestTable(t *testing.T) {
	s := &settings{Flags: report.Flags{Rounds: 1}, Registers: 100, Window: time.Second}
	all := []system{{name: hubName, nodes: 3, durability: majority}, {name: "other", nodes: 1, durability: "none"}}
	r := &report.Run{}
	r.Add(hubName, "ops/s", 300)
	r.Add("other", "ops/s", 100)
	if got := table(s, r, all); !strings.Contains(got, "| 3.00 ") || !strings.Contains(got, "| none ") {
		t.Errorf("%s", got)
	}
}

func TestSystemsAndArgumentsAreValidated(t *testing.T) {
	names := map[string]bool{}
	for _, system := range systems() {
		if names[system.name] || system.durability == "" || system.nodes == 0 {
			t.Errorf("system %q is a duplicate or incomplete", system.name)
		}
		names[system.name] = true
	}
	for _, args := range [][]string{{"-rounds", "0"}, {"extra"}, {"-registers", "1"}, {"-only", "unknown"}} {
		if err := run(t.Context(), args, os.Stdout); err == nil {
			t.Errorf("run accepted %v", args)
		}
	}
}

// delayed is a watchedStore that reports each value after a delay.
type delayed struct {
	memory
	delay time.Duration
	seen  func([]byte)
}

func (d *delayed) Watch(_ context.Context, seen func([]byte)) error {
	d.seen = seen
	return nil
}

func (d *delayed) Apply(ctx context.Context, ops []workload.Op) error {
	if d.seen != nil {
		time.AfterFunc(d.delay, func() { d.seen(encode(&ops[0])) })
	}
	return d.memory.Apply(ctx, ops)
}

func TestLatencyEndsAtTheWatcher(t *testing.T) {
	s := &settings{Registers: 320, Window: 50 * time.Millisecond, Seed: 1}
	to := &delayed{memory: memory{rows: map[uint32][]byte{}}, delay: 20 * time.Millisecond}
	got, err := drive(t.Context(), s, to, load{clients: 8, batch: 16})
	if err != nil {
		t.Fatal(err)
	}
	if fastest := got.latencies.Quantile(0); fastest < to.delay {
		t.Errorf("the lowest latency is %s, want at least %s", fastest, to.delay)
	}
}
