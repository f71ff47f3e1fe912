package configfile

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
)

// maxSecretBytes limits the size of a secret file.
const maxSecretBytes = 64 << 10

var errUnreadable = errors.New("cannot be read")

// ReadFunc reads a file that has a secret. It is os.ReadFile, unless such files may be encrypted.
type ReadFunc func(path string) ([]byte, error)

// SecretFile refers to a file that holds a credential. Secrets never appear in the configuration
// itself or in the environment.
type SecretFile struct {
	File string `yaml:"file,required" doc:"file with the secret; it should be readable only by its owner"`
}

// Check records a finding unless the file holds a credential.
func (s SecretFile) Check(f *File, at string) { f.secret(at+"/file", s.File, os.ReadFile) }

// ReadSecret reads a credential and removes trailing newlines.
func ReadSecret(path string, read ReadFunc) (string, error) {
	src, err := read(path)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errUnreadable, err)
	}
	text := strings.TrimRight(string(src), "\r\n")
	if text == "" || len(text) > maxSecretBytes {
		return "", fmt.Errorf("contains %d bytes, want 1 to %d", len(text), maxSecretBytes)
	}
	return text, nil
}

// secret reads a credential, or records a finding. The result returns its current value, or the last
// valid one while the file is missing or invalid. A pipe is read once.
func (f *File) secret(at, file string, read ReadFunc) func() string {
	path := f.Path(file)
	text, err := ReadSecret(path, read)
	if err != nil {
		advice := "put the credential into " + path
		if errors.Is(err, errUnreadable) {
			advice = AdviceFile
		}
		f.Doc.Fail("config.file", at, advice, "%v", err)
	}
	var mu sync.Mutex
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			return text
		}
		if current, err := ReadSecret(path, read); err == nil {
			text = current
		}
		return text
	}
}
