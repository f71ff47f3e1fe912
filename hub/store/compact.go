package store

import (
	"cmp"
	"maps"
	"slices"

	"github.com/entente-sync/entente/hub/state/table"
)

const placeBytesMax = 3*10 + 4

// minCompactBytes is how many bytes of pages a checkpoint may relocate in addition to as many as it
// writes. Tests lower it.
var minCompactBytes int64 = 1 << 20

// compactFiles relocates pages out of files that are less than half in use, which bounds the files
// to about twice the size of their live pages. It considers only files that this checkpoint has not
// written to, because it reads the rows of the previous one.
func (w *checkpointWriter) compactFiles() error {
	budget := minCompactBytes + w.files.added
	sparse := map[uint64]bool{}
	for n, size := range w.files.sizes {
		if live := w.pages.liveBytes[n]; n < w.files.settled && live > 0 && 2*live < size {
			sparse[n] = true
		}
	}
	if w.prevTS == 0 || len(sparse) == 0 {
		return nil
	}
	for _, name := range w.pages.pagesIn(sparse) {
		data, err := readPage(w.db, w.files, name, w.prevTS)
		if err == nil {
			err = w.writePage(name, data)
		}
		if err != nil {
			return err
		}
		if budget -= int64(len(data)); budget <= 0 {
			return nil
		}
	}
	return nil
}

// pagesIn lists the pages in the given files, ordered by file so that relocating a prefix of the
// list frees whole files.
func (p *pageIndex) pagesIn(files map[uint64]bool) (names []table.PageKey) {
	var in []pageEntry
	for _, pact := range slices.Sorted(maps.Keys(p.byPact)) {
		for first, s := range p.byPact[pact] {
			if files[s.file] {
				names, in = append(names, table.PageKey{Pact: pact, First: first}), append(in, s)
			}
		}
	}
	order := make([]int, len(names))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(in[a].file, in[b].file), cmp.Compare(names[a].Pact, names[b].Pact), cmp.Compare(names[a].First, names[b].First))
	})
	out := make([]table.PageKey, len(names))
	for i, at := range order {
		out[i] = names[at]
	}
	return out
}

// deleteUnusedFiles deletes the full page files that no readable checkpoint uses.
func (s *Store) deleteUnusedFiles() error {
	for _, n := range slices.Sorted(maps.Keys(s.files.sizes)) {
		if s.pages.liveBytes[n] > 0 {
			continue
		}
		if s.unusedSince[n] == 0 {
			s.unusedSince[n] = s.ts
		}
		if s.unusedSince[n] > s.oldestTS {
			continue
		}
		delete(s.unusedSince, n)
		if err := s.files.remove(n); err != nil {
			return err
		}
	}
	return nil
}
