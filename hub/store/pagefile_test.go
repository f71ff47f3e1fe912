package store

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// useSmallPageFiles lowers the file size and the compaction budget, so that small tests exercise
// compaction.
func useSmallPageFiles(t testing.TB) {
	size, least := pageFileBytes, minCompactBytes
	pageFileBytes, minCompactBytes = 40<<10, 4<<10
	t.Cleanup(func() { pageFileBytes, minCompactBytes = size, least })
}

// The file format must not change without a new version, and a newer version is refused.
func TestGoldenFile(t *testing.T) {
	dir := t.TempDir()
	files := must(openPageFiles(dir))
	var rows []string
	for i, data := range []string{"first page", "", strings.Repeat("long ", 40)} {
		key := []byte{kindPage, byte(i)}
		at := must(files.add(key, []byte(data)))
		rows = append(rows, hex.EncodeToString(appendPlace(nil, at)))
	}
	if err := errors.Join(files.sync(), files.close()); err != nil {
		t.Fatal(err)
	}
	raw := must(os.ReadFile(filepath.Join(dir, pageFileName(1))))
	golden := filepath.Join("testdata", "pages-v1.hex")
	now := hex.EncodeToString(raw) + "\n" + strings.Join(rows, "\n") + "\n"
	checkGolden(t, "pages-v1.hex", now)
	old := string(must(os.ReadFile(golden)))
	if old != now {
		t.Error("the encoding has changed")
	}
	lines := strings.Fields(old)
	old1 := must(hex.DecodeString(lines[0]))
	if err := os.WriteFile(filepath.Join(dir, pageFileName(1)), old1, 0o600); err != nil {
		t.Fatal(err)
	}
	files = must(openPageFiles(dir))
	defer files.close()
	if data, err := files.read([]byte{kindPage, 0}, must(readPlace(must(hex.DecodeString(lines[1])))), nil); err != nil || string(data) != "first page" {
		t.Errorf("read %q, %v", data, err)
	}
	newer := bytes.Replace(old1, []byte(pageMagic+"\x01"), []byte(pageMagic+"\x02"), 1)
	if err := os.WriteFile(filepath.Join(dir, pageFileName(2)), newer, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := files.read(nil, pageLocation{file: 2, at: 20}, nil); !errors.Is(err, ErrNewer) {
		t.Errorf("a newer file: %v", err)
	}
}

func TestFileNumbersAreNotReused(t *testing.T) {
	dir := t.TempDir()
	for n := uint64(1); n <= 3; n++ {
		files := must(openPageFiles(dir))
		at := must(files.add([]byte("k"), []byte("page")))
		if at.file != n {
			t.Errorf("the file is %d, want %d", at.file, n)
		}
		if err := errors.Join(files.sync(), files.close()); err != nil {
			t.Fatal(err)
		}
	}
	files := must(openPageFiles(dir))
	defer files.close()
	if err := files.remove(3); err != nil {
		t.Fatal(err)
	}
	if _, err := files.read([]byte("k"), pageLocation{file: 3, at: 20, size: 1}, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file that went: %v", err)
	}
	if at := must(files.add([]byte("k"), []byte("page"))); at.file != 4 {
		t.Errorf("the name of a file that went is used again: %d", at.file)
	}
}

func TestReadDetectsCorruption(t *testing.T) {
	dir := t.TempDir()
	files := must(openPageFiles(dir))
	defer files.close()
	var at [2]pageLocation
	for i := range at {
		at[i] = must(files.add([]byte{byte(i)}, fmt.Appendf(nil, "page %d", i)))
	}
	if err := files.sync(); err != nil {
		t.Fatal(err)
	}
	for name, wrong := range map[string]struct {
		key byte
		at  pageLocation
	}{
		"another page's place": {0, at[1]},
		"a place beside":       {0, pageLocation{at[0].file, at[0].at + 1, at[0].size, at[0].sum}},
		"too long":             {1, pageLocation{at[1].file, at[1].at, at[1].size + 1, at[1].sum}},
		"another checksum":     {0, pageLocation{at[0].file, at[0].at, at[0].size, at[0].sum + 1}},
	} {
		if data, err := files.read([]byte{wrong.key}, wrong.at, nil); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %q, %v", name, data, err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, pageFileName(9)), []byte("something else"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := files.read(nil, pageLocation{file: 9, at: 20}, nil); !errors.Is(err, ErrDamaged) {
		t.Errorf("a file of something else: %v", err)
	}
}

// FuzzLocation checks that any input is either refused or encodes back to the same bytes.
func FuzzLocation(f *testing.F) {
	f.Add(appendPlace(nil, pageLocation{1, 20, 16384, 0xdeadbeef}))
	f.Add([]byte{})
	f.Add([]byte{0, 20, 1, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		at, err := readPlace(b)
		if err != nil {
			if !errors.Is(err, ErrDamaged) {
				t.Errorf("%x: %v", b, err)
			}
			return
		}
		if again := appendPlace(nil, at); !bytes.Equal(again, b) || len(again) > placeBytesMax {
			t.Errorf("%x is written as %x", b, again)
		}
	})
}
