package rowlog

import (
	"cmp"
	"iter"
	"os"
	"slices"
)

// gapBytesMax is the distance up to which two rows are loaded in one read, which is then cheaper than two.
const gapBytesMax = 16 << 10

var pageBytes = os.Getpagesize()

// Prefetch starts to load rows into the page cache, without waiting. It reorders rows. Without it, each
// read of an uncached row waits for the disk, and the kernel loads the whole read-ahead window
// around the row, which is usually 128 KiB or more.
func (l *Log) Prefetch(rows []Pointer) {
	for p := range mergeNearby(rows) {
		if f, missing := l.file(p.File); missing == nil { // the file of a pending row may not exist yet
			f.prefetch(p)
		}
	}
}

// mergeNearby sorts rows, and returns the fewest ranges that cover them without a gap above gapBytesMax.
func mergeNearby(rows []Pointer) iter.Seq[Pointer] {
	slices.SortFunc(rows, func(a, b Pointer) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Offset, b.Offset)) })
	return func(yield func(Pointer) bool) {
		for rest := rows; len(rest) > 0; {
			run := rest[0]
			for ; len(rest) > 0 && rest[0].File == run.File && rest[0].Offset <= run.Offset+run.Size+gapBytesMax; rest = rest[1:] {
				run.Size = max(run.Size, rest[0].Offset+rest[0].Size-run.Offset)
			}
			if !yield(run) {
				return
			}
		}
	}
}

func (f *file) prefetch(p Pointer) {
	start, end := int(p.Offset)&^(pageBytes-1), int(p.Offset)+int(p.Size)
	if end <= len(f.mapped) {
		willNeed(f.mapped[start:end])
	}
}
