package agent

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func retryHolds(filter *adminv1.HoldFilter) *adminv1.ResolveHoldsRequest {
	return &adminv1.ResolveHoldsRequest{Action: adminv1.HoldAction_HOLD_ACTION_RETRY, Filter: filter}
}

func TestHoldsAreFoundByNumber(t *testing.T) {
	for name, test := range map[string]struct {
		match  string
		linked uint32
	}{
		"linked record":   {"", 1},
		"unlinked record": {"match: int(it.title) > 0\n", 0}, // the title is not an integer
	} {
		t.Run(name, func(t *testing.T) {
			desk := newDesk()
			c := newConfig(t, &hub{}, desk)
			c.Systems[0].Binding = loadBinding(t, bindingText+test.match, c.Pacts[0])
			desk.Create("ana", titled(strings.Repeat("x", 256)), time.Time{}) // too long for the pact
			a := start(t, c)
			a.waitFor("a hold", func(s *adminv1.AgentStatus) bool { return s.Holds == 1 && s.Systems[0].Linked == test.linked })
			for _, name := range []string{"1", "T-1", "t-1", "desk:T-1"} {
				holds, err := a.Holds(t.Context(), &adminv1.HoldFilter{Record: name})
				if err != nil || len(holds) != 1 || admin.RecordName(holds[0]) != "T-1" {
					t.Errorf("holds of %s = %v, %v; want one of T-1", name, holds, err)
				}
			}
		})
	}
}

// A retry must not close the hold of a merged record that still exists, because no read
// would open it again.
func TestRetryKeepsHoldOfMergedRecord(t *testing.T) {
	desk := newDesk()
	a := startWithDuplicates(t, desk)
	a.applyLink(&adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_MERGE, Record: "1", Other: "2"})
	var holds []*adminv1.Hold
	isHeld := func() bool {
		var err error
		if holds, err = a.Holds(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		return len(holds) > 0
	}
	eventually(t, "the hold of the merge source", isHeld)
	wantCode(t, "record.merged")(a.ResolveHolds(t.Context(), retryHolds(nil)))
	if !isHeld() {
		t.Fatal("the retry closed the hold")
	}
	if err := desk.Delete(connectors.Key(holds[0].Key)); err != nil {
		t.Fatal(err)
	}
	if resp, err := a.ResolveHolds(t.Context(), retryHolds(nil)); err != nil || resp.Resolved != 1 || isHeld() {
		t.Errorf("retry after the delete = %v, %v; holds = %v", resp, err, holds)
	}
}

func TestRetryOfUnreadableLinksNeedsRecord(t *testing.T) {
	desk := newDesk()
	c := newConfig(t, &hub{}, desk)
	key := string(desk.Create("ana", titled("printer"), time.Time{}))
	a := start(t, c)
	a.waitUntilIdle(1)
	a.stop()
	c.Dir = t.TempDir() // a new store without the recovery key
	a = start(t, c)
	unreadable := &adminv1.HoldFilter{Code: "link.unreadable"}
	eventually(t, "the record's hold", func() bool {
		holds, err := a.Holds(t.Context(), unreadable)
		return err == nil && slices.ContainsFunc(holds, func(h *adminv1.Hold) bool { return h.Key == key })
	})
	wantCode(t, "link.unreadable")(a.ResolveHolds(t.Context(), retryHolds(unreadable)))
	if _, err := a.ResolveHolds(t.Context(), retryHolds(&adminv1.HoldFilter{Record: key})); err != nil {
		t.Errorf("retry of one record: %v", err)
	}
}
