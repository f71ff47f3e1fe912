package setup

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/profilesim"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/connectors/sqlite"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func (f *fixture) wantPassed(req *adminv1.SaveConnectionRequest) {
	f.t.Helper()
	if resp := must(f.save(req)); resp.Test.GetSeverity() != problem.Passed {
		f.t.Errorf("%s: %v", req.Settings["url"], resp)
	}
}

func TestAddressOfAPage(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	base := req.Settings["url"]
	req.Settings["url"] += "/browse/OPS-1?filter=2#comment"
	if f.wantPassed(req); !strings.Contains(f.text(), `"`+base+`"`) {
		t.Errorf("want the address %s in\n%s", base, f.text())
	}
}

func TestPastedSecret(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	req.Secret = "\ufeff " + req.Secret + "\u00a0\t\r\n"
	f.wantPassed(req)
}

func TestFileInADirectoryWithPunctuation(t *testing.T) {
	f := newFixture(t)
	f.config.Runtime.Specs["sqlite"] = sqlite.Spec()
	dir := filepath.Join(t.TempDir(), "C# at 100%")
	must(0, os.Rename(f.path(""), dir))
	f.config.File = filepath.Join(dir, "agent.yaml")
	must(0, os.Mkdir(f.path(filesDir), 0o700))
	must(0, os.WriteFile(f.path("files/NAME.db"), nil, 0o600))
	example, _, _ := strings.Cut(strings.TrimPrefix(f.addressHelp(sqlite.Spec()), "such as "), ", after")
	for name, address := range map[string]string{"example": example, "path": f.path("files/NAME.db"), "name": "NAME.db"} {
		f.wantPassed(&adminv1.SaveConnectionRequest{Name: name, Connector: "sqlite", Settings: map[string]string{"url": address}})
	}
	for _, address := range []string{"../agent.yaml", f.config.File} {
		req := &adminv1.SaveConnectionRequest{Name: "outside", Connector: "sqlite", Settings: map[string]string{"url": address}}
		wantProblem(t, must(f.save(req)).Problems, "url", "only paths in")
	}
}

// intranetConnection is a connection whose host name resolves to a private address.
type intranetConnection struct {
	connectors.Connection
	guard netguard.Guard
}

func (c intranetConnection) Check(context.Context) error {
	return c.guard.Check(netip.MustParseAddr("10.0.0.7"))
}

func TestSystemInAnIntranet(t *testing.T) {
	f, spec := newFixture(t), jira.Spec()
	spec.Open = func(env connectors.Env) (connectors.Connection, error) {
		conn, err := jira.Spec().Open(env)
		return intranetConnection{conn, netguard.New("jira.corp", env.Network.AllowPrivate)}, err
	}
	f.config.Runtime.Specs["jira"] = spec
	_, req := f.simulate(jirasim.Cloud())
	wantProblem(t, must(f.save(req)).Problems, "allow_private", "your own network")
	req.Settings["allow_private"] = "true"
	f.wantPassed(req)
}

func TestFailedTestNamesItsCause(t *testing.T) {
	f := newFixture(t)
	sim, req := f.simulate(jirasim.Cloud())
	for want, server := range map[string]*httptest.Server{
		"certificate that this machine does not trust": httptest.NewTLSServer(sim), "no Jira API at this address": httptest.NewServer(http.NotFoundHandler()),
	} {
		t.Cleanup(server.Close)
		req.Settings["url"] = server.URL
		if resp := must(f.save(req)); !strings.Contains(resp.Test.GetMessage(), want) {
			t.Errorf("got %v, want the message %q", resp, want)
		}
	}
}

