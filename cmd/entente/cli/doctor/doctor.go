package doctor

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	hubconfig "github.com/entente-sync/entente/hub/config"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// Checks are the checks that can be selected. The configuration is always checked.
var Checks = []string{"net", "proxy", "tls", "clock", "store", "creds", "binding", "pact", "sync"}

// networkTimeout limits the checks of one endpoint.
const networkTimeout = 10 * time.Second

// CodeStopped is the code of the finding about an agent that is not running.
const CodeStopped = "admin.not_running"

// Options configures Run.
type Options struct {
	Checks []string // a subset of Checks; empty selects all
	Trial  []string // the systems whose syncs get a trial
	// AllowOutside answers the question whether a trial may reach a partner or the public.
	AllowOutside func(question string) bool
	Specs        map[string]connectors.Spec
	Software     string
	Recorder     *recording.Recorder // may be nil
	Now          func() time.Time    // nil means time.Now
}

// doctor holds the state of one Run.
type doctor struct {
	Options
	findings []*adminv1.Problem
	// redacted has the messages with *** in place of inserted text, which may quote a system's data.
	redacted map[*adminv1.Problem]string
}

func (d *doctor) wants(check string) bool {
	return len(d.Checks) == 0 || slices.Contains(d.Checks, check)
}

func (d *doctor) add(check, subject string, severity adminv1.Problem_Severity, who, next, format string, args ...any) {
	d.report(&adminv1.Problem{Check: check, Subject: subject, Severity: severity, Message: fmt.Sprintf(format, args...), Remedy: next, Party: who}, redact(format, args))
}

// pass reports a success, if its check is selected.
func (d *doctor) pass(check, subject, format string, args ...any) {
	if d.wants(check) {
		d.add(check, subject, problem.Passed, "", "", format, args...)
	}
}

// fail adds a critical problem that the user can correct.
func (d *doctor) fail(check, subject, next, format string, args ...any) {
	d.add(check, subject, problem.Critical, problem.User, next, format, args...)
}

// report adds a finding. Unless it names another party, the user must act on it.
func (d *doctor) report(p *adminv1.Problem, redacted string) {
	if p.Phrase = nil; len(p.Command) > 0 { // the phrase repeats the message, and would not be redacted
		p.Remedy += ": entente " + strings.Join(p.Command, " ")
	}
	if p.Party = cmp.Or(p.Party, problem.User); p.Severity == problem.Passed || p.Severity == problem.Info {
		p.Party, p.Remedy = "", ""
	}
	if d.redacted == nil {
		d.redacted = map[*adminv1.Problem]string{}
	}
	d.findings, d.redacted[p] = append(d.findings, p), redacted
}

// setCode sets the code of the finding that was added last.
func (d *doctor) setCode(code string) { d.findings[len(d.findings)-1].Code = code }

// redact formats a message with only the numbers, durations, dates and kinds of path among args.
func redact(format string, args []any) string {
	args = slices.Clone(args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case int, int64, time.Duration, date:
		case hubdial.Path:
			var kind hubdial.Path
			if arg.WebSocket != "" {
				kind.WebSocket = "***"
			}
			if arg.Proxy != "" {
				kind.Proxy = "***"
			}
			args[i] = kind
		default:
			args[i] = "***"
		}
	}
	return fmt.Sprintf(format, args...)
}

// Run diagnoses the agent or hub node that has the given configuration file. The first finding is
// about the file itself.
func Run(ctx context.Context, file string, o Options) []*adminv1.Problem {
	return run(ctx, file, o).findings
}

func run(ctx context.Context, file string, o Options) *doctor {
	if o.Now == nil {
		o.Now = time.Now
	}
	d := &doctor{Options: o}
	src, err := os.ReadFile(file)
	if err != nil {
		d.fail("config", file, "select the configuration with -f FILE", "cannot be read: %v", err)
		return d
	}
	log, metrics := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	doc, _ := yamlfile.Parse(file, src)
	if doc != nil && doc.Kind() == configfile.KindHub {
		if len(o.Trial) > 0 {
			d.fail("config", file, "select an agent's configuration with -f FILE", "a hub node has no system for a trial")
			return d
		}
		node, err := hubconfig.LoadHub(file, log, metrics)
		if d.reportConfig(file, err) {
			d.checkHubNode(ctx, node)
		}
		return d
	}
	agent, err := config.LoadAgent(file, config.Runtime{Specs: o.Specs, Log: log, Metrics: metrics, Software: o.Software, Recorder: o.Recorder})
	if d.reportConfig(file, err) {
		d.checkAgent(ctx, agent)
	}
	return d
}

// reportConfig records the result of loading the configuration and returns whether it succeeded. If
// not, all other checks are recorded as skipped.
func (d *doctor) reportConfig(file string, err error) bool {
	if err == nil {
		d.add("config", file, problem.Passed, "", "", "is valid, as are the files that it refers to")
		return true
	}
	d.fail("config", file, "correct the errors above", "%v", err)
	for _, check := range Checks {
		if d.wants(check) {
			d.add(check, file, problem.Skipped, problem.User, "correct the configuration first", "skipped")
		}
	}
	return false
}

// StateOf returns the word for the severity of a finding: ok, skipped, note, warning or failed.
func StateOf(p *adminv1.Problem) string {
	return map[adminv1.Problem_Severity]string{
		problem.Passed: "ok", problem.Skipped: "skipped", problem.Info: "note", problem.Warning: "warning", problem.Critical: "failed",
	}[p.Severity]
}
