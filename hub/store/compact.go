package store

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/hub/state/table"
)

// maxPageFileBytes is the size at which a new page file begins. A file system can free a
// file of this size quickly. Tests lower it.
var maxPageFileBytes int64 = 32 << 20

// minCompactBytes is how many bytes of pages a checkpoint may relocate in addition to as many as it
// writes. Tests lower it.
var minCompactBytes int64 = 1 << 20

// compactFiles relocates pages out of files that are less than half in use, which bounds the files
// to about twice the size of their live pages. It considers only files that this checkpoint has not
// written to, because it reads the rows of the previous one.
func (w *checkpointWriter) compactFiles() error {
	budget := minCompactBytes + w.files.UnsyncedBytes()
	sparse := map[uint64]bool{}
	for _, f := range w.files.FullFiles() {
		if live := w.pages.liveBytes[f.Number]; !f.Dirty && live > 0 && 2*live < f.Size {
			sparse[f.Number] = true
		}
	}
	if w.prevTS == 0 || len(sparse) == 0 {
		return nil
	}
	for _, name := range w.pages.pagesIn(sparse) {
		data, err := readPage(w.db, w.files, name, w.prevTS)
		if err != nil {
			return err
		}
		if err := w.writePage(name, data); err != nil {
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
	for pact, entries := range p.byPact {
		for first, e := range entries {
			if files[e.file] {
				names = append(names, table.PageKey{Pact: pact, First: first})
			}
		}
	}
	file := func(name table.PageKey) uint64 { return p.byPact[name.Pact][name.First].file }
	slices.SortFunc(names, func(a, b table.PageKey) int {
		return cmp.Or(cmp.Compare(file(a), file(b)), cmp.Compare(a.Pact, b.Pact), cmp.Compare(a.First, b.First))
	})
	return names
}

// deleteUnusedFiles deletes the full page files that no readable checkpoint uses.
func (s *Store) deleteUnusedFiles() error {
	for _, f := range s.files.FullFiles() {
		n := f.Number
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
		if err := s.files.Remove(n); err != nil {
			return err
		}
	}
	return nil
}
