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
	c, err := nodes.Start(ctx, dir, nodeCount, "")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Kill()) }()
	suffix := fmt.Sprintf(", %d sites", n)
	empty, err := measureIdleUse(ctx, c.Leading, s.idle)
	if err != nil {
		return err
	}
	ledgers, err := foundPairs(ctx, c, n)
	if err != nil {
		return err
	}
	founded, err := measureIdleUse(ctx, c.Leading, s.idle)
	if err != nil {
		return err
	}
	sites, err := connectSites(ctx, c, ledgers)
	if err != nil {
		return err
	}
	connected, err := measureIdleUse(ctx, c.Leading, s.idle)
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
	addLatencies(r, "of acks at 1 k ops/s"+suffix, acks)
	rate, err := burstAll(ctx, sites, s.Window)
	if err != nil {
		return err
	}
	r.Add("merged"+suffix, "fields/s", rate)
	rss, err := rig.RSS(c.Leading.PID())
	r.Add("memory after the load"+suffix, "MB", float64(rss)/1e6)
	return err
}

// idleUse is the resident memory of an idle node, and its CPU use in percent of one core.
type idleUse struct{ bytes, percent float64 }

func measureIdleUse(ctx context.Context, n *rig.Node, window time.Duration) (idleUse, error) {
	began := time.Now()
	before, errBefore := rig.CPUTime(n.PID())
	errSleep := rig.Sleep(ctx, window)
	after, errAfter := rig.CPUTime(n.PID())
	rss, errRSS := rig.RSS(n.PID())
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
func connectSites(ctx context.Context, c *nodes.Cluster, ledgers []*ledger.Ledger) ([]*client.Site, error) {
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
			conn, err := c.Dial(ctx, c.Leading, author.Site, author.Agent)
			if err != nil {
				return err
			}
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
func burstAll(ctx context.Context, sites []*client.Site, window time.Duration) (float64, error) {
	batches := 1 + int(window.Seconds()*client.NominalRate)/len(sites)/siteBatch
	var preparing errgroup.Group
	for _, site := range sites {
		preparing.Go(func() error { return site.Prepare(batches, siteBatch) })
	}
	if err := preparing.Wait(); err != nil {
		return 0, err
	}
	began := time.Now()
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
	return float64(len(sites)*batches*siteBatch) / time.Since(began).Seconds(), err
}
