package authority

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
)

// TLSConfig returns mutual TLS 1.3 settings that present p and require a peer certificate from the
// authority rootPEM. They work for both servers and clients. The caller must check the peer's role.
func TLSConfig(p Pair, rootPEM []byte) (*tls.Config, error) {
	cert, err := tls.X509KeyPair(p.CertPEM, p.KeyPEM)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(rootPEM) {
		return nil, fmt.Errorf("%w: no CA certificate found", ErrMalformed)
	}
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{cert},
		RootCAs:      pool,
		ClientCAs:    pool,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	}, nil
}
