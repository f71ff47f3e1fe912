package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// Two customers report the same outage, and a user merges their tickets.
func TestMergeSharesNoEntryOfAnUnsharedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	other := acme.sys.Create("jane", textFields("title", "other customer", "status", "new"), time.Time{})
	w.must(acme.sys.SetProject(other, "other"))
	acme.comment(other, "secret")
	w.must(acme.sys.Merge(other, a))
	acme.comment(a, "later")
	globex.wantEntries(b, connectors.Comments, "later")
	acme.wantHeldKeys("1 entry.from_unshared")

	acme.skipHold("comments")
	acme.comment(a, "last")
	globex.wantEntries(b, connectors.Comments, "later", "last")

	acme.retryHolds()
	w.runUntilIdle()
	globex.wantEntries(b, connectors.Comments, "later", "last", "secret")
	acme.wantHeldKeys()
}
