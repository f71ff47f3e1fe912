// Package publichttp runs an HTTP server that anyone on the internet may reach,
// such as a webhook receiver. It bounds the time and memory that a client can use.
//
// It imports nothing else of proto.
package publichttp

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// MaxConns limits the open connections. One more closes the connection that has gone longest
// without starting a request, so that clients that hold connections open cannot lock out those that
// send a request at once.
const MaxConns = 128

const (
	requestTimeout  = 10 * time.Second
	idleTimeout     = 30 * time.Second
	shutdownTimeout = 2 * time.Second
	maxHeaderBytes  = 32 << 10
)

// Serve serves HTTP/1.1 on l until ctx ends, and then returns nil. It uses TLS if
// config is not nil. It closes l. A handler that hijacks a connection must limit and close it.
func Serve(ctx context.Context, l net.Listener, config *tls.Config, h http.Handler) error {
	// Without HTTP/2, MaxConns also limits the requests in progress.
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	server := &http.Server{
		Handler: h, Protocols: &protocols, ConnState: new(connLimit).track, MaxHeaderBytes: maxHeaderBytes,
		ReadTimeout: requestTimeout, WriteTimeout: 2 * requestTimeout, IdleTimeout: idleTimeout,
		ErrorLog: log.New(io.Discard, "", 0), // any client could fill the log with failed handshakes
	}
	if config != nil {
		l = tls.NewListener(l, config)
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	select {
	case err := <-served:
		return errors.Join(err, server.Close())
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if server.Shutdown(grace) != nil {
		_ = server.Close() // only slow clients are left
	}
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// connLimit enforces MaxConns.
type connLimit struct {
	mu    sync.Mutex
	conns []net.Conn // least recently active first
}

func (l *connLimit) track(conn net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.Index(l.conns, conn)
	switch {
	case state == http.StateNew:
		l.conns = append(l.conns, conn)
	case i >= 0 && state == http.StateActive:
		l.conns = append(slices.Delete(l.conns, i, i+1), conn)
	case i >= 0 && (state == http.StateClosed || state == http.StateHijacked):
		l.conns = slices.Delete(l.conns, i, i+1)
	}
	if len(l.conns) <= MaxConns {
		return
	}
	oldest := l.conns[0]
	l.conns = slices.Delete(l.conns, 0, 1)
	if secure, ok := oldest.(*tls.Conn); ok {
		oldest = secure.NetConn() // closing a TLS connection writes, which can block
	}
	_ = oldest.Close() // the connection is being dropped, so an error does not matter
}
