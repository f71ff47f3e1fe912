package reports

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/localfeed"
)

// findings are the disagreements with one partner that have not been cleared.
type findings struct {
	forked, split      bool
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

// view is what an agent with a complete feed compares attestations with.
type view struct {
	attestation
	// delivered has, for each bucket, an offset that none of its ops exceeds.
	delivered [localfeed.NumBuckets]uint64
	// hashOf returns the hash of a pact version, or zero if it is unknown.
	hashOf func(version uint32) [32]byte
}

// compare returns the findings after a comparison with a partner's attestation. A finding ends only when
// the part that disagreed matches. Comparing an attestation that is inconclusive changes nothing.
func (v *view) compare(theirs *attestation, f findings) findings {
	if hash := v.hashOf(theirs.version); hash != [32]byte{} {
		f.forked = hash != theirs.versionHash
	}
	if theirs.position.Epoch != v.position.Epoch {
		// A restored hub has attestations of earlier epochs, but their authors cannot have known this one.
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
		case (v.excused|theirs.excused)&bit != 0:
		case own.stamps.Compare(other.stamps) < 0:
			f.lacking |= bit
		case v.delivered[i] <= uint64(theirs.position.Offset):
			// The partner had read all that this agent has. Without that condition, even equal sums
			// prove nothing, because a newer version may have the same stamp as the one it replaced.
			f.differing |= bit
		}
	}
	return f
}
