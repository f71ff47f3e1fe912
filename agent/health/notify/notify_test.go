package notify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// fixture is both the agent and the destination of a watcher.
type fixture struct {
	observation
	t        *testing.T
	watcher  *watcher
	config   Config
	records  []*adminv1.InboxRecord
	down     bool
	attempts []Message
}

func (f *fixture) Status(context.Context) (*adminv1.AgentStatus, error) { return f.status, nil }

func (f *fixture) GetInboxItem(_ context.Context, req *adminv1.GetInboxItemRequest) (*adminv1.GetInboxItemResponse, error) {
	if req.Id != "priority" {
		return nil, admin.NoItemError(req.Id)
	}
	return &adminv1.GetInboxItemResponse{Records: f.records, Item: &adminv1.InboxItem{
		Kind: adminv1.InboxItem_KIND_CHANGE, Code: "value.unmapped", Noun: "issue", Records: f.status.Problems[0].Count, Reason: "private value",
		System: &adminv1.InboxSystem{Title: "Jira"}, Field: &adminv1.InboxField{Label: "priority"}, Values: []*adminv1.InboxValue{{Text: "private value"}},
	}}, nil
}

func numbered(number string) *adminv1.InboxRecord {
	return &adminv1.InboxRecord{Record: "a", Title: "private title", Copies: []*adminv1.InboxCopy{{Number: number}}}
}

func (*fixture) Names(context.Context) *names.Names {
	return names.New("acme", []*adminv1.PactInfo{{Name: "ops"}},
		[]*adminv1.Mapping{{Pact: "ops", System: "gitea-2", Connection: "gitea", Scope: map[string]string{"repository": "acme/lib"}}},
		[]*adminv1.ConnectionInfo{{Name: "gitea", Connector: "gitea", Title: "Gitea"}})
}

func (f *fixture) Send(_ context.Context, m Message) error {
	if f.attempts = append(f.attempts, m); f.down {
		return errors.New("down")
	}
	return nil
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	f.at = noon
	f.config = Config{
		Agent: "acme/main", Socket: "/run/a.sock", Dir: t.TempDir(), Destinations: map[string]Sender{"test": f},
	}
	f.status = &adminv1.AgentStatus{}
	f.restart()
	return f
}

func (f *fixture) restart() { f.watcher = newWatcher(f.config, "test", f) }

func (f *fixture) set(problems ...*adminv1.Problem) { f.status.Problems = problems }

func (f *fixture) setHolds(n int) {
	if f.set(); n > 0 {
		f.set(&adminv1.Problem{
			Code: "value.unmapped", Severity: problem.Warning, Subject: "jira", Instance: "priority", Count: uint32(n), Since: timestamppb.New(noon),
			Message: fmt.Sprint(n, " held"), Detail: "private value", Remedy: "Map it.", Command: admin.ShowItem("priority"),
		})
	}
}

// check makes n checks, and compares the titles of the messages that they try to deliver.
func (f *fixture) check(n int, want ...string) {
	f.t.Helper()
	before := len(f.attempts)
	for range n {
		f.at = f.at.Add(time.Minute)
		if err := f.watcher.check(f.t.Context(), f.at); err != nil && !f.down {
			f.t.Fatal(err)
		}
	}
	var got []string
	for _, m := range f.attempts[before:] {
		got = append(got, strings.TrimPrefix(m.Title, "Entente acme/main: "))
	}
	if !slices.Equal(got, want) {
		f.t.Fatalf("got %q, want %q", got, want)
	}
}

const (
	oneHold     = "warning: No priority in Jira is paired with a value from the other side"
	holdCleared = "cleared: No priority in Jira is paired with a value from the other side"
)

func TestMessagesUseTheNamesOfTheConsole(t *testing.T) {
	f := newFixture(t)
	f.set(&adminv1.Problem{Code: "system.slow", Severity: problem.Warning, Subject: "gitea-2", Since: timestamppb.New(noon), Message: "system gitea-2: it is slow"})
	f.check(5, "warning: Gitea acme/lib is slow to respond")
}

