package command

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// maxAddressBytes is the longest address: a DNS name, a colon and a port.
const maxAddressBytes = 253 + 1 + 5

// ErrAddress is wrapped by every error of CheckAddress.
var ErrAddress = errors.New("malformed address")

// CheckAddress validates the address of a hub node. It must be NAME:PORT with a lowercase DNS name.
// IP addresses are rejected because the address is stored permanently and a node may move. Loopback
// addresses are allowed, for hubs that run on one machine.
func CheckAddress(address string) error {
	colon := strings.LastIndexByte(address, ':')
	if len(address) > maxAddressBytes || colon < 0 {
		return fmt.Errorf("%w: %.60q, want NAME:PORT", ErrAddress, address)
	}
	host, port := address[:colon], address[colon+1:]
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || port[0] == '0' || port[0] == '+' {
		return fmt.Errorf("%w: %q has port %q, want 1 to 65535", ErrAddress, address, port)
	}
	literal := strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if ip, err := netip.ParseAddr(literal); err == nil {
		switch {
		case ip.Zone() != "" || ip.Is6() != (host != literal):
			return fmt.Errorf("%w: %q", ErrAddress, address)
		case !ip.IsLoopback():
			return fmt.Errorf("%w: %q is an IP address: use a DNS name, so that the node can move", ErrAddress, address)
		}
		return nil
	}
	return checkHostName(host)
}

// IsLoopback reports whether a valid address is reachable only from the same machine.
func IsLoopback(address string) bool {
	host := address[:strings.LastIndexByte(address, ':')]
	ip, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"))
	return host == "localhost" || err == nil && ip.IsLoopback()
}

// checkHostName validates an RFC 1123 host name. The last label must not be numeric, since some
// resolvers parse 1.2.3 as an IP address.
func checkHostName(host string) error {
	if len(host) > 253 {
		return fmt.Errorf("%w: host name has %d bytes, limit 253", ErrAddress, len(host))
	}
	labels := strings.Split(host, ".")
	for _, l := range labels {
		if l == "" || len(l) > 63 || l[0] == '-' || l[len(l)-1] == '-' ||
			strings.Trim(l, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return fmt.Errorf("%w: %q is not a lowercase DNS name", ErrAddress, host)
		}
	}
	if strings.Trim(labels[len(labels)-1], "0123456789") == "" {
		return fmt.Errorf("%w: %q is not a DNS name", ErrAddress, host)
	}
	return nil
}
