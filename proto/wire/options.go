package wire

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
)

// Connection settings of the protocol. An agent pings every clientPing; a hub
// bears twice that rate, since grpc ends a connection that pings too often.
const (
	streamsMax     = 64
	clientPing     = 20 * time.Second
	clientPingMin  = 10 * time.Second
	pingTimeout    = 10 * time.Second
	connectTimeout = 20 * time.Second
	headerBytesMax = 16 << 10 // of one call; ours are below 1 KiB
)

// ServerOptions is how every hub listens; add credentials. A Server is served in no
// other way.
func ServerOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ForceServerCodecV2(frames),
		grpc.MaxRecvMsgSize(MaxMessageBytes),
		grpc.MaxSendMsgSize(MaxMessageBytes),
		grpc.MaxConcurrentStreams(streamsMax),
		grpc.MaxHeaderListSize(headerBytesMax),
		grpc.ConnectionTimeout(connectTimeout),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime: clientPingMin, PermitWithoutStream: true,
		}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: clientPing, Timeout: pingTimeout}),
	}
}

// DialOptions is how every agent dials; add credentials. A Client speaks in no other
// way.
func DialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithDefaultCallOptions(
			grpc.ForceCodecV2(frames),
			grpc.MaxCallRecvMsgSize(MaxMessageBytes), grpc.MaxCallSendMsgSize(MaxMessageBytes),
		),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: clientPing, Timeout: pingTimeout, PermitWithoutStream: true,
		}),
		grpc.WithDisableServiceConfig(),
	}
}
