package backup

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"

	"filippo.io/age"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
)

func hasCode(err error, code Code) bool { return errors.Is(err, &Error{Code: code}) }

func TestRoundTrip(t *testing.T) {
	m := newState(t, 40)
	id := newIdentity(t)
	hybrid, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		recipients []age.Recipient
		identities []age.Identity
	}{
		"plain":        {},
		"encrypted":    {[]age.Recipient{newIdentity(t).Recipient(), id.Recipient()}, []age.Identity{newIdentity(t), id}},
		"post-quantum": {[]age.Recipient{hybrid.Recipient()}, []age.Identity{hybrid}},
	} {
		b := encode(t, m, c.recipients...)
		want := headerOf(m)
		want.Encrypted = len(c.recipients) > 0
		report, err := Check(bytes.NewReader(b), c.identities)
		if err != nil || !reflect.DeepEqual(report.Header, want) || !reflect.DeepEqual(report.Meta, m.Image().Meta) ||
			report.Bytes != int64(len(b)) || report.Registers != 40 || report.Pacts != 2 || report.Index != m.Index() {
			t.Errorf("%s: check: %+v, %v", name, report, err)
		}
		_, restored, err := load(bytes.NewReader(b), c.identities)
		if err != nil || !reflect.DeepEqual(restored.Image(), m.Image()) {
			t.Errorf("%s: load: %v", name, err)
		}
		if want.Encrypted && bytes.Contains(b, []byte("title 1")) {
			t.Errorf("%s: a value is visible in plaintext", name)
		}
	}
}

// Without a key, only the header of an encrypted backup is readable.
func TestEncryptedBackupNeedsIdentity(t *testing.T) {
	m := newState(t, 4)
	b := encode(t, m, newIdentity(t).Recipient())
	if _, err := Check(bytes.NewReader(b), nil); !hasCode(err, CodeEncrypted) {
		t.Errorf("check: %v", err)
	}
	if _, _, err := load(bytes.NewReader(b), []age.Identity{newIdentity(t)}); !hasCode(err, CodeWrongIdentity) {
		t.Errorf("wrong identity: %v", err)
	}
}

