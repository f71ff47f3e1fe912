package authority

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/proto/identity"
)

// readMax is how long a handshake waits for the files: a disk may hang.
const readMax = 100 * time.Millisecond

// EnableReload makes settings of Peer ask read at each handshake, and show what it returns
// if that is a valid certificate of the same holder and authority, with its key.
// Otherwise the one before stays, and log is told once. Whom settings trust does not
// change. A server must drop settings.Certificates, which crypto/tls prefers.
func EnableReload(settings *tls.Config, read func() (Pair, error), log *slog.Logger) {
	r := &renewal{read: read, roots: settings.RootCAs, log: log}
	r.current.Store(&settings.Certificates[0])
	settings.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return r.get(), nil }
	settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return r.get(), nil }
}

type renewal struct {
	read    func() (Pair, error)
	roots   *x509.CertPool
	log     *slog.Logger
	current atomic.Pointer[tls.Certificate]

	reading sync.Mutex
	taken   []byte // PEM of current; under reading
	said    string // what was wrong last; under reading
}

func (r *renewal) get() *tls.Certificate {
	if r.reading.TryLock() {
		done := make(chan struct{})
		go func() {
			defer close(done)
			defer r.reading.Unlock()
			if err := r.take(); err == nil {
				r.said = ""
			} else if err.Error() != r.said {
				r.said = err.Error()
				r.log.Warn("the certificate's files are of no use; the certificate before stays in force", "error", err)
			}
		}()
		select {
		case <-done:
		case <-time.After(readMax):
		}
	}
	return r.current.Load()
}

func (r *renewal) take() error {
	p, err := r.read()
	if err != nil || bytes.Equal(p.CertPEM, r.taken) {
		return err
	}
	cert, err := tls.X509KeyPair(p.CertPEM, p.KeyPEM)
	if err != nil {
		return err
	}
	if old := r.current.Load().Leaf; !cert.Leaf.Equal(old) {
		if err := r.follows(&cert, old); err != nil {
			return err
		}
		r.current.Store(&cert)
		r.log.Info("a new certificate is in force", "ends", cert.Leaf.NotAfter)
	}
	r.taken = p.CertPEM
	return nil
}

// follows says why cert cannot take the place of old.
func (r *renewal) follows(cert *tls.Certificate, old *x509.Certificate) error {
	leaf := cert.Leaf
	who, err := identity.FromCertificate(leaf)
	if err != nil {
		return err
	}
	if self, err := identity.FromCertificate(old); err != nil || who != self {
		return fmt.Errorf("it is for %s, but this is %s", who, self)
	}
	// Verify would name the moment, and so say something new each time.
	if now := time.Now(); now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return fmt.Errorf("it is valid from %s to %s", leaf.NotBefore, leaf.NotAfter)
	}
	between := x509.NewCertPool()
	for _, raw := range cert.Certificate[1:] {
		c, err := x509.ParseCertificate(raw)
		if err != nil {
			return err
		}
		between.AddCert(c)
	}
	_, err = leaf.Verify(x509.VerifyOptions{Roots: r.roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}
