package pagefile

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

// The file format must not change without a new version, and a newer version is refused.
func TestGoldenFile(t *testing.T) {
	dir := t.TempDir()
	files := must(Open(dir, 1<<20))
	var rows []string
	for i, data := range []string{"first page", "", strings.Repeat("long ", 40)} {
		key := []byte{'v', byte(i)}
		loc := must(files.Append(key, []byte(data)))
		rows = append(rows, hex.EncodeToString(AppendLocation(nil, loc)))
	}
	if err := errors.Join(files.Sync(), files.Close()); err != nil {
		t.Fatal(err)
	}
	raw := must(os.ReadFile(filepath.Join(dir, fileName(1))))
	golden := filepath.Join("testdata", "pages-v1.hex")
	got := hex.EncodeToString(raw) + "\n" + strings.Join(rows, "\n") + "\n"
	want := string(must(os.ReadFile(golden)))
	if want != got {
		t.Error("the encoding has changed")
	}
	lines := strings.Fields(want)
	file := must(hex.DecodeString(lines[0]))
	if err := os.WriteFile(filepath.Join(dir, fileName(1)), file, 0o600); err != nil {
		t.Fatal(err)
	}
	files = must(Open(dir, 1<<20))
	defer files.Close()
	if data, err := files.Read([]byte{'v', 0}, must(ParseLocation(must(hex.DecodeString(lines[1])))), nil); err != nil || string(data) != "first page" {
		t.Errorf("read %q, %v", data, err)
	}
	newer := bytes.Replace(file, []byte(magic+"\x01"), []byte(magic+"\x02"), 1)
	if err := os.WriteFile(filepath.Join(dir, fileName(2)), newer, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := files.Read(nil, Location{File: 2, Offset: 20}, nil); !errors.Is(err, ErrNewer) {
		t.Errorf("a newer file: %v", err)
	}
}

func TestFileNumbersAreNotReused(t *testing.T) {
	dir := t.TempDir()
	for n := uint64(1); n <= 3; n++ {
		files := must(Open(dir, 1<<20))
		loc := must(files.Append([]byte("k"), []byte("page")))
		if loc.File != n {
			t.Errorf("the file is %d, want %d", loc.File, n)
		}
		if err := errors.Join(files.Sync(), files.Close()); err != nil {
			t.Fatal(err)
		}
	}
	files := must(Open(dir, 1<<20))
	defer files.Close()
	if err := files.Remove(3); err != nil {
		t.Fatal(err)
	}
	if _, err := files.Read([]byte("k"), Location{File: 3, Offset: 20, Size: 1}, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("removed file: %v", err)
	}
	if loc := must(files.Append([]byte("k"), []byte("page"))); loc.File != 4 {
		t.Errorf("the name of a removed file was reused: %d", loc.File)
	}
}

func TestReadDetectsCorruption(t *testing.T) {
	dir := t.TempDir()
	files := must(Open(dir, 1<<20))
	defer files.Close()
	var loc [2]Location
	for i := range loc {
		loc[i] = must(files.Append([]byte{byte(i)}, fmt.Appendf(nil, "page %d", i)))
	}
	if err := files.Sync(); err != nil {
		t.Fatal(err)
	}
	for name, wrong := range map[string]struct {
		key byte
		loc Location
	}{
		"another page's location": {0, loc[1]},
		"wrong offset":            {0, Location{loc[0].File, loc[0].Offset + 1, loc[0].Size, loc[0].Checksum}},
		"too long":                {1, Location{loc[1].File, loc[1].Offset, loc[1].Size + 1, loc[1].Checksum}},
		"wrong checksum":          {0, Location{loc[0].File, loc[0].Offset, loc[0].Size, loc[0].Checksum + 1}},
	} {
		if data, err := files.Read([]byte{wrong.key}, wrong.loc, nil); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %q, %v", name, data, err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, fileName(9)), []byte("something else"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := files.Read(nil, Location{File: 9, Offset: 20}, nil); !errors.Is(err, ErrCorrupt) {
		t.Errorf("file without the magic: %v", err)
	}
}

// FuzzLocation checks that any input is either refused or encodes back to the same bytes.
func FuzzLocation(f *testing.F) {
	f.Add(AppendLocation(nil, Location{1, 20, 16384, 0xdeadbeef}))
	f.Add([]byte{})
	f.Add([]byte{0, 20, 1, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		loc, err := ParseLocation(b)
		if err != nil {
			if !errors.Is(err, ErrCorrupt) {
				t.Errorf("%x: %v", b, err)
			}
			return
		}
		if again := AppendLocation(nil, loc); !bytes.Equal(again, b) || len(again) > MaxLocationBytes {
			t.Errorf("%x is written as %x", b, again)
		}
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
