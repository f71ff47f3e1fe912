// Package tcpproxy is a TCP proxy that injects network faults. As with real TCP, blocked data
// arrives late and is not lost. Only a half-open connection loses data, and it never recovers.
package tcpproxy

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Direction is a direction of traffic.
type Direction int

// The directions.
const (
	Upstream   Direction = iota // from the client to the target
	Downstream                  // from the target to the client
	directions
)

// Proxy forwards connections to a target address. It is safe for concurrent use.
type Proxy struct {
	listener net.Listener
	target   string
	cancel   context.CancelFunc // closes all pipes

	mu      sync.Mutex
	blocked [directions]bool
	delay   time.Duration // of each chunk
	rate    int           // bytes per second in each direction; 0 means no limit
	changed chan struct{} // closed when a setting changes
	pipes   map[*pipe]bool
}

// chunkBytes is the most that a connection forwards at once.
const chunkBytes = 16 << 10

// New listens on a loopback port, and passes connections on to target.
func New(target string) (*Proxy, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	proxy := &Proxy{listener: l, target: target, cancel: cancel, changed: make(chan struct{}), pipes: map[*pipe]bool{}}
	go proxy.accept(ctx)
	return proxy, nil
}

// Address returns the address on which the proxy listens.
func (proxy *Proxy) Address() string { return proxy.listener.Addr().String() }

// Block delays traffic in one direction until Heal. New connections wait too.
func (proxy *Proxy) Block(w Direction) { proxy.set(func() { proxy.blocked[w] = true }) }

// Cut blocks both directions.
func (proxy *Proxy) Cut() {
	proxy.Block(Upstream)
	proxy.Block(Downstream)
}

// Slow delays all traffic and limits it to rate bytes per second; 0 means no limit.
func (proxy *Proxy) Slow(delay time.Duration, rate int) {
	proxy.set(func() { proxy.delay, proxy.rate = delay, rate })
}

// HalfOpen makes all existing connections silently discard their data, as if the peer had vanished,
// and returns their number. New connections work.
func (proxy *Proxy) HalfOpen() (n int) {
	proxy.set(func() {
		for p := range proxy.pipes {
			p.dead.Store(true)
			n++
		}
	})
	return n
}

// Heal ends all faults and closes half-open connections.
func (proxy *Proxy) Heal() {
	proxy.set(func() {
		proxy.blocked, proxy.delay, proxy.rate = [directions]bool{}, 0, 0
		for p := range proxy.pipes {
			if p.dead.Load() {
				p.close()
			}
		}
	})
}

// Close stops the proxy and closes its connections.
func (proxy *Proxy) Close() error {
	proxy.cancel()
	return proxy.listener.Close()
}

func (proxy *Proxy) set(change func()) {
	proxy.mu.Lock()
	defer proxy.mu.Unlock()
	change()
	close(proxy.changed)
	proxy.changed = make(chan struct{})
}

// pipe is one proxied connection.
type pipe struct {
	proxy *Proxy
	dead  atomic.Bool        // half-open
	ctx   context.Context    // ends with the pipe
	close context.CancelFunc // closes both connections
}

func (proxy *Proxy) accept(ctx context.Context) {
	for {
		client, err := proxy.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}
		p := &pipe{proxy: proxy}
		p.ctx, p.close = context.WithCancel(ctx)
		proxy.mu.Lock()
		proxy.pipes[p] = true
		proxy.mu.Unlock()
		go p.run(client)
	}
}

func (p *pipe) run(client net.Conn) {
	context.AfterFunc(p.ctx, func() { client.Close() })
	defer func() {
		p.proxy.mu.Lock()
		defer p.proxy.mu.Unlock()
		p.close()
		delete(p.proxy.pipes, p)
	}()
	if !p.waitUnblocked(Upstream) || !p.waitUnblocked(Downstream) { // a TCP handshake needs both directions
		return
	}
	server, err := net.DialTimeout("tcp", p.proxy.target, 5*time.Second)
	if err != nil {
		return
	}
	context.AfterFunc(p.ctx, func() { server.Close() })
	var both sync.WaitGroup
	both.Go(func() { p.forward(Upstream, client, server) })
	both.Go(func() { p.forward(Downstream, server, client) })
	both.Wait()
}

// forward copies data in one direction until either side closes.
func (p *pipe) forward(w Direction, from, to net.Conn) {
	buf := make([]byte, chunkBytes)
	for {
		n, err := from.Read(buf)
		if n > 0 {
			p.pace(n)
			if p.waitUnblocked(w) && !p.dead.Load() {
				if _, err := to.Write(buf[:n]); err != nil {
					p.close()
					return
				}
			}
		}
		if err != nil {
			p.finish(to, err)
			return
		}
	}
}

// finish propagates the end of one direction, unless the pipe is half-open.
func (p *pipe) finish(to net.Conn, err error) {
	if p.dead.Load() {
		return
	}
	half, ok := to.(*net.TCPConn)
	if errors.Is(err, io.EOF) && ok {
		_ = half.CloseWrite() // the other side may already be closed
		return
	}
	p.close()
}

// waitUnblocked waits while a direction is blocked. It returns false if the pipe closes first.
func (p *pipe) waitUnblocked(w Direction) bool {
	for {
		p.proxy.mu.Lock()
		blocked, changed := p.proxy.blocked[w] && !p.dead.Load(), p.proxy.changed
		p.proxy.mu.Unlock()
		if !blocked {
			return p.ctx.Err() == nil
		}
		select {
		case <-changed:
		case <-p.ctx.Done():
			return false
		}
	}
}

// pace waits for the delay and the transmission time of n bytes.
func (p *pipe) pace(n int) {
	p.proxy.mu.Lock()
	wait, changed := p.proxy.delay, p.proxy.changed
	if p.proxy.rate > 0 {
		wait += time.Duration(n) * time.Second / time.Duration(p.proxy.rate)
	}
	p.proxy.mu.Unlock()
	if wait == 0 {
		return
	}
	select {
	case <-time.After(wait):
	case <-changed:
	case <-p.ctx.Done():
	}
}
