package credentials

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

const header = "age-encryption.org/v1\n"

// Errors of reading an encrypted file.
var (
	ErrNoFileKey    = errors.New("it is encrypted, and the agent's file has no encryption_key_from")
	ErrWrongFileKey = errors.New("it is encrypted with another key")
	ErrDamagedFile  = errors.New("its encrypted content is damaged")
)

// FileKey encrypts and decrypts files. The nil Key encrypts nothing. It is safe for concurrent use.
type FileKey struct{ identity *age.X25519Identity }

// GenerateFileKey returns the text of a new key.
func GenerateFileKey() (string, error) {
	id, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	return id.String() + "\n", nil
}

// ParseFileKey parses the result of Generate or age-keygen. Its error never quotes the text.
func ParseFileKey(text string) (*FileKey, error) {
	if all, err := age.ParseIdentities(strings.NewReader(strings.TrimSpace(text))); err == nil && len(all) == 1 {
		if id, ok := all[0].(*age.X25519Identity); ok {
			return &FileKey{id}, nil
		}
	}
	return nil, errors.New("want one age key, which starts with AGE-SECRET-KEY-1")
}

// Format hides the key from every fmt verb.
func (*FileKey) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "encryption key ***") }

// IsEncrypted reports whether the content of a file needs a key.
func IsEncrypted(content []byte) bool { return bytes.HasPrefix(content, []byte(header)) }

// Encrypt returns the content to store for plain.
func (k *FileKey) Encrypt(plain []byte) ([]byte, error) {
	if k == nil {
		return plain, nil
	}
	return EncryptFor(plain, k.identity.Recipient())
}

// EncryptFor returns plain in the age format. It fails if there are no recipients, or if they cannot be combined.
func EncryptFor(plain []byte, recipients ...age.Recipient) ([]byte, error) {
	r, err := age.EncryptReader(bytes.NewReader(plain), recipients...)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// Decrypt is the inverse of Encrypt. Its errors are ErrNoFileKey, ErrWrongFileKey and ErrDamagedFile.
func (k *FileKey) Decrypt(content []byte) ([]byte, error) {
	if !IsEncrypted(content) {
		return content, nil
	}
	if k == nil {
		return nil, ErrNoFileKey
	}
	r, err := age.Decrypt(bytes.NewReader(content), k.identity)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, ErrWrongFileKey
	}
	if err != nil {
		return nil, ErrDamagedFile
	}
	plain, err := io.ReadAll(r)
	if err != nil {
		return nil, ErrDamagedFile
	}
	return plain, nil
}

// ReadFile is os.ReadFile followed by Decrypt.
func (k *FileKey) ReadFile(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if content, err = k.Decrypt(content); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, nil
}

// WriteFile is Encrypt followed by atomicfile.WriteFile.
func (k *FileKey) WriteFile(path string, plain []byte) error {
	content, err := k.Encrypt(plain)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content)
}

// EncryptFile atomically encrypts a file, unless it is missing, empty or encrypted already.
func (k *FileKey) EncryptFile(path string) error {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if k == nil || len(content) == 0 || IsEncrypted(content) {
		return nil
	}
	if content, err = k.Encrypt(content); err != nil {
		return err
	}
	return atomicfile.Rewrite(path, content)
}
