package cluster

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// renewInterval is the time between a node's checks of the expiry of its own certificate.
const renewInterval = time.Minute

// issuer reads this node's intermediate. It reads the file at each call, so that a renewal needs no
// restart. It fails with the code enroll.no_authority unless the intermediate can sign.
func (m *Manager) issuer() (*authority.Authority, error) {
	ca, err := m.readIssuer()
	if err != nil {
		if _, isPath := errors.AsType[*fs.PathError](err); isPath { // the caller may be anonymous
			err = errors.New("its file is missing or unreadable")
		}
		return nil, adminrpc.Unavailablef("enroll.no_authority", "node %s has no usable intermediate CA: %v", m.cfg.Self.Name, err).
			WithHint("use another node, or ask the hub's operator to run: entente hub cert renew")
	}
	return ca, nil
}

// IssuerCertificate returns the certificate of this node's intermediate, or why it cannot be used. Both are nil
// without Config.IssuerFile.
func (m *Manager) IssuerCertificate() (cert *x509.Certificate, err error) {
	if m.cfg.IssuerFile == "" {
		return cert, nil
	}
	ca, err := m.readIssuer()
	if err != nil {
		return nil, err
	}
	return ca.Certificate(), nil
}

// readIssuer returns the intermediate if it is valid now and belongs to this hub.
func (m *Manager) readIssuer() (*authority.Authority, error) {
	ca, err := loadIssuer(m.cfg.IssuerFile, m.cfg.Now)
	if err != nil {
		return nil, err
	}
	if ca.Certificate().Equal(ca.Root()) {
		return nil, errors.New("it is the root, whose key must stay offline")
	}
	if _, err := authority.Verify([]*x509.Certificate{ca.Certificate()}, m.cfg.Roots, x509.ExtKeyUsageAny, m.cfg.Now()); err != nil {
		return nil, err
	}
	if err := m.Revocations.Observe(ca.Certificate().Subject); err != nil {
		return nil, err
	}
	return ca, nil
}

// renewLoop keeps this node's certificate up to date until ctx ends.
func (m *Manager) renewLoop(ctx context.Context) {
	for running := true; running; running = retry.Sleep(ctx, renewInterval) {
		ca, err := m.readIssuer()
		if err != nil || m.Revocations.coversSelf() {
			continue
		}
		if err := m.renewCertificate(ca); err != nil {
			m.cfg.Log.Error("cannot renew this node's certificate; retrying every minute", "file", m.cfg.CertificateFile, "error", err)
		}
	}
}

// renewCertificate replaces this node's certificate once less than a third of the usual lifetime is
// left, if ca outlives it. The key and the host names stay the same.
func (m *Manager) renewCertificate(ca *authority.Authority) error {
	leaf, now := m.cfg.Certificate(), m.cfg.Now()
	due := leaf.NotAfter.Sub(now) < authority.LeafLifetime/3
	if m.cfg.CertificateFile == "" || !due || !ca.Certificate().NotAfter.After(leaf.NotAfter) {
		return nil
	}
	certPEM, err := ca.Sign(leaf.PublicKey, m.cfg.Self, certificateHosts(leaf)...)
	if err != nil {
		return err
	}
	if err := atomicfile.Rewrite(m.cfg.CertificateFile, certPEM); err != nil {
		return fmt.Errorf("write the certificate: %w", err)
	}
	m.cfg.Log.Info("renewed this node's certificate", "file", m.cfg.CertificateFile)
	return nil
}

// certificateHosts returns the DNS names and then the IP addresses of a certificate.
func certificateHosts(leaf *x509.Certificate) []string {
	hosts := slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// parseRequest parses a PKCS #10 request, and checks that its sender holds a key that the CA can sign.
func parseRequest(der []byte) (*x509.CertificateRequest, error) {
	csr, err := x509.ParseCertificateRequest(der)
	if err == nil {
		err = authority.CheckPublicKey(csr.PublicKey)
	}
	if err == nil {
		err = csr.CheckSignature()
	}
	if err != nil {
		return nil, adminrpc.Invalidf("certificate request: %v", err)
	}
	return csr, nil
}
