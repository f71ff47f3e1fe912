package health

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/state"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/goldentest"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

const day = 24 * time.Hour

var start = time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)

// healthy returns the facts of the leader of two nodes.
func healthy(now time.Time) *Facts {
	return &Facts{
		Now: now,
		Node: Node{
			Name: "n1", Initialized: true,
			Status:  replica.Status{Leader: "n1", Leading: true, CaughtUp: true, Disk: disk.Usage{FreeBytes: 9 << 30, ReserveBytes: 768 << 20}},
			Members: []replica.Member{{Node: "n1", Voter: true, Alive: true}, {Node: "n2", Voter: true, Alive: true}},
		},
		Certificates: Certificates{Node: now.Add(300 * day), Issuer: now.Add(600 * day), Root: now.Add(3000 * day)},
		Versions:     map[string]string{"n1": "v1", "n2": "v1"},
		Backups:      backup.Status{Interval: time.Hour, Newest: backup.Info{Verified: now.Add(-time.Hour)}},
		Reports:      map[crdt.Site]time.Time{"acme": now},
	}
}

func summary(list []*adminv1.Problem) string {
	var parts []string
	for _, p := range list {
		parts = append(parts, strings.TrimSpace(problem.SeverityName(p.Severity)+" "+p.Code+" "+p.Subject))
	}
	return strings.Join(parts, ", ")
}

func follow(f *Facts) { f.Node.Leading, f.Node.Leader = false, "n2" }

func event(e Event) func(*Facts) { return func(f *Facts) { f.Events[e] = f.Now.Add(-time.Second) } }

func feed(behind, idle time.Duration) func(*Facts) {
	return func(f *Facts) {
		f.Feeds = []Feed{{Pact: "p", Site: "acme", Behind: behind, LastSent: f.Now.Add(-idle)}}
	}
}

func storage(s state.SiteStorage) func(*Facts) {
	return func(f *Facts) { f.Storage = []Storage{{"p", s}} }
}

