// Package authority implements a hub's certificate authority (CA). It issues certificates for nodes
// and agents, with their identity in a URI (see package identity). The root's key stays offline and
// signs only intermediates, which the nodes hold. The package stores nothing; callers persist the
// result of [Authority.Encode].
//
// Within proto, it may import platform/... and identity.
package authority

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/url"
	"strconv"
	"time"

	"github.com/entente-sync/entente/proto/identity"
)

// Lifetimes of certificates. No certificate outlives the one that signed it.
const (
	RootLifetime         = 10 * 365 * 24 * time.Hour
	IntermediateLifetime = 2 * 365 * 24 * time.Hour
	LeafLifetime         = 365 * 24 * time.Hour

	backdate = 5 * time.Minute // allows for clock skew
)

// Errors, to be matched with errors.Is.
var (
	// ErrMalformed is wrapped by errors about invalid keys or certificates.
	ErrMalformed = errors.New("malformed certificate authority")
	// ErrExpired means that the authority's own certificate has expired.
	ErrExpired = errors.New("the certificate authority has expired")
)

// Authority is a root or an intermediate, and signs certificates. Its key must be protected, because
// it can impersonate every agent and node. It is immutable.
type Authority struct {
	cert *x509.Certificate
	root *x509.Certificate // equal to cert for a root
	key  *ecdsa.PrivateKey
	now  func() time.Time
}

// Pair is a certificate, followed by its chain, and its private key, both PEM-encoded.
type Pair struct {
	CertPEM []byte
	KeyPEM  []byte
}

// String hides the key from logs.
func (Pair) String() string { return "certificate ***" }

// Format hides the key from every fmt verb.
func (p Pair) Format(w fmt.State, _ rune) { _, _ = io.WriteString(w, p.String()) }

// MarshalText hides the key from JSON and structured logs.
func (p Pair) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// New creates a root with a new key. name is its certificate's common name.
func New(name string, now func() time.Time) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	a := &Authority{cert: caTemplate(name), key: key, now: now}
	a.cert.MaxPathLen, a.cert.NotAfter = 1, now().Add(RootLifetime)
	if a.cert, err = a.create(a.cert, key.Public(), RootLifetime); err != nil {
		return nil, err
	}
	a.root = a.cert
	return a, nil
}

// NewIntermediate creates an intermediate with a new key. a must be a root.
func (a *Authority) NewIntermediate() (*Authority, error) {
	return a.NextIntermediate(pkix.Name{}, false, IntermediateLifetime)
}

// NextIntermediate is like NewIntermediate for the successor of the intermediate with the subject
// previous, which is zero if unknown. The result carries the revocation of previous or, with revoke, that
// of all earlier intermediates; see Revocations. It is valid for lifetime, or until the root expires.
func (a *Authority) NextIntermediate(previous pkix.Name, revoke bool, lifetime time.Duration) (*Authority, error) {
	if a.cert != a.root {
		return nil, fmt.Errorf("%w: only the root can sign an intermediate", ErrMalformed)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	template := caTemplate(a.root.Subject.CommonName + " issuer")
	template.MaxPathLenZero = true
	generation, minimum := generations(previous)
	if generation = max(generation+1, uint64(a.now().UnixMilli())); revoke {
		minimum = generation
	}
	template.Subject.SerialNumber = fmt.Sprintf("%d-%d", generation, minimum)
	cert, err := a.create(template, key.Public(), lifetime)
	if err != nil {
		return nil, err
	}
	return &Authority{cert: cert, root: a.root, key: key, now: a.now}, nil
}

func caTemplate(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, BasicConstraintsValid: true, IsCA: true,
	}
}

// Load restores an authority from the result of Encode. Both parts of p may be the same text with
// all the PEM blocks.
func Load(p Pair, now func() time.Time) (*Authority, error) {
	chain, err := ParseCertificates(p.CertPEM)
	if err != nil {
		return nil, err
	}
	key, err := ParseKey(p.KeyPEM)
	if err != nil {
		return nil, err
	}
	a := &Authority{cert: chain[0], root: chain[len(chain)-1], key: key, now: now}
	if !a.cert.IsCA || !key.PublicKey.Equal(a.cert.PublicKey) || a.cert.CheckSignatureFrom(a.root) != nil {
		return nil, fmt.Errorf("%w: not a CA certificate with its root and its ECDSA key", ErrMalformed)
	}
	return a, nil
}

