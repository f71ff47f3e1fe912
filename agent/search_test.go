package agent

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestRecordsAreFoundByEitherSidesNumber(t *testing.T) {
	t.Parallel()
	h, desk := &hub{}, newDesk()
	for _, title := range []string{"printer", "monitor", "cable"} {
		desk.Create("ana", titled(title), time.Time{})
	}
	a := start(t, newConfig(t, h, desk))
	a.waitUntilIdle(3)
	list := func(req *adminv1.ListRecordsRequest) (titles []string) {
		t.Helper()
		for req.PageSize = 2; ; {
			resp, err := a.ListRecords(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range resp.Records {
				titles = append(titles, r.Title)
			}
			if req.PageToken = resp.NextPageToken; req.PageToken == "" {
				return titles
			}
		}
	}
	explain := func() *adminv1.ExplainRecordResponse {
		t.Helper()
		resp, err := a.ExplainRecord(t.Context(), &adminv1.ExplainRecordRequest{Record: "t-2"})
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
	record := explain()
	if e := record.Fields[0].Current; e.Version.Value.Text != "monitor" || e.System != "desk" {
		t.Errorf("the title is %v", e)
	}
	id, _ := crdt.ParseRecordID(record.Record.Record)
	for i, number := range []string{"OLD-1", "INC-7"} {
		op := crdttest.Op(crdt.StampOf(int64(1000+i), 0), "globex", crdt.Seq(i+1), "")
		op.Key = crdt.Key{Pact: "tickets", Type: "ticket", Record: id, Field: crdt.NumberField("globex", "snow")}
		op.Value = crdt.Plain(value.List(value.Text(number), value.Text("javascript:alert(1)")))
		head := h.append(op)
		a.waitFor("the partner's number", func(s *adminv1.AgentStatus) bool { return s.Pacts[0].Cursor >= uint64(head) })
	}
	if copies := explain().Record.Copies; len(copies) != 2 || copies[0].Number != "T-2" || copies[1].Number != "INC-7" || copies[1].Url != "" {
		t.Errorf("copies = %v", copies)
	}
	for i, test := range []struct {
		field crdt.Field
		value value.Value
		want  adminv1.SystemCopy_Stop
	}{
		{crdt.LinkField("globex", "snow"), value.Null(), adminv1.SystemCopy_STOP_OUT_OF_SCOPE},
		{crdt.LinkField("globex", "snow"), value.Text("7"), adminv1.SystemCopy_STOP_UNSPECIFIED},
		{crdt.AbsenceField("globex", "snow"), value.Map(map[string]value.Value{"merged": value.Bool(false)}), adminv1.SystemCopy_STOP_MISSING},
		{crdt.AbsenceField("globex", "snow"), model.Ending{}.Value(), adminv1.SystemCopy_STOP_UNLINKED},
		{crdt.AbsenceField("globex", "snow"), model.Ending{Closed: true}.Value(), adminv1.SystemCopy_STOP_CLOSED},
		{crdt.AbsenceField("globex", "snow"), value.Null(), adminv1.SystemCopy_STOP_UNSPECIFIED},
	} {
		op := crdttest.Op(crdt.StampOf(int64(2000+i), 0), "globex", crdt.Seq(i+3), "")
		op.Key, op.Value = crdt.Key{Pact: "tickets", Type: "ticket", Record: id, Field: test.field}, crdt.Plain(test.value)
		head := h.append(op)
		a.waitFor("the partner's report", func(s *adminv1.AgentStatus) bool { return s.Pacts[0].Cursor >= uint64(head) })
		if copies := explain().Record.Copies; len(copies) != 2 || copies[1].Stop != test.want {
			t.Errorf("with %s = %v, copies = %v, want %v", test.field, test.value, copies, test.want)
		}
	}
	for query, found := range map[string]bool{
		"t-2": true, "inc-7": true, id.String(): true, "https://snow.example/browse/INC-7/": true, "https://desk.example/show?id=T-2": true,
		"OLD-1": false, "INC": false,
	} {
		if got := list(&adminv1.ListRecordsRequest{Query: query}); found != slices.Equal(got, []string{"monitor"}) || !found && got != nil {
			t.Errorf("searching for %s gives %q", query, got)
		}
	}
	eventually(t, "each record once in the recent list", func() bool {
		return slices.Equal(slices.Sorted(slices.Values(list(&adminv1.ListRecordsRequest{}))), []string{"cable", "monitor", "printer"})
	})

	unlink := &adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_UNLINK, Record: "T-2"}
	for range 2 { // the preview, then the change
		resp, err := a.ChangeLink(t.Context(), unlink)
		if err != nil {
			t.Fatal(err)
		}
		unlink.Hash = resp.Hash
	}
	if got := list(&adminv1.ListRecordsRequest{Query: "T-2"}); !slices.Equal(got, []string{"monitor"}) {
		t.Errorf("after the unlink, searching for the former number gives %q", got)
	}
	check, err := a.CheckRecord(t.Context(), &adminv1.CheckRecordRequest{Record: "T-2"})
	if err != nil || check.UnlinkedFrom != id.String() || check.Result.Cause != adminv1.SyncRecordResponse_CAUSE_UNLINKED {
		t.Errorf("CheckRecord = %v, %v", check, err)
	}
}

func TestUnsharedRecordIsFoundByItsTitle(t *testing.T) {
	t.Parallel()
	desk := newDesk()
	for _, title := range []string{"printer jams", "printer smokes", "cable"} {
		desk.Create("ana", titled(title), time.Time{})
	}
	c := newConfig(t, &hub{}, desk)
	c.Systems[0].Binding = loadBinding(t, bindingText+"match: it.title == \"cable\"\n", c.Pacts[0])
	a := start(t, c)
	a.waitUntilIdle(1)
	check := func(query string) *adminv1.CheckRecordResponse {
		resp, _ := a.CheckRecord(t.Context(), &adminv1.CheckRecordRequest{Record: query})
		return resp
	}
	found := check("Smokes")
	if found.GetTitle() != "printer smokes" || len(found.Tested) != 1 || found.Tested[0].Value != "printer smokes" {
		t.Fatalf("by its title: %v", found)
	}
	if got := check("https://other.example/browse/T-2"); got != nil {
		t.Errorf("by the address of another system: %v", got)
	}
	if got := check("printer"); len(got.GetMatches()) != 2 {
		t.Errorf("by a word of two titles: %v", got)
	}
}
