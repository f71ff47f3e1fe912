package failover

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/proto/wire"
)

// Client sends lock requests to the hub's leader. It has a connection of its own, so that a large
// batch of ops cannot delay a renewal. It is not safe for concurrent use.
type Client struct {
	// Nodes returns the addresses of the hub's nodes, at least one, and their dialer.
	Nodes func() ([]string, uplink.Dialer)

	conn   *grpc.ClientConn // nil if there is none
	next   int              // index of the address to dial next
	leader string           // if set, dialed next instead
}

// Send tries one node, and follows its redirect. After an error, the next call tries another node.
// Each attempt may take a fifth of the lock's timeout, so that a holder has time for several.
func (c *Client) Send(ctx context.Context, r *wire.LockRequest) (*wire.LockResponse, error) {
	timeout := wire.LockTimeout(r) / 5
	resp, err := c.attempt(ctx, r, timeout)
	if c.leader != "" {
		return c.attempt(ctx, r, timeout)
	}
	return resp, err
}

func (c *Client) attempt(ctx context.Context, r *wire.LockRequest, timeout time.Duration) (resp *wire.LockResponse, err error) {
	if c.conn == nil {
		addresses, dial := c.Nodes()
		address := c.leader
		if c.leader = ""; address == "" {
			address = addresses[c.next%len(addresses)]
			c.next++
		}
		if c.conn, err = dial(address); err != nil {
			return resp, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if resp, err = wire.Lock(ctx, c.conn, r); err != nil {
		c.Close()
		if e, ok := errors.AsType[*wire.Error](err); ok {
			c.leader = e.Leader
		}
	}
	return resp, err
}

// Close closes the connection. A later Send opens another.
func (c *Client) Close() {
	if c.conn != nil {
		_ = c.conn.Close() // fails only if it is closed already
		c.conn = nil
	}
}
