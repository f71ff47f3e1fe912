//go:build long && linux

package replication

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/perf/hub/nodes"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const pact = `apiVersion: entente/v1
kind: Pact
metadata: {name: items, version: 1}
members: [source, target]
record: item
key: [id]
fields: {id: {type: number, required: true}, a: {type: text}, b: {type: text}, c: {type: text}, d: {type: text}, e: {type: text}}
`

// binding differs from the defaults only in its brakes, which would stop the bulk changes.
const binding = `apiVersion: entente/v1
kind: Binding
metadata: {name: items}
pact: items@1
system: {name: items, connection: db, scope: {table: public.items}}
brakes: {change_in: none, change_out: none, create_in: none, create_out: none}
fields: {id: id, a: a, b: b, c: c, d: d, e: e}
`

const agentFile = `apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  db: {connector: postgres, url: %q, auth: {method: basic, username: %s, secret_file: secret}}
`

var (
	hubSection     = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)
	invitationCode = regexp.MustCompile(`entente-invite-\S+`)
)

// startEntente runs a hub of one node and two agents, as separate processes with default settings.
func startEntente(r *round) {
	hub := deploytest.StartHub(r.T, r.binary)
	servers := map[string]*deploytest.Server{"hub": hub}
	join := func(site string, db *pgtest.Database) *deploytest.Server {
		agent := deploytest.NewServer(r.T, r.binary, "agent")
		agent.Entente("agent", "init", hub.Token(site))
		path := filepath.Join(agent.Dir, "agent.yaml")
		written, err := os.ReadFile(path)
		must(r, err)
		deploytest.WriteFile(r.T, filepath.Join(agent.Dir, "secret"), pgtest.Password)
		deploytest.WriteFile(r.T, filepath.Join(agent.Dir, "bindings", "items.yaml"), binding)
		deploytest.WriteFile(r.T, path, fmt.Sprintf(agentFile, site, agent.Metrics, hubSection.Find(written), db.URL(db.Server.Addr), db.Name))
		agent.Start()
		servers[site+" agent"] = agent
		return agent
	}
	source, target := join("source", r.source), join("target", r.target)
	deploytest.WriteFile(r.T, filepath.Join(source.Dir, "pact.yaml"), pact)
	target.Entente("pact", "accept", invitationCode.FindString(source.Entente("pact", "invite", "target", "--pact", "pact.yaml")), "--yes")
	for name, s := range servers {
		r.processes[name] = s.PID()
	}
	r.idle = func() bool { return r.isIdle(source) && r.isIdle(target) && r.isIdle(source) }
	r.awaitIdle()
	if *profiles != "" {
		r.profile = func(phase string) func() { return r.startProfiles(servers, phase) }
	}
	r.watchResources(map[string]*deploytest.Server{"source agent": source, "target agent": target})
}

func socket(s *deploytest.Server) string { return filepath.Join(s.Dir, "data", "admin.sock") }

func (r *round) isIdle(agent *deploytest.Server) bool {
	status, err := admin.NewClient(socket(agent)).Status(r.Context())
	must(r, err)
	if status.Holds > 0 {
		r.Fatalf("%s has holds:\n%s", status.Site, agent.Entente("holds"))
	}
	return status.Ready && len(status.Systems) == 1 && status.Systems[0].LastPoll != nil && status.Systems[0].PendingReads+status.Systems[0].PendingWrites == 0 &&
		!slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool { return p.Outbox > 0 || p.Cursor != p.Head })
}

// watchResources reports the agents' memory and the size of their files on disk when the round ends.
func (r *round) watchResources(agents map[string]*deploytest.Server) {
	peaks := map[string]float64{}
	ctx, stop := context.WithCancel(r.Context())
	var sampling errgroup.Group
	sampling.Go(func() error {
		for retry.Sleep(ctx, 50*time.Millisecond) {
			for name, agent := range agents {
				now, err := memoryMB(agent)
				if err != nil {
					return err
				}
				peaks[name] = max(peaks[name], now)
			}
		}
		return nil
	})
	r.finish = func() {
		stop()
		must(r, sampling.Wait())
		names := slices.Sorted(maps.Keys(agents))
		for _, name := range names {
			r.add("memory of "+name+" at its peak", "MB", peaks[name])
			r.add("disk of "+name, "B/row", float64(r.diskUsage(agents[name]))/float64(*rows))
		}
		if !r.last || *rest == 0 {
			return
		}
		time.Sleep(*rest)
		for _, name := range names {
			now, err := memoryMB(agents[name])
			must(r, err)
			r.add("memory of "+name+" at rest", "MB", now)
			r.add("disk of "+name+" at rest", "B/row", float64(r.diskUsage(agents[name]))/float64(*rows))
		}
	}
}

// memoryMB returns the resident memory of a server, without mapped files.
func memoryMB(s *deploytest.Server) (float64, error) {
	process, err := procfs.NewProc(s.PID())
	if err != nil {
		return 0, err
	}
	status, err := process.NewStatus()
	return float64(status.RssAnon) / 1e6, err
}

func (r *round) diskUsage(agent *deploytest.Server) int64 {
	size, err := nodes.DiskBytes(filepath.Join(agent.Dir, "data"))
	must(r, err)
	return size
}

// startProfiles records the CPU profile of each server until the returned function is called.
func (r *round) startProfiles(servers map[string]*deploytest.Server, phase string) func() {
	must(r, os.MkdirAll(*profiles, 0o755))
	var running sync.WaitGroup
	var bodies []io.Closer
	for name, s := range servers {
		client := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return adminrpc.Dial(ctx, socket(s)) }}}
		body, end := io.Pipe()
		bodies = append(bodies, end)
		running.Go(func() {
			resp, err := client.Post("http://entente"+adminrpc.PathCPU, "text/plain", body)
			if err != nil {
				r.Error(err)
				return
			}
			defer resp.Body.Close()
			profile, err := io.ReadAll(resp.Body)
			if err == nil {
				err = os.WriteFile(filepath.Join(*profiles, phase+"-"+strings.ReplaceAll(name, " ", "-")+".pprof"), profile, 0o600)
			}
			if err != nil {
				r.Error(err)
			}
		})
	}
	return func() {
		for _, body := range bodies {
			must(r, body.Close())
		}
		running.Wait()
	}
}
