package display

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestHistory(t *testing.T) {
	n := names.New("acme", []*adminv1.PactInfo{{Name: "ops"}},
		[]*adminv1.Mapping{{System: "desk", Connection: "desk", Pact: "ops", Template: "escalate-from"}, {System: "team", Connection: "team", Pact: "ops"}},
		[]*adminv1.ConnectionInfo{{Name: "desk", Title: "Zendesk"}, {Name: "team", Title: "Jira"}})
	record := &adminv1.SharedRecord{Holds: []*adminv1.Hold{{Record: "f1ff"}}, Copies: []*adminv1.SystemCopy{
		{System: "desk", Number: "4821", State: adminv1.SystemCopy_STATE_SYNCING}, {System: "team", Number: "OPS-112", State: adminv1.SystemCopy_STATE_SYNCING},
	}}
	trace := &adminv1.TraceRecordResponse{CopyFields: []*adminv1.FieldInCopy{
		{System: "desk", Field: "title", Type: "text", Label: "Subject"},
		{System: "team", Field: "title", Type: "text", Label: "Summary"},
		{System: "desk", Field: "priority", Type: "enum", Label: "Priority", Op: "p2", Value: &adminv1.FieldValue{Text: "Urgent"}},
		{System: "team", Field: "priority", Type: "enum", Label: "Priority", Op: "p2", Value: &adminv1.FieldValue{Text: "Highest"}},
		{System: "desk", Field: "comments", Type: string(pact.TypeComments), Entries: []string{"c1"}, Hides: true},
		{System: "team", Field: "files", Type: string(pact.TypeAttachments)},
	}}
	version := func(op, text string) *adminv1.FieldVersion {
		if text == "" { // it was replaced since
			return &adminv1.FieldVersion{Op: op}
		}
		return &adminv1.FieldVersion{Op: op, Value: &adminv1.FieldValue{Text: text}}
	}
	for i, e := range []*adminv1.TraceEvent{
		{Kind: "edited", System: "desk", Field: "title", Version: version("t1", "")},
		{Kind: "shared", System: "desk"},
		{Kind: "created", System: "team"},
		{Kind: "edited", System: "desk", Field: "priority", Version: version("p1", ""), Base: "p0", By: "5b10ac8d82e05b22cc7d4ef5"},
		{Kind: "edited", System: "desk", Field: "priority", Version: version("p2", "critical"), Base: "p1", By: "Hana Sato"},
		{Kind: "confirmed", System: "team", Field: "priority", Version: version("p2", "critical")},
		{Kind: "edited", System: "team", Field: "title", Version: version("t2", "Export of {to} fails"), Base: "t1"},
		{Kind: "confirmed", System: "desk", Field: "title", Version: version("t2", "Export of {to} fails")},
		{Kind: "edited", System: "team", Field: "comments", Part: "c1", Version: version("c", "It is **one** query."), Author: "Tom Okafor"},
		{Kind: "edited", System: "desk", Field: "files", Part: "f1", Version: version("f", "trace.har")},
		{Kind: "held", System: "team", Field: "files", Part: "f1", Code: "attachment.size", Note: "the agent's own message"},
		{Kind: "unsent", System: "team", Field: "priority"},
		{Kind: "edited", System: "team", Field: "due_date", Version: version("d2", "2027-03-01"), Base: "d1"}, // which the desk does not sync
	} {
		e.At = timestamppb.New(time.Unix(int64(i), 0))
		trace.Events = append(trace.Events, e)
	}
	var got []string
	for _, s := range History(n, record, trace) {
		got = append(got, s.Text+s.Quote)
	}
	want := []string{
		"The priority of OPS-112 changed, which does not sync back.",
		"The file “trace.har” on #4821 has not reached OPS-112.",
		"Tom Okafor’s comment on OPS-112 was added to #4821 as an internal note.It is one query.",
		"The summary of OPS-112 changed to “Export of {to} fails”, and #4821 was updated.",
		"Hana Sato changed the priority of #4821 to Urgent, so OPS-112 now has Highest.",
		"The priority of #4821 changed.",
		"#4821 was escalated as OPS-112.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestHistoryNamesTheRecordsAsTheyWere(t *testing.T) {
	n := names.New("acme", []*adminv1.PactInfo{{Name: "ops"}},
		[]*adminv1.Mapping{{System: "desk", Connection: "desk", Pact: "ops", Template: "escalate-from"}, {System: "team", Connection: "team", Pact: "ops"}},
		[]*adminv1.ConnectionInfo{{Name: "desk", Title: "Zendesk"}, {Name: "team", Title: "Jira"}})
	desk := &adminv1.SystemCopy{System: "desk", Number: "1", State: adminv1.SystemCopy_STATE_SYNCING}
	comment := func(system, site, op string) *adminv1.TraceEvent {
		return &adminv1.TraceEvent{Kind: "edited", System: system, Field: "comments", Part: op, Version: &adminv1.FieldVersion{Op: op, Site: site}}
	}
	for _, c := range []struct {
		other  *adminv1.SystemCopy
		events []*adminv1.TraceEvent
		want   []string
	}{{
		&adminv1.SystemCopy{System: "team", Number: "OPS-5", State: adminv1.SystemCopy_STATE_SYNCING},
		[]*adminv1.TraceEvent{
			{Kind: "shared", System: "desk"},
			{Kind: "created", System: "team"},
			comment("team", "", "c1"),
			{Kind: "unlinked", System: "team", Number: "OPS-2"},
			{Kind: "linked", System: "team"},
			comment("team", "", "c2"),
		},
		[]string{"A comment on OPS-5 was shared.", "OPS-5 was linked.", "OPS-2 was unlinked.", "A comment on OPS-2 was shared.", "#1 was escalated as OPS-2."},
	}, {
		&adminv1.SystemCopy{Site: "globex", System: "snow", Number: "INC-9"},
		[]*adminv1.TraceEvent{
			comment("", "globex", "c1"), {Kind: "received", Field: "~number/globex/snow", Base: "n1"}, comment("", "globex", "c2"),
		},
		[]string{"A comment on INC-9 at globex was shared.", "A comment on the copy in globex was shared."},
	}} {
		trace := &adminv1.TraceRecordResponse{Events: c.events, CopyFields: []*adminv1.FieldInCopy{{System: "desk", Field: "comments", Type: string(pact.TypeComments)}}}
		for i, e := range c.events {
			e.At = timestamppb.New(time.Unix(int64(i), 0))
		}
		var got []string
		for _, s := range History(n, &adminv1.SharedRecord{Copies: []*adminv1.SystemCopy{desk, c.other}}, trace) {
			got = append(got, s.Text)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
	}
}
