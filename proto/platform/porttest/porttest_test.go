package porttest_test

import (
	"net"
	"slices"
	"testing"

	"github.com/entente-sync/entente/proto/platform/porttest"
)

func TestReservedPortsGoToNobodyElse(t *testing.T) {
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
	for range 500 { // of ports that were merely free, about a dozen would come again
		if address := listen("127.0.0.1:0"); slices.Contains(reserved, address) {
			t.Fatalf("%s was given away", address)
		}
	}
	if c, err := net.Dial("tcp", reserved[0]); err == nil {
		c.Close()
		t.Error("a connection is taken where nobody listens")
	}
}
