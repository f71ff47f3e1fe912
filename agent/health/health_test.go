package health_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/goldentest"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

var (
	start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	began = timestamppb.New(start)
)

// agent is a healthy agent with one system, some time after start. Tests change it.
type agent struct {
	health.Facts
	elapsed    time.Duration
	now        *timestamppb.Timestamp
	hub        uplink.Status
	feed       uplink.PactStatus
	system     health.System
	pact       *adminv1.PactStatus
	desk       *adminv1.SystemStatus
	connection *adminv1.ConnectionStatus
}

func newAgent(elapsed time.Duration) *agent {
	now := start.Add(elapsed)
	a := &agent{elapsed: elapsed, now: timestamppb.New(now), hub: uplink.Status{Connected: true}, system: health.System{Poll: 5 * time.Second}}
	a.pact = &adminv1.PactStatus{Pact: "tickets", Partners: []*adminv1.PartnerStatus{{Site: "globex", Connected: true, Syncing: true, LastSeen: began, LastSyncing: began}}}
	a.desk = &adminv1.SystemStatus{System: "desk", Connection: "cloud", Pact: "tickets", Up: true, LastPoll: a.now}
	a.connection = &adminv1.ConnectionStatus{Connection: "cloud"}
	a.Facts = health.Facts{Now: now, Status: &adminv1.AgentStatus{
		Hub: &adminv1.UplinkStatus{LastContact: a.now}, CertificateExpires: timestamppb.New(now.Add(9 * time.Hour)),
		Pacts: []*adminv1.PactStatus{a.pact}, Systems: []*adminv1.SystemStatus{a.desk}, Connections: []*adminv1.ConnectionStatus{a.connection},
	}}
	return a
}

// run decides the problems every ten seconds, as an agent does, and returns the last list.
func run(duration time.Duration, change func(*agent)) (list []*adminv1.Problem) {
	for elapsed := time.Duration(0); elapsed <= duration; elapsed += health.Interval {
		a := newAgent(elapsed)
		change(a)
		a.hub.Pacts = map[crdt.Pact]uplink.PactStatus{"tickets": a.feed}
		a.Hubs, a.Systems, a.Previous = map[string]uplink.Status{"": a.hub}, map[string]health.System{}, list
		for _, s := range a.Status.Systems {
			a.Systems[s.System] = a.system
		}
		list = health.Problems(&a.Facts)
	}
	return list
}

// summarize returns "SEVERITY CODE" for each problem.
func summarize(list []*adminv1.Problem) string {
	var all []string
	for _, p := range list {
		all = append(all, problem.SeverityName(p.Severity)+" "+p.Code)
	}
	return strings.Join(all, ", ")
}

func fault(class connectors.Class, message string) *connectors.Error {
	return &connectors.Error{Class: class, System: "cloud", Op: "call", Message: message}
}

func (a *agent) wait(writes uint32) {
	a.desk.PendingWrites, a.desk.PendingAge = writes, durationpb.New(a.elapsed)
}

func (a *agent) fail(code, message string) {
	a.desk.LastFailure = &adminv1.CallFailure{At: a.now, Code: code, Message: message}
}

func (a *agent) disconnect(why string) { a.hub = uplink.Status{Problem: why} }

func (a *agent) report(code, instance string) {
	a.Reports = append(a.Reports, &adminv1.Problem{Code: code, Instance: instance, Pacts: []string{"tickets"}, Message: "reported"})
}

func (a *agent) conflict(open, undecided uint32) {
	a.pact.Conflicts, a.Undecided = open, map[string]uint32{"tickets": undecided}
}

func (a *agent) reportEnd() {
	a.report(admin.CodeMemberGone, "globex 2")
	a.Reports[0].Step = &adminv1.PartnerStep{Site: "globex", Ends: true}
}

