package display

import (
	"fmt"
	"net"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// IsLoopback reports whether a hub's address works only on its own machine.
func IsLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && configfile.IsLoopback(host)
}

// DescribeReach returns sentences about who can reach the agent's own hub at an address. checked is nil if the address
// has not been tested.
func DescribeReach(address string, checked *adminv1.SetOwnHubAddressResponse) string {
	const unproven = " A check from here cannot show whether a firewall lets your partner in."
	switch {
	case checked.GetFailure() != "":
		return fmt.Sprintf("Your hub does not answer at %s: %s. Check the name, and that the address leads to port %d of this machine. "+
			"Some routers pass only traffic from outside, so it may still work for your partner.", address, checked.Failure, checked.Hub.GetPort())
	case IsLoopback(address):
		return fmt.Sprintf("Your hub is at %s, so only a partner on this machine can reach it.", address)
	case checked == nil:
		return fmt.Sprintf("Your partner must be able to reach your hub at %s.", address)
	case checked.PrivateNetwork:
		return fmt.Sprintf("Your hub answers at %s, which here is an address in a private network. Your partner needs a way into it, such as a VPN.", address) + unproven
	}
	return fmt.Sprintf("Your hub answers at %s.", address) + unproven
}
