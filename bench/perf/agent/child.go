package main

import (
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
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	system   = "stub"
	pactName = "records"
	envAgent = "ENTENTE_BENCH_AGENT" // set in a child process
)

// request is a command from the parent to an agent process, sent as one line of JSON.
type request struct {
	Action string
	N      int
}

// response is the result of a request.
type response struct {
	Acked   float64 // seconds until the hub acked the last op
	Latency float64 // seconds from a single edit to its write
	CPU     float64 // seconds of CPU time that the process used for the request
	// SinceStart and CPUSinceStart count seconds from the start of the agent, which does not wait for
	// a request before it applies changes. SinceStart ends at the last write.
	SinceStart, CPUSinceStart float64
	Ops                       int64 // ops that the hub has acked since the start
}

// childConfig is the first line of JSON that an agent process gets.
type childConfig struct {
	Dir, Hub      string
	Self          identity.Agent
	Cert, Key, CA []byte // in PEM
	Ledger        []ledger.Entry
	Plain         bool // no keyring, so no encryption and no signatures
	Bulk          bool // see stub.bulk
}

// worker runs one agent and its stub system in a child process.
type worker struct {
	stub     *stub
	agent    *agent.Agent
	started  time.Time            // when the agent began to run
	startCPU time.Duration        // CPU time of the process at that moment
	acked    atomic.Int64         // number of ops that the hub acked
	lastAck  atomic.Int64         // time of the latest ack, in Unix nanoseconds
	counters *prometheus.Registry // the agent's counters
}

// runIfChild returns at once in the parent. In a child process it runs the agent, serves requests
// until standard input is closed, and exits.
func runIfChild() {
	if os.Getenv(envAgent) == "" {
		return
	}
	if err := runChild(); err != nil {
		fmt.Fprintln(os.Stderr, "agent:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runChild() error {
	requests := json.NewDecoder(os.Stdin)
	var cfg childConfig
	if err := requests.Decode(&cfg); err != nil {
		return err
	}
	s := &worker{stub: &stub{bulk: cfg.Bulk, writes: make(chan writeEvent, 1<<14)}, counters: prometheus.NewRegistry()}
	stubFile := filepath.Join(cfg.Dir, "stub.json")
	if err := s.stub.load(stubFile); err != nil {
		return err
	}
	if err := s.open(&cfg); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	go cmdutil.TuneAgentMemory(ctx) // like "entente agent run"
	s.started, s.startCPU = time.Now(), processCPU()
	ended := make(chan error, 1)
	go func() { ended <- s.agent.Run(ctx) }()
	err := s.serve(requests)
	stop()
	return errors.Join(err, <-ended, s.agent.Close(), s.stub.save(stubFile))
}

// serve handles requests until one fails or standard input is closed.
func (s *worker) serve(requests *json.Decoder) error {
	responses := json.NewEncoder(os.Stdout)
	for requests.More() {
		var req request
		if err := requests.Decode(&req); err != nil {
			return err
		}
		before := processCPU()
		resp, err := s.handle(req)
		if err != nil {
			return err
		}
		after := processCPU()
		resp.CPU, resp.CPUSinceStart, resp.Ops = (after - before).Seconds(), (after - s.startCPU).Seconds(), s.acked.Load()
		if err := responses.Encode(resp); err != nil {
			return err
		}
	}
	return nil
}

// processCPU returns the user and system time of this process.
func processCPU() time.Duration {
	used, _ := rig.CPUTime(os.Getpid()) // fails only if there is no such process
	return used
}

// Register implements prometheus.Registerer. It keeps only the event counters, because the other
// metrics read the store and would distort the measurement.
func (s *worker) Register(c prometheus.Collector) error {
	m, ok := c.(*metrics.Metrics)
	if !ok {
		return fmt.Errorf("unexpected collector %T", c)
	}
	return s.counters.Register(m.Events())
}

// MustRegister implements prometheus.Registerer.
func (s *worker) MustRegister(...prometheus.Collector) {}

// Unregister implements prometheus.Registerer.
func (s *worker) Unregister(prometheus.Collector) bool { return true }

// noticeCount returns the number of notices of the given kind so far.
func (s *worker) noticeCount(kind effect.NoticeKind) (n int) {
	families, _ := s.counters.Gather() // gathering counters cannot fail
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if label.GetName() == "kind" && label.GetValue() == string(kind) {
					n += int(m.GetCounter().GetValue())
				}
			}
		}
	}
	return n
}

func (s *worker) open(cfg *childConfig) error {
	tls, err := authority.TLSConfig(authority.Pair{CertPEM: cfg.Cert, KeyPEM: cfg.Key}, cfg.CA)
	if err != nil {
		return err
	}
	l, err := ledger.Load(pactName, cfg.Ledger)
	if err != nil {
		return err
	}
	p, self := l.Active().Pact, cfg.Self
	bound, findings := binding.Load("binding.yaml", []byte(bindingText()), p)
	if len(findings) > 0 {
		return fmt.Errorf("binding: %v", findings)
	}
	var keys *keyring.Keyring
	if !cfg.Plain {
		keys = keyring.New(keyringtest.FromLedger(l, self, 0))
	}
	s.agent, err = agent.Open(agent.Config{
		Site: self.Site, Name: self.Name, Dir: filepath.Join(cfg.Dir, "store"), Hub: []string{cfg.Hub},
		Dial: func(address string) (*grpc.ClientConn, error) {
			return grpc.NewClient(address, append(wire.DialOptions(),
				grpc.WithTransportCredentials(credentials.NewTLS(tls)), grpc.WithChainStreamInterceptor(s.intercept))...)
		},
		Pacts: []*pact.Pact{p}, Keyring: keys, Software: "bench", Metrics: s,
		Systems: []agent.System{{
			Name: system, Object: s.stub, Binding: bound, Poll: pollInterval, AmbiguousWait: time.Second,
		}},
	})
	return err
}

func bindingText() string {
	var b strings.Builder
	fmt.Fprintf(&b, "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: %[2]s}\npact: %[1]s@1\nsystem: {name: %[2]s, connector: memory}\n"+
		"brakes: {create_in: none, create_out: none, change_in: none, change_out: none}\nfields:\n", pactName, system)
	for _, f := range fieldNames {
		fmt.Fprintf(&b, "  %[1]s: %[1]s\n", f)
	}
	return b.String()
}

// intercept is a gRPC interceptor that records the arrival times of acks.
func (s *worker) intercept(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, d, c, method, opts...)
	return &timedStream{stream, s}, err
}

type timedStream struct {
	grpc.ClientStream
	worker *worker
}

func (t *timedStream) RecvMsg(m any) error {
	err := t.ClientStream.RecvMsg(m)
	if n := resultCount(m); n > 0 {
		t.worker.lastAck.Store(time.Now().UnixNano())
		t.worker.acked.Add(int64(n))
	}
	return err
}

// resultCount returns the number of ops that a message has results for. One result can stand for
// several ops. It uses reflection because only package wire may import the message's type.
func resultCount(m any) int {
	get := reflect.ValueOf(m).MethodByName("GetResults")
	if !get.IsValid() {
		return 0
	}
	n := 0
	for _, result := range get.Call(nil)[0].Seq2() {
		n++
		if run, ok := reflect.TypeAssert[interface{ GetFollowing() uint32 }](result); ok {
			n += int(run.GetFollowing())
		}
	}
	return n
}
