//go:build servers

package company_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var rich = rig.CompanyOptions{System: memory.Config{Now: time.Now}, Pact: `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
limits: {history_days: 30}
fields:
  title: {type: text, required: true}
  status: {type: enum, values: [todo, done]}
  labels: {type: set<text>}
  stock: {type: counter}
  comments: {type: collection<comment>}
`, Binding: `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: memory}
fields:
  title: title
  status: {field: status, map: {todo: new, done: done}, unmapped: hold}
  labels: labels
  stock: effort
  comments: {field: comments}
`}

type fields = map[string]value.Value

// startRichPair starts acme with the options rich, and globex with opts.
func startRichPair(t *testing.T, opts rig.CompanyOptions) (acme, globex *rig.Company) {
	t.Helper()
	c := hubtest.Start(t, 1, nil, nil)
	acme, globex = rich.Start(t, c, "acme", c.Addresses()...), opts.Start(t, c, "globex", c.Addresses()...)
	rig.Until(t, "both are ready", func() bool { return acme.Status().Ready && globex.Status().Ready })
	return acme, globex
}

func equal(t *testing.T, what string, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Errorf("%s: %v, want %s", what, got, want)
	}
}

// waitForFields waits until the first ticket of each company has the fields in want, and its agent
// is idle.
func waitForFields(t *testing.T, want fields, all ...*rig.Company) {
	t.Helper()
	for _, m := range all {
		for name, v := range want {
			rig.Until(t, fmt.Sprint(name, " ", v), func() bool {
				rec, _ := m.System.Get("1")
				return rec.Fields[name].Equal(v)
			})
		}
	}
	for _, m := range all {
		m.WaitIdle()
	}
}

func runPlan(t *testing.T, m *rig.Company, req *adminv1.StartPlanRequest) *adminv1.PlanOutcome {
	t.Helper()
	started, err := m.Admin().StartPlan(t.Context(), req)
	must(t, err)
	p := started.Plan
	rig.Until(t, "the plan", func() bool {
		p, err = m.Admin().Scan(t.Context(), p.Id)
		must(t, err)
		return p.State != adminv1.Scan_STATE_RUNNING
	})
	equal(t, "the plan "+p.ErrorMessage, p.State, "STATE_DONE")
	return p.Outcome
}

func totals(t *adminv1.PlanTotals) string {
	return fmt.Sprint(t.Creates, t.Fields, t.Transitions, t.Entries, t.Holds)
}

func TestFirstConnectionIsPlanned(t *testing.T) {
	paused := rich
	paused.Paused = true
	acme, globex := startRichPair(t, paused)
	acme.System.Create("ana", fields{"title": value.Text("printer"), "status": value.Text("new")}, time.Time{})
	globex.System.Create("kim", fields{"title": value.Text("scanner"), "status": value.Text("waiting")}, time.Time{})
	globex.CreateTicket("mouse")
	rig.Until(t, "the ticket is shared", func() bool { return acme.Status().Systems[0].Linked == 1 })
	acme.WaitIdle()
	rig.Until(t, "globex has received the ticket", func() bool {
		atAcme, err := acme.Admin().ExplainField(t.Context(), &adminv1.ExplainFieldRequest{Record: "1", Field: "status"})
		must(t, err)
		atGlobex, err := globex.Admin().ExplainField(t.Context(), &adminv1.ExplainFieldRequest{Record: atAcme.Record, Field: "status"})
		return err == nil && atGlobex.Current != nil && globex.Status().Pacts[0].Cursor >= acme.Status().Pacts[0].Cursor
	})
	p := runPlan(t, globex, &adminv1.StartPlanRequest{System: "tracker"})
	equal(t, "incoming", totals(p.Incoming), "1 0 map[] 0 map[]")
	equal(t, "outgoing", totals(p.Outgoing), "2 0 map[] 0 map[value.unmapped:1]")
	p = runPlan(t, globex, &adminv1.StartPlanRequest{Source: strings.Replace(rich.Binding, "todo: new", "todo: fresh", 1)})
	equal(t, "refused in the dry run", p.Incoming.Holds, "map[system.invalid:1]")
	equal(t, "tickets before", []any{acme.Titles(), globex.Titles()}, "[map[printer:1] map[mouse:1 scanner:1]]")

	_, err := globex.Admin().ResumeSystems(context.Background(), &adminv1.ResumeSystemsRequest{})
	must(t, err)
	waitInSync(t, acme, globex)
	equal(t, "tickets and holds after", []int{len(acme.Titles()), int(globex.Status().Holds)}, "[3 1]")
}

// undo previews an undo, applies it, and returns its changes as sorted "field:old>new" strings.
func undo(t *testing.T, m *rig.Company, req *adminv1.UndoEditsRequest) (out []string) {
	t.Helper()
	u, err := m.Admin().UndoEdits(t.Context(), req)
	must(t, err)
	req = proto.CloneOf(req)
	req.Hash = u.Hash
	u, err = m.Admin().UndoEdits(t.Context(), req)
	must(t, err)
	for _, f := range u.Fields {
		out = append(out, f.Field+":"+admin.ValueText(f.Current.Value)+">"+cmp.Or(admin.ValueText(f.Previous), f.Code))
	}
	slices.Sort(out)
	return out
}

