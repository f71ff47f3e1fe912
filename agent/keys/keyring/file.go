package keyring

import (
	"fmt"

	"github.com/entente-sync/entente/crdt/seal"
)

// The sizes of the chunks of an encrypted file.
const (
	ChunkBytes       = seal.ChunkBytes
	SealedChunkBytes = seal.SealedChunkBytes
)

// File identifies the content of an attachment.
type File = seal.File

// FileCipher encrypts and decrypts the chunks of one File.
type FileCipher = seal.FileCipher

// SealFile returns the cipher for sending f, and the ID of its key. That is the current key of the
// entry's collection even for an old file, so a former reader can decrypt no later transfer. The
// pact must be encrypted. The errors are ErrNotReader, ErrKeyMissing and ErrRetired.
func (k *Keyring) SealFile(f File) (c *FileCipher, keyID string, err error) {
	current, err := k.currentCipher(f.Entry)
	if err != nil {
		return nil, "", err
	}
	if k.pacts[f.Entry.Pact].retired {
		return nil, "", ErrRetired
	}
	c, err = seal.NewFileCipher(current.key.Key, f)
	return c, current.key.ID, err
}

// OpenFile returns the cipher for receiving f from a sender that names the given key. The pact must
// be encrypted. The errors are ErrNotReader, ErrKeyMissing and ErrForged.
func (k *Keyring) OpenFile(f File, keyID string) (*FileCipher, error) {
	p := k.pacts[f.Entry.Pact]
	if p == nil {
		return nil, ErrKeyMissing
	}
	scope, err := p.scopeOf(f.Entry)
	if err != nil {
		return nil, err
	}
	c, ok := p.ciphers[keyID]
	if !ok {
		return nil, ErrKeyMissing
	}
	if c.key.Scope != scope {
		return nil, fmt.Errorf("%w: it is encrypted with the key of another field", ErrForged)
	}
	return seal.NewFileCipher(c.key.Key, f)
}
