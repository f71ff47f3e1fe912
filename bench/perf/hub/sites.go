package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
)

const (
	siteBatch = 64 // ops in the one batch that each site has in flight
	// siteSetups limits the concurrent TLS handshakes, of which a hub accepts 64 from one address.
	siteSetups = 16
)

// measureSites measures a new hub with default limits for each number of sites in -sites.
func measureSites(ctx context.Context, s *settings, r *report.Run, dir string) error {
	for text := range strings.SplitSeq(s.sites, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 2 || n%2 != 0 {
			return fmt.Errorf("-sites: %q is not a positive even number", text)
		}
		if err := errors.Join(measurePairs(ctx, s, r, dir, n), os.RemoveAll(dir)); err != nil {
			return fmt.Errorf("%d sites: %w", n, err)
		}
	}
	return nil
}

// measurePairs gives each pair of n sites a pact, and connects all sites to the leader. It measures
// the idle leader before and after each of those steps, and then the hub while all sites publish.
func measurePairs(ctx context.Context, s *settings, r *report.Run, dir string, n int) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*s.idle+2*s.Window+setupTimeout)
	defer cancel()
	c, err := nodes.NewShared(dir, s.Nodes)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Kill()) }()
	b, err := startTestbed(ctx, s, r, c)
	if err != nil {
		return err
	}
	suffix := fmt.Sprintf(", %d sites", n)
	empty, err := b.idleLeader(ctx)
	if err != nil {
		return err
	}
	ledgers, err := foundPairs(ctx, b.cluster, n)
	if err != nil {
		return err
	}
	founded, err := b.idleLeader(ctx)
	if err != nil {
		return err
	}
	sites, err := b.connectSites(ctx, ledgers)
	if err != nil {
		return err
	}
	connected, err := b.idleLeader(ctx)
	if err != nil {
		return err
	}
	r.Add("memory without pacts"+suffix, "MB", empty.bytes/1e6)
	r.Add("memory per pact"+suffix, "kB", (founded.bytes-empty.bytes)/1e3/float64(len(ledgers)))
	r.Add("memory per connected site"+suffix, "kB", (connected.bytes-founded.bytes)/1e3/float64(n))
	r.Add("memory when idle"+suffix, "MB", connected.bytes/1e6)
	r.Add("idle CPU without pacts"+suffix, "% of a core", empty.percent)
	r.Add("idle CPU without connections"+suffix, "% of a core", founded.percent)
	r.Add("idle CPU"+suffix, "% of a core", connected.percent)

	acks, err := trickleAll(ctx, sites, s.Window)
	if err != nil {
		return err
	}
	b.addLatencies("of acks at 1 k ops/s"+suffix, acks)
	rate, err := b.burstAll(ctx, sites)
	if err != nil {
		return err
	}
	r.Add("merged"+suffix, "fields/s", rate)
	rss, err := rig.RSS(b.leader.PID())
	r.Add("memory after the load"+suffix, "MB", float64(rss)/1e6)
	return err
}

// idleUse is the resident memory of an idle node, and its CPU use in percent of one core.
type idleUse struct{ bytes, percent float64 }

func (b *testbed) idleLeader(ctx context.Context) (idleUse, error) {
	began := time.Now()
	before, errBefore := rig.CPUTime(b.leader.PID())
	errSleep := rig.Sleep(ctx, b.s.idle)
	after, errAfter := rig.CPUTime(b.leader.PID())
	rss, errRSS := rig.RSS(b.leader.PID())
	return idleUse{float64(rss), 100 * (after - before).Seconds() / time.Since(began).Seconds()}, errors.Join(errBefore, errSleep, errAfter, errRSS)
}

func foundPairs(ctx context.Context, c *nodes.Cluster, sites int) ([]*ledger.Ledger, error) {
	ledgers := make([]*ledger.Ledger, sites/2)
	var group errgroup.Group
	group.SetLimit(siteSetups)
	for i := range ledgers {
		group.Go(func() (err error) {
			name := fmt.Sprintf("pair%d", i)
			if ledgers[i], err = nodes.NewLedger(name, []string{name + "a", name + "b"}, workload.Fields(), "main"); err != nil {
				return err
			}
			return c.Found(ctx, ledgers[i])
		})
	}
	return ledgers, group.Wait()
}

// connectSites gives each member of the pacts a connection of its own. Partners are adjacent in the
// result.
func (b *testbed) connectSites(ctx context.Context, ledgers []*ledger.Ledger) ([]*client.Site, error) {
	sites := make([]*client.Site, 2*len(ledgers))
	var group errgroup.Group
	group.SetLimit(siteSetups)
	for i := range sites {
		group.Go(func() error {
			l := ledgers[i/2]
			author := crdt.Author{Site: l.Active().Pact.Members[i%2], Agent: "main", Incarnation: 1}
			sealer, err := workload.NewSealer(l, author)
			if err != nil {
				return err
			}
			conn, err := b.cluster.Connect(b.leader, identity.Agent{Site: author.Site, Name: author.Agent})
			if err != nil {
				return err
			}
			context.AfterFunc(ctx, func() { conn.Close() })
			sites[i], err = client.NewSite(ctx, conn, sealer, uint64(i))
			return err
		})
	}
	return sites, group.Wait()
}

// trickleAll times the acks of single ops, of which all sites together send about 1,000 per second.
func trickleAll(ctx context.Context, sites []*client.Site, window time.Duration) (*client.Latencies, error) {
	var acks client.Latencies
	pause := time.Duration(len(sites)) * time.Millisecond
	group, ctx := errgroup.WithContext(ctx)
	for i, site := range sites {
		group.Go(func() error {
			time.Sleep(time.Duration(i) * time.Millisecond)
			return site.Trickle(ctx, max(1, int(window/pause)), pause, &acks)
		})
	}
	return &acks, group.Wait()
}

// burstAll makes all sites send prepared batches at once. It returns the ops per second until both
// members of each pact have received them.
func (b *testbed) burstAll(ctx context.Context, sites []*client.Site) (float64, error) {
	batches := 1 + int(b.s.Window.Seconds()*client.NominalRate)/len(sites)/siteBatch
	var preparing errgroup.Group
	for _, site := range sites {
		preparing.Go(func() error { return site.Prepare(batches, siteBatch) })
	}
	if err := preparing.Wait(); err != nil {
		return 0, err
	}
	profiled, began := b.profile(ctx, b.s.Window), time.Now()
	group, sending := errgroup.WithContext(ctx)
	for pair := range slices.Chunk(sites, 2) {
		for _, site := range pair {
			group.Go(func() error {
				head, err := site.SendPrepared(sending)
				return errors.Join(err, pair[0].Feed.WaitFor(sending, head), pair[1].Feed.WaitFor(sending, head))
			})
		}
	}
	err := group.Wait()
	rate := float64(len(sites)*batches*siteBatch) / time.Since(began).Seconds()
	return rate, errors.Join(err, profiled())
}
