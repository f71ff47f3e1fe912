package keyring

import "github.com/entente-sync/entente/crdt/seal"

// The sizes of the chunks of an encrypted file.
const (
	ChunkBytes       = seal.ChunkBytes
	SealedChunkBytes = seal.SealedChunkBytes
)

// File identifies the content of an attachment.
type File = seal.File

// FileCipher encrypts and decrypts the chunks of one File.
type FileCipher = seal.FileCipher

// SealFile returns the cipher for sending f, and the ID of its key. That is the current key even
// for an old file, so a former member can decrypt no later transfer. The pact must be encrypted.
// The errors are ErrKeyMissing and ErrRetired.
func (k *Keyring) SealFile(f File) (c *FileCipher, keyID string, err error) {
	current, err := k.currentCipher(f.Entry.Pact)
	if err != nil {
		return nil, "", err
	}
	if k.pacts[f.Entry.Pact].retired {
		return nil, "", ErrRetired
	}
	c, err = seal.NewFileCipher(current.key, f)
	return c, current.key.ID, err
}

// OpenFile returns the cipher for receiving f from a sender that names the given key. The pact must
// be encrypted. It returns ErrKeyMissing if the keyring lacks that key.
func (k *Keyring) OpenFile(f File, keyID string) (*FileCipher, error) {
	c, ok := k.keysOf(f.Entry.Pact).ciphers[keyID]
	if !ok {
		return nil, ErrKeyMissing
	}
	return seal.NewFileCipher(c.key, f)
}
