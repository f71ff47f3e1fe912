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
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// endlessJob serves a job that never ends, and interrupts the first progress request.
type endlessJob struct {
	adminv1.UnimplementedScanServiceHandler
	interrupt func()
}

var runningJob = []*adminv1.Scan{{System: "desk", State: adminv1.Scan_STATE_RUNNING}}

func (endlessJob) StartScan(context.Context, *adminv1.StartScanRequest) (*adminv1.StartScanResponse, error) {
	return &adminv1.StartScanResponse{Scans: runningJob}, nil
}

func (e endlessJob) ListScans(context.Context, *adminv1.ListScansRequest) (*adminv1.ListScansResponse, error) {
	e.interrupt()
	return &adminv1.ListScansResponse{Scans: runningJob}, nil
}

func TestInterruptedWaitLeavesJobRunning(t *testing.T) {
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
	go func() {
		served <- http.Serve(listener, admin.Handler(&admin.API{ScanServiceClient: endlessJob{interrupt: interrupt}, PactServiceClient: adminv1.UnimplementedPactServiceHandler{}}))
	}()

	var out, problems strings.Builder
	code := Run(ctx, []string{"sync", "load", "desk", "--wait", "--socket", socket}, Streams{Out: &out, Err: &problems})
	want := "stopped waiting; the load of desk continues\nnext: entente sync show desk --socket " + socket + "\n"
	if code != render.ExitDone || out.String() != want {
		t.Errorf("exit code %d\n%s%s", code, &out, &problems)
	}
	if err := errors.Join(listener.Close(), <-served); !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
}

func TestTimeoutIsAnEnvironmentError(t *testing.T) {
	ctx, cancel := context.WithDeadline(t.Context(), time.Unix(0, 0))
	defer cancel()
	for _, args := range []string{"record link 1 2", "record unlink 1", "record merge 1 2", "inbox resolve value.unmapped retry", "sync load --again desk"} {
		var out strings.Builder
		code := Run(ctx, strings.Fields(args+" --json --socket a.sock"), Streams{Out: &out, Err: &out})
		if code != render.ExitEnvironment || !strings.Contains(out.String(), "cli.environment") {
			t.Errorf("%s: exit code %d\n%s", args, code, &out)
		}
	}
}
