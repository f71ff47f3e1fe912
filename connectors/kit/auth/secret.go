// Package auth provides the credentials of a connection: secrets that are read
// from files, a durable store for refresh tokens, OAuth 2.0 access tokens, and
// the interactive login. Package httpx uses it to authenticate requests.
//
// Within connectors, it may import connectors and transport.
package auth

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

const (
	maxSecretBytes = 64 << 10
	// mtimeResolution covers the coarsest file systems. A file that is younger
	// than this can change again without a new modification time.
	mtimeResolution = 2 * time.Second
)

// FileSecret returns the secret stored in the file at path, without trailing
// line breaks. It returns an error if the file is unreadable, empty or larger
// than 64 KiB.
//
// The secret follows later changes to the file, including the symlink swap that
// Kubernetes uses, at the cost of one stat call per use. While the file is
// missing or invalid, the secret keeps its last valid value. A pipe is read once.
//
// decrypt converts the content of the file, unless it is nil.
func FileSecret(path string, decrypt func([]byte) ([]byte, error)) (connectors.Secret, error) {
	f := &secretFile{path: path, decrypt: decrypt}
	if err := f.load(); err != nil {
		return connectors.Secret{}, err
	}
	if !f.info.Mode().IsRegular() {
		return connectors.NewSecret(f.text), nil
	}
	return connectors.SecretFunc(f.get), nil
}

type secretFile struct {
	path    string
	decrypt func([]byte) ([]byte, error)

	mu     sync.Mutex
	text   string
	info   os.FileInfo // of the file that text was read from
	stable bool        // any later change will show in info
}

func (f *secretFile) get() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.path)
	if err != nil || !info.Mode().IsRegular() {
		return f.text
	}
	if !f.stable || !os.SameFile(info, f.info) || info.Size() != f.info.Size() || !info.ModTime().Equal(f.info.ModTime()) {
		_ = f.load() // on failure the last valid value stays in use
	}
	return f.text
}

func (f *secretFile) load() error {
	file, err := os.Open(f.path)
	if err != nil {
		return fmt.Errorf("read secret: %w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return fmt.Errorf("read secret: %w", err)
	}
	stable := time.Since(info.ModTime()) > mtimeResolution
	data, err := io.ReadAll(io.LimitReader(file, 2*maxSecretBytes)) // with room for encryption
	if err != nil {
		return fmt.Errorf("read secret: %w", err)
	}
	if f.decrypt != nil {
		if data, err = f.decrypt(data); err != nil {
			return fmt.Errorf("secret file %s: %w", f.path, err)
		}
	}
	if len(data) > maxSecretBytes {
		return fmt.Errorf("secret file %s is larger than 64 KiB", f.path)
	}
	if strings.TrimSpace(string(data)) == "" {
		return fmt.Errorf("secret file %s is empty", f.path)
	}
	f.text, f.info, f.stable = strings.TrimRight(string(data), "\r\n"), info, stable
	return nil
}