func TestOnlyADismissibleProblemLeavesTheListAndStaysAway(t *testing.T) {
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	change := func(a *agent) {
		a.reportEnd()
		a.report(admin.CodeConfigRejected, "")
		a.Dismissed = health.LoadDismissals(dir, log).IDs()
	}
	before := run(0, change)
	for _, p := range before {
		if err := health.LoadDismissals(dir, log).Add(admin.ItemIDOf(p)); err != nil {
			t.Fatal(err)
		}
	}
	if after := run(0, change); len(before) != 2 || summarize(after) != "warning config.rejected" {
		t.Errorf("got %v, and after dismissing all %v", before, after)
	}
}

func TestOnlyAMissingTableIsAdvisedToFollow(t *testing.T) {
	for failure, want := range map[*connectors.Error]bool{
		sqlkit.MissingTable("it is gone"): true, sqlkit.Misconfigured("the publication does not exist"): false,
	} {
		p := run(time.Minute, func(a *agent) {
			a.system.PollFailure, a.desk.Warnings = failure, []string{"new table" + tables.FollowAdvice}
		})[0]
		if slices.Contains(p.Command, "--follow") != want || p.Cause != failure.Message || !slices.Equal(p.Systems, []string{"desk"}) {
			t.Errorf("%s: got %v", failure.Message, p)
		}
	}
}

