package doctor

import (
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
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/cmd/entente/config"
	hubadmin "github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// spaceMin is the free space below which a store is in danger.
const spaceMin = 256 << 20

// agent examines an agent.
func (d *doctor) agent(ctx context.Context, a *config.Agent) {
	if d.wants("tls") {
		d.expiry("agent "+string(a.Config.Site)+"/"+string(a.Config.Name), a.TLS.Certificates[0].Leaf, hubSide, "ask for another: entente hub cert agent")
	}
	for _, address := range a.Config.Hub {
		d.look(ctx, &end{what: "hub " + address, address: address, who: hubSide, proxied: true, trust: a.TLS.RootCAs})
	}
	for _, s := range a.Config.Systems {
		at, err := url.Parse(a.URLs[s.Name])
		if err != nil || at.Host == "" {
			d.add("net", "system "+s.Name, Skipped, you, "entente agent check", "its address is for its connector alone to read")
			continue
		}
		d.look(ctx, &end{what: "system " + s.Name, address: hostPort(at), who: owner, plain: at.Scheme == "http"})
	}
	if d.wants("clock") || d.wants("creds") {
		d.partners(agent.Check(ctx, &a.Config))
	}
	if d.wants("store") {
		d.agentStore(ctx, &a.Config)
	}
	if d.wants("sync") {
		d.runningAgent(ctx, a.Config.Admin)
	}
}

// partners says what the systems and the hub's nodes answered to the agent.
func (d *doctor) partners(all []agent.Checked) {
	for i := range all {
		one := &all[i]
		if d.wants("clock") {
			d.clock(one)
		}
		if !d.wants("creds") {
			continue
		}
		who := owner
		if strings.HasPrefix(one.What, "hub ") {
			who = hubSide
		}
		state := OK
		if !one.OK {
			state = Failed
		}
		d.add("creds", one.What, state, who, one.Next, "%s", one.Message)
		for _, warning := range one.Warnings {
			d.add("creds", one.What, Warning, who, "enable it, or remove the setting from the agent's file", "%s", warning)
		}
		for _, f := range one.Findings {
			d.add("creds", one.What, Warning, you, "entente agent check", "%s:%d: %s", f.File, f.Line, f.Message)
		}
	}
}

// clock compares the clock of a partner with ours.
func (d *doctor) clock(one *agent.Checked) {
	switch ahead := one.ClockAhead; {
	case ahead == nil:
		d.add("clock", one.What, Skipped, you, "entente doctor --check net,creds", "does not tell its time")
	case ahead.Abs() <= agent.ClockSkewMax:
		d.add("clock", one.What, OK, "", "", "is %s off ours", ahead.Abs().Round(time.Millisecond))
	case strings.HasPrefix(one.What, "hub "):
		d.add("clock", one.What, Failed, you, "set this machine's clock by a time service", "is %s off ours: the hub refuses edits that are stamped ahead of its time", ahead.Abs().Round(time.Second))
	default:
		d.add("clock", one.What, Warning, owner, "set its clock by a time service", "is %s off ours; edit times are corrected by that", ahead.Abs().Round(time.Second))
	}
}

// agentStore looks at the store's format, its space, and who has it open.
func (d *doctor) agentStore(ctx context.Context, c *agent.Config) {
	dir := filepath.Join(c.Dir, "store")
	format, err := store.FormatOf(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
		d.add("store", dir, OK, "", "", "is not there yet: the first start makes it")
	case errors.Is(err, store.ErrNewer):
		d.add("store", dir, Failed, you, "start the newer version again", "%v", err)
	case err != nil:
		d.add("store", dir, Failed, you, "give the agent's user the right to it; if it is damaged, start on an empty directory with its recovery_key", "%v", err)
	default:
		d.add("store", dir, OK, "", "", "has format %d", format)
	}
	d.space(c.Dir)
	if _, err := admin.NewClient(c.Admin).Status(ctx); err != nil {
		if pid := store.OwnerPID(dir); pid != 0 {
			d.add("store", dir, Warning, you, fmt.Sprintf("if process %d is an agent, look at its log; else one crashed, and the next start mends that", pid),
				"nobody answers at %s, and process %d has not closed it", c.Admin, pid)
			return
		}
		d.add("store", dir, OK, "", "", "nobody has it open: the agent does not run")
		return
	}
	d.add("store", dir, OK, "", "", "is open in the agent, which runs")
}

// runningAgent reports the problems of the agent's process, if it is running. The
// process may still use a configuration that has since been corrected.
func (d *doctor) runningAgent(ctx context.Context, socket string) {
	status, err := admin.NewClient(socket).Status(ctx)
	if err != nil {
		d.add("sync", "agent", Skipped, you, "entente agent run", "is not running")
		return
	}
	if status.Ready {
		d.add("sync", "agent", OK, "", "", "is running and ready")
	}
	// Other problems, such as catching up with the hub, end by themselves.
	stopped := !status.Hub.Connected ||
		slices.ContainsFunc(status.Pacts, func(p admin.PactStatus) bool { return p.Refused != "" }) ||
		slices.ContainsFunc(status.Connections, func(c admin.ConnectionStatus) bool { return c.Paused != nil })
	if stopped {
		d.add("sync", "agent", Failed, you, "fix the failures above, and restart the agent if its files have changed", "%s", strings.Join(status.Problems, "; "))
		return
	}
	for _, problem := range status.Problems {
		d.add("sync", "agent", Warning, you, "entente status", "%s", problem)
	}
}

// space looks at the volume of a directory, or of the nearest one that is there.
func (d *doctor) space(dir string) {
	for {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			break
		}
		dir = filepath.Dir(dir)
	}
	free, total, err := atomicfile.Space(dir)
	switch {
	case err != nil:
		d.add("store", dir, Failed, you, "look at the path and its rights", "%v", err)
	case total == 0:
		d.add("store", dir, Skipped, you, "look at the free space yourself", "this system does not tell its free space")
	case free < spaceMin:
		d.add("store", dir, Failed, you, "free some space, or move dir to a larger volume", "%d MiB are free, want %d", free>>20, spaceMin>>20)
	default:
		d.add("store", dir, OK, "", "", "%d MiB of %d are free", free>>20, total>>20)
	}
}

