//go:build servers && long

package stories

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var (
	audienceSize = flag.Int("members", 1000, "number of people in the tests of quotas")
	countFor     = flag.Duration("count-for", 20*time.Second, "how long after a load the tests of quotas still count calls")
)

// callCounter counts the calls to a simulator by their kind.
type callCounter struct {
	mu     sync.Mutex
	byKind map[string]int
}

const idlePoll = "idle poll"

var (
	soqlTable  = regexp.MustCompile(`FROM \w+`)
	idInPath   = regexp.MustCompile(`/([0-9a-f]{6,}\b|\w+@[\w.]+)`)
	noSOQLRows = []byte(`"records":[]`)
)

// countedSite starts a simulator without a quota, and counts its calls.
func countedSite(t *testing.T, name string) (*site, *callCounter) {
	c := &callCounter{byKind: map[string]int{}}
	return newSiteOf(t, day.SimulateWith(t, name, false, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			response := httptest.NewRecorder()
			sim.ServeHTTP(response, r)
			c.add(kindOfCall(r, response.Body.Bytes()))
			simkit.Forward(w, response)
		})
	})), c
}

// kindOfCall returns the endpoint of a call, or idlePoll for a poll of Salesforce that has found nothing.
func kindOfCall(r *http.Request, response []byte) string {
	switch soql := r.URL.Query().Get("q"); {
	case soql == "":
		return r.Method + " " + idInPath.ReplaceAllString(r.URL.Path, "/ID")
	case !strings.Contains(soql, "SystemModstamp >="):
		return "query " + soqlTable.FindString(soql)
	case bytes.Contains(response, noSOQLRows):
		return idlePoll
	default:
		return "poll " + soqlTable.FindString(soql)
	}
}

func (c *callCounter) add(kind string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byKind[kind]++
}

// take logs and resets the counts. It returns their sum without the idle polls.
func (c *callCounter) take(t *testing.T, title string) (calls int) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	var lines strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(c.byKind)) {
		if fmt.Fprintf(&lines, "\n%6d %s", c.byKind[kind], kind); kind != idlePoll {
			calls += c.byKind[kind]
		}
	}
	clear(c.byKind)
	t.Logf("%s: %d calls%s", title, calls, &lines)
	return calls
}

// awaitRows waits until Salesforce has n rows of an object, and then for the polls that list those rows again. Unlike
// story.settle, it asks for no polls, which would count as calls.
func (at *site) awaitRows(sobject string, n int) {
	at.t.Helper()
	rig.Within(at.t, rig.Timeout+time.Duration(n)*time.Second/2, "the load", func() error {
		if got := len(at.stored(sobject, "Id")); got < n {
			return fmt.Errorf("%s has %d of %d rows", sobject, got, n)
		}
		return nil
	})
	rig.Must(at.t, rig.Sleep(at.t.Context(), *countFor))
}

// stored returns some fields of each row of a Salesforce object, as one text for each row.
func (at *site) stored(sobject string, fields ...string) (rows []string) {
	at.t.Helper()
	use(at, func(org *salesforcesim.Org) error {
		rows = lists.Map(org.Fields(sobject, fields...), func(row []string) string { return strings.Join(row, " ") })
		return nil
	})
	return rows
}

func (at *site) wantDistinct(n int, sobject string, fields ...string) {
	at.t.Helper()
	if rows := at.stored(sobject, fields...); len(rows) != n || len(lists.SortedSet(rows)) != n {
		at.t.Errorf("%s has %d rows, of which %d are distinct; want %d", sobject, len(rows), len(lists.SortedSet(rows)), n)
	}
}

var estimatedCalls = regexp.MustCompile(`([\d,]+) calls`)

// wantFewCalls checks the calls of a load, and the estimate in the output of its setup.
func wantFewCalls(t *testing.T, setup string, calls, records int) {
	t.Helper()
	estimate, _ := strconv.Atoi(strings.ReplaceAll(append(estimatedCalls.FindStringSubmatch(setup), "", "")[1], ",", "")) // 0 if there is none
	if t.Logf("the setup has estimated %d calls", estimate); estimate < calls/2 || estimate > calls*3 {
		t.Errorf("the estimate is far from %d calls:\n%s", calls, setup)
	}
	t.Logf("%d calls for %d records: %.3f for each", calls, records, float64(calls)/float64(records))
	if calls*10 >= records*3 { // docs/connectors/salesforce.md has the present figures
		t.Error("want under 0.3 calls to Salesforce for each record")
	}
}

func newPerson(i int) values {
	return values{"email": fmt.Sprintf("reader%d@example.org", i), "first_name": "Kim", "last_name": fmt.Sprint("Reader ", i), "consent": "subscribed"}
}

func TestNewsletterSparesTheQuotaOfSalesforce(t *testing.T) {
	s, n := newStory(t, ""), *audienceSize
	sales, salesCalls := countedSite(t, "salesforce")
	mailing, mailingCalls := countedSite(t, "mailchimp")
	campaigns := lists.Map([]string{"Spring", "Fall"}, func(name string) string {
		return string(mailing.add("contact.campaign", values{"name": name, "status": "completed"}))
	})
	for i := range n {
		member := mailing.add("contact.contact", newPerson(i))
		for _, campaign := range campaigns {
			mailing.add("contact.membership", values{"campaign": campaign, "contact": string(member), "status": "sent"})
		}
	}
	s.startHub("acme", sales, mailing)
	setup := sales.Agent.Entente("sync", "create", "salesforce", "mailchimp:"+mailchimpsim.DefaultAudience, "--existing", "copy")
	sales.awaitRows("CampaignMember", 2*n)
	mailingCalls.take(t, "Mailchimp")
	wantFewCalls(t, setup, salesCalls.take(t, "Salesforce"), 3*n)
	s.settle()
	sales.wantDistinct(n, "Lead", "Email")
	sales.wantDistinct(2*n, "CampaignMember", "CampaignId", "LeadId")
	sales.Agent.Entente("verify")
}

func TestHubSpotSparesTheQuotaOfSalesforce(t *testing.T) {
	s, n := newStory(t, ""), *audienceSize
	sales, salesCalls := countedSite(t, "salesforce")
	marketing, marketingCalls := countedSite(t, "hubspot")
	for i := range n {
		person := newPerson(i)
		person["company"] = string(marketing.add("contact.company", values{"name": fmt.Sprint("Company ", i)}))
		marketing.add("contact.contact", person)
	}
	s.startHub("acme", sales, marketing)
	setup := sales.Agent.Entente("sync", "create", "hubspot", "salesforce", "--kind", "contact", "--existing", "copy")
	sales.awaitRows("Lead", n)
	marketingCalls.take(t, "HubSpot")
	wantFewCalls(t, setup, salesCalls.take(t, "Salesforce"), 2*n)
	s.settle()
	sales.wantDistinct(n, "Lead", "Email")
	sales.wantDistinct(n, "Account", "Name")
}
