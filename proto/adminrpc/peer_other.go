//go:build !linux && !darwin

package adminrpc

import "net"

func peerUID(*net.UnixConn) (uid uint32, ok bool) { return 0, false }
