package admission

import (
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Rate is a limit on ops and bytes (see wire.OpBytes) per second.
type Rate struct{ Ops, Bytes int }

// quotas holds the rate limiters of pacts and their members. Only members get this far, which
// bounds the number of entries. Entries whose buckets are full are dropped.
type quotas struct {
	mu      sync.Mutex
	entries map[quotaKey]*quota
	sweepAt int // number of entries that triggers the next sweep
}

// quotaKey identifies a member of a pact, or the whole pact if site is empty.
type quotaKey struct {
	pact crdt.Pact
	site crdt.Site
}

type quota struct{ ops, bytes bucket }

const minSweepEntries = 64

func newQuotas() *quotas { return &quotas{entries: map[quotaKey]*quota{}, sweepAt: minSweepEntries} }

// The burst size is two seconds of the rate, but at least one full batch for a site and pactBatches
// for a pact.
const (
	burstSeconds = 2
	pactBatches  = 4
)

// take takes a batch's tokens from both the site's and the pact's quota. If either is exhausted it
// takes nothing, and returns the reason and the time to wait.
func (q *quotas) take(now time.Time, key quotaKey, site, pact Rate, ops, bytes int) (wire.Reason, time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.entries) >= q.sweepAt {
		q.sweep(now) // must come first, since it would drop a new entry
	}
	one, all := q.entry(key), q.entry(quotaKey{pact: key.pact})
	opsWait := max(
		one.ops.wait(now, site.Ops, wire.MaxBatchOps, ops),
		all.ops.wait(now, pact.Ops, pactBatches*wire.MaxBatchOps, ops),
	)
	bytesWait := max(
		one.bytes.wait(now, site.Bytes, wire.MaxBatchBytes, bytes),
		all.bytes.wait(now, pact.Bytes, pactBatches*wire.MaxBatchBytes, bytes),
	)
	switch {
	case opsWait > 0 && opsWait >= bytesWait:
		return wire.ReasonQuotaOps, opsWait
	case bytesWait > 0:
		return wire.ReasonQuotaBytes, bytesWait
	}
	for _, taken := range []*quota{one, all} {
		taken.ops.proposed += float64(ops)
		taken.bytes.proposed += float64(bytes)
	}
	return "", 0
}

func (q *quotas) entry(key quotaKey) *quota {
	if e := q.entries[key]; e != nil {
		return e
	}
	e := &quota{}
	q.entries[key] = e
	return e
}

// sweep drops idle entries. It runs again when their number has doubled, so its amortized cost is
// constant.
func (q *quotas) sweep(now time.Time) {
	for key, e := range q.entries {
		if e.ops.idle(now) && e.bytes.idle(now) {
			delete(q.entries, key)
		}
	}
	q.sweepAt = max(minSweepEntries, 2*len(q.entries))
}

// bucket is a token bucket, represented by the number of tokens missing from it. The zero value is
// full.
type bucket struct {
	proposed  float64
	perSecond int
	at        time.Time
}

// wait refills the bucket and returns the time until n tokens are available. The burst size is at
// least minBurst.
func (b *bucket) wait(now time.Time, perSecond, minBurst, n int) time.Duration {
	b.refill(now)
	b.perSecond = perSecond
	burst := float64(max(minBurst, n, burstSeconds*perSecond))
	excess := b.proposed + float64(n) - burst
	if excess <= 0 {
		return 0
	}
	back := max(0, b.at.Sub(now)) // if the clock went back, it must catch up first
	return max(time.Millisecond, back+time.Duration(excess/float64(max(1, perSecond))*float64(time.Second)))
}

// refill adds the tokens accrued until now. If the clock goes back, no interval is counted twice.
func (b *bucket) refill(now time.Time) {
	passed := now.Sub(b.at)
	if passed <= 0 {
		return
	}
	if !b.at.IsZero() {
		b.proposed = max(0, b.proposed-passed.Seconds()*float64(b.perSecond))
	}
	b.at = now
}

// idle refills the bucket and reports whether it is full.
func (b *bucket) idle(now time.Time) bool {
	b.refill(now)
	return b.proposed == 0
}
