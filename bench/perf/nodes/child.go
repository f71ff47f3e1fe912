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
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/cli"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/hub/state/command"
)

// Environment variables of a child process.
const (
	envChild  = "ENTENTE_BENCH_CHILD" // kindHub or kindCeiling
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
	switch kind {
	case kindHub:
		os.Exit(cli.Run(ctx, append(os.Args[1:], "--log-level", "warn"), cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
	case kindCeiling:
		if err := ceilingNode(ctx, "hub.yaml"); err != nil {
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

// resultFile has the ceilingResult. It is in the directory above those of the nodes.
const resultFile = "ceiling.json"

// ceilingResult is measured by the leader of a ceiling cluster.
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
	text, err := json.Marshal(result)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join("..", resultFile), text, 0o600); err != nil {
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
	sealer, err := (&Cluster{Cluster: new(rig.Cluster)}).Sealer(workload.Pact, 0)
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
	var c Cluster
	if err := c.create(dir, size, "", envChild+"="+kindCeiling, envWindow+"="+window.String()); err != nil {
		return 0, err
	}
	defer c.Kill() //nolint:errcheck // a cleanup failure does not affect the figure
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return 0, err
		}
	}
	var result ceilingResult
	var exited error
	err := rig.Await(ctx, func() error {
		for _, n := range c.Nodes {
			if !n.Running() {
				exited = fmt.Errorf("%s has exited:\n%s", n.Name, n.LogTail())
				return nil
			}
		}
		text, err := os.ReadFile(filepath.Join(dir, resultFile))
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &result)
	})
	if err := errors.Join(exited, err); err != nil {
		return 0, fmt.Errorf("the ceiling failed: %w", err)
	}
	if result.Error != "" {
		return 0, fmt.Errorf("%w: the ceiling lost its leader: %s", client.ErrDisturbed, result.Error)
	}
	return float64(result.Ops) / result.Elapsed.Seconds(), nil
}
