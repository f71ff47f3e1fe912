package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	// maxRunTime bounds the measurement of one connector.
	maxRunTime = 20 * time.Minute
	// quietTime without a call ends a round of polls.
	quietTime = 50 * time.Millisecond
	// With the default settings, polling is slowest after idleRamp. Calls are then
	// counted for idleWindow. Both are divided by settings.IdleScale.
	idleRamp, idleWindow = 12 * time.Minute, 20 * time.Minute
)

// bench syncs one simulator, the source, to another of the same vendor.
type bench struct {
	settings
	pair
	unedited []connectors.Key // at the source
}

func measure(ctx context.Context, d simkit.Definition, s settings) (r result, err error) {
	b := &bench{settings: s}
	b.source, b.target = newSystem(d, simkit.Config{Quota: -1}), newSystem(d, simkit.Config{Quota: -1})
	defer b.close()
	if b.unedited, err = b.source.seed(s.Tickets); err != nil {
		return r, fmt.Errorf("create tickets: %w", err)
	}
	err = b.run(ctx, [2]rig.System{b.source.config(), b.target.config()}, func() { r = b.measureAll() })
	return r, err
}

func (b *bench) measureAll() (r result) {
	r.Connector = b.source.Definition.Name
	r.FirstLoad = b.measureFirstLoad()
	// The first edits after a first load also pay for reading some of its records again.
	b.Phase = "warm-up edits"
	for range b.Edits {
		b.edit(editKinds()[0], false)
	}
	r.Polling, _ = b.measureEdits("edits with polling", false)
	if b.registerWebhooks() {
		r.Webhooks, r.Latency = b.measureEdits("edits with webhooks", true)
	}
	r.Links = b.measureLinks()
	if b.IdleScale > 0 {
		r.Idle = b.measureIdle()
	}
	b.Phase = ""
	b.Must(b.compare())
	return r
}

func (b *bench) registerWebhooks() (supported bool) {
	b.Phase = "register a webhook"
	for i, s := range b.sides() {
		a := b.rig.Agents[i]
		err := a.RegisterWebhook(b)
		s.Use(func(t simkit.Tracker) {
			if admin, ok := t.(simkit.WebhookAdmin); ok && (errors.Is(err, errors.ErrUnsupported) || connectors.ClassOf(err) == connectors.ClassDenied) {
				admin.SetUpWebhook(a.Webhook())
				err = nil
			}
		})
		if errors.Is(err, errors.ErrUnsupported) {
			return false
		}
		b.Must(err)
	}
	return true
}

// compare verifies that the counted calls did the whole job.
func (b *bench) compare() error {
	source, target := b.source.content(), b.target.content()
	if len(source) != b.Tickets || len(target) != b.Tickets {
		return fmt.Errorf("the source has %d tickets and the target %d, want %d", len(source), len(target), b.Tickets)
	}
	for i := range source {
		if source[i] != target[i] {
			return fmt.Errorf("the source has %s where the target has %s", source[i], target[i])
		}
	}
	return nil
}

// measureFirstLoad counts all calls, listings too, until the target has every ticket
// and its agent has polled them.
func (b *bench) measureFirstLoad() usage {
	b.Phase = "first load"
	b.await(func() error {
		status, err := b.rig.Agents[1].Status()
		if err != nil {
			return err
		}
		if n := int(status.Systems[0].Linked); n < b.Tickets {
			return errors.Join(fmt.Errorf("%d tickets arrived", n), b.rig.CheckIdle())
		}
		return b.rig.CheckIdle()
	})
	b.pollUntilQuiet()
	source, _ := b.source.calls()
	target, _ := b.target.calls()
	b.Must(b.compare())
	return b.usage("first load", source, target, b.Tickets)
}

// measureLinks turns on the source's partner links, which the ready bindings write after
// a first load, and counts their calls. That includes one comparison of all records
// under the changed binding.
func (b *bench) measureLinks() usage {
	b.Phase = "partner links"
	b.source.ResetCounts()
	b.target.ResetCounts()
	a := b.rig.Agents[0]
	a.EditBinding = nil
	b.Must(a.Restart())
	b.awaitQuiet()
	b.pollUntilQuiet()
	source, _ := b.source.calls()
	return b.usage("partner links", source, 0, b.Tickets)
}

