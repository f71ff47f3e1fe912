package credentials

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	dirName      = "credentials"
	keyFile      = "agent.key"
	certFile     = "agent.crt"
	rootFile     = "ca.crt"
	identityFile = "identity.key"
	formerFile   = "former.key"
	unusedFile   = "unused"
)

// Errors of Load. The text of each is its error code.
var (
	// ErrMissing means that the agent has not joined a hub.
	ErrMissing = errors.New("agent.not_enrolled")
	// ErrDamaged means that a file is missing, unreadable or malformed.
	ErrDamaged = errors.New("agent.credentials")
	// ErrNewer means that a newer version has written the files.
	ErrNewer = errors.New("data.newer")
)

// Credentials are the loaded files. They are safe for concurrent use.
type Credentials struct {
	// Agent is the identity in the certificate.
	Agent identity.Agent
	// Recovery is the agent's recovery key. Only the result of Join can have its offline part.
	Recovery Recovery

	former   []Recovery
	dir      string
	atRest   *FileKey
	roots    *x509.CertPool
	current  atomic.Pointer[tls.Certificate]
	renewErr atomic.Pointer[error] // result of the last renewal; nil before the first

	revocations authority.Revocations
	revoked     chan struct{} // tells the Renewer of a new revocation

	files   map[string][]byte // as they were loaded, by name
	pending bool              // Install has yet to copy files to dir
	unused  bool              // the result of IsUnused after Install
}

// Dir returns the directory that holds the credentials of the agent with the given data directory.
func Dir(dataDir string) string { return filepath.Join(dataDir, dirName) }

// HubDir returns the directory that takes the place of the data directory for the credentials of a
// further hub.
func HubDir(dataDir, hub string) string { return filepath.Join(dataDir, "hubs", hub) }

// Load reads the credentials in a data directory. It accepts an expired certificate, which can
// still be renewed. atRest may be nil. Its errors wrap ErrMissing, ErrDamaged or ErrNewer.
func Load(dataDir string, atRest *FileKey) (*Credentials, error) {
	dir := Dir(dataDir)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s does not exist; ask the hub's operator for a token, and run entente agent init", ErrMissing, dir)
	}
	c, err := load(dir, atRest)
	switch {
	case errors.Is(err, crdt.ErrNewer):
		return nil, fmt.Errorf("%w: %s was written by a newer version of Entente; nothing was changed; run the newer version", ErrNewer, dir)
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%w: %w; run the command as the user that owns %s, or change its owner", ErrDamaged, err, dataDir)
	case err != nil:
		return nil, fmt.Errorf("%w: %s: %w; restore the directory from a backup, or move it away and run "+
			"entente agent init with a new token and the recovery key", ErrDamaged, dir, err)
	}
	return c, nil
}