func TestABreakageIsOneProblemWithItsCauseWithinThreeMinutes(t *testing.T) {
	var texts []string
	for name, c := range map[string]struct {
		change      func(*agent)
		want, cause string
	}{
		"revoked credentials": {func(a *agent) {
			a.connection.AuthFailure, a.system.PollFailure = &adminv1.CallFailure{At: began, Message: "token revoked"}, fault(connectors.ClassUnauthenticated, "")
			a.wait(2)
		}, "critical system.unauthenticated", "token revoked"},
		"missing write permission": {func(a *agent) {
			a.system.WriteFailure, a.desk.Holds = fault(connectors.ClassDenied, "no Edit Issues"), 3
		}, "critical system.denied", "no Edit Issues"},
		"locked target": {func(a *agent) {
			a.system.WriteFailure = fault(connectors.ClassUnavailable, "database is locked")
			a.wait(5)
		}, "critical system.unavailable", "database is locked"},
		"locked target, one change, edits still leave": {func(a *agent) {
			a.wait(1)
			a.fail("system.unavailable", "database is locked")
			a.system.LastProgress = a.Now
		}, "warning system.unavailable", "database is locked"},
		"lost replication slot": {func(a *agent) {
			a.system.PollFailure = fault(connectors.ClassUnavailable, "the role cannot use replication")
			a.system.PollFailure.Hint = "change the database"
		}, "critical system.needs_change", "cannot use replication"},
		"new trigger": {func(a *agent) {
			a.system.WriteFailure = &connectors.Error{Class: connectors.ClassUnavailable, Message: "its triggers (audit) would run", Hint: "prepare it"}
			a.wait(3)
		}, "critical system.needs_change", "triggers (audit)"},
		"locked target between polls": {func(a *agent) {
			a.system.WriteFailure = fault(connectors.ClassUnavailable, "database is locked")
			if a.wait(5); a.elapsed/health.Interval%2 == 0 {
				a.system.Outage = a.system.WriteFailure
			}
		}, "critical system.unavailable", "database is locked"},
		"falling behind": {func(a *agent) {
			a.wait(100)
			a.desk.LastWrite, a.system.LiveAge = a.now, a.elapsed
		}, "warning system.slow", "waited 3m"},
		"hanging write":  {func(a *agent) { a.wait(1) }, "warning system.slow", "1 write"},
		"failing reads":  {func(a *agent) { a.desk.PendingReads = 1; a.fail("system.malformed", "bad JSON") }, "warning system.malformed", "bad JSON"},
		"hanging system": {func(a *agent) { a.system.Outage = fault(connectors.ClassUnavailable, "no call has returned") }, "critical system.unavailable", "no call"},
		"outage that changes its symptom": {func(a *agent) {
			a.system.PollFailure = fault([]connectors.Class{connectors.ClassUnavailable, connectors.ClassMalformed}[a.elapsed/health.Interval%2], "gateway")
		}, "critical system.unavailable", "gateway"},
		"database with three tables": {func(a *agent) {
			a.system.PollFailure = fault(connectors.ClassUnavailable, "refused")
			for _, name := range []string{"b", "c"} {
				a.Status.Systems = append(a.Status.Systems, &adminv1.SystemStatus{System: name, Connection: "cloud", Pact: "tickets"})
			}
		}, "critical system.unavailable", "refused; also system b; also system c"},
		"rate limit":     {func(a *agent) { a.system.PollFailure = fault(connectors.ClassThrottled, "slow down") }, "warning system.throttled", "slow down"},
		"dropped column": {func(a *agent) { a.desk.MissingFields = []string{"price"} }, "warning field.missing", `"price"`},
		"hidden journal": {func(a *agent) { a.system.Hidden = errors.New("ACLs hide rows") }, "warning system.hidden_entries", "ACLs hide rows"},
		"table drift":    {func(a *agent) { a.desk.Warnings = []string{"new column"} }, "warning system.needs_change", "new column"},
		"migration":      {func(a *agent) { a.desk.Warnings = []string{"new table" + tables.FollowAdvice} }, "warning system.needs_change", "new table"},
		"full disk":      {func(a *agent) { a.Status.DiskFull = true; a.disconnect(""); a.report(admin.CodeDiskFull, "") }, "critical agent.disk_full", "reported"},
		"stuck engine":   {func(a *agent) { a.Engine.StepRunning = a.elapsed }, "critical agent.stalled", "3m"},
		"hub is down":    {func(a *agent) { a.disconnect("connection refused") }, "critical agent.hub_unreachable", "connection refused"},
		"hub is silent":  {func(a *agent) { a.Status.Hub.LastContact = began }, "critical agent.hub_silent", "3m"},
		"hub without quorum": {func(a *agent) {
			a.disconnect("connection refused")
			a.hub.Refusal, a.hub.RefusedAt = wire.ReasonLeaderNone, a.Now.Add(-time.Minute)
		}, "critical leader.none", "leader"},
		"hub out of disk":     {func(a *agent) { a.feed.Delayed = wire.ReasonHubDiskLow }, "critical hub.disk_low", "disk"},
		"hub does not answer": {func(a *agent) { a.pact.Lag = durationpb.New(a.elapsed) }, "warning pact.send_delayed", "3m"},
		"stuck feed":          {func(a *agent) { a.feed.Head = 9 }, "warning feed.behind", "0 of 9"},
		"revoked agent":       {func(a *agent) { a.disconnect("agent.revoked"); a.hub.Revoked = true }, "critical agent.revoked", "revoked"},
		"expired certificate": {func(a *agent) { a.disconnect("dial: agent.certificate_expired: at noon") }, "critical agent.certificate_expired", "at noon"},
		"failing renewal":     {func(a *agent) { a.Status.CertificateExpires = timestamppb.New(start.Add(time.Hour)) }, "warning agent.certificate_expiring", "13:00"},
		"stopped partner":     {func(a *agent) { a.pact.Partners[0].Connected = false }, "warning partner.offline", "globex"},
		"outdated partner":    {func(a *agent) { a.pact.Partners[0].NeededVersion = "0.4" }, "warning partner.outdated", "globex must upgrade Entente to version 0.4"},
		"outdated hub":        {func(a *agent) { a.disconnect("version.newer"); a.hub.Refusal = wire.ReasonVersionNewer }, "critical agent.hub_outdated", "too old"},
		"broken partner":      {func(a *agent) { a.pact.Partners[0].Syncing = false }, "warning partner.not_syncing", "globex"},
		"unmapped value": {func(a *agent) {
			a.Holds = []health.Holds{{System: "desk", Code: "value.unmapped", Field: "priority", Message: "no mapping", Since: start, Alerting: 1000}}
		}, "warning value.unmapped", "1,000 stopped changes of field priority: no mapping"},
		"copy of an erased record": {func(a *agent) {
			a.Holds = []health.Holds{{System: "desk", Code: "record.erased", Since: start, Alerting: 1}}
		}, "warning record.erased", "1 erased record still in the system"},
		"deleted at the partner": {func(a *agent) {
			a.Holds = []health.Holds{{System: "desk", Code: "record.missing_elsewhere", Field: "~absent/globex/jira", Message: "gone", Since: start, Alerting: 1}}
		}, "warning record.missing_elsewhere", "1 stopped change: gone"},
		"brake": {func(a *agent) {
			a.desk.ActiveBrakes, a.Holds = []string{"delete_out"}, []health.Holds{{System: "desk", Code: "brake.delete_out", Since: start, Alerting: 70}}
		}, "warning brake.delete_out", "70"},
		"guard of a table": {func(a *agent) {
			a.desk.ActiveBrakes, a.desk.Guards = []string{"change_out"}, []string{"change_out"}
			a.Holds = []health.Holds{{System: "desk", Code: "brake.change_out", Since: start, Alerting: 2000}}
		}, "warning brake.change_out", "2000"},
		"restored database": {func(a *agent) {
			a.desk.ActiveBrakes = []string{"restored"}
			a.Status.Systems = append(a.Status.Systems, &adminv1.SystemStatus{System: "b", Pact: "tickets", LastPoll: a.now, ActiveBrakes: a.desk.ActiveBrakes})
		}, "warning brake.restored", "desk, b"},
		"conflicts in tables":        {func(a *agent) { a.desk.Table = true; a.conflict(3, 3) }, "warning conflict.open", "3 open conflicts"},
		"conflicts in tickets":       {func(a *agent) { a.conflict(3, 2) }, "warning conflict.open", "2 open conflicts"},
		"row security":               {func(a *agent) { a.system.HiddenRows = []string{"row security applies"} }, "warning system.hidden_rows", "row security"},
		"failing destination":        {func(a *agent) { a.report(admin.CodeNotificationFailed, "slack") }, "warning notification.failed", "reported"},
		"partner has ended the sync": {func(a *agent) { a.reportEnd() }, "warning pact.member_gone", "reported"},
		"forgotten pause":            {func(a *agent) { a.desk.Pause = &adminv1.Pause{Since: began, By: "bob"}; a.wait(4) }, "warning system.paused", "by bob"},
		"system's clock":             {func(a *agent) { a.system.ClockAhead = -time.Hour }, "warning clock.skew", "1h0m0s behind"},
		"hub's clock":                {func(a *agent) { a.hub.ClockAhead = time.Hour }, "warning clock.skew", "the hub"},
		"invalid reload":             {func(a *agent) { a.report(admin.CodeConfigRejected, "") }, "warning config.rejected", "reported"},
		"outdated binding":           {func(a *agent) { a.report(admin.CodeSystemStopped, health.WaitsForPact) }, "critical system.stopped", "reported"},
		"removed binding":            {func(a *agent) { a.Status.Systems = nil }, "warning binding.none", "tickets"},
		"alarm": {func(a *agent) {
			a.pact.Alarms = []*adminv1.FeedAlarm{{Code: "feed.withheld", Message: "withheld"}}
		}, "critical feed.withheld", "withheld"},
		"differences": {func(a *agent) { a.system.Verified = health.Verified{At: start, Checked: 90, Differing: 2} }, "warning verify.different", "2 of 90"},
		"unreadable":  {func(a *agent) { a.system.Verified = health.Verified{At: start, Checked: 90, Unreadable: 3} }, "warning verify.unreadable", "3 of 90"},
	} {
		list := run(3*time.Minute, c.change)
		if len(list) > 0 && slices.ContainsFunc(list[0].Command, func(word string) bool { return strings.Contains(word, " ") }) {
			t.Errorf("%s: a notification would quote several words of %q as one", name, list[0].Command)
		}
		if summarize(list) != c.want || !strings.Contains(problem.Cause(list[0]), c.cause) || list[0].Since.AsTime().After(start.Add(70*time.Second)) {
			t.Errorf("%s: got %v, want %s about %q", name, list, c.want, c.cause)
		}
		for _, p := range list {
			texts = append(texts, fmt.Sprintf("%s: %s: %s\n  %s\n", name, p.Code, p.Message, p.Remedy))
		}
	}
	slices.Sort(texts)
	goldentest.Check(t, "testdata/problems.txt", strings.Join(texts, ""))
}

