package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	system   = "desk"
	envAgent = "ENTENTE_BENCH_AGENT" // the directory of an agent that this process is to be
)

// order is what the parent asks of an agent's process, a line of JSON each.
type order struct {
	Do string
	N  int
}

// answer is what came of it.
type answer struct {
	Seconds float64   `json:",omitempty"`
	Acked   float64   `json:",omitempty"` // seconds until the hub had acked all
	Each    []float64 `json:",omitempty"` // seconds of single edits
	Error   string    `json:",omitempty"`
}

// place is what an agent's directory holds besides certificates.
type place struct {
	Site, Hub  string
	PollMillis int
	Profile    string // directory for a profile of each order, "" for none
}

// staff is one agent with its desk, in this process.
type staff struct {
	desk    *desk
	agent   *agent.Agent
	profile string
	acked   atomic.Int64         // ops that the hub applied
	last    atomic.Int64         // Unix nanoseconds of the newest ack
	count   *prometheus.Registry // of what the agent decided
}

// child is an agent's process, if this process is to be one: it does what is asked
// on its standard input until that ends.
func child() {
	dir := os.Getenv(envAgent)
	if dir == "" {
		return
	}
	if err := work(dir); err != nil {
		fmt.Fprintln(os.Stderr, "agent:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func work(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "place.json"))
	if err != nil {
		return err
	}
	var at place
	if err := json.Unmarshal(text, &at); err != nil {
		return err
	}
	s := &staff{desk: newDesk(), profile: at.Profile, count: prometheus.NewRegistry()}
	if err := s.restore(dir); err != nil {
		return err
	}
	if err := s.open(dir, &at); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	go cmdutil.TuneMemory(ctx) // as entente agent run does
	ended := make(chan error, 1)
	go func() { ended <- s.agent.Run(ctx) }()
	err = s.serve()
	stop()
	return errors.Join(err, <-ended, s.agent.Close(), s.keep(dir))
}

// serve does what is asked until nobody asks any more.
func (s *staff) serve() error {
	answers := json.NewEncoder(os.Stdout)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var o order
		if err := json.Unmarshal(lines.Bytes(), &o); err != nil {
			return err
		}
		a, err := s.profiled(o)
		if err != nil {
			a.Error = err.Error()
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
	}
	return nil
}

// Register implements prometheus.Registerer: of all that the agent counts, only
// what it decided is looked at, which reads no store.
func (s *staff) Register(c prometheus.Collector) error {
	if _, ok := c.(*prometheus.CounterVec); !ok {
		return nil
	}
	return s.count.Register(c)
}

// MustRegister implements prometheus.Registerer.
func (s *staff) MustRegister(...prometheus.Collector) {}

// Unregister implements prometheus.Registerer.
func (s *staff) Unregister(prometheus.Collector) bool { return true }

// noticed is how many notices of a kind there were.
func (s *staff) noticed(kind string) (n int) {
	families, _ := s.count.Gather() // a counter always can
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if label.GetName() == "kind" && label.GetValue() == kind {
					n += int(m.GetCounter().GetValue())
				}
			}
		}
	}
	return n
}

func (s *staff) open(dir string, at *place) error {
	read := func(name string) []byte {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil // what reads it complains
		}
		return text
	}
	tls, err := authority.TLSConfig(authority.Pair{CertPEM: read("agent.crt"), KeyPEM: read("agent.key")}, read("ca.crt"))
	if err != nil {
		return err
	}
	agreed, findings := pactfile.Load("pact.yaml", read("pact.yaml"))
	if len(findings) > 0 {
		return fmt.Errorf("pact: %v", findings)
	}
	table, findings := binding.Load("binding.yaml", []byte(bindingText()), agreed)
	if len(findings) > 0 {
		return fmt.Errorf("binding: %v", findings)
	}
	s.agent, err = agent.Open(agent.Config{
		Site: crdt.Site(at.Site), Name: "main", Dir: filepath.Join(dir, "store"), Hub: []string{at.Hub},
		Dial: func(address string) (*grpc.ClientConn, error) {
			return grpc.NewClient(address, append(wire.DialOptions(),
				grpc.WithTransportCredentials(credentials.NewTLS(tls)), grpc.WithChainStreamInterceptor(s.overhear))...)
		},
		Pacts: []*pact.Pact{agreed}, Software: "bench", Metrics: s,
		Systems: []agent.System{{
			Name: system, Object: s.desk, Binding: table, Poll: time.Duration(at.PollMillis) * time.Millisecond, AmbiguousWait: time.Second,
		}},
	})
	return err
}

func bindingText() string {
	var b strings.Builder
	fmt.Fprintf(&b, "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: %[2]s}\npact: %[1]s@1\nsystem: {name: %[2]s, connector: memory}\n"+
		"brakes: {create_in: none, create_out: none, change_in: none, change_out: none}\nfields:\n", workload.Pact, system)
	for _, f := range fields() {
		fmt.Fprintf(&b, "  %[1]s: %[1]s\n", f)
	}
	return b.String()
}

// overhear notes when the hub's answers and its feed come in.
func (s *staff) overhear(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer, o ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, d, c, method, o...)
	return &overheard{stream, s, strings.HasSuffix(method, "/Subscribe")}, err
}

type overheard struct {
	grpc.ClientStream
	staff *staff
	feed  bool
}

func (o *overheard) RecvMsg(m any) error {
	err := o.ClientStream.RecvMsg(m)
	now := time.Now().UnixNano()
	if o.feed {
		o.staff.desk.heard(now)
	} else if n := results(m); n > 0 {
		o.staff.last.Store(now)
		o.staff.acked.Add(int64(n))
	}
	return err
}

// results is how many ops a message answers; only package wire knows its type.
func results(m any) int {
	get := reflect.ValueOf(m).MethodByName("GetResults")
	if !get.IsValid() {
		return 0
	}
	return get.Call(nil)[0].Len()
}

// deskFile keeps a desk while no agent runs: a system outlives its agent.
const deskFile = "desk.json"

type keptRow struct {
	Version     uint32
	Edited      int64
	Correlation string
	Given       []string
}

func (s *staff) keep(dir string) error {
	rows := make([]keptRow, len(s.desk.rows))
	for i, r := range s.desk.rows {
		rows[i] = keptRow{r.version, r.edited, r.correlation, r.given}
	}
	text, err := json.Marshal(struct {
		Rows []keptRow
		Log  []uint32
	}{rows, s.desk.log})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, deskFile), text, 0o600)
}

func (s *staff) restore(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, deskFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var kept struct {
		Rows []keptRow
		Log  []uint32
	}
	if err := json.Unmarshal(text, &kept); err != nil {
		return err
	}
	for _, r := range kept.Rows {
		s.desk.rows = append(s.desk.rows, row{r.Version, r.Edited, r.Correlation, r.Given})
	}
	s.desk.log = kept.Log
	return nil
}
