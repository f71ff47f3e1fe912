package hubcmd

import (
	"errors"
	"net"
	"sync"
)

// movableListener is a TCP listener whose address can change. Open connections are not affected.
type movableListener struct {
	mu      sync.Mutex
	current net.Listener
	closed  bool
}

func (l *movableListener) load() net.Listener {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

func (l *movableListener) Accept() (net.Conn, error) {
	for {
		used := l.load()
		if conn, err := used.Accept(); err == nil || l.load() == used {
			return conn, err
		}
	}
}

func (l *movableListener) Addr() net.Addr { return l.load().Addr() }

func (l *movableListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	return l.current.Close()
}

// move listens on another address, or else on the old one again. It closes that first, because two listeners cannot
// share a port.
func (l *movableListener) move(address string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return net.ErrClosed
	}
	if err := l.current.Close(); err != nil {
		return err
	}
	next, err := net.Listen("tcp", address)
	if err != nil {
		var again error
		if next, again = net.Listen("tcp", l.current.Addr().String()); again != nil {
			return errors.Join(err, again)
		}
	}
	l.current = next
	return err
}
