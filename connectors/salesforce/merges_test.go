package salesforce

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
)

func TestCommentsOfAMergedCaseAreMarked(t *testing.T) {
	t.Parallel()
	org := newTestOrg(t, -1)
	o := org.open(Scope{Where: "Origin = 'Web'"})
	shared, other := org.insert("Case", fields{"Origin": "Web"}), org.insert("Case", fields{"Origin": "Phone"})
	comment := func(key connectors.Key, text string) {
		org.advance(time.Minute)
		org.do(func(o *salesforcesim.Org) error { return o.Comment(key, text) })
	}
	comment(shared, "own")
	if own := read(t, o, shared).Comments()[0]; own.MergedFrom != "" {
		t.Errorf("without a merge, a comment has MergedFrom %q", own.MergedFrom)
	}
	comment(other, "foreign")
	org.do(func(o *salesforcesim.Org) error { return o.Merge(other, shared) })
	comment(shared, "later")

	read(t, o, shared)
	before := org.calls()
	comments := read(t, o, shared).Comments()
	if len(comments) != 3 || comments[1].MergedFrom != connectors.UnknownRecord || comments[2].MergedFrom != "" {
		t.Errorf("got the comments %+v, want a mark on the second and none on the third", comments)
	}
	if n := org.calls() - before; n != 1 {
		t.Errorf("a read without a new comment made %d calls, want 1", n)
	}
}