// CheckFormat returns an error that wraps crdt.ErrNewer if the keys in a data directory have a newer format. It changes
// nothing. Load reports all other problems.
func CheckFormat(dataDir string, atRest *FileKey) error {
	path := filepath.Join(Dir(dataDir), identityFile)
	text, _ := atRest.ReadFile(path)
	if _, err := ParseRecovery(string(text)); errors.Is(err, crdt.ErrNewer) {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// CheckKey returns ErrNoFileKey or ErrWrongFileKey if the credentials in dir, which is the result
// of Dir or a provided directory, need another key. Load reports all other problems.
func CheckKey(dir string, atRest *FileKey) error {
	for _, name := range []string{keyFile, identityFile} {
		if _, err := atRest.ReadFile(filepath.Join(dir, name)); errors.Is(err, ErrNoFileKey) || errors.Is(err, ErrWrongFileKey) {
			return err
		}
	}
	return nil
}

func load(dir string, atRest *FileKey) (*Credentials, error) {
	files := map[string][]byte{}
	for _, name := range []string{keyFile, certFile, rootFile, identityFile, formerFile} {
		content, err := atRest.ReadFile(filepath.Join(dir, name))
		if err != nil && (name != formerFile || !errors.Is(err, fs.ErrNotExist)) {
			return nil, err
		}
		files[name] = content
	}
	settings, err := authority.TLSConfig(authority.Pair{CertPEM: files[certFile], KeyPEM: files[keyFile]}, files[rootFile])
	if err != nil {
		return nil, err
	}
	c := &Credentials{dir: dir, atRest: atRest, files: files, roots: settings.RootCAs}
	c.current.Store(&settings.Certificates[0])
	c.revoked = make(chan struct{}, 1)
	if err := c.revocations.Load(filepath.Join(dir, authority.RevocationsFile)); err != nil {
		return nil, err
	}
	if c.Agent, err = identity.AgentFromCertificate(c.Certificate().Leaf); err != nil {
		return nil, err
	}
	if c.Recovery, err = ParseRecovery(string(files[identityFile])); err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(files[formerFile])) {
		former, err := ParseRecovery(line)
		if err != nil {
			return nil, err
		}
		c.former = append(c.former, former)
	}
	return c, nil
}

// Issue writes and loads credentials that ca signs directly, without a token. It is for tests and
// for hubs that run in the same process. It replaces existing credentials, and marks the recovery key
// as unused.
func Issue(dataDir string, ca *authority.Authority, agent identity.Agent, recovery Recovery) (*Credentials, error) {
	pair, err := ca.Issue(agent)
	if err != nil {
		return nil, err
	}
	err = writeFiles(Dir(dataDir), nil, file{identityFile, recovery.stored()}, file{keyFile, pair.KeyPEM},
		file{rootFile, ca.CertPEM()}, file{unusedFile, nil}, file{certFile, pair.CertPEM})
	if err != nil {
		return nil, err
	}
	return Load(dataDir, nil)
}

// IsUnused reports whether the recovery key in a data directory is known never to have had a store.
// Otherwise an empty store replaces a lost one.
func IsUnused(dataDir string) bool {
	_, err := os.Stat(filepath.Join(Dir(dataDir), unusedFile))
	return err == nil
}

// SetUnused sets the result of [IsUnused] durably.
func SetUnused(dataDir string, unused bool) error { return setUnused(Dir(dataDir), unused) }

func setUnused(dir string, unused bool) error {
	if unused {
		return writeFiles(dir, nil, file{unusedFile, nil})
	}
	path := filepath.Join(dir, unusedFile)
	if !exists(path) {
		return nil
	}
	if err := os.Remove(path); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// Certificate returns the current certificate with its key and Leaf. The caller must not change it.
func (c *Credentials) Certificate() *tls.Certificate { return c.current.Load() }

// Expiry returns when the current certificate and the root CA that it chains to expire, and the lifetime
// of the former. root is zero if the file of the CA has no certificate.
func (c *Credentials) Expiry() (agent, root time.Time, lifetime time.Duration) {
	if block, _ := pem.Decode(c.files[rootFile]); block != nil {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil {
			root = ca.NotAfter
		}
	}
	leaf := c.Certificate().Leaf
	return leaf.NotAfter, root, authority.Lifetime(leaf)
}

// HasRoot reports whether the hub's root certificate has the given SHA-256 hash, as in a token.
func (c *Credentials) HasRoot(pin [sha256.Size]byte) bool {
	block, _ := pem.Decode(c.files[rootFile])
	return block != nil && sha256.Sum256(block.Bytes) == pin
}

// TLSConfig returns new client settings for the hub: TLS 1.3 to any node under the hub's root,
// whatever its host name. Each handshake presents the certificate that is current at that time.
func (c *Credentials) TLSConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, RootCAs: c.roots, Certificates: []tls.Certificate{*c.Certificate()},
		InsecureSkipVerify:   true, //nolint:gosec // replaced by VerifyConnection
		VerifyConnection:     c.verifyConnection,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.Certificate(), nil },
	}
}

func (c *Credentials) verifyConnection(state tls.ConnectionState) error {
	before := c.revocations.Minimum()
	err := verifyNode(state.PeerCertificates, c.roots, &c.revocations)
	if c.revocations.Minimum() != before {
		retry.Wake(c.revoked)
	}
	return err
}

type file struct {
	name    string
	content []byte
}

// writeFiles creates dir and writes each file atomically, in order.
func writeFiles(dir string, atRest *FileKey, files ...file) error {
	if err := atomicfile.MakeDirs(dir); err != nil {
		return err
	}
	for _, f := range files {
		write := atomicfile.WriteFile
		if filepath.Ext(f.name) == ".key" {
			write = atRest.WriteFile
		}
		if err := write(filepath.Join(dir, f.name), f.content); err != nil {
			return err
		}
	}
	return nil
}

// Identity returns the keys with which the agent signs, and unwraps the keys of its pacts.
func (c *Credentials) Identity() *ledger.Identity {
	return c.Recovery.identityOf(c.Agent)
}

// Former returns the keys that Join has replaced in the mode JoinRekey.
func (c *Credentials) Former() (all []*ledger.Identity) {
	for _, r := range c.former {
		all = append(all, r.identityOf(c.Agent))
	}
	return all
}