// Encode returns the authority's key and its own certificate, which for an intermediate is followed
// by the root's.
func (a *Authority) Encode() (Pair, error) {
	keyPEM, err := encodeKey(a.key)
	return Pair{CertPEM: append(a.intermediatePEM(), a.CertPEM()...), KeyPEM: keyPEM}, err
}

// Certificate returns the authority's own certificate. The caller must not change it.
func (a *Authority) Certificate() *x509.Certificate { return a.cert }

// Root returns the certificate that peers trust. The caller must not change it.
func (a *Authority) Root() *x509.Certificate { return a.root }

// CertPEM returns the certificate that peers trust.
func (a *Authority) CertPEM() []byte { return EncodeCertificate(a.root) }

// Pool returns the certificate that peers trust, as a pool.
func (a *Authority) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(a.root)
	return pool
}

// intermediatePEM returns the authority's own certificate, or nil for a root.
func (a *Authority) intermediatePEM() []byte {
	if a.cert == a.root {
		return nil
	}
	return EncodeCertificate(a.cert)
}

// Issue creates a key and signs it; see Sign.
func (a *Authority) Issue(id identity.Identity, hosts ...string) (Pair, error) {
	key, keyPEM, err := NewKey()
	if err != nil {
		return Pair{}, err
	}
	certPEM, err := a.Sign(key.Public(), id, hosts...)
	return Pair{CertPEM: certPEM, KeyPEM: keyPEM}, err
}

// Sign returns a certificate for a P-256 key that is valid for LeafLifetime, and its intermediate,
// as PEM. A node's certificate is also valid for serving at hosts, which are DNS names or IP
// addresses. The caller must have verified that the requester holds the private key.
func (a *Authority) Sign(public crypto.PublicKey, id identity.Identity, hosts ...string) ([]byte, error) {
	template := leafTemplate(id)
	if _, serves := id.(identity.Node); serves {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	return a.signLeaf(template, public, LeafLifetime)
}

// SignAgent is like Sign for a certificate with the given lifetime, from which EnrolledMillis
// returns enrolledMillis.
func (a *Authority) SignAgent(public crypto.PublicKey, id identity.Agent, enrolledMillis int64, lifetime time.Duration) ([]byte, error) {
	template := leafTemplate(id)
	template.Subject.SerialNumber = strconv.FormatInt(enrolledMillis, 10)
	return a.signLeaf(template, public, lifetime)
}

// EnrolledMillis returns the Unix time in milliseconds at which the key of an agent's certificate was
// enrolled, or 0 if the certificate was issued without a token. Renewals keep this time, and
// revocations refer to it. It is the serialNumber attribute of the subject.
func EnrolledMillis(leaf *x509.Certificate) int64 {
	millis, err := strconv.ParseUint(leaf.Subject.SerialNumber, 10, 62)
	if err != nil {
		return 0
	}
	return int64(millis)
}

// Lifetime returns for how long a certificate was valid when it was issued.
func Lifetime(c *x509.Certificate) time.Duration { return c.NotAfter.Sub(c.NotBefore) - backdate }

// RenewTime returns the time at which two thirds of a certificate's lifetime have passed.
func RenewTime(c *x509.Certificate) time.Time { return c.NotAfter.Add(-Lifetime(c) / 3) }

func leafTemplate(id identity.Identity) *x509.Certificate {
	return &x509.Certificate{
		Subject:     pkix.Name{CommonName: id.String()},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		URIs:        []*url.URL{id.URI()},
	}
}

func (a *Authority) signLeaf(template *x509.Certificate, public crypto.PublicKey, lifetime time.Duration) ([]byte, error) {
	if err := CheckPublicKey(public); err != nil {
		return nil, err
	}
	cert, err := a.create(template, public, lifetime)
	if err != nil {
		return nil, err
	}
	return append(EncodeCertificate(cert), a.intermediatePEM()...), nil
}

// create sets the serial number and the validity of template, and signs it.
func (a *Authority) create(template *x509.Certificate, public crypto.PublicKey, lifetime time.Duration) (*x509.Certificate, error) {
	now := a.now()
	if !now.Before(a.cert.NotAfter) {
		return nil, fmt.Errorf("%w on %s", ErrExpired, a.cert.NotAfter.Format(time.DateOnly))
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	template.SerialNumber = serial
	template.NotBefore, template.NotAfter = now.Add(-backdate), now.Add(min(lifetime, a.cert.NotAfter.Sub(now)))
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, public, a.key)
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	return cert, nil
}

func pemOf(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
