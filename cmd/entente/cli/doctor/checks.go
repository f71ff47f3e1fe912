package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// minFreeBytes is the free disk space below which the check of an agent's store fails.
const minFreeBytes = 256 << 20

// checkAgent runs the checks for an agent.
func (d *doctor) checkAgent(ctx context.Context, a *config.Agent) {
	if d.wants("tls") {
		d.checkExpiry("agent "+string(a.Config.Site)+"/"+string(a.Config.Name), a.Credentials.Certificate().Leaf, whoUser,
			"start the agent, which renews it; if it is running, its log has the reason")
	}
	for _, address := range a.Config.Hub {
		d.checkHubPath(ctx, a.Dialer, a.Credentials.TLSConfig(), address)
	}
	for _, h := range a.FurtherHubs {
		if d.wants("tls") {
			d.checkExpiry("agent at hub "+h.Name, h.Credentials.Certificate().Leaf, whoUser, "start the agent, which renews it; if it is running, its log has the reason")
		}
		for _, address := range h.Addresses {
			d.checkHubPath(ctx, h.Dialer, h.Credentials.TLSConfig(), address)
		}
	}
	for _, s := range a.Config.Systems {
		d.checkSystemEndpoint(ctx, "system "+s.Name, a.Envs[s.Connection])
	}
	for _, conn := range a.Config.UnboundConnections() {
		d.checkSystemEndpoint(ctx, "connection "+conn.Name, a.Envs[conn.Name])
	}
	if d.wants("pact") {
		d.checkOwnPacts(ctx, a)
	}
	if d.wants("clock") || d.wants("creds") || d.wants("binding") || d.wants("pact") {
		peers := check.All(ctx, &a.Config)
		for i, s := range a.Config.Systems { // their results come first
			peers[i].Warnings = append(peers[i].Warnings, a.ChainWarnings[s.Name]...)
		}
		d.reportPeers(peers)
	}
	for _, name := range d.Trial {
		d.runTrial(ctx, &a.Config, name)
	}
	if d.wants("store") {
		d.checkAgentStore(ctx, &a.Config)
	}
	if d.wants("sync") {
		d.checkRunningAgent(ctx, &a.Config)
	}
}

// checkSystemEndpoint checks the path to a system, with its connection's proxy and CA.
func (d *doctor) checkSystemEndpoint(ctx context.Context, subject string, env connectors.Env) {
	u, err := url.Parse(env.URL)
	proxy := env.Network.Proxy
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || proxy != nil && proxy.Scheme != "http" {
		d.add("net", subject, Skipped, whoUser, "", "only the connector can test this kind of URL or proxy, in the check creds")
		return
	}
	e := &endpoint{subject: subject, address: hostPort(u), who: whoSystem, plainHTTP: u.Scheme == "http", proxied: true, proxy: proxy}
	if env.Network.TLS != nil {
		e.roots = env.Network.TLS.RootCAs
	}
	d.checkEndpoint(ctx, e)
}

// reportPeers records the results of check.All.
func (d *doctor) reportPeers(all []check.Result) {
	for i := range all {
		result := &all[i]
		if d.wants("clock") && !strings.HasPrefix(result.Subject, "connection ") {
			d.checkClock(result)
		}
		who := whoSystem
		if strings.HasPrefix(result.Subject, "hub ") {
			who = whoHub
		}
		if d.wants("pact") && who == whoHub {
			d.checkPacts(result)
		}
		if d.wants("creds") {
			d.reportAccess(result, who)
		}
		if d.wants("binding") && who == whoSystem {
			d.reportBinding(result)
		}
	}
}

// reportAccess reports whether a system or hub node accepts the agent.
func (d *doctor) reportAccess(result *check.Result, who string) {
	switch {
	case result.Skipped:
		d.add("creds", result.Subject, Skipped, whoUser, "check again once it has a binding", "%s", result.Message)
	case result.PactMismatch:
		d.add("creds", result.Subject, OK, "", "", "accepts the agent's certificate")
	case result.OK || result.Err == nil && who == whoSystem:
		d.add("creds", result.Subject, OK, "", "", "%s", result.Message)
	default:
		d.add("creds", result.Subject, Failed, who, result.Next, "%s", result.Message)
	}
	d.addItems("creds", result.Subject, who, result.Access)
	if who == whoHub {
		for _, warning := range result.Warnings {
			d.add("creds", result.Subject, Warning, who, "enable it, or remove the setting from the agent's file", "%s", warning)
		}
	}
}

