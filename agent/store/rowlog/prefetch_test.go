package rowlog

import (
	"bytes"
	"slices"
	"testing"
)

func TestMergeNearby(t *testing.T) {
	const far = 100 + gapBytesMax + 1
	for name, c := range map[string]struct{ rows, want []Pointer }{
		"none":          {},
		"unordered":     {[]Pointer{{1, 500, 10}, {1, 0, 100}}, []Pointer{{1, 0, 510}}},
		"twice":         {[]Pointer{{1, 0, 100}, {1, 0, 100}}, []Pointer{{1, 0, 100}}},
		"largest gap":   {[]Pointer{{1, 0, 100}, {1, far - 1, 1}}, []Pointer{{1, 0, far}}},
		"too far apart": {[]Pointer{{1, far, 1}, {1, 0, 100}}, []Pointer{{1, 0, 100}, {1, far, 1}}},
		"two files":     {[]Pointer{{2, 100, 1}, {1, 0, 100}}, []Pointer{{1, 0, 100}, {2, 100, 1}}},
	} {
		if got := slices.Collect(mergeNearby(c.rows)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestPrefetchAcceptsAnyPointer(t *testing.T) {
	l, err := Open(t.TempDir(), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	row := Row{Key: []byte("key"), Value: make([]byte, 10_000)}
	at := l.Add(row)
	l.Prefetch([]Pointer{at}) // before its file exists
	if err := l.Commit(); err != nil {
		t.Fatal(err)
	}
	l.Prefetch([]Pointer{at, l.Add(row), {at.File, 1 << 30, 1}, {at.File + 1, 0, 1}})
	if got, err := l.Read(at); err != nil || !bytes.Equal(got.Value, row.Value) {
		t.Errorf("got %d bytes and %v, want the row", len(got.Value), err)
	}
}
