// Package porttest reserves loopback ports for test servers that must know their address before
// they start, or keep it across a restart.
//
// It imports nothing else of proto.
package porttest

import (
	"errors"
	"fmt"
	"syscall"
)

// Reserve returns n addresses on 127.0.0.1 that the kernel will not assign as ephemeral ports until
// this process exits. Any process may listen on them explicitly; until then, connections are
// refused.
//
// Each address uses a file descriptor: a socket that is bound but never listens. Linux lets a
// listener bind the same port if both set SO_REUSEADDR (see socket(7)), as Go's listeners do.
func Reserve(n int) ([]string, error) {
	addresses := make([]string, n)
	for i := range addresses {
		port, err := reservePort()
		if err != nil {
			return nil, fmt.Errorf("reserve a port: %w", err)
		}
		addresses[i] = fmt.Sprint("127.0.0.1:", port)
	}
	return addresses, nil
}

func reservePort() (port int, err error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return 0, err
	}
	syscall.CloseOnExec(fd)
	errBind := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
	errShare := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	bound, err := syscall.Getsockname(fd)
	if err := errors.Join(errBind, errShare, err); err != nil {
		return 0, errors.Join(err, syscall.Close(fd))
	}
	return bound.(*syscall.SockaddrInet4).Port, nil
}
