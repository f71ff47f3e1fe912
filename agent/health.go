package agent

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/entente-sync/entente/proto/wire"
)

// Health follows progress, not the process: these are the longest silences that
// still count as progress.
const (
	stuckMax    = 30 * time.Second // one step
	unheardMax  = 60 * time.Second // from the hub
	unlistedMin = 60 * time.Second // from a system, or ten polls if that is longer
)

// Handler serves /metrics, /healthz and /readyz. gatherer is what was given as
// Config.Metrics.
func (a *Agent) Handler(gatherer prometheus.Gatherer) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { report(w, a.unhealthy()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) { report(w, a.notReady(), a.pauses()...) })
	return mux
}

// unhealthy lists why a restart might help.
func (a *Agent) unhealthy() []string {
	if a.engine.Failed() {
		return []string{"the agent stopped: its log says why"}
	}
	if _, stuck := a.engine.Progress(); stuck > stuckMax {
		return []string{fmt.Sprintf("a step has been running for %s: is the disk stalled?", stuck.Round(time.Second))}
	}
	return nil
}

// notReady lists what keeps edits from crossing now.
func (a *Agent) notReady() []string {
	problems := a.unhealthy()
	up := a.uplink.Status()
	silent := a.config.Now().Sub(time.Unix(a.uplink.LastContactUnix(), 0))
	switch {
	case !up.Connected:
		problems = append(problems, "no session with the hub: "+up.Problem)
	case silent > unheardMax:
		problems = append(problems, fmt.Sprintf("the hub has been silent for %s", silent.Round(time.Second)))
	}
	for _, p := range a.config.Pacts {
		at := up.Pacts[p.Name]
		switch {
		case at.Refused != "":
			problems = append(problems, fmt.Sprintf("pact %s: refused: %s", p.Name, at.Refused))
		case up.Connected && at.Reseeding:
			why := ""
			if at.Delayed != "" {
				why = fmt.Sprintf("; it puts that off: %s: %s", at.Delayed, wire.Describe(at.Delayed).Text)
			}
			problems = append(problems, fmt.Sprintf(
				"pact %s: the hub was restored or lost what it had, and is brought what this agent holds; edits wait until it has all of it%s", p.Name, why))
		case up.Connected && at.Delayed != "":
			problems = append(problems, fmt.Sprintf("pact %s: the hub does not take our ops now, they wait: %s: %s",
				p.Name, at.Delayed, wire.Describe(at.Delayed).Text))
		case up.Connected && at.Cursor < at.Head:
			problems = append(problems, fmt.Sprintf("pact %s: reading the feed, at %d of %d", p.Name, at.Cursor, at.Head))
		}
	}
	for _, c := range a.connectionStatus() {
		if c.Paused != nil {
			problems = append(problems, fmt.Sprintf("%s: %s; the connection is paused and resumes when the credentials work", c.Connection, c.Paused.Message))
		}
	}
	for i := range a.config.Systems {
		if problem := a.listingProblem(&a.config.Systems[i]); problem != "" {
			problems = append(problems, problem)
		}
	}
	return problems
}

// listingProblem explains why the changes of a system are not being found, or
// returns "" if they are.
func (a *Agent) listingProblem(s *System) string {
	if a.gates[s.Connection].Failure() != nil {
		return "" // reported for the connection
	}
	loop := a.systems[s.Name].capture
	listed := loop.ListedUnix()
	since := a.config.Now().Sub(time.Unix(listed, 0))
	switch failure := loop.ListFailure(); {
	case failure != nil:
		return fmt.Sprintf("system %s: polling failed and is retried: %v", s.Name, failure)
	case listed == 0:
		return fmt.Sprintf("system %s: the first listing has not finished", s.Name)
	case since > max(unlistedMin, 10*s.Poll, 3*s.IdlePoll):
		return fmt.Sprintf("system %s: the last listing finished %s ago", s.Name, since.Round(time.Second))
	}
	return ""
}

// report answers a prober; notes are what is to be known and no problem.
func report(w http.ResponseWriter, problems []string, notes ...string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if len(problems) > 0 {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = w.Write([]byte(strings.Join(problems, "\n") + "\n")) // the prober may be gone
		return
	}
	_, _ = w.Write([]byte(strings.Join(append([]string{"ok"}, notes...), "\n") + "\n"))
}
