package transfer

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/identity"
)

const chunk, sealedChunk = keyring.ChunkBytes, keyring.SealedChunkBytes

func filesPact() *pact.Pact {
	return &pact.Pact{Name: "ops", Version: 1, Record: "ticket", Fields: []pact.Field{{Name: "files", Type: pact.TypeAttachments}}}
}

func keysOf(p *pact.Pact, site crdt.Site, rotations int) *keyring.Keyring {
	return keyring.New(keyringtest.Keys(p, identity.Agent{Site: site, Name: "main"}, nil, rotations))
}

func randomFile(size int, seed byte) (keyring.File, []byte) {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(content) // never fails
	entry := crdt.Key{Pact: "ops", Type: "ticket.files", Record: crdt.RecordID{1}, Field: pact.FieldEntry}
	return keyring.File{Entry: entry, Sum: sha256.Sum256(content), Bytes: int64(size)}, content
}

func send(t *testing.T, keys *keyring.Keyring, f keyring.File, content []byte, from int) []byte {
	t.Helper()
	r, err := encryptFrom(keys, f, bytes.NewReader(content), int64(from))
	if err != nil {
		t.Fatal(err)
	}
	transfer, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return transfer
}

// receive delivers a transfer in small parts, which split the header and the chunks.
func receive(keys *keyring.Keyring, f keyring.File, transfer []byte, from int) ([]byte, error) {
	var out bytes.Buffer
	err := decryptFrom(keys, f, int64(from), &out, func(w io.Writer) error {
		for part := range slices.Chunk(transfer, 7) {
			if _, err := w.Write(part); err != nil {
				return err
			}
		}
		return nil
	})
	return out.Bytes(), err
}

func TestTransferResumesAtAnyOffset(t *testing.T) {
	off := filesPact()
	off.Unencrypted = true
	for _, p := range []*pact.Pact{filesPact(), off} {
		for _, size := range []int{1, 100, chunk - 1, chunk, chunk + 1, 3*chunk + 50} {
			f, content := randomFile(size, 1)
			for _, from := range []int{0, size / 2, size - size%chunk, size - 1} {
				if from == size {
					continue // the spool requests no complete file
				}
				transfer := send(t, keysOf(p, "acme", 0), f, content, from)
				if got, err := receive(keysOf(p, "globex", 1), f, transfer, from); err != nil || !bytes.Equal(got, content[from:]) {
					t.Errorf("%d bytes from %d: got %d bytes, %v", size, from, len(got), err)
				}
				if size-from >= 16 && bytes.Contains(transfer, content[size-16:]) != p.Unencrypted {
					t.Errorf("%d bytes from %d: the content is visible only if encryption is off, which is %t", size, from, p.Unencrypted)
				}
			}
		}
	}
}

func TestHostileTransferIsRefused(t *testing.T) {
	keys := keysOf(filesPact(), "acme", 0)
	f, content := randomFile(3*chunk, 1)
	good := send(t, keys, f, content, 0)
	header := good[:len(good)-3*sealedChunk]
	chunks := slices.Collect(slices.Chunk(good[len(header):], sealedChunk))
	flipped := bytes.Clone(good)
	flipped[len(flipped)-100] ^= 1
	other, otherContent := randomFile(3*chunk, 2)
	moved := f
	moved.Entry.Record[0]++
	for name, c := range map[string]struct {
		transfer []byte
		want     error
	}{
		"empty":                {nil, errTruncated},
		"cut between chunks":   {good[:len(good)-sealedChunk], errTruncated},
		"cut within a chunk":   {good[:len(good)-1], errTruncated},
		"extended":             {slices.Concat(good, chunks[2]), errTooLong},
		"reordered":            {slices.Concat(header, chunks[0], chunks[2], chunks[1]), keyring.ErrForged},
		"modified":             {flipped, keyring.ErrForged},
		"another file":         {send(t, keys, other, otherContent, 0), keyring.ErrForged},
		"another entry":        {send(t, keys, moved, content, 0), keyring.ErrForged},
		"plain":                {append([]byte{0}, content...), keyring.ErrKeyMissing},
		"after a key rotation": {send(t, keysOf(filesPact(), "acme", 1), f, content, 0), keyring.ErrKeyMissing},
	} {
		if got, err := receive(keys, f, c.transfer, 0); !errors.Is(err, c.want) || !bytes.HasPrefix(content, got) {
			t.Errorf("%s: wrote %d bytes; got %v, want %v", name, len(got), err, c.want)
		}
	}
}

func TestShortContentFailsTheTransfer(t *testing.T) {
	f, content := randomFile(100, 1)
	r, err := encryptFrom(keysOf(filesPact(), "acme", 0), f, bytes.NewReader(content[:99]), 0)
	if err == nil {
		_, err = io.ReadAll(r)
	}
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}