func TestExamplesPreferNumbers(t *testing.T) {
	records := []*adminv1.InboxRecord{numbered("OPS-12"), numbered("#7"), numbered("10002"), {Record: "d"}}
	const want = "OPS-12, #7, 10002, d"
	if got := listRecords(examples(records)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEachPactNoticeIsOneMessage(t *testing.T) {
	const title = "info: The installations in this sync have changed"
	f := newFixture(t)
	f.set(&adminv1.Problem{
		Code: "pact.agents_changed", Severity: problem.Info, Announce: true, Subject: "ops", Instance: "a", Since: timestamppb.New(noon),
		Message: "a new\nagent", Command: []string{"sync", "show", "ops"},
	})
	f.check(5, title)
	if want := "The installations in this sync have changed. Syncing continues.\nSince: 2026-03-01 12:00 UTC\n" +
		"Technical details: a new agent (pact.agents_changed)\nRun: entente sync show ops --socket /run/a.sock"; f.attempts[0].Text != want {
		t.Errorf("text = %q, want %q", f.attempts[0].Text, want)
	}
	f.status.Problems[0].Instance = "b"
	f.check(5, "cleared: The installations in this sync have changed", title)
}

func TestThousandHoldsAreOneMessage(t *testing.T) {
	f := newFixture(t)
	f.records = []*adminv1.InboxRecord{numbered("a\nRun: x")}
	for i := range 1000 {
		f.records = append(f.records, numbered(fmt.Sprint(i)))
	}
	for _, n := range []int{3, 400, 1000} {
		f.setHolds(n)
		f.check(1)
	}
	f.check(5, "warning: No priority in Jira is paired with a value from the other side")
	const want = `No priority in Jira is paired with a value from the other side. 1,000 issues are waiting.
Since: 2026-03-01 12:00 UTC
For example: "a\nRun: x", 0, 1, 2, 3
What to do: Choose what it corresponds to.
Technical details: 1000 held (value.unmapped) Map it.
Run: entente inbox show priority --socket /run/a.sock`
	if got := f.attempts[0].Text; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	f.restart()
	f.setHolds(2000)
	f.check(5)
	f.setHolds(0)
	f.check(5, "cleared: No priority in Jira is paired with a value from the other side")
	f.restart()
	f.check(5)
	f.setHolds(1)
	f.check(5, oneHold)
	if f.attempts[0].ID == f.attempts[2].ID {
		t.Error("a new occurrence has the id of the first")
	}
}

func TestGrowingProblemIsReported(t *testing.T) {
	f := newFixture(t)
	for n := range maxGrowingChecks {
		f.setHolds(n + 1)
		f.check(1)
	}
	f.setHolds(50)
	f.check(1, "warning: No priority in Jira is paired with a value from the other side")
}

func TestBriefChangesAreIgnored(t *testing.T) {
	f := newFixture(t)
	f.setHolds(1)
	f.check(1)
	f.setHolds(0)
	f.check(3)
	f.setHolds(1)
	f.check(2, oneHold)
	f.setHolds(0)
	f.check(1)
	f.status.DiskFull = true
	f.check(3)
	f.status.DiskFull = false
	f.setHolds(1)
	f.check(3)
}

func TestFailedDeliveryIsRetried(t *testing.T) {
	f := newFixture(t)
	f.setHolds(1)
	f.down = true
	f.check(3, oneHold, oneHold)
	f.restart()
	f.down = false
	f.check(3, oneHold)
	if f.attempts[0].ID != f.attempts[2].ID {
		t.Error("the retry has another id")
	}
	f.setHolds(0)
	f.down = true
	f.check(2, holdCleared)
	f.down = false
	f.check(3, holdCleared)
}

func TestDamagedStateIsReplaced(t *testing.T) {
	f := newFixture(t)
	if err := os.WriteFile(f.watcher.file, []byte(`[{"state":`), 0o600); err != nil {
		t.Fatal(err)
	}
	f.restart()
	f.setHolds(1)
	f.check(3, oneHold)
	f.restart()
	f.check(3)
}

func TestAnOutageIsReportedOnceWhenItBecomesSevere(t *testing.T) {
	f := newFixture(t)
	p := &adminv1.Problem{Code: "system.unavailable", Severity: problem.Info, Subject: "jira", Instance: "read", Since: timestamppb.New(noon), Message: "down"}
	f.set(p)
	f.check(5)
	p.Severity = problem.Critical
	f.check(1)
	p.Code = "system.malformed"
	f.check(3, "critical: Entente cannot understand the answers of jira")
	f.restart()
	p.Severity, p.Since = problem.Info, timestamppb.New(f.at)
	f.check(3)
	f.set()
	f.check(3, "cleared: Entente cannot understand the answers of jira")
}

func TestFullDiskIsReportedAndClearsNothing(t *testing.T) {
	f := newFixture(t)
	f.setHolds(1)
	f.check(3, oneHold)
	f.status.DiskFull = true
	f.set(&adminv1.Problem{Code: "agent.disk_full", Severity: problem.Critical, Message: "full"})
	f.check(5, "critical: Entente’s disk is full")
}

func TestRestartDoesNotClearPausedConnection(t *testing.T) {
	f := newFixture(t)
	f.status.Systems = []*adminv1.SystemStatus{{Connection: "jira", LastPoll: timestamppb.New(noon.Add(-time.Hour))}}
	f.set(&adminv1.Problem{Code: "system.unauthenticated", Severity: problem.Critical, Subject: "jira", Since: timestamppb.New(noon), Message: "rejected"})
	f.check(3, "critical: jira no longer accepts Entente’s sign-in")
	f.restart()
	f.set()
	f.check(5)
	f.status.Systems[0].LastPoll = timestamppb.New(f.at)
	f.check(3, "cleared: jira no longer accepts Entente’s sign-in")
}

func TestFailingDestinationIsAProblemOfTheOthers(t *testing.T) {
	f := newFixture(t)
	f.config.Failures, f.down = &Failures{}, true
	f.restart()
	f.setHolds(1)
	f.check(2, oneHold)
	found := f.config.Failures.Problems()
	if len(found) != 1 || found[0].Instance != "test" || !strings.Contains(found[0].Message, "down") {
		t.Fatalf("problems = %v", found)
	}
	found[0].Severity, f.down = problem.Warning, false
	f.status.Problems = append(f.status.Problems, found[0])
	if f.check(5, oneHold); len(f.config.Failures.Problems()) > 0 {
		t.Errorf("after a delivery, problems = %v", f.config.Failures.Problems())
	}
}
