package main

import (
	"context"
	"path/filepath"
	"time"

	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
)

// pollInterval is the agent's default. The benchmark also triggers a poll after each edit.
const pollInterval = 5 * time.Second

// testbed is a source agent that captures edits and a target agent that applies them.
type testbed struct {
	s       *settings
	r       *report.Run
	hub     *nodes.Cluster
	source  *process
	target  *process
	configs [2]childConfig // of the source and the target
	bulk    bool           // see stub.bulk
}

// open starts a hub and the source agent. With plain, the agents have no keyring.
func (b *testbed) open(ctx context.Context, dir string, plain bool) (err error) {
	if b.hub, err = nodes.Start(ctx, filepath.Join(dir, "hub"), 1, nodes.NoLimits); err != nil {
		return err
	}
	sites := []string{"acme", "aida"}
	l, err := nodes.NewLedger(pactName, sites, fieldNames, "main")
	if err != nil {
		return err
	}
	if err := b.hub.Found(ctx, l); err != nil {
		return err
	}
	for i, site := range sites {
		self := identity.Agent{Site: crdt.Site(site), Name: "main"}
		pair, err := b.hub.CA.Issue(self)
		if err != nil {
			return err
		}
		b.configs[i] = childConfig{
			Dir: filepath.Join(dir, site), Hub: b.hub.Leading.Agents, Self: self, Cert: pair.CertPEM, Key: pair.KeyPEM, CA: b.hub.CA.CertPEM(),
			Ledger: l.Entries(), Plain: plain, Bulk: b.bulk,
		}
	}
	b.source, err = start(ctx, b.configs[0])
	return err
}

// close kills all processes.
func (b *testbed) close() {
	for _, p := range []*process{b.source, b.target} {
		if p != nil {
			p.kill()
		}
	}
	if b.hub != nil {
		_ = b.hub.Kill() // a cleanup failure does not affect the figures
	}
}