// node examines a node of a hub.
func (d *doctor) node(ctx context.Context, h *config.Hub) {
	if d.wants("tls") {
		d.expiry("this node", h.Config.TLS.Certificates[0].Leaf, hubSide, "issue another: entente hub cert node")
	}
	self, err := identity.FromCertificate(h.Config.TLS.Certificates[0].Leaf)
	if err != nil {
		d.add("tls", "this node", Failed, hubSide, "issue another: entente hub cert node", "%v", err)
	}
	for _, p := range h.Config.Peers {
		if node, ok := self.(identity.Node); ok && node.Name == p.Name {
			continue
		}
		d.look(ctx, &end{what: "node " + p.Name, address: p.NodeAddress, who: hubSide, trust: h.Config.TLS.RootCAs})
	}
	for _, address := range h.Config.Join {
		d.look(ctx, &end{what: "hub " + address, address: address, who: hubSide, trust: h.Config.TLS.RootCAs})
	}
	members, err := hubadmin.NewClient(h.Config.AdminSocket).Members(ctx)
	if d.wants("store") {
		d.space(h.Config.Dir)
		if err != nil {
			d.add("store", h.Config.Dir, OK, "", "", "nobody answers at %s: the node does not run; entente hub recover --dry-run says what it holds", h.Config.AdminSocket)
		} else {
			d.add("store", h.Config.Dir, OK, "", "", "is open in the node, which runs")
		}
	}
	if d.wants("clock") {
		d.add("clock", "this node", Skipped, you, "run a time service on every node", "nodes do not ask each other for the time; agents compare theirs with the leader's")
	}
	if err == nil && members.Leader == "" {
		d.add("net", "hub", Failed, hubSide, "start the other nodes: entente hub members", "no leader is known: the hub takes nothing")
	}
}
