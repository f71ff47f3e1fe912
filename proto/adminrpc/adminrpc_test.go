package adminrpc_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type text = wrapperspb.StringValue

var errRefused = adminrpc.Errorf(adminrpc.Refused, "node.leader", "n1 is the leader").WithHint("transfer leadership first").WithCommand("entente hub members")

// socketPath returns a path that is short enough for a socket.
func socketPath(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "adm")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return filepath.Join(dir, "a.sock")
}

// serve starts a server with a unary and a streaming method and returns its socket.
func serve(t *testing.T) string {
	t.Helper()
	mux := adminrpc.NewMux()
	mux.Handle("/test/Unary", connect.NewUnaryHandlerSimple("/test/Unary", func(ctx context.Context, in *text) (*text, error) {
		switch in.GetValue() {
		case "refuse":
			return nil, errRefused
		case "fail":
			return nil, errors.New("disk failed \xff")
		case "latin1":
			return wrapperspb.String("caf\xe9"), nil
		}
		return wrapperspb.String(adminrpc.CallerFrom(ctx).String()), nil
	}, adminrpc.HandlerOptions()))
	mux.Handle(adminrpc.NoTimeout("/test/Stream", connect.NewServerStreamHandlerSimple("/test/Stream",
		func(_ context.Context, in *text, out *connect.ServerStream[text]) error {
			if err := out.Send(in); err != nil {
				return err
			}
			if in.GetValue() == "refuse" {
				return errRefused
			}
			return nil
		}, adminrpc.HandlerOptions())))
	path := socketPath(t)
	listener, err := adminrpc.Listen(path, "agent")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- adminrpc.Serve(t.Context(), listener, mux) }()
	t.Cleanup(func() {
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return path
}

func method(path, procedure string) *connect.Client[text, text] {
	return adminrpc.Bind(adminrpc.NewClient(path, "agent"), func(c connect.HTTPClient, url string, opts ...connect.ClientOption) *connect.Client[text, text] {
		return connect.NewClient[text, text](c, url+procedure, opts...)
	})
}

func call(t *testing.T, path, procedure, in string) (string, error) {
	resp, err := method(path, procedure).CallUnary(t.Context(), connect.NewRequest(wrapperspb.String(in)))
	if err != nil {
		return "", err
	}
	return resp.Msg.GetValue(), nil
}

func TestCallerIsSocketPeer(t *testing.T) {
	if runtime.GOOS != "linux" && runtime.GOOS != "darwin" {
		t.Skip("the peer's user is not available")
	}
	name := fmt.Sprint("uid ", os.Getuid())
	if me, err := user.Current(); err == nil {
		name = me.Username
	}
	if got, err := call(t, serve(t), "/test/Unary", ""); err != nil || got != name+" (socket)" {
		t.Errorf("caller = %q, %v", got, err)
	}
}

func TestInvalidUTF8IsReplaced(t *testing.T) {
	if got, err := call(t, serve(t), "/test/Unary", "latin1"); err != nil || got != "caf\uFFFD" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestErrorCodes(t *testing.T) {
	path := serve(t)
	for _, c := range []struct{ path, procedure, in, code string }{
		{path, "/test/Unary", "refuse", "node.leader"},
		{path, "/test/Unary", "fail", adminrpc.CodeFailed},
		{path, "/test/Unary", strings.Repeat("x", 65<<10), adminrpc.CodeInvalid},
		{path, "/test/Missing", "", adminrpc.CodeUnknownMethod},
		{path + "2", "/test/Unary", "", adminrpc.CodeNotRunning},
	} {
		_, err := call(t, c.path, c.procedure, c.in)
		if adminrpc.CodeOf(err) != c.code || errors.Is(err, adminrpc.ErrNotRunning) != (c.code == adminrpc.CodeNotRunning) {
			t.Errorf("got %v, want code %s", err, c.code)
		}
	}
}

func TestStreamDeliversErrorAfterMessages(t *testing.T) {
	client := method(serve(t), "/test/Stream")
	for _, in := range []string{"ok", "refuse"} {
		stream, err := client.CallServerStream(t.Context(), connect.NewRequest(wrapperspb.String(in)))
		if err != nil {
			t.Fatal(err)
		}
		if !stream.Receive() || stream.Receive() {
			t.Errorf("%s: want exactly one message", in)
		}
		got, _ := errors.AsType[*adminrpc.Error](stream.Err())
		if in == "ok" && stream.Err() != nil || in == "refuse" && (got == nil || *got != *errRefused) {
			t.Errorf("%s: error = %v", in, stream.Err())
		}
		_ = stream.Close()
	}
}

func TestListenReplacesOnlyStaleSockets(t *testing.T) {
	if _, err := adminrpc.Listen(serve(t), "agent"); err == nil || !strings.Contains(err.Error(), "another agent is listening") {
		t.Errorf("socket in use: %v", err)
	}
	path := socketPath(t)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := adminrpc.Listen(path, "agent"); err == nil || !strings.Contains(err.Error(), "is not a socket") {
		t.Errorf("regular file: %v", err)
	}
	path = socketPath(t)
	for range 2 { // the first round leaves a stale socket
		listener, err := adminrpc.Listen(path, "agent")
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("socket = %v, %v, want mode 0600", info, err)
		}
		listener.(*net.UnixListener).SetUnlinkOnClose(false)
		_ = listener.Close()
	}
}

func TestPagesSurviveRemovals(t *testing.T) {
	items := []string{"e", "a", "c", "b", "d"}
	key := func(s string) string { return s }
	var page []string
	got, err := adminrpc.ListAll(t.Context(), func(_ context.Context, req *adminv1.ListScansRequest) (resp *adminv1.ListScansResponse, err error) {
		resp = &adminv1.ListScansResponse{}
		page, resp.NextPageToken, err = adminrpc.Paginate(&adminv1.ListScansRequest{PageSize: 2, PageToken: req.PageToken}, items, key)
		items = items[1:]
		return resp, err
	}, &adminv1.ListScansRequest{}, func(*adminv1.ListScansResponse) []string { return page })
	if err != nil || !slices.Equal(got, []string{"a", "b", "c", "d", "e"}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestPageTokenBelongsToOneList(t *testing.T) {
	token := adminrpc.PageToken(&adminv1.ListConflictsRequest{PageSize: 2}, "position")
	if _, position, err := adminrpc.ParsePage(&adminv1.ListConflictsRequest{PageSize: 5, PageToken: token}); err != nil || position != "position" {
		t.Errorf("another page size: got %q, %v", position, err)
	}
	for name, req := range map[string]adminrpc.PageRequest{
		"another method": &adminv1.ListHoldsRequest{PageToken: token},
		"another filter": &adminv1.ListConflictsRequest{PageToken: token, Pact: "bugs"},
		"truncated":      &adminv1.ListConflictsRequest{PageToken: token[:len(token)-4]},
		"invented":       &adminv1.ListConflictsRequest{PageToken: "cG9zaXRpb24"},
		"too short":      &adminv1.ListConflictsRequest{PageToken: "eA"},
		"not base64":     &adminv1.ListConflictsRequest{PageToken: "?"},
	} {
		if _, _, err := adminrpc.ParsePage(req); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
			t.Errorf("%s: got %v, want an invalid request", name, err)
		}
	}
}
