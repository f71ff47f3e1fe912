package adminrpc

import (
	"cmp"
	"context"
	"net"
	"os/user"
)

// Caller identifies the user who made a request.
type Caller struct {
	// Name is the user's name. It is empty if the transport cannot determine it.
	Name string
	// Via is the source of the identity, such as ViaSocket.
	Via string
	// ReadOnly limits the caller to methods without side effects.
	ReadOnly bool
}

// ViaSocket marks a caller that is the operating system user of the socket's peer.
const ViaSocket = "socket"

// String returns the caller as logs and audit records show it: "alice (socket)".
func (c Caller) String() string {
	name := cmp.Or(c.Name, "unknown")
	if c.Via == "" {
		return name
	}
	return name + " (" + c.Via + ")"
}

type callerKey struct{}

// WithCaller returns a context that carries caller. A server that authenticates
// users itself, such as a web console, calls it before it invokes a handler.
func WithCaller(ctx context.Context, caller Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, caller)
}

// CallerFrom returns the caller of a request, or the zero Caller if there is none.
func CallerFrom(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// ContextConn is a connection that adds values, typically a Caller, to the context
// of its requests. [Serve] checks every accepted connection for this interface.
type ContextConn interface {
	net.Conn
	Context(parent context.Context) context.Context
}

func connContext(ctx context.Context, conn net.Conn) context.Context {
	switch conn := conn.(type) {
	case ContextConn:
		return conn.Context(ctx)
	case *net.UnixConn:
		return WithCaller(ctx, Caller{Name: peerName(conn), Via: ViaSocket})
	}
	return ctx
}

// peerName returns the name of the peer's user, "uid N" if the user has no name, or
// "" if the operating system does not report the peer.
func peerName(conn *net.UnixConn) string {
	raw, err := conn.SyscallConn()
	if err != nil {
		return ""
	}
	var id string
	if err := raw.Control(func(fd uintptr) { id = peerUID(int(fd)) }); err != nil || id == "" {
		return ""
	}
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "uid " + id
}
