//go:build servers

package up_test

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

var (
	pageLink   = regexp.MustCompile(`<a [^>]*href="(/[^"#]*)`)
	inboxGauge = regexp.MustCompile(`(?m)^entente_agent_inbox_items\{.*\} (\d+)$`)
	// gap matches what is left of a sentence whose name or value is missing.
	gap = regexp.MustCompile(`.{0,30}(“”|\b(of|to|by|with|for|at) [.,:] |\{[a-z]+\}|%!\w|<no value>).{0,30}`)
)

// company is an instance with a port for metrics.
type company struct {
	*instance
	metrics string
}

func startCompany(t *testing.T, binary string, flags ...string) *company {
	dir := rig.Dir(t)
	must(t, start(t, binary, dir, flags...).Stop(time.Minute))
	c := &company{metrics: addMetricsPort(t, filepath.Join(dir, "agent.yaml"))}
	c.instance = start(t, binary, dir, flags...)
	return c
}

// checkPages follows every link from the first page, and returns the text of each page by its address. It requests one
// address for each path and set of parameters. It leaves out the manual, and the setup, which begins a new sync.
func (c *company) checkPages() map[string]string {
	c.t.Helper()
	pages, seen, queue := map[string]string{}, map[string]bool{}, []string{"/"}
	for ; len(queue) > 0; queue = queue[1:] {
		resp, err := c.console.Get(c.console.URL + queue[0])
		must(c.t, err)
		body, err := io.ReadAll(resp.Body)
		must(c.t, err)
		must(c.t, resp.Body.Close())
		if target := resp.Header.Get("Location"); strings.HasPrefix(target, "/") {
			body = []byte(`<a href="` + target + `">`)
		} else if !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html") && resp.StatusCode == http.StatusOK {
			continue // a download
		}
		text, defects := webtest.Inspect(string(body))
		if defects = slices.Concat(defects, webtest.Jargon(string(body)), gap.FindAllString(text, -1)); len(defects) > 0 {
			c.t.Errorf("%s: %q", queue[0], defects)
		}
		if pages[queue[0]] = text; resp.StatusCode >= http.StatusBadRequest {
			c.t.Errorf("%s: %s: %s", queue[0], resp.Status, text)
		}
		for _, m := range pageLink.FindAllStringSubmatch(string(body), -1) {
			link, err := resp.Request.URL.Parse(html.UnescapeString(m[1]))
			must(c.t, err)
			kind := fmt.Sprint(link.Path, lists.SortedKeys(link.Query()))
			if !seen[kind] && link.Path != "/" && !strings.HasPrefix(link.Path, "/setup") && !strings.HasPrefix(link.Path, "/docs/") {
				seen[kind], queue = true, append(queue, link.RequestURI())
			}
		}
	}
	return pages
}

// awaitProblems waits until the problems about partners and backups have exactly the codes, and returns them.
func (c *company) awaitProblems(codes ...string) (found []*adminv1.Problem) {
	c.t.Helper()
	rig.Eventually(c.t, fmt.Sprint("the problems ", codes), func() error {
		status, err := c.API().Status(c.t.Context())
		found = lists.Filter(status.GetProblems(), func(p *adminv1.Problem) bool { return p.Step != nil || p.Severity >= problem.Warning })
		if err == nil && !slices.Equal(lists.Map(found, (*adminv1.Problem).GetCode), codes) {
			return fmt.Errorf("they are %v", status.Problems)
		}
		return err
	})
	return found
}

