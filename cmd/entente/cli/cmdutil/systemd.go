package cmdutil

import (
	"io"
	"log/slog"
	"net"
	"os"
)

// NotifyStarted reports to systemd that the server has started, as sd_notify(3) describes. It does
// nothing unless NOTIFY_SOCKET is set. A server calls it once its files are valid and its sockets
// are open. It does not wait for a hub or a quorum, whose absence a restart would not repair.
func NotifyStarted(log *slog.Logger) {
	if err := notify("READY=1"); err != nil {
		log.Warn("cannot report the start to systemd; check NOTIFY_SOCKET", "error", err)
	}
}

func notify(state string) error {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	conn, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = io.WriteString(conn, state)
	return err
}
