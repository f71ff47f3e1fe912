package transfer

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
)

var errInterrupted = errors.New("interrupted")

var owner = Owner{Pact: "ops", Record: crdt.RecordID{1}, System: "desk", Entry: crdt.RecordID{2}}

// clock returns a clock that advances by a second on each call.
func clock() func() time.Time {
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	return func() time.Time { at = at.Add(time.Second); return at }
}

func open(t testing.TB, dir string, bytesMax int64) *Spool {
	t.Helper()
	s, err := OpenSpool(dir, bytesMax, clock())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func content(n int, b byte) ([]byte, Sum) {
	c := bytes.Repeat([]byte{b}, n)
	return c, sha256.Sum256(c)
}

// sends returns a fetch function that writes c from the requested offset.
func sends(c []byte) func(int64, io.Writer) error {
	return func(from int64, to io.Writer) error {
		_, err := to.Write(c[from:])
		return err
	}
}

// has reports whether the spool has the complete content.
func has(t testing.TB, s *Spool, sum Sum) bool {
	t.Helper()
	f, err := s.Open(owner, sum)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(f)
	if err = errors.Join(err, f.Close()); err != nil || Sum(sha256.Sum256(b)) != sum {
		t.Fatalf("%d bytes of another content, %v", len(b), err)
	}
	return true
}

func TestAdd(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 1000)
	c, sum := content(300, 'a')
	for range 2 {
		got, n, err := s.Add(owner, bytes.NewReader(c), 500)
		if err != nil || got != sum || n != 300 || s.Bytes() != 300 || !has(t, s, sum) {
			t.Errorf("%x of %d, %v; the spool has %d", got, n, err, s.Bytes())
		}
	}
	for name, c := range map[string]struct {
		from io.Reader
		want error
	}{
		"endless":     {&endless{}, ErrOversize},
		"interrupted": {io.MultiReader(strings.NewReader("half"), iotest.ErrReader(errInterrupted)), errInterrupted},
	} {
		if _, _, err := s.Add(owner, c.from, 500); !errors.Is(err, c.want) || s.Bytes() != 300 {
			t.Errorf("%s: %v, the spool has %d", name, err, s.Bytes())
		}
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("%d files, want the one content", len(left))
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

// An interrupted fetch is resumed, also after a restart. Wrong content is never stored under the
// hash.
func TestReceive(t *testing.T) {
	dir := t.TempDir()
	c, sum := content(300, 'b')
	cut := func(at int64) func(int64, io.Writer) error {
		return func(from int64, to io.Writer) error {
			_, err := to.Write(c[from:at])
			return errors.Join(err, errInterrupted)
		}
	}
	if err := open(t, dir, 1000).Receive(owner, sum, 300, cut(100)); !errors.Is(err, errInterrupted) {
		t.Fatal(err)
	}
	s := open(t, dir, 1000)
	if s.Bytes() != 100 || has(t, s, sum) {
		t.Errorf("%d bytes after receiving 100, or partial content is returned", s.Bytes())
	}
	from := int64(-1)
	err := s.Receive(owner, sum, 300, func(at int64, to io.Writer) error { from = at; return sends(c)(at, to) })
	if err != nil || from != 100 || !has(t, s, sum) {
		t.Errorf("resumed from %d, %v", from, err)
	}
	if err := s.Receive(owner, sum, 300, func(int64, io.Writer) error { return errInterrupted }); err != nil {
		t.Errorf("cached content was fetched again: %v", err)
	}
	_, other := content(300, 'x')
	for name, c := range map[string]struct {
		size int64
		send func(int64, io.Writer) error
		want error
	}{
		"other bytes": {300, sends(c), ErrChecksum},
		"too few":     {400, sends(c), ErrChecksum},
		"too many":    {200, sends(c), ErrOversize},
		"no room":     {2000, sends(c), ErrOversize},
	} {
		if err := s.Receive(owner, other, c.size, c.send); !errors.Is(err, c.want) || has(t, s, other) || s.Bytes() != 300 {
			t.Errorf("%s: %v, the spool has %d", name, err, s.Bytes())
		}
	}
	_, empty := content(0, 0)
	if err := s.Receive(owner, empty, 0, func(int64, io.Writer) error { return errInterrupted }); err != nil || !has(t, s, empty) {
		t.Errorf("an empty content: %v", err)
	}
	damaged := s.path(owner.fileName(sum))
	if err := os.WriteFile(damaged, bytes.Repeat([]byte{'?'}, 300), 0o600); err != nil {
		t.Fatal(err)
	}
	if has(t, s, sum) || s.Bytes() != 0 {
		t.Errorf("corrupt content is returned or still counted: %d", s.Bytes())
	}
}

// The oldest content is evicted first, and pinned content is not evicted.
func TestEviction(t *testing.T) {
	s := open(t, t.TempDir(), 1000)
	old, oldSum := content(400, '1')
	newer, newerSum := content(400, '2')
	pinned, pinnedSum := content(600, '3')
	for _, c := range [][]byte{old, newer} {
		if _, _, err := s.Add(owner, bytes.NewReader(c), 1000); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Receive(owner, pinnedSum, 600, sends(pinned)); err != nil || has(t, s, oldSum) || !has(t, s, newerSum) {
		t.Errorf("%v, or the wrong content was evicted", err)
	}
	late, lateSum := content(500, '4')
	if err := s.Receive(owner, lateSum, 500, sends(late)); !errors.Is(err, ErrSpoolFull) || !has(t, s, pinnedSum) {
		t.Errorf("%v, want ErrFull because the cached content is pinned", err)
	}
	s.Release(owner, pinnedSum)
	if err := s.Receive(owner, lateSum, 500, sends(late)); err != nil || s.Bytes() > 1000 {
		t.Errorf("%v, %d bytes", err, s.Bytes())
	}
}

// Under random operations, the spool accounts for its files, stays within its size, and returns
// only complete content.
func TestSpoolStaysWithinItsSize(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp("", "spool")
		if err != nil {
			t.Fatal(err)
		}
		defer os.RemoveAll(dir)
		const limit = 100
		now := clock()
		s, err := OpenSpool(dir, limit, now)
		if err != nil {
			t.Fatal(err)
		}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			c, sum := content(rapid.IntRange(0, 60).Draw(t, "bytes"), byte(rapid.IntRange('a', 'd').Draw(t, "content")))
			switch rapid.IntRange(0, 4).Draw(t, "do") {
			case 0:
				_, _, _ = s.Add(owner, bytes.NewReader(c), limit)
			case 1:
				stop := rapid.IntRange(0, len(c)).Draw(t, "stop")
				_ = s.Receive(owner, sum, int64(len(c)), func(from int64, to io.Writer) error {
					_, err := to.Write(c[from:max(int(from), stop)])
					return err
				})
			case 2:
				s.Release(owner, sum)
			case 3:
				if f, err := s.Open(owner, sum); err == nil {
					b, _ := io.ReadAll(f)
					if f.Close(); !bytes.Equal(b, c) {
						t.Fatalf("%d bytes of %d", len(b), len(c))
					}
				}
			case 4:
				if s, err = OpenSpool(dir, limit, now); err != nil {
					t.Fatal(err)
				}
			}
			entries, _ := os.ReadDir(dir)
			var real int64
			for _, e := range entries {
				info, _ := e.Info()
				real += info.Size()
			}
			if real != s.Bytes() || real > limit {
				t.Fatalf("%d bytes on disk, %d counted, %d allowed", real, s.Bytes(), limit)
			}
		}
	})
}