// wantState waits for the problems with the codes. It then checks that every surface shows the number of things that
// need a person, and that no page has a defect. It returns the result of checkPages.
func (c *company) wantState(needs int, codes ...string) map[string]string {
	c.t.Helper()
	problems, pages := c.awaitProblems(codes...), c.checkPages()
	status, err := c.API().Status(c.t.Context())
	must(c.t, err)
	verdict := display.LoadOverview(c.t.Context(), c.API(), status, time.Now()).Verdict
	if verdict.Tone == "ok" && len(codes) > 0 || (verdict.Tone == "warn") != (needs > 0) {
		c.t.Errorf("with %v, the verdict is %+v", codes, verdict)
	}
	for _, text := range append(lists.Map(problems, func(p *adminv1.Problem) string { return inboxtext.OfProblem(p).Headline }), verdict.Text) {
		if printed := c.Entente("status"); !strings.Contains(pages["/"], text) || !strings.Contains(printed, text) {
			c.t.Errorf("%q is missing from the first page or the status:\n%s\n%s", text, pages["/"], printed)
		}
	}
	for _, command := range [][]string{{"status", "--exit-code"}, {"status", "-o", "nagios"}, {"inbox", "--exit-code"}} {
		if out, err := c.Try(command...); (err != nil) != (needs > 0) {
			c.t.Errorf("with %v, %v ends with %v:\n%s", codes, command, err, out)
		}
	}
	var items []struct{ Code string }
	must(c.t, json.Unmarshal([]byte(c.Entente("inbox", "--json")), &items))
	items = slices.DeleteFunc(items, func(item struct{ Code string }) bool { return item.Code == admin.CodeBackupLocal })
	metrics, err := rig.Get("http://" + c.metrics + "/metrics")
	must(c.t, err)
	gauge := 0
	for _, m := range inboxGauge.FindAllStringSubmatch(metrics, -1) {
		n, err := strconv.Atoi(m[1])
		must(c.t, err)
		gauge += n
	}
	if alerts := strings.Count(metrics, `role="agent",severity="warning"`); len(items) != needs || gauge != needs || alerts != needs {
		c.t.Errorf("with %v, the inbox has %d items, its gauge is %d, and %d alerts fire; want %d", codes, len(items), gauge, alerts, needs)
	}
	return pages
}

// dismiss presses the button of the item with a code.
func (c *company) dismiss(code string) {
	c.t.Helper()
	items, err := c.API().FindItems(c.t.Context(), code, false)
	must(c.t, err)
	if got := c.post("/inbox/"+items[0].Id, "do", admin.ActionName(admin.Dismiss)); got != "/inbox" {
		c.t.Errorf("dismissing %s leads to %s", code, got)
	}
}

func TestBothCompaniesSeeEachStateOfAPartnership(t *testing.T) {
	t.Parallel()
	const name, title, refusal, farewell = "ticket", "Printer is on fire", "We plan elsewhere", "The contract is over"
	binary := rig.Binary(t)
	jira, other := day.Simulate(t, "jira", false), day.Simulate(t, "servicenow", false)
	_, err := jira.System.Create(t.Context(), map[string]string{"title": title})
	must(t, err)
	acme := startCompany(t, binary, "--site", "acme")
	code := acme.invite("globex", name, "--from", acme.addSystem("jira", jira), "--template", "mirror")
	acme.wantState(0, admin.CodeInvited)

	globex := startCompany(t, binary, code)
	globex.Entente("sync", "accept", code, "--from", globex.addSystem("desk", other), "--yes")
	awaitTitles(t, other, title)
	acme.wantState(0)
	globex.wantState(0)
	globex.dismiss(admin.CodeBackupLocal)

	acme.Entente("sync", "edit", name, "--add-field", "jira:duedate", "--yes")
	acme.wantState(0, admin.CodeOwnProposal)
	globex.wantState(1, admin.CodeProposal)
	proposed, err := globex.API().GetPact(t.Context(), &adminv1.GetPactRequest{Pact: name})
	must(t, err)
	review := "/partners/" + name + "/proposals/" + proposed.Pact.Proposals[0].Hash
	wantText(t, globex.read(globex.console.Get(globex.console.URL+review)), `<option value="due_date"`) // it has a time of day

	globex.Entente("sync", "reject", name, "--reason", refusal)
	wantText(t, acme.wantState(1, ledger.ErrRejected.Error())["/"], refusal)
	wantText(t, globex.wantState(0)["/partners/"+name], refusal)
	acme.dismiss(ledger.ErrRejected.Error())
	acme.awaitProblems()

	globex.post("/partners/"+name+"/leave", "reason", farewell)
	for _, pages := range []map[string]string{acme.wantState(1, admin.CodeMemberGone), globex.wantState(0)} {
		wantText(t, pages["/syncs/"+name], farewell)
		wantText(t, pages["/syncs/"+name+"/records"], title)
	}
	acme.dismiss(admin.CodeMemberGone)
	acme.wantState(0)

	// The invited company has no hub that would notice.
	must(t, globex.Stop(time.Minute))
	must(t, os.RemoveAll(filepath.Join(globex.Dir, "backups")))
	rig.WriteFile(t, filepath.Join(globex.Dir, "backups"), "not a directory")
	globex.instance = start(t, binary, globex.Dir)
	globex.wantState(1, admin.CodeBackupFailed)
}
