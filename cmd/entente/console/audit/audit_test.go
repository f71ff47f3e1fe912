package audit

import (
	"context"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// fakeLog has two pages of one event each, unless the request names the person "nobody".
type fakeLog struct {
	last *adminv1.ListAuditEventsRequest
}

func (f *fakeLog) ListAuditEvents(_ context.Context, req *adminv1.ListAuditEventsRequest) (*adminv1.ListAuditEventsResponse, error) {
	f.last = req
	switch {
	case req.By == "nobody":
		return &adminv1.ListAuditEventsResponse{}, nil
	case req.PageToken != "":
		return &adminv1.ListAuditEventsResponse{Events: []*adminv1.AuditEvent{{Action: "damaged line"}}}, nil
	}
	return &adminv1.ListAuditEventsResponse{NextPageToken: "older", Events: []*adminv1.AuditEvent{{
		Time: timestamppb.New(webtest.Now()), By: webtest.Hostile, Action: "record linked", Reason: webtest.Hostile,
		Details: map[string]string{"pact": "ops", "record": "abc", "other": webtest.Hostile},
	}}}, nil
}

func newClient(t *testing.T) (*webtest.Client, *fakeLog) {
	c, log := webtest.New(t), &fakeLog{}
	Register(c.Site, &admin.API{AuditServiceClient: log})
	return c.Viewer(), log
}

func TestListIsFilteredAndPaged(t *testing.T) {
	c, log := newClient(t)
	c.Get("/audit?from=2026-03-01&to=2026-03-01&action=link").Want("record linked", "sync ops", "page=older", "/audit/export?action=link", "/records/view?pact=ops")
	if req := log.last; !req.NewestFirst || req.Action != "link" || req.Until.AsTime().Sub(req.Since.AsTime()).Round(time.Second) != 24*time.Hour {
		t.Errorf("the request is %v", req)
	}
	c.Get("/audit?page=older").Want("damaged line", "First page")
	c.Get("/audit?by=nobody").Want("No event matches")
	c.Get("/audit?from=yesterday&by=ana").Want("Enter a date", `value="ana"`).WantNot("record linked")
	c.Get("/audit/export?from=2026-03-02&to=2026-03-01").Want("The last day is before the first")
}

func TestExportHasAllPagesAndNoFormula(t *testing.T) {
	c, _ := newClient(t)
	body := c.Get("/audit/export").Want("2026-03-02T12:00:00Z,\"'=cmd", ",,damaged line").Body
	if strings.Contains(body, `,"=`) || strings.ContainsRune(body, '\u202E') {
		t.Errorf("the export is not inert: %q", body)
	}
}

func TestSyncIsFoundByTheNameThatTheLogShows(t *testing.T) {
	c, log := webtest.New(t), &fakeLog{}
	c.Names = names.New("acme", []*adminv1.PactInfo{{Name: "ops"}},
		[]*adminv1.Mapping{{System: "a", Connection: "a", Pact: "ops"}, {System: "b", Connection: "b", Pact: "ops"}},
		[]*adminv1.ConnectionInfo{{Name: "a", Title: "Zendesk"}, {Name: "b", Title: "Jira"}})
	Register(c.Site, &admin.API{AuditServiceClient: log})
	for _, name := range []string{"Zendesk ⇄ Jira", "zendesk jira", "ops"} {
		if c.Get("/audit?pact=" + url.QueryEscape(name)).Want("Zendesk ⇄ Jira"); log.last.Pact != "ops" {
			t.Errorf("%s selects %s", name, log.last.Pact)
		}
	}
}
