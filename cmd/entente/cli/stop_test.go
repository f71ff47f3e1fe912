package cli

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// endless is an agent whose job never ends; who asks how far it is, is interrupted.
type endless struct {
	admin.Agent
	interrupt func()
}

func (endless) StartJob(j admin.JobStart) ([]admin.Job, error) {
	return []admin.Job{{System: j.Name, Kind: j.Kind, State: "running"}}, nil
}

func (e endless) Jobs() ([]admin.Job, error) {
	e.interrupt()
	return e.StartJob(admin.JobStart{Kind: "backfill", Name: "desk"})
}

func TestInterruptedWaitSaysThatTheJobGoesOn(t *testing.T) {
	dir, err := os.MkdirTemp("", "e-*") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "a.sock")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	served := make(chan error)
	go func() { served <- http.Serve(listener, admin.Handler(endless{interrupt: interrupt})) }()

	var out, problems strings.Builder
	code := Run(ctx, []string{"backfill", "start", "desk", "--wait", "--socket", socket}, Streams{Out: &out, Err: &problems})
	want := "the backfill of desk goes on; only the wait has ended\nnext: entente backfill status --socket " + socket + "\n"
	if code != render.ExitDone || out.String() != want {
		t.Errorf("exit code %d\n%s%s", code, &out, &problems)
	}
	if err := errors.Join(listener.Close(), <-served); !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
}

func TestTimeoutIsOfTheEnvironment(t *testing.T) {
	ctx, cancel := context.WithDeadline(t.Context(), time.Unix(0, 0))
	defer cancel()
	for _, words := range []string{"record link 1 2", "record unlink 1", "record merge 1 2", "holds retry --all", "backfill resync desk"} {
		var out strings.Builder
		code := Run(ctx, strings.Fields(words+" --json --socket a.sock"), Streams{Out: &out, Err: &out})
		if code != render.ExitEnvironment || !strings.Contains(out.String(), "cli.environment") {
			t.Errorf("%s: exit code %d\n%s", words, code, &out)
		}
	}
}
