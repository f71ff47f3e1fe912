// Package adminrpc is the transport of the admin API (entente.admin.v1), which
// agents and hub nodes serve with the Connect protocol on a Unix socket, or on
// Windows on a named pipe. Its permissions restrict access; there is no other authentication.
//
// A server registers the generated handlers with [HandlerOptions] and passes them
// to [Serve]:
//
//	mux := adminrpc.NewMux()
//	mux.Handle(adminv1.NewHoldServiceHandler(holds, adminrpc.HandlerOptions()))
//	err := adminrpc.Serve(ctx, listener, mux)
//
// A client builds the generated clients from a [Client]:
//
//	holds := adminrpc.Bind(adminrpc.NewClient(path, "agent"), adminv1.NewHoldServiceClient)
//
// Handlers return an [*Error], and the client receives an equal one. They identify
// the user with [CallerFrom] and page their lists with [Paginate].
//
// Within proto, it may import entente/..., phrase and platform/...
package adminrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"connectrpc.com/connect"
)

// MaxSocketPathBytes is the longest socket path that all supported systems accept.
const MaxSocketPathBytes = 103

const (
	readTimeout     = 10 * time.Second
	writeTimeout    = time.Minute
	shutdownGrace   = 5 * time.Second
	maxRequestBytes = 64 << 10
)

// HandlerOptions returns the options for every generated handler: errors are sent
// with an ErrorDetail, and a request message is limited to 64 KiB. To change the
// limit, pass connect.WithReadMaxBytes after it.
func HandlerOptions() connect.HandlerOption {
	return connect.WithHandlerOptions(connect.WithInterceptors(errorCodec{}), connect.WithReadMaxBytes(maxRequestBytes))
}

// NewMux returns a mux that answers unknown services with CodeUnknownMethod.
func NewMux() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		WriteError(w, r, unknownMethod(r.URL.Path))
	})
	return mux
}

// WriteError sends err as the response to a Connect request. It is for middleware
// that rejects a request before a handler sees it.
func WriteError(w http.ResponseWriter, r *http.Request, err error) {
	_ = connect.NewErrorWriter().Write(w, r, encodeError(err)) // fails only if the client has disconnected
}

// NoTimeout removes the time limits of [Serve] from the requests to a handler. It
// is for streams and long-running calls, and wraps a generated constructor:
//
//	mux.Handle(adminrpc.NoTimeout(adminv1.NewPlanServiceHandler(...)))
func NoTimeout(pattern string, handler http.Handler) (string, http.Handler) {
	return pattern, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// These fail only if the connection has no deadlines or is closed.
		control := http.NewResponseController(w)
		_ = control.SetReadDeadline(time.Time{})
		_ = control.SetWriteDeadline(time.Time{})
		handler.ServeHTTP(w, r)
	})
}

// Serve serves HTTP/1.1 on listener until ctx ends, and closes the listener. A
// request must arrive within ten seconds and be answered within a minute, unless
// its handler is wrapped in [NoTimeout].
func Serve(ctx context.Context, listener net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, ReadTimeout: readTimeout, WriteTimeout: writeTimeout, ConnContext: connContext}
	stopped := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
		defer cancel()
		if server.Shutdown(grace) != nil {
			_ = server.Close() // aborts the calls that outlasted the grace period
		}
	})
	err := server.Serve(listener)
	if stop() { // ctx has not ended, so the listener failed
		_ = server.Close()
		return fmt.Errorf("admin socket: %w", err)
	}
	<-stopped
	return nil
}

// Listen creates a socket at path that only the current user can open. It replaces
// a socket left behind by a dead process, but not one that is in use. The process
// argument, such as "agent" or "hub node", appears in errors.
func Listen(path, process string) (net.Listener, error) {
	listener, err := listen(path, process)
	if err != nil {
		return nil, fmt.Errorf("admin socket: %w", err)
	}
	return listener, nil
}

func listen(path, process string) (net.Listener, error) {
	if err := CheckFree(path, process); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return listenSocket(path)
}

// CheckFree returns nil if nothing is at path, or a socket that refuses connections. Other files, and
// sockets whose owner is only slow, are errors. It changes nothing.
func CheckFree(path, process string) error {
	if err := checkLength(path); err != nil {
		return err
	}
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !isSocket(path, info):
		return fmt.Errorf("%s exists and is not a socket: choose another path", path)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	conn, err := Dial(ctx, path)
	if err == nil {
		_ = conn.Close()
		return fmt.Errorf("another %s is listening on %s: stop it, or choose another path", process, path)
	}
	if !isNotListening(err) {
		return fmt.Errorf("%s may belong to a running %s: %w", path, process, err)
	}
	return nil
}
