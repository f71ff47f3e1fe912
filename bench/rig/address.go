package rig

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
)

// The ports of ReserveAddress lie below the ephemeral range, so that no outgoing connection takes one
// while its process is down.
const firstPort, portCount = 10_000, 9_000

// ports holds the number of ports tried so far, and the claims of those that were returned.
var ports struct {
	sync.Mutex
	tried  int
	claims []net.PacketConn
}

// ReserveAddress returns an unused 127.0.0.1:PORT that no earlier call has returned. A TCP port cannot
// be reserved for another process. ReserveAddress holds the UDP port of the same number instead, until
// this process exits, so that the tests of other packages do not get the address too.
func ReserveAddress() (string, error) {
	ports.Lock()
	defer ports.Unlock()
	for ports.tried < portCount {
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+(os.Getpid()*97+ports.tried)%portCount)
		ports.tried++
		claim, err := net.ListenPacket("udp", address)
		if err != nil {
			continue
		}
		ports.claims = append(ports.claims, claim)
		// A listener would not do as a probe: a child process that is being started keeps it open until its exec.
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return address, nil //nolint:nilerr // nothing listens there
		}
		_ = conn.Close() // it has carried no data
	}
	return "", errors.New("no free port")
}
