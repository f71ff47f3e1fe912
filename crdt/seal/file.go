package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"

	"github.com/entente-sync/entente/crdt"
)

// A file is encrypted in chunks of ChunkBytes. The last one is padded with zeros, so every sealed
// chunk has SealedChunkBytes.
const (
	ChunkBytes       = 16 << 10
	SealedChunkBytes = ChunkBytes + 16
)

// File identifies the content of an attachment.
type File struct {
	Entry crdt.Key // the register that describes the attachment
	Sum   [32]byte // SHA-256 of the content
	Bytes int64
}

// FileCipher encrypts the chunks of one file with AES-256-GCM. Its key is derived from the whole
// File, and a chunk's nonce is its index. A chunk therefore opens only at its place in its file, and
// a transfer can resume at any chunk. The receiver knows the size, so it detects truncation. A
// FileCipher is safe for concurrent use.
type FileCipher struct{ aead cipher.AEAD }

// NewFileCipher returns the cipher of f. The caller must seal only content that it has checked
// against f.Sum, because other content would reuse the nonces.
func NewFileCipher(k Key, f File) (*FileCipher, error) {
	key, err := k.derive(fmt.Sprintf("entente file 1 %s %x %d", f.Entry, f.Sum, f.Bytes))
	if err != nil {
		return nil, err
	}
	return &FileCipher{must(cipher.NewGCM(must(aes.NewCipher(key))))}, nil
}

// Format hides the key from every fmt verb.
func (*FileCipher) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "file key ***") }

// SealChunk returns the encryption of the chunk with the given index, which has at most ChunkBytes.
func (c *FileCipher) SealChunk(index int64, chunk []byte) []byte {
	padded := make([]byte, ChunkBytes, SealedChunkBytes)
	copy(padded, chunk)
	return c.aead.Seal(padded[:0], chunkNonce(index), padded, nil)
}

// OpenChunk returns the padded chunk with the given index, or ErrForged.
func (c *FileCipher) OpenChunk(index int64, sealed []byte) ([]byte, error) {
	chunk, err := c.aead.Open(nil, chunkNonce(index), sealed, nil)
	if err != nil || len(chunk) != ChunkBytes {
		return nil, fmt.Errorf("%w: chunk %d", ErrForged, index)
	}
	return chunk, nil
}

func chunkNonce(index int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, NonceBytes-8, NonceBytes), uint64(index))
}