func TestAnOrdinaryWaitIsVisibleAndGreen(t *testing.T) {
	for name, c := range map[string]struct {
		duration time.Duration
		change   func(*agent)
		want     string
	}{
		"idle":                     {time.Hour, func(*agent) {}, ""},
		"new session":              {0, func(a *agent) { a.Status.Hub.LastContact = nil }, ""},
		"one failed poll":          {10 * time.Second, func(a *agent) { a.system.PollFailure = fault(connectors.ClassUnavailable, "") }, "info system.unavailable"},
		"election":                 {10 * time.Second, func(a *agent) { a.disconnect("leader.lost") }, "info agent.hub_unreachable"},
		"partner restart":          {50 * time.Second, func(a *agent) { a.pact.Partners[0].Connected = false }, "info partner.offline"},
		"local backups":            {time.Hour, func(a *agent) { a.desk.Linked = 1; a.report(admin.CodeBackupLocal, "") }, "info backup.local_only"},
		"local backups of nothing": {time.Hour, func(a *agent) { a.report(admin.CodeBackupLocal, "") }, ""},
		"partner that takes days": {time.Hour, func(a *agent) {
			a.Status.Pacts, a.Status.Systems, a.Status.StoppedSystems = nil, nil, a.Status.Systems
			a.report(admin.CodeSystemStopped, health.WaitsForPact)
			a.Reports = append(a.Reports, &adminv1.Problem{Code: admin.CodeInvited, Subject: "tickets"})
		}, "info system.stopped, info pact.invited"},
		"conflicts that a partner decides": {time.Hour, func(a *agent) { a.pact.Conflicts = 3 }, "info conflict.open"},
		"burst":                            {9 * time.Minute, func(a *agent) { a.wait(100); a.desk.LastWrite = a.now }, "info system.slow"},
		"long feed":                        {time.Hour, func(a *agent) { a.feed.Cursor, a.feed.Head = crdt.Offset(a.elapsed.Seconds()), 1e6 }, "info feed.behind"},
		"hub's rate":                       {time.Hour, func(a *agent) { a.feed.Delayed = wire.ReasonQuotaOps }, "info quota.ops"},
		"old failure beside scheduled work": {9 * time.Minute, func(a *agent) {
			a.desk.PendingReads, a.desk.LastFailure = 1, &adminv1.CallFailure{At: began, Code: "system.unavailable"}
		}, "info system.unavailable"},
		"ids in SQLite": {time.Hour, func(a *agent) { a.desk.Warnings = []string{"the ids " + tables.Inseparable} }, "info system.needs_change"},
		"skipped holds": {time.Hour, func(a *agent) { a.system.WriteFailure = fault(connectors.ClassDenied, "") }, ""},
		"first listing under a rate limit": {time.Hour, func(a *agent) {
			a.desk.LastPoll, a.system.PollFailure, a.system.PollIsBulk = nil, fault(connectors.ClassThrottled, ""), true
		}, "info system.throttled"},
		"long first listing": {time.Hour, func(a *agent) { a.desk.LastPoll, a.system.LastProgress = nil, a.Now }, "info system.slow"},
		"initial sync": {2 * time.Hour, func(a *agent) {
			a.desk.Job = &adminv1.JobProgress{Running: true, Listed: 1000, Done: uint64(a.elapsed.Minutes())}
		}, "info job.in_progress"},
		"maintenance": {time.Hour, func(a *agent) {
			a.desk.Pause, a.system.PollFailure = &adminv1.Pause{Since: began, Until: timestamppb.New(start.Add(2 * time.Hour))}, fault(connectors.ClassUnavailable, "")
		}, "info system.unavailable, info system.paused"},
		"announced pause": {time.Hour, func(a *agent) {
			a.pact.PartnerPauses, a.pact.Partners[0].Syncing = []*adminv1.Pause{{Site: "globex", Since: began}}, false
		}, "info partner.paused"},
		"parent": {time.Hour, func(a *agent) {
			a.Holds = []health.Holds{{System: "desk", Code: "ref.waiting", Pending: 2, PendingSince: a.Now}, {System: "desk", Code: "value.unmapped"}}
		}, "info ref.waiting"},
		"write in doubt": {4 * time.Minute, func(a *agent) {
			a.wait(1)
			a.desk.AmbiguousWrites = []*adminv1.AmbiguousWrite{{Record: "r"}}
		}, "info system.ambiguous, info system.slow"},
		"create after a restore": {5 * time.Minute, func(a *agent) {
			a.wait(1)
			a.system.AfterRestore, a.system.RestoreUntil = 1, start.Add(5*time.Minute)
		}, "info system.ambiguous"},
		"open invitation": {10 * time.Minute, func(a *agent) {
			a.Status.Pacts, a.Status.Systems, a.Status.StoppedSystems = nil, nil, a.Status.Systems
			a.report(admin.CodeSystemStopped, health.WaitsForPact)
		}, "info system.stopped"},
	} {
		if list := run(c.duration, c.change); summarize(list) != c.want {
			t.Errorf("%s: got %v, want %q", name, list, c.want)
		}
	}
}

