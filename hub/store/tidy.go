package store

import (
	"cmp"
	"maps"
	"slices"

	"github.com/entente-sync/entente/hub/state/table"
)

// placeBytesMax bounds appendPlace.
const placeBytesMax = 3*10 + 4

// tidyMin is how many bytes of pages a checkpoint moves at most, besides as many as
// it writes; tests make it smaller.
var tidyMin int64 = 1 << 20

// tidy moves pages out of files of which less than half is named, and out of the
// database, where older programs put them. So pages take at most about twice their
// size, and what is moved costs no more than what is written. Only what stood there in the
// checkpoint before is moved: of that the row is known.
func (w *writer) tidy() error {
	left := tidyMin + w.files.added
	thin := map[uint64]bool{0: w.pages.live[0] > 0}
	for n, size := range w.files.sizes {
		if live := w.pages.live[n]; n < w.files.settled && live > 0 && 2*live < size {
			thin[n] = true
		}
	}
	if w.from == 0 || !thin[0] && len(thin) == 1 {
		return nil
	}
	for _, name := range w.pages.in(thin) {
		data, err := readPage(w.db, w.files, name, w.from)
		if err == nil {
			err = w.page(name, data)
		}
		if err != nil {
			return err
		}
		if left -= int64(len(data)); left <= 0 {
			return nil
		}
	}
	return nil
}

// in lists the pages in some files, file by file, so that what is moved frees whole
// files.
func (p *pages) in(files map[uint64]bool) (names []table.PageKey) {
	var in []stood
	for _, pact := range slices.Sorted(maps.Keys(p.terms)) {
		for first, s := range p.terms[pact] {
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

// sweep deletes files that no checkpoint names which may still be asked for. The
// file that is written stays.
func (s *Store) sweep() error {
	for _, n := range slices.Sorted(maps.Keys(s.files.sizes)) {
		if s.pages.live[n] > 0 {
			continue
		}
		if s.waste[n] == 0 {
			s.waste[n] = s.ts
		}
		if s.waste[n] > s.oldest {
			continue
		}
		delete(s.waste, n)
		if err := s.files.remove(n); err != nil {
			return err
		}
	}
	return nil
}
