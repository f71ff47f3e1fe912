//go:build servers

package mysql_test

import (
	"io"
	"net"
	"testing"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/entente-sync/entente/connectors"
)

// passQueries forwards a client's packets to a server, and hangs up at a command of replication, which a proxy for queries does not know.
func passQueries(client net.Conn, addr string) {
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer server.Close()
	go func() { _, _ = io.Copy(client, server) }() // it ends with the connections
	for {
		header := make([]byte, 4) // the length in three bytes, and the packet's number within its command
		if _, err := io.ReadFull(client, header); err != nil {
			return
		}
		payload := make([]byte, int(header[0])|int(header[1])<<8|int(header[2])<<16)
		if _, err := io.ReadFull(client, payload); err != nil || header[3] == 0 && payload[0] == protocol.COM_REGISTER_SLAVE {
			return
		}
		if _, err := server.Write(append(header, payload...)); err != nil {
			return
		}
	}
}

func TestCheckOpensTheBinaryLog(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema, func(f *fixture) {
		f.Must(f.Check(f.Context()))
		proxy, err := net.Listen("tcp", "127.0.0.1:0")
		f.Must(err)
		defer proxy.Close()
		go func() {
			for client, err := proxy.Accept(); err == nil; client, err = proxy.Accept() {
				go passQueries(client, f.db.Server.Addr)
			}
		}()
		f.env.URL = f.db.URL(proxy.Addr().String())
		f.reopen()
		f.WantError(f.Check(f.Context()), connectors.ClassUnavailable, "", "Mode to poll")
	})
}

// After a failover, the id of a stream's session can belong to another session.
func TestClosingAStreamKillsNoSession(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1)", func(f *fixture) {
		kills := func() (n int) {
			f.Must(f.db.Admin.QueryRowContext(f.Context(), "SHOW GLOBAL STATUS LIKE 'Com_kill'").Scan(new(string), &n))
			return n
		}
		before := kills()
		f.Must(f.Check(f.Context())) // opens a stream of its own
		f.AwaitRow("1")
		f.Exec("INSERT INTO items (id) VALUES (2)")
		f.AwaitRow("2")
		f.reopen()
		if n := kills() - before; n != 0 {
			f.Errorf("sent KILL %d times", n)
		}
		f.awaitStreams(0) // although nothing is written
	})
}
