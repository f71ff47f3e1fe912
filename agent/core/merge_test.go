package core_test

import "testing"

// The newest value of the two stands, whether an older edit of the leader comes before the
// merge or after it.
func TestMergeOutweighsAnOlderEditThatComesLate(t *testing.T) {
	w, acme, globex, keys, join := newMergeableRecords(t)
	twins := globex.twins(acme, keys)
	acme.edit(keys[0], "title", "same")
	w.runUntilIdle()
	acme.edit(keys[0], "title", "older")
	globex.edit(twins[1], "title", "same")
	globex.readAndPublish(twins[1])
	join(false)
	for globex.publish() || globex.feed() || globex.work() {
		continue
	}
	w.runUntilIdle()
	acme.wantField(keys[0], "title", "same")
	if open := acme.conflicts(false); len(open) != 1 {
		t.Errorf("conflicts: %+v", open)
	}
}
