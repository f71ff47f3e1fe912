// Package netguard keeps connectors from dialing internal addresses that the
// administrator did not name. The check runs after name resolution and before
// every dial, so neither a redirect nor DNS rebinding can bypass it.
//
// It imports nothing else of connectors.
package netguard

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"
)

// ErrBlocked is wrapped by the error of a dial to a forbidden address. The
// error's text names the setting that permits the address, if there is one.
var ErrBlocked = errors.New("address not allowed")

// Guard decides which addresses one connection may dial. Public addresses are
// always allowed. Link-local, cloud metadata, multicast and reserved addresses
// never are. The zero Guard also refuses all loopback and private addresses.
type Guard struct {
	literal      netip.Addr // the configured host, if it is an IP address
	localhost    bool
	allowPrivate bool
}

// New returns the guard for a connection whose configured host (without a port)
// is host. A loopback or private address is allowed if host is that address, if
// host is localhost and the address is loopback, or if allowPrivate is set.
func New(host string, allowPrivate bool) Guard {
	g := Guard{allowPrivate: allowPrivate}
	if addr, err := netip.ParseAddr(host); err == nil {
		g.literal = normalize(addr)
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	g.localhost = host == "localhost" || strings.HasSuffix(host, ".localhost")
	return g
}

// Check returns an error that wraps ErrBlocked if addr must not be dialed.
func (g Guard) Check(addr netip.Addr) error {
	addr = normalize(addr)
	switch {
	case !addr.IsValid() || isReserved(addr):
		return fmt.Errorf("%w: %s is a link-local, cloud metadata, multicast or reserved address; check url", ErrBlocked, addr)
	case !isPrivate(addr) || g.allowPrivate || addr == g.literal || g.localhost && addr.IsLoopback():
		return nil
	}
	return fmt.Errorf("%w: %s is a private address; to permit it, state in the system's settings that it is in a private network", ErrBlocked, addr)
}

// DialContext is net.Dialer.DialContext with the guard applied and a timeout of
// 10 seconds. Unix sockets are allowed, because DNS cannot lead to one.
func (g Guard) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: 10 * time.Second, KeepAlive: 30 * time.Second, Control: g.control}
	return dialer.DialContext(ctx, network, address)
}

func (g Guard) control(network, address string, _ syscall.RawConn) error {
	if network == "unix" {
		return nil
	}
	addr, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("%w: not an IP address", ErrBlocked)
	}
	return g.Check(addr.Addr())
}

// normalize removes the zone and unwraps IPv6 forms that embed an IPv4 address.
func normalize(addr netip.Addr) netip.Addr {
	addr = addr.WithZone("").Unmap()
	if !addr.Is6() {
		return addr
	}
	b := addr.As16()
	ipv4At := func(i int) netip.Addr { return netip.AddrFrom4([4]byte(b[i : i+4])) }
	switch {
	case inPrefix(addr, "64:ff9b::/96", "64:ff9b:1::/48"): // NAT64
		return ipv4At(12)
	case inPrefix(addr, "::/96") && addr != netip.IPv6Loopback() && addr != netip.IPv6Unspecified(): // IPv4-compatible
		return ipv4At(12)
	case inPrefix(addr, "2002::/16"): // 6to4
		return ipv4At(2)
	}
	return addr
}

func isReserved(addr netip.Addr) bool {
	return addr.IsUnspecified() || addr.IsMulticast() || addr.IsLinkLocalUnicast() || inPrefix(addr,
		"0.0.0.0/8", "240.0.0.0/4", "192.0.0.0/24", "2001::/32", "fec0::/10",
		"100.100.100.200/32", "168.63.129.16/32", "fd00:ec2::/32") // cloud metadata services
}

func isPrivate(addr netip.Addr) bool {
	return addr.IsLoopback() || addr.IsPrivate() || inPrefix(addr, "100.64.0.0/10", "198.18.0.0/15")
}

func inPrefix(addr netip.Addr, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return netip.MustParsePrefix(p).Contains(addr) })
}