func TestServerAddress(t *testing.T) {
	specs := must(all.Specs())
	for _, c := range [][3]string{
		{"jira", " acme.atlassian.net\n", "https://acme.atlassian.net"},
		{"jira", "https://acme.atlassian.net/jira/dashboards/1", "https://acme.atlassian.net"},
		{"jira", "https://acme.example/jira/browse/OPS-1", "https://acme.example/jira"},
		{"jira", "http://acme:8080/jira/secure/Dashboard.jspa?id=1", "http://acme:8080/jira"},
		{"jsm", "https://acme.example/servicedesk", ""},
		{"zendesk", "acme.zendesk.com/agent/tickets/5", "https://acme.zendesk.com"},
		{"servicenow", "https://acme.service-now.com/nav_to.do?uri=incident.do", "https://acme.service-now.com"},
		{"redmine", "https://acme.example/redmine/projects/ops/issues/new", "https://acme.example/redmine"},
		{"redmine", "https://acme.example/projects/", ""},
		{"rt", "https://acme.example/rt/Ticket/Display.html?id=1", "https://acme.example/rt"},
		{"azuredevops", "https://dev.azure.com/acme/Web%20shop/_workitems/edit/1", "https://dev.azure.com/acme"},
		{"woocommerce", "https://acme.example/shop/wp-admin/admin.php?page=wc", "https://acme.example/shop"},
		{"github", "https://git.acme.example/api/v3", ""},
		{"postgres", "db:5432/shop?sslmode=disable", "postgres://db:5432/shop?sslmode=disable"},
		{"jira", "https://%", ""},
		{"asana", "https://app.asana.com/1/12/project/34/task/56", "https://app.asana.com/api/1.0"},
		{"asana", "https://app.asana.com/api/1.0", ""},
		{"azuredevops", "dev.azure.com/acme/Shop", "https://dev.azure.com/acme"},
		{"azuredevops", "https://dev.azure.com/acme/Shop/Team/_boards/board", "https://dev.azure.com/acme"},
		{"azuredevops", "https://acme.visualstudio.com/Shop/_workitems/edit/1", "https://acme.visualstudio.com"},
		{"caldav", "https://cloud.example/index.php/apps/calendar/dayGridMonth/now", "https://cloud.example/remote.php/dav"},
		{"freshdesk", "acme.freshdesk.com/a/tickets/7", "https://acme.freshdesk.com"},
		{"freshservice", "https://acme.freshservice.com/a/tickets/7?current_tab=details", "https://acme.freshservice.com"},
		{"github", "github.com/acme/lib/issues/9", "https://api.github.com"},
		{"github", "https://api.github.com/repos/acme/lib", "https://api.github.com"},
		{"github", "https://acme.ghe.com/acme/lib", "https://api.acme.ghe.com"},
		{"github", "https://git.acme.example/acme/lib/pulls", "https://git.acme.example/api/v3"},
		{"github", "http://127.0.0.1:8080", ""},
		{"gitlab", "https://gitlab.com/acme/web/shop/-/issues/3", "https://gitlab.com"},
		{"hubspot", "https://app-eu1.hubspot.com/contacts/1/record/0-1/2", "https://api.hubapi.com"},
		{"linear", "https://linear.app/acme/issue/ENG-12/a-title", "https://api.linear.app/graphql"},
		{"linear", "https://api.linear.app/graphql", ""},
		{"mailchimp", "https://us19.admin.mailchimp.com/audience/contacts?id=1", "https://us19.api.mailchimp.com"},
		{"mysql", "jdbc:mysql://db:3306/shop", "mysql://db:3306/shop"},
		{"salesforce", "https://acme.lightning.force.com/lightning/r/Case/500/view", "https://acme.my.salesforce.com"},
		{"salesforce", "acme--qa.sandbox.lightning.force.com/lightning/page/home", "https://acme--qa.sandbox.my.salesforce.com"},
		{"servicedeskplus", "https://sdpondemand.manageengine.eu/app/itdesk/ui/requests/1/details", "https://sdpondemand.manageengine.eu"},
		{"shopify", "https://admin.shopify.com/store/acme/orders/1", "https://acme.myshopify.com"},
		{"slack", "https://acme.slack.com/archives/C0123456789/p1", "https://slack.com"},
		{"stripe", "https://dashboard.stripe.com/test/customers", "https://api.stripe.com"},
		{"webhook", "hooks.example/a/b?key=1", "https://hooks.example/a/b?key=1"},
		{"zammad", "https://help.acme.example/#ticket/zoom/7", "https://help.acme.example/"},
	} {
		if got, want := serverAddress(specs[c[0]], c[1]), cmp.Or(c[2], c[1]); got != want {
			t.Errorf("%s at %q: got %s, want %s", c[0], c[1], got, want)
		}
	}
}

func TestImpliedSettings(t *testing.T) {
	specs := must(all.Specs())
	for _, c := range []struct{ connector, address, method, username, want string }{
		{"jira", "acme.atlassian.net/browse/OPS-1", "client_credentials", "", "map[]"},
		{"jira", "https://jira.acme.example/browse/OPS-1", "client_credentials", "", "map[options.deployment:datacenter]"},
		{"jira", "https://jira.acme.example/browse/OPS-1", "basic", "sync@acme.example", "map[]"},
		{"jira", "https://jira.acme.example/jira/software/c/projects/OPS/boards/1", "client_credentials", "", "map[]"},
		{"jsm", "http://10.0.0.7:8080", "token", "", "map[options.deployment:datacenter]"},
		{"servicedeskplus", "https://sdpondemand.manageengine.com/app/itdesk/ui/requests", "client_credentials", "", "map[options.portal:itdesk]"},
		{"servicedeskplus", "https://desk.acme.example/WorkOrder.do?woID=1", "token", "", "map[options.deployment:onprem]"},
	} {
		if got := fmt.Sprint(impliedSettings(specs[c.connector], c.address, connectors.AuthMethod(c.method), c.username)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.address, got, c.want)
		}
	}
}

