package reports

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/localfeed"
)

// This file compares a partner's attestation with the agent's own state. Both divide the pact's records into buckets, each with a
// hash of its ops and the sum of their stamps. That sum never decreases, so the agent with the lesser sum lacks an op.

// findings are the disagreements with one partner that have not been cleared.
type findings struct {
	// forked is true if the partner has another document under the same version number of the pact.
	// split is true if the partner is in another epoch, although it has seen this agent's epoch.
	forked, split bool
	// lacking has the buckets in which the partner has received ops that this agent has not.
	// differing has the buckets in which the partner has another state, although it had read as far as this agent.
	lacking, differing bucketSet
}

// code returns the code of the gravest finding, or "".
func (f findings) code() string {
	switch {
	case f.forked:
		return CodePactFork
	case f.split:
		return CodeEpochSplit
	case f.lacking != 0:
		return CodeWithheld
	case f.differing != 0:
		return CodeDiverged
	}
	return ""
}

// view is the agent's own state, with which it compares the attestations of its partners. The agent's feed must be complete.
type view struct {
	attestation
	// delivered has an offset for each bucket. The feed has delivered no op of that bucket after the offset.
	delivered [localfeed.NumBuckets]uint64
	// hashOf returns the hash of a pact version, or zero if it is unknown.
	hashOf func(version uint32) [32]byte
}

// compare returns the findings f, updated by a comparison with a partner's attestation. A finding ends only when the part that
// disagreed matches. An inconclusive comparison changes nothing.
func (v *view) compare(theirs *attestation, f findings) findings {
	if hash := v.hashOf(theirs.version); hash != [32]byte{} {
		f.forked = hash != theirs.versionHash
	}
	if theirs.position.Epoch != v.position.Epoch {
		// Another epoch alone proves nothing, because a restored hub still has attestations from earlier epochs. But the authors
		// of those attestations cannot have known this agent's epoch.
		f.split = f.split || slices.Contains(theirs.otherEpochs, v.position.Epoch)
		return f
	}
	f.split = false
	for i := range v.buckets {
		own, other, bit := &v.buckets[i], &theirs.buckets[i], bucketSet(1)<<i
		switch {
		case *own == *other:
			f.lacking &^= bit
			f.differing &^= bit
		// One side has dropped an op of the bucket, or the hub has refused a part of its reseed. A difference then proves nothing.
		case (v.excused|theirs.excused)&bit != 0:
		// An attestation follows the ops that it covers in the feed, so this agent should have received all of those ops.
		case own.stamps.Compare(other.stamps) < 0:
			f.lacking |= bit
		case v.delivered[i] <= uint64(theirs.position.Offset):
			// The partner had read all ops of the bucket that this agent has, so the buckets should be equal. Without that
			// condition, even different hashes with equal sums prove nothing, because a newer version may have the same stamp as
			// the version that it replaced.
			f.differing |= bit
		}
	}
	return f
}