func TestALongWaitBecomesAProblem(t *testing.T) {
	for want, change := range map[string]func(*agent){
		"critical system.slow":       func(a *agent) { a.wait(1) },
		"warning system.slow":        func(a *agent) { a.wait(100); a.desk.LastWrite = a.now },
		"critical pact.send_delayed": func(a *agent) { a.pact.Lag = durationpb.New(a.elapsed) },
		"warning job.in_progress":    func(a *agent) { a.desk.Job = &adminv1.JobProgress{Running: true, Listed: 9} },
		"warning system.quota_low":   func(a *agent) { a.connection.Quota = &adminv1.ConnectionQuota{Limit: 100, Remaining: 9} },
	} {
		if list := run(80*time.Minute, change); summarize(list) != want {
			t.Errorf("got %v, want %s", list, want)
		}
	}
}

func TestEveryWaitIsAProblemAfterTenMinutes(t *testing.T) {
	hold := func(code string) func(*agent) {
		return func(a *agent) {
			a.Holds = []health.Holds{{System: "desk", Code: code, Cause: "c", Pending: 1, PendingSince: start, PendingMessage: "the cause"}}
		}
	}
	for name, c := range map[string]struct {
		change     func(*agent)
		code       string
		behindLoad bool
	}{
		"file":           {hold("attachment.unavailable"), "attachment.unavailable", false},
		"changed copy":   {hold("entry.copy_changed"), "entry.copy_changed", false},
		"reference":      {hold("ref.waiting"), "ref.waiting", true},
		"blocked write":  {hold("system.invalid"), "system.invalid", true},
		"partner's load": {hold("initial_sync.existing"), "initial_sync.existing", true},
		"queued record":  {func(a *agent) { a.wait(1); a.desk.LastWrite = a.now }, "system.slow", true},
		"hanging file":   {func(a *agent) { a.system.Unfinished, a.system.UnfinishedSince = "a transfer", start }, "system.slow", true},
		"failing note": {func(a *agent) {
			a.system.FailingNote, a.system.FailingNoteSince = fault(connectors.ClassMalformed, "the cause"), start
		}, "system.malformed", false},
		"one failing record among others": {func(a *agent) {
			a.system.Unfinished, a.system.UnfinishedSince, a.system.LastProgress = "record 7", start, a.Now
			a.fail("system.malformed", "the cause")
		}, "system.malformed", false},
	} {
		isProblem := func(duration time.Duration, also func(*agent)) bool {
			return slices.ContainsFunc(run(duration, func(a *agent) { c.change(a); also(a) }), func(p *adminv1.Problem) bool {
				return p.Severity >= problem.Warning && p.Code == c.code && (p.Code == "system.slow" || strings.Contains(p.Message, "the cause"))
			})
		}
		if isProblem(9*time.Minute, func(*agent) {}) || !isProblem(10*time.Minute, func(*agent) {}) {
			t.Errorf("%s: it must become a problem in its tenth minute", name)
		}
		if isProblem(time.Hour, func(a *agent) { a.system.Stopped = a.Now }) {
			t.Errorf("%s: it is a problem of its own while the system is paused or down", name)
		}
		if isProblem(time.Hour, func(a *agent) { a.system.Loaded, a.system.Linked = a.Now, a.Now }) == c.behindLoad {
			t.Errorf("%s: a load that advances must excuse it: %v", name, c.behindLoad)
		}
		if !isProblem(time.Hour, func(a *agent) { a.system.Loaded, a.system.Linked = start, start }) {
			t.Errorf("%s: a load that stands still excuses it", name)
		}
	}
}

