//go:build servers

package hub_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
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

// A node renews its own certificate with the intermediate.
func TestNodeRenewsItsCertificate(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "node.crt")
	writeFile(t, file)
	var old *x509.Certificate
	c := hubtest.StartStable(t, 2, tickets(), func(cfg *hub.Config) {
		if len(cfg.Peers) > 2 {
			old, cfg.CertificateFile = cfg.TLS.Certificates[0].Leaf, file
			cfg.Now = func() time.Time { return time.Now().Add(authority.LeafLifetime * 3 / 4) }
		}
	})
	c.Leader()
	c.Join("n3")
	var chain []*x509.Certificate
	hubtest.Eventually(t, "the renewal", func() bool {
		text, _ := os.ReadFile(file)
		chain, _ = authority.ParseCertificates(text)
		return chain != nil
	})
	if _, err := authority.Verify(chain, c.Authority().Pool(), x509.ExtKeyUsageServerAuth, old.NotAfter.Add(time.Hour)); err != nil {
		t.Error(err)
	}
	if !bytes.Equal(chain[0].RawSubjectPublicKeyInfo, old.RawSubjectPublicKeyInfo) || chain[0].VerifyHostname("127.0.0.1") != nil || *chain[0].URIs[0] != *old.URIs[0] {
		t.Error("the renewal changed the key, the hosts or the identity")
	}
}
