package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/internal/cli/render"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The levels of a health check are its exit codes, as in Nagios.
const (
	levelOK = iota
	levelWarning
	levelCritical
	levelUnknown
)

var levelNames = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// healthFormats has a writer for each value of --format.
var healthFormats = map[string]func(*health, io.Writer) error{
	"nagios": (*health).writeNagios, "prometheus": (*health).writePrometheus, "text": (*health).writeText,
	"json": func(h *health, w io.Writer) error { return render.WriteJSON(w, h) },
}

// healthCheck holds the flags of a single check for a monitoring system.
type healthCheck struct {
	format                  string
	lagWarning, lagCritical time.Duration
}

func (hc *healthCheck) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&hc.format, "format", "", "run one health check and print it as nagios, json, prometheus or text")
	c.Flags().DurationVar(&hc.lagWarning, "lag-warning", time.Minute, "with --format, the lag that causes a warning")
	c.Flags().DurationVar(&hc.lagCritical, "lag-critical", 15*time.Minute, "with --format, the lag that is critical")
	c.MarkFlagsMutuallyExclusive("format", "count")
	cmdutil.CompleteFlag(c, "format", func() []string { return cmdutil.SortedKeys(healthFormats) })
}

func (hc *healthCheck) run(c *cobra.Command, agents *selector) error {
	write := healthFormats[hc.format]
	if write == nil {
		return render.Usagef("--format: unknown format %q; %s", hc.format, yamlfile.DidYouMean(hc.format, cmdutil.SortedKeys(healthFormats)))
	}
	systems, err := takeSamples(c.Context(), agents)
	h := hc.evaluate(systems)
	if err != nil {
		h.raise(levelUnknown, err.Error())
	}
	if err := write(h, c.OutOrStdout()); err != nil {
		return err
	}
	if h.Level == levelOK {
		return nil
	}
	return render.Exit(h.Level)
}

// health is the result of a health check.
type health struct {
	Status   string   `json:"status"`
	Level    int      `json:"level"`
	Problems []string `json:"problems,omitempty"`
	Systems  []sample `json:"systems,omitempty"`
}

func (hc *healthCheck) evaluate(systems []sample) *health {
	h := &health{Status: levelNames[levelOK], Systems: systems}
	for i := range systems {
		s := &systems[i]
		for _, problem := range s.problems {
			h.raise(levelCritical, s.name()+": "+problem)
		}
		switch lag := time.Duration(s.LagSeconds) * time.Second; {
		case lag >= hc.lagCritical:
			h.raise(levelCritical, s.name()+" lags by "+lag.String())
		case lag >= hc.lagWarning:
			h.raise(levelWarning, s.name()+" lags by "+lag.String())
		}
		if s.State == "paused" {
			h.raise(levelWarning, s.name()+" is paused")
		}
		if s.Holds > 0 {
			h.raise(levelWarning, fmt.Sprintf("%s has %d holds", s.name(), s.Holds))
		}
	}
	return h
}

func (s *sample) name() string { return s.Site + "/" + s.Agent + "/" + s.System }

func (h *health) raise(level int, problem string) {
	h.Level = max(h.Level, level)
	h.Status, h.Problems = levelNames[h.Level], append(h.Problems, render.OneLine(problem))
}

func (h *health) summary() string {
	return h.Status + " - " + cmp.Or(strings.Join(h.Problems, "; "), fmt.Sprintf("%d systems are running", len(h.Systems)))
}

func (h *health) writeText(w io.Writer) error {
	fmt.Fprintln(w, h.summary())
	return writeSamples(w, h.Systems, len(h.Systems) > 0)
}

// measures are the values that a health check reports for each system.
var measures = []struct {
	name, help string
	value      func(*sample) float64
}{
	{"lag_seconds", "Age of the oldest edit that the hub has not acknowledged.", func(s *sample) float64 { return s.LagSeconds }},
	{"waiting", "Queued reads, writes and ops.", func(s *sample) float64 { return float64(s.Waiting) }},
	{"holds", "Holds that need an operator.", func(s *sample) float64 { return float64(s.Holds) }},
}

func (h *health) writeNagios(w io.Writer) error {
	line := "ENTENTE " + strings.ReplaceAll(h.summary(), "|", "/") + " |" // the bar separates the performance data
	for i := range h.Systems {
		for _, f := range measures {
			line += fmt.Sprintf(" '%s %s'=%.0f", h.Systems[i].name(), f.name, f.value(&h.Systems[i]))
		}
	}
	_, err := fmt.Fprintln(w, strings.TrimSuffix(line, " |"))
	return err
}

func (h *health) writePrometheus(w io.Writer) error {
	const head = "# HELP entente_monitor_%[1]s %[2]s\n# TYPE entente_monitor_%[1]s gauge\n"
	text := fmt.Appendf(nil, head+"entente_monitor_%[1]s %[3]d\n", "level", "0 OK, 1 warning, 2 critical, 3 unknown.", h.Level)
	for _, f := range measures {
		text = fmt.Appendf(text, head, f.name, f.help)
		for i := range h.Systems {
			s := &h.Systems[i]
			text = fmt.Appendf(text, "entente_monitor_%s{site=%q,agent=%q,system=%q,pact=%q} %g\n", f.name, s.Site, s.Agent, s.System, s.Pact, f.value(s))
		}
	}
	_, err := w.Write(text)
	return err
}