// reportBinding reports where a binding does not fit its system.
func (d *doctor) reportBinding(result *check.Result) {
	for _, f := range result.Findings {
		state := Failed
		if f.Warning {
			state = Warning
		}
		d.add("binding", result.Subject, state, whoUser, cmp.Or(f.Suggestion, "correct the binding"), "%s:%d:%d: %s: %s", f.File, f.Line, f.Column, f.Code, f.Message)
		d.setCode(f.Code)
	}
	d.addItems("binding", result.Subject, whoUser, result.Sample)
	for _, warning := range result.Warnings {
		d.add("binding", result.Subject, Warning, whoUser, "", "%s", warning)
	}
	for _, note := range result.Notes {
		d.add("binding", result.Subject, Note, "", "", "%s", note)
	}
}

// addItems records the items, each of which who must fix. What was not checked is up to the user.
func (d *doctor) addItems(name, subject, who string, items []check.Item) {
	for _, item := range items {
		party := who
		if item.Outcome == check.Unchecked {
			party = whoUser
		}
		d.add(name, subject, State(item.Outcome), party, item.Next, "%s", item.Message)
	}
}

// trialStates has the state for each outcome of a trial's step.
var trialStates = map[adminv1.SetupCheck_Outcome]State{
	adminv1.SetupCheck_OUTCOME_PASSED: OK, adminv1.SetupCheck_OUTCOME_SKIPPED: Skipped,
	adminv1.SetupCheck_OUTCOME_WARNING: Warning, adminv1.SetupCheck_OUTCOME_FAILED: Failed,
}

// runTrial has the running agent take a marked record through the sync of the named system.
func (d *doctor) runTrial(ctx context.Context, c *agent.Config, name string) {
	var names []string
	for _, s := range c.Systems {
		names = append(names, s.Name)
	}
	i := slices.Index(names, name)
	if i < 0 {
		d.add("config", "system "+name, Failed, whoUser, yamlfile.DidYouMean(name, names), "--trial: the agent has no such system")
		return
	}
	for j := range d.findings {
		if f := &d.findings[j]; f.Next == "entente doctor --trial "+name {
			f.Next = "see the trial below"
		}
	}
	steps, err := display.RunTrial(ctx, admin.NewClient(c.AdminSocket), string(c.Systems[i].BindingHeader().Pact()), name, d.AllowOutside)
	if err != nil {
		d.add("trial", "system "+name, Failed, whoUser, "start the agent and the sync, and repeat this", "not tried, because a trial needs the running sync: %v", err)
		return
	}
	tried := false
	for _, step := range steps {
		d.add("trial", "system "+cmp.Or(step.System, name), trialStates[step.Outcome], whoUser, step.Next, "%s", step.Message)
		tried = tried || step.Outcome != adminv1.SetupCheck_OUTCOME_SKIPPED
	}
	if !tried { // a script would take it for a trial that has passed
		d.add("trial", "system "+name, Failed, whoUser, "see the reasons above, or leave out --trial", "not tried, because all steps were skipped")
	}
}

// checkPacts reports whether a hub node serves the agent's active pacts in the same version.
func (d *doctor) checkPacts(result *check.Result) {
	switch {
	case result.PactMismatch:
		d.add("pact", result.Subject, Failed, whoUser, result.Next, "%s", result.Message)
	case result.OK:
		d.add("pact", result.Subject, OK, "", "", "serves all active pacts of the agent")
	default:
		d.add("pact", result.Subject, Skipped, whoUser, "fix the connection first", "did not report its pacts")
	}
}

// checkClock compares the clock of a system or hub node with the local one.
func (d *doctor) checkClock(result *check.Result) {
	switch ahead := result.ClockAhead; {
	case ahead == nil && !result.OK:
		d.add("clock", result.Subject, Skipped, whoUser, "fix the connection first", "did not report its time")
	case ahead == nil:
		d.add("clock", result.Subject, Skipped, whoSystem, "check that the system's server uses NTP", "does not report its time")
	case ahead.Abs() <= check.MaxClockSkew:
		d.add("clock", result.Subject, OK, "", "", "differs by %s", ahead.Abs().Round(time.Millisecond))
	case strings.HasPrefix(result.Subject, "hub "):
		d.add("clock", result.Subject, Failed, whoUser, "enable NTP on this machine", "differs by %s; the hub rejects edits with timestamps in its future", ahead.Abs().Round(time.Second))
	default:
		d.add("clock", result.Subject, Warning, whoSystem, "enable NTP on the system's server", "differs by %s; edit times are adjusted accordingly", ahead.Abs().Round(time.Second))
	}
}