func TestAListingThatNeverEndsBecomesAProblem(t *testing.T) {
	for duration, want := range map[time.Duration]string{9 * time.Minute: "info system.slow", 10 * time.Minute: "warning system.slow"} {
		if list := run(duration, func(a *agent) { a.desk.LastPoll, a.system.LastProgress = began, a.Now }); summarize(list) != want {
			t.Errorf("after %s: got %v, want %s", duration, list, want)
		}
	}
}

func TestTheMostSevereProblemComesFirst(t *testing.T) {
	list := run(time.Minute, func(a *agent) {
		a.pact.Conflicts, a.system.PollFailure = 1, fault(connectors.ClassDenied, "")
		a.report(admin.CodeConfigRejected, "")
	})
	if summarize(list) != "critical system.denied, warning config.rejected, info conflict.open" ||
		slices.ContainsFunc(list, func(p *adminv1.Problem) bool { return p.Remedy == "" || !p.Since.AsTime().Equal(start) }) {
		t.Errorf("got %v", list)
	}
}

func TestAShortCertificateWarnsOnlyWhenItsRenewalIsLate(t *testing.T) {
	for left, want := range map[time.Duration]string{21 * time.Minute: "", 9 * time.Minute: "warning agent.certificate_expiring"} {
		list := run(3*time.Minute, func(a *agent) {
			a.CertificateLifetime, a.Status.CertificateExpires = time.Hour, timestamppb.New(a.Now.Add(left))
		})
		if got := summarize(list); got != want {
			t.Errorf("with %s of an hour left: got %q, want %q", left, got, want)
		}
	}
}

func TestFullQuotaIsOneProblem(t *testing.T) {
	list := run(time.Hour, func(a *agent) {
		a.Status.Site, a.feed.Waiting = "acme", wire.ReasonQuotaSiteStorage
		a.pact.Storage = []*adminv1.MemberStorage{{Site: "acme", HubRefusal: string(wire.ReasonQuotaSiteStorage), HubLimit: 5_000_000_000}}
		a.Status.Pacts = append(a.Status.Pacts, &adminv1.PactStatus{Pact: "rows", Storage: a.pact.Storage})
		a.Status.Systems = append(a.Status.Systems, &adminv1.SystemStatus{System: "db", Pact: "rows"}) // its first poll cannot finish
		a.wait(4)
	})
	const want = "the changes of acme wait, because it has reached the hub's limits.site_stored_bytes of 5000000000 (5.0 GB)"
	if len(list) != 1 || list[0].Message != want || len(list[0].Pacts) != 2 || list[0].Severity != problem.Critical {
		t.Errorf("got %v, want one critical problem for both syncs: %s", list, want)
	}
}
