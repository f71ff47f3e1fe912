package porttest_test

import (
	"net"
	"slices"
	"testing"

	"github.com/entente-sync/entente/proto/platform/porttest"
)

func TestReservedPortsAreNotReassigned(t *testing.T) {
	reserved, err := porttest.Reserve(200)
	if err != nil {
		t.Fatal(err)
	}
	listen := func(address string) string {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		return l.Addr().String()
	}
	for _, address := range slices.Concat(reserved, reserved) { // a start and a restart
		listen(address)
	}
	for range 500 { // without the reservation, about a dozen ports would be reused
		if address := listen("127.0.0.1:0"); slices.Contains(reserved, address) {
			t.Fatalf("%s was reassigned", address)
		}
	}
	if c, err := net.Dial("tcp", reserved[0]); err == nil {
		c.Close()
		t.Error("a connection was accepted without a listener")
	}
}
