package core_test

import "testing"

// The newest value of both records wins, whether an older edit of the merge target arrives before
// the merge or after it.
func TestMergeWinsOverDelayedOlderEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, merge := newMergeableRecords(t)
	remoteKeys := globex.counterparts(acme, keys)
	acme.edit(keys[0], "title", "same")
	w.runUntilIdle()
	acme.edit(keys[0], "title", "older")
	globex.edit(remoteKeys[1], "title", "same")
	globex.readAndPublish(remoteKeys[1])
	merge(doMerge)
	for globex.publish() || globex.feed() || globex.work() {
		continue
	}
	w.runUntilIdle()
	acme.wantField(keys[0], "title", "same")
	if open := acme.openConflicts(); len(open) != 1 {
		t.Errorf("conflicts: %+v", open)
	}
}