func TestProjectOfAPage(t *testing.T) {
	specs := must(all.Specs())
	for _, c := range []struct{ connector, page, listed, want string }{
		{"jira", "https://acme.atlassian.net/jira/software/c/projects/OPS/boards/14?selectedIssue=IT-87", "IT,OPS,C", "OPS"},
		{"jira", "acme.atlassian.net/browse/OPS-12", "IT,OPS", "OPS"},
		{"jira", "https://jira.example/secure/RapidBoard.jspa?rapidView=1&projectKey=OPS", "IT,OPS", "OPS"},
		{"jira", "https://acme.atlassian.net/jira/your-work", "IT,OPS", ""},
		{"azuredevops", "https://dev.azure.com/acme/Web%20shop/_workitems/edit/1", "acme,Web shop", "Web shop"},
		{"github", "https://github.com/golang/go/issues/9", "acme/lib", "golang/go"},
		{"github", "https://github.com/settings/tokens", "acme/lib", ""},
		{"gitlab", "https://gitlab.com/acme/web/shop/-/issues/3", "acme/web,acme/web/shop", "acme/web/shop"},
		{"gitlab", "https://gitlab.com/other/web/shop/-/issues/3", "acme/web", "other/web/shop"},
		{"linear", "https://linear.app/acme/issue/ENG-12/a-title", "ENG", "ENG"},
		{"asana", "https://app.asana.com/1/12/project/34/task/56", "34,78", "34"},
		{"redmine", "https://acme.example/projects/ops-2/issues", "ops,ops-2", "ops-2"},
		{"servicenow", "https://acme.service-now.com/nav_to.do?uri=problem.do%3Fsys_id%3D1", "incident,problem", "problem"},
		{"slack", "https://app.slack.com/client/T01/C0123456789", "C0123456789", "C0123456789"},
	} {
		spec, titles := specs[c.connector], map[string]string{}
		for value := range strings.SplitSeq(c.listed, ",") {
			titles[value] = value
		}
		if got := projectIn(pageWords(spec, c.page, serverAddress(spec, c.page)), options.Describe(spec.Scope)[0].Name, titles); got != c.want {
			t.Errorf("%s: got %q, want %q", c.page, got, c.want)
		}
	}
}

// No rule describes the pages of a profile, nor where a product is installed.
func TestAnyPageOfAnySimulatedSystem(t *testing.T) {
	specs := must(all.Specs())
	for _, d := range slices.Concat(simulators.All(), simulators.Editors(), simulators.Sinks(), profilesim.Definitions()) {
		t.Run(d.Name, func(t *testing.T) {
			f := newFixture(t)
			f.config.Runtime.Specs = specs
			_, req := f.simulate(d)
			base := req.Settings[keyURL]
			if path := d.SyncAuth.OAuth.TokenURL; strings.HasPrefix(path, "/") {
				req.Settings["auth.token_url"] = base + path
			}
			req.Settings[keyURL] += "/acme/lib/issues/9?tab=all#top"
			for range 2 { // as after the browser's back button
				if f.wantPassed(req); t.Failed() {
					return
				}
			}
			if got := must(f.describeConnection(must(f.read()), req.Name)).Settings[keyURL]; got != base {
				t.Errorf("saved the address %s, want %s", got, base)
			}
		})
	}
}

func TestFailedTestNamesItsSetting(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	address, secret := req.Settings[keyURL], req.Secret
	other := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(other.Close)
	for _, c := range [][3]string{{other.URL + "/a/b", secret, keyURL}, {"http://127.0.0.1:1", secret, keyURL}, {address, "wrong", keySecret}} {
		req.Settings[keyURL], req.Secret = c[0], c[1]
		if got := must(f.save(req)).Test; got.GetSeverity() != problem.Critical || got.Path != c[2] {
			t.Errorf("%s: got %v, want a failure of %s", c[0], got, c[2])
		}
	}
	req.Settings[keyURL], req.Secret = address+"/browse/"+jirasim.Project+"-1", secret
	if got := must(f.save(req)).Project; got != jirasim.Project {
		t.Errorf("got the project %q", got)
	}
}
