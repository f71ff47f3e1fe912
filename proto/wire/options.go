package wire

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
)

// Connection settings. gRPC closes a connection that pings too often, so a hub allows twice the
// rate at which agents ping.
const (
	maxStreams      = MaxPacts + 64 // one subscription for each pact, and all other calls
	pingInterval    = 20 * time.Second
	minPingInterval = 10 * time.Second
	pingTimeout     = 10 * time.Second
	connectTimeout  = 20 * time.Second
	maxHeaderBytes  = 16 << 10 // per call; agents send less than 1 KiB
)

// ServerOptions returns the options that a gRPC server needs to serve a Server. Add credentials.
func ServerOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.MaxRecvMsgSize(MaxMessageBytes),
		grpc.MaxSendMsgSize(MaxMessageBytes),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.ConnectionTimeout(connectTimeout),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime: minPingInterval, PermitWithoutStream: true,
		}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: pingInterval, Timeout: pingTimeout}),
	}
}

// DialOptions returns the options that the connection of a Client needs. Add credentials.
func DialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(MaxMessageBytes), grpc.MaxCallSendMsgSize(MaxMessageBytes),
		),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: pingInterval, Timeout: pingTimeout, PermitWithoutStream: true,
		}),
		grpc.WithDisableServiceConfig(),
	}
}
