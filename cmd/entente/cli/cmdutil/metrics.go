package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
)

// NewRegistry returns a metrics registry with the Go runtime and process collectors.
func NewRegistry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	// Unlike the default metrics of the heap, go_gc_heap_live_bytes leaves out garbage, and so shows a leak.
	liveHeap := collectors.WithGoCollectorRuntimeMetrics(collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/gc/heap/live:bytes$`)})
	registry.MustRegister(collectors.NewGoCollector(liveHeap), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
}

// AddMetricsFlag adds --metrics to a command that writes a config file. The flag accepts only HOST:PORT.
func AddMetricsFlag(c *cobra.Command, address *string, example string) {
	c.Flags().Func("metrics", "`HOST:PORT` at which to serve /metrics, /healthz and /readyz, such as "+example+" (default: none)", func(value string) error {
		_, port, err := net.SplitHostPort(value)
		if _, badPort := strconv.ParseUint(port, 10, 16); err != nil || badPort != nil {
			return fmt.Errorf("write HOST:PORT, such as %s", example)
		}
		*address = value
		return nil
	})
}

// RunWithMetrics calls run and meanwhile serves handler on listener, which may be
// nil. It closes the listener and returns when ctx is done or either fails.
func RunWithMetrics(ctx context.Context, listener net.Listener, handler http.Handler, run func(context.Context) error) error {
	if listener == nil {
		return run(ctx)
	}
	group, ctx := errgroup.WithContext(ctx)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	group.Go(func() error {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("metrics: %w", err)
		}
		return nil
	})
	group.Go(func() error {
		defer server.Close() // interrupting a scrape is harmless
		return run(ctx)
	})
	return group.Wait()
}
