package mysql

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// The replication client takes no context, and cannot be closed while it connects.
func TestOpenStreamEndsWithItsContext(t *testing.T) {
	server, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		if client, err := server.Accept(); err == nil {
			defer client.Close()
			cancel()
			_, _ = io.Copy(io.Discard, client) // sends no greeting, and waits until the client hangs up
		}
	}()
	address := server.Addr().(*net.TCPAddr).AddrPort()
	c := &connection{
		DB:     sqltable.NewDB(connectors.Env{}.WithDefaults(), nil, dialect{}),
		server: sqlkit.Server{Host: address.Addr().String(), Port: address.Port()}, guard: netguard.New(address.Addr().String(), true),
	}
	table := &decoder{tables: []*loggedTable{{Layout: &sqltable.Layout{Definition: &sqltable.Definition{}}}}}
	if _, err := c.openStream(ctx, []*decoder{table}, position{}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