// A header that does not belong to the body is detected.
func TestBodyBelongsToItsHeader(t *testing.T) {
	m := newState(t, 4)
	id := newIdentity(t)
	b := encode(t, m, id.Recipient())
	_, head, err := readHeader(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	other := headerOf(m)
	other.Encrypted, other.Node = true, "n9"
	otherHead, err := other.encode()
	if err != nil {
		t.Fatal(err)
	}
	forged := append(otherHead, b[len(head):]...)
	if _, err := Check(bytes.NewReader(forged), []age.Identity{id}); !hasCode(err, CodeDamaged) {
		t.Errorf("a header of another node: %v", err)
	}
	mismatched := headerOf(m)
	mismatched.Index++
	var plain bytes.Buffer
	if err := Write(&plain, mismatched, nil, bodyOf(m)); err != nil {
		t.Fatal(err)
	}
	for name, read := range readers(nil) {
		if err := read(bytes.NewReader(plain.Bytes())); !hasCode(err, CodeDamaged) {
			t.Errorf("%s with a mismatched header: %v", name, err)
		}
	}
}

func readers(identities []age.Identity) map[string]func(io.Reader) error {
	return map[string]func(io.Reader) error{
		"check": func(r io.Reader) error { _, err := Check(r, identities); return err },
		"load":  func(r io.Reader) error { _, _, err := load(r, identities); return err },
	}
}

// Any changed, missing or extra byte is detected.
func TestAnyDamageIsDetected(t *testing.T) {
	t.Parallel()
	m := newState(t, 4)
	id := newIdentity(t)
	for name, b := range map[string][]byte{"plain": encode(t, m), "encrypted": encode(t, m, id.Recipient())} {
		read := func(b []byte) error { _, err := Check(bytes.NewReader(b), []age.Identity{id}); return err }
		step := 1
		if name == "encrypted" {
			step = 7 // each attempt needs a key agreement
		}
		for n := 0; n < len(b); n += step {
			if err := read(b[:n]); !hasCode(err, CodeDamaged) {
				t.Fatalf("%s: cut to %d of %d bytes: %v", name, n, len(b), err)
			}
		}
		for i := 0; i < len(b); i += step {
			flipped := bytes.Clone(b)
			flipped[i] ^= 0x20 // which raises a format version
			err := read(flipped)
			var backupErr *Error
			if !errors.As(err, &backupErr) || backupErr.Code == CodeExists {
				t.Fatalf("%s: bit flipped in byte %d of %d: %v", name, i, len(b), err)
			}
			want := CodeDamaged
			switch {
			case i < len(magic):
				want = CodeNotBackup
			case i == len(magic):
				want = CodeNewer
			}
			// A flip in age's list of recipients may look like a backup for another key, and a flip
			// in the snapshot's format byte like a newer version.
			if backupErr.Code != want && (backupErr.Code != CodeWrongIdentity || name == "plain") && backupErr.Code != CodeNewer {
				t.Fatalf("%s: bit flipped in byte %d of %d: %v, want %s", name, i, len(b), err, want)
			}
		}
		if err := read(append(bytes.Clone(b), 0)); !hasCode(err, CodeDamaged) {
			t.Fatalf("%s: trailing byte: %v", name, err)
		}
	}
}

// An I/O error is not reported as a bad backup.
func TestReadErrorIsNotDamage(t *testing.T) {
	id := newIdentity(t)
	for _, b := range [][]byte{encode(t, newState(t, 4)), encode(t, newState(t, 4), id.Recipient())} {
		for _, n := range []int{0, 10, 60, len(b) / 2, len(b)} {
			broken := io.MultiReader(bytes.NewReader(b[:n]), iotest.ErrReader(os.ErrDeadlineExceeded))
			var backupErr *Error
			if _, err := Check(broken, []age.Identity{id}); !errors.Is(err, os.ErrDeadlineExceeded) || errors.As(err, &backupErr) {
				t.Errorf("after %d of %d bytes: %v", n, len(b), err)
			}
		}
	}
}

type brokenWriter struct{ left int }

func (w *brokenWriter) Write(p []byte) (int, error) {
	if len(p) > w.left {
		return 0, os.ErrClosed
	}
	w.left -= len(p)
	return len(p), nil
}

func TestWriteError(t *testing.T) {
	m := newState(t, 4)
	for _, recipients := range [][]age.Recipient{nil, {newIdentity(t).Recipient()}} {
		size := len(encode(t, m, recipients...))
		for _, left := range []int{0, 100, 200, size - 1} {
			if err := Write(&brokenWriter{left}, headerOf(m), recipients, bodyOf(m)); !errors.Is(err, os.ErrClosed) {
				t.Errorf("%d bytes fit: %v", left, err)
			}
		}
		broken := func(io.Writer) error { return store.ErrClosed }
		if err := Write(io.Discard, headerOf(m), recipients, broken); !errors.Is(err, store.ErrClosed) {
			t.Errorf("no body: %v", err)
		}
	}
}

// goldenIdentity decrypts the backup in testdata, and nothing else.
const goldenIdentity = "AGE-SECRET-KEY-18QZUZ9G2D7DGPUQUT4TWANNPRF52XDAX63SLF88DPDFPFT07GW6SYXZYT5"

// Backups of the current format version must stay readable.
func TestGoldenBackups(t *testing.T) {
	id, err := age.ParseX25519Identity(goldenIdentity)
	if err != nil {
		t.Fatal(err)
	}
	m := newState(t, 6)
	for name, recipients := range map[string][]age.Recipient{"plain": nil, "encrypted": {id.Recipient()}} {
		file := filepath.Join("testdata", "backup-"+name+".hex")
		if *update {
			text := hex.EncodeToString(encode(t, m, recipients...))
			if err := os.WriteFile(file, []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		old, err := hex.DecodeString(strings.TrimSpace(string(text)))
		if err != nil {
			t.Fatal(err)
		}
		h, restored, err := load(bytes.NewReader(old), []age.Identity{id})
		want := headerOf(m)
		want.Encrypted = len(recipients) > 0
		if err != nil || !reflect.DeepEqual(h, want) || !reflect.DeepEqual(restored.Image(), m.Image()) {
			t.Errorf("%s: %+v, %v", name, h, err)
		}
		if name == "plain" && !bytes.Equal(old, encode(t, m)) {
			t.Error("the encoding has changed: raise Format")
		}
	}
}

// Every error code has a remedy, which its errors include.
func TestCodes(t *testing.T) {
	for code, next := range NextSteps() {
		if next == "" {
			t.Errorf("%s has no remedy", code)
		}
		if err := newError(code, state.ErrDamaged); !strings.Contains(err.Error(), next) || !errors.Is(err, state.ErrDamaged) || !hasCode(err, code) {
			t.Errorf("%v", err)
		}
	}
	if hasCode(newError(CodeDamaged, io.EOF), CodeNewer) || NextStep("backup.unknown") == "" {
		t.Error("an error matches another code, or an unknown code has no remedy")
	}
}

// FuzzRead checks that Check accepts every backup that load accepts, and that they agree on its
// index.
func FuzzRead(f *testing.F) {
	m := newState(f, 4)
	for _, b := range [][]byte{encode(f, m), encode(f, m, newIdentity(f).Recipient())} {
		for _, seed := range [][]byte{b, nil, b[:60], b[:len(b)-1], append(bytes.Clone(b), 0)} {
			f.Add(seed)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		report, err := Check(bytes.NewReader(b), nil)
		h, restored, loaded := load(bytes.NewReader(b), nil)
		if err == nil && loaded == nil && (report.Index != h.Index || restored.Index() != h.Index) {
			t.Fatal("Check and Load disagree")
		}
		if err != nil && loaded == nil {
			t.Fatalf("Check refuses a backup that Load accepts: %v", err)
		}
	})
}
