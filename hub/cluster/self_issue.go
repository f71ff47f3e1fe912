package cluster

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/recovery"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Files in a node's directory.
const (
	nodeKeyFile  = "node.key"
	nodeCertFile = "node.crt"
)

// suffixBytes is the length of the random part of a node's name.
const suffixBytes = 5

// NewMemberName returns base with a random suffix, such as "hub-0-k3x7q". A node chooses its name
// once for each directory. After the loss of that directory it is therefore a new member, and not a
// voter that has forgotten its votes.
func NewMemberName(base string) string {
	return base + "-" + strings.ToLower(rand.Text()[:suffixBytes])
}

// BaseName is the inverse of NewMemberName. It returns a name without such a suffix unchanged.
func BaseName(name string) string {
	if cut := len(name) - suffixBytes - 1; cut > 0 && name[cut] == '-' {
		return name[:cut]
	}
	return name
}

// CheckBaseName fails unless NewMemberName makes a valid node name of base.
func CheckBaseName(base string) error {
	const limit = crdt.NameBytesMax - suffixBytes - 1
	if _, err := crdt.ParseAgentName(base); err != nil || len(base) > limit { // node names follow the rules for agent names
		return fmt.Errorf("invalid node name %.80q: use 1 to %d lower-case letters, digits and inner hyphens", base, limit)
	}
	return nil
}

// SelfIssuer gives a node its credentials. It writes only to Dir.
type SelfIssuer struct {
	CA CADir
	// Dir holds the node's key and certificate, and DataDir.
	Dir string
	// Name is the node's base name; see NewMemberName.
	Name string
	// Hosts are the DNS names and IP addresses at which agents reach the node.
	Hosts []string
}

// DataDir returns the node's data directory.
func (s SelfIssuer) DataDir() string { return filepath.Join(s.Dir, "data") }

// CertFile returns the path of the node's certificate.
func (s SelfIssuer) CertFile() string { return filepath.Join(s.Dir, nodeCertFile) }

// KeyFile returns the path of the node's key.
func (s SelfIssuer) KeyFile() string { return filepath.Join(s.Dir, nodeKeyFile) }

// Ensure creates the key and the certificate on the first start. Later it replaces the certificate
// if that has expired, lacks one of Hosts or is for another key. It fails if Dir belongs to another
// node, or has data of another hub.
func (s SelfIssuer) Ensure() error {
	hubID, err := s.CA.HubID()
	if err != nil {
		return err
	}
	id, leaf, err := s.current()
	switch {
	case errors.Is(err, fs.ErrNotExist) && recovery.IsEmpty(s.DataDir()):
		id = identity.Node{Hub: hubID, Name: NewMemberName(s.Name)}
		if err := s.createKey(); err != nil {
			return err
		}
	case err != nil:
		return err
	case id.Hub != hubID && !s.neverJoined():
		return fmt.Errorf("%s belongs to hub %s, but the CA in %s to hub %s; use that hub's CA, or empty the directory to discard its data",
			s.Dir, id.Hub, s.CA, hubID)
	case BaseName(id.Name) != s.Name:
		return fmt.Errorf("%s belongs to node %s, but this node is %s", s.Dir, id.Name, s.Name)
	case id.Hub != hubID:
		id.Hub = hubID
	case s.isUsable(leaf):
		return nil
	}
	return s.sign(id)
}

// isUsable reports whether the node can keep its certificate. The key differs after a crash in the
// middle of a revocation, which replaces both files.
func (s SelfIssuer) isUsable(leaf *x509.Certificate) bool {
	_, err := tls.LoadX509KeyPair(s.CertFile(), s.KeyFile())
	lacksHost := slices.ContainsFunc(s.Hosts, func(host string) bool { return leaf.VerifyHostname(host) != nil })
	return err == nil && !lacksHost && time.Now().Before(leaf.NotAfter)
}

// neverJoined reports whether the node has certainly neither stored a log entry nor voted.
func (s SelfIssuer) neverJoined() bool {
	if recovery.IsEmpty(s.DataDir()) {
		return true
	}
	node, err := recovery.OpenSurvivor(s.DataDir(), 0)
	if err != nil {
		return false
	}
	empty := node.LastIndex == 0 && node.Term == 0
	return node.Close() == nil && empty
}

func (s SelfIssuer) current() (identity.Node, *x509.Certificate, error) {
	text, err := os.ReadFile(s.CertFile())
	if err != nil {
		return identity.Node{}, nil, err
	}
	chain, err := authority.ParseCertificates(text)
	if err != nil {
		return identity.Node{}, nil, fmt.Errorf("%s: %w", s.CertFile(), err)
	}
	id, err := identity.NodeFromCertificate(chain[0])
	return id, chain[0], err
}

func (s SelfIssuer) createKey() error {
	_, keyPEM, err := authority.NewKey()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(s.KeyFile(), keyPEM)
}

func (s SelfIssuer) sign(id identity.Node) error {
	ca, err := s.CA.Load()
	if err != nil {
		return fmt.Errorf("%s: %w", s.CA.path(IssuerFile), err)
	}
	if ca.Certificate().Equal(ca.Root()) || time.Now().After(ca.Certificate().NotAfter) {
		return fmt.Errorf("%s is not a valid intermediate CA; run entente hub cert renew", s.CA.path(IssuerFile))
	}
	keyPEM, err := os.ReadFile(s.KeyFile())
	if err != nil {
		return err
	}
	key, err := authority.ParseKey(keyPEM)
	if err != nil {
		return fmt.Errorf("%s: %w", s.KeyFile(), err)
	}
	certPEM, err := ca.Sign(key.Public(), id, s.Hosts...)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(s.CertFile(), certPEM)
}
