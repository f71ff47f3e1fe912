package credentials

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/entente-sync/entente/proto/adminrpc"
	enrollv1 "github.com/entente-sync/entente/proto/entente/enroll/v1"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

const (
	// pendingDirName holds new credentials until they are complete, which certFile marks.
	pendingDirName = "credentials.new"
	// oldDirName holds the credentials that the last Join replaced.
	oldDirName = "credentials.old"
	// tokenFile holds a hash of the token for which the key was made.
	tokenFile = "token"
)

// JoinMode selects what Join does with the credentials that a data directory has already.
type JoinMode int

// The modes of Join. Each creates a new TLS key.
const (
	// JoinNew requires that there are none.
	JoinNew JoinMode = iota
	// JoinAgain keeps the recovery key.
	JoinAgain
	// JoinRekey keeps Recovery.Seed and replaces Recovery.Identity, as is necessary after a theft. It
	// needs the whole recovery key in JoinOptions.Recovery.
	JoinRekey
)

// JoinOptions configures Join.
type JoinOptions struct {
	Token agenttoken.Token
	Hub   Hub
	Mode  JoinMode
	// Recovery is the agent's earlier recovery key, or nil. It takes the place of credentials that
	// were lost.
	Recovery *Recovery
	// ReplaceKeys allows keys other than those with which the agent last joined, which partners then
	// treat as revoked. Otherwise the hub refuses them with enroll.other_keys. JoinRekey implies it.
	ReplaceKeys bool
	// AtRest encrypts the keys on disk. It may be nil.
	AtRest *FileKey
}

// Join creates keys in a data directory, and exchanges a token for their certificate. Only the public
// TLS key and the fingerprint of the other keys leave the machine, and the token is sent only to a
// node of the hub that it pins.
//
// The credentials change at once and only on success. Join may be repeated with the same token after
// a failure or a crash; after a success, it then returns the existing credentials. The agent must not
// be running. Errors that users can fix are of type *adminrpc.Error or come from Load.
func Join(ctx context.Context, dataDir string, o JoinOptions) (*Credentials, error) {
	pending := filepath.Join(dataDir, pendingDirName)
	if exists(filepath.Join(pending, certFile)) { // an earlier call was interrupted at the end
		if err := install(dataDir); err != nil {
			return nil, err
		}
	}
	old, err := Load(dataDir, o.AtRest)
	if err != nil && !errors.Is(err, ErrMissing) {
		return nil, err
	}
	if old != nil && madeFor(old.dir, o.Token) && (o.Recovery == nil || o.Recovery.Seed == old.Recovery.Seed) {
		if o.Recovery != nil {
			old.Recovery.Offline = o.Recovery.Offline
		}
		return old, nil
	}
	recovery, err := o.recovery(dataDir, old)
	if err != nil {
		return nil, err
	}
	keyPEM, err := pendingKey(pending, o.Token, o.AtRest)
	if err != nil {
		return nil, err
	}
	fingerprint := recovery.identityOf(o.Token.Agent).Public().Fingerprint()
	var revocations authority.Revocations
	revocations.Raise(o.Token.MinGeneration)
	if old != nil && old.HasRoot(o.Token.Pin) {
		revocations.Raise(old.revocations.Minimum())
	}
	certPEM, root, err := o.enroll(ctx, keyPEM, fingerprint, &revocations)
	if err != nil {
		return nil, err
	}
	if err := revocations.Save(filepath.Join(pending, authority.RevocationsFile)); err != nil {
		return nil, err
	}
	if err := setUnused(pending, old == nil && o.Recovery == nil || IsUnused(dataDir)); err != nil {
		return nil, err
	}
	err = writeFiles(pending, o.AtRest, file{identityFile, recovery.stored()}, file{formerFile, o.former(old)},
		file{rootFile, authority.EncodeCertificate(root)}, file{certFile, certPEM})
	if err != nil {
		return nil, err
	}
	if err := install(dataDir); err != nil {
		return nil, err
	}
	c, err := Load(dataDir, o.AtRest)
	if err != nil {
		return nil, err
	}
	c.Recovery = recovery
	return c, nil
}

// Exist reports whether a data directory has credentials, or complete ones that Join will install.
func Exist(dataDir string) bool {
	return exists(Dir(dataDir)) || exists(filepath.Join(dataDir, pendingDirName, certFile))
}

