// Package doctor looks at everything that an agent or a hub's node needs: its
// configuration, the network, certificates, clocks, its store, and the systems. It
// changes nothing, and works whether the agent or node runs or not.
package doctor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors"
)

// Checks are what can be asked for, in the order in which they are made. The
// configuration is always read.
var Checks = []string{"net", "proxy", "tls", "clock", "store", "creds", "sync"}

// checkMax bounds one call of the network.
const checkMax = 10 * time.Second

// State is what came out of one check.
type State string

// States.
const (
	OK      State = "ok"
	Warning State = "warning" // it works, and somebody should know
	Failed  State = "failed"
	Skipped State = "skipped" // it could not be looked at, for the reason that is named
)

// Who must act.
const (
	you     = "you"
	network = "your network people"
	hubSide = "the hub's operator"
	owner   = "who administers the system"
)

// Finding is what one check found out about one thing.
type Finding struct {
	Check   string `json:"check"`
	What    string `json:"what"`
	State   State  `json:"state"`
	Message string `json:"message"`
	Next    string `json:"next,omitempty"` // the remedy, unless it is ok
	Who     string `json:"who,omitempty"`  // who must act
}

// Options of Run.
type Options struct {
	Checks   []string // of Checks; empty is all
	Specs    map[string]connectors.Spec
	Software string
	Now      func() time.Time // nil is time.Now
}

// doctor is one examination.
type doctor struct {
	Options
	found []Finding
}

func (d *doctor) wants(check string) bool {
	return len(d.Checks) == 0 || slices.Contains(d.Checks, check)
}

func (d *doctor) add(check, what string, state State, who, next, format string, args ...any) {
	if state == OK {
		who, next = "", ""
	}
	d.found = append(d.found, Finding{Check: check, What: what, State: state, Message: fmt.Sprintf(format, args...), Next: next, Who: who})
}

// Run examines the agent or the node that a configuration is of.
func Run(ctx context.Context, file string, o Options) []Finding {
	if o.Now == nil {
		o.Now = time.Now
	}
	d := &doctor{Options: o}
	src, err := os.ReadFile(file)
	if err != nil {
		d.add("config", file, Failed, you, "name the configuration with -f FILE", "cannot be read: %v", err)
		return d.found
	}
	log, metrics := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	doc, _ := yamlfile.Parse(file, src)
	if doc != nil && doc.Kind() == config.KindHub {
		node, err := config.LoadHub(file, log, metrics)
		if d.read(file, err) {
			d.node(ctx, node)
		}
		return d.found
	}
	agent, err := config.LoadAgent(file, config.Runtime{Specs: o.Specs, Log: log, Metrics: metrics, Software: o.Software})
	if d.read(file, err) {
		d.agent(ctx, agent)
	}
	return d.found
}

// read tells whether a configuration could be read; without one nothing else can be
// looked at.
func (d *doctor) read(file string, err error) bool {
	if err == nil {
		d.add("config", file, OK, "", "", "is complete, and so are the files that it names")
		return true
	}
	if !errors.Is(err, config.ErrInvalid) {
		d.add("config", file, Failed, you, "look at the message", "%v", err)
	} else {
		d.add("config", file, Failed, you, "mend each place that is named", "%v", err)
	}
	for _, check := range Checks {
		if d.wants(check) {
			d.add(check, file, Skipped, you, "mend the configuration first", "not looked at")
		}
	}
	return false
}

// Worst returns the state that decides: failed before warning before ok.
func Worst(all []Finding) State {
	worst := OK
	for _, f := range all {
		switch {
		case f.State == Failed:
			return Failed
		case f.State == Warning:
			worst = Warning
		}
	}
	return worst
}