// checkAgentStore checks the store's format, the free space, and whether a process has the store
// open.
func (d *doctor) checkAgentStore(ctx context.Context, c *agent.Config) {
	dir := filepath.Join(c.Dir, "store")
	format, err := store.FormatOf(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
		d.add("store", dir, OK, "", "", "does not exist yet; the agent creates it when it starts")
	case err != nil:
		d.add("store", dir, Failed, whoUser, "check its permissions; if it is damaged, start the agent, which rebuilds it", "%v", err)
	default:
		d.add("store", dir, OK, "", "", "has format %d", format)
	}
	d.checkFreeSpace(c.Dir, minFreeBytes)
	if _, err := admin.NewClient(c.AdminSocket).Status(ctx); err != nil {
		if pid := store.OwnerPID(dir); pid != 0 {
			d.add("store", dir, Warning, whoUser, fmt.Sprintf("if process %d is an agent, check its log; otherwise the agent crashed and recovers at its next start", pid),
				"no agent responds on %s, but process %d has not closed the store", c.AdminSocket, pid)
			return
		}
		d.add("store", dir, OK, "", "", "is not in use; the agent is not running")
		return
	}
	d.add("store", dir, OK, "", "", "is in use by the running agent")
}

// checkRunningAgent reports the problems of the agent's process, if it is running. The process may
// still use a configuration that has since been corrected.
func (d *doctor) checkRunningAgent(ctx context.Context, c *agent.Config) {
	status, err := admin.NewClient(c.AdminSocket).Status(ctx)
	if err != nil {
		d.reportStopped(c)
		return
	}
	states := map[adminv1.Problem_Severity]State{problem.Info: Note, problem.Critical: Failed}
	for _, p := range status.Problems {
		d.add("sync", "agent", cmp.Or(states[p.Severity], Warning), whoUser, remedyOf(p), "%s", p.Message)
		d.setCode(p.Code)
	}
	if !problem.NeedsAction(status.Problems) && status.Ready {
		d.add("sync", "agent", OK, "", "", "is running and ready")
	}
}

// remedyOf returns the next step for a problem, without the advice to run the doctor.
func remedyOf(p *adminv1.Problem) string {
	if len(p.Command) == 0 || p.Command[0] == "doctor" {
		return p.Remedy
	}
	return p.Remedy + " See: entente " + strings.Join(p.Command, " ")
}

// reportStopped reports an agent that does not respond. That is expected before its first start.
func (d *doctor) reportStopped(c *agent.Config) {
	if _, err := store.FormatOf(filepath.Join(c.Dir, "store")); errors.Is(err, os.ErrNotExist) {
		d.add("sync", "agent", Warning, whoUser, "entente agent run", "has not been started yet, so nothing syncs")
	} else {
		d.add("sync", "agent", Failed, whoUser, "start its service, or run entente agent run; its log says why it stopped",
			"is not running, so nothing syncs: nothing responds on %s", c.AdminSocket)
	}
	d.setCode(CodeStopped)
}

// checkFreeSpace checks the volume of dir, or of its nearest existing parent.
func (d *doctor) checkFreeSpace(dir string, needed int64) {
	for {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			break
		}
		dir = filepath.Dir(dir)
	}
	free, total, err := atomicfile.Space(dir)
	switch {
	case err != nil:
		d.add("store", dir, Failed, whoUser, "check the path and its permissions", "%v", err)
	case total == 0:
		d.add("store", dir, Skipped, whoUser, "check the free space manually", "free space cannot be determined on this platform")
	case free < needed:
		d.add("store", dir, Failed, whoUser, "free some space, or move dir to a larger volume", "only %d MiB free; at least %d MiB are needed", free>>20, needed>>20)
	default:
		d.add("store", dir, OK, "", "", "%d MiB of %d MiB free", free>>20, total>>20)
	}
}
