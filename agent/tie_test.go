package agent

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	sandbox "github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// twoTied runs an agent that may merge, until its desk's two records are in the pact.
func twoTied(t *testing.T, desk *sandbox.System) (a *Agent, one, two string) {
	t.Helper()
	h := &hub{}
	c := configure(t, h, desk)
	c.Pacts[0].Merges = []crdt.Site{"acme"}
	h.document = c.Pacts[0].Encode()
	one, two = string(desk.Create("ana", text("printer"), time.Time{})), string(desk.Create("ana", text("printer"), time.Time{}))
	a, stop := start(t, c)
	t.Cleanup(stop)
	eventually(t, "both are linked", func() bool {
		s, err := a.Status()
		return err == nil && s.Ready && s.Systems[0].Linked == 2 && s.Pacts[0].Outbox == 0
	})
	return a, one, two
}

// An undo takes the local keys with which the thing was done, though one of them is tied
// to nothing then.
func TestTieIsUndoneInTheSameWords(t *testing.T) {
	a, one, two := twoTied(t, sandbox.New(sandbox.Config{Name: "desk"}))
	for _, step := range []struct {
		asked  admin.TieAsked
		linked int
	}{
		{admin.TieAsked{Verb: "merge", Record: one, Other: two}, 1},
		{admin.TieAsked{Verb: "split", Record: one, Other: two}, 2},
		{admin.TieAsked{Verb: "unlink", Record: one}, 1},
		{admin.TieAsked{Verb: "link", Record: one, Other: one}, 2},
	} {
		plan, err := a.Tie(t.Context(), step.asked)
		if err != nil {
			t.Fatalf("%s: %v", step.asked.Verb, err)
		}
		step.asked.Apply = plan.Hash
		if done, err := a.Tie(t.Context(), step.asked); err != nil || done.State != "done" {
			t.Fatalf("%s: %+v, %v", step.asked.Verb, done, err)
		}
		eventually(t, "at rest after "+step.asked.Verb, func() bool {
			s, err := a.Status()
			return err == nil && s.Systems[0].Linked == step.linked && s.Pacts[0].Outbox == 0
		})
	}
}

// A system that does not answer has not said that a record is missing.
func TestLinkWhileTheSystemIsAway(t *testing.T) {
	desk := sandbox.New(sandbox.Config{Name: "desk"})
	a, one, _ := twoTied(t, desk)
	desk.SetFaults(sandbox.Fault{Kind: sandbox.FailBefore, Class: connectors.ClassUnavailable})
	_, err := a.Tie(t.Context(), admin.TieAsked{Verb: "link", Record: one, Other: one})
	if e, ok := errors.AsType[*adminhttp.Error](err); !ok || e.Code != "link.read_failed" || e.Status != http.StatusServiceUnavailable {
		t.Error(err)
	}
}

// No read holds a merged record again, so a retry must not free it while it is there.
func TestRetryLeavesAMergedRecordHeld(t *testing.T) {
	desk := sandbox.New(sandbox.Config{Name: "desk"})
	a, one, two := twoTied(t, desk)
	merge := admin.TieAsked{Verb: "merge", Record: one, Other: two}
	plan, err := a.Tie(t.Context(), merge)
	if err != nil {
		t.Fatal(err)
	}
	merge.Apply = plan.Hash
	if _, err := a.Tie(t.Context(), merge); err != nil {
		t.Fatal(err)
	}
	var holds []admin.Hold
	held := func() bool {
		if holds, err = a.Holds(); err != nil {
			t.Fatal(err)
		}
		return len(holds) > 0
	}
	eventually(t, "the follower is held", held)
	_, err = a.HandleHolds(admin.HoldVerb{Verb: "retry"})
	if e, ok := errors.AsType[*adminhttp.Error](err); !ok || e.Code != "record.merged" || !held() {
		t.Fatalf("%v, holds %+v", err, holds)
	}
	if err := a.Release(admin.Release{System: "desk", Record: holds[0].Record}); err == nil || !held() {
		t.Fatalf("released: %v, holds %+v", err, holds)
	}
	if err := desk.Delete(connectors.Key(holds[0].Key)); err != nil {
		t.Fatal(err)
	}
	if done, err := a.HandleHolds(admin.HoldVerb{Verb: "retry"}); err != nil || done.Done != 1 || held() {
		t.Errorf("after the delete: %+v, %v, holds %+v", done, err, holds)
	}
}

func TestRetryOfUnreadableLinksNeedsARecord(t *testing.T) {
	desk := sandbox.New(sandbox.Config{Name: "desk"})
	c := configure(t, &hub{}, desk)
	key := desk.Create("ana", text("printer"), time.Time{})
	a, stop := start(t, c)
	eventually(t, "the record is shared", func() bool {
		s, err := a.Status()
		return err == nil && s.Ready && s.Systems[0].Linked == 1 && s.Pacts[0].Outbox == 0
	})
	stop()
	c.Dir = t.TempDir()
	a, stop = start(t, c)
	defer stop()
	eventually(t, "the record is held", func() bool {
		holds, err := a.HoldsOf(admin.HoldsPicked{Code: "link.unreadable"})
		return err == nil && slices.ContainsFunc(holds, func(h admin.Hold) bool { return h.Key == string(key) })
	})
	_, err := a.HandleHolds(admin.HoldVerb{Verb: "retry", Pick: admin.HoldsPicked{Code: "link.unreadable"}})
	if e, ok := errors.AsType[*adminhttp.Error](err); !ok || e.Code != "link.unreadable" {
		t.Errorf("a retry of all: %v", err)
	}
	if _, err := a.HandleHolds(admin.HoldVerb{Verb: "retry", Pick: admin.HoldsPicked{Record: string(key)}}); err != nil {
		t.Errorf("a retry of one: %v", err)
	}
}