// recovery returns the recovery key of the new credentials. old may be nil.
func (o *JoinOptions) recovery(dataDir string, old *Credentials) (Recovery, error) {
	refuse := func(format string, args ...any) *adminrpc.Error {
		return adminrpc.Refusedf("agent.keys_exist", format+"; nothing was changed and the token was not used", args...)
	}
	base := o.Recovery
	switch {
	case old == nil && base == nil && o.Mode == JoinNew:
		return NewRecovery(), nil
	case old == nil && base == nil:
		return Recovery{}, adminrpc.Refusedf(ErrMissing.Error(), "%s has no keys to keep; the token was not used", dataDir).
			WithHint("run this in the agent's directory, or pass its recovery key").WithCommand("add --recovery-key-file")
	case old == nil:
	case old.Agent != o.Token.Agent:
		return Recovery{}, refuse("%s belongs to agent %s/%s, but the token to %s/%s", dataDir, old.Agent.Site, old.Agent.Name, o.Token.Agent.Site, o.Token.Agent.Name).
			WithHint("choose another directory").WithCommand("add --dir")
	case base != nil && base.Seed != old.Recovery.Seed: // the store belongs to the other key too
		return Recovery{}, refuse("%s was set up with another recovery key", dataDir).
			WithCommand("to go back to the key in --recovery-key-file, move %s away, and run this with an unused token and --replace-keys", dataDir)
	case o.Mode == JoinNew:
		return Recovery{}, refuse("%s has keys already", dataDir).
			WithCommand("add --rejoin to keep the keys that partners know, or --rekey to replace them after a theft")
	case base == nil:
		base = &old.Recovery
	}
	switch {
	case o.Mode != JoinRekey:
		return *base, nil
	case !base.HasOffline():
		return Recovery{}, adminrpc.Refusedf(ErrRecovery.Error(), "new keys need the recovery key, which is not in the agent's directory; the token was not used").
			WithCommand("pass the key that entente agent init printed with --recovery-key-file; without it, join as a new member with another site name")
	case old != nil:
		return base.rekeyed(old.Recovery.Succession.Generation), nil
	}
	return base.rekeyed(0), nil
}

// former returns the content of formerFile for the new credentials. old may be nil.
func (o *JoinOptions) former(old *Credentials) (lines []byte) {
	if old != nil {
		lines = bytes.Clone(old.files[formerFile])
	}
	if o.Mode != JoinRekey {
		return lines
	}
	if old != nil && old.Recovery.Identity != o.Recovery.Identity {
		lines = append(lines, old.Recovery.stored()...)
	}
	return append(lines, o.Recovery.stored()...)
}

func tokenHash(token agenttoken.Token) []byte {
	return fmt.Appendf(nil, "%x\n", sha256.Sum256(token.Secret[:]))
}

// madeFor reports whether the key in dir was made for token.
func madeFor(dir string, token agenttoken.Token) bool {
	stored, err := os.ReadFile(filepath.Join(dir, tokenFile))
	return err == nil && bytes.Equal(stored, tokenHash(token))
}

// pendingKey returns the TLS key for a token. It is on disk before the token is used, because the hub
// accepts a retry only with the same key.
func pendingKey(dir string, token agenttoken.Token, atRest *FileKey) (keyPEM []byte, err error) {
	if madeFor(dir, token) {
		return atRest.ReadFile(filepath.Join(dir, keyFile))
	}
	if _, keyPEM, err = authority.NewKey(); err != nil {
		return nil, err
	}
	return keyPEM, writeFiles(dir, atRest, file{keyFile, keyPEM}, file{tokenFile, tokenHash(token)})
}

// enroll redeems a token, and returns the certificate and the hub's root.
func (o *JoinOptions) enroll(ctx context.Context, keyPEM []byte, fingerprint ledger.Fingerprint, revocations *authority.Revocations) (certPEM []byte, root *x509.Certificate, err error) {
	token := o.Token
	key, err := authority.ParseKey(keyPEM)
	if err != nil {
		return nil, nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, nil, fmt.Errorf("create certificate request: %w", err)
	}
	var pinned atomic.Pointer[x509.Certificate] // the dialer may try two paths at once
	settings := &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, //nolint:gosec // replaced by VerifyConnection
		VerifyConnection: func(state tls.ConnectionState) error {
			root, err := verifyPinned(state.PeerCertificates, token.Pin, revocations)
			if err == nil {
				pinned.Store(root)
			}
			return err
		},
	}
	req := &enrollv1.EnrollRequest{
		Site: string(token.Agent.Site), Agent: string(token.Agent.Name), TokenSecret: token.Secret[:], CertificateRequest: csr, Fingerprint: fingerprint[:],
		ReplaceKeys: o.ReplaceKeys || o.Mode == JoinRekey,
	}
	err = o.Hub.call(ctx, settings, func(ctx context.Context, client enrollv1.CertificateServiceClient) error {
		resp, err := client.Enroll(ctx, req)
		if err != nil {
			return err
		}
		roots := x509.NewCertPool()
		roots.AddCert(pinned.Load())
		certPEM = resp.Certificate
		_, err = checkIssued(certPEM, keyPEM, token.Agent, roots)
		return err
	})
	return certPEM, pinned.Load(), err
}

// install replaces the credentials with the complete ones in the pending directory.
func install(dataDir string) error {
	if old := filepath.Join(dataDir, oldDirName); exists(Dir(dataDir)) {
		if err := os.RemoveAll(old); err != nil {
			return err
		}
		if err := atomicfile.Rename(Dir(dataDir), old); err != nil {
			return err
		}
	}
	if err := atomicfile.Rename(filepath.Join(dataDir, pendingDirName), Dir(dataDir)); err != nil {
		return err
	}
	return atomicfile.SyncDir(dataDir)
}

// exists reports false only if path is known to be missing.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
