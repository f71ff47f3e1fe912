package access

import (
	"net"
	"net/netip"
	"strings"
	"sync"

	"github.com/entente-sync/entente/cmd/entente/console/web"
)

// maxClientConnections is one network's share of maxConnections. A browser opens about six.
const maxClientConnections = 64

// isBehindProxy reports whether browsers reach the console through a proxy. Without TLS, the configuration allows an
// address of its own only for that case, and for loopback.
func (s *Server) isBehindProxy() bool { return s.config.URL != "" && s.config.TLS == nil }

// clientAddress returns the IP address of the peer, which may be a proxy.
func clientAddress(r *web.Request) string {
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // the server has set it
	return host
}

// clientNetwork returns the networkOf the browser. Behind a proxy, that is the last address in X-Forwarded-For. A proxy
// that does not set the header lets a client choose it, so the result may only spread limits, and proves nothing.
func (s *Server) clientNetwork(r *web.Request) string {
	if s.isBehindProxy() {
		all := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
		if ip := parseIP(strings.TrimSpace(all[strings.LastIndexByte(all, ',')+1:])); ip.IsValid() {
			return networkOf(ip)
		}
	}
	return networkOf(parseIP(r.RemoteAddr))
}

// parseIP accepts an address with or without a port. It returns the zero address for any other text.
func parseIP(text string) netip.Addr {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	ip, _ := netip.ParseAddr(text)
	return ip.Unmap()
}

// networkOf returns an IPv4 address, or the first 64 bits of an IPv6 address, because one machine can choose the rest.
func networkOf(ip netip.Addr) string {
	if ip.Is6() {
		return netip.PrefixFrom(ip, 64).Masked().String()
	}
	return ip.String()
}

// fairListener closes the connections that a network opens beyond maxClientConnections, so that one stranger cannot
// occupy them all. Loopback has no limit, because a tunnel may carry many people.
type fairListener struct {
	net.Listener

	mu   sync.Mutex
	open map[string]int // by network
}

func (l *fairListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		ip := parseIP(conn.RemoteAddr().String())
		if ip.IsLoopback() {
			return conn, nil
		}
		network := networkOf(ip)
		counted := countedConn{conn, sync.OnceFunc(func() { l.add(network, -1) })}
		if l.add(network, 1) <= maxClientConnections {
			return &counted, nil
		}
		_ = counted.Close() // nothing was sent
	}
}

// add changes the number of a network's connections, and returns it.
func (l *fairListener) add(network string, delta int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[network] += delta; l.open[network] == 0 {
		delete(l.open, network)
	}
	return l.open[network]
}

type countedConn struct {
	net.Conn
	release func()
}

func (c *countedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
