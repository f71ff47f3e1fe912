package wire

import (
	"context"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc"

	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// Limits of a LockRequest.
const (
	MinLockTimeout    = time.Second
	MaxLockTimeout    = 10 * time.Minute
	MaxCopyNameBytes  = 255
	MaxLockStateBytes = 64 << 10
)

// LockIDBytes is the length of LockRequest.Id.
const LockIDBytes = 16

// LockRequest is the request of LockService in sync.proto, which specifies the rules.
type LockRequest = syncv1.LockRequest

// LockResponse is the response to a LockRequest.
type LockResponse = syncv1.LockResponse

// LockServer is the hub's side of the locks. Errors are as for Server.
type LockServer interface {
	// Lock is called only with requests that are within the limits.
	Lock(context.Context, *LockRequest) (*LockResponse, error)
}

// RegisterLockServer serves s on r.
func RegisterLockServer(r grpc.ServiceRegistrar, s LockServer) {
	syncv1.RegisterLockServiceServer(r, &lockAdapter{server: s})
}

type lockAdapter struct {
	syncv1.UnimplementedLockServiceServer
	server LockServer
}

func (a *lockAdapter) Lock(ctx context.Context, r *LockRequest) (*LockResponse, error) {
	timeout := LockTimeout(r)
	if len(r.Id) != LockIDBytes || timeout < MinLockTimeout || timeout > MaxLockTimeout || !fitsLock(r.State, r.Copy) {
		return nil, toStatus(Errorf(ReasonMalformed, "the id, timeout, name or state of a lock request is out of range"))
	}
	resp, err := a.server.Lock(ctx, r)
	return resp, toStatus(err)
}

// LockTimeout returns the timeout of r.
func LockTimeout(r *LockRequest) time.Duration { return time.Duration(r.TimeoutMs) * time.Millisecond }

// Lock sends a lock request to the hub's leader. Other nodes fail with ReasonLeaderMoved.
func Lock(ctx context.Context, c grpc.ClientConnInterface, r *LockRequest) (*LockResponse, error) {
	resp, err := syncv1.NewLockServiceClient(c).Lock(ctx, r)
	if err != nil {
		return nil, fromStatus(err)
	}
	if !fitsLock(resp.State, resp.Active, resp.Standby) {
		return nil, Errorf(ReasonMalformed, "a name or the state of a lock response is too long")
	}
	return resp, nil
}

func fitsLock(state []byte, names ...string) bool {
	for _, name := range names {
		if len(name) > MaxCopyNameBytes || !utf8.ValidString(name) {
			return false
		}
	}
	return len(state) <= MaxLockStateBytes
}