func TestFullVolumeRefusesContentUntilThereIsSpace(t *testing.T) {
	s := open(t, t.TempDir(), 1000)
	noSpace := errors.New("no space")
	s.CheckSpace = func(int64) error { return noSpace }
	c, _ := content(100, 'a')
	if _, _, err := s.Add(owner, bytes.NewReader(c), 100); !errors.Is(err, ErrSpoolFull) || !errors.Is(err, noSpace) || s.Bytes() != 0 {
		t.Errorf("on a full volume: %v, %d bytes kept", err, s.Bytes())
	}
	s.CheckSpace = func(int64) error { return nil }
	if _, _, err := s.Add(owner, bytes.NewReader(c), 100); err != nil {
		t.Error(err)
	}
}

func TestHashReachesNoFileOfAnotherOwner(t *testing.T) {
	s := open(t, t.TempDir(), 1000)
	c, sum := content(100, 'a')
	if err := s.Receive(owner, sum, 100, sends(c)); err != nil {
		t.Fatal(err)
	}
	others := []Owner{owner, owner, owner, owner, owner}
	others[0].Pact, others[1].Record, others[2].System, others[3].Entry, others[4].Local = "sales", crdt.RecordID{9}, "crm", crdt.RecordID{9}, "7"
	for _, other := range others {
		if err := s.Receive(other, sum, 100, func(int64, io.Writer) error { return errInterrupted }); !errors.Is(err, errInterrupted) {
			t.Errorf("Receive for %+v without an upload: %v", other, err)
		}
		if _, err := s.Open(other, sum); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("Open for %+v: %v", other, err)
		}
	}
}

func TestFilesAreDeleted(t *testing.T) {
	c, sum := content(100, 'a')
	for name, test := range map[string]struct {
		do   func(*Spool) error
		left int
	}{
		"delivered":      {func(s *Spool) error { s.Release(owner, sum); return nil }, 0},
		"its record":     {func(s *Spool) error { return s.DropRecord("ops", owner.Record) }, 0},
		"another record": {func(s *Spool) error { return s.DropRecord("ops", crdt.RecordID{9}) }, 1},
		"ended pact":     {func(s *Spool) error { return s.KeepPacts([]crdt.Pact{"sales"}) }, 0},
		"active pact":    {func(s *Spool) error { return s.KeepPacts([]crdt.Pact{"sales", "ops"}) }, 1},
		"recent":         {(*Spool).DropIdle, 1},
		"idle": {func(s *Spool) error {
			later := s.now().Add(MaxIdle)
			s.now = func() time.Time { return later }
			return s.DropIdle()
		}, 0},
		"in transit": {func(s *Spool) error {
			second, sum := content(100, 'b')
			return s.Receive(owner, sum, 100, func(from int64, to io.Writer) error {
				return errors.Join(s.DropRecord("ops", owner.Record), sends(second)(from, to))
			})
		}, 0},
	} {
		s := open(t, t.TempDir(), 1000)
		if err := s.Receive(owner, sum, 100, sends(c)); err != nil {
			t.Fatal(err)
		}
		err := test.do(s)
		if left, _ := os.ReadDir(s.dir); err != nil || len(left) != test.left || s.Bytes() != int64(100*test.left) {
			t.Errorf("%s: %d files of %d bytes are left, want %d; %v", name, len(left), s.Bytes(), test.left, err)
		}
	}
}
