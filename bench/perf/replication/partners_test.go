//go:build long && linux

package replication

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// pact takes the text columns.
const pact = `apiVersion: entente/v1
kind: Pact
metadata: {name: items, version: 1}
members: [source, target]
record: item
key: [id]
fields: {id: {type: number, required: true}%s}
`

// binding takes the text columns and the brakes.
const binding = `apiVersion: entente/v1
kind: Binding
metadata: {name: items}
pact: items@1
system: {name: items, connection: db, scope: {table: public.items}}
fields: {id: id%s}
%s`

const noBrakes = "brakes: {change_out: none}\n"

const agentFile = `apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  db: {connector: postgres, url: %q, auth: {method: basic, username: %s, secret_file: secret}}
`

var hubSection = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)

// connectEntente runs a hub of one node and the agents of two partners, for the tests that watch or kill one of these
// processes. It returns them by name once the pact is accepted.
func connectEntente(r *round) map[string]*rig.Server {
	hub := rig.StartHub(r.T, r.binary)
	servers := map[string]*rig.Server{"hub": hub}
	brakes := ""
	if r.brakesOff {
		brakes = noBrakes
	}
	join := func(site string, db *pgtest.Database) *rig.Server {
		agent := rig.NewServer(r.T, r.binary, "agent")
		agent.Entente("agent", "init", hub.Token(site))
		path := filepath.Join(agent.Dir, "agent.yaml")
		written, err := os.ReadFile(path)
		must(r, err)
		rig.WriteFile(r.T, filepath.Join(agent.Dir, "secret"), pgtest.Password)
		rig.WriteFile(r.T, filepath.Join(agent.Dir, "bindings", "items.yaml"), fmt.Sprintf(binding, r.items.eachColumn(", %[1]s: %[1]s"), brakes))
		rig.WriteFile(r.T, path, fmt.Sprintf(agentFile, site, agent.Metrics, hubSection.Find(written), db.URL(db.Server.Addr), db.Name))
		agent.Start()
		servers[site+" agent"] = agent
		return agent
	}
	source, target := join("source", r.source), join("target", r.target)
	rig.WriteFile(r.T, filepath.Join(source.Dir, "pact.yaml"), fmt.Sprintf(pact, r.items.eachColumn(", %s: {type: text}")))
	target.Entente("sync", "accept", rig.InvitationCode(source.Entente("sync", "invite", "target", "--pact", "pact.yaml")), "--yes")
	for name, s := range servers {
		r.processes[name] = s.PID()
	}
	r.idle = func() bool { return r.isIdle(source) && r.isIdle(target) && r.isIdle(source) }
	if !r.brakesOff {
		r.approve = func() {
			r.releaseBrakes(source)
			r.releaseBrakes(target)
		}
	}
	return servers
}

// releaseBrakes approves the mass changes that wait at an agent, once it has no other work.
func (r *round) releaseBrakes(agent *rig.Server) {
	client := agent.API()
	status, err := client.Status(r.Context())
	must(r, err)
	for _, system := range status.Systems {
		if system.PendingReads+system.PendingWrites > 0 {
			continue
		}
		for _, kind := range system.ActiveBrakes {
			resp, err := client.ResolveItems(r.Context(), "brake."+kind, &adminv1.ResolveInboxItemRequest{Action: admin.Approve})
			if adminrpc.CodeOf(err) == admin.CodeNoItem { // the approval for another system has covered it
				continue
			}
			must(r, err)
			r.Logf("approved %d changes of kind %s", resp.Resolved, kind)
		}
	}
}

func (r *round) isIdle(agent *rig.Server) bool {
	status, err := agent.API().Status(r.Context())
	must(r, err)
	if slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return len(s.ActiveBrakes) > 0 }) {
		return false
	}
	if status.Holds > 0 {
		r.Fatalf("%s has holds:\n%s", status.Site, agent.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"))
	}
	return status.Ready && len(status.Systems) > 0 &&
		!slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return s.LastPoll == nil || s.PendingReads+s.PendingWrites > 0 }) &&
		!slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool { return p.Outbox > 0 || p.Cursor != p.Head })
}