// Each condition is evaluated when it begins, and again after a day. An empty later means the same as first.
var conditions = map[string]struct {
	change       func(*Facts)
	first, later string
}{
	"healthy":          {func(*Facts) {}, "", ""},
	"unmonitored disk": {func(f *Facts) { f.Node.Disk = disk.Usage{} }, "", ""},
	"no backup yet":    {func(f *Facts) { f.Backups.Newest.Verified = time.Time{} }, "", ""},
	"no schedule":      {func(f *Facts) { f.Backups = backup.Status{} }, "info backup.unscheduled", ""},
	"failed backup":    {func(f *Facts) { f.Backups.LastError = errors.New("denied") }, "warning backup.overdue", ""},
	"old backup":       {func(f *Facts) { f.Backups.Newest.Verified = f.Now.Add(-3 * time.Hour) }, "", "warning backup.overdue"},
	"follower": {func(f *Facts) {
		follow(f)
		f.Backups, f.Reports["acme"], f.Node.Members[1].Alive = backup.Status{}, start, false
	}, "", ""},

	"stopped":       {func(f *Facts) { f.Node.Stopped = errors.New("fsync") }, "critical hub.stopped n1", ""},
	"draining":      {func(f *Facts) { f.Node.Draining = true }, "info hub.draining n1", ""},
	"no leader":     {func(f *Facts) { f.Node.Status = replica.Status{} }, "critical leader.none n1", ""},
	"catching up":   {func(f *Facts) { follow(f); f.Node.CaughtUp = false }, "info member.behind n1", "warning member.behind n1"},
	"learner":       {func(f *Facts) { follow(f); f.Node.Members[0].Voter = false }, "info member.behind n1", "warning member.behind n1"},
	"stalled":       {func(f *Facts) { f.Node.Stalled = time.Minute }, "critical hub.stalled n1", ""},
	"missed audits": {func(f *Facts) { f.Node.MissedAudits = replica.MaxMissedAudits }, "critical hub.unaudited n1", ""},
	"disputed":      {func(f *Facts) { f.Node.Disputed, f.Events[EventMismatch] = true, f.Now }, "critical hub.diverged", ""},
	"peer down":     {func(f *Facts) { f.Node.Members[1].Alive = false }, "warning member.no_response n2", ""},
	"upgrade":       {func(f *Facts) { f.Versions["n2"] = "v2" }, "info member.versions", "warning member.versions"},

	"disk filling":          {func(f *Facts) { f.Node.Disk.FreeBytes = 1 << 30 }, "warning hub.disk_filling n1", ""},
	"no room for a copy":    {func(f *Facts) { f.Node.Disk.StateBytes = 9 << 30 }, "warning hub.disk_filling n1", ""},
	"disk low":              {func(f *Facts) { f.Node.Disk.Level = disk.LevelLow }, "critical hub.disk_low n1", ""},
	"new hub on a low disk": {func(f *Facts) { f.Node.Disk.Level, f.Node.Initialized = disk.LevelLow, false }, "critical hub.disk_low n1", ""},
	"full follower":         {func(f *Facts) { follow(f); f.Node.Disk.Level, f.Node.CaughtUp = disk.LevelReadOnly, false }, "critical hub.disk_low n1", ""},
	"disk stalled":          {func(f *Facts) { f.Node.DiskStalled = true }, "critical hub.disk_stalled n1", ""},

	"mismatch":      {event(EventMismatch), "critical hub.diverged", ""},
	"elections":     {event(EventElection), "", "warning hub.elections"},
	"one election":  {func(f *Facts) { f.Events[EventElection] = start }, "", ""},
	"slow disk":     {event(EventSlowSync), "", "warning hub.slow n1"},
	"slow commits":  {event(EventSlowCommit), "", "warning hub.slow"},
	"overload":      {event(EventBusy), "info hub.busy", "warning hub.busy"},
	"future stamps": {event(EventFutureStamp), "info hub.clock", "warning hub.clock"},
	"small skew":    {func(f *Facts) { f.ClockAhead = 3 * time.Second }, "", ""},
	"clock behind":  {func(f *Facts) { f.ClockAhead = -time.Minute }, "warning hub.clock n1", ""},

	"expiring issuer": {func(f *Facts) { f.Certificates.Issuer = start.Add(time.Hour) }, "warning hub.certificate n1", "critical hub.certificate n1"},
	"expiring node":   {func(f *Facts) { f.Certificates.Node = start.Add(30*day + time.Hour) }, "", "warning hub.certificate n1"},
	"expired root":    {func(f *Facts) { f.Certificates.Root = start }, "critical hub.certificate", ""},
	"no issuer":       {func(f *Facts) { f.Certificates.IssuerError = errors.New("missing") }, "warning enroll.no_authority n1", ""},

	"site offline":     {func(f *Facts) { f.Reports["acme"] = time.Time{} }, "", "warning site.offline acme"},
	"short lag":        {feed(time.Minute, time.Minute), "", ""},
	"initial load":     {feed(10*time.Minute, time.Second), "info site.behind acme", "warning site.behind acme"},
	"site reads none":  {feed(10*time.Minute, 10*time.Minute), "warning site.behind acme", ""},
	"room in the pact": {storage(state.SiteStorage{Site: "acme", Bytes: 90, Limit: 100}), "", ""},
	"near the limit":   {storage(state.SiteStorage{Site: "acme", Bytes: 91, Limit: 100}), "info site.storage acme", ""},
	"at a limit":       {storage(state.SiteStorage{Site: "acme", Full: true}), "warning site.storage acme", ""},

	"worst first": {func(f *Facts) { f.Node.Draining, f.Node.Disputed, f.ClockAhead = true, true, time.Hour }, "critical hub.diverged, warning hub.clock n1, info hub.draining n1", ""},
}

func TestEvaluate(t *testing.T) {
	var texts []string
	for name, c := range conditions {
		if c.later == "" {
			c.later = c.first
		}
		var list, observed []*adminv1.Problem
		for i, want := range []string{c.first, c.later} {
			f := healthy(start.Add(time.Duration(i) * day))
			c.change(f)
			if list, observed = Evaluate(f, observed); summary(list) != want {
				t.Errorf("%s, day %d: got %q, want %q", name, i, summary(list), want)
			}
			for _, p := range list {
				if p.Message == "" || p.Remedy == "" || p.Since == nil || c.first != "" && p.Since.AsTime().After(start) {
					t.Errorf("%s, day %d: no message, no remedy or a late start: %v", name, i, p)
				}
				texts = append(texts, fmt.Sprintf("%s: %s\n  %s\n", p.Code, p.Message, p.Remedy))
			}
		}
	}
	slices.Sort(texts)
	goldentest.Check(t, "testdata/problems.txt", strings.Join(slices.Compact(texts), ""))
}

