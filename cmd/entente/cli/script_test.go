package cli

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

var update = flag.Bool("update", false, "rewrite the golden parts of the scripts")

// TestMain makes the test binary available to scripts as "entente".
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"entente": func() {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			if os.Getenv(shapesEnv) != "" {
				ctx = render.WithObserver(ctx, noteShape)
			}
			os.Exit(Run(ctx, os.Args[1:], Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
		},
	})
}

// TestScripts runs the scripts in testdata/script that start no server.
// TestServerScripts runs the others, and has the tag servers.
func TestScripts(t *testing.T) { runScripts(t, false) }

// backgroundCommand matches a script line that ends in "&" or "&name&".
var backgroundCommand = regexp.MustCompile(`(?m)^(! )?exec .* &(\w+&)?$`)

// runScripts runs either the scripts that start a background process or those
// that do not.
func runScripts(t *testing.T, background bool) {
	files, err := filepath.Glob("testdata/script/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	files = slices.DeleteFunc(files, func(file string) bool {
		script, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return backgroundCommand.Match(script) != background
	})
	shapes := t.TempDir()
	t.Cleanup(func() { // after the scripts, which run in parallel
		if !t.Failed() {
			checkShapes(t, shapes, "json-"+t.Name()+".txt")
		}
	})
	testscript.Run(t, testscript.Params{
		Files:               files,
		UpdateScripts:       *update,
		RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			env.Setenv(shapesEnv, filepath.Join(shapes, strings.TrimPrefix(filepath.Base(env.WorkDir), "script-")))
			if err := os.WriteFile(env.Getenv(shapesEnv), nil, 0o600); err != nil {
				return err
			}
			// Socket paths must be short, and scripts must not see the user's "entente dev".
			sockets, err := os.MkdirTemp("", "e-*")
			if err != nil {
				return err
			}
			env.Defer(func() { _ = os.RemoveAll(sockets) }) // best effort
			env.Setenv("XDG_RUNTIME_DIR", sockets)
			env.Setenv("SOCKETS", filepath.Join(sockets, fmt.Sprintf("entente-dev-%d", os.Getuid())))
			return freePorts(env, "TRACKER", "DESK", "THIRD", "HUB", "HUB_NODES")
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": exits, "await": await, "capture": capture, "poll_now": pollNow, "edit_ticket": editTicket, "create_tickets": createTickets, "find_ticket": findTicket, "ticket_has": ticketHas,
			"wait_idle": waitIdle, "paste": paste, "expand": expand, "issue_credentials": issueCredentials, "provision_pact": provisionPact, "sqlite": runSQLite,
		},
	})
}
