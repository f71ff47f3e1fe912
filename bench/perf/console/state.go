package console

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
limits: {history_days: 30}
fields:
  title: {type: text, max: 255, required: true}
  description: {type: richtext, max: 500}
  status: {type: enum, values: [new, in_progress, resolved]}
  priority: {type: enum, values: [high, normal, low]}
  assignee: {type: person, share: [email]}
  comments: {type: "collection<comment>"}
`

// bindingFormat takes the hourly limit of new records.
const bindingFormat = `apiVersion: entente/v1
kind: Binding
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: jira, scope: {project: OPS}}
share_number: true
brakes: {create_out: %d}
fields:
  title: summary
  description: description
  status: {field: status, via: transition, map: {new: To Do, in_progress: In Progress, resolved: Done}, unmapped: hold}
  priority: {field: priority, map: {high: High, normal: Medium, low: Low}, unmapped: hold}
  assignee: {field: assignee, match_by: email, unmapped: keep}
  comments: {field: comments}
`

// agentFormat takes the site, the admin socket, and the addresses of the hub and the system.
const agentFormat = `apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
admin: %q
hub: {addresses: [%q]}
bindings: [bindings]
connections:
  tracker:
    connector: jira
    url: http://%s
    auth: {method: token, secret_file: secret}
    options: {deployment: datacenter, search_lag: 1s}
    poll: 5s
    rate: 100000
`

// staff are the assignees.
var staff = simkit.PeopleOf(jirasim.DataCenter().Company).Active()

// state is what a later run needs to reuse a directory. The simulator keeps its tickets in memory, so
// every run creates the same ones again.
type state struct {
	Records int `json:"records"`
	// Hub and System are the addresses of the hub and of Acme's Jira.
	Hub    string `json:"hub"`
	System string `json:"system"`
	// Created is the time of the first tickets, and Edited that of Acme's conflicting edits.
	Created time.Time `json:"created"`
	Edited  time.Time `json:"edited"`
	// Batches are the groups in which Acme's tickets were created.
	Batches []batch `json:"batches"`
}

// batch is the tickets with the numbers First to Last, which were created at one time.
type batch struct {
	First int       `json:"first"`
	Last  int       `json:"last"`
	At    time.Time `json:"at"`
}

// conflicts is the number of open conflicts. They are on the first tickets, which are the only ones
// that the partner receives.
func (s state) conflicts() int { return s.Records / 100 }

// holds includes braked.
func (s state) holds() int { return s.Records / 10 }

// braked is the number of tickets beyond Records, which the brake holds.
func (s state) braked() int { return s.holds() / 50 }

func (s state) binding() string { return fmt.Sprintf(bindingFormat, s.Records) }

// firstHeld is the number of the first ticket with a hold.
func (s state) firstHeld() int { return s.conflicts() + 1 }

// heldEvery is the distance between the tickets with a hold.
const heldEvery = 10

// ticket returns the fields of ticket n, counting from 1. Of the holds of fields, 10% are for a
// status, 2% for a long description, and the rest for a priority.
func (s state) ticket(n int) map[string]string {
	fields := map[string]string{
		"title":       title(n),
		"description": "The customer cannot finish the checkout. The page shows an error after the payment.",
		"status":      []string{"To Do", "In Progress", "Done"}[n%3],
		"priority":    "Medium",
		"assignee":    staff[n%len(staff)].Login,
	}
	distance := n - s.firstHeld()
	switch hold := distance / heldEvery; {
	case distance < 0 || distance%heldEvery != 0 || hold >= s.holds()-s.braked():
	case hold%10 == 1:
		fields["status"] = "On Hold"
	case hold%50 == 2:
		fields["description"] = strings.Repeat("A long line of a log. ", 40)
	default:
		fields["priority"] = "Highest"
	}
	return fields
}

func title(n int) string { return fmt.Sprintf("Order %d fails at checkout", n) }

// addTickets creates Acme's tickets after those of the last batch, up to the number last.
func (s *state) addTickets(system *jiraSystem, last int, at time.Time) {
	b := batch{First: 1, Last: last, At: at}
	if n := len(s.Batches); n > 0 {
		b.First = s.Batches[n-1].Last + 1
	}
	s.Batches = append(s.Batches, b)
	s.createBatch(system, b)
}

func (s state) createBatch(system *jiraSystem, b batch) {
	system.useAt(b.At, func(jira simkit.Tracker) {
		for n := b.First; n <= b.Last; n++ {
			_, err := jira.Create(s.ticket(n))
			must(system.tb, err)
		}
	})
}

// editTitles changes the title of each ticket that both sides have.
func (s state) editTitles(system *jiraSystem, text string, at time.Time) {
	system.useAt(at, func(jira simkit.Tracker) {
		for i, t := range jira.Tickets()[:s.conflicts()] {
			must(system.tb, jira.Edit(t.Key, map[string]string{"title": text + " " + strconv.Itoa(i+1)}))
		}
	})
}

// auditPeriod is how long before the tickets the audit log begins.
const auditPeriod = 100_000 * time.Minute

// auditLog returns one event for each record, spread evenly over auditPeriod. The lines
// are formatted here, because the agent's log syncs the disk for each event.
func (s state) auditLog() []byte {
	var b bytes.Buffer
	for i := range s.Records {
		at := s.Created.Add(auditPeriod / time.Duration(s.Records) * time.Duration(i-s.Records)).UTC().Format(time.RFC3339)
		fmt.Fprintf(&b, `{"time":%q,"by":"user%d@acme.example","action":%q,"reason":"request %d","details":{"pact":"tickets","system":"tracker"}}`+"\n",
			at, i%40, []string{"holds retried", "system paused", "system resumed", "poll requested"}[i%4], i)
	}
	return b.Bytes()
}

// jiraSystem is a simulated Jira whose clock can stand still, so that a later run gets the same revisions.
type jiraSystem struct {
	*simkit.Server
	tb testing.TB
}

func newSystem(tb testing.TB) *jiraSystem {
	return &jiraSystem{simkit.New(jirasim.DataCenter(), simkit.Config{}), tb}
}

// useAt calls f as a user, with the clock at a given time.
func (s *jiraSystem) useAt(at time.Time, f func(simkit.Tracker)) {
	s.Use(func(jira simkit.Tracker) { s.At(at, func() { f(jira) }) })
}

// renumber makes a system report numbers such as G-1 instead of OPS-1, so that a search can name the
// partner's ticket.
func renumber(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		recorded := httptest.NewRecorder()
		next.ServeHTTP(recorded, r)
		recorded.Body = bytes.NewBufferString(strings.ReplaceAll(recorded.Body.String(), `"OPS-`, `"G-`))
		simkit.Forward(w, recorded)
	})
}