func TestCheck(t *testing.T) {
	type outcome struct {
		unhealthy        bool
		unready, refusal wire.Reason
	}
	wants := map[string]outcome{ // the other conditions leave the node serving
		"stopped":               {true, "hub.stopped", wire.ReasonHubReadonly},
		"stalled":               {true, "hub.stalled", ""},
		"missed audits":         {true, "hub.unaudited", ""},
		"draining":              {false, wire.ReasonHubDraining, ""},
		"worst first":           {false, wire.ReasonHubDraining, ""},
		"no leader":             {false, wire.ReasonLeaderNone, wire.ReasonLeaderNone},
		"catching up":           {false, "member.behind", wire.ReasonHubBusy},
		"learner":               {false, "member.behind", ""},
		"new hub on a low disk": {false, wire.ReasonHubDiskLow, wire.ReasonHubDiskLow},
		"full follower":         {false, wire.ReasonHubDiskLow, wire.ReasonHubDiskLow},
	}
	reason := func(err *wire.Error) wire.Reason {
		if err == nil {
			return ""
		}
		return err.Reason
	}
	for name, c := range conditions {
		f := healthy(start)
		c.change(f)
		s := Check(&f.Node)
		if got := (outcome{s.Unhealthy != nil, reason(s.Unready), reason(s.Refusal)}); got != wants[name] {
			t.Errorf("%s: got %+v, want %+v", name, got, wants[name])
		}
		if list, _ := Evaluate(f, nil); (len(problem.Blocking(list)) > 0) != (s.Unready != nil) {
			t.Errorf("%s: the list %q disagrees with readiness", name, summary(list))
		}
	}
}

func TestNodeThatCannotJoinTellsWhy(t *testing.T) {
	s := Check(&Node{Name: "n1", JoinError: errors.New("n2 does not answer")})
	if !strings.Contains(s.Unready.Message, "n2 does not answer") || strings.Contains(s.Refusal.Message, "n2") {
		t.Errorf("the operator gets %q, and agents get %q", s.Unready, s.Refusal)
	}
}

func TestManyProblemsOfOneKindAreCounted(t *testing.T) {
	f := healthy(start)
	for i := range 2000 {
		f.Reports[crdt.Site(fmt.Sprint("site", i))] = time.Time{}
	}
	_, observed := Evaluate(f, nil)
	f.Now = start.Add(maxSilence)
	list, _ := Evaluate(f, observed)
	if len(list) != maxPerCode+1 || list[maxPerCode].Count != 2000-maxPerCode {
		t.Errorf("got %s", summary(list))
	}
}

func TestMerge(t *testing.T) {
	status := func(node string, problems ...*adminv1.Problem) *adminv1.NodeStatus {
		return &adminv1.NodeStatus{Node: node, Problems: problems}
	}
	cutOff := &adminv1.Problem{Code: codeNoLeader, Severity: problem.Critical, Subject: "n2"}
	const ok = adminv1.HubHealth_HUB_HEALTH_OK
	for want, c := range map[string]struct {
		health adminv1.HubHealth
		leader string
		nodes  []*adminv1.NodeStatus
	}{
		"":                               {ok, "n1", []*adminv1.NodeStatus{status("n1"), status("n2")}},
		"warning member.no_response n2":  {ok, "n1", []*adminv1.NodeStatus{status("n1", noResponse("n2").Problem)}},
		"warning leader.none n2":         {ok, "n1", []*adminv1.NodeStatus{status("n1"), status("n2", cutOff)}},
		"critical member.no_response n1": {adminv1.HubHealth_HUB_HEALTH_LEADER_UNREACHABLE, "n1", []*adminv1.NodeStatus{status("n2")}},
		"critical leader.none n2, warning member.no_response n1": {adminv1.HubHealth_HUB_HEALTH_NO_LEADER, "", []*adminv1.NodeStatus{status("n2", cutOff)}},
	} {
		hub := &adminv1.ListMembersResponse{Health: c.health, Leader: c.leader, Members: []*adminv1.Member{{Name: "n1"}, {Name: "n2"}}}
		if got := summary(Merge(hub, c.nodes)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
