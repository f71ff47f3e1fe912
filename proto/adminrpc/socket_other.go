//go:build !windows

package adminrpc

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"syscall"
)

func listenSocket(path string) (net.Listener, error) {
	listener, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		_ = listener.Close()
		return nil, err
	}
	return listener, nil
}

// Dial connects to the admin socket at path.
func Dial(ctx context.Context, path string) (net.Conn, error) {
	if err := checkLength(path); err != nil {
		return nil, err
	}
	return new(net.Dialer).DialContext(ctx, "unix", path)
}

// isNotListening reports whether an error of Dial means that no process has the socket.
func isNotListening(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
}

func isSocket(_ string, info fs.FileInfo) bool { return info.Mode().Type() == fs.ModeSocket }

func checkLength(path string) error {
	if len(path) > MaxSocketPathBytes {
		return fmt.Errorf("%s: the path is %d bytes long and the limit is %d: choose a shorter one", path, len(path), MaxSocketPathBytes)
	}
	return nil
}
