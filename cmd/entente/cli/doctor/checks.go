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

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/agent/setup"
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
	d.checkExpiry("agent "+string(a.Config.Site)+"/"+string(a.Config.Name), a.Credentials.Certificate().Leaf, problem.User,
		"start the agent, which renews it; if it is running, its log has the reason")
	for _, address := range a.Config.Hub {
		d.checkHubPath(ctx, a.Dialer, a.Credentials.TLSConfig(), address)
	}
	for _, h := range a.FurtherHubs {
		d.checkExpiry("agent at hub "+h.Name, h.Credentials.Certificate().Leaf, problem.User, "start the agent, which renews it; if it is running, its log has the reason")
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
		d.checkPeers(ctx, a)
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
		d.add("net", subject, problem.Skipped, problem.User, "", "only the connector can test this kind of URL or proxy, in the check creds")
		return
	}
	e := &endpoint{subject: subject, address: hostPort(u), who: problem.SystemAdmin, plainHTTP: u.Scheme == "http", proxied: true, proxy: proxy}
	if env.Network.TLS != nil {
		e.roots = env.Network.TLS.RootCAs
	}
	d.checkEndpoint(ctx, e)
}

// checkPeers reports the selected results of check.All.
func (d *doctor) checkPeers(ctx context.Context, a *config.Agent) {
	for _, p := range check.All(ctx, &a.Config) {
		if p.File != "" {
			p.Message, p.Remedy = fmt.Sprintf("%s:%d:%d: %s: %s", p.File, p.Line, p.Column, p.Code, p.Message), cmp.Or(p.Remedy, "correct the binding")
		}
		switch {
		case !d.wants(p.Check):
		case p.Check == "clock", p.Check == "pact" && p.Severity != problem.Critical: // these quote nothing
			d.report(p, p.Message)
		default:
			d.report(p, mask)
		}
	}
	for _, s := range a.Config.Systems {
		for _, warning := range a.ChainWarnings[s.Name] {
			if d.wants("binding") {
				d.add("binding", "system "+s.Name, problem.Warning, problem.User, "", "%s", warning)
			}
		}
	}
}

// runTrial has the running agent take a marked record through the sync of the named system.
func (d *doctor) runTrial(ctx context.Context, c *agent.Config, name string) {
	var names []string
	for _, s := range c.Systems {
		names = append(names, s.Name)
	}
	i := slices.Index(names, name)
	if i < 0 {
		d.fail("config", "system "+name, yamlfile.DidYouMean(name, names), "--trial: the agent has no such system")
		return
	}
	for _, f := range d.findings {
		if slices.Equal(f.Command, []string{"doctor", "--trial", name}) {
			f.Remedy, f.Command = "see the trial below", nil
		}
	}
	steps, err := display.RunTrial(ctx, admin.NewClient(c.AdminSocket), string(c.Systems[i].BindingHeader().Pact()), name, d.AllowOutside)
	if err != nil {
		d.fail("trial", "system "+name, "start the agent and the sync, and repeat this", "not tried, because a trial needs the running sync: %v", err)
		return
	}
	tried := false
	for _, step := range steps {
		step.Subject = "system " + cmp.Or(step.Subject, name)
		step.Message, step.Detail = problem.Cause(step), ""
		d.report(step, mask)
		tried = tried || step.Severity != problem.Skipped
	}
	if !tried { // a script would take it for a trial that has passed
		d.fail("trial", "system "+name, "see the reasons above, or leave out --trial", "not tried, because all steps were skipped")
	}
}

// checkAgentStore checks the store's format, the free space, and whether a process has the store
// open.
func (d *doctor) checkAgentStore(ctx context.Context, c *agent.Config) {
	dir := filepath.Join(c.Dir, "store")
	format, err := store.FormatOf(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
		d.pass("store", dir, "does not exist yet; the agent creates it when it starts")
	case err != nil:
		d.fail("store", dir, "check its permissions; if it is damaged, start the agent, which rebuilds it", "%v", err)
	default:
		d.pass("store", dir, "has format %d", format)
	}
	d.checkFreeSpace(c.Dir, minFreeBytes)
	if _, err := admin.NewClient(c.AdminSocket).Status(ctx); err != nil {
		if pid := store.OwnerPID(dir); pid != 0 {
			d.add("store", dir, problem.Warning, problem.User, fmt.Sprintf("if process %d is an agent, check its log; otherwise the agent crashed and recovers at its next start", pid),
				"no agent responds on %s, but process %d has not closed the store", c.AdminSocket, pid)
			return
		}
		d.pass("store", dir, "is not in use; the agent is not running")
		return
	}
	d.pass("store", dir, "is in use by the running agent")
}

// checkRunningAgent reports the problems of the agent's process, if it is running. The process may
// still use a configuration that has since been corrected.
func (d *doctor) checkRunningAgent(ctx context.Context, c *agent.Config) {
	status, err := admin.NewClient(c.AdminSocket).Status(ctx)
	if err != nil {
		d.reportStopped(c)
		status = &adminv1.AgentStatus{Problems: setup.RecoveryProblems(c.File)}
	}
	for _, p := range status.Problems {
		d.add("sync", "agent", p.Severity, problem.User, remedyOf(p), "%s", p.Message)
		d.setCode(p.Code)
	}
	if !problem.NeedsAction(status.Problems) && status.Ready {
		d.pass("sync", "agent", "is running and ready")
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
		d.add("sync", "agent", problem.Warning, problem.User, "entente agent run", "has not been started yet, so nothing syncs")
	} else {
		d.fail("sync", "agent", "start its service, or run entente agent run; its log says why it stopped",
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
		d.fail("store", dir, "check the path and its permissions", "%v", err)
	case total == 0:
		d.add("store", dir, problem.Skipped, problem.User, "check the free space manually", "free space cannot be determined on this platform")
	case free < needed:
		d.fail("store", dir, "free some space, or move dir to a larger volume", "only %d MiB free; at least %d MiB are needed", free>>20, needed>>20)
	default:
		d.pass("store", dir, "%d MiB of %d MiB free", free>>20, total>>20)
	}
}
