// Package porttest gives tests and measurements ports on loopback for servers that must
// know their address before they start, or keep it over a restart.
package porttest

import (
	"errors"
	"fmt"
	"syscall"
)

// Reserve returns n addresses on 127.0.0.1 that the kernel gives to nobody else until
// this process ends, neither for listening at port 0 nor for an outgoing connection. Any
// process may listen there by number; while none does, connections are refused.
//
// Each costs a file descriptor: a socket that is bound and never listens, beside which
// Linux lets a listener bind if both say SO_REUSEADDR (socket(7)), as Go's do.
func Reserve(n int) ([]string, error) {
	addresses := make([]string, n)
	for i := range addresses {
		port, err := hold()
		if err != nil {
			return nil, fmt.Errorf("reserve a port: %w", err)
		}
		addresses[i] = fmt.Sprint("127.0.0.1:", port)
	}
	return addresses, nil
}

func hold() (port int, err error) {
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
