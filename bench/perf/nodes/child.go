package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/cmd/entente/cli"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/hub/state/command"
)

// Environment variables of a child process.
const (
	envChild  = "ENTENTE_BENCH_CHILD" // kindHub or kindCeiling
	envFile   = "ENTENTE_BENCH_FILE"
	envPprof  = "ENTENTE_BENCH_PPROF"
	envWindow = "ENTENTE_BENCH_WINDOW"

	kindHub     = "hub"
	kindCeiling = "ceiling"
)

// RunIfChild returns at once in the parent. In a child process it runs the node and exits.
func RunIfChild() {
	kind := os.Getenv(envChild)
	if kind == "" {
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	go servePprof(os.Getenv(envPprof))
	file := os.Getenv(envFile)
	switch kind {
	case kindHub:
		os.Exit(cli.Run(ctx, []string{"hub", "run", "-f", file, "--log-level", "warn"}, cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
	case kindCeiling:
		if err := ceilingNode(ctx, file); err != nil {
			fmt.Fprintln(os.Stderr, "ceiling:", err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	fmt.Fprintf(os.Stderr, "bench: unknown kind of child %q\n", kind)
	os.Exit(2)
}

func servePprof(address string) {
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	server := &http.Server{Addr: address, Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	if err := server.ListenAndServe(); err != nil {
		fmt.Fprintln(os.Stderr, "bench: cannot serve profiles:", err)
	}
}

// ceilingInFlight is the number of entries that the ceiling's leader keeps in flight.
const ceilingInFlight = 64

// ceilingResult is printed by the leader of a ceiling cluster.
type ceilingResult struct {
	Ops     int
	Elapsed time.Duration
	Error   string // set if leadership was lost, which invalidates the result
}

func ceilingNode(ctx context.Context, file string) error {
	window, err := time.ParseDuration(os.Getenv(envWindow))
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	loaded, err := config.LoadHub(file, log, prometheus.NewRegistry())
	if err != nil {
		return err
	}
	if err := daemon.ListenHub(loaded); err != nil {
		return err
	}
	if err := loaded.IssueCertificate(); err != nil {
		return err
	}
	failed := make(chan error, 1)
	cfg, err := ceilingConfig(loaded)
	if err != nil {
		return err
	}
	cfg.Exit = func(err error) { failed <- err }
	node, err := openCeiling(cfg)
	if err != nil {
		return err
	}
	for !node.isLeader() {
		if Sleep(ctx, 10*time.Millisecond) != nil {
			return node.close()
		}
	}
	entry, err := ceilingEntry()
	if err != nil {
		return err
	}
	result := commit(node, entry, time.Second) // warm up
	if result.Error == "" {
		result = commit(node, entry, window)
	}
	if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return node.close()
	case err := <-failed:
		return err
	}
}

// ceilingEntry returns a log entry with one batch, encoded as the hub would.
func ceilingEntry() ([]byte, error) {
	shape := workload.Shape{Registers: 1 << 20, Writers: 1}
	w := shape.Writer(0)
	author := workload.Author(0)
	c := &command.Publish{Site: author.Site, Agent: author.Agent, Pact: workload.Pact, Epoch: 1}
	for range workload.Batch {
		c.Ops = append(c.Ops, shape.CRDT(w.Next(), author))
	}
	sealer, err := new(Cluster).Sealer(workload.Pact, 0)
	if err != nil {
		return nil, err
	}
	if err := sealer.Seal(c.Ops); err != nil {
		return nil, err
	}
	e := command.Entry{TimeMillis: 1, Commands: []command.Command{c}}
	return e.Encode(), nil
}

func commit(node *bareRaft, entry []byte, d time.Duration) ceilingResult {
	var inFlight []func() error
	began := time.Now()
	done := 0
	for time.Since(began) < d || done == 0 { // one disk sync can outlast a short window
		if len(inFlight) == ceilingInFlight {
			if err := inFlight[0](); err != nil {
				return ceilingResult{Error: err.Error()}
			}
			inFlight = inFlight[1:]
			done++
		}
		inFlight = append(inFlight, node.Apply(entry, 0).Error)
	}
	result := ceilingResult{Ops: done * workload.Batch, Elapsed: time.Since(began)}
	for _, wait := range inFlight {
		if err := wait(); err != nil {
			return ceilingResult{Error: err.Error()}
		}
	}
	return result
}

// MeasureCeiling runs a no-op Raft cluster of size nodes below dir. It returns the ops per second
// committed during window, after one second of warm-up. Each entry holds one batch.
func MeasureCeiling(ctx context.Context, dir string, size int, window time.Duration) (float64, error) {
	c, err := createFiles(&Cluster{dir: dir, kind: kindCeiling, env: []string{envWindow + "=" + window.String()}}, size)
	if err != nil {
		return 0, err
	}
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return 0, errors.Join(err, c.Kill())
		}
	}
	type line struct {
		text []byte
		err  error
	}
	first := make(chan line, len(c.Nodes))
	for _, n := range c.Nodes {
		out := n.run.out
		go func() {
			text, err := out.ReadBytes('\n')
			first <- line{text, err}
		}()
	}
	defer c.Kill() //nolint:errcheck // a cleanup failure does not affect the figure
	select {
	case got := <-first:
		if got.err != nil {
			return 0, fmt.Errorf("the ceiling failed: %w\n%s", got.err, c.Nodes[0].logTail())
		}
		var result ceilingResult
		if err := json.Unmarshal(got.text, &result); err != nil {
			return 0, err
		}
		if result.Error != "" {
			return 0, fmt.Errorf("%w: the ceiling lost its leader: %s", client.ErrDisturbed, result.Error)
		}
		return float64(result.Ops) / result.Elapsed.Seconds(), nil
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}
