package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"

	"filippo.io/age"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
)

// Report is the result of Check.
type Report struct {
	Header
	state.Summary
	// Bytes and SHA256 describe the whole file as stored.
	Bytes  int64
	SHA256 [sha256.Size]byte
}

// Check verifies a backup without loading it: the header, every checksum, the authenticated
// encryption and each pact's digest.
func Check(r io.Reader, identities []age.Identity) (Report, error) {
	hashed := &hashingReader{r: r, sum: sha256.New()}
	f, err := newReader(hashed, identities)
	if err != nil {
		return Report{}, err
	}
	checked, err := state.Verify(store.SnapshotRows(f.body), nil)
	if err == nil {
		err = f.header.checkMatches(&checked.Meta)
	}
	if err != nil {
		return Report{}, f.classify(err)
	}
	return Report{Header: f.header, Summary: checked, Bytes: hashed.n, SHA256: [sha256.Size]byte(hashed.sum.Sum(nil))}, nil
}

// load verifies the state in a backup and copies it to s.
func (f *reader) load(s *store.Store) (*state.Machine, error) {
	m := state.New()
	if err := s.Restore(store.SnapshotRows(f.body), m); errors.Is(err, store.ErrBadSnapshot) {
		return nil, f.classify(err)
	} else if err != nil {
		return nil, fmt.Errorf("backup: %w", err)
	}
	hub, epoch := m.Hub()
	return m, f.header.checkMatches(&state.Meta{Hub: hub, Epoch: epoch, Index: m.Index()})
}

// checkMatches returns CodeDamaged if h does not describe the snapshot whose metadata is m.
func (h *Header) checkMatches(m *state.Meta) error {
	if h.Hub != m.Hub || h.Epoch != m.Epoch || h.Index != m.Index {
		return errorf(CodeDamaged, "the header describes hub %s at entry %d, but the state is of hub %s at entry %d",
			h.Hub, h.Index, m.Hub, m.Index)
	}
	return nil
}

// reader is a backup whose header has been read.
type reader struct {
	header Header
	body   io.Reader
	source *errorRecorder
}

// newReader reads up to the start of the snapshot. If it returns CodeEncrypted, the reader's header
// is still valid.
func newReader(r io.Reader, identities []age.Identity) (*reader, error) {
	f := &reader{source: &errorRecorder{r: r}}
	var head []byte
	var err error
	if f.header, head, err = readHeader(f.source); err != nil {
		return f, err
	}
	f.body = f.source
	if f.header.Encrypted {
		if len(identities) == 0 {
			return f, errorf(CodeEncrypted, "the backup is encrypted")
		}
		var mismatch *age.NoIdentityMatchError
		f.body, err = age.Decrypt(f.source, identities...)
		if errors.As(err, &mismatch) {
			return f, newError(CodeWrongIdentity, err)
		}
		if err != nil {
			return f, f.classify(err)
		}
	}
	var headerSum [sha256.Size]byte
	if err := readFull(f.body, headerSum[:]); err != nil {
		return f, f.classify(err)
	}
	if headerSum != sha256.Sum256(head) {
		return f, errorf(CodeDamaged, "the body belongs to another header")
	}
	return f, nil
}

// classify distinguishes I/O errors, which do not imply a bad backup, from damage.
func (f *reader) classify(err error) error {
	if f.source.err != nil {
		return fmt.Errorf("read the backup: %w", f.source.err)
	}
	var backupErr *Error
	switch {
	case err == nil, errors.As(err, &backupErr):
	case errors.Is(err, pact.ErrRemovedSetting), errors.Is(err, crdt.ErrOlder):
		return newError(CodeOlder, err)
	case errors.Is(err, store.ErrNewer), errors.Is(err, pact.ErrNewer):
		return newError(CodeNewer, err)
	case errors.Is(err, store.ErrDamaged), errors.Is(err, pact.ErrMalformed), errors.Is(err, pact.ErrInvalid),
		f.header.Encrypted: // age's decryption errors have no type
		return newError(CodeDamaged, err)
	}
	return err
}

// errorRecorder records the last read error other than io.EOF.
type errorRecorder struct {
	r   io.Reader
	err error
}

func (e *errorRecorder) Read(p []byte) (int, error) {
	n, err := e.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		e.err = err
	}
	return n, err
}

// hashingReader counts and hashes the bytes read.
type hashingReader struct {
	r   io.Reader
	n   int64
	sum hash.Hash
}

func (h *hashingReader) Read(p []byte) (int, error) {
	n, err := h.r.Read(p)
	h.n += int64(n)
	h.sum.Write(p[:n])
	return n, err
}
