package doctor

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Checks are the checks that can be selected. The configuration is always checked.
var Checks = []string{"net", "proxy", "tls", "clock", "store", "creds", "binding", "pact", "sync"}

// networkTimeout limits the checks of one endpoint.
const networkTimeout = 10 * time.Second

// State is the outcome of one check.
type State string

// The outcomes of a check.
const (
	OK      State = "ok"
	Note    State = "note"    // a limitation that needs no action
	Warning State = "warning" // works, but needs attention
	Failed  State = "failed"
	Skipped State = "skipped" // could not be checked; the message gives the reason
)

// Values of Finding.Who.
const (
	whoUser    = "you"
	whoNetwork = "your network team"
	whoHub     = "the hub's operator"
	whoSystem  = "the system's administrator"
)

// CodeStopped is the code of the finding about an agent that is not running.
const CodeStopped = "admin.not_running"

// Finding is the result of one check of one subject.
type Finding struct {
	Check   string `json:"check"`
	Subject string `json:"subject"`
	State   State  `json:"state"`
	Code    string `json:"code,omitempty"` // for entente explain
	Message string `json:"message"`
	Next    string `json:"next,omitempty"` // the remedy; empty if the state is OK
	Who     string `json:"who,omitempty"`  // the party that must act
	// Redacted is Message with *** in place of inserted text, which may quote a system's data.
	Redacted string `json:"-"`
}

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
	findings []Finding
}

func (d *doctor) wants(check string) bool {
	return len(d.Checks) == 0 || slices.Contains(d.Checks, check)
}

func (d *doctor) add(check, subject string, state State, who, next, format string, args ...any) {
	if state == OK || state == Note {
		who, next = "", ""
	}
	d.findings = append(d.findings, Finding{
		Check: check, Subject: subject, State: state, Message: fmt.Sprintf(format, args...), Next: next, Who: who, Redacted: redact(format, args),
	})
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
func Run(ctx context.Context, file string, o Options) []Finding {
	if o.Now == nil {
		o.Now = time.Now
	}
	d := &doctor{Options: o}
	src, err := os.ReadFile(file)
	if err != nil {
		d.add("config", file, Failed, whoUser, "select the configuration with -f FILE", "cannot be read: %v", err)
		return d.findings
	}
	log, metrics := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	doc, _ := yamlfile.Parse(file, src)
	if doc != nil && doc.Kind() == configfile.KindHub {
		if len(o.Trial) > 0 {
			d.add("config", file, Failed, whoUser, "select an agent's configuration with -f FILE", "a hub node has no system for a trial")
			return d.findings
		}
		node, err := hubconfig.LoadHub(file, log, metrics)
		if d.reportConfig(file, err) {
			d.checkHubNode(ctx, node)
		}
		return d.findings
	}
	agent, err := config.LoadAgent(file, config.Runtime{Specs: o.Specs, Log: log, Metrics: metrics, Software: o.Software, Recorder: o.Recorder})
	if d.reportConfig(file, err) {
		d.checkAgent(ctx, agent)
	}
	return d.findings
}

// reportConfig records the result of loading the configuration and returns whether it succeeded. If
// not, all other checks are recorded as skipped.
func (d *doctor) reportConfig(file string, err error) bool {
	if err == nil {
		d.add("config", file, OK, "", "", "is valid, as are the files that it refers to")
		return true
	}
	d.add("config", file, Failed, whoUser, "correct the errors above", "%v", err)
	for _, check := range Checks {
		if d.wants(check) {
			d.add(check, file, Skipped, whoUser, "correct the configuration first", "skipped")
		}
	}
	return false
}
