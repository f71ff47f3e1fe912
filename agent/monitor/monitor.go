// Package monitor serves an agent's /metrics, /healthz and /readyz endpoints.
package monitor

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Source provides the state of an agent. It is implemented by status.Service.
type Source interface {
	LivenessProblems() []*adminv1.Problem
	Problems() []*adminv1.Problem
	Pauses() ([]*adminv1.Pause, error)
}

// Handler returns the endpoints of a running agent.
func Handler(gatherer prometheus.Gatherer, source Source) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", MetricsHandler(gatherer))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { WriteHealth(w, messages(source.LivenessProblems())) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		WriteHealth(w, messages(source.Problems()), describePauses(source)...)
	})
	return mux
}

// MetricsHandler serves the metrics of gatherer.
func MetricsHandler(gatherer prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{})
}

// DiskFullHandler returns the health checks of an agent that is paused because its disk is
// full. /healthz passes, because a restart would not help.
func DiskFullHandler(problem func() string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { WriteHealth(w, nil, problem()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) { WriteHealth(w, []string{problem()}) })
	return mux
}

// WriteHealth responds to a health probe: with status 503 and the problems if there are
// any, and otherwise with "ok" and the notes.
func WriteHealth(w http.ResponseWriter, problems []string, notes ...string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	lines := append([]string{"ok"}, notes...)
	if len(problems) > 0 {
		w.WriteHeader(http.StatusServiceUnavailable)
		lines = problems
	}
	fmt.Fprintln(w, strings.Join(lines, "\n"))
}

func messages(problems []*adminv1.Problem) (lines []string) {
	for _, p := range problems {
		lines = append(lines, p.Message)
	}
	return lines
}

func describePauses(source Source) (lines []string) {
	pauses, err := source.Pauses()
	if err != nil {
		return []string{"cannot read the pauses: " + err.Error()}
	}
	for _, p := range pauses {
		lines = append(lines, fmt.Sprintf("system %s is paused since %s by %s", p.System, p.Since.AsTime().Format(time.RFC3339), p.By))
	}
	return lines
}
