package cluster

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// revocationInterval is the time between a node's checks of its intermediate's file for a revocation.
const revocationInterval = time.Second

// Revocations is what this node knows about revoked intermediates. It is not part of the log,
// which a thief of an intermediate can write to, and which needs a majority.
type Revocations struct {
	authority.Revocations
	cfg        *Config
	readIssuer func() (*authority.Authority, error) // observes the intermediate
}

func (r *Revocations) file() string {
	return filepath.Join(r.cfg.Dir, authority.RevocationsFile)
}

// Restore reads the stored revocations and that of the node's intermediate. Call it before the
// node accepts connections.
func (r *Revocations) Restore() error {
	_, _ = r.readIssuer() // a node can start without one
	return r.Load(r.file())
}

type nodeCertificateKey struct{}

// checkCaller refuses a node whose intermediate was revoked after it had connected.
func (r *Revocations) checkCaller(ctx context.Context) *adminrpc.Error {
	if leaf, ok := ctx.Value(nodeCertificateKey{}).(*x509.Certificate); ok && r.Check(leaf.Issuer) != nil {
		return adminrpc.Errorf(adminrpc.Denied, authority.ErrRevoked.Error(), "the intermediate CA of the calling node is revoked").
			WithHint("copy the new issuer.pem to that node")
	}
	return nil
}

func (r *Revocations) coversSelf() bool {
	return r.Check(r.cfg.Certificate().Issuer) != nil
}

// run stores each new revocation and moves this node to the new intermediate, until ctx ends.
func (r *Revocations) run(ctx context.Context) {
	var logged string
	for running := true; running; running = retry.Sleep(ctx, revocationInterval) {
		err := errors.Join(r.replaceRevokedCertificate(), r.Save(r.file()))
		if err == nil {
			logged = ""
		} else if err.Error() != logged {
			logged = err.Error()
			r.cfg.Log.Error("cannot complete the revocation of the intermediate CA; retrying", "code", authority.ErrRevoked.Error(), "error", err)
		}
	}
}

// replaceRevokedCertificate gives this node a new certificate if its own is revoked. The key is new too,
// because a thief of the intermediate may have copied it from the same disk.
func (r *Revocations) replaceRevokedCertificate() error {
	ca, err := r.readIssuer()
	if r.Minimum() == 0 || !r.coversSelf() {
		return nil
	}
	if err != nil {
		return fmt.Errorf("agents and nodes refuse this node until you copy the new intermediate CA to %s: %w", r.cfg.IssuerFile, err)
	}
	pair, err := ca.Issue(r.cfg.Self, certificateHosts(r.cfg.Certificate())...)
	if err != nil {
		return err
	}
	if err := atomicfile.Rewrite(r.cfg.KeyFile, pair.KeyPEM); err != nil {
		return fmt.Errorf("write this node's new key: %w; make the file writable", err)
	}
	if err := atomicfile.Rewrite(r.cfg.CertificateFile, pair.CertPEM); err != nil {
		return fmt.Errorf("write this node's new certificate: %w; make the file writable", err)
	}
	r.cfg.Log.Info("the intermediate CA was revoked; replaced this node's key and certificate", "file", r.cfg.CertificateFile)
	return nil
}
