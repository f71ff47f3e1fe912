package enroll

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

// Files in a CADir.
const (
	caCertFile = "ca.crt"
	caKeyFile  = "ca.key"
	hubIDFile  = "hub.id"
)

// CADir is a directory that holds a hub's certificate authority and ID. Its methods
// never overwrite a file.
type CADir string

func (d CADir) path(name string) string { return filepath.Join(string(d), name) }

// Create generates a hub ID and a CA, and writes them to the directory.
func (d CADir) Create() (hubID string, ca *authority.Authority, err error) {
	var id command.HubID
	_, _ = rand.Read(id[:]) // never fails
	if ca, err = authority.New("Entente hub "+id.String(), time.Now); err != nil {
		return "", nil, err
	}
	pair, err := ca.Encode()
	if err != nil {
		return "", nil, err
	}
	return id.String(), ca, createFiles(string(d),
		file{caKeyFile, pair.KeyPEM, 0o600}, file{caCertFile, pair.CertPEM, 0o644}, file{hubIDFile, []byte(id.String() + "\n"), 0o644})
}

// Files returns the paths of the files that Create writes.
func (d CADir) Files() []string {
	return []string{d.path(caCertFile), d.path(caKeyFile), d.path(hubIDFile)}
}

// HubID reads the hub ID.
func (d CADir) HubID() (string, error) {
	id, err := os.ReadFile(d.path(hubIDFile))
	return strings.TrimSpace(string(id)), err
}

// Load reads the CA.
func (d CADir) Load() (*authority.Authority, error) {
	cert, err := os.ReadFile(d.path(caCertFile))
	if err != nil {
		return nil, err
	}
	key, err := os.ReadFile(d.path(caKeyFile))
	if err != nil {
		return nil, err
	}
	return authority.Load(authority.Pair{CertPEM: cert, KeyPEM: key}, time.Now)
}

// Issue writes a new certificate and key to name.crt and name.key in the directory.
func (d CADir) Issue(name string, id identity.Identity, hosts ...string) error {
	ca, err := d.Load()
	if err != nil {
		return err
	}
	pair, err := ca.Issue(id, hosts...)
	if err != nil {
		return err
	}
	return createFiles(string(d), file{name + ".key", pair.KeyPEM, 0o600}, file{name + ".crt", pair.CertPEM, 0o644})
}

type file struct {
	name    string
	content []byte
	mode    os.FileMode
}

// createFiles creates dir and writes files to it. It fails at the first one that
// exists, because an overwritten key cannot be recovered.
func createFiles(dir string, files ...file) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, f := range files {
		out, err := os.OpenFile(filepath.Join(dir, f.name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, f.mode)
		if err != nil {
			return err
		}
		_, err = out.Write(f.content)
		if err := errors.Join(err, out.Sync(), out.Close()); err != nil {
			return err
		}
	}
	return nil
}
