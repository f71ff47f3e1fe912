package transfer

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/entente-sync/entente/agent/keys/keyring"
)

// In an encrypted pact, a transfer consists of the length of a key ID (one byte), that ID, and the
// sealed chunks from the one that contains the requested offset.

var (
	errTruncated = errors.New("the transfer ended before the end of the file")
	errTooLong   = errors.New("the transfer continued after the end of the file")
)

// encryptFrom returns the transfer of f for a receiver that has its first from bytes. content must
// have been checked against f.Sum.
func encryptFrom(keys *keyring.Keyring, f keyring.File, content io.ReaderAt, from int64) (io.Reader, error) {
	if !keys.Encrypts(f.Entry.Pact) {
		return io.NewSectionReader(content, from, max(f.Bytes-from, 0)), nil
	}
	cipher, keyID, err := keys.SealFile(f)
	if err != nil {
		return nil, err
	}
	e := &encrypter{cipher: cipher, content: content, size: f.Bytes, offset: from - from%keyring.ChunkBytes}
	e.pending.Reset(append([]byte{byte(len(keyID))}, keyID...))
	return e, nil
}

// encrypter reads an encrypted transfer.
type encrypter struct {
	cipher       *keyring.FileCipher
	content      io.ReaderAt
	offset, size int64 // of the next chunk, and of the file
	pending      bytes.Reader
}

func (e *encrypter) Read(p []byte) (int, error) {
	if e.pending.Len() == 0 && e.offset < e.size {
		chunk := make([]byte, min(keyring.ChunkBytes, e.size-e.offset))
		if n, err := e.content.ReadAt(chunk, e.offset); n < len(chunk) {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return 0, fmt.Errorf("read the file at offset %d: %w", e.offset, err)
		}
		e.pending.Reset(e.cipher.SealChunk(e.offset/keyring.ChunkBytes, chunk))
		e.offset += int64(len(chunk))
	}
	return e.pending.Read(p)
}

// decryptFrom calls get to receive the transfer of f, and writes the content after the first from
// bytes to out. In an encrypted pact, it writes only authenticated bytes.
func decryptFrom(keys *keyring.Keyring, f keyring.File, from int64, out io.Writer, get func(io.Writer) error) error {
	if !keys.Encrypts(f.Entry.Pact) {
		return get(out)
	}
	d := &decrypter{keys: keys, file: f, out: out, offset: from}
	if err := get(d); err != nil {
		return err
	}
	if d.offset < f.Bytes {
		return errTruncated
	}
	return nil
}

// decrypter is the writer that receives an encrypted transfer.
type decrypter struct {
	keys    *keyring.Keyring
	file    keyring.File
	out     io.Writer
	offset  int64               // of the next byte for out
	cipher  *keyring.FileCipher // nil until the key ID is complete
	pending bytes.Buffer
}

func (d *decrypter) Write(p []byte) (n int, err error) {
	d.pending.Write(p)
	if d.cipher == nil {
		header := d.pending.Bytes()
		if len(header) == 0 || len(header) <= int(header[0]) {
			return len(p), nil
		}
		if d.cipher, err = d.keys.OpenFile(d.file, string(d.pending.Next(1 + int(header[0]))[1:])); err != nil {
			return 0, err
		}
	}
	for d.offset < d.file.Bytes && d.pending.Len() >= keyring.SealedChunkBytes {
		index := d.offset / keyring.ChunkBytes
		chunk, err := d.cipher.OpenChunk(index, d.pending.Next(keyring.SealedChunkBytes))
		if err != nil {
			return 0, fmt.Errorf("%w: part %d of the file was modified in transit", keyring.ErrForged, index)
		}
		start := index * keyring.ChunkBytes
		chunk = chunk[d.offset-start : min(keyring.ChunkBytes, d.file.Bytes-start)]
		if _, err := d.out.Write(chunk); err != nil {
			return 0, err
		}
		d.offset += int64(len(chunk))
	}
	if d.offset >= d.file.Bytes && d.pending.Len() > 0 {
		return 0, errTooLong
	}
	return len(p), nil
}
