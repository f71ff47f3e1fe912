package cli

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/proto/identity"
)

// awaitTimeout limits each script command that waits.
const awaitTimeout = 60 * time.Second

// exits runs a command and checks its exit code: exits CODE COMMAND ARG...
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND ARG...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	if got := exitCodeOf(ts.Exec(args[1], args[2:]...)); got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// await runs a command until its output matches: await REGEXP COMMAND ARG...
func await(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: await REGEXP COMMAND ARG...")
	}
	want, err := regexp.Compile("(?s)" + args[0])
	ts.Check(err)
	deadline := time.Now().Add(awaitTimeout)
	for {
		err := ts.Exec(args[1], args[2:]...)
		if err == nil && want.MatchString(ts.ReadFile("stdout")) {
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("no match for %q within %s", args[0], awaitTimeout)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func exitCodeOf(err error) int {
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	if err != nil {
		return -1
	}
	return 0
}

// issueCredentials gives the agent SITE/main its keys without a hub: issue_credentials CA_DIR SITE DATA_DIR
func issueCredentials(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: issue_credentials CA_DIR SITE DATA_DIR")
	}
	ca, err := cluster.CADir(ts.MkAbs(args[0])).Load()
	ts.Check(err)
	_, err = credentials.Issue(ts.MkAbs(args[2]), ca, identity.Agent{Site: crdt.Site(args[1]), Name: "main"}, credentials.NewRecovery())
	ts.Check(err)
}

// provisionPact makes a pact active in the agents' data directories, without a hub or an invitation:
// provision_pact FILE DATA_DIR...
func provisionPact(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: provision_pact FILE DATA_DIR...")
	}
	terms, findings := pactfile.Load(args[0], []byte(ts.ReadFile(args[0])))
	if terms == nil {
		ts.Fatalf("%v", findings)
	}
	var founders []pacts.Founder
	for _, dir := range args[1:] {
		creds, err := credentials.Load(ts.MkAbs(dir), nil)
		ts.Check(err)
		founders = append(founders, pacts.Founder{Dir: ts.MkAbs(dir), Identity: creds.Identity()})
	}
	ts.Check(pacts.Provision(terms, founders...))
}

// expand replaces the variables in a file: expand FILE
func expand(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(os.Expand(ts.ReadFile(args[0]), ts.Getenv)), 0o600))
}

// runSQLite runs statements in an SQLite file, with the connector's driver: sqlite FILE STATEMENTS
func runSQLite(ts *testscript.TestScript, _ bool, args []string) {
	db, err := sql.Open("sqlite", ts.MkAbs(args[0]))
	ts.Check(err)
	_, err = db.ExecContext(context.Background(), args[1])
	ts.Check(errors.Join(err, db.Close()))
}
