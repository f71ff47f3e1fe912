package setup

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const matchPath = "/setup/match?sync=ops"

// matchAgent is an agent with the unfinished sync ops between desk and jira.
type matchAgent struct {
	adminv1.SetupServiceClient
	adminv1.MappingServiceClient
	adminv1.PactServiceClient
	adminv1.RecordServiceClient

	version  *adminv1.PactVersion
	mappings []*adminv1.Mapping
	err      error // of LinkPairs
	changes  []string
	start    *adminv1.Start
}

func newMatchClient(t *testing.T, kind string) (*webtest.Client, *matchAgent) {
	_, terms, err := builtin.Pact(kind, "ops", "acme", "globex")
	if err != nil {
		t.Fatal(err)
	}
	a := &matchAgent{
		version:  &adminv1.PactVersion{Document: terms.Encode()},
		mappings: []*adminv1.Mapping{{System: "desk", Connection: "desk", Pact: "ops", AwaitStart: true}, {System: "jira", Connection: "jira", Pact: "ops", AwaitStart: true}},
	}
	c := webtest.New(t)
	Register(c.Site, &admin.API{SetupServiceClient: a, MappingServiceClient: a, PactServiceClient: a, RecordServiceClient: a})
	return c, a
}

func (a *matchAgent) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{{Name: "ops", State: adminv1.PactState_PACT_STATE_ACTIVE, Active: a.version}}}, nil
}

func (a *matchAgent) ListMappings(context.Context, *adminv1.ListMappingsRequest) (*adminv1.ListMappingsResponse, error) {
	return &adminv1.ListMappingsResponse{Mappings: a.mappings}, nil
}

func (*matchAgent) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return &adminv1.ListConnectionsResponse{Connections: []*adminv1.ConnectionInfo{
		{Name: "jira", Connector: "jira", Title: "Jira"}, {Name: "desk", Connector: "zendesk", Title: "Zendesk"},
	}}, nil
}

func (*matchAgent) Propose(context.Context, *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	return &adminv1.ProposeResponse{Proposal: &adminv1.Proposal{Pact: "ops", Revision: "r1"}}, nil
}

func (a *matchAgent) Apply(_ context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	a.changes, a.start = append(a.changes, "start"), req.Change.Start
	return &adminv1.ApplyResponse{Proposal: &adminv1.Proposal{PactActive: true}}, nil
}

func (a *matchAgent) LinkPairs(_ context.Context, req *adminv1.LinkPairsRequest) (*adminv1.LinkPairsResponse, error) {
	record := &adminv1.PairedRecord{Number: "OPS-1", Url: "javascript:alert(1)", Title: webtest.Hostile}
	resp := &adminv1.LinkPairsResponse{
		System: "jira", Hash: "h1", Fields: []*adminv1.PairField{{System: "jira", Name: "link", Label: webtest.Hostile, Mentions: 2}},
		Local:   &adminv1.PairedSide{System: "jira", Noun: "issue", Paired: 208, Column: 3, ColumnHeader: webtest.Hostile},
		Partner: &adminv1.PairedSide{System: "desk", Noun: "ticket", Paired: 208, Unpaired: 4, Column: 2},
		Results: []*adminv1.LinkPairResult{
			{Pair: &adminv1.LinkPair{}, Local: record, Partner: record},
			{Pair: &adminv1.LinkPair{Line: 7, Partner: webtest.Hostile}, Local: record, Code: "link.unknown_partner"},
		},
	}
	if req.Hash == resp.Hash {
		a.changes, resp.State = append(a.changes, "link"), adminv1.ChangeState_CHANGE_STATE_DONE
	} else if req.Hash != "" {
		resp.State = adminv1.ChangeState_CHANGE_STATE_STALE
	}
	return resp, a.err
}

func (a *matchAgent) wantChanges(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(a.changes, want) {
		t.Errorf("the agent was asked to %q, want %q", a.changes, want)
	}
}

func TestMatchLinksBeforeItStarts(t *testing.T) {
	c, a := newMatchClient(t, "ticket")
	c.Get(matchPath).Want(`<option value="jira:link" selected>`, "/setup/preview?sync=ops")
	c.Post(matchPath, "field", "").Want("Choose a field.")
	c.Post(matchPath, "file", "17\n").Want("The file needs two columns")
	c.Post(matchPath, "file", webtest.Hostile[:5]+",<script>\n").WantNot("javascript:").
		Want("208 of 212 tickets are already in Jira. 4 are not, and will be copied.", "Line 7: Not found in Zendesk.", "Turn the old tool off")
	c.Post(matchPath, "file", "\xff\xfe7\x00\t\x008\x00").Want("column 2", "column 3", "7\t8")
	c.Post(matchPath, "field", "jira:link", "hash", "old", "revision", "r1").Want("nothing was linked")
	c.Post(matchPath, "unmatched", "true", "revision", "r1")
	c.Get(matchPath + "&field=jira:link&hash=h1&revision=r1")
	a.wantChanges(t)

	c.Post(matchPath, "field", "jira:link", "hash", "h1", "revision", "r1", "later", "true")
	if a.wantChanges(t, "link", "start"); !a.start.Distinct || a.start.Existing {
		t.Errorf("started with %v", a.start)
	}
}

func TestMatchOfARunningSyncOnlyLinks(t *testing.T) {
	c, a := newMatchClient(t, "ticket")
	a.mappings[0].AwaitStart, a.mappings[1].AwaitStart = false, false
	c.Viewer().Get(matchPath).Want("Download the links of Zendesk").WantNot("CSV file")
	c.Post(matchPath, "field", "jira:link", "hash", "h1")
	a.wantChanges(t, "link")
}

func TestMatchRefusesViewersOtherSitesAndLargeFiles(t *testing.T) {
	c, a := newMatchClient(t, "ticket")
	forged := httptest.NewRequest(http.MethodPost, matchPath, strings.NewReader("field=jira:link&hash=h1"))
	forged.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	forged.Header.Set("Sec-Fetch-Site", "cross-site")
	c.Do(forged).Want("another website")
	c.Viewer().Post(matchPath, "field", "jira:link", "hash", "h1")
	c.Post(matchPath, "file", strings.Repeat("1,2\n", 1<<20), "hash", "h1").Want("larger than 4 MiB")
	a.wantChanges(t)
}

func TestMatchNeedsNoListForRecordsWithAKey(t *testing.T) {
	c, a := newMatchClient(t, "contact")
	c.Get(matchPath).Want("Records with the same e-mail address are matched.").WantNot("CSV file")
	c.Post(matchPath, "unmatched", "true", "revision", "r1")
	if a.wantChanges(t, "start"); !a.start.Existing {
		t.Errorf("started with %v", a.start)
	}
}

// The partner must still be asked about its existing records.
func TestMatchIsLeftToAPartnerThatHasSharedNothing(t *testing.T) {
	c, a := newMatchClient(t, "ticket")
	a.mappings, a.version.Members, a.err = a.mappings[:1], []string{"", "globex"}, adminrpc.Refusedf("link.no_numbers", "none")
	c.Get(matchPath).Want("Start, and let globex match", "check again")
	c.Post(matchPath, "unmatched", "true", "revision", "r1")
	if a.wantChanges(t, "start"); a.start.Distinct || !a.start.Existing {
		t.Errorf("started with %v", a.start)
	}
}
