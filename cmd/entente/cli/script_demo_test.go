package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/platform/porttest"
)

// editTicket edits a ticket through a sandbox's web form: edit_ticket URL WHO KEY FIELD=VALUE...
func editTicket(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 4 {
		ts.Fatalf("usage: edit_ticket URL WHO KEY FIELD=VALUE...")
	}
	form := url.Values{"as": {args[1]}}
	for _, pair := range args[3:] {
		name, text, _ := strings.Cut(pair, "=")
		form.Set("f-"+name, text)
	}
	resp, err := http.PostForm(args[0]+"/tickets/"+args[2], form)
	ts.Check(err)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		ts.Fatalf("the form returned HTTP %d", resp.StatusCode)
	}
}

// createTickets creates N tickets through a sandbox's web form: create_tickets URL WHO N
func createTickets(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: create_tickets URL WHO N")
	}
	n, err := strconv.Atoi(args[2])
	ts.Check(err)
	for i := range n {
		resp, err := http.PostForm(args[0]+"/tickets", url.Values{"as": {args[1]}, "f-title": {fmt.Sprint("newcomer ", i)}})
		ts.Check(err)
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			ts.Fatalf("the form returned HTTP %d", resp.StatusCode)
		}
	}
}

// findTicket stores the key of the ticket with a title in a variable: find_ticket VAR URL TITLE
func findTicket(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: find_ticket VAR URL TITLE")
	}
	m := regexp.MustCompile(`href="/tickets/([^"]+)">` + regexp.QuoteMeta(args[2])).FindStringSubmatch(fetchPage(ts, args[1]))
	if m == nil {
		ts.Fatalf("no ticket has the title %q", args[2])
	}
	ts.Setenv(args[0], m[1])
}

// pageContains waits until a page contains a text. With !, it fails if the page does now: page_contains URL TEXT
func pageContains(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: [!] page_contains URL TEXT")
	}
	for deadline := time.Now().Add(awaitTimeout); strings.Contains(fetchPage(ts, args[0]), args[1]) == neg; time.Sleep(50 * time.Millisecond) {
		if neg || time.Now().After(deadline) {
			ts.Fatalf("%s shows %q: %v", args[0], args[1], !neg)
		}
	}
}

func fetchPage(ts *testscript.TestScript, address string) string {
	resp, err := http.Get(address)
	ts.Check(err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	ts.Check(err)
	return string(b)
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
		if err == nil && s.Ready && s.Pacts[0].Outbox == 0 && s.Systems[0].PendingReads+s.Systems[0].PendingWrites == 0 &&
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
	m := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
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
