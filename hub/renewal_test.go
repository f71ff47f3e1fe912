//go:build integration

package hub_test

import (
	"crypto/tls"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
)

// A node presents a renewed certificate on both ports without a restart.
func TestRenewedCertificateIsServed(t *testing.T) {
	var current atomic.Pointer[tls.Certificate] // n1's certificate; n1 starts first
	c := hubtest.Start(t, 2, tickets(), func(cfg *hub.Config) {
		if current.CompareAndSwap(nil, &cfg.TLS.Certificates[0]) {
			cfg.TLS.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current.Load(), nil }
		}
	})
	n1 := c.Nodes()[0]
	current.Store(&c.TLS(n1.Hub().Node()).Certificates[0])
	for _, address := range []string{n1.Address(), n1.NodeAddress()} {
		hubtest.Eventually(t, "renewed certificate at "+address, func() bool {
			conn, err := tls.Dial("tcp", address, c.TLS(identity.Node{Hub: c.ID(), Name: "n2"}))
			if err != nil {
				return false
			}
			defer conn.Close()
			return conn.ConnectionState().PeerCertificates[0].Equal(current.Load().Leaf)
		})
	}
}
