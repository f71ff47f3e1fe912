// Package config loads the configuration files of agents and hub nodes, and the pacts, bindings and
// certificates that they refer to. Start with LoadAgent or LoadHub. Errors in a file wrap
// ErrInvalid and include the line and column.
package config

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/entente-sync/entente/agent/atrest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ErrInvalid is wrapped by every error that a configuration file causes.
var ErrInvalid = errors.New("invalid configuration")

// maxSecretBytes limits the size of a secret file.
const maxSecretBytes = 64 << 10

// reader loads a configuration file and the files that it refers to, whose paths are relative to
// its directory. In its methods, "at" is the YAML path to which errors are attributed.
type reader struct {
	doc      *yamlfile.Document
	dir      string
	findings []yamlfile.Finding
	stamps   fileStamps        // the files whose change causes a reload; nil if none does
	envPaths map[string]string // the path that each possible environment variable sets

	// The result of the method key.
	keyLoaded bool
	loadedKey *atrest.Key
	keyErr    error
}

// parse parses a configuration file for the struct type t, with overrides from the environment.
func parse(path string, t reflect.Type) (*reader, error) {
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return parseText(path, src, t)
}

// parseText is like parse for a file whose content is src.
func parseText(path string, src []byte, t reflect.Type) (*reader, error) {
	doc, findings := yamlfile.Parse(path, src)
	if doc == nil {
		return nil, invalid(findings)
	}
	r := &reader{doc: doc, dir: filepath.Dir(path), envPaths: map[string]string{}}
	r.applyEnv("", t)
	return r, nil
}

// open decodes a configuration file into out, with overrides from the environment.
func open(path, kind string, out any) (*reader, error) {
	r, err := parse(path, reflect.TypeOf(out).Elem())
	if err != nil {
		return nil, err
	}
	switch got := r.doc.Kind(); {
	case kind == KindAgent && got == KindHub:
		return nil, fmt.Errorf("%w: %s is a hub's file, not an agent's; use a hub command, such as entente hub members -f %[2]s", ErrInvalid, path)
	case kind == KindHub && got == KindAgent:
		return nil, fmt.Errorf("%w: %s is an agent's file, not a hub's; use an agent command, such as entente status -f %[2]s", ErrInvalid, path)
	}
	if findings := r.doc.Decode(kind, out); len(findings) > 0 {
		return nil, invalid(findings)
	}
	return r, nil
}

// err returns all findings as one error.
func (r *reader) err() error {
	findings := append(r.doc.Findings(), r.findings...)
	if len(findings) == 0 {
		return nil
	}
	return invalid(findings)
}

func invalid(findings []yamlfile.Finding) error {
	return fmt.Errorf("%w: %w", ErrInvalid, yamlfile.Err(findings))
}

// path resolves p relative to the configuration file.
func (r *reader) path(p string) string {
	if p == "" || filepath.IsAbs(p) {
		return p
	}
	return filepath.Join(r.dir, p)
}

// read returns the content of a file, or records a finding.
func (r *reader) read(at, p string) ([]byte, bool) {
	src, err := os.ReadFile(r.path(p))
	if err != nil {
		r.doc.Fail("config.file", at, adviceFile, "cannot be read: %v", err)
		return nil, false
	}
	return src, true
}

// address validates an optional HOST:PORT.
func (r *reader) address(at, address string) {
	if address == "" {
		return
	}
	if _, port, err := net.SplitHostPort(address); err != nil || port == "" {
		r.doc.Fail("yaml.value", at, "write HOST:PORT", "%q is not a valid address", address)
	}
}

// tlsFiles holds the paths of a certificate, its key and the trusted CA.
type tlsFiles struct {
	Cert string `yaml:"cert,required" doc:"PEM file with the certificate; a renewal applies without a restart"`
	Key  string `yaml:"key,required" doc:"PEM file with the certificate's private key"`
	CA   string `yaml:"ca,required" doc:"PEM file with the hub's CA certificate"`
}

// load returns the key pair and the CA certificate.
func (f tlsFiles) load(r *reader, at string) (authority.Pair, []byte) {
	cert, _ := r.read(at+"/cert", f.Cert)
	key, _ := r.read(at+"/key", f.Key)
	ca, _ := r.read(at+"/ca", f.CA)
	return authority.Pair{CertPEM: cert, KeyPEM: key}, ca
}

// reloadOnChange makes settings reload the certificate and key when their files change. log may be
// nil.
func (f tlsFiles) reloadOnChange(r *reader, settings *tls.Config, log *slog.Logger) {
	certFile, keyFile := r.path(f.Cert), r.path(f.Key)
	authority.EnableReload(settings, func() (authority.Pair, error) {
		cert, certErr := os.ReadFile(certFile)
		key, keyErr := os.ReadFile(keyFile)
		return authority.Pair{CertPEM: cert, KeyPEM: key}, errors.Join(certErr, keyErr)
	}, cmp.Or(log, slog.New(slog.DiscardHandler)).With("file", certFile))
}

// secretFile refers to a file that holds a credential. Secrets never appear in the configuration
// itself or in the environment.
type secretFile struct {
	File string `yaml:"file,required" doc:"file with the secret; it should be readable only by its owner"`
}

func (s secretFile) load(r *reader, at string) connectors.Secret {
	text, err := readSecret(r.path(s.File), nil)
	if err != nil {
		advice := "put the credential into " + r.path(s.File)
		if errors.Is(err, errUnreadable) {
			advice = adviceFile
		}
		r.doc.Fail("config.file", at+"/file", advice, "%v", err)
	}
	return connectors.NewSecret(text)
}

var errUnreadable = errors.New("cannot be read")

// readSecret reads a credential and removes trailing newlines.
func readSecret(path string, key *atrest.Key) (string, error) {
	src, err := key.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errUnreadable, err)
	}
	text := strings.TrimRight(string(src), "\r\n")
	if text == "" || len(text) > maxSecretBytes {
		return "", fmt.Errorf("contains %d bytes, want 1 to %d", len(text), maxSecretBytes)
	}
	return text, nil
}
