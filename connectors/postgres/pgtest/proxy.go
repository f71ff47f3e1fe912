package pgtest

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
)

// Proxy forwards unencrypted connections to a server and can cut them.
type Proxy struct {
	// Addr is the host and port to connect to.
	Addr string

	listener                net.Listener
	clients                 sync.Map // of net.Conn
	goroutines              sync.WaitGroup
	loseCommit, blockCommit atomic.Bool
}

// NewProxy starts a proxy for s. The caller calls Close.
func (s *Server) NewProxy() (*Proxy, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Proxy{Addr: l.Addr().String(), listener: l}
	p.goroutines.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			p.clients.Store(client, nil)
			go p.serve(client, s.Addr)
		}
	})
	return p, nil
}

func (p *Proxy) serve(client net.Conn, addr string) {
	defer p.clients.Delete(client)
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	var committing atomic.Bool
	go forward(server, client, func(data []byte) bool {
		if !bytes.Contains(data, []byte("::xid; COMMIT")) {
			return true
		}
		committing.Store(p.loseCommit.Swap(false))
		return !p.blockCommit.Swap(false)
	})
	forward(client, server, func([]byte) bool { return !committing.Load() })
}

// forward copies data while pass allows it, and then closes to.
func forward(to, from net.Conn, pass func([]byte) bool) {
	defer to.Close()
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil || !pass(buffer[:n]) {
			return
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// LoseCommit lets the connector's next write transaction commit, but cuts the connection before the
// response arrives.
func (p *Proxy) LoseCommit() { p.loseCommit.Store(true) }

// BlockCommit cuts the connection of the connector's next write transaction before its COMMIT
// reaches the server.
func (p *Proxy) BlockCommit() { p.blockCommit.Store(true) }

// Cut closes all current connections.
func (p *Proxy) Cut() {
	for client := range p.clients.Range {
		_ = client.(net.Conn).Close() //nolint:forcetypeassert // the only type stored
	}
}

// Close stops the proxy.
func (p *Proxy) Close() {
	_ = p.listener.Close()
	p.goroutines.Wait()
	p.Cut()
}
