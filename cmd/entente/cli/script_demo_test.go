package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/porttest"
)

// editTicket edits a ticket through a simulator's web form: edit_ticket URL NUMBER FIELD=VALUE...
func editTicket(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: edit_ticket URL NUMBER FIELD=VALUE...")
	}
	ticket := ticketWhere(ts, args[0], func(t simkit.Ticket) bool { return t.Number == args[1] })
	form := url.Values{"key": {string(ticket.Key)}}
	for _, pair := range args[2:] {
		name, text, _ := strings.Cut(pair, "=")
		form.Set(name, text)
	}
	submitForm(ts, args[0], form)
}

// createTickets creates N tickets through a simulator's web form: create_tickets URL N
func createTickets(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: create_tickets URL N")
	}
	n, err := strconv.Atoi(args[1])
	ts.Check(err)
	for i := range n {
		submitForm(ts, args[0], url.Values{"title": {fmt.Sprint("newcomer ", i)}})
	}
}

func submitForm(ts *testscript.TestScript, address string, form url.Values) {
	resp, err := http.PostForm(address+simkit.PagePath, form)
	ts.Check(err)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		ts.Fatalf("the form returned HTTP %d", resp.StatusCode)
	}
}

// findTicket stores the number of the ticket whose title starts with a text in VAR, and its key in VAR_KEY:
// find_ticket VAR URL TITLE
func findTicket(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: find_ticket VAR URL TITLE")
	}
	ticket := ticketWhere(ts, args[1], func(t simkit.Ticket) bool { return strings.HasPrefix(t.Fields["title"], args[2]) })
	ts.Setenv(args[0], ticket.Number)
	ts.Setenv(args[0]+"_KEY", string(ticket.Key))
}

// ticketHas waits until a field of a ticket contains a text. With !, it fails if one does now. Without a number, any
// ticket counts: ticket_has URL [NUMBER] FIELD=TEXT
func ticketHas(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) < 2 || len(args) > 3 {
		ts.Fatalf("usage: [!] ticket_has URL [NUMBER] FIELD=TEXT")
	}
	field, text, _ := strings.Cut(args[len(args)-1], "=")
	matches := func(t simkit.Ticket) bool {
		return (len(args) == 2 || t.Number == args[1]) && strings.Contains(t.Fields[field], text)
	}
	for deadline := time.Now().Add(awaitTimeout); slices.ContainsFunc(fetchTickets(ts, args[0]), matches) == neg; time.Sleep(50 * time.Millisecond) {
		if neg || time.Now().After(deadline) {
			ts.Fatalf("the tickets are %+v", fetchTickets(ts, args[0]))
		}
	}
}

// ticketWhere returns the first ticket of a simulator that matches. There must be one.
func ticketWhere(ts *testscript.TestScript, address string, matches func(simkit.Ticket) bool) simkit.Ticket {
	tickets := fetchTickets(ts, address)
	i := slices.IndexFunc(tickets, matches)
	if i < 0 {
		ts.Fatalf("no such ticket in %+v", tickets)
	}
	return tickets[i]
}

func fetchTickets(ts *testscript.TestScript, address string) (tickets []simkit.Ticket) {
	resp, err := http.Get(address + simkit.PagePath + "tickets.json")
	ts.Check(err)
	defer resp.Body.Close()
	ts.Check(json.NewDecoder(resp.Body).Decode(&tickets))
	return tickets
}

// pollNow makes agents poll their systems now: poll_now SOCKET...
func pollNow(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: poll_now SOCKET...")
	}
	for _, path := range args {
		ts.Check(admin.NewClient(path).Poll(context.Background()))
	}
}

// waitIdle waits until the agents of "entente dev" have synced everything: wait_idle. The agents are queried
// one after the other, so two identical rounds are required. An edit that no agent has polled yet
// is not covered; await one of its effects first.
func waitIdle(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) > 0 {
		ts.Fatalf("usage: wait_idle")
	}
	var head uint64
	deadline := time.Now().Add(awaitTimeout)
	for idle := 0; idle < 4; { // two rounds of two agents
		site := []string{"acme", "globex"}[idle%2]
		s, err := admin.NewClient(filepath.Join(ts.Getenv("SOCKETS"), site+".sock")).Status(context.Background())
		if err == nil && s.Ready && s.Pacts[0].Outbox == 0 && s.Systems[0].PendingReads+s.Systems[0].PendingWrites == 0 && s.Systems[0].PendingNotes == 0 &&
			s.Pacts[0].Cursor == s.Pacts[0].Head && (idle == 0 || head == s.Pacts[0].Head) {
			idle, head = idle+1, s.Pacts[0].Head
			continue
		}
		if idle = 0; time.Now().After(deadline) {
			ts.Fatalf("the agents are not idle after %s: %+v (%v)", awaitTimeout, s, err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// capture stores the first group of a match in the last command's output: capture VAR REGEXP
func capture(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: capture VAR REGEXP")
	}
	m := regexp.MustCompile("(?m)" + args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if len(m) != 2 {
		ts.Fatalf("no match for %q", args[1])
	}
	ts.Setenv(args[0], m[1])
}

// freePorts reserves a loopback port for each of the named variables.
func freePorts(env *testscript.Env, names ...string) error {
	addresses, err := porttest.Reserve(len(names))
	for i, address := range addresses {
		_, port, _ := strings.Cut(address, ":")
		env.Setenv(names[i], port)
	}
	return err
}
