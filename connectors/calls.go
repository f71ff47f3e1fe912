package connectors

import (
	"context"
	"strings"
	"sync"
)

// Calls remembers the requests by which a connector changed its system, for people who
// ask later. It is safe for concurrent use.
type Calls struct {
	mu   sync.Mutex
	text []string
}

type callsKey struct{}

// WithCalls returns a context under which requests are noted in c.
func WithCalls(ctx context.Context, c *Calls) context.Context {
	return context.WithValue(ctx, callsKey{}, c)
}

// CallsOf returns where requests under ctx are noted, nil if nobody listens.
func CallsOf(ctx context.Context) *Calls {
	c, _ := ctx.Value(callsKey{}).(*Calls)
	return c
}

// Note adds a request ("PUT /issues/12.json") and its answer ("204 No Content").
// Neither may hold field values or secrets.
func (c *Calls) Note(request, answer string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.text = append(c.text, request+" -> "+answer)
}

// String lists the requests in their order, "" for none.
func (c *Calls) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(c.text, "; ")
}