func (b *bench) usage(name string, source, target, n int) usage {
	return usage{
		Name: name, Source: float64(source) / float64(n), Target: float64(target) / float64(n),
		SourceCalls: b.source.Counts().ByPattern, TargetCalls: b.target.Counts().ByPattern,
	}
}

// measureEdits makes one edit at a time, so that no two edits share a batch.
func (b *bench) measureEdits(phase string, webhooks bool) ([]usage, *latency) {
	var usages []usage
	var times []time.Duration
	for _, kind := range editKinds() {
		if !b.rig.Agents[0].Binds(kind.field) || slices.Contains(b.source.Definition.Immutable, kind.field) {
			continue
		}
		b.Phase = phase + ": " + kind.name
		b.source.ResetCounts()
		b.target.ResetCounts()
		var source, target int // without listings
		var perSource, perTarget []int
		for range b.Edits {
			times = append(times, b.edit(kind, webhooks))
			all, listings := b.source.calls()
			perSource, source = append(perSource, all-listings-source), all-listings
			all, listings = b.target.calls()
			perTarget, target = append(perTarget, all-listings-target), all-listings
		}
		u := b.usage(kind.name, source, target, b.Edits)
		u.sourceMedian, u.targetMedian = report.Median(perSource), report.Median(perTarget)
		usages = append(usages, u)
	}
	slices.Sort(times)
	percentile := func(p int) float64 { return times[(len(times)*p+99)/100-1].Seconds() * 1000 }
	return usages, &latency{Edits: len(times), P50Millis: percentile(50), P95Millis: percentile(95)}
}

// edit returns the time from an edit to the first write at the target. It returns
// after all calls that the edit causes.
func (b *bench) edit(kind editKind, webhooks bool) time.Duration {
	key := b.unedited[0]
	b.unedited = b.unedited[1:]
	writes := b.target.Counts().ByKind[simkit.KindWrite]
	began := time.Now()
	b.source.Use(func(t simkit.Tracker) { b.Must(kind.apply(t, key)) })
	if !webhooks {
		b.Must(b.rig.Agents[0].PollNow())
	}
	b.await(func() error {
		if b.target.Counts().ByKind[simkit.KindWrite] == writes {
			return errors.New("the edit was not written")
		}
		return nil
	})
	took := time.Since(began)
	// The work for a webhook ends before the next poll, which is seconds away.
	b.awaitQuiet()
	b.pollUntilQuiet()
	return took
}

// pollUntilQuiet makes both agents poll until a poll causes no calls other than listings.
func (b *bench) pollUntilQuiet() {
	for again := true; again; {
		all, listings := b.calls()
		for i, s := range b.sides() {
			_, before := s.calls()
			b.Must(b.rig.Agents[i].PollNow())
			b.await(func() error {
				if _, n := s.calls(); n == before {
					return errors.New("an agent did not poll")
				}
				return nil
			})
		}
		b.awaitQuiet()
		allAfter, listingsAfter := b.calls()
		again = allAfter-listingsAfter > all-listings
	}
}

// calls is system.calls for both systems together.
func (b *bench) calls() (all, listings int) {
	source, sourceListings := b.source.calls()
	target, targetListings := b.target.calls()
	return source + target, sourceListings + targetListings
}

// awaitQuiet waits until the agents have no work and make no calls.
func (b *bench) awaitQuiet() {
	b.await(func() error {
		before, _ := b.calls()
		time.Sleep(quietTime)
		if err := b.rig.CheckIdle(); err != nil {
			return err
		}
		if after, _ := b.calls(); after != before {
			return errors.New("the agents keep making calls")
		}
		return nil
	})
}

// measureIdle counts the source's calls while its agent polls IdleScale times as
// often as by default.
func (b *bench) measureIdle() *idle {
	b.Phase = "idle calls"
	scale := time.Duration(b.IdleScale)
	b.source.offset.Store(int64(idleRamp)) // the last edit ages as it would in real time
	a := b.rig.Agents[0]
	a.Poll = spec.DefaultPoll / scale
	b.Must(a.Restart())
	for _, d := range []time.Duration{idleRamp, idleWindow} {
		b.source.ResetCounts()
		b.Must(rig.Sleep(b, d/scale))
	}
	all, _ := b.source.calls()
	const perHour = int(time.Hour / idleWindow)
	b.Must(b.rig.CheckIdle())
	return &idle{Calls: all * perHour, QuotaCalls: max(0, all-b.source.Counts().NotModified) * perHour}
}
