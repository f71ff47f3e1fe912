package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// Levels of a check, which are its exit codes, as Nagios has them.
const (
	levelOK = iota
	levelWarning
	levelCritical
	levelUnknown
)

var levelWords = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// probeFormats write a verdict, by the word of --format.
var probeFormats = map[string]func(*health, io.Writer) error{
	"nagios": (*health).nagios, "prometheus": (*health).prometheus, "text": (*health).text,
	"json": func(h *health, w io.Writer) error { return render.WriteJSON(w, h) },
}

// probe is one look for a monitoring system.
type probe struct {
	format                  string
	lagWarning, lagCritical time.Duration
}

func (p *probe) add(c *cobra.Command) {
	c.Flags().StringVar(&p.format, "format", "", "run one health check and print it as nagios, json, prometheus or text")
	c.Flags().DurationVar(&p.lagWarning, "lag-warning", time.Minute, "with --format, the lag that causes a warning")
	c.Flags().DurationVar(&p.lagCritical, "lag-critical", 15*time.Minute, "with --format, the lag that is critical")
	c.MarkFlagsMutuallyExclusive("format", "count")
	cmdutil.CompleteFlag(c, "format", func() []string { return cmdutil.SortedKeys(probeFormats) })
}

func (p *probe) run(c *cobra.Command, sockets *socketsFlag) error {
	write := probeFormats[p.format]
	if write == nil {
		return render.Usagef("--format: there is no format %q; %s", p.format, yamlfile.DidYouMean(p.format, cmdutil.SortedKeys(probeFormats)))
	}
	var systems []watched
	clients, err := sockets.clients()
	if err == nil {
		systems, err = look(c.Context(), clients)
	}
	h := p.judge(systems)
	if err != nil {
		h.raise(levelUnknown, err.Error())
	}
	if err := write(h, c.OutOrStdout()); err != nil || h.Level == levelOK {
		return err
	}
	return render.Exit(h.Level)
}

// health is the verdict of a probe.
type health struct {
	Status   string    `json:"status"`
	Level    int       `json:"level"`
	Problems []string  `json:"problems,omitempty"`
	Systems  []watched `json:"systems,omitempty"`
}

func (p *probe) judge(systems []watched) *health {
	h := &health{Status: levelWords[levelOK], Systems: systems}
	for i := range systems {
		w := &systems[i]
		for _, problem := range w.problems {
			h.raise(levelCritical, w.name()+": "+problem)
		}
		switch lag := time.Duration(w.LagSeconds) * time.Second; {
		case lag >= p.lagCritical:
			h.raise(levelCritical, w.name()+" lags by "+lag.String())
		case lag >= p.lagWarning:
			h.raise(levelWarning, w.name()+" lags by "+lag.String())
		}
		if w.State == "paused" {
			h.raise(levelWarning, w.name()+" is paused")
		}
		if w.Holds > 0 {
			h.raise(levelWarning, fmt.Sprintf("%s has %d holds", w.name(), w.Holds))
		}
	}
	return h
}

func (w *watched) name() string { return w.Here + "/" + w.Agent + "/" + w.System }

func (h *health) raise(level int, problem string) {
	h.Level = max(h.Level, level)
	h.Status, h.Problems = levelWords[h.Level], append(h.Problems, render.OneLine(problem))
}

func (h *health) summary() string {
	return h.Status + " - " + cmp.Or(strings.Join(h.Problems, "; "), fmt.Sprintf("%d systems run", len(h.Systems)))
}

func (h *health) text(w io.Writer) error {
	if _, err := fmt.Fprintln(w, h.summary()); err != nil || len(h.Systems) == 0 {
		return err
	}
	return (&screen{c: &cobra.Command{}, w: w}).show(h.Systems)
}

// figures are what a probe tells of each system.
var figures = []struct {
	name, help string
	of         func(*watched) float64
}{
	{"lag_seconds", "How long the first edit that the hub has not taken has waited in the agent.", func(w *watched) float64 { return w.LagSeconds }},
	{"waiting", "Reads, writes and ops that wait.", func(w *watched) float64 { return float64(w.Waiting) }},
	{"holds", "Holds that wait for a person.", func(w *watched) float64 { return float64(w.Holds) }},
}

func (h *health) nagios(w io.Writer) error {
	line := "ENTENTE " + strings.ReplaceAll(h.summary(), "|", "/") + " |" // figures follow the bar
	for i := range h.Systems {
		for _, f := range figures {
			line += fmt.Sprintf(" '%s %s'=%.0f", h.Systems[i].name(), f.name, f.of(&h.Systems[i]))
		}
	}
	_, err := fmt.Fprintln(w, strings.TrimSuffix(line, " |"))
	return err
}

func (h *health) prometheus(w io.Writer) error {
	const head = "# HELP entente_monitor_%[1]s %[2]s\n# TYPE entente_monitor_%[1]s gauge\n"
	text := fmt.Appendf(nil, head+"entente_monitor_%[1]s %[3]d\n", "level", "0 OK, 1 warning, 2 critical, 3 unknown.", h.Level)
	for _, f := range figures {
		text = fmt.Appendf(text, head, f.name, f.help)
		for i := range h.Systems {
			s := &h.Systems[i]
			text = fmt.Appendf(text, "entente_monitor_%s{site=%q,agent=%q,system=%q,pact=%q} %g\n", f.name, s.Here, s.Agent, s.System, s.Pact, f.of(s))
		}
	}
	_, err := w.Write(text)
	return err
}
