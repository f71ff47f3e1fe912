package partners_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/builtin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/partners"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web/webtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// fakeFiles has the CSV connection "crm" with one file.
type fakeFiles struct{ adminv1.SetupServiceClient }

func (fakeFiles) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return &adminv1.ListConnectionsResponse{Connections: []*adminv1.ConnectionInfo{{Name: "crm", Connector: "csv"}}}, nil
}

func (fakeFiles) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	scope := []*adminv1.ConnectorSetting{{Key: "file", Label: "File", Required: true}, {Key: "key", Label: "Key", Advanced: true}}
	return &adminv1.ListConnectorsResponse{Connectors: []*adminv1.ConnectorInfo{{Name: "csv", UntypedColumns: true, Scope: scope}}}, nil
}

func (fakeFiles) ListScopes(context.Context, *adminv1.ListScopesRequest) (*adminv1.ListScopesResponse, error) {
	return &adminv1.ListScopesResponse{Scopes: []*adminv1.ScopeChoice{{Value: "assets.csv", Title: "assets.csv"}}}, nil
}

func (fakeFiles) DescribeSource(_ context.Context, req *adminv1.DescribeSourceRequest) (*adminv1.DescribeSourceResponse, error) {
	resp := &adminv1.DescribeSourceResponse{Columns: []*adminv1.SourceColumn{{Name: "tag", Field: "tag"}, {Name: "cost", Field: "cost"}, {Name: webtest.Hostile}}}
	if req.Scope["key"] != "tag" {
		resp.Problems = []*adminv1.SettingProblem{{Key: "key", Message: "choose the column"}}
		return resp, nil
	}
	resp.Document = (&pact.Pact{
		Name: "new", Version: 1, Members: []crdt.Site{"acme"}, Record: "asset", Key: []crdt.Field{"tag"},
		Fields: []pact.Field{{Name: "cost", Type: pact.TypeDecimal}, {Name: "serial", Type: pact.TypeText}, {Name: "tag", Type: pact.TypeText, Required: true}},
	}).Encode()
	return resp, nil
}

func TestPactFromFile(t *testing.T) {
	a, _ := setUp(t)
	c := webtest.New(t)
	partners.Register(c.Site, &admin.API{AgentServiceClient: a, PactServiceClient: a, SetupServiceClient: fakeFiles{}})
	c.Get("/setup/pact/new?own=1").Want("Something else")
	c.Get("/setup/pact/fields?own=1&builtin=other").Follow().Want("Which system has it?", "connection=crm")
	for _, side := range []string{"own=1", "partner=initech"} {
		source := c.Get("/setup/pact/fields?connection=crm&builtin=other&" + side).Header.Get("Location")
		c.Get(source).Want(`<option value="assets.csv"`)
		c.Post(source, "file", "assets.csv").Want("Which column identifies a row?", "Type of cost").WantNot("Choose the column")
		form := []string{"file", "assets.csv", "columns-of", "assets.csv", "types/cost", "decimal"}
		c.Post(source, form...).Want("Choose the column")
		path := c.Post(source, append(form, "key", "tag")...).Header.Get("Location")
		c.Get(path).Want(`value="asset-acme`, `name="key" value="tag" checked`)
		c.Post(path, "name", "assets", "share", "cost", "key", "serial").Want("must be checked")
		resp := c.Post(path, "name", "assets", "share", "cost", "share", "serial", "key", "serial")
		var document []byte
		const scope = "source=file%3Dassets.csv%26key%3Dtag%26types%252Fcost%3Ddecimal"
		if side == "own=1" {
			document = only[*adminv1.CreatePactRequest](t, a).Document
			if to := resp.Header.Get("Location"); !strings.HasSuffix(to, scope) {
				t.Errorf("the next page is %q", to)
			}
		} else {
			document = only[*adminv1.CreateInvitationRequest](t, a).Document
			resp.Want(scope)
		}
		if terms := must(pact.Decode(document)); len(terms.Fields) != 2 || !slices.Equal(terms.Key, []crdt.Field{"serial"}) || terms.Validate() != nil {
			t.Errorf("%s: created %+v: %v", side, terms, terms.Validate())
		}
	}
}

func TestAddFieldsToBuiltinPact(t *testing.T) {
	a, c := setUp(t)
	const path = "/setup/pact/fields?builtin=ticket&partner=initech&direction=send"
	form := []string{"name", "help", "add1-name", "due", "add1-type", "date"}
	c.Post(path, form...).Want("but not both", `class="fold" open`)
	for _, f := range must(pact.Decode(a.info.Active.Document)).Fields {
		form = append(form, "share", string(f.Name))
	}
	c.Post(path, append(form, "add2-name", "title", "add2-type", "text")...).Want("has this field already")
	c.Post(path, append(form, "add2-name", "impact", "add2-type", "enum")...).Want("List the values")
	c.Post(path, form...).Want(secretCode)
	terms := must(pact.Decode(only[*adminv1.CreateInvitationRequest](t, a).Document))
	if due, ok := terms.Field("due"); !ok || fmt.Sprint(due.Type, due.Writers) != "date[acme]" || builtin.Identify(terms) != builtin.Ticket {
		t.Errorf("offered %+v", terms)
	}
}
