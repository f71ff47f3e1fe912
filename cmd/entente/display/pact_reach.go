package display

import (
	"fmt"
	"net"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/problem"
)

// IsLoopback reports whether a hub's address works only on its own machine.
func IsLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && configfile.IsLoopback(host)
}

// DescribeReach returns a sentence about who can reach the agent's own hub at an address that has not been tested.
func DescribeReach(address string) string {
	if IsLoopback(address) {
		return fmt.Sprintf("Your sync server is at %s, so only a partner on this machine can reach it.", address)
	}
	return fmt.Sprintf("Your partner must be able to reach your sync server at %s.", address)
}

// RateReach returns the result of a test of the public address of a hub that listens on port. failure is nil if the hub
// has answered.
func RateReach(address string, port int, isPrivate bool, failure error) *adminv1.Problem {
	const unproven = " A check from here cannot show whether a firewall lets your partner in."
	p := &adminv1.Problem{Severity: problem.Warning}
	switch {
	case address == "":
		p.Message = "Your sync server has no public address, so only a partner on this machine can reach it."
	case failure != nil:
		p.Message = fmt.Sprintf("Your sync server does not answer at %s: %s. Check the name, and that the address leads to port %d of this machine. "+
			"Some routers pass only traffic from outside, so it may still work for your partner.", address, failure, port)
	case IsLoopback(address):
		p.Message = DescribeReach(address)
	case isPrivate:
		p.Message = fmt.Sprintf("Your sync server answers at %s, which here is an address in a private network. Your partner needs a way into it, such as a VPN.", address) + unproven
	default:
		p.Severity, p.Message = problem.Passed, fmt.Sprintf("Your sync server answers at %s.", address)+unproven
	}
	return p
}