func TestExplainTraceAndUndoOfSetsCountersAndComments(t *testing.T) {
	acme, globex := startRichPair(t, rich)
	with := func(label string, stock int64) fields {
		return fields{"title": value.Text("printer"), "labels": value.List(value.Text(label)), "effort": value.Int(stock)}
	}
	acme.System.Create("ana", with("old", 10), time.Time{})
	waitForFields(t, with("old", 10), acme, globex)
	first := timeBoundary(t)
	_, err := globex.System.AddComment("kim", "1", "sold three", false, time.Time{})
	must(t, errors.Join(err, globex.System.Edit("kim", "1", with("sale", 7), time.Time{})))
	rig.Until(t, "the comment", func() bool { rec, _ := acme.System.Get("1"); return len(rec.Comments()) == 1 })
	waitForFields(t, with("sale", 7), acme, globex)
	sold := timeBoundary(t)
	must(t, globex.System.Edit("gil", "1", with("sale", 6), time.Time{}))
	waitForFields(t, with("sale", 6), acme, globex)

	for field, want := range map[string][2]string{"labels": {"2 parts, total ", "old (removed)"}, "stock": {"2 parts, total 6", " -3 in total"}, "comments": {"1 parts, total ", " sold three"}} {
		why, err := acme.Admin().ExplainField(t.Context(), &adminv1.ExplainFieldRequest{Record: "1", Field: field})
		must(t, err)
		equal(t, field, fmt.Sprintf("%d parts, total %s, %s", len(why.Parts), why.GetCounterTotal(), why.Systems[0].State), want[0]+", STATE_CURRENT")
		trace, err := globex.Admin().TraceRecord(t.Context(), &adminv1.TraceRecordRequest{Record: "1", Field: field})
		must(t, err)
		if !slices.ContainsFunc(trace.Events, func(l *adminv1.TraceEvent) bool {
			return l.Kind == "edited" && l.Field == field && strings.HasPrefix(l.By, "kim") && strings.HasSuffix(l.Part+" "+admin.ValueText(l.Version.GetValue()), want[1])
		}) {
			t.Errorf("the trace of %s lacks %q: %+v", field, want[1], trace.Events)
		}
	}

	hour := &adminv1.UndoEditsRequest{Since: timestamppb.New(time.Now().Add(-time.Hour)), Until: timestamppb.New(time.Now().Add(time.Hour))}
	kim, site := proto.CloneOf(hour), proto.CloneOf(hour)
	kim.User, site.Site, site.Field = "kim", "globex", "stock"
	equal(t, "undo of kim's edits", undo(t, globex, kim), "[comments:sold three>undo.entry labels:(removed)>old labels:sale>(removed) stock:-3>+3]")
	waitForFields(t, with("old", 9), acme, globex)
	equal(t, "undo of the site's remaining edits", undo(t, globex, site), "[stock:-1>+1]")
	waitForFields(t, with("old", 10), acme, globex)
	equal(t, "undo of the first undo", undo(t, globex, &adminv1.UndoEditsRequest{Undo: 1}), "[labels:(removed)>sale labels:old>(removed) stock:+3>-3]")
	waitForFields(t, with("sale", 7), acme, globex)
	equal(t, "repeated undo", undo(t, globex, &adminv1.UndoEditsRequest{Undo: 1}), "[]")

	must(t, acme.System.Edit("ana", "1", with("sale", 12), time.Time{}))
	waitForFields(t, with("sale", 12), acme, globex)
	site.Site = "acme"
	equal(t, "undo of another site's edits", undo(t, globex, site), "[stock:+5>undo.other_agent]")
	acme.Stop()
	acme.Run()
	rig.Until(t, "acme is ready", func() bool { return acme.Status().Ready })
	acme.WaitIdle()
	equal(t, "undo of own edits after a restart", undo(t, acme, site), "[stock:+5>-5]")
	waitForFields(t, with("sale", 7), acme, globex)

	equal(t, "initial state", asOf(t, acme, first), "[labels:old stock:10 title:printer]")
	equal(t, "state after the sale", asOf(t, acme, sold), "[comments:sold three labels:(removed) labels:sale stock:-3 in total stock:10 title:printer]")
}

// timeBoundary returns a time between all past and all future events.
func timeBoundary(t *testing.T) time.Time {
	t.Helper()
	now := time.Now()
	rig.Until(t, "the next millisecond", func() bool { return time.Now().UnixMilli() > now.UnixMilli() })
	return now
}

// asOf returns the fields of the first ticket at the given time, except its status.
func asOf(t *testing.T, m *rig.Company, at time.Time) (out []string) {
	t.Helper()
	trace, err := m.Admin().TraceRecord(t.Context(), &adminv1.TraceRecordRequest{Record: "1", AsOf: timestamppb.New(at)})
	must(t, err)
	for _, f := range trace.Past {
		if f.Field != "status" {
			out = append(out, f.Field+":"+admin.ValueText(f.Version.GetValue()))
		}
	}
	slices.Sort(out)
	return out
}
