// Package metrics serves an agent's /metrics, /healthz and /readyz endpoints.
//
// Within agent, it may import admin/... and core/....
package metrics

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// Source provides the state of an agent. It is implemented by service.StatusService.
type Source interface {
	LivenessProblems() []*adminv1.Problem
	Status() (*adminv1.AgentStatus, error)
}

// Handler returns the endpoints of a running agent.
func Handler(gatherer prometheus.Gatherer, source Source) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", MetricsHandler(gatherer))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { WriteHealth(w, lines(source.LivenessProblems())) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		status, err := source.Status()
		if err != nil {
			WriteHealth(w, []string{"cannot read the agent's state: " + err.Error()})
			return
		}
		writeReadiness(w, status)
	})
	return mux
}

// MetricsHandler serves the metrics of gatherer.
func MetricsHandler(gatherer prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{})
}

// DiskFullHandler returns the health checks of an agent that is paused because its disk is
// full. /healthz passes, because a restart would not help.
func DiskFullHandler(status func() *adminv1.AgentStatus) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { WriteHealth(w, nil, lines(status().Problems)...) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) { writeReadiness(w, status()) })
	return mux
}

// WriteHealth responds to a health probe: with status 503 and the problems if there are
// any, and otherwise with "ok" and the notes.
func WriteHealth(w http.ResponseWriter, problems []string, notes ...string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	text := append([]string{"ok"}, notes...)
	if len(problems) > 0 {
		w.WriteHeader(http.StatusServiceUnavailable)
		text = problems
	}
	fmt.Fprintln(w, strings.Join(text, "\n"))
}

// writeReadiness fails with the blocking problems if there are any. Otherwise it lists the other problems.
func writeReadiness(w http.ResponseWriter, status *adminv1.AgentStatus) {
	WriteHealth(w, lines(problem.Blocking(status.Problems)), lines(status.Problems)...)
}

func lines(problems []*adminv1.Problem) (all []string) {
	for _, p := range problems { // without the detail, because probes need no login
		all = append(all, problem.SeverityName(p.Severity)+": "+p.Message+" ("+p.Code+")")
	}
	return all
}
