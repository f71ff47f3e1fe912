package dev

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
)

// ErrSystem is wrapped if the requested ticket system is unknown or unsuitable.
var ErrSystem = errors.New("no such ticket system")

// ErrNotLoopback is wrapped if a system's listen address is not on loopback.
var ErrNotLoopback = errors.New("is not on loopback, and the system's page needs no password")

// System is a standalone, initially empty ticket system for an agent in another process.
type System struct {
	listener net.Listener
	handler  http.Handler
}

// OpenSystem opens the sandbox of a site. The address must be on loopback, because the web page
// needs no password. The agent authenticates with token.
func OpenSystem(site, address string, token connectors.Secret) (*System, error) {
	for _, c := range []company{acme(), globex()} {
		if string(c.site) != site {
			continue
		}
		return listenOnLoopback(address, sandbox.New(sandbox.Config{
			Company: c.name, Vocabulary: c.vocabulary, Token: token, Users: c.users,
		}))
	}
	return nil, fmt.Errorf("%w: %q is neither acme nor globex", ErrSystem, site)
}

func listenOnLoopback(address string, handler http.Handler) (*System, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	if tcp, ok := listener.Addr().(*net.TCPAddr); !ok || !tcp.IP.IsLoopback() {
		return nil, errors.Join(fmt.Errorf("%s %w", address, ErrNotLoopback), listener.Close())
	}
	return &System{listener, handler}, nil
}

// URL returns the system's base URL.
func (s *System) URL() string { return "http://" + s.listener.Addr().String() }

// Run serves requests until ctx is done, which is not an error.
func (s *System) Run(ctx context.Context) error {
	server := &http.Server{Handler: s.handler, ReadHeaderTimeout: 10 * time.Second}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
