package main

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/crdt/value"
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
system: {name: tracker, connector: sandbox}
share_number: true
brakes: {create_out: %d, create_in: none, change_in: none, change_out: none}
fields:
  title: title
  description: description
  status: {field: status, map: {new: New, in_progress: In Progress, resolved: Resolved}, unmapped: hold}
  priority: {field: priority, map: {high: High, normal: Normal, low: Low}, unmapped: hold}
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
  tracker: {connector: sandbox, url: "http://%s", auth: {method: token, secret_file: secret}, poll: 5s, rate: 100000}
`

const (
	systemToken = "benchmark"
	user        = "ana@acme.example"
)

// state is what a later run needs to reuse a directory. The sandbox keeps its tickets in memory, so
// every run creates the same ones again.
type state struct {
	Records int `json:"records"`
	// Hub and System are the addresses of the hub and of Acme's sandbox.
	Hub    string `json:"hub"`
	System string `json:"system"`
	// Created is the time of all tickets, and Edited that of Acme's conflicting edits.
	Created time.Time `json:"created"`
	Edited  time.Time `json:"edited"`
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
func (s state) ticket(n int) map[string]value.Value {
	fields := map[string]value.Value{
		"title":       value.Text(title(n)),
		"description": value.Text("The customer cannot finish the checkout. The page shows an error after the payment."),
		"status":      value.Text([]string{"New", "In Progress", "Resolved"}[n%3]),
		"priority":    value.Text("Normal"),
		"assignee":    value.Text(fmt.Sprintf("user%d@acme.example", n%40)),
	}
	distance := n - s.firstHeld()
	switch hold := distance / heldEvery; {
	case distance < 0 || distance%heldEvery != 0 || hold >= s.holds()-s.braked():
	case hold%10 == 1:
		fields["status"] = value.Text("On Hold")
	case hold%50 == 2:
		fields["description"] = value.Text(strings.Repeat("A long line of a log. ", 40))
	default:
		fields["priority"] = value.Text("Urgent")
	}
	return fields
}

func title(n int) string { return fmt.Sprintf("Order %d fails at checkout", n) }

// addTickets creates Acme's tickets with the numbers first to last.
func (s state) addTickets(system *sandbox.Server, first, last int) {
	for n := first; n <= last; n++ {
		system.System().Create(user, s.ticket(n), s.Created)
	}
}

// editTitles changes the title of each ticket that both sides have.
func (s state) editTitles(system *sandbox.Server, text string, at time.Time) error {
	for n := 1; n <= s.conflicts(); n++ {
		fields := map[string]value.Value{"title": value.Text(text + " " + strconv.Itoa(n))}
		if err := system.System().Edit(user, connectors.Key(strconv.Itoa(n)), fields, at); err != nil {
			return err
		}
	}
	return nil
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

func newSandbox() *sandbox.Server {
	return sandbox.New(sandbox.Config{Vocabulary: sandbox.Tracker(), Token: connectors.NewSecret(systemToken)})
}

// renumber makes a sandbox report numbers such as G-1 instead of T-1, so that a search can name the
// partner's ticket.
func renumber(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		recorded := httptest.NewRecorder()
		next.ServeHTTP(recorded, r)
		maps.Copy(w.Header(), recorded.Header())
		w.WriteHeader(recorded.Code)
		_, _ = w.Write(bytes.ReplaceAll(recorded.Body.Bytes(), []byte(`"T-`), []byte(`"G-`))) // the agent retries
	})
}
