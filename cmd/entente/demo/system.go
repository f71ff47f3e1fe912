package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
)

// ErrSystem is wrapped if the requested system is unknown or unsuitable.
var ErrSystem = errors.New("invalid system")

// ErrNotLoopback is wrapped if a system's listen address is not on loopback.
var ErrNotLoopback = errors.New("is not on loopback, and the system's page needs no password")

// System is a standalone ticket system for an agent in another process.
type System struct {
	listener net.Listener
	handler  http.Handler
	data     *os.File // may be nil
}

// SystemOptions configures OpenSystem.
type SystemOptions struct {
	// Address must be on loopback unless AllowRemote is set, because the web page needs no password.
	Address     string
	AllowRemote bool
	// Token authenticates the agent.
	Token connectors.Secret
	// DataFile keeps the tickets across restarts. If it is "", the system starts empty.
	DataFile string
}

// OpenSystem opens the sandbox of a site.
func OpenSystem(site string, o SystemOptions) (s *System, err error) {
	companies := []company{acme(), globex()}
	i := slices.IndexFunc(companies, func(c company) bool { return string(c.site) == site })
	if i < 0 {
		return nil, fmt.Errorf("%w: %q is neither acme nor globex", ErrSystem, site)
	}
	c, j := companies[i], &journal{token: o.Token}
	j.next = sandbox.New(sandbox.Config{Company: c.name, Vocabulary: c.vocabulary, Token: o.Token, Users: c.users, Now: j.now})
	if o.AllowRemote {
		s = &System{handler: j.next}
		s.listener, err = net.Listen("tcp", o.Address)
	} else {
		s, err = listenOnLoopback(o.Address, j.next)
	}
	if err != nil {
		return nil, err
	}
	if o.DataFile != "" {
		if err := j.open(o.DataFile); err != nil {
			return nil, errors.Join(err, s.listener.Close())
		}
		s.handler, s.data = j, j.file
	}
	return s, nil
}

func listenOnLoopback(address string, handler http.Handler) (*System, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	if tcp, ok := listener.Addr().(*net.TCPAddr); !ok || !tcp.IP.IsLoopback() {
		return nil, errors.Join(fmt.Errorf("%s %w", address, ErrNotLoopback), listener.Close())
	}
	return &System{listener: listener, handler: handler}, nil
}

// URL returns the system's base URL.
func (s *System) URL() string { return "http://" + s.listener.Addr().String() }

// Run serves requests until ctx is done, which is not an error.
func (s *System) Run(ctx context.Context) error {
	if s.data != nil {
		defer s.data.Close() // every write was synced
	}
	server := &http.Server{Handler: s.handler, ReadHeaderTimeout: 10 * time.Second}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
