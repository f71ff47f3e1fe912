package service

import (
	"context"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

var (
	acme      = quotaKey{"tickets", "acme"}
	unlimited = Rate{1 << 30, 1 << 40}
)

// A bucket rejects batches until it has refilled, and a rejection takes no tokens.
func TestQuota(t *testing.T) {
	q := newQuotas()
	now, site := time.Unix(1000, 0), Rate{1000, 1 << 30}
	take := func(at time.Time, key quotaKey, n int) (wire.Reason, time.Duration) {
		return q.take(at, key, site, unlimited, n, n)
	}
	if reason, _ := take(now, acme, 1024); reason != "" {
		t.Fatalf("first batch: %s", reason)
	}
	for range 3 {
		if reason, wait := take(now, acme, 1000); reason != wire.ReasonQuotaOps || wait != 24*time.Millisecond {
			t.Fatalf("second batch: %s, wait %s", reason, wait)
		}
	}
	if reason, _ := take(now.Add(24*time.Millisecond), acme, 1000); reason != "" {
		t.Fatalf("retry after the returned delay: %s", reason)
	}
	if reason, _ := take(now, quotaKey{"tickets", "globex"}, 1024); reason != "" {
		t.Fatalf("another site: %s", reason)
	}
	if reason, _ := take(now, quotaKey{"orders", "acme"}, 1024); reason != "" {
		t.Fatalf("another pact: %s", reason)
	}
}

// The members of a pact share a limit that does not affect other pacts.
func TestQuotaOfThePact(t *testing.T) {
	q := newQuotas()
	now, pact := time.Unix(1000, 0), Rate{1 << 30, 1 << 20}
	for i := range pactBatches {
		if reason, _ := q.take(now, quotaKey{"tickets", crdt.Site(fmt.Sprint("site", i))}, unlimited, pact, 1, 1<<20); reason != "" {
			t.Fatalf("site %d: %s", i, reason)
		}
	}
	for _, key := range []quotaKey{acme, {"tickets", "globex"}} {
		if reason, wait := q.take(now, key, unlimited, pact, 1, 1<<19); reason != wire.ReasonQuotaBytes || wait != time.Second/2 {
			t.Fatalf("%s: %s, wait %s", key.site, reason, wait)
		}
	}
	if reason, _ := q.take(now, quotaKey{"orders", "acme"}, unlimited, pact, 1, 1<<20); reason != "" {
		t.Fatalf("another pact: %s", reason)
	}
}

// The total granted never exceeds the burst plus the refill, and a retry after the returned delay
// succeeds.
func TestQuotaProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := newQuotas()
		site := Rate{rapid.IntRange(1, 5000).Draw(t, "ops"), rapid.IntRange(1, 4<<20).Draw(t, "bytes")}
		start := time.Unix(1000, 0)
		now, ops, bytes := start, 0, 0
		for range rapid.IntRange(1, 50).Draw(t, "batches") {
			now = now.Add(time.Duration(rapid.IntRange(-100, 2000).Draw(t, "pause")) * time.Millisecond)
			n, size := rapid.IntRange(1, wire.MaxBatchOps).Draw(t, "n"), rapid.IntRange(1, wire.MaxBatchBytes).Draw(t, "size")
			reason, wait := q.take(now, acme, site, unlimited, n, size)
			if reason != "" && rapid.Bool().Draw(t, "retries") {
				now = now.Add(wait + time.Microsecond) // float rounding
				if reason, _ = q.take(now, acme, site, unlimited, n, size); reason != "" {
					t.Fatalf("%s although it waited %s", reason, wait)
				}
			}
			if reason == "" {
				ops, bytes = ops+n, bytes+size
			}
			passed := max(0, now.Sub(start).Seconds()) + 5.1 // allows for the clock going back
			if limit := float64(max(wire.MaxBatchOps, 2*site.Ops)) + passed*float64(site.Ops); float64(ops) > limit {
				t.Fatalf("%d ops in %.1f s, limit %.0f", ops, passed, limit)
			}
			if limit := float64(max(wire.MaxBatchBytes, 2*site.Bytes)) + passed*float64(site.Bytes); float64(bytes) > limit {
				t.Fatalf("%d bytes in %.1f s, limit %.0f", bytes, passed, limit)
			}
		}
	})
}

// A sweep that is triggered while a new member's entries are created must not drop them.
func TestQuotaOfNewMemberCounts(t *testing.T) {
	q := newQuotas()
	now, site := time.Unix(1000, 0), Rate{1000, 1 << 30}
	for i := 0; len(q.entries) < q.sweepAt-1; i++ {
		pact := crdt.Pact("busy")
		q.take(now, quotaKey{pact, crdt.Site(fmt.Sprint("site", i))}, site, unlimited, 1024, 1)
	}
	for i, want := range []wire.Reason{"", wire.ReasonQuotaOps} {
		if reason, _ := q.take(now, acme, site, unlimited, 1024, 1); reason != want {
			t.Fatalf("batch %d: %q, want %q", i, reason, want)
		}
	}
}

// If the clock goes back, no interval is counted twice.
func TestQuotaClockBack(t *testing.T) {
	q := newQuotas()
	now, site := time.Unix(1000, 0), Rate{1000, 1 << 30}
	take := func(at time.Time, n int) wire.Reason {
		reason, _ := q.take(at, acme, site, unlimited, n, 1)
		return reason
	}
	if take(now, 1024) != "" || take(now, 976) != "" {
		t.Fatal("the burst of two seconds is refused")
	}
	for range 3 {
		if take(now.Add(-time.Second), 1000) == "" || take(now, 1000) == "" {
			t.Fatal("moving the clock back and forth refilled the quota")
		}
	}
}

// Unknown pacts and non-members use no memory, and idle members are dropped.
func TestQuotaMemoryIsBounded(t *testing.T) {
	log := &fakeLog{maxProposed: 10}
	a := NewAdmission(testConfig(log))
	b := batchOf(1)
	for i := range 100_000 {
		b.Pact = crdt.Pact(fmt.Sprint("pact-", i))
		if r := a.Admit(caller, b).Wait(context.Background()).Results[0]; r.Reason != wire.ReasonPactUnknown {
			t.Fatalf("%s: %+v", b.Pact, r)
		}
		nonMember := identity.Agent{Site: crdt.Site(fmt.Sprint("site-", i)), Name: "main"}
		mine := wire.Batch{Pact: "tickets", Epoch: 7, Ops: []crdt.Op{b.Ops[0]}}
		mine.Ops[0].Author.Site = nonMember.Site
		if r := a.Admit(nonMember, mine).Wait(context.Background()).Results[0]; r.Reason != wire.ReasonPactNotMember {
			t.Fatalf("%s: %+v", nonMember.Site, r)
		}
	}
	if n := len(a.quotas.entries); n != 0 || len(log.proposed) != 0 {
		t.Fatalf("%d quotas, %d commands", n, len(log.proposed))
	}
	now := time.Unix(1000, 0)
	for i := range 100_000 {
		now = now.Add(time.Millisecond)
		if reason, _ := a.quotas.take(now, quotaKey{"tickets", crdt.Site(fmt.Sprint("site-", i))}, Rate{1000, 1 << 20}, unlimited, 10, 1000); reason != "" {
			t.Fatal(reason)
		}
	}
	if n := len(a.quotas.entries); n > 4*minSweepEntries {
		t.Fatalf("%d members are remembered", n)
	}
}
